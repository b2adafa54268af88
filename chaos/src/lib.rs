//! Puts load on a shop, injects faults, records what clients see, and checks that no unit was
//! oversold and no order was lost.

pub mod check;
mod claims;
mod cli;
pub mod deployment;
pub mod drill;
pub mod experiment;
pub mod fault;
pub mod gateway;
pub mod history;
mod legacy;
mod live;
pub mod program;
pub mod prove;
pub mod report;
pub mod run;
mod search;
mod shell;
pub mod site;
mod usage;
mod verdict;
pub mod workload;

/// The command that starts this program, for messages. `cargo run` sets the variable.
pub fn command_name() -> &'static str {
    if deploy_api::installation::installed().is_some() {
        "storefront chaos"
    } else if std::env::var_os("CARGO").is_some() {
        "cargo chaos"
    } else {
        "chaos"
    }
}
