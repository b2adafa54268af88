//! An audit of a real inventory and a real PostgreSQL while orders arrive.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use audit::{Difference, conservation};
use clap::Parser;
use indicatif::ProgressBar;
use inventory_api::{
    BatchRequest, CommandRequest, InventoryClient, LineRequest, OutcomeCode, PurchaseRequest,
    ReceiveRequest,
};
use inventory_raft::RaftListener;
use sqlx::{Connection, PgConnection};
use storefront_types::{CallContext, CommandId, Quantity, ReservationId, Sku};
use test_support::eventually;
use test_support::{database, free_address, single_node};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::money::migrate;

/// More than the audit lists one by one.
const ORDERS: u32 = 10_500;
const BATCH: usize = 1_000;

const ARCHIVED: &str = "insert into archived_units values ('OLD', 2)";

/// True if another session waits for the lock on the items.
const IS_WAITING: &str =
    "select exists (select from pg_locks where relation = 'order_item'::regclass and not granted
    and database = (select oid from pg_database where datname = current_database()))";

const RECORD: &str = r#"
    with placed as (
        insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at)
        select id, gen_random_uuid(), 100, 'EUR', '{}', '{"quote": {"to_pay": 100}}', now() from unnest($1::uuid[]) as wanted (id)
        returning id)
    insert into order_item (order_id, position, sku, title, quantity, unit_amount) select id, 1, 'CUP', 'Cup', 1, 100 from placed"#;

pub(crate) async fn start_inventory(data: &Path, stop: &CancellationToken) -> InventoryClient {
    start_with_clock(data, None, stop).await
}

async fn start_with_clock(
    data: &Path,
    offset_file: Option<PathBuf>,
    stop: &CancellationToken,
) -> InventoryClient {
    let [client, raft] = [(); 2].map(|()| free_address());
    let line = single_node("test", data, client, raft);
    let mut config = inventory_raft::Config::parse_from(line);
    config.clock_offset_file = offset_file;
    let listeners = config.listen.bind().await.unwrap();
    let raft = RaftListener::bind(&config).await.unwrap();
    let stop = stop.clone();
    tokio::spawn(async move {
        inventory_raft::run(config, listeners, raft, stop)
            .await
            .unwrap()
    });
    let inventory = InventoryClient::new(vec![client.to_string()]);
    eventually("a leader", async || {
        inventory.cluster(&context()).await.ok()?.leader
    })
    .await;
    inventory
}

pub(crate) fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

/// The inventory accepts this many orders of one cup each.
async fn sell(inventory: &InventoryClient, orders: u32) -> Vec<Uuid> {
    let sku = Sku::parse("CUP").unwrap();
    let quantity = Quantity::new(orders).unwrap();
    let received = ReceiveRequest {
        id: CommandId::new(Uuid::now_v7()),
        sku: sku.clone(),
        location: "eu-1".parse().unwrap(),
        quantity,
    };
    inventory.receive(&context(), &received).await.unwrap();
    let ids: Vec<Uuid> = (0..orders).map(|_| Uuid::now_v7()).collect();
    let purchase = |id: &Uuid| {
        let line = LineRequest {
            sku: sku.clone(),
            quantity: Quantity::new(1).unwrap(),
            locations: Vec::new(),
            may_split: true,
        };
        CommandRequest::Purchase(PurchaseRequest {
            id: ReservationId::new(*id),
            lines: vec![line],
            memo: None,
        })
    };
    for ids in ids.chunks(BATCH) {
        let batch = BatchRequest {
            commands: ids.iter().map(purchase).collect(),
        };
        let outcomes = inventory.batch(&context(), &batch).await.unwrap();
        assert!(
            outcomes
                .iter()
                .all(|outcome| outcome.outcome == OutcomeCode::Ok)
        );
    }
    ids
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_that_are_recorded_during_an_audit_are_no_differences() {
    let folder = tempfile::tempdir().unwrap();
    let stop = CancellationToken::new();
    let _stop = stop.clone().drop_guard();
    let inventory = start_inventory(&folder.path().join("node"), &stop).await;
    let url = database("audit").await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    migrate(&mut sql).await;
    sqlx::raw_sql(ARCHIVED).execute(&mut sql).await.unwrap();
    let ids = sell(&inventory, ORDERS).await;

    // This lock stops the audit after its snapshot of PostgreSQL, until every order but one is
    // recorded.
    let mut recording = sql.begin().await.unwrap();
    sqlx::raw_sql("lock table order_item")
        .execute(&mut *recording)
        .await
        .unwrap();
    let reading = tokio::spawn(async move {
        audit::read_stores(inventory, &url, Duration::ZERO, &ProgressBar::hidden()).await
    });
    eventually("the audit to read the items", async || {
        let is_waiting: bool = sqlx::query_scalar(IS_WAITING)
            .fetch_one(&mut *recording)
            .await
            .unwrap();
        is_waiting.then_some(())
    })
    .await;
    let (lost, recorded) = ids.split_last().unwrap();
    sqlx::query(RECORD)
        .bind(recorded)
        .execute(&mut *recording)
        .await
        .unwrap();
    recording.commit().await.unwrap();

    let totals = reading.await.unwrap().unwrap();
    let differences = conservation(&totals);
    let [
        Difference::OrderNotRecorded { order, .. },
        Difference::UnknownSku { sku, ordered: 2 },
    ] = &differences[..]
    else {
        panic!("{differences:?}")
    };
    assert_eq!(order, lost, "archived orders count too");
    assert_eq!(sku.as_str(), "OLD", "archived orders count too");
    assert_eq!(totals.more, 0);
    assert_eq!(totals.reservations, u64::from(ORDERS));
    assert_eq!(totals.ordered["CUP"], u64::from(ORDERS) - 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unrecorded_order_is_found_although_its_stamp_is_in_the_future() {
    let folder = tempfile::tempdir().unwrap();
    let stop = CancellationToken::new();
    let _stop = stop.clone().drop_guard();
    let clock = folder.path().join("clock");
    std::fs::write(&clock, "1200000").unwrap();
    let inventory = start_with_clock(&folder.path().join("node"), Some(clock.clone()), &stop).await;
    let url = database("audit").await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    migrate(&mut sql).await;
    let lost = sell(&inventory, 1).await[0];
    std::fs::write(&clock, "0").unwrap();
    let found = inventory
        .reservation(&context(), ReservationId::new(lost))
        .await;
    let stamp = found.unwrap().unwrap().changes[0].at;
    assert!(stamp > time::OffsetDateTime::now_utc() + Duration::from_mins(19));

    eventually("the finding", async || {
        let grace = Duration::from_millis(500);
        let progress = ProgressBar::hidden();
        let totals = audit::read_stores(inventory.clone(), &url, grace, &progress).await;
        let is_lost = |found: &_| matches!(found, Difference::OrderNotRecorded { order, .. } if *order == lost);
        totals.unwrap().differences.into_iter().find(is_lost)
    })
    .await;
}

#[tokio::test]
async fn a_database_without_the_tables_is_refused() {
    let url = database("unmigrated").await;
    let inventory = InventoryClient::new(vec![free_address().to_string()]);
    let progress = ProgressBar::hidden();
    let read = audit::read_stores(inventory, &url, Duration::ZERO, &progress);
    let error = read.await.unwrap_err().to_string();
    assert!(error.contains("upgrade the shop first"), "{error}");
}
