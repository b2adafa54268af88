//! In releases up to `2eb37e8e`, all catalogs share the folder of the first region, and have its
//! images nowhere else.

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::ensure;

use crate::launcher::stores::folders::names_in;

/// Begins the folder of another region with hard links to the images of the first.
pub(in crate::launcher::stores) fn link(first: &Path, own: &Path) -> anyhow::Result<()> {
    if own.exists() || names_in(first)?.is_empty() {
        return Ok(());
    }
    let unfinished = own.with_extension("new");
    fs::create_dir_all(&unfinished)?;
    let copy = |how: &str| {
        let mut cp = Command::new("cp");
        cp.args(["--archive", "--remove-destination", how]);
        let status = cp
            .arg(first.join("."))
            .arg(&unfinished)
            .stderr(Stdio::null())
            .status();
        status.is_ok_and(|status| status.success())
    };
    // The images may have a disk of their own.
    ensure!(
        copy("--link") || copy("--reflink=auto"),
        "cannot copy {} to {}; is the disk full?",
        first.display(),
        own.display()
    );
    Ok(fs::rename(unfinished, own)?)
}
