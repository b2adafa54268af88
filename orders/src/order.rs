//! Orders: their content, their records in PostgreSQL, and what happens to them afterwards.

mod accepted;
mod awaited;
mod awaited_list;
mod batch;
mod bill;
mod booking;
mod buyers;
mod command;
mod dossier;
mod effect;
mod life;
mod life_store;
mod link;
mod list;
mod note;
mod part_store;
pub(crate) mod provision;
mod publish;
mod recorder;
mod rows;
mod search;
mod shares;
mod sieve;
mod staff_batch;
mod store;

#[cfg(test)]
pub(crate) use accepted::tests::accepted;
pub(crate) use accepted::{AcceptedOrder, PaymentChoice};
pub(crate) use batch::NewOrder;
pub(crate) use booking::{BookingKind, unbooked};
#[cfg(test)]
pub(crate) use command::Change as LifeChange;
pub(crate) use command::{Command as LifeCommand, Refund as WantedRefund, Refused};
pub(crate) use dossier::{Credit, Dossier, read as read_dossier};
pub(crate) use effect::{EffectBody, Part, Plan, SECOND_SALE, part_id, receipt_id, spread};
pub(crate) use life::Life;
pub(crate) use life_store::{LifeStore, Statement, TransitionError, Wish, units_of};
pub(crate) use link::{OrderLinks, Postcode};
pub(crate) use list::OrderFilter;
pub(crate) use search::is_same_number;
pub(crate) use shares::Amounts;
pub(crate) use sieve::index_new_words;
pub(crate) use staff_batch::{BatchPart, NewBatch, Parts};
pub(crate) use store::OrderStore;
