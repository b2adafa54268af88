//! The Kafka sink, tested against the broker Tansu, and during an outage against the mock cluster of
//! librdkafka.

use std::{collections::BTreeSet, path::Path, process::Command, time::Duration};

use local_servers::{free_port, guarded};
use rdkafka::{
    ClientConfig, Message, Offset, TopicPartitionList,
    consumer::{Consumer, StreamConsumer},
    mocking::MockCluster,
};
use serde_json::Value;
use test_support::{
    TestServer, eventually,
    tools::{from_crates, succeed},
};
use uuid::Uuid;

use crate::{events::write, running::Running};

const TOPIC: &str = "orders.events";
const PARTITIONS: i32 = 4;

/// Returns the keys and events of the next messages.
async fn read(consumer: &StreamConsumer, count: usize) -> Vec<(String, Value)> {
    let mut read = Vec::new();
    while read.len() < count {
        let next = tokio::time::timeout(Duration::from_secs(60), consumer.recv())
            .await
            .expect("a message in time");
        // While the brokers are down, the consumer returns errors. It reconnects by itself.
        let Ok(next) = next else { continue };
        let key = String::from_utf8(next.key().unwrap().to_vec()).unwrap();
        read.push((
            key,
            serde_json::from_slice(next.payload().unwrap()).unwrap(),
        ));
    }
    read
}

/// Creates a consumer that reads the topic from the beginning.
fn consumer(brokers: &str) -> StreamConsumer {
    let mut config = ClientConfig::new();
    config
        .set("bootstrap.servers", brokers)
        .set("group.id", "test");
    // The consumer must quickly find a broker that has restarted.
    config
        .set("topic.metadata.refresh.interval.ms", "500")
        .set("reconnect.backoff.max.ms", "200");
    let consumer: StreamConsumer = config.create().unwrap();
    let mut partitions = TopicPartitionList::new();
    for partition in 0..PARTITIONS {
        partitions
            .add_partition_offset(TOPIC, partition, Offset::Beginning)
            .unwrap();
    }
    consumer.assign(&partitions).unwrap();
    consumer
}

/// The sequence numbers of an order's events, without repetitions.
fn sequences_of(id: Uuid, all: &[(String, Value)]) -> Vec<u32> {
    let own = all
        .iter()
        .filter(|(key, event)| *key == id.to_string() && event["subject"] == key.as_str());
    let mut sequences: Vec<u32> = own
        .map(|(_, event)| event["sequence"].as_str().unwrap().parse().unwrap())
        .collect();
    sequences.dedup();
    sequences
}

/// Starts a broker that keeps the topic in its memory.
fn start_tansu(port: u16, folder: &Path) -> TestServer {
    // The build takes ten minutes, so later runs use it again.
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join("tansu");
    from_crates(&root, &["tansu@0.6.0", "--features", "dynostore"]);
    let tansu = root.join("bin/tansu");
    let url = format!("tcp://127.0.0.1:{port}");
    let mut broker = guarded(&tansu, None, "KILL");
    broker
        .args(["broker", "--storage-engine", "memory://tansu/"])
        .args(["--listener-url", &url, "--advertised-listener-url", &url]);
    let broker = TestServer::start(broker, port, &folder.join("tansu.log"));
    let mut create = Command::new(tansu);
    create.args(["topic", "create", "--broker", &url, TOPIC]);
    succeed(create.args(["--partitions", &PARTITIONS.to_string()]));
    broker
}

#[tokio::test(flavor = "multi_thread")]
async fn a_real_broker_gets_the_events_of_each_order_in_their_order() {
    let folder = tempfile::tempdir().unwrap();
    let port = free_port().unwrap();
    let _broker = start_tansu(port, folder.path());
    let brokers = format!("127.0.0.1:{port}");
    let running = Running::start().await;
    let mut sql = running.sql().await;
    let ids: Vec<Uuid> = (0..10).map(|_| Uuid::new_v4()).collect();
    // The second instance is a new producer, which continues the partitions.
    for sequences in [1..=3, 4..=5] {
        let _orders = running.orders(None, &["--events-kafka", &brokers]).await;
        for sequence in sequences {
            for id in &ids {
                write(&mut sql, *id, sequence, "{}").await;
            }
        }
        eventually("the broker to confirm all events", async || {
            let sink = &running.outbox(&["list"])["sinks"][0];
            (sink["sink"] == "kafka" && sink["waiting"] == 0).then_some(())
        })
        .await;
    }
    let all = read(&consumer(&brokers), 50).await;
    for id in ids {
        assert_eq!(sequences_of(id, &all), [1, 2, 3, 4, 5]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn brokers_get_every_event_with_its_order_id_as_key_even_after_an_outage() {
    let cluster = MockCluster::new(3).unwrap();
    cluster.create_topic(TOPIC, PARTITIONS, 3).unwrap();
    let brokers = cluster.bootstrap_servers();
    let running = Running::start().await;
    let mut orders = running.orders(None, &["--events-kafka", &brokers]).await;
    let mut sql = running.sql().await;
    let ids: Vec<Uuid> = (0..10).map(|_| Uuid::new_v4()).collect();
    for sequence in 1..=5 {
        for id in &ids {
            write(&mut sql, *id, sequence, "{}").await;
        }
    }
    read(&consumer(&brokers), 50).await;
    // Without brokers, events for Kafka wait, but the region's Redis still receives them.
    (1..=3).for_each(|broker| cluster.broker_down(broker).unwrap());
    write(&mut sql, ids[0], 6, "{}").await;
    eventually("Redis to receive the event", async || {
        (running.events().await.len() == 51).then_some(())
    })
    .await;
    orders.kill();
    (1..=3).for_each(|broker| cluster.broker_up(broker).unwrap());
    let _orders = running.orders(None, &["--events-kafka", &brokers]).await;
    // The old consumer would take minutes to find the new leaders of its partitions.
    let new_consumer = consumer(&brokers);
    let mut all: Vec<(String, Value)> = Vec::new();
    while all
        .iter()
        .map(|(_, event)| event["id"].to_string())
        .collect::<BTreeSet<_>>()
        .len()
        < 51
    {
        all.extend(read(&new_consumer, 1).await);
    }
    for id in &ids {
        let expected = if *id == ids[0] { 6 } else { 5 };
        assert_eq!(
            sequences_of(*id, &all),
            (1..=expected).collect::<Vec<_>>(),
            "the events arrive in order, and none is lost"
        );
    }
    let sinks = running.outbox(&["list"])["sinks"].clone();
    assert_eq!(sinks[0]["sink"], "kafka");
    assert_eq!(sinks[1]["sink"], "redis:eu");
}
