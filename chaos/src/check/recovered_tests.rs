//! Tests of outages and recovery times.

use super::*;

/// Shoppers who get responses at these times. Each one asks when the one before has a response.
fn shop(times_ms: impl IntoIterator<Item = u64>) -> Vec<ShopLine> {
    let mut asked = None;
    let checkout = |ms: u64| {
        let times = (
            asked.replace(ms).unwrap_or(ms) * 1_000_000,
            Some(ms * 1_000_000),
        );
        Checkout {
            order: Some(uuid::Uuid::nil()),
            ..Checkout::example(&format!("k{ms}"), times, Out::Ok)
        }
    };
    times_ms
        .into_iter()
        .map(checkout)
        .map(ShopLine::Checkout)
        .collect()
}

fn seen<'a>(
    shop: &'a [ShopLine],
    faults: &'a [Fault],
    leader_terms: &'a [LeaderTerm],
) -> Observed<'a> {
    Observed {
        shop,
        samples: &[],
        faults,
        leader_terms,
        replicas: &[],
        steady_ms: None,
        ended_early: false,
    }
}

fn run(shop: &[ShopLine], expected: RecoveryLimits) -> (Verdict, Recovery) {
    let faults = [Fault {
        name: "kill".to_owned(),
        target: "a".to_owned(),
        from_ms: 2_000,
        to_ms: Some(6_000),
        ..Fault::default()
    }];
    let leader_term = |at_ms, term, leader: Option<&str>| LeaderTerm {
        at_ms,
        term,
        leader: leader.map(str::to_owned),
    };
    let leader_terms = [
        leader_term(0, 3, Some("a")),
        leader_term(2_100, 3, None),
        leader_term(2_700, 4, Some("b")),
    ];
    recovered(&seen(shop, &faults, &leader_terms), expected)
}

#[test]
fn recovery_time_runs_from_the_fault_to_the_next_response() {
    let shop = shop((0..2_000).step_by(100).chain((2_900..8_000).step_by(100)));
    let (verdict, recovery) = run(
        &shop,
        RecoveryLimits {
            rto_ms: Some(1_000),
            max_unavailable_ms: Some(1_000),
            steady_ppm: None,
        },
    );
    assert_eq!(verdict.outcome, Outcome::Pass, "{verdict:?}");
    let found = &recovery.faults[0];
    assert_eq!(found.detected_ms, Some(100));
    assert_eq!(found.elected_ms, Some(700));
    assert_eq!(found.rto_ms, Some(900));
    assert_eq!(recovery.outages[0].from_ms, 1_900);
    assert_eq!(recovery.outages[0].length_ms(), 1_000);
    let (verdict, _) = run(
        &shop,
        RecoveryLimits {
            rto_ms: Some(899),
            max_unavailable_ms: Some(999),
            steady_ppm: None,
        },
    );
    let violations: Vec<&str> = verdict
        .violations
        .iter()
        .map(|violation| violation.what.as_str())
        .collect();
    assert!(
        violations[0]
            .contains("edges of eu: no checkout got a response for 1000 ms (1900..2900 ms)"),
        "{violations:?}"
    );
    assert!(
        violations[1].contains("kill a: checkouts recovered after 900 ms"),
        "{violations:?}"
    );
}

#[test]
fn a_quiet_time_is_no_outage() {
    let mut shop = shop((0..2_000).step_by(100));
    let late = |call: u64, ret: u64| (call * 1_000_000, Some(ret * 1_000_000));
    shop.push(ShopLine::Checkout(Checkout {
        order: Some(uuid::Uuid::nil()),
        ..Checkout::example("late", late(7_000, 7_300), Out::Ok)
    }));
    let faults = [Fault {
        from_ms: 1_950,
        to_ms: Some(8_000),
        ..Fault::default()
    }];
    let recovery = recovered(&seen(&shop, &faults, &[]), RecoveryLimits::default()).1;
    assert_eq!(recovery.outages[0].from_ms, 7_000);
    assert_eq!(recovery.outages[0].to_ms, 7_300);
    assert_eq!(recovery.faults[0].rto_ms, Some(0));
    shop.push(ShopLine::Checkout(Checkout::example(
        "no cart",
        (3_000_000_000, None),
        Out::Fail,
    )));
    let outages = recovered(&seen(&shop, &faults, &[]), RecoveryLimits::default())
        .1
        .outages;
    assert_eq!(outages[0].from_ms, 3_000, "this shopper wanted to buy");
    assert_eq!(outages[0].to_ms, 7_300, "this shopper wanted to buy");
}

#[test]
fn a_shopper_who_gave_up_waits_no_longer() {
    let outage = |last: u64| {
        let mut shop = shop((0..2_000).step_by(100));
        for (key, call, ret, out) in [
            ("lost", 500, 600, Out::Unknown),
            ("lost", last, last + 100, Out::Unknown),
            ("late", 7_000, 7_300, Out::Ok),
        ] {
            let times = (call * 1_000_000, Some(ret * 1_000_000));
            shop.push(ShopLine::Checkout(Checkout::example(key, times, out)));
        }
        let outages = recovered(&seen(&shop, &[], &[]), RecoveryLimits::default())
            .1
            .outages;
        (outages[0].from_ms, outages[0].to_ms)
    };
    assert_eq!(outage(800), (7_000, 7_300));
    assert_eq!(outage(3_000), (1_900, 7_300));
}

#[test]
fn outages_of_a_regions_own_edges_do_not_count() {
    let shop = shop((0..2_000).step_by(100).chain((7_000..8_000).step_by(100)));
    let fault = |without: &str| Fault {
        from_ms: 2_000,
        to_ms: Some(6_000),
        without: vec![without.to_owned()],
        ..Fault::default()
    };
    let longest = |faults: &[Fault]| {
        recovered(&seen(&shop, faults, &[]), RecoveryLimits::default())
            .1
            .outages[0]
            .length_ms()
    };
    assert_eq!(longest(&[fault("eu")]), 100);
    assert_eq!(longest(&[fault("us")]), 5_100);
}

#[test]
fn recovery_takes_no_time_without_an_outage_and_has_no_time_without_recovery() {
    let steady = shop((0..8_000).step_by(100));
    assert_eq!(
        run(&steady, RecoveryLimits::default()).1.faults[0].rto_ms,
        Some(0)
    );
    let dead = shop((0..2_000).step_by(100));
    let (verdict, recovery) = run(
        &dead,
        RecoveryLimits {
            rto_ms: Some(60_000),
            max_unavailable_ms: None,
            steady_ppm: None,
        },
    );
    assert_eq!(verdict.outcome, Outcome::Fail);
    assert_eq!(recovery.faults[0].rto_ms, None);
    assert_eq!(
        run(&[], RecoveryLimits::default()).0.outcome,
        Outcome::Skipped
    );
}

#[test]
fn outages_before_and_after_a_fault_of_the_regions_own_edges_count() {
    // Checkouts work again 9 s after the fault healed. The edges may need 5 s of that.
    let shop = shop((0..1_000).step_by(100).chain((15_000..20_000).step_by(100)));
    let own = |from_ms, to_ms| Fault {
        from_ms,
        to_ms,
        without: vec!["eu".to_owned()],
        ..Fault::default()
    };
    let longest = |faults: &[Fault]| {
        let outages = recovered(&seen(&shop, faults, &[]), RecoveryLimits::default())
            .1
            .outages;
        outages
            .iter()
            .map(|outage| (outage.from_ms, outage.to_ms))
            .collect::<Vec<_>>()
    };
    assert_eq!(longest(&[own(2_000, Some(6_000))]), [(11_000, 15_000)]);
    assert_eq!(longest(&[own(8_000, Some(9_000))]), [(900, 8_000)]);
    assert_eq!(
        longest(&[own(4_000, Some(5_000)), own(2_000, Some(6_500))]),
        [(11_500, 15_000)]
    );
    assert_eq!(longest(&[own(0, None)]), []);
}

#[test]
fn ignores_outages_before_the_steady_state() {
    // For two seconds there is no response, because clients start. Then one comes every 100 ms,
    // until the fault at 6 s stops them for 1.5 s.
    let shop = shop(
        [0].into_iter()
            .chain((2_000..6_000).step_by(100))
            .chain((7_500..12_000).step_by(100)),
    );
    let faults = [Fault {
        from_ms: 6_000,
        to_ms: Some(8_000),
        ..Fault::default()
    }];
    let found = |steady_ms| {
        recovered(
            &Observed {
                steady_ms,
                ..seen(&shop, &faults, &[])
            },
            RecoveryLimits::default(),
        )
        .1
    };
    assert_eq!(found(None).faults[0].rto_ms, Some(0));
    assert_eq!(found(None).outages[0].length_ms(), 2_000);
    let steady = found(Some(3_000));
    assert_eq!(steady.faults[0].rto_ms, Some(1_500));
    assert_eq!(steady.outages[0].length_ms(), 1_600);
}

#[test]
fn compares_latency_with_that_of_the_steady_state() {
    let sample = |second, p99_us| Sample {
        second,
        kind: "checkout".to_owned(),
        ok: 1,
        p99_us,
        ..Sample::default()
    };
    let speeds = [900, 900, 900, 900, 10, 10, 500, 300, 11];
    let samples: Vec<Sample> = (0..)
        .zip(speeds)
        .map(|(second, ms)| sample(second, ms * 1_000))
        .collect();
    let faults = [Fault {
        from_ms: 6_000,
        to_ms: Some(7_000),
        ..Fault::default()
    }];
    let latency = |steady_ms| {
        let seen = Observed {
            samples: &samples,
            steady_ms,
            ..seen(&[], &faults, &[])
        };
        recovered(&seen, RecoveryLimits::default()).1.faults[0].normal_latency_ms
    };
    assert_eq!(latency(None), Some(1_000));
    assert_eq!(latency(Some(4_000)), Some(2_000));
}

#[test]
fn an_aborted_run_fails_only_if_the_limit_had_passed() {
    // The last response is at 1.9 s, the fault at 2 s, and the last request at 2.9 s.
    let mut asked = shop((0..2_000).step_by(100));
    asked.extend(shop([2_900]).into_iter().map(|line| match line {
        ShopLine::Checkout(checkout) => ShopLine::Checkout(Checkout {
            ret: None,
            out: Out::Unknown,
            ..checkout
        }),
        other => other,
    }));
    let faults = [Fault {
        from_ms: 2_000,
        to_ms: Some(3_000),
        ..Fault::default()
    }];
    let judged = |ended_early, rto_ms| {
        let seen = Observed {
            ended_early,
            ..seen(&asked, &faults, &[])
        };
        recovered(
            &seen,
            RecoveryLimits {
                rto_ms: Some(rto_ms),
                max_unavailable_ms: None,
                steady_ppm: None,
            },
        )
        .0
        .outcome
    };
    assert_eq!(judged(true, 900), Outcome::Undecided);
    assert_eq!(judged(true, 899), Outcome::Fail, "the limit had passed");
    assert_eq!(judged(false, 900), Outcome::Fail, "the run was complete");
}

#[test]
fn an_election_counts_only_for_a_fault_that_can_have_caused_it() {
    let leader_term = |at_ms, term, leader: Option<&str>| LeaderTerm {
        at_ms,
        term,
        leader: leader.map(str::to_owned),
    };
    let leader_terms = [
        leader_term(500, 3, Some("inventory-eu")),
        leader_term(10_100, 3, None),
        leader_term(10_400, 4, Some("inventory-us")),
    ];
    let fault = |name: &str, target: &str, from_ms, to_ms| Fault {
        name: name.to_owned(),
        target: target.to_owned(),
        from_ms,
        to_ms: Some(to_ms),
        ..Fault::default()
    };
    let kill = |target, from_ms| fault("process.kill", target, from_ms, 20_000);
    let elected = |faults: &[Fault]| {
        let shop = shop((0..30_000).step_by(100));
        let seen = seen(&shop, faults, &leader_terms);
        let found = recovered(&seen, RecoveryLimits::default()).1.faults;
        Vec::from_iter(found.iter().map(|fault| fault.elected_ms))
    };
    let one_way = fault("partition.one-way", "inventory-eu", 4_000, 18_000);
    let over = fault("process.pause", "inventory-eu", 1_000, 2_000);
    let halves = fault("partition.halves", "", 9_000, 20_000);
    for (faults, expected) in [
        (
            vec![one_way.clone(), kill("orders-eu", 10_000)],
            vec![Some(6_400), None],
        ),
        (
            vec![one_way.clone(), kill("inventory-ap", 10_000)],
            vec![Some(6_400), None],
        ),
        (
            vec![one_way, kill("edge-eu, inventory-eu", 10_000)],
            vec![None, Some(400)],
        ),
        (
            vec![kill("inventory-ap", 8_000), kill("inventory-us", 9_000)],
            vec![None, Some(1_400)],
        ),
        (vec![kill("inventory-ap", 10_000)], vec![None]),
        (vec![kill("orders-eu", 0)], vec![None]),
        (vec![over], vec![None]),
        (vec![halves], vec![Some(1_400)]),
    ] {
        assert_eq!(elected(&faults), expected, "{faults:?}");
    }
}

#[test]
fn a_lost_region_recovers_when_another_one_serves_its_shoppers() {
    let from = |home: &str, times: Vec<u64>| {
        let mut lines = shop(times);
        for line in &mut lines {
            let ShopLine::Checkout(checkout) = line else {
                continue;
            };
            let region = if checkout.ret < Some(2_000_000_000) {
                home
            } else {
                "us"
            };
            (checkout.home, checkout.region) = (home.to_owned(), region.to_owned());
            checkout.key.push_str(home);
        }
        lines
    };
    let rto = |fault: &str, again_ms: u64| {
        let lost = [Fault {
            name: fault.to_owned(),
            from_ms: 2_000,
            to_ms: Some(6_000),
            without: vec!["eu".to_owned()],
            ..Fault::default()
        }];
        let mut lines = from("us", (0..8_000).step_by(100).collect());
        lines.extend(from(
            "eu",
            (0..2_000)
                .step_by(100)
                .chain((again_ms..8_000).step_by(100))
                .collect(),
        ));
        let (verdict, recovery) = recovered(
            &seen(&lines, &lost, &[]),
            RecoveryLimits {
                rto_ms: Some(3_000),
                max_unavailable_ms: Some(2_000),
                steady_ppm: None,
            },
        );
        let of_shoppers = format!(
            ", {} ms for shoppers of eu, 100 ms for shoppers of us",
            again_ms - 1_900
        );
        assert!(verdict.summary.ends_with(&of_shoppers), "{verdict:?}");
        (verdict.outcome, recovery.faults[0].rto_ms)
    };
    assert_eq!(rto("process.kill", 4_900), (Outcome::Pass, Some(2_900)));
    assert_eq!(rto("process.kill", 5_100), (Outcome::Fail, Some(3_100)));
    assert_eq!(rto("link.reset", 5_100), (Outcome::Fail, Some(3_100)));
    // The summary still names the wait in a slow region.
    assert_eq!(rto("link.latency", 5_100), (Outcome::Pass, Some(0)));
}

#[test]
fn ignores_short_pauses_long_after_the_fault() {
    let pausing = |length: u64| {
        shop(
            (0..2_000)
                .step_by(100)
                .chain((2_400..5_000).step_by(100))
                .chain((4_900 + length..8_000).step_by(100)),
        )
    };
    let rto = |length| run(&pausing(length), RecoveryLimits::default()).1.faults[0].rto_ms;
    assert_eq!(rto(700), Some(400));
    assert_eq!(rto(2_001), Some(4_901));
}

#[test]
fn a_few_responses_are_no_recovery() {
    // Shoppers send 20 requests a second. For 4 s after the fault, only one a second gets a
    // response.
    let asks = (0..400).map(|nth| nth * 50);
    let is_answered = |ms: u64| !(2_000..6_000).contains(&ms) || ms.is_multiple_of(1_000);
    let mut lines = shop(asks);
    for line in &mut lines {
        let ShopLine::Checkout(checkout) = line else {
            continue;
        };
        checkout.call = checkout.ret.unwrap();
        if !is_answered(checkout.call / 1_000_000) {
            (checkout.ret, checkout.out) = (None, Out::Unknown);
        }
    }
    // Shoppers without a response try again.
    let is_lost =
        |line: &&ShopLine| matches!(line, ShopLine::Checkout(checkout) if checkout.ret.is_none());
    lines.extend(lines.iter().filter(is_lost).cloned().collect::<Vec<_>>());
    let found = run(&lines, RecoveryLimits::default()).1.faults[0]
        .rto_ms
        .unwrap();
    assert!((3_000..=4_000).contains(&found), "{found}");
}

#[test]
fn reports_an_edge_without_responses_whose_shoppers_use_another_region() {
    let mut lines = shop((0..8_000).step_by(100));
    for line in &mut lines {
        let ShopLine::Checkout(checkout) = line else {
            continue;
        };
        checkout.home = "us".to_owned();
    }
    let summary = recovered(&seen(&lines, &[], &[]), RecoveryLimits::default())
        .0
        .summary;
    assert_eq!(
        summary,
        "longest time without a checkout: 7800 ms at the edges of us, 100 ms for shoppers of us"
    );
}

#[test]
fn an_outage_belongs_to_the_latest_fault_before_it() {
    // The second fault begins during the first one, and causes the outage.
    let lines = shop((0..4_000).step_by(100).chain((6_000..9_000).step_by(100)));
    let fault = |from_ms| Fault {
        from_ms,
        to_ms: Some(7_000),
        ..Fault::default()
    };
    let recovery = recovered(
        &seen(&lines, &[fault(1_000), fault(3_950)], &[]),
        RecoveryLimits::default(),
    )
    .1;
    assert_eq!(
        recovery
            .faults
            .iter()
            .map(|fault| fault.rto_ms)
            .collect::<Vec<_>>(),
        [Some(0), Some(2_050)]
    );
}

#[test]
fn a_second_outage_counts_although_the_first_one_was_longer() {
    let lines = shop(
        (0..2_000)
            .step_by(100)
            .chain((4_400..8_000).step_by(100))
            .chain((9_900..12_000).step_by(100)),
    );
    let fault = |from_ms| Fault {
        from_ms,
        to_ms: Some(from_ms + 1_000),
        ..Fault::default()
    };
    let recovery = recovered(
        &seen(&lines, &[fault(2_000), fault(8_000)], &[]),
        RecoveryLimits::default(),
    )
    .1;
    assert_eq!(
        recovery
            .faults
            .iter()
            .map(|fault| fault.rto_ms)
            .collect::<Vec<_>>(),
        [Some(2_400), Some(1_900)]
    );
}

#[test]
fn downtime_adds_up_long_pauses_and_keeps_the_worst_fault_of_a_kind() {
    // The shoppers of `us` get a response every 100 ms, except in these pauses.
    let of_us = [
        (11_000, 14_000),
        (16_000, 18_500),
        (21_000, 21_700),
        (31_000, 35_000),
    ];
    let mut lines = Vec::new();
    for (home, pauses) in [("us", &of_us[..]), ("eu", &of_us[..1])] {
        let is_served = |ms: &u64| pauses.iter().all(|(from, to)| ms <= from || ms >= to);
        for mut line in shop((0..40_000_u64).step_by(100).filter(is_served)) {
            if let ShopLine::Checkout(checkout) = &mut line {
                checkout.home = home.to_owned();
                checkout.key.push_str(home);
            }
            lines.push(line);
        }
    }
    let faults = [10_000, 20_000, 30_000].map(|from_ms| Fault {
        from_ms,
        ..Fault::default()
    });
    let kinds = ["kill", "stop", "kill"].map(str::to_owned);
    let expected = |kind: &str, faults, region_ms, shop_ms| Downtime {
        kind: kind.to_owned(),
        faults,
        region: "us".to_owned(),
        region_ms: Some(region_ms),
        shop_ms: Some(shop_ms),
    };
    assert_eq!(
        downtime(&lines, &faults, &kinds),
        [
            expected("kill", 2, 5_500, 3_000),
            expected("stop", 1, 700, 100)
        ]
    );
}

#[test]
fn downtime_is_unknown_if_no_shopper_came() {
    let faults = [Fault {
        from_ms: 5_000,
        ..Fault::default()
    }];
    let found = downtime(&shop([100, 200]), &faults, &["kill".to_owned()]);
    assert_eq!(found[0].region_ms, None);
    assert_eq!(found[0].shop_ms, None);
}
