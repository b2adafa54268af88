//! Recommendations: bought together, similar products and buy again.

mod evaluation;
mod neighbours;
mod purchases;
mod refresh;
mod routes;

pub use evaluation::{EvaluateArgs, run as evaluate};
pub use purchases::follow as follow_purchases;
pub use refresh::{refresh, refresh_regularly};
pub use routes::{Recommendations, routes};
