//! Faults: their names and parameters, their targets, and how they are injected, verified and
//! healed.
//!
//! Every fault has a lease, so it heals even if this program is killed.

mod admin;
mod databases;
mod inject;
mod injector;
mod kind;
mod partition;
mod plan;
pub(crate) mod primary;
mod probe;
mod proof;
mod replicas;
mod snapshot;
mod target;

pub use inject::Injected;
pub use injector::Injector;
pub use kind::{CATALOG, Entry, Fault, FaultError, Parameter};
pub use partition::{Shape, ShapeError};
pub use plan::{Action, LinkCondition, PlanError, plan};
pub use proof::Proof;
pub use snapshot::Snapshot;
pub use target::{Target, TargetError};
