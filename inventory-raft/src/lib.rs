//! The inventory cluster: a stock ledger that Raft replicates, and that cannot oversell.
//!
//! `ledger` decides about stock and is pure. `storage` has everything that touches the disk. `raft`
//! replicates the ledger. `server` has the HTTP API. Each of them imports only those before it.
//! `docs/develop/inventory-protocols.md` shows the messages between the nodes.

mod background;
mod clock;
pub mod ledger;
pub mod program;
mod raft;
mod server;
#[cfg(feature = "simulation")]
pub mod simulation;
mod storage;

pub use server::{Config, RaftListener, openapi, run};
pub use storage::{
    Exported, Inspected, PeerArg, Restore, RestoreError, SnapshotError, export, inspect, restore,
};
