//! What the data of earlier releases needs beyond the SQL migrations, oldest step first.
//!
//! Each step finds its own work, so it is safe to repeat, and it also runs after a restore. The job
//! `documents` runs them while the shop sells.

pub(crate) mod step_1_invoice_numbers;
