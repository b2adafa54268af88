//! The edge follows the reports of `orders`: to the primary, and around an instance that cannot sell.

use std::{
    future::pending,
    time::{Duration, Instant},
};

use serde_json::json;
use storefront_failover::{DatabaseReport, Report, ShopProblem};

use crate::{
    scripted::{Edge, Scripted, catalog, plain, soon},
    sessions,
};

fn report(region: &str, round_trip_ms: u64) -> Report {
    Report {
        region: region.to_owned(),
        database: Some(DatabaseReport {
            round_trip_us: round_trip_ms * 1_000,
            ..DatabaseReport::default()
        }),
        ..Report::default()
    }
}

fn without_leader(region: &str) -> Report {
    Report {
        cannot_sell: Some("no leader".to_owned()),
        ..report(region, 1)
    }
}

/// Each instance responds with its region.
async fn start(more: &[&str]) -> (Edge, [Scripted; 2]) {
    let eu = Scripted::start(|_| async { plain(201, "eu") }).await;
    let us = Scripted::start(|_| async { plain(201, "us") }).await;
    let catalog = catalog(|_| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[&eu, &us], &[], more).await;
    (edge, [eu, us])
}

async fn health_becomes(edge: &Edge, expected: (u16, &str)) {
    soon(expected.1, async || {
        let (code, body) = edge.get("/health/region").await.parts();
        (code, body["status"].as_str().unwrap()) == expected
    })
    .await;
}

#[tokio::test]
async fn requests_about_placed_orders_follow_the_primary_there_and_back() {
    let (edge, [eu, us]) = start(&["--database-region", "eu"]).await;
    for (primary, [from_eu, from_us]) in [("us", [80, 1]), ("eu", [1, 80])] {
        eu.report(report("eu", from_eu));
        us.report(report("us", from_us));
        soon("the new primary", async || {
            let request = edge.get("/v1/orders");
            request.token(sessions::token("eu")).await.text == primary
        })
        .await;
    }
}

#[tokio::test]
async fn payment_webhooks_go_beside_the_primary_while_that_instance_can_sell() {
    let (edge, [eu, us]) = start(&[]).await;
    eu.report(Report {
        is_steady: true,
        ..report("eu", 80)
    });
    for (beside_primary, receiver) in [(report("us", 1), "us"), (without_leader("us"), "eu")] {
        us.report(beside_primary);
        soon(receiver, async || {
            let webhook = edge.post("/v1/payments/webhooks?shop=1", json!({}));
            webhook.await.text == receiver
        })
        .await;
    }
}

#[tokio::test]
async fn a_checkout_that_waited_in_vain_for_the_leader_goes_to_another_region() {
    let (edge, [eu, us]) = start(&[]).await;
    us.report(Report {
        is_steady: true,
        ..report("us", 1)
    });
    let cut_off = eu.clone();
    eu.answer(move |_| {
        cut_off.report(without_leader("eu"));
        async {
            // As long as `orders` waits for a leader.
            tokio::time::sleep(Duration::from_secs(5)).await;
            plain(503, "no leader")
        }
    });
    for key in ["first", "second"] {
        let reply = edge.check_out(key).await.unwrap();
        assert_eq!((reply.status, reply.text.as_str()), (201, "us"));
    }
    assert_eq!(eu.times("/v1/orders/checkout"), 1);
}

#[tokio::test]
async fn checkouts_leave_a_silent_region_although_no_other_is_steady() {
    let (edge, [eu, us]) = start(&[]).await;
    eu.report(report("eu", 1));
    us.report(report("us", 1));
    let token = sessions::token("us");
    assert_eq!(edge.check_out_as(&token, "a").await.unwrap().text, "us");
    let _partition = us.probes.lock().await;
    // The probe of the waiting checkout succeeds, so only the missing reports end its wait.
    us.answer(|asked| async move {
        if asked.path == "/v1/orders/checkout" {
            pending::<()>().await;
        }
        plain(404, "")
    });
    let began = Instant::now();
    for key in ["b", "c"] {
        assert_eq!(edge.check_out_as(&token, key).await.unwrap().text, "eu");
    }
    let attempt_timeout = Duration::from_secs(9);
    assert!(began.elapsed() < attempt_timeout);
    assert_eq!(us.times("/v1/orders/checkout"), 2);
}

#[tokio::test]
async fn without_redis_checkouts_run_beside_the_primary_until_it_is_back() {
    let (edge, [eu, us]) = start(&[]).await;
    us.report(report("us", 1));
    for (has_slow_carts, region) in [(true, "us"), (false, "eu")] {
        eu.report(Report {
            has_slow_carts,
            ..report("eu", 80)
        });
        soon("the other region", async || {
            edge.check_out("key").await.unwrap().text == region
        })
        .await;
    }
}

#[tokio::test]
async fn checkouts_avoid_an_instance_that_is_still_connecting() {
    let (edge, [eu, us]) = start(&[]).await;
    us.report(report("us", 1));
    let cold = Report {
        database: None,
        has_slow_carts: true,
        ..report("eu", 80)
    };
    for (report, region) in [(cold, "us"), (report("eu", 80), "eu")] {
        eu.report(report);
        soon("the other region", async || {
            edge.check_out("key").await.unwrap().text == region
        })
        .await;
    }
}

#[tokio::test]
async fn an_isolated_edge_does_not_trust_a_report_from_before_the_partition() {
    let (edge, [eu, us]) = start(&[]).await;
    eu.report(without_leader("eu"));
    us.report(Report {
        is_steady: true,
        ..report("us", 1)
    });
    soon("a checkout in us", async || {
        edge.check_out("before").await.unwrap().text == "us"
    })
    .await;
    let _partition = us.probes.lock().await;
    // The circuit breaker opens only after two probes of 2 s.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let sent = || eu.times("/v1/orders/checkout") + us.times("/v1/orders/checkout");
    let before = sent();
    assert_eq!(edge.check_out("after").await.unwrap().status, 503);
    assert_eq!(sent(), before, "the edge refuses by itself");
    let add = edge.post("/v1/cart/add", json!({"sku": "LAMP", "quantity": 1}));
    add.await.expect(503);
    assert_eq!(eu.times("/v1/cart/add"), 0);
}

#[tokio::test]
async fn a_cause_that_hits_all_regions_alike_keeps_them_in_dns() {
    let (edge, [eu, us]) = start(&[]).await;
    let stopped_by = |problem: ShopProblem, region| Report {
        problems: vec![problem],
        ..without_leader(region)
    };
    eu.report(stopped_by(ShopProblem::inventory_full(""), "eu"));
    us.report(stopped_by(ShopProblem::inventory_full(""), "us"));
    health_becomes(&edge, (200, "cannot_sell")).await;
    us.report(stopped_by(ShopProblem::no_leader(""), "us"));
    health_becomes(&edge, (503, "cannot_sell")).await;
    eu.report(stopped_by(ShopProblem::no_leader(""), "eu"));
    health_becomes(&edge, (200, "cannot_sell")).await;
    // The silent region may be the one with the leader.
    let _partition = us.probes.lock().await;
    health_becomes(&edge, (503, "cannot_sell")).await;
}

#[tokio::test]
async fn without_any_catalog_a_region_cannot_sell_and_stays_in_dns() {
    let eu = Scripted::start(|_| async { plain(201, "eu") }).await;
    let us = Scripted::start(|_| async { plain(201, "us") }).await;
    let catalog = catalog(|_| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[&eu, &us], &[], &[]).await;
    eu.report(report("eu", 1));
    us.report(report("us", 1));
    health_becomes(&edge, (200, "sells")).await;

    let hang = catalog.probes.lock().await;
    catalog.say(502, "");
    // An idle edge probes its catalogs rarely.
    assert!(!edge.get("/v1/products").await.is_success());
    health_becomes(&edge, (200, "cannot_sell")).await;

    // Probes alone would not do: the next failed request would open the circuit breaker again.
    catalog.say(404, "");
    drop(hang);
    health_becomes(&edge, (200, "sells")).await;
}

#[tokio::test]
async fn a_region_is_healthy_while_it_reaches_an_instance_that_sells_and_is_not_drained() {
    let (edge, [eu, us]) = start(&[]).await;
    health_becomes(&edge, (200, "sells")).await;

    eu.report(without_leader("eu"));
    us.report(without_leader("us"));
    health_becomes(&edge, (503, "cannot_sell")).await;
    soon("the reason", async || {
        edge.admin.get("/readyz").await.text.contains("no leader")
    })
    .await;

    us.report(Report {
        drained: ["eu".to_owned()].into(),
        ..report("us", 1)
    });
    health_becomes(&edge, (503, "drained")).await;

    us.report(report("us", 1));
    health_becomes(&edge, (200, "sells")).await;
    let reply = edge.check_out("key").await.unwrap();
    assert_eq!(
        reply.text, "eu",
        "a cart moves only to an instance that is steady"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cart_change_has_its_arrival_by_the_clock_of_its_instance() {
    const ADD: &str = "/v1/cart/add";
    const DAY_MS: i64 = 86_400_000;
    let orders = Scripted::start(|_| async { plain(200, "{}") }).await;
    let catalog = catalog(|_| async { plain(404, "") }).await;
    let edge = Edge::start(&catalog, &[&orders], &[], &[]).await;
    let asked_at = async || {
        let add = edge.request(http::Method::POST, ADD).body("{}");
        add.header("asked-at", "1").await.expect(200);
        let asked = orders.asked(ADD).pop().unwrap();
        asked.header("asked-at").parse::<i64>().ok()
    };
    assert_eq!(asked_at().await, None);
    orders.report(Report {
        now_ms: Some(DAY_MS),
        ..report("eu", 1)
    });
    let stamped = test_support::eventually("a probe", asked_at).await;
    assert!((DAY_MS / 2..2 * DAY_MS).contains(&stamped), "{stamped}");
}
