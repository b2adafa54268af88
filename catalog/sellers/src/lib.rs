//! Marketplace sellers: public profiles, onboarding and suspension.

mod routes;
mod staff_routes;

pub use routes::{SellersState, routes};
pub use staff_routes::staff_routes;
