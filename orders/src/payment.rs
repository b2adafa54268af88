//! Payments: the provider's API, and the payments of recorded orders in PostgreSQL.

mod answer;
mod args;
mod captures;
mod http;
mod pace;
mod port;
mod references;
pub(crate) mod sandbox;
mod store;
mod stripe;
#[cfg(test)]
mod tests;
mod till;

pub use answer::CaptureTime;
pub(crate) use answer::{
    Authorisation, Charge, EventError, Found, PaymentError, PaymentState, Refund, Subject,
};
pub use args::{PaymentArgs, ProviderName};
pub(crate) use captures::{Due, Retried};
pub(crate) use port::Payments;
pub(crate) use references::References;
pub(crate) use store::{PaymentStore, Recorded};
pub(crate) use stripe::{Connect, NewTransfer, Transfer, Transferred};
pub(crate) use till::{GivenBack, Taken, Till};
