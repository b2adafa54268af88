//! Encrypts backups to a key of `age`, so that the shop can write them, but not read them.

use std::{
    fs::{self, File},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use local_servers::{Packaged, ensure_packages};

use super::{SHOP, SNAPSHOT, TIME, check_complete, run};
use crate::{
    config::topology_dir::remove,
    launcher::{show::step, stores::names_in},
};

const AGE: Packaged = Packaged {
    program: "/usr/bin/age",
    name: "age",
    package: "age",
};

const EXTENSION: &str = ".age";

/// Retention needs these without the key.
const READABLE: [&str; 2] = [TIME, SHOP];

/// A private folder for a backup without encryption, which is deleted with this value.
pub(crate) struct Plaintext {
    pub(crate) folder: PathBuf,
    _lock: File,
}

impl Plaintext {
    pub(super) fn below(parent: &Path) -> anyhow::Result<Self> {
        Self::named(&parent.join("storefront-plaintext"))
    }

    /// Each use has one name, so that the next command deletes what a killed one has left.
    pub(crate) fn named(folder: &Path) -> anyhow::Result<Self> {
        let folder = folder.to_owned();
        let failed = || format!("cannot create {}", folder.display());
        let made = fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&folder);
        let lock = made
            .and_then(|()| File::open(&folder))
            .with_context(failed)?;
        ensure!(
            lock.try_lock().is_ok(),
            "another backup or restore runs; wait until it ends"
        );
        names_in(&folder)?
            .iter()
            .try_for_each(|name| remove(&folder.join(name)))?;
        Ok(Self {
            folder,
            _lock: lock,
        })
    }
}

impl Drop for Plaintext {
    fn drop(&mut self) {
        if let Err(error) = remove(&self.folder) {
            step("Warning", format_args!("{error:#}"));
        }
    }
}

/// Fails unless `age` is installed, and accepts the recipients.
pub(crate) fn check(recipients: &[String]) -> anyhow::Result<()> {
    if !recipients.is_empty() {
        run(encrypting(recipients)?.arg("--armor"), 0)?;
    }
    Ok(())
}

fn age() -> anyhow::Result<Command> {
    if Command::new("age").arg("--version").output().is_err() {
        ensure_packages(&[AGE], |text| eprintln!("  {text}"))?;
    }
    Ok(Command::new("age"))
}

fn encrypting(recipients: &[String]) -> anyhow::Result<Command> {
    let mut age = age()?;
    age.args(recipients.iter().map(|key| format!("--recipient={key}")));
    Ok(age)
}

pub(super) fn encrypt(plain: &Path, into: &Path, recipients: &[String]) -> anyhow::Result<()> {
    for name in names_in(plain)? {
        if READABLE.contains(&name.as_str()) {
            fs::copy(plain.join(&name), into.join(&name))?;
            continue;
        }
        let mut age = encrypting(recipients)?;
        age.arg("--output")
            .arg(into.join(format!("{name}{EXTENSION}")));
        run(age.arg(plain.join(&name)), 0)?;
    }
    Ok(())
}

/// The readable files of a backup. A decrypted copy is deleted with this value.
pub(crate) struct Opened {
    pub(crate) folder: PathBuf,
    _copy: Option<Plaintext>,
}

impl From<Plaintext> for Opened {
    fn from(copy: Plaintext) -> Self {
        Self {
            folder: copy.folder.clone(),
            _copy: Some(copy),
        }
    }
}

/// Decrypts the backup below `scratch` if it is encrypted, and checks that it is complete.
pub(crate) fn open(
    backup: &Path,
    identity: Option<&Path>,
    scratch: &Path,
) -> anyhow::Result<Opened> {
    if !backup.join(format!("{SNAPSHOT}{EXTENSION}")).exists() {
        check_complete(backup)?;
        return Ok(Opened {
            folder: backup.to_owned(),
            _copy: None,
        });
    }
    let identity = identity.context(
        "the backup is encrypted; name the file with the secret key of BACKUP_AGE_KEY in --age-identity",
    )?;
    ensure!(identity.is_file(), "{} is no file", identity.display());
    step("Decrypting", backup.display());
    let copy = Plaintext::below(scratch)?;
    for name in names_in(backup)? {
        let Some(plain) = name.strip_suffix(EXTENSION) else {
            fs::copy(backup.join(&name), copy.folder.join(&name))?;
            continue;
        };
        let mut age = age()?;
        age.args(["--decrypt", "--identity"]).arg(identity);
        age.arg("--output").arg(copy.folder.join(plain));
        run(age.arg(backup.join(&name)), 0)?;
    }
    check_complete(&copy.folder)?;
    Ok(copy.into())
}
