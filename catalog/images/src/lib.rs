//! Uploaded, imported and demo images.

mod backfill;
mod cache;
mod color;
mod copy;
mod database;
mod fill;
mod metadata;
mod names;
mod routes;
mod staff_routes;
mod store;

pub use copy::ImageCopier;
pub use routes::routes;
pub use staff_routes::staff_routes;
pub use store::{ImageStore, MAX_UPLOAD_BYTES, emblem::Emblem};
