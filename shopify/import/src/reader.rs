//! Parses a stored file on a thread of its own. It leaves all waiting for PostgreSQL to the job, and
//! ends as soon as the job stops listening.

use std::{
    io::{self, Read, Seek, SeekFrom},
    rc::Rc,
};

use shopify::{Batch, Export, ImportReport};
use storefront_types::Message;
use tokio::sync::{mpsc, oneshot};

use crate::store::Part;

pub(crate) enum Step<T> {
    /// The reader needs the part with the byte at this position.
    Read(i64, oneshot::Sender<Part>),
    /// The file is valid. The report has its rows and its dropped columns.
    Opened(ImportReport),
    Batch(Batch<T>),
}

/// An uploaded file, of which one part is in memory.
#[derive(Clone)]
pub struct StoredFile {
    size: i64,
    position: i64,
    part: Part,
    fetch: Rc<dyn Fn(i64) -> Option<Part>>,
}

impl Read for StoredFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.position >= self.size {
            return Ok(0);
        }
        if self.part.bytes_from(self.position).is_empty() {
            self.part = (self.fetch)(self.position).ok_or(io::ErrorKind::BrokenPipe)?;
        }
        let length = self.part.bytes_from(self.position).read(buffer)?;
        self.position += length as i64;
        Ok(length)
    }
}

impl Seek for StoredFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => i64::try_from(position).ok(),
            SeekFrom::End(distance) => self.size.checked_add(distance),
            SeekFrom::Current(distance) => self.position.checked_add(distance),
        };
        let position = position.filter(|position| *position >= 0);
        self.position = position.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.position.unsigned_abs())
    }
}

pub(crate) type Open<T> = fn(StoredFile) -> Result<Export<StoredFile, T>, Message>;

/// Blocks. Fails if the file as a whole cannot be read.
pub(crate) fn read<T: 'static>(
    size: i64,
    open: Open<T>,
    steps: &mpsc::Sender<Step<T>>,
) -> Result<(), Message> {
    let requests = steps.clone();
    let fetch = move |position| {
        let (answer, part) = oneshot::channel();
        requests.blocking_send(Step::Read(position, answer)).ok()?;
        part.blocking_recv().ok()
    };
    let mut export = open(StoredFile {
        size,
        position: 0,
        part: Part::default(),
        fetch: Rc::new(fetch),
    })?;
    let mut next = Some(Step::Opened(export.report()));
    while let Some(step) = next {
        if steps.blocking_send(step).is_err() {
            break;
        }
        next = export.next_batch()?.map(Step::Batch);
    }
    Ok(())
}
