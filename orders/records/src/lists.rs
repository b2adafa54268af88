//! Lists and search of orders, for staff.

mod buyers;
mod numbers;
pub(crate) mod orders;
pub(crate) mod search;
pub(crate) mod search_index;
mod sub_orders;
pub(crate) mod unpaid;
