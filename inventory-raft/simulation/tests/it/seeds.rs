//! Seeds can be repeated, find no bug in the product, and find every injected bug.

use crate::program::{Ran, run};

/// openraft finds an impossible state itself, and panics.
const OWN_CHECKS: &str = "openraft";

/// Enough seeds to find each injected bug.
const ENOUGH: &str = "--seeds=40";

#[test]
fn a_seed_replays_exactly() {
    let [once, again, other] =
        ["--one=3", "--one=3", "--one=5"].map(|seed| run(&[seed, "--trace"]));
    for ran in [&once, &other] {
        assert!(
            ran.succeeded && ran.errors.lines().count() > 100,
            "{}",
            ran.errors
        );
    }
    let first_other = once
        .errors
        .lines()
        .zip(again.errors.lines())
        .find(|(one, other)| one != other);
    assert_eq!(first_other, None, "the second run went another way");
    assert_eq!(once.out, again.out);
    assert_ne!(trace(&once), trace(&other), "two seeds are the same run");
}

fn trace(ran: &Ran) -> String {
    let report: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
    report["trace"].as_str().unwrap().to_owned()
}

/// The simulation finds an injected bug. The command that it prints finds the same bug again.
fn is_found(arguments: &[&str], by: &[&str]) {
    let found = run(arguments);
    assert!(
        !found.succeeded,
        "{arguments:?} found nothing: {}",
        found.out
    );
    assert!(
        by.iter().any(|by| found.out.contains(by)),
        "{arguments:?} was found by something else: {}",
        found.out
    );
    let command = found
        .out
        .lines()
        .find(|line| line.contains("cargo run"))
        .unwrap();
    let replayed: Vec<&str> = command
        .split(" -- ")
        .nth(1)
        .unwrap()
        .split_whitespace()
        .filter(|word| *word != "--trace")
        .collect();
    let again = run(&replayed);
    let told = |ran: &Ran| {
        ran.out
            .lines()
            .skip(1)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(told(&found), told(&again), "{command} found something else");
}

#[test]
fn a_vote_that_is_not_persisted_is_found() {
    is_found(
        &[ENOUGH, "--bug=vote-not-persisted"],
        &["but restarts with"],
    );
}

/// Slow tests.
mod nightly {
    use super::*;

    #[test]
    fn a_minute_of_seeds_finds_nothing() {
        // A minute is too short for a thousand seeds, so two nights share none.
        let first = format!("--first={}", test_support::seed() % 1_000_000_000 * 1_000);
        let ran = run(&[&first, "--seeds=1000000", "--seconds=60"]);
        assert!(ran.succeeded, "{}{}", ran.out, ran.errors);
        assert!(ran.out.contains("no seed failed"), "{}", ran.out);
        let seeds: u64 = ran.out.split_whitespace().next().unwrap().parse().unwrap();
        assert!(
            seeds >= 5 && !ran.out.contains(" 0 operations"),
            "{}",
            ran.out
        );
        println!("{}", ran.out);
    }

    const TOO_EARLY: &str = "before it was committed";

    #[test]
    fn each_wrong_rule_for_early_commits_is_found() {
        for (bug, by) in [
            ("offer-before-sync", TOO_EARLY),
            ("commit-before-sync", TOO_EARLY),
            ("read-ignores-offers", "is not linearizable"),
            ("offer-of-earlier-term", TOO_EARLY),
            ("offer-outlives-leader", TOO_EARLY),
            ("offer-to-learner", TOO_EARLY),
            ("offer-among-many-voters", TOO_EARLY),
            ("offer-by-old-membership", TOO_EARLY),
        ] {
            let nodes = match bug {
                "offer-among-many-voters" => "--nodes=5",
                _ => "--nodes=3",
            };
            is_found(&["--seeds=500", nodes, &format!("--bug={bug}")], &[by]);
        }
    }

    #[test]
    fn an_acknowledgement_before_the_sync_is_found() {
        let by = [
            TOO_EARLY,
            "was committed before",
            "a committed entry changed",
            "with another content",
            "a client got",
            "leaders went back",
            "but restarts with",
            "refuses undamaged files",
            OWN_CHECKS,
        ];
        is_found(&[ENOUGH, "--bug=ack-before-sync"], &by);
    }

    #[test]
    fn a_shortened_log_that_the_node_does_not_notice_is_found() {
        is_found(
            &[ENOUGH, "--bug=sync-not-recorded"],
            &["but starts with", "but restarts with"],
        );
    }

    #[test]
    fn a_lost_refusal_is_found() {
        is_found(
            &[ENOUGH, "--bug=refusal-dropped"],
            &["has another ledger than the model"],
        );
    }

    #[test]
    fn a_stale_read_is_found() {
        is_found(&[ENOUGH, "--bug=stale-read"], &["is not linearizable"]);
    }
}
