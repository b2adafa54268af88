//! The recorded histories of a run: one JSON object a line, so that other checkers can read them
//! too.
//!
//! A run has two files. `history.jsonl` has each operation on the inventory ([`Operation`]).
//! `shop.jsonl` has what shoppers did and saw at the edges ([`ShopLine`]). Times are nanoseconds
//! since the run began, all from one clock.

mod operation;
mod reader;
mod sale;
mod shop;
mod writer;

pub use operation::{FinalState, Op, Operation, Out};
pub use reader::{HistoryError, MAX_LINES, parse, read_operations, read_shop, read_so_far};
pub use sale::{Change, Confirmed, Heard, Request};
pub use shop::{Checkout, Found, Level, Line, Look, ShopLine};
pub use writer::{Writer, WriterError, Written};
