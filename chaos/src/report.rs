//! Reports of a run: an HTML page, JUnit XML, and the comparison of two runs.

mod chart;
mod diff;
pub(crate) mod downtime;
pub(crate) mod figure;
mod headlines;
mod html;
mod junit;
mod regions;
mod story;
mod summary;

pub use diff::{Change, diff, incomparable};
pub use html::html;
pub(crate) use html::html_with;
pub use junit::junit;
pub(crate) use regions::Regions;
pub use story::{sentences, verdict, word};
pub(crate) use summary::Summary;
