//! One contract for the simulated stores of carts and the real ones.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use orders_checkout::{CartCache, CartRecord, CartRows, CartTable, CartWrite, RedisScripts, Save};
use orders_db::Connections;
use serde_json::json;
use sqlx::{Connection, Executor, PgConnection};
use storefront_service::database::Session;
use storefront_types::{OrderId, ShopperId};
use uuid::Uuid;

use crate::{
    faults::{Region, Store},
    process::Process,
    redis::RedisClient,
    world::World,
};

const SHOPPER: ShopperId = ShopperId::new(Uuid::from_u128(1));

fn process() -> Process {
    Process::start(&Arc::new(World::calm()), 0)
}

async fn check_cache(cache: &dyn CartCache) {
    let write = async |expected, expected_stamp, version: i64, base| {
        let write = CartWrite {
            shopper: SHOPPER,
            expected,
            expected_stamp,
            version,
            json: version.to_string(),
            base,
            stamp: 100 + version.unsigned_abs(),
        };
        cache.write(write).await.unwrap()
    };
    let read = async || cache.read(SHOPPER).await.unwrap();
    let unsaved = async || cache.unsaved(10).await.unwrap();
    assert!(cache.uptime_s().await.unwrap().is_some());
    assert!(!cache.has_evicted().await.unwrap());
    assert_eq!(read().await, None);
    assert!(!write(1, None, 2, None).await);
    assert!(write(0, None, 1, None).await);
    assert_eq!(read().await.unwrap().base, 0);
    assert!(!write(0, None, 2, None).await);
    assert!(!write(1, Some(7), 2, None).await);
    assert!(write(1, Some(101), 2, None).await);
    assert_eq!(read().await.unwrap().stamps, [102, 101]);

    cache.saved(&[(SHOPPER, 1)]).await.unwrap();
    assert_eq!(read().await.unwrap().base, 1);
    assert_eq!(unsaved().await, [SHOPPER]);
    cache.saved(&[(SHOPPER, 2)]).await.unwrap();
    assert_eq!(unsaved().await, []);
    assert!(write(2, None, 5, Some(5)).await);
    assert_eq!(unsaved().await, []);
    assert!(write(5, None, 5, None).await);
    assert_eq!(unsaved().await, [SHOPPER]);

    cache.forget(SHOPPER, 4).await.unwrap();
    assert_eq!(read().await.unwrap().json, "5");
    cache.forget(SHOPPER, 5).await.unwrap();
    assert_eq!(read().await, None);
    assert_eq!(unsaved().await, []);
    cache.saved(&[(SHOPPER, 5)]).await.unwrap();
    assert_eq!(read().await, None);
}

async fn check_rows(rows: &dyn CartRows) {
    let record = |version: i64, home: Option<&str>| -> CartRecord {
        let away = home.map(|home| json!({"home": home, "is_seen": true}));
        let record =
            json!({"id": Uuid::nil(), "version": version, "away": away, "timestamps": {"7": 1}});
        serde_json::from_value(record).unwrap()
    };
    let save = async |base, record| {
        let save = Save {
            shopper: SHOPPER,
            base,
            record,
        };
        rows.save(&[save]).await.remove(0).unwrap()
    };
    let age = async |region: &str| {
        rows.failover_age_ms(&region.parse().unwrap())
            .await
            .unwrap()
    };
    assert_eq!(rows.read(SHOPPER).await.unwrap(), None);
    assert!(!save(1, record(2, None)).await);
    assert!(save(0, record(2, None)).await);
    assert!(!save(0, record(3, None)).await);
    assert_eq!(age("us").await, None);
    for version in [3, 4] {
        assert!(save(version - 1, record(version, Some("us"))).await);
    }
    assert!(!save(3, record(5, None)).await);
    assert!(age("us").await.is_some_and(|age| age >= 0));
    assert_eq!(age("eu").await, None);

    let stranger = ShopperId::new(Uuid::from_u128(2));
    let found = rows.read_all(&[stranger, SHOPPER]).await;
    let found: Vec<_> = found.into_iter().map(Result::unwrap).collect();
    assert_eq!(found, [None, Some(record(4, Some("us")))]);
    let units = rows.ordered_units(&[OrderId::new(Uuid::nil())]).await;
    assert!(units.unwrap().is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_simulated_stores_keep_the_contract() {
    let redis = process().connect(Store::Redis(Region::Home), &Arc::default());
    check_cache(&RedisClient::new(redis)).await;
    let postgres = process()
        .connect::<crate::postgres::Tables>(Store::Postgres(Region::Home), &Arc::default());
    check_rows(&postgres).await;
}

#[tokio::test]
async fn redis_keeps_the_contract() {
    let folder = tempfile::tempdir().unwrap();
    local_servers::ensure_installed(|text| eprintln!("{text}")).unwrap();
    let server = test_support::TestRedis::start(folder.path());
    let redis = storefront_service::connect_redis(&server.url(), Duration::from_secs(60));
    check_cache(&RedisScripts(redis.unwrap())).await;
}

const MAX_CONCURRENCY: u128 = 6;

async fn postgresql(name: &'static str) -> (CartTable, PgConnection) {
    let url = test_support::database(name).await;
    let mut connection = PgConnection::connect(&url).await.unwrap();
    let migrations = sqlx::migrate!("../../orders/migrations");
    migrations.run(&mut connection).await.unwrap();
    let sql = Connections::new(url.parse().unwrap(), Session::new([]));
    // A handshake on a busy machine would use up the timeout of the first statement.
    let mut opened = Vec::new();
    for _ in 0..MAX_CONCURRENCY {
        opened.push(sql.acquire().await.unwrap());
    }
    drop(opened);
    (CartTable::new(sql), connection)
}

#[tokio::test]
async fn postgresql_keeps_the_contract() {
    check_rows(&postgresql("cart_contract").await.0).await;
}

/// Each note locks the region's row until the standby has it, so the others would form a queue.
#[tokio::test]
async fn concurrent_carts_share_one_note_of_their_failover() {
    let (rows, mut connection) = postgresql("cart_failover").await;
    let slow_commit = "create table note (second timestamptz);
        create function slow() returns trigger language plpgsql as $$ begin
            insert into note values (date_trunc('second', new.at));
            perform pg_sleep(0.1);
            return new;
        end $$;
        create trigger slow after insert or update on cart_failover for each row execute function slow()";
    connection.execute(slow_commit).await.unwrap();
    let save = async |shopper| {
        let away = json!({"home": "us", "is_seen": true});
        let record = json!({"id": Uuid::nil(), "version": 2, "away": away});
        let save = Save {
            shopper: ShopperId::new(Uuid::from_u128(shopper)),
            base: 0,
            record: serde_json::from_value(record).unwrap(),
        };
        assert!(rows.save(&[save]).await.remove(0).unwrap());
    };
    join_all((0..MAX_CONCURRENCY).map(save)).await;
    let most = "select max(notes) from (select count(*) notes from note group by second) seconds";
    let most: i64 = sqlx::query_scalar(most)
        .fetch_one(&mut connection)
        .await
        .unwrap();
    // A statement that is descheduled for a whole commit writes a second one.
    assert!((1..=2).contains(&most), "{most} notes in one second");
}
