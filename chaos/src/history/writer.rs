//! Writes a history while clients run. If the disk is slow, clients wait. No line is lost.

use std::{
    fs::File,
    io::{BufWriter, Write},
    path::{Path, PathBuf},
};

use serde::Serialize;
use tokio::{sync::mpsc, task::JoinHandle};

use super::MAX_LINES;

/// Lines in the queue, about 4 MiB.
const MAX_QUEUED_LINES: usize = 16 * 1024;

#[derive(Debug, thiserror::Error)]
pub enum WriterError {
    #[error("cannot write {path}: {source}")]
    Unwritable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{path}: more than {MAX_LINES} lines; use a shorter run or a lower rate")]
    TooLong { path: PathBuf },
    #[error("{path}: the writer stopped before the run ended")]
    Ended { path: PathBuf },
}

/// Cheap to clone.
#[derive(Clone, Debug)]
pub struct Writer<T> {
    lines: mpsc::Sender<T>,
}

/// The end of the file.
#[derive(Debug)]
pub struct Written {
    path: PathBuf,
    task: JoinHandle<Result<u64, WriterError>>,
}

impl<T: Serialize + Send + 'static> Writer<T> {
    /// Replaces an existing file.
    pub fn create(path: &Path) -> Result<(Self, Written), WriterError> {
        Self::open(path, |path| File::create(path))
    }

    /// Continues an existing file.
    pub fn append(path: &Path) -> Result<(Self, Written), WriterError> {
        Self::open(path, |path| File::options().append(true).open(path))
    }

    fn open(
        path: &Path,
        open: impl for<'a> FnOnce(&'a Path) -> std::io::Result<File>,
    ) -> Result<(Self, Written), WriterError> {
        let path = path.to_owned();
        let unwritable = |source| WriterError::Unwritable {
            path: path.clone(),
            source,
        };
        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder).map_err(unwritable)?;
        }
        let mut file = BufWriter::new(open(&path).map_err(unwritable)?);
        let (lines, mut waiting) = mpsc::channel::<T>(MAX_QUEUED_LINES);
        let named = path.clone();
        let task = tokio::task::spawn_blocking(move || {
            let unwritable = |source| WriterError::Unwritable {
                path: path.clone(),
                source,
            };
            let mut written = 0;
            while let Some(line) = waiting.blocking_recv() {
                written += 1;
                if written > MAX_LINES {
                    return Err(WriterError::TooLong { path });
                }
                serde_json::to_writer(&mut file, &line)
                    .map_err(|wrong| unwritable(wrong.into()))?;
                file.write_all(b"\n").map_err(unwritable)?;
            }
            file.flush().map_err(unwritable)?;
            Ok(written)
        });
        Ok((Self { lines }, Written { path: named, task }))
    }

    /// Queues a line. After a write error, lines are dropped, and [`Written::end`] returns the
    /// error.
    pub async fn write(&self, line: T) {
        let _ = self.lines.send(line).await;
    }
}

impl Written {
    /// Waits until all lines are in the file, and returns their number. Drop all writers first.
    pub async fn end(self) -> Result<u64, WriterError> {
        let Self { path, task } = self;
        task.await.map_err(|_| WriterError::Ended { path })?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Op, Operation, Out, read_operations};

    #[tokio::test]
    async fn lines_are_written_in_order() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new/history.jsonl");
        let (writer, written) = Writer::create(&path).unwrap();
        for call in 0..1_000 {
            let op = Op::Receive;
            let out = Out::Ok;
            let sku = "cup".to_owned();
            let id = format!("id-{call}");
            writer
                .write(Operation {
                    client: 1,
                    op,
                    sku,
                    id,
                    qty: 1,
                    call,
                    ret: Some(call),
                    out,
                    value: None,
                    ver: None,
                })
                .await;
        }
        drop(writer);
        assert_eq!(written.end().await.unwrap(), 1_000);
        let read = read_operations(&path).unwrap();
        assert!(read.len() == 1_000 && read.is_sorted_by_key(|line| line.call));
    }

    #[tokio::test]
    async fn errors_name_the_file() {
        let wrong =
            Writer::<Operation>::create(Path::new("/proc/nothing/history.jsonl")).unwrap_err();
        assert!(
            wrong
                .to_string()
                .starts_with("cannot write /proc/nothing/history.jsonl")
        );
    }
}
