//! Keeps closed what a restored database grants, until an operator has checked it.
//!
//! The service's migration has the tables, the view `restored_grant` with all that it grants, and the
//! function `hold_after_restore`. Its statements ask `closed_until`.

use std::{process::ExitCode, time::Duration};

use anyhow::{Context, ensure};
use sqlx::{Connection, Executor, PgConnection};
use storefront_types::RestoreCheck;

use crate::{
    database::{DatabaseArgs, Pool},
    jobs::Jobs,
};

const POLL_INTERVAL: Duration = Duration::from_secs(5);

const ON_HOLD: u8 = 4;

/// Names of one kind in the summary.
const MAX_NAMES: i32 = 20;

const CLOSED: &str = "
    select kind, count(restored_grant.kind), coalesce((array_agg(name order by name) filter (where name is not null))[:$1], '{}')
    from restore_hold left join restored_grant using (kind) group by kind order by kind";

#[derive(Clone, Debug, clap::Args)]
pub struct RestoredArgs {
    #[command(flatten)]
    pub database: DatabaseArgs,
    /// The shop was stopped before this dump was made, and has not run since. Closes nothing
    #[arg(long)]
    nothing_lost: bool,
}

/// `restored`: an operator says that the database went back in time.
pub async fn restored(args: &RestoredArgs) -> anyhow::Result<ExitCode> {
    let mut sql = connect(&args.database).await?;
    let mut transaction = sql.begin().await?;
    let mark = "update restore_mark set written_by = default, written_to = tableoid";
    transaction.execute(mark).await?;
    if !args.nothing_lost {
        transaction.execute("select hold_after_restore()").await?;
    }
    transaction.commit().await?;
    Ok(ExitCode::SUCCESS)
}

/// `resume`: opens the checked kinds, and sums up the others.
pub async fn resume(database: &DatabaseArgs, checked: &[RestoreCheck]) -> anyhow::Result<ExitCode> {
    let mut sql = connect(database).await?;
    hold_if_restored(&mut sql).await?;
    let closed = sqlx::query_as::<_, (String, i64, Vec<String>)>(CLOSED).bind(MAX_NAMES);
    let mut code = ExitCode::SUCCESS;
    for (kind, count, mut names) in closed.fetch_all(&mut sql).await? {
        let check = RestoreCheck::parse(&kind).with_context(|| format!("unknown hold {kind}"))?;
        if check.is_among(checked) {
            let open = sqlx::query("delete from restore_hold where kind = $1");
            open.bind(&kind).execute(&mut sql).await?;
            eprintln!("{kind}: checked.");
            continue;
        }
        code = ExitCode::from(ON_HOLD);
        let count = match check {
            RestoreCheck::Erasures => String::new(),
            _ => format!(" ({count})"),
        };
        eprintln!(
            "{kind}{count}: {}, and add --checked {kind}.",
            check.advice()
        );
        // Colleagues choose their names, which must not control the terminal.
        names
            .iter_mut()
            .for_each(|name| name.retain(|c| !c.is_control()));
        names.iter().for_each(|name| eprintln!("    {name}"));
    }
    Ok(code)
}

/// Notices a restored dump, and is a problem of the shop while something is closed.
pub fn start_job(jobs: &mut Jobs, service: &'static str, sql: &Pool) {
    jobs.start(
        "restore",
        "what was granted before a restore may be closed",
        sql,
        move |sql, job| async move { job.every(POLL_INTERVAL, || pass(service, &sql)).await },
    );
}

async fn pass(service: &str, sql: &Pool) -> anyhow::Result<()> {
    loop {
        let read = sqlx::query_as::<_, (bool, Option<String>)>(
            "with renewed as (update restore_mark set written_by = default, written_to = tableoid where has_later_epoch())
             select is_restored(), (select string_agg(kind, ', ' order by kind) from restore_hold)",
        );
        let (is_restored, closed) = read.fetch_one(sql).await?;
        if !is_restored {
            let closed = closed.unwrap_or_default();
            ensure!(
                closed.is_empty(),
                "the database was restored, and these wait for `{service} resume`: {closed}"
            );
            return Ok(());
        }
        hold_if_restored(&mut *sql.acquire().await?).await?;
    }
}

/// Call this before a command grants something new, which would otherwise be closed too.
pub async fn hold_if_restored(sql: &mut PgConnection) -> sqlx::Result<()> {
    let mut transaction = sql.begin().await?;
    transaction
        .execute("set local statement_timeout = 0")
        .await?;
    let hold = "
        with marked as (update restore_mark set written_by = default, written_to = tableoid where is_restored() returning true)
        select hold_after_restore() from marked";
    transaction.execute(hold).await?;
    transaction.commit().await
}

async fn connect(database: &DatabaseArgs) -> anyhow::Result<PgConnection> {
    let sql = PgConnection::connect(&database.url).await;
    sql.context("cannot connect to PostgreSQL")
}
