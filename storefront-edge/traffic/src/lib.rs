//! Traffic control: rate and concurrency limits, the waiting room for checkouts, and the HTTP
//! client for upstream services with its circuit breakers and failover.

pub mod attempt_limiter;
pub mod checkout_retries;
pub mod limits;
pub mod region_address;
pub mod service;
pub mod upstream;
pub mod waiting_room;
