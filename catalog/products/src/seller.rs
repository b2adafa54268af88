//! Marketplace sellers: their details, status and storage.

mod categories;
pub mod details;
mod directory;
pub mod goods;
pub mod standing;
pub mod store;
mod watch;

pub use categories::Categories;
pub use directory::Sellers;
pub use watch::Watch;
