//! After the run, looks up every id and every order in both stores, and appends the results to the
//! histories.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::Context;
use deploy_api::Topology;
use futures_util::{StreamExt, TryStreamExt, stream};
use guarantees::{Units, confirmed::Terms};
use inventory_api::{
    ChangeKind, InventoryClient, MAX_BATCH_COMMANDS, Reservation, ReservationState,
};
use sqlx::{Connection, PgConnection};
use storefront_types::{
    COUPON_PREFIX, CallContext, GIFT_CARD_PREFIX, MAX_PAGE_LIMIT, ReservationId, Sku,
};
use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    Meter,
    client_pool::{ClientPool, Request, Response},
    inventory_task::read,
    log_clock::Readings,
};
use crate::history::{FinalState, Found, Level, Line, Op, Operation, Out, ShopLine, Writer};

/// Concurrent lookups. They share the leader's round trip to its quorum.
const MAX_CONCURRENCY: usize = 64;

/// Time limit for open reservations to expire, and for the reconciler to record orders. It runs
/// every second.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(200);

/// Limit for the movements of one SKU.
const MAX_MOVEMENTS: u64 = 100_000;

fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

async fn found(client: &InventoryClient, id: Uuid) -> anyhow::Result<Option<Reservation>> {
    client
        .reservation(&context(), ReservationId::new(id))
        .await
        .context("cannot reach the inventory")
}

/// Polls until the hold has ended, or until the time is over.
async fn ended(
    client: &InventoryClient,
    id: Uuid,
    until: Instant,
) -> anyhow::Result<Option<Reservation>> {
    loop {
        let found = found(client, id).await?;
        if found
            .as_ref()
            .is_none_or(|found| found.state != ReservationState::Reserved)
            || Instant::now() > until
        {
            return Ok(found);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Records a `status` for each id in the history, and a final read of each SKU.
pub(super) async fn inventory(
    pool: &ClientPool,
    meter: &Meter,
    history: &[Operation],
) -> anyhow::Result<()> {
    let named = history
        .iter()
        .filter(|line| matches!(line.op, Op::Reserve | Op::Purchase));
    let ids: BTreeSet<(String, Uuid)> = named
        .filter_map(|line| Some((line.sku.clone(), line.id.parse().ok()?)))
        .collect();
    let until = Instant::now() + SETTLES_WITHIN;
    let sold: Vec<Option<ReservationId>> = stream::iter(ids)
        .map(|(sku, id)| async move {
            let call = meter.now();
            let found = ended(&pool.client, id, until).await?;
            let sku = Sku::parse(&sku)?;
            let qty = found
                .as_ref()
                .and_then(|found| found.lines.iter().find(|line| line.sku == sku))
                .map_or(0, |line| line.quantity);
            let response = status(&sku, qty, found.as_ref());
            let request = Request {
                client: 0,
                op: Op::Status,
                sku: &sku,
                id: id.to_string(),
                qty,
            };
            pool.record(meter, request, call, response).await;
            anyhow::Ok(
                found
                    .filter(|found| found.state == ReservationState::Confirmed)
                    .map(|found| found.id),
            )
        })
        .buffer_unordered(MAX_CONCURRENCY)
        .try_collect()
        .await?;
    for sku in &pool.skus {
        let call = meter.now();
        let response = read(&pool.client, sku).await;
        pool.record(
            meter,
            Request {
                client: 0,
                op: Op::Read,
                sku,
                id: String::new(),
                qty: 0,
            },
            call,
            response,
        )
        .await;
    }
    // Only the run knows these sales. After the acknowledgement, the inventory can forget them.
    let sold: Vec<ReservationId> = sold.into_iter().flatten().collect();
    for ids in sold.chunks(MAX_BATCH_COMMANDS) {
        pool.client
            .acknowledge(&context(), ids.to_vec())
            .await
            .context("the inventory refuses acknowledgements")?;
    }
    Ok(())
}

fn status(sku: &Sku, qty: u64, found: Option<&Reservation>) -> Response {
    let Some(found) = found else {
        return Response {
            out: Out::NotFound,
            value: None,
            ver: None,
        };
    };
    let moved = |kind| !matches!(kind, ChangeKind::Extended | ChangeKind::Acknowledged);
    let last = found
        .changes
        .iter()
        .rev()
        .find(|change| moved(change.change));
    let ver = last.and_then(|change| change.versions.get(sku)).copied();
    match found.state {
        ReservationState::Reserved => Response {
            out: Out::Ok,
            value: None,
            ver,
        },
        ReservationState::Confirmed | ReservationState::Acknowledged => Response {
            out: Out::Ok,
            value: Some(qty),
            ver,
        },
        ReservationState::Released => Response {
            out: Out::Ok,
            value: Some(0),
            ver,
        },
        ReservationState::Expired => Response {
            out: Out::Expired,
            value: Some(0),
            ver,
        },
    }
}

/// An order in PostgreSQL.
struct Recorded {
    key: Option<String>,
    /// Microseconds since 1970.
    at_us: i64,
    terms: Terms,
}

/// Records all orders of the shoppers as both stores have them, and the movements of all SKUs that
/// shoppers looked at.
pub(super) async fn shop(
    topology: &Topology,
    client: &InventoryClient,
    lines: &[ShopLine],
    began_at: OffsetDateTime,
    readings: &Readings,
    writer: &Writer<ShopLine>,
) -> anyhow::Result<()> {
    let mut orders = BTreeSet::new();
    let mut keys = BTreeSet::new();
    let mut contacts = BTreeSet::new();
    let mut skus = BTreeSet::new();
    for line in lines {
        match line {
            ShopLine::Checkout(checkout) => {
                orders.extend(checkout.order);
                keys.insert(checkout.key.clone());
                let form = checkout
                    .confirmed
                    .iter()
                    .filter(|confirmed| confirmed.by_form);
                contacts.extend(form.map(|confirmed| confirmed.terms.contact.clone()));
            }
            ShopLine::Look(look) => {
                skus.insert(look.sku.clone());
            }
            ShopLine::Found(_) | ShopLine::Level(_) | ShopLine::Request(_) => {}
        }
    }
    let recorded = recorded(topology, &orders, keys, contacts).await?;
    // If a response was lost, only PostgreSQL knows the order.
    orders.extend(recorded.keys().copied());
    let found: Vec<Found> = stream::iter(&orders)
        .map(|order| async {
            let reservation = found(client, *order).await?;
            anyhow::Ok(of_order(*order, reservation, recorded.get(order), began_at))
        })
        .buffer_unordered(MAX_CONCURRENCY)
        .try_collect()
        .await?;
    for found in found {
        writer.write(ShopLine::Found(found)).await;
    }
    stream::iter(skus)
        .map(|sku| async move { levels(client, &Sku::parse(&sku)?, began_at, readings, writer).await })
        .buffer_unordered(MAX_CONCURRENCY)
        .try_collect()
        .await
}

fn of_order(
    order: Uuid,
    reservation: Option<Reservation>,
    recorded: Option<&Recorded>,
    began_at: OffsetDateTime,
) -> Found {
    let inventory = match reservation.as_ref().map(|found| found.state) {
        None => FinalState::Never,
        Some(ReservationState::Reserved) => FinalState::Held,
        Some(ReservationState::Confirmed | ReservationState::Acknowledged) => FinalState::Sold,
        Some(ReservationState::Released) => FinalState::Released,
        Some(ReservationState::Expired) => FinalState::Expired,
    };
    let lines = reservation.map(|found| found.lines).unwrap_or_default();
    let mut reserved: Vec<Line> = lines
        .into_iter()
        .filter(|line| is_goods(line.sku.as_str()))
        .map(|line| Line {
            sku: line.sku.to_string(),
            qty: line.quantity,
        })
        .collect();
    reserved.sort();
    let since_began = |at_us: i64| {
        u64::try_from(i128::from(at_us) * 1_000 - began_at.unix_timestamp_nanos())
            .unwrap_or_default()
    };
    Found {
        order,
        inventory,
        reserved,
        recorded: recorded
            .map(|recorded| Line::all_of(&recorded.terms.lines))
            .unwrap_or_default(),
        recorded_at: recorded.map(|recorded| since_began(recorded.at_us)),
        key: recorded.and_then(|recorded| recorded.key.clone()),
        terms: recorded.map(|recorded| recorded.terms.clone()),
    }
}

/// The texts are written like those of a shopper's `Confirmation`.
const RECORDED: &str = "
    select id, idempotency_key, (extract(epoch from recorded_at) * 1000000)::bigint, total_amount,
        concat_ws(', ', delivery_address ->> 'name', delivery_address ->> 'line1', delivery_address ->> 'line2',
            nullif(delivery_address ->> 'postal_code', ''), delivery_address ->> 'city', delivery_address ->> 'region',
            delivery_address ->> 'country'),
        coalesce(contact ->> 'email', contact ->> 'phone_number', ''),
        concat_ws(' ', price #>> '{quote,shipping,method}',
            (select string_agg((part ->> 'seller') || ':' || (part #>> '{shipping,method}'), ' ')
             from jsonb_array_elements(price #> '{quote,parts}') part)),
        array(select sku from order_item where order_id = id order by position),
        array(select quantity from order_item where order_id = id order by position)
    from shop_order
    where id = any($1) or idempotency_key = any($2) or contact ->> 'email' = any($3)";

type Row = (
    Uuid,
    Option<String>,
    i64,
    i64,
    String,
    String,
    String,
    Vec<String>,
    Vec<i64>,
);

/// Cancellations and refunds whose units or money are still on their way.
const UNSETTLED: &str = "
    select exists (select from order_effect
                   where order_id = any($1) and kind in ('restock', 'refund') and done_at is null)";

/// Both stores also count the uses of coupons and the money of gift cards as units.
fn is_goods(sku: &str) -> bool {
    !sku.starts_with(COUPON_PREFIX) && !sku.starts_with(GIFT_CARD_PREFIX)
}

fn read_order(row: Row) -> anyhow::Result<(Uuid, Recorded)> {
    let (id, key, at_us, total, address, contact, shipping, skus, quantities) = row;
    let mut lines = Units::new();
    for (sku, quantity) in skus.into_iter().zip(quantities) {
        if is_goods(&sku) {
            *lines.entry(sku).or_default() += u64::try_from(quantity)?;
        }
    }
    let terms = Terms {
        lines,
        address,
        contact,
        shipping: Some(shipping),
        total,
    };
    Ok((id, Recorded { key, at_us, terms }))
}

/// Reads the orders with these ids, idempotency keys or contacts from PostgreSQL. Polls until all ids
/// are there and settled, or until the time is over.
async fn recorded(
    topology: &Topology,
    ids: &BTreeSet<Uuid>,
    keys: BTreeSet<String>,
    contacts: BTreeSet<String>,
) -> anyhow::Result<BTreeMap<Uuid, Recorded>> {
    let url = topology
        .databases
        .get("orders")
        .context("the topology has no database for orders")?;
    let mut sql = PgConnection::connect(url)
        .await
        .context("cannot reach PostgreSQL")?;
    let ids: Vec<Uuid> = ids.iter().copied().collect();
    let keys: Vec<String> = keys.into_iter().collect();
    let contacts: Vec<String> = contacts.into_iter().collect();
    let until = Instant::now() + SETTLES_WITHIN;
    loop {
        let rows = sqlx::query_as::<_, Row>(RECORDED)
            .bind(&ids)
            .bind(&keys)
            .bind(&contacts)
            .fetch_all(&mut sql);
        let rows = rows.await.context("cannot read the orders in PostgreSQL")?;
        let found: BTreeMap<Uuid, Recorded> =
            rows.into_iter().map(read_order).collect::<Result<_, _>>()?;
        let is_unsettled = sqlx::query_scalar(UNSETTLED).bind(&ids).fetch_one(&mut sql);
        let is_unsettled: bool = is_unsettled
            .await
            .context("cannot read the refunds in PostgreSQL")?;
        let is_complete = !is_unsettled && ids.iter().all(|id| found.contains_key(id));
        if is_complete || Instant::now() > until {
            return Ok(found);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn levels(
    client: &InventoryClient,
    sku: &Sku,
    began_at: OffsetDateTime,
    readings: &Readings,
    writer: &Writer<ShopLine>,
) -> anyhow::Result<()> {
    let since =
        |at: OffsetDateTime| u64::try_from((at - began_at).whole_nanoseconds()).unwrap_or_default();
    let mut value: i64 = 0;
    let mut cursor: Option<String> = None;
    loop {
        let page = client
            .ledger(
                &context(),
                sku,
                MAX_MOVEMENTS,
                MAX_PAGE_LIMIT,
                cursor.as_deref(),
            )
            .await;
        let page = page.with_context(|| format!("cannot read the movements of {sku}"))?;
        let page = page.with_context(|| format!("the inventory does not know {sku}"))?;
        if let Some(opening) = page.opening {
            value = opening
                .locations
                .iter()
                .map(|at| i64::try_from(at.available).unwrap_or(i64::MAX))
                .sum();
            let sku = sku.to_string();
            let ver = opening.version;
            let at = 0;
            writer
                .write(ShopLine::Level(Level {
                    sku,
                    ver,
                    at,
                    at_latest: None,
                    value: u64::try_from(value).unwrap_or_default(),
                }))
                .await;
        }
        for movement in page.items {
            value += movement
                .changes
                .iter()
                .map(|change| change.on_hand - change.reserved)
                .sum::<i64>();
            let sku = sku.to_string();
            let ver = movement.version;
            let stamp_ms = u64::try_from(movement.at.unix_timestamp_nanos() / 1_000_000)?;
            let (at, at_latest) = readings.date(stamp_ms, since(movement.at));
            writer
                .write(ShopLine::Level(Level {
                    sku,
                    ver,
                    at,
                    at_latest,
                    value: u64::try_from(value).unwrap_or_default(),
                }))
                .await;
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}
