//! Allows one run at a time on a topology, and shows which run holds the lock.
//!
//! The lock file is never deleted. Otherwise a program could lock a deleted file while another one
//! creates and locks a new file.

use std::{
    fs::{File, TryLockError},
    io::{self, Read, Write},
    path::{Path, PathBuf},
    thread::sleep,
    time::Duration,
};

use deploy_api::started;
use serde::{Deserialize, Serialize};

/// Beside `topology.json`. Empty if no run holds it.
const FILE: &str = "chaos-run.json";

/// A new holder writes its name a moment after it takes the lock, and readers hold the lock for a
/// moment. Five seconds are enough on a busy machine.
const MAX_ATTEMPTS: u32 = 500;
const PAUSE: Duration = Duration::from_millis(10);

/// Size limit of the file: a name of 60 bytes and two numbers.
const MAX_BYTES: u64 = 1_024;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Holder {
    experiment: String,
    pid: u32,
    /// The start time of the process. Together with the id, it names one process.
    started: u64,
}

#[derive(Debug, thiserror::Error)]
pub enum RunLockError {
    #[error(
        "the experiment {experiment:?} runs on this topology (process {pid}). Stop it with `{} heal`",
        crate::command_name()
    )]
    Busy { experiment: String, pid: u32 },
    #[error("another run starts or ends now ({path} is locked). Try again")]
    Changing { path: PathBuf },
    #[error("cannot write {path}: {source}")]
    Unwritable { path: PathBuf, source: io::Error },
}

/// The lock of a topology. Dropping it releases the lock.
#[derive(Debug)]
pub struct RunLock(File);

/// Reads the holder's name. Ignores the name of a process that has ended.
fn read(file: &File) -> Option<Holder> {
    let mut text = Vec::new();
    file.take(MAX_BYTES).read_to_end(&mut text).ok()?;
    let holder: Holder = serde_json::from_slice(&text).ok()?;
    (started(holder.pid) == Some(holder.started)).then_some(holder)
}

impl RunLock {
    pub fn take(topology_file: &Path, experiment: &str) -> Result<Self, RunLockError> {
        let path = topology_file.with_file_name(FILE);
        let unwritable = |source| RunLockError::Unwritable {
            path: path.clone(),
            source,
        };
        let pid = std::process::id();
        let own = Holder {
            experiment: experiment.to_owned(),
            pid,
            started: started(pid).unwrap_or_default(),
        };
        let text = serde_json::to_vec(&own).map_err(|error| unwritable(error.into()))?;
        // The first run on a site has no folder yet.
        path.parent()
            .map_or(Ok(()), std::fs::create_dir_all)
            .map_err(unwritable)?;
        for _ in 0..MAX_ATTEMPTS {
            let mut file = File::options()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .open(&path)
                .map_err(unwritable)?;
            match file.try_lock() {
                Ok(()) => {
                    // A killed run may have left its name.
                    file.set_len(0)
                        .and_then(|()| file.write_all(&text))
                        .map_err(unwritable)?;
                    return Ok(Self(file));
                }
                Err(TryLockError::Error(error)) => return Err(unwritable(error)),
                Err(TryLockError::WouldBlock) => {}
            }
            if let Some((experiment, pid)) = Self::holder(topology_file) {
                return Err(RunLockError::Busy { experiment, pid });
            }
            sleep(PAUSE);
        }
        Err(RunLockError::Changing { path })
    }

    /// The experiment and the process of the current run.
    pub fn holder(topology_file: &Path) -> Option<(String, u32)> {
        let file = File::open(topology_file.with_file_name(FILE)).ok()?;
        let Holder {
            experiment, pid, ..
        } = read(&file)?;
        // A shared lock, so that two readers do not take each other for a run.
        matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)).then_some((experiment, pid))
    }
}

impl Drop for RunLock {
    fn drop(&mut self) {
        // Closing the file releases the lock.
        let _ = self.0.set_len(0);
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs, sync::Barrier, thread::scope};

    use super::*;

    #[test]
    fn a_killed_run_does_not_block_the_next_one() {
        let folder = tempfile::tempdir().unwrap();
        let topology = folder.path().join("topology.json");
        let lock = RunLock::take(&topology, "first").unwrap();
        assert_eq!(
            RunLock::holder(&topology),
            Some(("first".to_owned(), std::process::id()))
        );
        assert!(
            matches!(RunLock::take(&topology, "second"), Err(RunLockError::Busy { experiment, .. }) if experiment == "first")
        );
        drop(lock);
        assert_eq!(RunLock::holder(&topology), None);
        let killed = Holder {
            experiment: "killed, with a longer name".to_owned(),
            pid: std::process::id(),
            started: 1,
        };
        fs::write(
            topology.with_file_name(FILE),
            serde_json::to_vec(&killed).unwrap(),
        )
        .unwrap();
        assert_eq!(RunLock::holder(&topology), None);
        let next = RunLock::take(&topology, "next").unwrap();
        assert_eq!(
            RunLock::holder(&topology),
            Some(("next".to_owned(), std::process::id()))
        );
        drop(next);
    }

    #[test]
    fn one_of_many_concurrent_runs_gets_the_lock_and_the_others_learn_its_name() {
        const MANY: usize = 8;
        for _ in 0..50 {
            let folder = tempfile::tempdir().unwrap();
            let topology = folder.path().join("topology.json");
            let killed = Holder {
                experiment: "killed".to_owned(),
                pid: std::process::id(),
                started: 1,
            };
            fs::write(
                topology.with_file_name(FILE),
                serde_json::to_vec(&killed).unwrap(),
            )
            .unwrap();
            let begin = Barrier::new(MANY);
            let all_tried = Barrier::new(MANY);
            let results: Vec<Result<String, RunLockError>> = scope(|scope| {
                let one = |nth: usize| {
                    let topology = &topology;
                    let begin = &begin;
                    let all_tried = &all_tried;
                    scope.spawn(move || {
                        let name = format!("run-{nth}");
                        begin.wait();
                        let lock = RunLock::take(topology, &name);
                        all_tried.wait();
                        lock.map(|_| name)
                    })
                };
                let threads: Vec<_> = (0..MANY).map(one).collect();
                threads
                    .into_iter()
                    .map(|thread| thread.join().unwrap())
                    .collect()
            });
            let holders: BTreeSet<String> = results
                .iter()
                .filter_map(|result| result.as_ref().ok().cloned())
                .collect();
            assert_eq!(holders.len(), 1, "{results:?}");
            let knows_holder = |result: &Result<String, RunLockError>| match result {
                Ok(_) => true,
                Err(RunLockError::Busy { experiment, .. }) => holders.contains(experiment),
                Err(_) => false,
            };
            assert!(results.iter().all(knows_holder), "{results:?}");
        }
    }
}
