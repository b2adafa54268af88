//! The error for files that may have lost what the node acknowledged.

use std::{fmt::Display, io, path::Path};

#[derive(Debug, thiserror::Error)]
#[error(
    "{0}. This node may have lost what it acknowledged, so it must not vote. Replace it: run `storefront replace` with its name, or remove it \
     from the cluster, and let it join under a new id with an empty directory. If no majority is left, restore a backup. See \
     docs/runbooks/damaged-node.md"
)]
struct Damage(String);

pub(super) fn damaged(path: &Path, what: impl Display) -> io::Error {
    damage(format_args!("{} is damaged: {what}", path.display()))
}

pub(super) fn missing(path: &Path) -> io::Error {
    damage(format_args!("{} is missing", path.display()))
}

pub(super) fn damage(finding: impl Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, Damage(finding.to_string()))
}

#[cfg(any(test, feature = "simulation"))]
pub(super) fn is_damage(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|inner| inner.is::<Damage>())
}
