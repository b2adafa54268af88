//! What the data of earlier releases needs beyond the SQL migrations, oldest step first.
//!
//! Each step finds its own work, so it is safe to repeat, and it also runs after a restore. The jobs
//! `commitments`, `stock-history` and `digital-goods` run them while the shop sells.

pub(crate) mod step_1_commitments;
pub(crate) mod step_2_former_kinds;
pub(crate) mod step_3_suspended_goods;
