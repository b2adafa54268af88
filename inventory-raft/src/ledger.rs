//! The stock ledger as a pure state machine: `apply(&mut Inventory, time, Command) -> Outcome`.
//!
//! Every decision about stock is here. All nodes must decide alike, so this code uses no clock,
//! randomness, hash order or I/O. Times and ids come with the commands.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

mod allocate;
mod apply;
mod checkout;
mod codec;
mod command;
mod correct;
mod few;
mod history;
mod history_index;
mod kept_memos;
mod keys;
mod levels;
mod names;
mod notes;
mod outcome;
mod packed_lines;
mod pages;
mod preference;
mod queries;
mod records;
mod reservation;
mod settings;
mod state;
mod statement;
mod stored_outcome;
mod stored_reservation;
mod table;

pub use command::{Attempt, COMMAND_SET, Checkout, Command, Entry, Intent, Line, LogTime, Setting};
pub(crate) use command::{CHECKOUT_SET, OLDEST_PEER_SET};
pub use few::{Few, Versions};
pub use history::{Movement, RetainedVersions};
pub use kept_memos::MAX_KEPT_BYTES;
pub use levels::{Level, Levels, MAX_LOCATIONS, MAX_ON_HAND, SkuStock};
pub use outcome::{Outcome, OutcomeLine};
pub use pages::{ChangedPages, StoredPage};
pub use queries::{ConfirmedCursor, MAX_VISITED};
pub(crate) use records::RecordHasher;
pub use records::{Frozen, RecordError, RecordLoader};
pub use reservation::{Reservation, ReservedLine};
pub use settings::Settings;
pub use state::{IDEMPOTENCY_RETENTION_MS, Inventory};
pub use statement::{Balance, Statement, Step};
