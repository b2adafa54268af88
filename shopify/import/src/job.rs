//! The job that previews and applies uploaded files, and deletes them.

use std::time::Duration;

use anyhow::Context;
use shopify::{ImportReport, messages};
use storefront_service::{
    database::is_transient,
    jobs::{Job, Progress, note_work},
};
use storefront_types::Message;
use tokio::{
    sync::mpsc,
    task::spawn_blocking,
    time::{Instant, sleep, timeout},
};

use crate::{
    destination::{Destination, Mode},
    reader::{self, Step},
    store::{self, Lease},
};

/// A request wakes the job of its own process. This finds the work of an instance that has stopped.
const POLL_INTERVAL: Duration = Duration::from_secs(30);

/// Pause after a failed pass.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// After a crash, the rows since the last checkpoint come again, and count as unchanged.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);

/// Attempts without progress. After them, the file is the likely cause, and staff have to see it.
const MAX_ATTEMPTS: i32 = 5;

/// A call to PostgreSQL is repeated in place, because a new attempt reads the file from its start.
/// All tries together are shorter than a lease.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const CALL_RETRIES: u32 = 3;
const CALL_PAUSE: Duration = Duration::from_secs(1);

/// Never returns.
pub async fn run_imports<D: Destination>(to: D, job: Job) {
    // From its first pause on, "run now" waits for a job.
    job.pause(Duration::ZERO).await;
    loop {
        let result = pass(&to).await;
        match job.note(result) {
            Some(Progress::More) => note_work(),
            Some(Progress::Done) => job.pause_until(POLL_INTERVAL, D::queued().notified()).await,
            None => job.pause(RETRY_INTERVAL).await,
        }
    }
}

async fn pass<D: Destination>(to: &D) -> anyhow::Result<Progress> {
    let next = async {
        let mut sql = to.connection().await?;
        store::expire(&mut sql).await?;
        match store::delete_parts(&mut sql).await? {
            true => Ok((None, Progress::More)),
            false => store::claim(&mut sql)
                .await
                .map(|lease| (lease, Progress::Done)),
        }
    };
    let mut lease = match timeout(CALL_TIMEOUT, next).await?? {
        (Some(lease), _) => lease,
        (None, progress) => return Ok(progress),
    };
    let outcome = match lease.attempts > MAX_ATTEMPTS {
        true => Ok(Some(messages::export_import_stopped())),
        false => work(to, &mut lease).await,
    };
    let failure = match outcome {
        Ok(failure) => failure,
        Err(error) => {
            let is_wanted = checkpoint(to, &lease, false).await?;
            return if is_wanted {
                Err(error)
            } else {
                Ok(Progress::More)
            };
        }
    };
    if failure.is_some() && lease.is_preview {
        // The report of a failed import counts what it has stored.
        lease.report = ImportReport::default();
    }
    let lease = &lease;
    let failure = failure.as_ref();
    let finish = || async move {
        let mut sql = to.connection().await?;
        store::finish(&mut sql, lease, failure).await
    };
    retried(finish).await?;
    Ok(Progress::More)
}

/// Continues behind the rows that the lease's report covers. Returns why the file cannot be read, if
/// it cannot.
async fn work<D: Destination>(to: &D, lease: &mut Lease) -> anyhow::Result<Option<Message>> {
    let id = lease.id;
    let size = lease.size;
    let mode = Mode {
        is_preview: lease.is_preview,
        has_consent_proof: lease.has_consent_proof,
    };
    let (sender, mut steps) = mpsc::channel::<Step<D::Record>>(1);
    let reading = spawn_blocking(move || reader::read(size, D::open, &sender));
    let mut rows_read = 0;
    let mut saved_at = Instant::now();
    loop {
        let step = timeout(CHECKPOINT_INTERVAL, steps.recv()).await;
        match step {
            Ok(None) => return Ok(reading.await?.err()),
            Ok(Some(Step::Read(position, answer))) => {
                let read = || async move {
                    let mut sql = to.connection().await?;
                    store::part(&mut sql, id, position).await
                };
                let _ = answer.send(retried(read).await?);
            }
            Ok(Some(Step::Opened(report))) => {
                lease.report.rows = report.rows;
                lease.report.dropped_columns = report.dropped_columns;
                lease.report.encoding = report.encoding;
                // It can be a customer's name, and the report of an import outlives its file.
                lease.report.sample = report.sample.filter(|_| mode.is_preview);
            }
            Ok(Some(Step::Batch(batch))) => {
                rows_read += batch.report.rows_done;
                if rows_read > lease.report.rows_done {
                    let records = batch.items.as_slice();
                    let stored = retried(|| to.store(records, mode)).await?;
                    lease.report.add(batch.report);
                    lease.report.add(stored);
                }
            }
            // The reader is busy, and the lease must not end meanwhile.
            Err(_) => {}
        }
        if saved_at.elapsed() >= CHECKPOINT_INTERVAL {
            let is_wanted = checkpoint(to, lease, true).await?;
            anyhow::ensure!(is_wanted, "the import was discarded or taken over");
            saved_at = Instant::now();
        }
    }
}

async fn checkpoint<D: Destination>(to: &D, lease: &Lease, renews: bool) -> anyhow::Result<bool> {
    let save = || async move {
        let mut sql = to.connection().await?;
        store::checkpoint(&mut sql, lease, renews).await
    };
    retried(save).await
}

async fn retried<T, F>(call: impl Fn() -> F) -> anyhow::Result<T>
where
    F: Future<Output = Result<T, sqlx::Error>>,
{
    for _ in 0..CALL_RETRIES {
        match timeout(CALL_TIMEOUT, call()).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(error)) if !is_transient(&error) => return Err(error.into()),
            Ok(Err(_)) | Err(_) => {}
        }
        sleep(CALL_PAUSE).await;
    }
    let last = timeout(CALL_TIMEOUT, call()).await;
    Ok(last.context("PostgreSQL does not answer")??)
}
