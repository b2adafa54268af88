//! Other companies that sell in the shop: who they are, and whether they may sell now.

mod categories;
pub(crate) mod details;
mod directory;
pub(crate) mod goods;
pub(crate) mod standing;
pub(crate) mod store;
mod watch;

pub(crate) use categories::Categories;
pub(crate) use directory::Sellers;
pub(crate) use watch::Watch;
