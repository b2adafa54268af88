//! Background jobs, as an operator sees them on the admin port.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use storefront_service::{
    install_metrics,
    jobs::{JobState, JobStatus, Jobs, skip_failed},
};

use super::start;

#[tokio::test]
async fn a_job_reports_each_kind_of_failure_and_goes_on() {
    let metrics = install_metrics().unwrap();
    let running = start().await;
    let fault = Arc::new(Mutex::new("none"));
    let mut jobs = Jobs::new(&running.readiness).with_restart_counter("released_total");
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
        job.every(Duration::from_secs(3_600), pass).await;
    });
    let post = async |job: &str| {
        let url = format!("{}/jobs/{job}/run", running.admin);
        reqwest::Client::new().post(url).send().await.unwrap()
    };
    let run_with = async |next| -> JobStatus {
        *fault.lock().unwrap() = next;
        post("hourly").await.json().await.unwrap()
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
    assert_eq!(post("unknown").await.status(), 404);
    let metrics = metrics.render();
    for name in [
        "background_failures_total",
        "background_restarts_total",
        "released_total",
        "background_last_success_timestamp_seconds",
    ] {
        let (_, value) = metrics
            .split_once(&format!("{name}{{work=\"hourly\"}} "))
            .unwrap();
        assert!(!value.starts_with('0'), "{name}");
    }
}
