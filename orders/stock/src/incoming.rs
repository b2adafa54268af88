//! Deliveries on the way: units that a supplier will bring. They are not for sale until staff
//! receive them.

mod receipt;
mod store;

pub(crate) use orders_api::{IncomingDelivery, IncomingState};
pub(crate) use receipt::Booking;
pub use receipt::{Receipts, book_again_since};
pub use store::Deliveries;
pub(crate) use store::{Arrival, Plan, Refused};
