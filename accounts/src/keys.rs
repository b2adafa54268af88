//! `accounts create-key`.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};

use anyhow::Context;
use storefront_token::{Kind, add_key};
use uuid::Uuid;

use crate::config::{CreateKeyArgs, KeyKind};

/// Creates the key files, or adds a key to them.
pub fn create_key(args: &CreateKeyArgs) -> anyhow::Result<()> {
    let private = read(&args.private)?;
    let public = read(&args.public)?;
    let kind = match args.kind {
        KeyKind::Guest => Kind::Guest,
        KeyKind::Shopper => Kind::Shopper,
        KeyKind::Staff => Kind::Staff,
    };
    let files = add_key(kind, private.as_deref(), public.as_deref())?;
    // Verifiers must know the key before anybody signs with it.
    replace(&args.public, 0o644, &files.public)?;
    replace(&args.private, 0o600, &files.private)
}

fn read(path: &Path) -> anyhow::Result<Option<String>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

/// Services may read the file at any time, so it changes at once.
fn replace(path: &Path, mode: u32, text: &str) -> anyhow::Result<()> {
    // A file with another name may be somebody's own, or that of a second command.
    let new = path.with_extension(format!("{}.new", Uuid::now_v7()));
    let write = || {
        let mut file = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(mode)
            .open(&new)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&new, path)
    };
    let written = write().inspect_err(|_| drop(fs::remove_file(&new)));
    written.with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_a_similar_name_stays() {
        let folder = tempfile::tempdir().unwrap();
        let own = folder.path().join("keys.new");
        fs::write(&own, "notes").unwrap();
        let args = CreateKeyArgs {
            kind: KeyKind::Shopper,
            private: folder.path().join("keys.json"),
            public: folder.path().join("keys.list"),
        };
        create_key(&args).unwrap();
        assert_eq!(fs::read_to_string(own).unwrap(), "notes");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3);
    }
}
