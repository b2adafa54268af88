//! The identity and the lock of a data directory. A directory belongs to one node of one cluster,
//! and one process at a time uses it. It opens only if it has everything that the node acknowledged.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use inventory_api::{IDENTITY_FILE, Identity};
use serde::Deserialize;
use uuid::Uuid;

use super::{
    checkpoint,
    damage::{damaged, missing},
    files, known_peers,
    log_check::CheckedLog,
    log_store, snapshot_dir, sync_mark,
};

/// Version of the disk format. Raise it with every change that an older release cannot read.
const FORMAT_VERSION: u32 = 4;

/// The oldest format that this release reads. Format 3 has other keys in snapshots, but readers use
/// only their first byte.
const OLDEST_FORMAT: u32 = 3;

/// The part that all formats have in common.
#[derive(Deserialize)]
struct Format {
    format_version: u32,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum DataDirError {
    #[error(
        "{path} belongs to node {node_id} of cluster {cluster_id:?}. Give this node its own directory"
    )]
    OtherNode {
        path: PathBuf,
        cluster_id: String,
        node_id: u64,
    },
    #[error(
        "{path} has format {found}, but this release reads only up to {FORMAT_VERSION}. Run a newer release"
    )]
    NewerFormat { path: PathBuf, found: u32 },
    #[error(
        "{path} has the older format {found}. First run a release that reads it and writes format {OLDEST_FORMAT}"
    )]
    OlderFormat { path: PathBuf, found: u32 },
    #[error("another process uses {path}. Stop it first")]
    InUse { path: PathBuf },
    #[error("cannot read the log or the state: {0}")]
    Unreadable(io::Error),
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
}

#[cfg(any(test, feature = "simulation"))]
impl DataDirError {
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self, Self::Unreadable(error) if super::damage::is_damage(error))
    }
}

/// Holds the lock of the directory until it is dropped.
#[derive(Debug)]
pub(crate) struct DataDir {
    pub(crate) id: Uuid,
    _lock: File,
}

impl DataDir {
    /// Locks the directory of a stopped node. Also returns the id of its cluster.
    pub(super) fn open_existing(directory: &Path) -> Result<(Self, String), DataDirError> {
        let path = directory.join(IDENTITY_FILE);
        let bytes = fs::read(&path).map_err(|source| DataDirError::Io {
            path: path.clone(),
            source,
        })?;
        let known = parse(&bytes, &path)?;
        let opened = Self::open(directory, &known.cluster_id, known.node_id)?;
        Ok((opened, known.cluster_id))
    }

    /// Locks the directory, and checks that it belongs to this node. An empty directory becomes
    /// this node's. A damaged one stays as it is.
    pub(crate) fn open(
        directory: &Path,
        cluster_id: &str,
        node_id: u64,
    ) -> Result<Self, DataDirError> {
        let path = directory.join(IDENTITY_FILE);
        let io_error = |source| DataDirError::Io {
            path: directory.to_owned(),
            source,
        };
        // The log contains the names and addresses of shoppers.
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(directory)
            .map_err(io_error)?;
        let lock = File::create(directory.join("lock")).map_err(io_error)?;
        lock.try_lock().map_err(|_| DataDirError::InUse {
            path: directory.to_owned(),
        })?;
        let known = files::read_if_exists(&path).map_err(DataDirError::Unreadable)?;
        let known = known.map(|bytes| parse(&bytes, &path)).transpose()?;
        if let Some(Identity {
            cluster_id: other,
            node_id: id,
            ..
        }) = &known
            && (other.as_str(), *id) != (cluster_id, node_id)
        {
            return Err(DataDirError::OtherNode {
                path,
                cluster_id: other.clone(),
                node_id: *id,
            });
        }
        let log = check_files(directory, known.as_ref()).map_err(DataDirError::Unreadable)?;
        let end = log.end;
        log.repair(directory).map_err(io_error)?;
        sync_mark::create(directory, end).map_err(io_error)?;
        let id = known
            .as_ref()
            .map_or_else(Uuid::new_v4, |known| known.directory);
        if known
            .is_none_or(|known| known.format_version < FORMAT_VERSION || known.checksum.is_none())
        {
            let mut ours = Identity {
                cluster_id: cluster_id.to_owned(),
                node_id,
                format_version: FORMAT_VERSION,
                directory: id,
                checksum: None,
            };
            ours.checksum = Some(ours.expected_checksum());
            let text = serde_json::to_vec_pretty(&ours)
                .map_err(io::Error::from)
                .map_err(io_error)?;
            files::replace(&path, &text).map_err(io_error)?;
        }
        Ok(Self { id, _lock: lock })
    }
}

/// Checks that the node has lost nothing, and changes no file.
///
/// A first start writes the mark, the identity and the log in this order, and the rest later. So a
/// crash never leaves a file without those before it.
fn check_files(directory: &Path, identity: Option<&Identity>) -> io::Result<CheckedLog> {
    let synced = sync_mark::read(directory)?;
    let log = CheckedLog::read(directory, synced.unwrap_or(0))?;
    known_peers::load(directory)?;
    let has_checkpoint = checkpoint::exists(directory);
    let has_run = has_checkpoint
        || directory.join(known_peers::FILE).exists()
        || snapshot_dir::newest_path(directory)?.is_some();
    let lost = match (identity, synced) {
        (None, _) if has_run || log.end > 0 => Some(IDENTITY_FILE),
        (Some(identity), None) if identity.checksum.is_some() => Some(sync_mark::FILE),
        (Some(_), None) if has_run && log.end == 0 => Some(log_store::DIRECTORY),
        _ => None,
    };
    if let Some(name) = lost {
        return Err(missing(&directory.join(name)));
    }
    // A checkpoint has all that the snapshot has, and replaces a damaged one.
    if !has_checkpoint {
        snapshot_dir::check(directory, log.purged)?;
    }
    Ok(log)
}

fn parse(bytes: &[u8], path: &Path) -> Result<Identity, DataDirError> {
    let malformed = |error| DataDirError::Unreadable(damaged(path, error));
    let Format {
        format_version: found,
    } = serde_json::from_slice(bytes).map_err(malformed)?;
    match found {
        OLDEST_FORMAT..=FORMAT_VERSION => {
            let identity: Identity = serde_json::from_slice(bytes).map_err(malformed)?;
            if identity.is_damaged() {
                return Err(DataDirError::Unreadable(damaged(
                    path,
                    "its checksum is wrong",
                )));
            }
            Ok(identity)
        }
        0..OLDEST_FORMAT => Err(DataDirError::OlderFormat {
            path: path.to_owned(),
            found,
        }),
        _ => Err(DataDirError::NewerFormat {
            path: path.to_owned(),
            found,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_its_user_can_read_a_new_directory() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new");
        DataDir::open(&path, "c", 1).unwrap();
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
    }

    #[test]
    fn a_directory_has_one_owner_one_user_and_a_known_format() {
        let folder = tempfile::tempdir().unwrap();
        let open = |cluster_id, node_id| DataDir::open(folder.path(), cluster_id, node_id);
        let first = open("c", 1).unwrap();
        assert!(matches!(open("c", 1), Err(DataDirError::InUse { .. })));
        let id = first.id;
        drop(first);
        assert!(matches!(open("c", 2), Err(DataDirError::OtherNode { .. })));
        assert!(matches!(open("d", 1), Err(DataDirError::OtherNode { .. })));
        let with_format = |version: u32| {
            let identity = format!(
                r#"{{"cluster_id": "c", "node_id": 1, "format_version": {version}, "directory": "{id}"}}"#
            );
            fs::write(folder.path().join("identity.json"), identity).unwrap();
            open("c", 1)
        };
        assert!(matches!(
            with_format(99),
            Err(DataDirError::NewerFormat { found: 99, .. })
        ));
        assert!(matches!(
            with_format(2),
            Err(DataDirError::OlderFormat { found: 2, .. })
        ));
        assert_eq!(
            with_format(3).unwrap().id,
            id,
            "an upgrade must keep the identity"
        );
        let text = fs::read_to_string(folder.path().join("identity.json")).unwrap();
        assert!(
            text.contains("\"format_version\": 4"),
            "the previous release would open the upgraded directory"
        );
    }
}
