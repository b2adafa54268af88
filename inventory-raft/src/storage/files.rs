//! Files and directories that survive a power cut.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

/// Makes changes to the list of files in a directory durable.
pub(super) fn sync_dir(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// Syncs every file and directory below `directory`.
pub(super) fn sync_tree(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => sync_tree(&entry.path())?,
            false => File::open(entry.path())?.sync_all()?,
        }
    }
    sync_dir(directory)
}

/// Adds the path to the message of an error.
pub(super) fn naming(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

fn if_exists<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

pub(super) fn read(path: &Path) -> io::Result<Vec<u8>> {
    fs::read(path).map_err(|error| naming(path, &error))
}

pub(super) fn read_if_exists(path: &Path) -> io::Result<Option<Vec<u8>>> {
    if_exists(read(path))
}

/// Lists the files with this extension, in the order of their names. A missing directory has none.
pub(super) fn list(directory: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let mut files = if_exists(fs::read_dir(directory))?
        .into_iter()
        .flatten()
        .map(|file| Ok(file?.path()))
        .collect::<io::Result<Vec<_>>>()?;
    files.retain(|path| path.extension().is_some_and(|found| found == extension));
    files.sort_unstable();
    Ok(files)
}

/// Replaces a file. After a crash, the file has either the old or the new content.
pub(super) fn replace(path: &Path, content: &[u8]) -> io::Result<()> {
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&new, path)?;
    sync_dir(path.parent().unwrap_or(Path::new(".")))
}

/// Free bytes on the disk of a directory.
pub(crate) fn free_bytes(directory: &Path) -> io::Result<u64> {
    let disk = rustix::fs::statvfs(directory)?;
    Ok(disk.f_bavail * disk.f_frsize)
}

/// Fails when fewer than `min_free` bytes are free. Snapshots leave them to the log, because a node
/// that cannot write its log stops.
pub(super) fn check_space(directory: &Path, min_free: u64) -> io::Result<()> {
    let free = free_bytes(directory)?;
    let full = || format!("{free} bytes are free on the disk, and {min_free} must stay free");
    if free >= min_free {
        Ok(())
    } else {
        Err(io::Error::new(io::ErrorKind::StorageFull, full()))
    }
}

/// Bytes that the files below a directory take on the disk. Other threads may delete files in the
/// meantime.
pub(crate) fn bytes_below(directory: &Path) -> io::Result<u64> {
    let mut sum = 0;
    for entry in fs::read_dir(directory)?.flatten() {
        sum += match entry.metadata() {
            Ok(found) if found.is_dir() => bytes_below(&entry.path()).unwrap_or(0),
            Ok(found) => found.blocks() * 512,
            Err(_) => 0,
        };
    }
    Ok(sum)
}
