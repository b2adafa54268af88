//! Reads the next products of a file on another thread, while PostgreSQL stores the last ones.

use tokio::{sync::mpsc, task::JoinHandle};

use crate::unchanged::{Read, Recognizer};

/// Products that the thread hands over at once.
const BATCH_SIZE: usize = 100;

/// Large products end a batch earlier.
const BATCH_BYTES: usize = 1024 * 1024;

/// Together, these are the products of one transaction.
const MAX_QUEUED_BATCHES: usize = 10;

pub(crate) struct ReadAhead {
    read: mpsc::Receiver<Vec<Read>>,
    reader: JoinHandle<anyhow::Result<()>>,
}

impl ReadAhead {
    /// The thread ends when this value is dropped.
    pub(crate) fn of(mut products: Recognizer) -> Self {
        Self::start(std::iter::from_fn(move || products.next().transpose()))
    }

    fn start(mut products: impl Iterator<Item = anyhow::Result<Read>> + Send + 'static) -> Self {
        let (sender, read) = mpsc::channel(MAX_QUEUED_BATCHES);
        let reader = tokio::task::spawn_blocking(move || {
            loop {
                let mut some = Vec::new();
                let mut bytes = 0;
                while some.len() < BATCH_SIZE
                    && bytes < BATCH_BYTES
                    && let Some(product) = products.next().transpose()?
                {
                    bytes += product.bytes();
                    some.push(product);
                }
                if some.is_empty() || sender.blocking_send(some).is_err() {
                    return Ok(());
                }
            }
        });
        Self { read, reader }
    }

    /// The next products, or `None` after the last one of the file. Do not call it again then.
    pub(crate) async fn next(&mut self) -> anyhow::Result<Option<Vec<Read>>> {
        let some = self.read.recv().await;
        if some.is_none() {
            // A failure must not look like the end, or the import would archive the other products.
            (&mut self.reader).await??;
        }
        Ok(some)
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::listing::Listing;

    #[tokio::test]
    async fn a_failure_is_not_the_end_of_the_file() {
        let failures: [fn() -> anyhow::Result<Read>; 2] = [
            || Err(io::Error::other("a broken disk").into()),
            || panic!("a mistake of the reader"),
        ];
        for failure in failures {
            let good = std::iter::repeat_with(|| Ok(Read::Parsed(Box::default()))).take(BATCH_SIZE);
            let mut products = ReadAhead::start(good.chain(std::iter::once_with(failure)));
            assert_eq!(products.next().await.unwrap().unwrap().len(), BATCH_SIZE);
            assert!(products.next().await.is_err());
        }
    }

    #[tokio::test]
    async fn large_products_make_short_batches() {
        let large = || {
            Ok(Read::Parsed(Box::new(Listing {
                bytes: BATCH_BYTES / 2,
                ..Listing::default()
            })))
        };
        let mut products = ReadAhead::start(std::iter::repeat_with(large).take(BATCH_SIZE));
        assert_eq!(products.next().await.unwrap().unwrap().len(), 2);
    }
}
