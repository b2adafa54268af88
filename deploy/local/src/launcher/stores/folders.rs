//! Looks into folders. One that cannot be read is an error, and never counts as empty.

use std::{fs, io, path::Path};

use anyhow::Context;

/// Has the public certificates.
pub(crate) const ACME: &str = "acme";
pub(crate) const IMAGES: &str = "pictures";

/// The sorted names in a folder, which need not exist.
pub(crate) fn names_in(folder: &Path) -> anyhow::Result<Vec<String>> {
    let name = |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name().display().to_string());
    let names = fs::read_dir(folder).and_then(|entries| entries.map(name).collect());
    let mut names: Vec<String> = or_missing(names, folder)?.unwrap_or_default();
    names.sort();
    Ok(names)
}

pub(super) fn exists(file: &Path) -> anyhow::Result<bool> {
    Ok(or_missing(file.metadata(), file)?.is_some())
}

/// `None` if the file is missing or empty.
pub(super) fn text_of(file: &Path) -> anyhow::Result<Option<String>> {
    Ok(or_missing(fs::read_to_string(file), file)?.filter(|text| !text.is_empty()))
}

/// `server` is the folder of one PostgreSQL server.
pub(super) fn has_database(server: &Path) -> anyhow::Result<bool> {
    exists(&server.join("data/PG_VERSION"))
}

fn or_missing<T>(read: io::Result<T>, path: &Path) -> anyhow::Result<Option<T>> {
    use io::ErrorKind::{NotADirectory, NotFound};
    match read {
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(None),
        read => read
            .map(Some)
            .with_context(|| format!("cannot read {}", path.display())),
    }
}
