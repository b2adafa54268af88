//! Faults: their names and parameters, their targets, and how they are injected, verified and
//! healed.
//!
//! Every fault has a lease, so it heals even if this program is killed.

mod admin;
mod announcement;
pub(crate) mod health;
mod inject;
mod injector;
mod kind;
mod partition;
mod pick;
mod plan;
pub(crate) mod primary;
mod probe;
mod proof;
mod replicas;
pub(crate) mod snapshot;
mod target;

pub use announcement::Announcement;
pub(crate) use announcement::describe;
pub use inject::Injected;
pub use injector::{Injector, Planned};
pub use kind::{CATALOG, Entry, Fault, FaultError, Parameter};
pub use partition::{Shape, ShapeError};
pub use pick::Pick;
pub use plan::{Action, LinkCondition, PlanError, plan};
pub use proof::Proof;
pub use snapshot::Snapshot;
pub use target::{Target, TargetError};
