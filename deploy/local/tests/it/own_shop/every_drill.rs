//! No built-in drill changes the merchant's stock, documents, reports or messages.

use std::path::Path;

use chaos::{
    check::{BOUNDED_STALENESS, CHECKOUT_SUCCESS, Outcome, RECOVERED},
    drill::DRILLS,
    run::Run,
};
use deploy::Spec;
use serde_json::Value;

use crate::{
    books::{self, Books, test_orders},
    running::text,
};

/// These checks depend on the speed of the machine. The nightly job `drills` requires them.
const TIMED_CHECKS: [&str; 4] = [
    BOUNDED_STALENESS,
    CHECKOUT_SUCCESS,
    RECOVERED,
    "steady_again",
];

/// Shoppers a second.
const RATE: &str = "5";

/// Unoptimized services saturate two cores, and a drill begins no fault in a shop that is not steady.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an optimized `storefront` in TEST_PROGRAMS; run `.ci/nightly harmless-drills`"]
async fn no_kind_of_drill_changes_what_the_merchant_sees() {
    let folder = tempfile::tempdir().unwrap();
    let spec = Spec::read(None).unwrap().with_orders_instances(2);
    let running = books::open(spec.with_links().with_fault_points()).await;
    let books = Books::read(&running).await;
    let mut wrong = Vec::new();
    for drill in DRILLS {
        let before = test_orders(&running);
        let mut command = running.chaos(&["run", drill.name, "--rate", RATE, "--output", "json"]);
        let ran = command.arg("--out").arg(folder.path()).output().unwrap();
        let said: Value =
            serde_json::from_slice(&ran.stdout).unwrap_or_else(|_| panic!("{}", text(&ran)));
        let run = Path::new(said["folder"].as_str().unwrap()).join("run.json");
        let run = Run::read(&run).unwrap();
        println!("{}: {:?}, {:?}", drill.name, run.grade(), run.invalid);
        let mut is_proven = run.invalid.is_none() && !run.faults.is_empty();
        for verdict in &run.checks {
            if matches!(verdict.outcome, Outcome::Fail | Outcome::Undecided) {
                println!("  {}: {}", verdict.check, verdict.summary);
                is_proven &= TIMED_CHECKS.contains(&verdict.check.as_str());
            }
        }
        if !is_proven || test_orders(&running) == before {
            wrong.push(drill.name);
        }
        let when = format!("after {}", drill.name);
        books.assert_unchanged(&running, &when).await;
    }
    assert!(
        wrong.is_empty(),
        "{wrong:?} did not prove each invariant, or placed no order; see {}",
        folder.keep().display()
    );
}
