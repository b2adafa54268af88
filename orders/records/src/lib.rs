//! Orders: their content, their records in PostgreSQL, and what happens to them afterwards.

mod accepted;
mod aggregate;
mod app;
mod bill;
mod booking;
mod bulk_actions;
mod command;
mod effect;
pub mod gift_cards;
mod jobs;
mod link;
mod lists;
mod note;
mod output;
mod payment;
pub mod provision;
mod publish;
mod recorder;
mod recovery;
mod routes;
mod rows;
mod shares;
mod state;
mod store;
mod sub_order_store;
pub mod testing;
mod transitions;
mod unpaid;

pub use accepted::{AcceptedOrder, PaymentChoice};
pub use aggregate::{Credit, Dossier, read as read_dossier};
pub use app::App;
pub use booking::{BookingKind, unbooked};
pub use bulk_actions::{BatchPart, NewBatch, Parts};
pub use command::{Change as LifeChange, Command as LifeCommand, Refund as WantedRefund, Refused};
pub use effect::Part;
pub(crate) use effect::{EffectBody, Plan, SECOND_SALE, part_id, receipt_id, spread};
pub use gift_cards::{Card, EnteredCard};
pub use jobs::{start_early_jobs, start_jobs};
pub use link::{OrderLinks, Postcode};
pub use lists::orders::OrderFilter;
pub(crate) use lists::search::is_same_number;
pub(crate) use lists::search_index::index_new_words;
pub use output::Output;
pub use payment::{
    captures::Due,
    settlement::{Taken, Till},
    store::{PaymentStore, Recorded},
};
pub use recorder::columns::NewOrder;
pub use recovery::{
    effects::look_again,
    orders::{OrderRecovery, Pass, record_now},
};
pub use routes::routes;
pub use shares::Amounts;
pub use state::Life;
pub use store::OrderStore;
pub use transitions::{LifeStore, Statement, TransitionError, Wish, units_of};
