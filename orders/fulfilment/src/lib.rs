//! What shoppers, staff and other services do with a placed order: read, ship, cancel, return and
//! refund it. The rules of these transitions are in `orders-records`.

mod access;
mod allocation;
mod app;
mod arrival;
mod bulk_actions;
mod commands;
mod documents;
mod drafts;
mod exchanges;
mod history_schema;
mod internal;
mod jobs;
mod redaction;
mod return_location;
mod routes;
mod shopper;
mod staff;
mod staff_checkout;
mod staff_view;
mod store_credit;
mod sub_orders;
mod transition;
mod view;

pub use app::App;
pub use history_schema::document_history;
pub use jobs::start_jobs;
pub use redaction::document_redaction;
pub use routes::routes;
