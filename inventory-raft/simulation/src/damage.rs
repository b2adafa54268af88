//! What a power cut and a bad disk do to the files of a node.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::FileExt,
    path::Path,
};

use inventory_raft::simulation::Files;

use crate::rng::Rng;

const SECTOR: u64 = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Damage {
    FlippedBit,
    Cut,
    LostFile,
}

fn open(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).open(path)
}

/// The position after the last byte of the log.
pub(crate) fn log_end(files: &Files) -> io::Result<u64> {
    let last = files.log.last();
    last.map_or(Ok(0), |(start, path)| Ok(start + fs::metadata(path)?.len()))
}

/// Leaves a part of what the log has after the position `synced`: its beginning, with or without
/// zeros after it, or all but one sector. Returns the number of bytes from the tear to the end.
pub(crate) fn tear(files: &Files, synced: u64, rng: &mut Rng) -> io::Result<u64> {
    let end = log_end(files)?;
    let from = rng.between(synced, end);
    for (start, path) in &files.log {
        let file = open(path)?;
        let length = file.metadata()?.len();
        let Some(at) = from.checked_sub(*start) else {
            // A file gets its records only after the previous one is synced.
            file.set_len(0)?;
            continue;
        };
        if at >= length {
            continue;
        }
        let hole = (at - at % SECTOR).max(synced.saturating_sub(*start));
        let sector_end = (at + 1).next_multiple_of(SECTOR).min(length);
        match *rng.pick(&[None, Some(sector_end), Some(length)]) {
            Some(end) => {
                let zeros = vec![0; usize::try_from(end - hole).map_err(io::Error::other)?];
                file.write_all_at(&zeros, hole)?;
            }
            None => file.set_len(at)?,
        }
    }
    Ok(end - from)
}

impl Damage {
    pub(crate) const ALL: [Self; 3] = [Self::FlippedBit, Self::Cut, Self::LostFile];

    /// Hits one file of the log, or loses all of them. Nothing can tell a loss after the position
    /// `protected` from a torn write, so only bits flip there.
    pub(crate) fn to_log(self, files: &Files, protected: u64, rng: &mut Rng) -> io::Result<()> {
        if self == Self::LostFile && protected > 0 && rng.percent(30) {
            return files
                .log
                .iter()
                .try_for_each(|(_, path)| fs::remove_file(path));
        }
        let limit = if self == Self::FlippedBit {
            u64::MAX
        } else {
            protected
        };
        let exposed: Vec<_> = files
            .log
            .iter()
            .filter(|(start, _)| *start < limit)
            .collect();
        if exposed.is_empty() {
            return Ok(());
        }
        let (start, path) = rng.pick(&exposed);
        self.to_file(path, limit - start, rng)
    }

    pub(crate) fn to_snapshot(self, files: &Files, rng: &mut Rng) -> io::Result<()> {
        let snapshot = files.snapshot.as_ref();
        snapshot.map_or(Ok(()), |path| self.to_file(path, u64::MAX, rng))
    }

    /// The damage begins before the byte `limit`.
    fn to_file(self, path: &Path, limit: u64, rng: &mut Rng) -> io::Result<()> {
        let file = open(path)?;
        let length = file.metadata()?.len().min(limit);
        match self {
            Self::LostFile => fs::remove_file(path),
            _ if length == 0 => Ok(()),
            Self::Cut => file.set_len(rng.below(length)),
            Self::FlippedBit => {
                let at = rng.below(length);
                let mut byte = [0];
                file.read_exact_at(&mut byte, at)?;
                let bit = 1_u8 << rng.below(8);
                // A new zero at the end of a sector can be exactly what a torn write leaves.
                let bit = if byte == [bit] {
                    bit.rotate_left(1)
                } else {
                    bit
                };
                file.write_all_at(&[byte[0] ^ bit], at)
            }
        }
    }
}
