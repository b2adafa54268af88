//! The findings that operators have accepted. They no longer fail an audit.

use std::collections::BTreeSet;

use anyhow::Context;
use sqlx::PgConnection;

pub fn name(kind: &str, subject: &str) -> String {
    format!("{kind}:{subject}")
}

/// Their [names](name).
pub async fn read(sql: &mut PgConnection) -> sqlx::Result<BTreeSet<String>> {
    let names = sqlx::query_scalar::<_, String>("select name from accepted_finding");
    Ok(names.fetch_all(sql).await?.into_iter().collect())
}

pub async fn add(sql: &mut PgConnection, names: &[String], reason: &str) -> anyhow::Result<()> {
    let insert = sqlx::query(
        "insert into accepted_finding (name, reason) select unnest($1::text[]), $2 on conflict do nothing",
    );
    let inserted = insert.bind(names).bind(reason).execute(sql).await;
    inserted.context("cannot store the accepted findings")?;
    Ok(())
}
