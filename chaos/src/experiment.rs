//! Experiments: reads and checks the files that describe load, faults and expectations.

mod bound;
mod error;
mod file;
mod model;
mod time;
mod write;

pub use bound::BoundError;
pub use error::ExperimentError;
pub use file::{parse, read};
pub use model::{
    Abort, AbortWhen, Condition, DEFAULT_STALENESS, Expect, Experiment, Invariant, LONGEST_RUN,
    Load, Probe, ProbeKind, Random, Sale, Steady, Step,
};
pub use time::{TimeError, length, show, time};
pub use write::MAX_SEED;
