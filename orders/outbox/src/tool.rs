//! The command `orders outbox`, with which operators inspect the outbox and resolve parked events.

use std::io::{self, IsTerminal};

use anyhow::{Context, ensure};
use serde::Serialize;
use sqlx::{Connection, PgConnection};
use time::OffsetDateTime;

use crate::{
    args::{OutboxArgs, OutboxCommand},
    capacity,
    oldest_transaction::oldest_transaction,
    rows,
};

#[derive(Serialize)]
struct SinkState {
    sink: String,
    /// Events that the sink has not received yet. The count stops at 100,000.
    waiting: i64,
    parked: i64,
    /// Events that a full outbox dropped before the sink received them. Consumers must read these
    /// orders from the API instead.
    missed: i64,
    #[serde(with = "time::serde::rfc3339::option")]
    missed_at: Option<OffsetDateTime>,
    #[serde(with = "time::serde::rfc3339")]
    updated_at: OffsetDateTime,
}

#[derive(Serialize)]
struct Parked {
    sink: String,
    row_id: i64,
    #[serde(rename = "type")]
    topic: String,
    order: String,
    sequence: i32,
    reason: String,
    #[serde(with = "time::serde::rfc3339")]
    parked_at: OffsetDateTime,
    is_replayed: bool,
}

/// Runs one command and prints its result as JSON.
pub async fn outbox_tool(args: OutboxArgs) -> anyhow::Result<()> {
    ensure!(
        !args.database_url.is_empty(),
        "use --database-url URL, or set DATABASE_URL"
    );
    let mut sql = PgConnection::connect(&args.database_url)
        .await
        .context("cannot connect to PostgreSQL")?;
    let output = match args.command {
        OutboxCommand::List { limit } => {
            // One snapshot, so that the counts agree while a relay drops events.
            let begin = "begin isolation level repeatable read read only";
            let mut snapshot = sql.begin_with(begin).await?;
            let sinks = sinks(&mut snapshot).await?;
            let parked = parked(&mut snapshot, limit).await?;
            let rows = capacity::row_count(&mut snapshot).await?;
            snapshot.commit().await?;
            let oldest = oldest_transaction(&mut sql).await?;
            serde_json::json!({"rows": rows, "held_back_by": oldest, "sinks": sinks, "parked": parked})
        }
        OutboxCommand::Replay { sink, order } => {
            ensure!(is_known(&mut sql, &sink).await?, unknown(&sink));
            let order = order.map(|order| order.to_string());
            let update = sqlx::query!(
                "update outbox_parked set is_replayed = true where sink = $1 and ($2::text is null or key = $2)",
                sink,
                order,
            );
            let mut transaction = begin_without_parking(&mut sql).await?;
            let replayed = update.execute(&mut *transaction).await?.rows_affected();
            transaction.commit().await?;
            serde_json::json!({"replayed": replayed})
        }
        OutboxCommand::Drop { sink, row } => drop_one(&mut sql, &sink, row).await?,
        OutboxCommand::Forget { sink, force } => {
            if !force && !rows::lock(&mut sql, &sink).await? {
                confirm_forgetting(&sink)?;
            }
            let mut transaction = begin_without_parking(&mut sql).await?;
            sqlx::query!("delete from outbox_parked where sink = $1", sink)
                .execute(&mut *transaction)
                .await?;
            let deleted = sqlx::query!("delete from outbox_sink where name = $1", sink)
                .execute(&mut *transaction)
                .await?;
            transaction.commit().await?;
            let is_unchanged = deleted.rows_affected() == 0;
            if is_unchanged {
                eprintln!("Nothing to forget: {}", unknown(&sink));
            }
            serde_json::json!({"forgotten": sink, "unchanged": is_unchanged})
        }
    };
    println!("{output}");
    Ok(())
}

/// Asks a person about a sink in use. A script gets only the warning, because it may remove the sink
/// from the options in its next step.
fn confirm_forgetting(sink: &str) -> anyhow::Result<()> {
    eprintln!(
        "An instance of `orders` still sends to {sink:?}. The sink loses its parked events, and \
         returns unless you remove it from the options of that instance."
    );
    if io::stdin().is_terminal() && io::stdout().is_terminal() {
        eprint!("Forget it? [y/N] ");
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        let is_yes = ["y", "yes"].contains(&answer.trim().to_lowercase().as_str());
        ensure!(is_yes, "the sink stays");
    }
    Ok(())
}

async fn is_known(sql: &mut PgConnection, sink: &str) -> Result<bool, sqlx::Error> {
    let known = sqlx::query_scalar("select exists (select from outbox_sink where name = $1)");
    known.bind(sink).fetch_one(sql).await
}

fn unknown(sink: &str) -> String {
    format!("unknown sink {sink:?}; `orders outbox list` shows all sinks")
}

async fn sinks(sql: &mut PgConnection) -> Result<Vec<SinkState>, sqlx::Error> {
    sqlx::query_as!(
        SinkState,
        r#"select name as sink, updated_at, missed, missed_at,
               (select count(*) from (select from outbox where (outbox.transaction_id, id) > (sink.transaction_id, row_id)
                                      limit 100000) as left_over) as "waiting!",
               (select count(*) from outbox_parked where outbox_parked.sink = name) as "parked!"
           from outbox_sink as sink order by name"#,
    )
    .fetch_all(sql)
    .await
}

async fn parked(sql: &mut PgConnection, limit: i64) -> Result<Vec<Parked>, sqlx::Error> {
    sqlx::query_as!(
        Parked,
        r#"select sink, row_id, topic, key as "order", sequence, reason, parked_at, is_replayed
           from outbox_parked order by sink, row_id limit $1"#,
        limit,
    )
    .fetch_all(sql)
    .await
}

/// Otherwise, this transaction and a relay that parks a later event of the order would not see each
/// other, and that event would stay parked.
async fn begin_without_parking(sql: &mut PgConnection) -> sqlx::Result<sqlx::PgTransaction<'_>> {
    let mut transaction = sql.begin().await?;
    let lock = sqlx::query("lock table outbox_parked in share row exclusive mode");
    lock.execute(&mut *transaction).await?;
    Ok(transaction)
}

async fn drop_one(
    sql: &mut PgConnection,
    sink: &str,
    row: i64,
) -> anyhow::Result<serde_json::Value> {
    ensure!(is_known(sql, sink).await?, unknown(sink));
    let mut transaction = begin_without_parking(sql).await?;
    let dropped = sqlx::query_scalar!(
        "delete from outbox_parked where sink = $1 and row_id = $2 returning key",
        sink,
        row
    );
    let Some(key) = dropped.fetch_optional(&mut *transaction).await? else {
        eprintln!(
            "Nothing to drop: the sink {sink:?} has no parked event with row_id {row}; `orders outbox list` shows the parked events"
        );
        return Ok(serde_json::json!({"dropped": row, "replayed": 0, "unchanged": true}));
    };
    let replayed = sqlx::query!(
        "update outbox_parked set is_replayed = true where sink = $1 and key = $2",
        sink,
        key
    );
    let replayed = replayed.execute(&mut *transaction).await?.rows_affected();
    transaction.commit().await?;
    Ok(serde_json::json!({"dropped": row, "order": key, "replayed": replayed}))
}
