//! Uploads, previews and applies Shopify's exports, for `accounts` and for `orders`.
//!
//! A request only stores the file in PostgreSQL. A job then reads it in batches, one file at a time.
//! So a file of any size needs the same memory and no disk, no request outlasts its timeout, and
//! another instance continues after a crash.

mod destination;
mod job;
mod reader;
pub mod requests;
mod store;

pub use destination::{Destination, Mode};
pub use job::run_imports;
pub use reader::StoredFile;
pub use store::Import;
