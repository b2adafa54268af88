//! The gateway to the services behind the edge: admission control, sessions, live stock, and the
//! service calls that pages, the JSON API and assistants share.

pub mod accounts;
mod admission;
pub mod assistants;
mod body;
pub mod checkout;
pub mod cookies;
pub mod drafts;
pub mod front_end;
pub mod origin;
pub mod prefetch_store;
pub mod region_health;
pub mod session;
pub mod sign_in;
pub mod stock;
pub mod storefront;
pub mod visit_report;
pub mod visits;

pub use admission::{AdmissionControl, admit, measure_lag};
pub use body::{BODY_TIMEOUT, take_body, take_body_up_to};
