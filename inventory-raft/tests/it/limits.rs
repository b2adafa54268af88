//! Limits of sizes, times, memory and disk space.

use inventory_api::{MAX_TTL_MS, Memo, OutcomeCode, PurchaseRequest, ReserveRequest, Stock};
use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType, ReservationId};
use test_support::{eventually, until};
use uuid::{NoContext, Timestamp, Uuid};

use super::cluster::{Cluster, assert_sells, context, is_ok, line, purchase, receive};

/// Sends a request that the leader refuses. Returns the status, the problem and the whole body.
async fn refusal(cluster: &Cluster, path: &str, body: &Value) -> (u16, Problem, Value) {
    let answer = cluster.at_leader().await.post(path, body).await;
    (answer.status, answer.parse(), answer.json())
}

fn of_cups(count: usize) -> Vec<Value> {
    vec![json!({"sku": "cup", "quantity": 1}); count]
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_refuses_requests_that_are_too_large() {
    let cluster = Cluster::start().await;
    receive(&cluster.client(), "cup", 1_000).await;
    let field = async |path: &str, body: Value, name: &str| {
        let (status, problem, _) = refusal(&cluster, path, &body).await;
        assert_eq!(status, 400, "{path} {name}: {problem:?}");
        assert_eq!(
            problem.kind().unwrap(),
            ProblemType::InvalidRequest,
            "{path} {name}: {problem:?}"
        );
        assert_eq!(problem.invalid_params[0].name, name);
    };
    field(
        "/v1/purchases",
        json!({"id": Uuid::now_v7(), "lines": of_cups(257)}),
        "lines",
    )
    .await;
    let purchase = || json!({"command": "purchase", "id": Uuid::now_v7(), "lines": of_cups(1)});
    field(
        "/v1/batch",
        json!({"commands": (0..1_025).map(|_| purchase()).collect::<Vec<_>>()}),
        "commands",
    )
    .await;
    let ids: Vec<Uuid> = (0..1_025).map(|_| Uuid::now_v7()).collect();
    field("/v1/reservations/acknowledge", json!({"ids": ids}), "ids").await;
    let (status, problem, _) = refusal(
        &cluster,
        "/v1/purchases",
        &json!({"id": "x".repeat(140 * 1024)}),
    )
    .await;
    assert_eq!(status, 413);
    assert_eq!(problem.kind().unwrap(), ProblemType::BodyTooLarge);
    let stock = cluster
        .client()
        .stock(
            &context(),
            &"cup".parse().unwrap(),
            inventory_api::Consistency::Linearizable,
        )
        .await;
    assert_eq!(stock.unwrap().unwrap().on_hand(), 1_000);
}

/// The names of the locations count towards the size of a batch.
#[tokio::test(flavor = "multi_thread")]
async fn a_batch_that_is_too_large_for_the_log_is_refused() {
    let cluster = Cluster::start().await;
    let locations: Vec<String> = (0..256).map(|n| format!("{n:060}")).collect();
    let command = || {
        let line = json!({"sku": "cup", "quantity": 1, "locations": locations});
        json!({"command": "purchase", "id": Uuid::now_v7(), "lines": [line]})
    };
    let batch =
        |commands: usize| json!({"commands": (0..commands).map(|_| command()).collect::<Vec<_>>()});
    let (status, problem, _) = refusal(&cluster, "/v1/batch", &batch(70)).await;
    assert_eq!(status, 413);
    assert_eq!(problem.kind().unwrap(), ProblemType::BodyTooLarge);
    assert!(problem.detail.unwrap().contains("Send smaller batches"));
    // Another node may become the leader between the two requests.
    until("a smaller batch to be accepted", async || {
        let request = cluster.at_leader().await.post("/v1/batch", batch(60));
        request.try_send().await.is_ok_and(|sent| sent.is_success())
    })
    .await;
}

/// If it did, every reservation would expire, and the ledger would evict all outcomes.
#[tokio::test(flavor = "multi_thread")]
async fn a_leader_whose_clock_is_days_ahead_does_not_move_the_logs_clock() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "cup", 10).await;
    let first = purchase(Uuid::now_v7(), "cup", 1);
    assert!(is_ok(&client.purchase(&context(), &first).await.unwrap()));
    // The ledger never evicts a purchase before its acknowledgement.
    client
        .acknowledge(&context(), vec![first.id])
        .await
        .unwrap();
    let id = ReservationId::new(Uuid::now_v7());
    let hold = ReserveRequest {
        id,
        lines: vec![line("cup", 1)],
        ttl_ms: MAX_TTL_MS,
        memo: None,
    };
    assert!(is_ok(&client.reserve(&context(), &hold).await.unwrap()));
    for (at, hours) in [(0, 72), (1, 72), (2, 72), (0, -72)] {
        // Each clock is ahead once, so that of the leader is, too. Two wrong clocks at a time would
        // be a majority.
        cluster.clocks_agree().await;
        cluster.set_clock(at, hours * 3_600_000).await;
        let alarm = "inventory_alarm{alarm=\"clock_skew\"}";
        until("the alarm", async || {
            cluster.counted((at + 1) % 3, alarm).await
        })
        .await;
        eventually("the right time of its stock", async || {
            let stock: Stock = cluster.ask(at, "/v1/stock/cup?consistency=local").await?;
            ((stock.as_of - time::OffsetDateTime::now_utc()).abs() < time::Duration::HOUR)
                .then_some(())
        })
        .await;
        assert_sells(&client, "cup", 1).await;
        cluster.set_clock(at, 0).await;
        assert_sells(&client, "cup", 1).await;
    }
    assert!(
        is_ok(&client.confirm(&context(), id).await.unwrap()),
        "the reservation expired early"
    );
    assert!(
        client.purchase(&context(), &first).await.unwrap().replayed,
        "the ledger evicted an outcome early"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_memory_and_disk_space_skips_snapshots_and_continues() {
    let huge = (1_u64 << 60).to_string();
    let arguments = [
        "--snapshot-every",
        "20",
        "--min-free-bytes",
        &huge,
        "--max-memory-bytes",
        "1000000",
    ];
    let cluster = Cluster::with(&arguments, false).await;
    for _ in 0..60 {
        receive(&cluster.client(), "cup", 1).await;
    }
    for alarm in ["no_space", "no_memory", "snapshot_failed"] {
        let series = format!("inventory_alarm{{alarm=\"{alarm}\"}}");
        until(alarm, async || {
            cluster.counted(cluster.leader().await, &series).await
        })
        .await;
    }
    let (status, ..) = refusal(
        &cluster,
        "/v1/purchases",
        &json!({"id": Uuid::now_v7(), "lines": of_cups(1)}),
    )
    .await;
    assert_eq!(status, 503);
    assert!(is_ok(&receive(&cluster.client(), "cup", 1).await));
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_with_space_refuses_purchases_while_both_followers_have_none() {
    let mut cluster = Cluster::with(&["--leader-region", "r1"], false).await;
    cluster
        .arguments
        .extend(["--max-memory-bytes", "1000000"].map(str::to_owned));
    for at in [1, 2] {
        cluster.kill(at);
        cluster.start_node(at);
    }
    let first = &cluster.nodes[0].http;
    until("the first node to lead and to refuse", async || {
        let cup = json!({"id": Uuid::now_v7(), "lines": of_cups(1)});
        let answer = first.post("/v1/purchases", cup).try_send().await;
        answer.is_ok_and(|answer| answer.text.contains("not-executed/no-space"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn addresses_of_acknowledged_orders_leave_the_log() {
    let cluster = Cluster::with(&["--compact-every-s", "1"], false).await;
    let client = cluster.client();
    receive(&client, "cup", 1).await;
    let address = "Jane Doe, 1 Main Street";
    let order = PurchaseRequest {
        memo: Some(Memo(address.into())),
        ..purchase(Uuid::now_v7(), "cup", 1)
    };
    assert!(is_ok(&client.purchase(&context(), &order).await.unwrap()));
    client
        .acknowledge(&context(), vec![order.id])
        .await
        .unwrap();
    let is_in_a_log = || {
        let logs =
            (0..3).flat_map(|at| std::fs::read_dir(cluster.data_of(at).join("log")).unwrap());
        let mut logs = logs.filter_map(|file| std::fs::read(file.unwrap().path()).ok());
        logs.any(|log| {
            log.windows(address.len())
                .any(|bytes| bytes == address.as_bytes())
        })
    };
    assert!(is_in_a_log());
    until("the logs to lose the address", async || {
        receive(&client, "cup", 1).await;
        !is_in_a_log()
    })
    .await;
    // The Raft log now has a second file. From then on, its library reports each sync.
    assert!(
        (0..3).all(|at| !cluster.log_of(at).contains("raft_log::")),
        "each purchase waits for a log line"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purchase_merges_its_lines_and_ids_and_counts_have_limits() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "cup", 10).await;
    let leader = cluster.at_leader().await;
    let twice = json!({"id": Uuid::now_v7(), "lines": [{"sku": "cup", "quantity": 2}, {"sku": "cup", "quantity": 3}]});
    let bought: inventory_api::Outcome = leader.post("/v1/purchases", twice).await.parse();
    assert!(is_ok(&bought) && bought.lines.len() == 1, "{bought:?}");
    assert_eq!(bought.lines[0].allocations[0].quantity, 5);
    // One id is from the future, and one is older than the stored outcomes.
    let now = time::OffsetDateTime::now_utc().unix_timestamp();
    for (seconds, outcome) in [
        (now + 7_200, OutcomeCode::IdFromFuture),
        (now - 72 * 3_600, OutcomeCode::IdTooOld),
    ] {
        let id = Uuid::new_v7(Timestamp::from_unix(NoContext, seconds.unsigned_abs(), 0));
        let (status, problem, body) = refusal(
            &cluster,
            "/v1/purchases",
            &json!({"id": id, "lines": of_cups(1)}),
        )
        .await;
        assert_eq!(status, 422, "{body}");
        assert_eq!(
            problem.kind().unwrap(),
            ProblemType::CommandRefused,
            "{body}"
        );
        assert_eq!(body["outcome"], serde_json::to_value(outcome).unwrap());
        assert!(
            problem.detail.is_some() && !problem.type_uri.contains("not-executed"),
            "{body}"
        );
    }
    let many = json!({"id": Uuid::now_v7(), "sku": "cup", "location": "eu-1", "on_hand": 10_u64.pow(15) + 1});
    let (_, _, body) = refusal(&cluster, "/v1/stock/count", &many).await;
    assert_eq!(body["outcome"], "overflow");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_a_leader_refuses_reads_with_a_maximum_age() {
    let mut cluster = Cluster::start().await;
    receive(&cluster.client(), "cup", 1).await;
    cluster.level().await;
    let alone = (cluster.leader().await + 1) % 3;
    for at in (0..3).filter(|at| *at != alone) {
        cluster.kill(at);
    }
    let path = "/v1/stock/cup?consistency=local&max_staleness_ms=50";
    let refused = eventually("the answer to be too old", async || {
        let answer = cluster.nodes[alone].http.get(path).await;
        (answer.status == 503).then_some(answer)
    })
    .await;
    assert!(refused.headers.contains_key("retry-after"));
    let problem: Problem = refused.parse();
    assert_eq!(problem.kind().unwrap(), ProblemType::TooStale);
    assert!(problem.detail.unwrap().contains("ms old"));
    // Without a limit, the node returns its old state.
    let any: Value = cluster
        .ask(alone, "/v1/stock/cup?consistency=local")
        .await
        .unwrap();
    assert_eq!(any["locations"][0]["on_hand"], 1);
}
