//! Brings the data directory of an earlier release up to date. A start takes these steps in order,
//! and each does nothing once it is done:
//!
//! 1. `unmarked` recognizes a shop whose stores have no mark yet.
//! 2. `var_tmp` moves PostgreSQL's data into the data directory.
//! 3. `shared_images` gives the catalog of each further region the images of the first.

pub(super) mod shared_images;
pub(super) mod unmarked;
pub(super) mod var_tmp;
