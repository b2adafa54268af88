//! Invalid input gets a specific problem document, and changes nothing.

use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType};
use uuid::Uuid;

use super::cluster::{Cluster, assert_sells, receive};

async fn refused(cluster: &Cluster, path: &str, body: Value) -> (ProblemType, Problem) {
    let answer = cluster.at_leader().await.post(path, &body).await;
    assert!((400..500).contains(&answer.status), "{body}: {answer}");
    assert_eq!(answer.header("content-type"), "application/problem+json");
    let problem: Problem = answer.parse();
    (problem.kind().unwrap(), problem)
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_commands_name_the_field() {
    let cluster = Cluster::start().await;
    receive(&cluster.client(), "cup", 3).await;
    let id = Uuid::now_v7();
    let one = |line: Value| json!({"id": id, "lines": [line]});
    let field = async |body: Value, name: &str| {
        let (kind, problem) = refused(&cluster, "/v1/purchases", body).await;
        assert_eq!(kind, ProblemType::InvalidRequest);
        assert_eq!(problem.invalid_params[0].name.as_str(), name);
    };
    field(
        one(json!({"sku": "cup", "quantity": 0})),
        "lines[0].quantity",
    )
    .await;
    field(
        one(json!({"sku": "cup", "quantity": -1})),
        "lines[0].quantity",
    )
    .await;
    field(
        one(json!({"sku": "cup", "quantity": 2_000_000_000})),
        "lines[0].quantity",
    )
    .await;
    field(one(json!({"sku": "a/b", "quantity": 1})), "lines[0].sku").await;
    field(
        one(json!({"sku": "cup", "quantity": 1, "price": 1})),
        "lines[0].price",
    )
    .await;
    field(json!({"id": id, "lines": []}), "lines").await;
    field(json!({"id": "x", "lines": []}), "id").await;
    field(
        json!({"id": id, "lines": [{"sku": "cup", "quantity": 1}], "memo": "A".repeat(43_696)}),
        "memo",
    )
    .await;
    let (kind, _) = refused(
        &cluster,
        "/v1/purchases",
        one(json!({"sku": "nothing", "quantity": 1})),
    )
    .await;
    assert_eq!(kind, ProblemType::UnknownSku);
    let nowhere = json!({"id": Uuid::now_v7(), "lines": [{"sku": "cup", "quantity": 1, "locations": ["mars-1"]}]});
    assert_eq!(
        refused(&cluster, "/v1/purchases", nowhere).await.0,
        ProblemType::UnknownLocation
    );
    let old = json!({"id": "01800000-0000-7000-8000-000000000000", "lines": [{"sku": "cup", "quantity": 1}]});
    assert_eq!(
        refused(&cluster, "/v1/purchases", old).await.0,
        ProblemType::CommandRefused
    );
    let held = json!({"id": Uuid::now_v7(), "lines": [{"sku": "cup", "quantity": 1}], "ttl_ms": 5});
    let (_, problem) = refused(&cluster, "/v1/reservations", held).await;
    assert_eq!(problem.invalid_params[0].name, "ttl_ms");
    let path = format!("/v1/reservations/{}/confirm", Uuid::now_v7());
    assert_eq!(
        refused(&cluster, &path, json!({})).await.0,
        ProblemType::NotFound
    );
    let nothing = json!({"id": Uuid::now_v7(), "sku": "cup", "location": "eu-1", "quantity": 0});
    let (_, problem) = refused(&cluster, "/v1/stock/adjust", nothing).await;
    assert_eq!(problem.invalid_params[0].name, "quantity");
    let (_, problem) = refused(&cluster, "/v1/batch", json!({"commands": []})).await;
    assert_eq!(problem.invalid_params[0].name, "commands");
    let leader = cluster.at_leader().await;
    let stock = leader.read("/v1/stock/cup?consistency=local").await;
    assert_eq!(stock["locations"][0]["on_hand"], 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_answers_each_command_in_order() {
    let cluster = Cluster::start().await;
    receive(&cluster.client(), "cup", 1).await;
    let buy = |units: u32| json!({"command": "purchase", "id": Uuid::now_v7(), "lines": [{"sku": "cup", "quantity": units}]});
    let body = json!({"commands": [buy(2), buy(1), buy(1)]});
    let leader = cluster.at_leader().await;
    let answer = leader.post("/v1/batch", body).await.json();
    let outcomes: Vec<_> = answer["outcomes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["outcome"].clone())
        .collect();
    assert_eq!(outcomes, ["insufficient_stock", "ok", "insufficient_stock"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_refuses_the_directory_of_another_node_or_release() {
    let mut cluster = Cluster::start().await;
    cluster.kill(0);
    let data = cluster.data_of(0).to_owned();
    let start = |id: &str, cluster_id: &str| {
        let mut node = std::process::Command::new(env!("CARGO_BIN_EXE_inventory-raft"));
        node.args([
            "--node-id",
            id,
            "--region",
            "r1",
            "--cluster-id",
            cluster_id,
            "--raft-listen",
            "127.0.0.1:0",
        ])
        .arg("--plaintext");
        let output = node.arg("--data-dir").arg(&data).output().unwrap();
        assert!(!output.status.success());
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    assert!(start("9", "test").contains("belongs to node 1 of cluster \"test\""));
    assert!(start("1", "other").contains("belongs to node 1 of cluster \"test\""));
    let identity = data.join("identity.json");
    let before = std::fs::read_to_string(&identity).unwrap();
    for (version, said) in [(99, "Run a newer release"), (1, "has the older format 1")] {
        let mut other: Value = serde_json::from_str(&before).unwrap();
        other["format_version"] = version.into();
        std::fs::write(&identity, other.to_string()).unwrap();
        assert!(start("1", "test").contains(said));
    }
    // The directory is unchanged, so the node starts again.
    std::fs::write(&identity, before).unwrap();
    cluster.start_node(0);
    cluster.level().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cluster_refuses_a_second_node_with_the_same_id() {
    let mut cluster = Cluster::start().await;
    let client = cluster.client();
    receive(&client, "cup", 3).await;
    cluster.level().await;
    // A second process uses the id of node 1, with its own directory and ports.
    let peers: Vec<_> = cluster
        .nodes
        .iter()
        .map(|n| format!("{}=r{}@{}@{}", n.id, n.id, n.client, n.raft))
        .collect();
    let second = tempfile::tempdir().unwrap();
    let mut node = std::process::Command::new(env!("CARGO_BIN_EXE_inventory-raft"));
    node.args([
        "--node-id",
        "1",
        "--region",
        "r1",
        "--cluster-id",
        "test",
        "--bootstrap",
        "--plaintext",
    ]);
    node.args([
        "--raft-listen",
        "127.0.0.1:0",
        "--peers",
        &peers.join(","),
        "--data-dir",
    ])
    .arg(second.path());
    let output = tokio::task::spawn_blocking(move || node.output().unwrap())
        .await
        .unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && said.contains("two nodes run with this id"),
        "{said}"
    );
    // Node 1 starts with an empty directory, so it has lost its vote.
    cluster.kill(0);
    let data = cluster.data_of(0).to_owned();
    let aside = cluster.data_of(0).with_extension("aside");
    std::fs::rename(&data, &aside).unwrap();
    cluster.start_node(0);
    cluster.wait_for_failure(0).await;
    let said = cluster.errors_of(0);
    assert!(said.contains("join under a new id"), "{said}");
    assert_sells(&client, "cup", 1).await;
    // With its old directory, the node starts again.
    std::fs::remove_dir_all(&data).unwrap();
    std::fs::rename(&aside, &data).unwrap();
    cluster.start_node(0);
    cluster.level().await;
}
