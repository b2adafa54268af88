//! Background jobs, as an operator sees them on the admin port.

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicU32, Ordering::SeqCst},
    },
    time::Duration,
};

use http::Method;
use storefront_service::{
    install_metrics,
    jobs::{JobState, JobStatus, Jobs, note_work, skip_failed},
};
use test_support::settle;
use tokio::{sync::mpsc, time::timeout};

use super::start;

const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn a_job_reports_each_kind_of_failure_and_goes_on() {
    let metrics = install_metrics().unwrap();
    let running = start().await;
    let fault = Arc::new(Mutex::new("none"));
    let mut jobs = Jobs::new(&running.readiness).with_restart_counter("own_total");
    jobs.start("hourly", "it is late", &fault, |fault, job| async move {
        let pass = || async {
            let fault = *fault.lock().unwrap();
            match fault {
                "panic" => panic!("planted"),
                "pass" => return Err("no database"),
                "item" => drop(skip_failed::<()>("order 7", Err("refused"))),
                _ => {}
            }
            Ok(())
        };
        job.every(HOUR, pass).await;
    });
    let run = |job: &str| {
        running
            .admin
            .request(Method::POST, &format!("/jobs/{job}/run"))
    };
    let run_with = async |next| -> JobStatus {
        *fault.lock().unwrap() = next;
        run("hourly").await.parse()
    };
    for (fault, error) in [
        ("panic", "the task panicked: planted"),
        ("pass", "no database"),
        ("item", "order 7: refused"),
    ] {
        let healthy = run_with("none").await;
        assert_eq!(healthy.state, JobState::Running);
        let failed = run_with(fault).await;
        assert_eq!(failed.state, JobState::Failing);
        assert_eq!(failed.error.unwrap(), error);
        assert_eq!(failed.last_success, healthy.last_success);
    }
    run("unknown").await.expect(404);
    let metrics = metrics.render();
    for name in [
        "background_failures_total",
        "background_restarts_total",
        "own_total",
        "background_last_success_timestamp_seconds",
    ] {
        let (_, value) = metrics
            .split_once(&format!("{name}{{work=\"hourly\"}} "))
            .unwrap();
        assert!(!value.starts_with('0'), "{name}");
    }
}

/// Starts an hourly job that takes its turn by counting `steps` down, and so hands over to the job
/// with the other `parity`.
fn start_relay(jobs: &mut Jobs, steps: &Arc<AtomicU32>, parity: u32) {
    jobs.start("relay", "it is late", steps, move |steps, job| async move {
        let pass = || async {
            let left = steps.load(SeqCst);
            if left > 0 && left % 2 == parity {
                steps.store(left - 1, SeqCst);
                note_work();
            }
            Ok::<_, &str>(())
        };
        job.every(HOUR, pass).await;
    });
}

#[tokio::test]
async fn settle_drives_a_chain_of_jobs_in_two_processes_to_its_end() {
    let (even, odd) = tokio::join!(start(), start());
    let steps = Arc::new(AtomicU32::new(20));
    let mut even_jobs = Jobs::new(&even.readiness);
    let mut odd_jobs = Jobs::new(&odd.readiness);
    start_relay(&mut even_jobs, &steps, 0);
    start_relay(&mut odd_jobs, &steps, 1);
    settle([&even.admin.base, &odd.admin.base]).await;
    assert_eq!(steps.load(SeqCst), 0);
}

#[tokio::test]
async fn settle_waits_for_a_worker_that_outlasts_its_pass() {
    let running = start().await;
    let (events, mut passes) = mpsc::unbounded_channel();
    let jobs = Jobs::new(&running.readiness);
    let job = jobs.register("hourly", "it is late");
    let worker = job.busy();
    tokio::spawn(async move { job.every(HOUR, || async { events.send(()) }).await });
    passes.recv().await.unwrap();

    let mut settling = tokio::spawn(settle([running.admin.base]));
    passes.recv().await.unwrap();
    // A slow machine can hide a bug here, but cannot make the test fail.
    let early = timeout(Duration::from_millis(300), &mut settling).await;
    assert!(early.is_err(), "it settled while a worker was busy");
    drop(worker);
    settling.await.unwrap();
}

#[tokio::test]
#[should_panic(expected = "no database")]
async fn settle_fails_with_the_error_of_a_job() {
    let running = start().await;
    let mut jobs = Jobs::new(&running.readiness);
    jobs.start("hourly", "it is late", &(), |(), job| async move {
        let pass = || async { Err::<(), _>("no database") };
        job.every(HOUR, pass).await;
    });
    settle([running.admin.base]).await;
}
