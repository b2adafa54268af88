//! Parameters for statements that find orders by id, written so that PostgreSQL keeps their plan.
//!
//! It plans a prepared statement anew for each call while the values promise a cheaper plan, and
//! that takes several times as long as a read by key. On a partitioned table they always do. These
//! expressions hide the values from the planner. `plan_cache_mode` would apply to searches too, which
//! need their values.

/// `$1` as an id. `concat` is stable, so the executor chooses the partition at its start. A subquery
/// would make it open all of them. `nullif` is for sqlx, which explains queries with null.
pub(crate) const ID_PARAMETER: &str = "nullif(concat($1::uuid), '')::uuid";

/// `$1` as an array of ids, whose length the planner does not know.
pub(crate) const IDS_PARAMETER: &str = "(select $1::uuid[])";
