//! Lets PostgreSQL reach a directory below a private one.
//!
//! As root, PostgreSQL runs as the user `postgres`, who cannot enter directories such as `/root`. But
//! a user can follow `/proc/PID/cwd` of the user's own processes, whatever lies above its target. So an
//! idle process of `postgres` works in the directory, and the server gets that path. Unlike a bind
//! mount, this needs no privilege that containers lack, and no permission changes.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    io::{self, Read, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::{Child, Stdio},
    sync::{Mutex, PoisonError},
};

use super::{USER, file_error};
use crate::{
    programs::is_reachable_for_all,
    spawn::{ServerError, guarded},
};

/// The path under which PostgreSQL's programs find an existing directory. It is valid until this
/// process ends.
pub fn path_for_postgres(directory: &Path) -> Result<PathBuf, ServerError> {
    let failed = |source| file_error(directory, source);
    if !rustix::process::geteuid().is_root() {
        return Ok(directory.to_owned());
    }
    let real = directory.canonicalize().map_err(failed)?;
    if is_reachable_for_all(directory) && is_reachable_for_all(&real) {
        return Ok(directory.to_owned());
    }
    let pid = holder_of(&real).map_err(failed)?;
    Ok(PathBuf::from(format!("/proc/{pid}/cwd")))
}

fn holder_of(directory: &Path) -> io::Result<u32> {
    /// By device and inode. Nobody waits for a holder, so no other process can get its id.
    static HOLDERS: Mutex<BTreeMap<(u64, u64), Child>> = Mutex::new(BTreeMap::new());
    let found = directory.metadata()?;
    let mut holders = HOLDERS.lock().unwrap_or_else(PoisonError::into_inner);
    let holder = match holders.entry((found.dev(), found.ino())) {
        Entry::Vacant(entry) => entry.insert(hold(directory)?),
        Entry::Occupied(entry) => {
            let holder = entry.into_mut();
            if echo(holder).is_err() {
                *holder = hold(directory)?;
            }
            holder
        }
    };
    Ok(holder.id())
}

/// The holder must outlive this thread, so it gets no signal. It ends when its input closes.
fn hold(directory: &Path) -> io::Result<Child> {
    let mut holder = guarded(Path::new("cat"), Some(USER), "clear")
        .current_dir(directory)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    echo(&mut holder)?;
    Ok(holder)
}

/// Succeeds once the holder runs as its user.
fn echo(holder: &mut Child) -> io::Result<()> {
    let pipes = holder.stdin.as_mut().zip(holder.stdout.as_mut());
    let (input, output) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
    input.write_all(b"\n")?;
    output.read_exact(&mut [0])
}
