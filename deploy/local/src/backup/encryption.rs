//! Encrypts backups to a key of `age`, so that the shop can write them, but not read them.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use local_servers::{Packaged, ensure_packages};
use tempfile::TempDir;

use super::{SHOP, SNAPSHOT, TIME, check_complete, run, scratch_in};
use crate::{show::step, stores::names_in};

const AGE: Packaged = Packaged {
    program: "/usr/bin/age",
    name: "age",
    package: "age",
};

const EXTENSION: &str = ".age";

/// Retention needs these without the key.
const READABLE: [&str; 2] = [TIME, SHOP];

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
    _copy: Option<TempDir>,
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
    let copy = scratch_in(scratch)?;
    for name in names_in(backup)? {
        let Some(plain) = name.strip_suffix(EXTENSION) else {
            fs::copy(backup.join(&name), copy.path().join(&name))?;
            continue;
        };
        let mut age = age()?;
        age.args(["--decrypt", "--identity"]).arg(identity);
        age.arg("--output").arg(copy.path().join(plain));
        run(age.arg(backup.join(&name)), 0)?;
    }
    check_complete(copy.path())?;
    Ok(Opened {
        folder: copy.path().to_owned(),
        _copy: Some(copy),
    })
}
