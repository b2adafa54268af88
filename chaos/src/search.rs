//! Draws schedules of faults, and shrinks one that fails. Pure.

mod draw;
mod schedule;
mod shrink;

pub(crate) use draw::Dealer;
pub(crate) use schedule::Schedule;
pub(crate) use shrink::Shrinker;
