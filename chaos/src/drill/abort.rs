//! Ends a run early: after an interrupt, too many errors, or a violated invariant, or if the load
//! ends before the schedule.

use std::{io, path::PathBuf, time::Duration};

use tokio::time::{Instant, MissedTickBehavior, interval, sleep};
use tokio_util::sync::CancellationToken;

use crate::{
    check::{Outcome, exactly_once, no_oversell},
    experiment::{AbortWhen, LONGEST_RUN, show},
    history::{HistoryError, Op, Operation, read_so_far},
    workload::Meter,
};

/// Pause between two checks of the error rate.
const ERROR_RATE_INTERVAL: Duration = Duration::from_millis(500);

/// Pause between two checks of the history. Each check reads the whole history, so the pause grows
/// with it. The checks use at most a tenth of one processor.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const PAUSE_FACTOR: u32 = 10;

/// The history gets a delivery only after its response, so a sale of these units may come first.
/// This is the time limit for all attempts of a delivery.
const MAX_DELIVERY_NS: u64 = 30_000_000_000;

/// The data of the running experiment.
pub(super) struct RunningData<'a> {
    pub(super) meter: &'a Meter,
    pub(super) history: PathBuf,
    /// Cancelled by Ctrl-C or `chaos heal`.
    pub(super) stop: &'a CancellationToken,
}

/// Why the run ends early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum EarlyEnd {
    Aborted(String),
    /// The run proves nothing.
    Invalid(String),
}

/// Returns when the run must end early. The conditions are checked concurrently, so a slow check
/// does not delay the others.
pub(super) async fn abort(any: &[AbortWhen], data: RunningData<'_>) -> EarlyEnd {
    let is_judged = any.contains(&AbortWhen::InvariantViolated);
    tokio::select! {
        biased;
        // An interrupt always ends the run, even if the experiment does not list `operator`.
        () = data.stop.cancelled() => EarlyEnd::Aborted("interrupted by the operator".to_owned()),
        over = judged(&data), if is_judged => over,
        over = failed(any, data.meter) => over,
        () = sleep(LONGEST_RUN.saturating_sub(Duration::from_nanos(data.meter.now()))) => {
            EarlyEnd::Invalid(format!("the load ended after {}, before the schedule did", show(LONGEST_RUN)))
        }
    }
}

async fn failed(any: &[AbortWhen], meter: &Meter) -> EarlyEnd {
    let mut looks = interval(ERROR_RATE_INTERVAL);
    looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        looks.tick().await;
        let now_s = meter.now() / 1_000_000_000;
        for when in any {
            let AbortWhen::ErrorRate { above_ppm, time } = when else {
                continue;
            };
            let from = now_s.saturating_sub(time.as_secs().max(1));
            // The run is still shorter than `time`.
            if now_s < time.as_secs() {
                continue;
            }
            let seen = meter.summary(None, from..now_s);
            if fails((seen.ok, seen.failed), *above_ppm) {
                let all = seen.ok + seen.failed;
                return EarlyEnd::Aborted(format!(
                    "{} of {all} requests failed within {} s",
                    seen.failed,
                    time.as_secs()
                ));
            }
        }
    }
}

fn fails((ok, failed): (u64, u64), above_ppm: u64) -> bool {
    failed > 0 && failed * 1_000_000 > above_ppm * (ok + failed)
}

async fn judged(data: &RunningData<'_>) -> EarlyEnd {
    loop {
        let began = Instant::now();
        let now = data.meter.now();
        let path = data.history.clone();
        let unjudged = |error: String| {
            EarlyEnd::Invalid(format!(
                "cannot check the history of the running experiment: {error}"
            ))
        };
        match tokio::task::spawn_blocking(move || violated(&path, now)).await {
            Ok(Ok(None)) => {}
            Ok(Ok(Some(violation))) => return EarlyEnd::Aborted(violation),
            Ok(Err(error)) => return unjudged(error.to_string()),
            Err(error) => return unjudged(error.to_string()),
        }
        sleep(pause(began.elapsed())).await;
    }
}

/// The pause after a check that took `cost`.
fn pause(cost: Duration) -> Duration {
    CHECK_INTERVAL.max(cost * PAUSE_FACTOR)
}

/// Returns a violation that later lines cannot explain.
fn violated(path: &std::path::Path, now: u64) -> Result<Option<String>, HistoryError> {
    let history = match read_so_far(path) {
        Ok(history) => history,
        // The history does not exist yet.
        Err(HistoryError::Unreadable { source, .. })
            if source.kind() == io::ErrorKind::NotFound =>
        {
            return Ok(None);
        }
        Err(error) => return Err(error),
    };
    Ok(so_far(history, now).map(|violation| format!("an invariant is violated: {violation}")))
}

fn so_far(history: Vec<Operation>, now: u64) -> Option<String> {
    let judged = exactly_once(&history, &[], &[]);
    let known = now.saturating_sub(MAX_DELIVERY_NS);
    let settled = history
        .into_iter()
        .filter(|line| line.op == Op::Receive || line.ret.is_some_and(|ret| ret < known));
    let settled: Vec<Operation> = settled.collect();
    let found = [judged, no_oversell(&settled)]
        .into_iter()
        .find(|verdict| verdict.outcome == Outcome::Fail)?;
    let what = found
        .violations
        .first()
        .map(|violation| violation.what.clone())
        .unwrap_or(found.summary);
    Some(format!("{}: {what}", found.check))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::history::Out;

    fn line(op: Op, id: &str, qty: u64, at: u64) -> Operation {
        Operation::on_cup(op, id, qty, (at, at + 1), Out::Ok)
    }

    async fn over(history: PathBuf, stop: &CancellationToken, began: Instant) -> EarlyEnd {
        let meter = Meter::new(began);
        abort(
            &[AbortWhen::InvariantViolated],
            RunningData {
                meter: &meter,
                history,
                stop,
            },
        )
        .await
    }

    #[test]
    fn aborts_only_above_the_error_rate() {
        assert!(!fails((5, 5), 500_000) && fails((4, 5), 500_000) && !fails((0, 0), 0));
    }

    #[test]
    fn an_oversell_counts_when_no_pending_delivery_can_explain_it() {
        let history = vec![
            line(Op::Receive, "a", 2, 10),
            line(Op::Purchase, "b", 2, 20),
            line(Op::Purchase, "c", 1, 30),
        ];
        assert_eq!(
            so_far(history.clone(), 1_000),
            None,
            "the response to a delivery may still be pending"
        );
        let violation = so_far(history.clone(), MAX_DELIVERY_NS + 1_000).unwrap();
        assert!(violation.starts_with("no_oversell: "), "{violation}");
        assert_eq!(so_far(history[..2].to_vec(), MAX_DELIVERY_NS + 1_000), None);
    }

    #[test]
    fn longer_histories_are_checked_less_often() {
        assert_eq!(
            [0, 400, 2_000].map(|ms| pause(Duration::from_millis(ms)).as_secs()),
            [5, 5, 20]
        );
    }

    /// Reading this history never ends, like that of a very long one.
    #[tokio::test]
    async fn an_interrupt_works_while_the_history_is_checked() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl");
        assert!(
            std::process::Command::new("mkfifo")
                .arg(&path)
                .status()
                .unwrap()
                .success()
        );
        let stop = CancellationToken::new();
        let of = path.clone();
        let run = async { over(path.clone(), &stop, Instant::now()).await };
        // This returns when the other end is open for reading.
        let reader = async {
            tokio::task::spawn_blocking(move || fs::File::options().write(true).open(of))
                .await
                .unwrap()
                .unwrap()
        };
        let stopped = async {
            let open = reader.await;
            stop.cancel();
            open
        };
        let (over, open) = tokio::join!(run, stopped);
        assert_eq!(
            over,
            EarlyEnd::Aborted("interrupted by the operator".to_owned())
        );
        drop(open);
    }

    #[tokio::test]
    async fn unreadable_histories_and_endless_schedules_are_invalid() {
        let folder = tempfile::tempdir().unwrap();
        let stop = CancellationToken::new();
        let path = folder.path().join("history.jsonl");
        let long_ago = Instant::now().checked_sub(LONGEST_RUN).unwrap();
        let EarlyEnd::Invalid(why) = over(path.clone(), &stop, long_ago).await else {
            panic!("the load has ended")
        };
        assert!(why.contains("the load ended after 3h"), "{why}");
        fs::write(&path, "{}\n").unwrap();
        let EarlyEnd::Invalid(why) = over(path, &stop, Instant::now()).await else {
            panic!("the history is invalid")
        };
        assert!(
            why.contains("cannot check the history") && why.contains("history.jsonl:1:"),
            "{why}"
        );
    }
}
