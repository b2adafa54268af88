//! The commands that need the sources: tests, packages and checked queries.

pub(crate) mod check;
pub(crate) mod package;
pub(crate) mod sqlx_prepare;
pub(crate) mod tail;
