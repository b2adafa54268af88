//! The launcher `cargo deploy`: runs a whole shop as processes on this machine.

mod build;
mod cargo;
mod certificates;
mod check;
mod cli;
mod commands;
mod container_secrets;
mod control;
mod database;
mod demo_orders;
mod detached;
mod fault_leases;
mod fault_points;
mod launch;
mod links;
mod logs;
mod own_program;
mod package;
mod postgres_data;
mod process_runner;
mod quorum;
mod scheduling;
mod secrets;
mod seed;
mod show;
mod sqlx_prepare;
mod supervisor;
mod topology;
mod topology_dir;

pub use build::Programs;
pub use cli::{Cli, NEED_SOURCES, run};
pub use deploy_api::installation::home as target_directory;
pub use seed::seed;
pub use supervisor::Supervisor;
pub use topology::{Payments, Spec, SpecError};
pub use topology_dir::TopologyDir;
