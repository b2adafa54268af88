//! Simulates disk faults for an unmodified program: a power failure, a full disk, and syncs that
//! fail or are slow. It can also set the program's wall clock.
//!
//! A preload library (`LD_PRELOAD`) journals what each write replaces. After a `kill -9`,
//! [`DiskFaults::undo_unsynced`] undoes every change that was not synced, which is the worst case
//! of a power failure. As on ext4 and XFS, a new file survives if the program synced the file or
//! its directory. Renames and removals survive only if it synced the directory.
//!
//! After a failed sync of a file, Linux keeps the data in memory and considers it as written. So
//! later syncs save nothing, until the program writes the whole file again.

#[allow(dead_code, reason = "only the preload library writes the journal")]
mod journal;
mod switch;

use std::{
    collections::{BTreeMap, HashSet},
    fs::{self, File, OpenOptions},
    io,
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
};

use anyhow::{Context, ensure};
use journal::{JOURNAL, KEPT, Operation};
pub use switch::Switch;
use switch::{STATE_VARIABLE, WATCHED_VARIABLE};

/// The switches of one process.
#[derive(Clone, Debug)]
pub struct Switches {
    state: PathBuf,
}

impl Switches {
    /// Creates the directory `state` and its files, if they are missing.
    pub fn open(state: &Path) -> io::Result<Self> {
        fs::create_dir_all(state)?;
        let create = |name| {
            File::options()
                .create(true)
                .append(true)
                .open(state.join(name))
        };
        create(JOURNAL)?;
        create(switch::FILE)?.set_len(switch::FILE_BYTES as u64)?;
        Ok(Self {
            state: state.canonicalize()?,
        })
    }

    pub fn set(&self, switch: Switch, value: i64) -> io::Result<()> {
        let path = self.state.join(switch::FILE);
        let file = File::options().write(true).open(path)?;
        file.write_all_at(&value.to_ne_bytes(), offset(switch.value_at()))
    }

    /// Stops journaling, and deletes the journal's entries. The process must not run if there are any.
    pub fn forget_journal(&self) -> io::Result<()> {
        self.set(Switch::Journal, 0)?;
        for entry in fs::read_dir(&self.state)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(KEPT) {
                fs::remove_file(entry.path())?;
            }
        }
        fs::write(self.state.join(JOURNAL), b"")
    }

    /// The number of calls that a switch has changed so far.
    pub fn hits(&self, switch: Switch) -> io::Result<u64> {
        let mut bytes = [0; 8];
        let file = File::open(self.state.join(switch::FILE))?;
        file.read_exact_at(&mut bytes, offset(switch.hits_at()))?;
        Ok(u64::from_ne_bytes(bytes))
    }
}

fn offset(position: usize) -> u64 {
    (position * size_of::<i64>()) as u64
}

/// The variables that give a process the switches in `state`, for its files below `watched`.
pub fn environment(
    library: &Path,
    state: &Path,
    watched: Option<&Path>,
) -> Vec<(&'static str, String)> {
    let paths = [
        ("LD_PRELOAD", Some(library)),
        (STATE_VARIABLE, Some(state)),
        (WATCHED_VARIABLE, watched),
    ];
    let text = |(name, path): (_, Option<&Path>)| Some((name, path?.display().to_string()));
    paths.into_iter().filter_map(text).collect()
}

/// The simulated disk of one process.
#[derive(Clone, Debug)]
pub struct DiskFaults {
    watched: PathBuf,
    switches: Switches,
}

/// Numbers of undone changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Undone {
    pub writes: usize,
    pub names: usize,
}

impl DiskFaults {
    /// Journals the files below `watched`, and stores the journal in `state`. Creates missing
    /// directories.
    pub fn new(watched: &Path, state: &Path) -> io::Result<Self> {
        fs::create_dir_all(watched)?;
        let switches = Switches::open(state)?;
        switches.set(Switch::Journal, 1)?;
        Ok(Self {
            watched: watched.canonicalize()?,
            switches,
        })
    }

    /// Makes a command use this disk. Call it before the process starts.
    pub fn apply(&self, command: &mut Command) -> anyhow::Result<()> {
        let state = &self.switches.state;
        command.envs(environment(preload()?, state, Some(&self.watched)));
        Ok(())
    }

    /// A delay that is switched on lasts until it is switched off.
    pub fn switch(&self, switch: Switch, on: bool) -> io::Result<()> {
        self.switches.set(switch, if on { i64::MAX } else { 0 })
    }

    /// Simulates a power failure after the process was killed: undoes all changes that were not
    /// synced, and clears the journal.
    pub fn undo_unsynced(&self) -> anyhow::Result<Undone> {
        let path = self.switches.state.join(JOURNAL);
        let journal = fs::read(&path).or_else(|error| match error.kind() {
            io::ErrorKind::NotFound => Ok(Vec::new()),
            _ => Err(error),
        })?;
        let mut entries = Vec::new();
        let mut rest = &journal[..];
        while let Some((entry, after)) = Operation::decode(rest) {
            entries.push(entry);
            rest = after;
        }
        let taken = self.undo(&entries)?;
        fs::write(&path, b"")?;
        Ok(taken)
    }

    fn undo(&self, entries: &[Operation]) -> anyhow::Result<Undone> {
        let mut synced = BTreeMap::<u64, usize>::new();
        let mut failed = HashSet::<u64>::new();
        for entry in entries {
            match entry {
                Operation::Synced { inode, upto } if !failed.contains(inode) => {
                    let known = synced.entry(*inode).or_default();
                    *known = (*known).max(*upto);
                }
                Operation::SyncFailed { inode } => _ = failed.insert(*inode),
                // This write replaces the whole file, or begins a new one with the inode number of
                // a deleted file.
                Operation::Wrote {
                    inode,
                    offset: 0,
                    length,
                    before,
                } if before.len() as u64 == *length => _ = failed.remove(inode),
                _ => {}
            }
        }
        let is_synced = |inode: &u64, at: usize| synced.get(inode).is_some_and(|upto| at < *upto);
        let mut taken = Undone::default();
        let mut files = files_below(&self.watched)?;
        let mut gone: HashSet<u64> = HashSet::new();
        for (at, entry) in entries.iter().enumerate().rev() {
            match entry {
                Operation::Wrote {
                    inode,
                    offset,
                    length,
                    before,
                } if !is_synced(inode, at) => {
                    let Some(path) = files.get(inode).filter(|_| !gone.contains(inode)) else {
                        continue;
                    };
                    let file = OpenOptions::new().write(true).open(path)?;
                    file.write_all_at(before, *offset)?;
                    file.set_len(*length)?;
                    taken.writes += 1;
                }
                Operation::Created {
                    inode,
                    directory,
                    path,
                } if !is_synced(inode, at) && !is_synced(directory, at) => {
                    gone.insert(*inode);
                    if Path::new(path).exists() {
                        fs::remove_file(path)?;
                        taken.names += 1;
                    }
                }
                Operation::Renamed {
                    directory,
                    from,
                    to,
                    kept,
                } if !is_synced(directory, at) && Path::new(to).exists() => {
                    fs::rename(to, from)?;
                    if kept != "-" {
                        fs::hard_link(self.switches.state.join(kept), to)?;
                    }
                    files = files_below(&self.watched)?;
                    taken.names += 1;
                }
                Operation::Removed {
                    directory,
                    path,
                    kept,
                } if !is_synced(directory, at) && !Path::new(path).exists() => {
                    fs::hard_link(self.switches.state.join(kept), path)?;
                    files = files_below(&self.watched)?;
                    taken.names += 1;
                }
                _ => {}
            }
        }
        Ok(taken)
    }
}

fn files_below(directory: &Path) -> io::Result<BTreeMap<u64, PathBuf>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => found.extend(files_below(&entry.path())?),
            false => drop(found.insert(entry.metadata()?.ino(), entry.path())),
        }
    }
    Ok(found)
}

/// Builds the preload library with cargo, once for each process, and returns its path.
fn preload() -> anyhow::Result<&'static Path> {
    static BUILT: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let built = BUILT.get_or_init(|| build_preload().map_err(|error| format!("{error:#}")));
    built.as_deref().map_err(|error| {
        anyhow::anyhow!("cannot build the preload library for disk faults: {error}")
    })
}

fn build_preload() -> anyhow::Result<PathBuf> {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args([
        "build",
        "--quiet",
        "-p",
        "disk-faults-preload",
        "--message-format",
        "json",
        "--manifest-path",
    ]);
    let output = cargo
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/preload/Cargo.toml"))
        .output()
        .context("cannot run cargo")?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let said = String::from_utf8_lossy(&output.stdout);
    let library = said
        .split('"')
        .find(|text| text.ends_with("libdisk_faults_preload.so"));
    library
        .map(PathBuf::from)
        .context("cargo did not print the path of libdisk_faults_preload.so")
}
