//! The journal of changes to the files of one directory. It has what is needed to undo changes that
//! were not synced.
//!
//! Each entry is a line of tab-separated fields. After the line of a write follow the bytes that
//! it replaced. The preload library includes this file, so it must not use dependencies.

/// File name in the state directory.
pub(crate) const JOURNAL: &str = "journal";

/// Begins the names of the removed files that the state directory keeps.
pub(crate) const KEPT: &str = "kept-";

/// One journaled operation. Inode numbers identify files, because names change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    /// A write replaced the bytes `before` at `offset`. Until then, the file had `length` bytes.
    Wrote {
        inode: u64,
        offset: u64,
        length: u64,
        before: Vec<u8>,
    },
    /// A sync of a file or directory succeeded. It covers the first `upto` entries of the journal.
    Synced { inode: u64, upto: usize },
    /// A sync of a file failed.
    SyncFailed { inode: u64 },
    Created {
        inode: u64,
        directory: u64,
        path: String,
    },
    /// A file was removed. The state directory still has it as `kept`.
    Removed {
        directory: u64,
        path: String,
        kept: String,
    },
    /// A file was renamed. If this replaced another file, the state directory has that one as
    /// `kept`. Otherwise `kept` is `-`.
    Renamed {
        directory: u64,
        from: String,
        to: String,
        kept: String,
    },
}

/// Tabs and line breaks would corrupt the line.
fn plain(path: &str) -> &str {
    assert!(
        !path.contains(['\t', '\n']),
        "cannot journal a path with tabs or line breaks: {path:?}"
    );
    path
}

impl Operation {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let line = match self {
            Self::Wrote {
                inode,
                offset,
                length,
                before,
            } => {
                let line = format!("wrote\t{inode}\t{offset}\t{length}\t{}\n", before.len());
                return [line.as_bytes(), before].concat();
            }
            Self::Synced { inode, upto } => format!("synced\t{inode}\t{upto}\n"),
            Self::SyncFailed { inode } => format!("sync-failed\t{inode}\n"),
            Self::Created {
                inode,
                directory,
                path,
            } => format!("created\t{inode}\t{directory}\t{}\n", plain(path)),
            Self::Removed {
                directory,
                path,
                kept,
            } => format!("removed\t{directory}\t{}\t{kept}\n", plain(path)),
            Self::Renamed {
                directory,
                from,
                to,
                kept,
            } => {
                format!(
                    "renamed\t{directory}\t{}\t{}\t{kept}\n",
                    plain(from),
                    plain(to)
                )
            }
        };
        line.into_bytes()
    }

    /// Decodes the first entry, and returns it with the rest of the journal. Returns `None` for an
    /// incomplete entry, as after a kill during a write.
    pub(crate) fn decode(journal: &[u8]) -> Option<(Self, &[u8])> {
        let end = journal.iter().position(|byte| *byte == b'\n')?;
        let line = std::str::from_utf8(&journal[..end]).ok()?;
        let rest = &journal[end + 1..];
        let mut fields = line.split('\t');
        let kind = fields.next()?;
        let mut number = || fields.next()?.parse::<u64>().ok();
        match kind {
            "wrote" => {
                let inode = number()?;
                let offset = number()?;
                let length = number()?;
                let size = usize::try_from(number()?).ok()?;
                let before = rest.get(..size)?.to_vec();
                Some((
                    Self::Wrote {
                        inode,
                        offset,
                        length,
                        before,
                    },
                    &rest[size..],
                ))
            }
            "synced" => Some((
                Self::Synced {
                    inode: number()?,
                    upto: usize::try_from(number()?).ok()?,
                },
                rest,
            )),
            "sync-failed" => Some((Self::SyncFailed { inode: number()? }, rest)),
            "created" => {
                let inode = number()?;
                let directory = number()?;
                Some((
                    Self::Created {
                        inode,
                        directory,
                        path: fields.next()?.to_owned(),
                    },
                    rest,
                ))
            }
            "removed" => {
                let directory = number()?;
                let mut text = || fields.next().map(str::to_owned);
                Some((
                    Self::Removed {
                        directory,
                        path: text()?,
                        kept: text()?,
                    },
                    rest,
                ))
            }
            "renamed" => {
                let directory = number()?;
                let mut text = || fields.next().map(str::to_owned);
                Some((
                    Self::Renamed {
                        directory,
                        from: text()?,
                        to: text()?,
                        kept: text()?,
                    },
                    rest,
                ))
            }
            _ => None,
        }
    }
}
