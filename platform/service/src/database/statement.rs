//! Tells whether a statement can leave its connection inside a transaction.

use sqlx::{
    Error, Execute, Postgres, SqlStr,
    error::BoxDynError,
    postgres::{PgArguments, PgStatement},
};

/// A query, taken apart so that its text can be read.
pub(super) struct Statement {
    sql: SqlStr,
    arguments: Option<PgArguments>,
    is_persistent: bool,
}

impl Statement {
    pub(super) fn of<'q>(mut query: impl Execute<'q, Postgres>) -> Result<Self, Error> {
        Ok(Self {
            arguments: query.take_arguments().map_err(Error::Encode)?,
            is_persistent: query.persistent(),
            sql: query.sql(),
        })
    }

    /// A prepared statement is a single one, so its first word decides. Raw SQL can have several.
    pub(super) fn begins_no_transaction(&self) -> bool {
        let first = self.sql.as_str().split_whitespace().next();
        let is_first = |word: &&str| first.is_some_and(|first| first.eq_ignore_ascii_case(word));
        let plain = ["select", "with", "insert", "update", "delete"];
        self.arguments.is_some() && plain.iter().any(is_first)
    }
}

impl Execute<'_, Postgres> for Statement {
    fn sql(self) -> SqlStr {
        self.sql
    }

    fn statement(&self) -> Option<&PgStatement> {
        None
    }

    fn take_arguments(&mut self) -> Result<Option<PgArguments>, BoxDynError> {
        Ok(self.arguments.take())
    }

    fn persistent(&self) -> bool {
        self.is_persistent
    }
}
