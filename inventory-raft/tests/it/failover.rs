//! The life of reservations, and clusters that lose processes.

use std::time::Duration;

use axum::{Json, Router, http::StatusCode, routing::get};
use inventory_api::{
    AdminClient, BatchRequest, Checkout, CheckoutIntent, ClientError, ClusterView, CommandRequest,
    Consistency, ExtendRequest, InventoryClient, Leader, MAX_WITHOUT_MEMOS, Memo, NodeState,
    OutcomeCode, ReservationState, ReserveRequest, Stock, StockChange, paths,
};
use storefront_types::{Problem, ProblemType, ReservationId};
use test_support::{eventually, until};
use tokio_stream::StreamExt;
use uuid::Uuid;

use super::cluster::{Cluster, assert_sells, context, is_ok, line, purchase, receive, sku};

#[tokio::test(flavor = "multi_thread")]
async fn the_first_checkout_does_not_wait_for_a_member_that_is_down() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "shirt", 2).await;
    // The next leader never hears which commands the third node knows.
    (0..3).for_each(|at| cluster.kill(at));
    (0..2).for_each(|at| cluster.start_node(at));
    let cart = ReservationId::new(Uuid::now_v7());
    let checkout = Checkout::new(cart, CheckoutIntent::Refuse);
    let outcomes = eventually("a checkout", async || {
        let checkouts = vec![checkout.clone()];
        client.checkouts(&context(), checkouts).await.ok()
    });
    assert_eq!(outcomes.await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_can_repeat_every_step_of_a_reservation() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    let context = context();
    receive(&client, "shirt", 5).await;
    let id = ReservationId::new(Uuid::now_v7());
    let hold = ReserveRequest {
        id,
        lines: vec![line("shirt", 2)],
        ttl_ms: 60_000,
        memo: Some(Memo("m".into())),
    };
    let first = client.reserve(&context, &hold).await.unwrap();
    assert!(is_ok(&first) && first.lines[0].version == 2 && first.expires_at.is_some());
    let again = client.reserve(&context, &hold).await.unwrap();
    assert!(again.replayed && again.lines == first.lines);
    let other = ReserveRequest {
        lines: vec![line("shirt", 3)],
        ..hold.clone()
    };
    assert_eq!(
        client.reserve(&context, &other).await.unwrap().outcome,
        OutcomeCode::ConflictingDuplicate
    );
    assert!(is_ok(
        &client
            .extend(&context, id, &ExtendRequest { ttl_ms: 90_000 })
            .await
            .unwrap()
    ));
    for _ in 0..2 {
        assert!(is_ok(&client.confirm(&context, id).await.unwrap()));
    }
    assert_eq!(
        client.release(&context, id).await.unwrap().outcome,
        OutcomeCode::AlreadyConfirmed
    );
    let listed = client.unacknowledged(&context, 0, 10, None).await.unwrap();
    assert_eq!(listed.items.len(), 1);
    assert_eq!(listed.items[0].memo, hold.memo);
    client.acknowledge(&context, vec![id]).await.unwrap();
    let done = client.reservation(&context, id).await.unwrap().unwrap();
    assert_eq!(done.state, ReservationState::Acknowledged);
    assert_eq!(done.memo, None);
    let stock = client
        .stock(&context, &sku("shirt"), Consistency::Linearizable)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(stock.on_hand(), 3);
    assert_eq!(stock.reserved(), 0);
    assert_eq!(stock.totals.sold, 2);
    let too_many = client
        .purchase(&context, &purchase(Uuid::now_v7(), "shirt", 4))
        .await
        .unwrap();
    assert_eq!(too_many.outcome, OutcomeCode::InsufficientStock);
    assert_eq!(too_many.lines[0].available, Some(3));
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_list_all_reservations_in_large_pages_without_memos() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    let context = context();
    receive(&client, "cup", 5_000).await;
    let mut bought = Vec::new();
    for _ in 0..3 {
        let purchases: Vec<_> = (0..700)
            .map(|_| purchase(Uuid::now_v7(), "cup", 1))
            .collect();
        bought.extend(purchases.iter().map(|purchase| purchase.id));
        let commands = purchases
            .into_iter()
            .map(CommandRequest::Purchase)
            .collect();
        client
            .batch(&context, &BatchRequest { commands })
            .await
            .unwrap();
    }
    let first = client
        .all_reservations(&context, MAX_WITHOUT_MEMOS, None)
        .await
        .unwrap();
    let second = client
        .all_reservations(&context, MAX_WITHOUT_MEMOS, first.next_cursor.as_deref())
        .await
        .unwrap();
    assert_eq!(first.items.len(), 2_000);
    assert_eq!(second.next_cursor, None);
    let listed: Vec<_> = first
        .items
        .iter()
        .chain(&second.items)
        .map(|found| found.id)
        .collect();
    bought.sort_unstable();
    assert_eq!(listed, bought);
    assert!(first.items[0].memo.is_none());
    let too_many = client
        .reservations(&context, ReservationState::Confirmed, 201, None)
        .await;
    assert!(
        matches!(too_many, Err(ClientError::Refused(_))),
        "pages with memos are smaller"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reservation_expires() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    let context = context();
    receive(&client, "lamp", 1).await;
    let id = ReservationId::new(Uuid::now_v7());
    client
        .reserve(
            &context,
            &ReserveRequest {
                id,
                lines: vec![line("lamp", 1)],
                ttl_ms: 1_000,
                memo: None,
            },
        )
        .await
        .unwrap();
    until("the hold to end", async || {
        let stock = client
            .stock(&context, &sku("lamp"), Consistency::Linearizable)
            .await
            .unwrap()
            .unwrap();
        stock.available() == 1
    })
    .await;
    assert_eq!(
        client.confirm(&context, id).await.unwrap().outcome,
        OutcomeCode::Expired
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_names_the_leader_and_executes_nothing() {
    let cluster = Cluster::start().await;
    let leader = cluster.leader().await;
    let follower = &cluster.nodes[(leader + 1) % 3].http;
    receive(&cluster.client(), "cup", 1).await;
    let cup = purchase(Uuid::now_v7(), "cup", 1);
    let answer = follower.post("/v1/purchases", cup).await.expect(421);
    assert_eq!(
        answer.header("inventory-leader"),
        cluster.nodes[leader].client
    );
    assert!(answer.header("inventory-term").parse::<u64>().unwrap() > 0);
    assert_eq!(
        answer.parse::<Problem>().kind(),
        Some(ProblemType::NotLeader)
    );
    cluster.level().await;
    let local = "/v1/stock/cup?consistency=local&max_staleness_ms=5000";
    let stock: inventory_api::Stock = follower.get(local).await.parse();
    assert_eq!(stock.on_hand(), 1);
    assert!(stock.log_index > 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn killing_the_leader_under_load_loses_nothing_and_oversells_nothing() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "hot", 40).await;
    let buyers: Vec<_> = (0..120)
        .map(|n| {
            let client = client.clone();
            tokio::spawn(async move {
                let id = Uuid::now_v7();
                let mut outcome = client.purchase(&context(), &purchase(id, "hot", 1)).await;
                // Repeat the command until the outcome is known.
                while matches!(
                    outcome,
                    Err(ClientError::OutcomeUnknown { .. } | ClientError::NotExecuted { .. })
                ) {
                    outcome = client.purchase(&context(), &purchase(id, "hot", 1)).await;
                }
                if n % 3 == 0 {
                    let again = client
                        .purchase(&context(), &purchase(id, "hot", 1))
                        .await
                        .unwrap();
                    assert_eq!(again.outcome, outcome.as_ref().unwrap().outcome);
                }
                (id, outcome.unwrap())
            })
        })
        .collect();
    let leader = cluster.leader().await;
    cluster.kill(leader);
    let mut sold = Vec::new();
    for buyer in buyers {
        let (id, outcome) = buyer.await.unwrap();
        match outcome.outcome {
            OutcomeCode::Ok => sold.push(id),
            other => assert_eq!(other, OutcomeCode::InsufficientStock),
        }
    }
    assert_eq!(sold.len(), 40);
    cluster.start_node(leader);
    for id in sold {
        let found = client
            .reservation(&context(), ReservationId::new(id))
            .await
            .unwrap()
            .unwrap();
        assert_eq!(found.state, ReservationState::Confirmed);
    }
    let stock = client
        .stock(&context(), &sku("hot"), Consistency::Linearizable)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(stock.on_hand(), 0);
    assert_eq!(stock.reserved(), 0);
    assert_eq!(stock.totals.sold, 40);
    assert_eq!(stock.version, 41);
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_hands_over_before_it_stops() {
    let mut cluster = Cluster::start().await;
    let old = cluster.leader().await;
    cluster.stop(old).await;
    let new = cluster.nodes[cluster.leader().await].id;
    let log = cluster.log_of(old);
    let last = log
        .rsplit_once("the leader stops")
        .map_or("", |(_, last)| last);
    assert!(
        last.contains(&format!("Some({new})")),
        "the old leader stopped before there was a new one: {log}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_state_survives_clean_stops_and_kills_of_all() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "book", 7).await;
    assert_sells(&client, "book", 2).await;
    let before = cluster.level().await;
    cluster.restart_all(Cluster::stop).await;
    cluster.leader().await;
    assert_eq!(cluster.level().await, before);
    assert!((0..3).all(|at| {
        cluster
            .log_of(at)
            .contains("loaded the checkpoint of a clean stop")
    }));
    assert_sells(&client, "book", 1).await;
    let before = cluster.level().await;
    cluster
        .restart_all(async |cluster, at| cluster.kill(at))
        .await;
    cluster.leader().await;
    assert_eq!(cluster.level().await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_through_the_log_changes_no_state() {
    let mut cluster = Cluster::start().await;
    receive(&cluster.client(), "book", 7).await;
    let before = cluster.level().await;
    let leader = cluster.leader().await;
    let follower = (leader + 1) % 3;
    cluster.kill(follower);
    cluster.kill((leader + 2) % 3);
    let read = "/v1/stock/book?consistency=linearizable";
    assert!(cluster.ask::<Stock>(leader, read).await.is_none());
    assert!(
        cluster
            .counted(leader, "inventory_reads_through_log_total")
            .await
    );
    // Only the node with the read's entry can win an election between the two.
    cluster.start_node(follower);
    assert_eq!(cluster.level().await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_goes_to_its_region_and_comes_back_there_after_a_loss() {
    let mut cluster = Cluster::with(&["--leader-region", "r3"], false).await;
    let in_its_region = async |cluster: &Cluster| {
        until("a leader in its region", async || {
            cluster.leader().await == 2
        })
        .await;
    };
    in_its_region(&cluster).await;
    cluster.kill(2);
    assert_ne!(cluster.leader().await, 2);
    receive(&cluster.client(), "cup", 3).await;
    cluster.start_node(2);
    in_its_region(&cluster).await;
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_node_serves_its_state_before_there_is_a_leader() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "book", 7).await;
    assert_sells(&client, "book", 2).await;
    cluster.level().await;
    cluster.kill(1);
    cluster.kill(2);
    // A node writes the committed index at most 100 ms after the last entry.
    let recent = "/v1/stock/book?consistency=local&max_staleness_ms=500";
    until("the state to be older", async || {
        cluster.ask::<Stock>(0, recent).await.is_none()
    })
    .await;
    cluster.kill(0);
    cluster.start_node(0);
    // One node of three cannot elect a leader.
    let first = eventually("an answer", async || {
        cluster
            .ask::<Stock>(0, "/v1/stock/book?consistency=local")
            .await
    })
    .await;
    assert_eq!(first.available(), 5);
    assert_eq!(first.totals.sold, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_stream_has_every_change_and_resumes() {
    let cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "pen", 1).await;
    let start = client
        .stock_page(&context(), 10, None)
        .await
        .unwrap()
        .changes_token;
    let mut stream = client.changes(&context(), Some(&start)).await.unwrap();
    receive(&client, "pen", 2).await;
    let token = loop {
        match stream.next().await.unwrap().unwrap() {
            StockChange::Stock {
                token,
                available: 3,
                ..
            } => break token,
            StockChange::Compacted { .. } => panic!("compacted"),
            _ => {}
        }
    };
    drop(stream);
    receive(&client, "ink", 4).await;
    let mut stream = client.changes(&context(), Some(&token)).await.unwrap();
    let seen = loop {
        if let StockChange::Stock { sku, version, .. } = stream.next().await.unwrap().unwrap() {
            break (sku.to_string(), version);
        }
    };
    assert_eq!(seen, ("ink".to_owned(), 1));
    // From before a restore: no node has so many entries.
    let mut lost = client
        .changes(&context(), Some("99999999999"))
        .await
        .unwrap();
    while !matches!(
        lost.next().await.unwrap().unwrap(),
        StockChange::Compacted { .. }
    ) {}
    let busy = async {
        for _ in 0..5_000 {
            receive(&client, "ink", 1).await;
        }
    };
    let heartbeat = async {
        while !matches!(
            stream.next().await.unwrap().unwrap(),
            StockChange::Stock { .. }
        ) {}
        while !matches!(
            stream.next().await.unwrap().unwrap(),
            StockChange::Heartbeat { .. }
        ) {}
    };
    tokio::select! {
        () = busy => panic!("a busy shop never learns how current its stock is"),
        () = heartbeat => {}
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn followers_replace_a_dead_leader_before_the_election_timeout() {
    let mut cluster = Cluster::with(&["--election-ms", "6000"], false).await;
    // The first candidate may lose its lead again. A leader that has committed an entry keeps it.
    receive(&cluster.client(), "cup", 1).await;
    let before = cluster.leader().await;
    cluster.kill(before);
    let after = cluster.leader().await;
    assert_ne!(after, before);
    let asked = "inventory_early_elections_total";
    let others: Vec<usize> = (0..3).filter(|at| *at != before).collect();
    assert!(
        cluster.counted(others[0], asked).await || cluster.counted(others[1], asked).await,
        "the followers waited for the election timeout"
    );
    assert_sells(&cluster.client(), "cup", 1).await;
}

/// Each stream is a round trip before the first sale, perhaps to another continent.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_finds_the_end_of_a_long_log_without_a_search() {
    let slow = ["--heartbeat-ms", "500", "--election-ms", "6000"];
    let cluster = Cluster::with(&slow, false).await;
    let client = cluster.client();
    for _ in 0..1_200 {
        receive(&client, "cup", 1).await;
    }
    cluster.level().await;
    let next = (cluster.leader().await + 1) % 3;
    let streams = async || -> u32 {
        let metrics = cluster.metrics(next).await;
        let value = |line: &str| {
            line.strip_prefix("inventory_append_streams_total ")?
                .parse()
                .ok()
        };
        metrics.lines().find_map(value).unwrap_or(0)
    };
    let before = streams().await;
    let admin = AdminClient::connect(cluster.addresses(), None).unwrap();
    admin
        .transfer_leader(&cluster.addresses()[next])
        .await
        .unwrap();
    until("the new leader", async || cluster.leader().await == next).await;
    receive(&client, "cup", 1).await;
    cluster.level().await;
    let opened = streams().await - before;
    // The whole search needs eight or nine for each follower.
    assert!((2..=10).contains(&opened), "{opened} streams");
}

/// A new connection to another continent takes longer than the search waits for a node.
#[tokio::test]
async fn a_client_finds_a_leader_that_answers_late() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let view = ClusterView {
        cluster_id: "test".to_owned(),
        node_id: 1,
        state: NodeState::Leader,
        term: 1,
        leader: Some(Leader {
            id: 1,
            address: address.clone(),
        }),
        members: Vec::new(),
        last_log_index: 0,
        applied_index: 0,
    };
    let late = move || async move {
        tokio::time::sleep(Duration::from_millis(660)).await;
        Json(view)
    };
    let node = Router::new()
        .route(paths::CLUSTER, get(late))
        .fallback(|| async { StatusCode::NOT_FOUND });
    tokio::spawn(async move { axum::serve(listener, node).await });
    let stock = InventoryClient::new(vec![address])
        .stock(&context(), &sku("shirt"), Consistency::Linearizable)
        .await;
    assert!(stock.unwrap().is_none());
}
