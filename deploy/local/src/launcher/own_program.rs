//! The file of this program. If it is `storefront`, links to it stand for all other programs.

use std::{
    env, fs, io,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process,
};

use anyhow::Context;

/// After a rebuild or an upgrade, Linux marks the path of the running program as deleted; the new
/// file is in its place.
pub(crate) fn own_program() -> io::Result<PathBuf> {
    let path = env::current_exe()?;
    Ok(path
        .to_string_lossy()
        .strip_suffix(" (deleted)")
        .map_or_else(|| path.clone(), PathBuf::from))
}

pub(crate) fn link_to_own_program(link: &Path) -> anyhow::Result<()> {
    replace(link, |new| symlink(own_program()?, new))
}

/// Creates a file under another name first, because a shop that runs may be using the old one.
pub(crate) fn replace(
    path: &Path,
    create: impl FnOnce(&Path) -> io::Result<()>,
) -> anyhow::Result<()> {
    let new = path.with_extension(process::id().to_string());
    // A killed process with the same id may have left it.
    let _ = fs::remove_file(&new);
    path.parent()
        .map_or(Ok(()), fs::create_dir_all)
        .and_then(|()| create(&new))
        .and_then(|()| fs::rename(&new, path))
        .with_context(|| {
            format!(
                "cannot write {}; STOREFRONT_HOME can name another folder for the shop's data",
                path.display()
            )
        })
}
