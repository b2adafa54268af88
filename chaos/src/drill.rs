//! Runs an experiment on a running topology: the gate, the load, the faults, the recovery, and the
//! verdict.

mod abort;
mod builtin;
mod diagnosis;
mod judge;
mod keys;
mod observer;
mod orchestrator;
mod probes;
mod record;
mod repeat;
mod resources;
mod run;
mod run_lock;
mod steady;
mod step;

pub use builtin::{DRILLS, Drill};
pub use record::Folder;
pub use repeat::{Repeats, summary};
pub use run::{Setting, run};
pub use run_lock::{RunLock, RunLockError};
pub use step::{Event, Pace};
