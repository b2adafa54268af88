//! Readers that fell behind their Redis get the missing events from the outbox.

use serde_json::{Value, json};
use sqlx::PgConnection;
use storefront_service::events::{EventStream, MISSED_EVENTS, Position, STREAM};
use test_support::{Client, ServiceProcess, until};

use super::running::Running;

/// Follows the stream as `notifications` and the catalog do.
struct Reader {
    stream: EventStream,
    position: Position,
    numbers: Vec<i64>,
}

impl Reader {
    fn new(running: &Running, orders: &ServiceProcess, position: Position) -> Self {
        let address = orders.url().replace("http://", "");
        Self {
            stream: EventStream::new(&running.redis_url, "eu", &[address]).unwrap(),
            position,
            numbers: Vec::new(),
        }
    }

    async fn read_up_to(&mut self, last: i64) {
        for _ in 0..20 {
            if let Some(batch) = self.stream.after(self.position).await.unwrap() {
                self.position = batch.last;
                let numbers = batch.events.iter().map(|event| event.data["n"].as_i64());
                self.numbers.extend(numbers.flatten());
            }
            if self.numbers.last() == Some(&last) {
                return;
            }
        }
        panic!("event {last} did not arrive: {:?}", self.numbers);
    }
}

/// Writes numbered events.
async fn publish(sql: &mut PgConnection, first: i64, last: i64) {
    let insert = sqlx::query(
        "insert into outbox (topic, key, payload)
         select 'orders.order-delivered.v1', gen_random_uuid(), jsonb_build_object('n', n) from generate_series($1, $2) n",
    );
    let insert = insert.bind(first).bind(last);
    insert.execute(&mut *sql).await.unwrap();
}

async fn until_true(running: &Running, condition: &'static str) {
    until(condition, async || {
        let mut sql = running.sql().await;
        let is_true = sqlx::query_scalar::<_, bool>(condition);
        is_true.fetch_one(&mut sql).await.unwrap()
    })
    .await;
}

const ALL_SENT: &str =
    "select not exists (select from outbox where id > (select row_id from outbox_sink))";
const ALL_PUT_ASIDE: &str = "select not exists (select from outbox)";

async fn in_redis(running: &Running, command: &str, arguments: &[&str]) {
    let client = redis::Client::open(running.redis_url.as_str()).unwrap();
    let mut redis = client.get_multiplexed_async_connection().await.unwrap();
    let mut command = redis::cmd(command);
    command.arg(STREAM).arg(arguments);
    command.exec_async(&mut redis).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_gets_each_event_in_order_whatever_redis_has_lost() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let mut sql = running.sql().await;
    publish(&mut sql, 1, 5).await;
    until_true(&running, ALL_PUT_ASIDE).await;
    let mut reader = Reader::new(&running, &orders, Position::default());
    reader.read_up_to(5).await;

    // Redis keeps only the latest events.
    publish(&mut sql, 6, 300).await;
    until_true(&running, ALL_PUT_ASIDE).await;
    publish(&mut sql, 301, 450).await;
    until_true(&running, ALL_SENT).await;
    in_redis(&running, "XTRIM", &["MAXLEN", "10"]).await;
    reader.read_up_to(450).await;

    // Redis loses its data, and further events follow.
    publish(&mut sql, 451, 460).await;
    until_true(&running, ALL_SENT).await;
    in_redis(&running, "DEL", &[]).await;
    publish(&mut sql, 461, 470).await;
    until_true(&running, ALL_SENT).await;
    reader.read_up_to(470).await;

    // No further event shows the gap.
    publish(&mut sql, 471, 480).await;
    until_true(&running, ALL_SENT).await;
    in_redis(&running, "DEL", &[]).await;
    reader.read_up_to(480).await;
    assert_eq!(reader.numbers, (1..=480).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_outbox_forgets_an_event_after_seven_days_and_says_so() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let insert = sqlx::query(
        "insert into outbox (topic, key, payload, created_at)
         select 'orders.order-delivered.v1', gen_random_uuid(), jsonb_build_object('n', hours), now() - make_interval(hours => hours)
         from unnest(array[169, 167]) hours",
    );
    insert.execute(&mut running.sql().await).await.unwrap();
    until_true(&running, "select exists (select from outbox_forgotten)").await;

    let all = json!({"region": "eu", "after": {"transaction_id": 0, "row_id": 0}, "until": null});
    let reader = Client::new(orders.http);
    let missed = reader.post(MISSED_EVENTS, all).await.json();
    assert_eq!(missed["has_forgotten"], true);
    let [kept] = &missed["events"].as_array().unwrap()[..] else {
        panic!("{missed}");
    };
    let kept: Value = serde_json::from_str(kept.as_str().unwrap()).unwrap();
    assert_eq!(kept["data"]["n"], 167);
}
