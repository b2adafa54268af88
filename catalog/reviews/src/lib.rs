//! Product reviews: writing, voting, reporting and moderation.

mod privacy;
mod routes;
mod rules;
mod staff_routes;
mod store;

pub use routes::{Reviews, routes};
pub use staff_routes::staff_routes;
pub use store::verify_purchases;
