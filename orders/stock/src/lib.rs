//! Stock as staff manage it: adjustments, history, incoming deliveries, digital goods, and the
//! inventory behind coupons and gift cards.

mod app;
mod backorders;
mod commitments;
mod counting;
mod coupons;
mod debts;
mod digital;
mod file_count;
mod gift_cards;
mod history;
mod incoming;
mod jobs;
mod kinds;
mod known_location;
mod misplaced;
mod routes;
mod seller_stock;
mod shelf;
mod shelf_history;
mod sweep;
mod uncovered;
mod upgrade;

pub use app::App;
pub use digital::{Digital, KEY_RECEIPT_SUFFIX};
pub use history::StockHistory;
pub use history::replay::LostCommands;
pub use incoming::{Deliveries, Receipts, book_again_since};
pub use jobs::start_jobs;
pub use routes::routes;
pub use shelf::{ShelfError, ShelfReader};
