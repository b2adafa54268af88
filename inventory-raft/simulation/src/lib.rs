//! Runs whole clusters in simulated time. The nodes run the code of production on simulated disks,
//! networks and clocks. The seed decides everything in a run, so the same seed repeats it. See
//! `docs/develop/simulation.md`.

mod check;
mod client;
mod damage;
mod disk;
mod entropy;
mod faults;
mod host;
mod network;
mod operator;
mod plan;
mod protocol;
mod rng;
mod run;
mod workload;
mod world;

pub use plan::{Bug, Options};
pub use run::{Report, simulate};
