//! The recovery file: the two settings that find and open the archive.

use std::{
    fs::{File, Permissions},
    io::{self, Write},
    os::{fd::AsFd, unix::fs::PermissionsExt},
    path::Path,
};

use anyhow::Context;

use crate::{
    config::{
        repository::Repository,
        settings::{BUCKET, KEY, Settings, quote, read_bucket},
    },
    launcher::show::step,
};

const HEAD: &str =
    "# The recovery file of a shop. Keep it away from the shop's machines, and keep it secret.
# Install the package on a new machine, and run as root:
#   storefront init --from THIS_FILE --settings /etc/storefront/shop.env
#   storefront restore THIS_FILE";

pub(super) fn read(file: &Path) -> anyhow::Result<Repository> {
    let bucket = read_bucket(file)?.filter(|bucket| !bucket.cipher_key.is_empty());
    bucket.map(Repository).with_context(|| {
        let file = file.display();
        format!("{file} is no recovery file, because it lacks {BUCKET} or {KEY}")
    })
}

/// The first call adds the key to the settings. So no archive begins before an operator has the file.
pub(crate) fn print(settings: &Settings) -> anyhow::Result<u8> {
    let bucket = settings.backups.off_site.bucket();
    let bucket = bucket.ok_or_else(|| settings.mistake(BUCKET, "needs the URL of a bucket"))?;
    let mut key = bucket.cipher_key.clone();
    if key.is_empty() {
        key = settings.add_random(KEY)?;
        step(
            "Added",
            format_args!("{KEY} to {}", settings.path.display()),
        );
    }
    let url = quote(&bucket.url).context("the URL has both kinds of quotes")?;
    let output = File::from(io::stdout().as_fd().try_clone_to_owned()?);
    if output.metadata()?.is_file() {
        output.set_permissions(Permissions::from_mode(0o600))?;
    }
    writeln!(&output, "{HEAD}\n{BUCKET}={url}\n{KEY}={key}")?;
    step(
        "Keep",
        "this file away from the shop's machines. Without it, nobody can open the archive",
    );
    Ok(0)
}
