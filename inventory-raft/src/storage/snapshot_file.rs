//! The format of snapshot files.
//!
//! All numbers are big-endian. A file has a magic number of 8 bytes, a header block, blocks of
//! records in the order of their keys, a length of 0, and a trailer block with the number of
//! records and the state hash. A block is its length, its CRC-32 and postcard.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, BufReader, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use super::{
    applied::Applied,
    files::check_space,
    format::Coded,
    limits::{MAX_SNAPSHOT_BLOCK_BYTES, SNAPSHOT_BLOCK_BYTES, SNAPSHOT_SYNC_BYTES},
    raft_types::{LogId, Membership, SnapshotMeta},
};
use crate::ledger::{Frozen, RecordError, RecordHasher, RecordLoader};

const MAGIC: &[u8; 8] = b"SFSNAP04";

/// The previous format. Its record keys have one more byte after the kind, which the loader does
/// not read.
const PREVIOUS_MAGIC: &[u8; 8] = b"SFSNAP03";

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Header {
    last_log_id: Coded<Option<LogId>>,
    membership: Coded<Membership>,
    used_node_ids: BTreeSet<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Trailer {
    records: u64,
    state_hash: String,
}

#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    #[error("{path} is not a snapshot, or a newer release wrote it")]
    UnknownFormat { path: PathBuf },
    #[error("{path} is damaged: {what}")]
    Corrupt { path: PathBuf, what: &'static str },
    #[error("{path} ends too early")]
    Truncated { path: PathBuf },
    #[error("{path}: {source}")]
    Record { path: PathBuf, source: RecordError },
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
}

/// Summary of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Inspected {
    pub log_index: u64,
    pub term: u64,
    pub members: Vec<u64>,
    pub records: u64,
    pub state_hash: String,
    pub bytes: u64,
}

/// Writes and syncs a new file.
///
/// # Errors
/// Fails when fewer than `min_free` bytes are left on the disk.
pub(super) fn write(
    path: &Path,
    frozen: &Frozen,
    used_node_ids: &BTreeSet<u64>,
    meta: &SnapshotMeta,
    min_free: u64,
) -> io::Result<()> {
    let last_log_id = Coded(meta.last_log_id);
    let membership = Coded(meta.last_membership.clone());
    let header = Header {
        last_log_id,
        membership,
        used_node_ids: used_node_ids.clone(),
    };
    let mut out = BlockWriter::new(path, min_free)?;
    write_head(&mut out.out, MAGIC, &header)?;
    frozen.each_record(|key, value| out.add(key, value))?;
    out.finish()?.sync_data()
}

#[cfg(test)]
pub(super) fn write_format_3(path: &Path, frozen: &Frozen) -> io::Result<()> {
    let header = Header {
        last_log_id: Coded(None),
        membership: Coded(Membership::default()),
        used_node_ids: BTreeSet::new(),
    };
    let mut out = BlockWriter::new(path, 0)?;
    write_head(&mut out.out, PREVIOUS_MAGIC, &header)?;
    frozen.each_record(|key, value| out.add(&[&key[..1], &[0x42], &key[1..]].concat(), value))?;
    out.finish().map(drop)
}

fn write_head(out: &mut impl Write, magic: &[u8; 8], header: &Header) -> io::Result<()> {
    out.write_all(magic)?;
    write_block(out, &postcard::to_vec(header).map_err(io::Error::other)?)
}

/// Reads only the header.
pub(super) fn meta(path: &Path) -> Result<SnapshotMeta, SnapshotError> {
    let (header, _) = open(path)?;
    Ok(SnapshotMeta {
        last_log_id: header.last_log_id.0,
        last_membership: header.membership.0,
    })
}

/// Reads a whole file, and checks all checksums and the state hash.
pub(super) fn inspect(path: &Path) -> Result<Inspected, SnapshotError> {
    let bytes = fs::metadata(path)
        .map_err(|source| SnapshotError::Io {
            path: path.to_owned(),
            source,
        })?
        .len();
    let (header, mut input) = open(path)?;
    let trailer = read_records(&mut input, path, |_, _| Ok(()))?;
    Ok(Inspected {
        log_index: header.last_log_id.0.map_or(0, |last| last.index),
        term: header.last_log_id.0.map_or(0, |last| last.leader_id.term),
        members: header.membership.0.nodes().map(|(id, _)| *id).collect(),
        records: trailer.records,
        state_hash: trailer.state_hash,
        bytes,
    })
}

/// Collects records in blocks, and hashes them.
struct BlockWriter {
    directory: PathBuf,
    min_free: u64,
    out: BufWriter<File>,
    block: Vec<(Vec<u8>, Vec<u8>)>,
    bytes: usize,
    /// Bytes written since the last sync.
    unsynced: usize,
    records: u64,
    hasher: RecordHasher,
}

impl BlockWriter {
    fn new(path: &Path, min_free: u64) -> io::Result<Self> {
        let directory = path.parent().unwrap_or(Path::new(".")).to_owned();
        check_space(&directory, min_free)?;
        let out = BufWriter::new(File::create(path)?);
        let hasher = RecordHasher::default();
        Ok(Self {
            directory,
            min_free,
            out,
            block: Vec::new(),
            bytes: 0,
            unsynced: 0,
            records: 0,
            hasher,
        })
    }

    fn add(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.hasher.add(key, value);
        self.bytes += key.len() + value.len();
        self.records += 1;
        self.block.push((key.to_vec(), value.to_vec()));
        if self.bytes < SNAPSHOT_BLOCK_BYTES {
            Ok(())
        } else {
            self.close_block()
        }
    }

    fn close_block(&mut self) -> io::Result<()> {
        write_block(
            &mut self.out,
            &postcard::to_vec(&self.block).map_err(io::Error::other)?,
        )?;
        self.block.clear();
        self.unsynced += self.bytes;
        self.bytes = 0;
        if self.unsynced < SNAPSHOT_SYNC_BYTES {
            return Ok(());
        }
        self.unsynced = 0;
        check_space(&self.directory, self.min_free)?;
        self.out.flush()?;
        self.out.get_ref().sync_data()
    }

    fn finish(mut self) -> io::Result<File> {
        if !self.block.is_empty() {
            self.close_block()?;
        }
        self.out.write_all(&0_u32.to_be_bytes())?;
        let trailer = Trailer {
            records: self.records,
            state_hash: self.hasher.finish(),
        };
        write_block(
            &mut self.out,
            &postcard::to_vec(&trailer).map_err(io::Error::other)?,
        )?;
        self.out
            .into_inner()
            .map_err(io::IntoInnerError::into_error)
    }
}

/// Reads a whole file, checks all checksums and the state hash, and builds the ledger.
pub(super) fn load(path: &Path) -> Result<Applied, SnapshotError> {
    let (header, mut input) = open(path)?;
    let mut loader = RecordLoader::default();
    read_records(&mut input, path, |key, value| loader.load(key, value))?;
    let Header {
        last_log_id: Coded(last_applied),
        membership: Coded(membership),
        used_node_ids,
    } = header;
    Ok(Applied {
        inventory: loader.finish(),
        last_applied,
        membership,
        used_node_ids,
        replaced: true,
    })
}

/// Passes each record to `give`, and compares the records with the trailer.
fn read_records(
    input: &mut impl Read,
    path: &Path,
    mut give: impl FnMut(&[u8], &[u8]) -> Result<(), RecordError>,
) -> Result<Trailer, SnapshotError> {
    let corrupt = |what| SnapshotError::Corrupt {
        path: path.to_owned(),
        what,
    };
    let mut hasher = RecordHasher::default();
    let mut found = Trailer::default();
    while let Some(block) = read_block(input, path)? {
        let block: Vec<(&[u8], &[u8])> =
            postcard::from_bytes(&block).map_err(|_| corrupt("a block is malformed"))?;
        for (key, value) in block {
            hasher.add(key, value);
            found.records += 1;
            give(key, value).map_err(|source| SnapshotError::Record {
                path: path.to_owned(),
                source,
            })?;
        }
    }
    found.state_hash = hasher.finish();
    let trailer = read_block(input, path)?.ok_or_else(|| corrupt("the trailer is missing"))?;
    let trailer: Trailer =
        postcard::from_bytes(&trailer).map_err(|_| corrupt("the trailer is malformed"))?;
    match trailer == found {
        true => Ok(trailer),
        false => Err(corrupt("the number of records or the state hash is wrong")),
    }
}

fn open(path: &Path) -> Result<(Header, BufReader<File>), SnapshotError> {
    let io_error = |source| SnapshotError::Io {
        path: path.to_owned(),
        source,
    };
    let mut input = BufReader::new(File::open(path).map_err(io_error)?);
    let mut magic = [0; 8];
    if input.read_exact(&mut magic).is_err() || ![MAGIC, PREVIOUS_MAGIC].contains(&&magic) {
        return Err(SnapshotError::UnknownFormat {
            path: path.to_owned(),
        });
    }
    let header = read_block(&mut input, path)?.ok_or(SnapshotError::Truncated {
        path: path.to_owned(),
    })?;
    let corrupt = SnapshotError::Corrupt {
        path: path.to_owned(),
        what: "the header is malformed",
    };
    let header = postcard::from_bytes(&header).map_err(|_| corrupt)?;
    Ok((header, input))
}

fn write_block(out: &mut impl Write, bytes: &[u8]) -> io::Result<()> {
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    out.write_all(&length.to_be_bytes())?;
    out.write_all(&crc32fast::hash(bytes).to_be_bytes())?;
    out.write_all(bytes)
}

fn read_block(input: &mut impl Read, path: &Path) -> Result<Option<Vec<u8>>, SnapshotError> {
    let io_error = |error: io::Error| match error.kind() {
        io::ErrorKind::UnexpectedEof => SnapshotError::Truncated {
            path: path.to_owned(),
        },
        _ => SnapshotError::Io {
            path: path.to_owned(),
            source: error,
        },
    };
    let mut word = [0; 4];
    input.read_exact(&mut word).map_err(io_error)?;
    let length = u32::from_be_bytes(word);
    if length == 0 {
        return Ok(None);
    }
    if length as usize > MAX_SNAPSHOT_BLOCK_BYTES {
        return Err(SnapshotError::Corrupt {
            path: path.to_owned(),
            what: "a block is too long",
        });
    }
    input.read_exact(&mut word).map_err(io_error)?;
    let mut bytes = vec![0; length as usize];
    input.read_exact(&mut bytes).map_err(io_error)?;
    match crc32fast::hash(&bytes) == u32::from_be_bytes(word) {
        true => Ok(Some(bytes)),
        false => Err(SnapshotError::Corrupt {
            path: path.to_owned(),
            what: "a block has the wrong checksum",
        }),
    }
}
