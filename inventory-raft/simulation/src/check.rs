//! The rules of a run. Some concern the nodes at every step, and some the outcomes that clients
//! got.

mod commits;
mod history;
mod steps;
mod stock_sums;

pub(crate) use commits::Commits;
pub(crate) use history::History;
pub(crate) use steps::{CommandKey, Steps, key};
