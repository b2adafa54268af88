//! Uploaded, imported and demo images.

mod copy;
mod routes;
mod staff_routes;
mod store;

pub use copy::Copier;
pub use routes::routes;
pub use staff_routes::staff_routes;
pub use store::{MAX_UPLOAD_BYTES, Pictures};
