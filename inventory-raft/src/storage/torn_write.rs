//! Tells a write that a crash interrupted from damage.
//!
//! A crash keeps some sectors of an unsynced write. The others are cut off, or read as zeros. It
//! changes no other byte, so whatever precedes the first hole is the beginning of a valid record.

use std::io;

use raft_log::codeq::Decode;

use super::log_store::Record;

/// The smallest unit that a disk writes.
const SECTOR_BYTES: usize = 512;

/// A record ends with the CRC-32 of its other bytes, as a big-endian `u64`.
const CHECKSUM_BYTES: usize = 8;

/// A record begins with its type, a `u32` below 256.
const TYPE_BYTES: usize = 4;

/// A vote has type 0 and then a short length. No record begins with more zeros.
const MAX_LEADING_ZEROS: usize = 7;

/// Returns true if a crash explains why `file` has no valid record at `offset`.
pub(super) fn is_torn(file: &[u8], offset: usize) -> bool {
    is_incomplete_record(&file[offset..first_hole(file, offset)])
}

/// The start of the first zeros that may be an unwritten part of the record at `record`, or else the
/// end of the file.
fn first_hole(file: &[u8], record: usize) -> usize {
    let mut start = record;
    for run in file[record..].chunk_by(|one, next| (*one == 0) == (*next == 0)) {
        let end = start + run.len();
        // A write may begin in a sector that has earlier records. Only the rest of it is then zero.
        let sector_end = (record + TYPE_BYTES).next_multiple_of(SECTOR_BYTES);
        let is_first = start == record && (end >= sector_end || run.len() > MAX_LEADING_ZEROS);
        // A single zero is rather a changed byte of the last checksum.
        let is_last = end == file.len() && (run.len() > 1 || start.is_multiple_of(SECTOR_BYTES));
        if run[0] == 0 && (is_first || is_last || run.len() >= SECTOR_BYTES) {
            break;
        }
        start = end;
    }
    start
}

/// Returns true if more bytes could make these a valid record.
fn is_incomplete_record(bytes: &[u8]) -> bool {
    let is_short =
        Record::decode(bytes).is_err_and(|error| error.kind() == io::ErrorKind::UnexpectedEof);
    // If they end inside the checksum, its first bytes must be right.
    let contradicts = |checksum_start: usize| {
        let body = &bytes[..checksum_start];
        let whole = [body, &u64::from(crc32fast::hash(body)).to_be_bytes()].concat();
        !whole.starts_with(bytes) && Record::decode(&whole[..]).is_ok()
    };
    is_short && !(bytes.len().saturating_sub(CHECKSUM_BYTES - 1)..bytes.len()).any(contradicts)
}
