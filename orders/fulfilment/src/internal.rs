//! Routes for other services. No edge forwards them.

pub(crate) mod availability;
pub(crate) mod customers;
pub(crate) mod notifications;
