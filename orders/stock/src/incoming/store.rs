//! Deliveries in PostgreSQL. Each change locks its delivery, and names the version that the
//! colleague has seen. So two people cannot receive the same units.

use std::collections::HashMap;

use orders_api::{IncomingDelivery, IncomingState, messages};
use orders_db::{Connections, DatabaseError, within};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection, Postgres, QueryBuilder, Row, postgres::PgRow};
use storefront_service::audit::record_change;
use storefront_types::{LocationId, Page, Quantity, Sku};
use time::Date;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::history::record_author;

/// What staff can change while a delivery is on the way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub location: String,
    pub quantity: i64,
    pub(crate) expected_on: Date,
    pub note: Option<String>,
}

/// What came. An empty object receives all units at the planned location.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = IncomingArrival)]
pub(crate) struct Arrival {
    /// The units that came, if they are fewer or more than expected.
    pub(crate) quantity: Option<Quantity>,
    pub(crate) location: Option<LocationId>,
    /// The missing units will never come. By default, they stay on the way.
    pub(crate) is_last: bool,
}

/// Why a delivery did not change.
#[derive(Debug, thiserror::Error)]
pub enum Refused {
    #[error("{}", messages::delivery_not_found())]
    NotFound,
    #[error("the delivery is no longer on the way")]
    Closed(IncomingState),
    #[error("the delivery has another version now")]
    Changed,
    #[error("the key was used for another request")]
    KeyReused,
    #[error(transparent)]
    Database(#[from] DatabaseError),
}

type Decided<T> = Result<T, Refused>;

impl Plan {
    pub(crate) fn of(delivery: &IncomingDelivery) -> Self {
        Self {
            location: delivery.location.clone(),
            quantity: delivery.quantity,
            expected_on: delivery.expected_on,
            note: delivery.note.clone(),
        }
    }
}

/// Fails unless the colleague has seen the delivery as it is, and it is still on the way.
fn check_open(delivery: &IncomingDelivery, seen: i64) -> Decided<()> {
    match delivery.state {
        IncomingState::Expected if delivery.version == seen => Ok(()),
        IncomingState::Expected => Err(Refused::Changed),
        state => Err(Refused::Closed(state)),
    }
}

/// The entry for the log of changes.
fn audit_entry(delivery: &IncomingDelivery, kind: &str) -> Value {
    json!({
        "kind": kind, "delivery": delivery.id, "location": delivery.location, "quantity": delivery.quantity,
        "expected_on": delivery.expected_on.to_string(), "reason": delivery.note,
    })
}

fn delivery(row: &PgRow) -> Result<IncomingDelivery, sqlx::Error> {
    Ok(IncomingDelivery {
        id: row.try_get("id")?,
        version: row.try_get("version")?,
        state: match row.try_get::<&str, _>("state")? {
            "expected" => IncomingState::Expected,
            "received" => IncomingState::Received,
            _ => IncomingState::Cancelled,
        },
        sku: row.try_get("sku")?,
        location: row.try_get("location")?,
        quantity: row.try_get("quantity")?,
        received: row.try_get("received")?,
        expected_on: row.try_get("expected_on")?,
        note: row.try_get("note")?,
        is_late: false,
        is_unconfirmed: row.try_get("is_unconfirmed")?,
    })
}

async fn lock(sql: &mut PgConnection, id: Uuid) -> Result<Option<IncomingDelivery>, sqlx::Error> {
    let find = sqlx::query("select * from incoming_delivery where id = $1 for update");
    let row = find.bind(id).fetch_optional(sql).await?;
    row.as_ref().map(delivery).transpose()
}

/// Stores the next version of a locked delivery, with an entry in the log of changes.
async fn save(
    sql: &mut PgConnection,
    changed: &IncomingDelivery,
    entry: &Value,
) -> Result<IncomingDelivery, sqlx::Error> {
    let update = sqlx::query(
        "update incoming_delivery set location = $2, quantity = $3, received = $4, expected_on = $5, note = $6, state = $7,
             is_unconfirmed = $8, version = version + 1
         where id = $1 returning *",
    );
    let row = update
        .bind(changed.id)
        .bind(&changed.location)
        .bind(changed.quantity)
        .bind(changed.received)
        .bind(changed.expected_on)
        .bind(&changed.note)
        .bind(changed.state.as_str())
        .bind(changed.is_unconfirmed)
        .fetch_one(&mut *sql)
        .await?;
    record_change(sql, ("stock", &changed.sku), None, Some((0, entry))).await?;
    delivery(&row)
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Deliveries {
    pub sql: Connections,
}

impl Deliveries {
    pub async fn read(&self, id: Uuid) -> Decided<IncomingDelivery> {
        let find = sqlx::query("select * from incoming_delivery where id = $1").bind(id);
        let found = within(async {
            let row = find.fetch_optional(&self.sql).await?;
            row.as_ref().map(delivery).transpose()
        });
        found.await?.ok_or(Refused::NotFound)
    }

    /// Lists deliveries by their day, the earliest first.
    pub async fn list(
        &self,
        state: IncomingState,
        sku: Option<&Sku>,
        after: Option<(Date, Uuid)>,
        limit: u32,
    ) -> Result<Page<IncomingDelivery>, DatabaseError> {
        // Dynamic SQL: each filter adds its own condition.
        let mut query =
            QueryBuilder::<Postgres>::new("select * from incoming_delivery where state = ");
        query.push_bind(state.as_str());
        if let Some(sku) = sku {
            query.push(" and sku = ").push_bind(sku.to_string());
        }
        if let Some((day, id)) = after {
            query.push(" and (expected_on, id) > (").push_bind(day);
            query.push(", ").push_bind(id).push(")");
        }
        query.push(" order by expected_on, id limit ");
        query.push_bind(i64::from(limit) + 1);
        let rows = within(async { query.build().fetch_all(&self.sql).await }).await?;
        let items = rows.iter().map(delivery).collect::<Result<_, _>>()?;
        Ok(Page::first(items, limit, |last: &IncomingDelivery| {
            format!("{}.{}", last.expected_on, last.id)
        }))
    }

    /// Returns the units on the way and their earliest day, for each of the SKUs that has some.
    pub(crate) async fn of_skus(
        &self,
        skus: &[&str],
    ) -> Result<HashMap<String, (i64, Date)>, DatabaseError> {
        let sums = sqlx::query_as::<_, (String, i64, Date)>(
            "select sku, sum(quantity)::bigint, min(expected_on) from incoming_delivery
             where sku = any($1) and state = 'expected' group by sku",
        );
        let sums = within(sums.bind(skus).fetch_all(&self.sql)).await?;
        let by_sku = |(sku, units, day)| (sku, (units, day));
        Ok(sums.into_iter().map(by_sku).collect())
    }

    /// Adds a delivery, unless the same request did so before.
    pub async fn expect(&self, id: Uuid, sku: &Sku, plan: &Plan) -> Decided<IncomingDelivery> {
        let insert = sqlx::query(
            "insert into incoming_delivery (id, sku, location, quantity, expected_on, note) values ($1, $2, $3, $4, $5, $6)
             on conflict do nothing returning *",
        );
        let insert = insert
            .bind(id)
            .bind(sku.as_str())
            .bind(&plan.location)
            .bind(plan.quantity)
            .bind(plan.expected_on)
            .bind(&plan.note);
        let added = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let Some(row) = insert.fetch_optional(&mut *transaction).await? else {
                return Ok(None);
            };
            let added = delivery(&row)?;
            let entry = audit_entry(&added, "expect");
            let object = ("stock", sku.as_str());
            record_change(&mut transaction, object, None, Some((0, &entry))).await?;
            transaction.commit().await?;
            Ok(Some(added))
        });
        if let Some(added) = added.await? {
            return Ok(added);
        }
        let known = self.read(id).await?;
        // A later version no longer says what the first request wanted.
        let is_same = known.sku == sku.as_str() && (known.version > 1 || Plan::of(&known) == *plan);
        is_same.then_some(known).ok_or(Refused::KeyReused)
    }

    /// Replaces the plan of a delivery. A repeated request changes nothing.
    pub async fn change(&self, id: Uuid, seen: i64, plan: Plan) -> Decided<IncomingDelivery> {
        let changed = |known: &IncomingDelivery| IncomingDelivery {
            location: plan.location,
            quantity: plan.quantity,
            expected_on: plan.expected_on,
            note: plan.note,
            ..known.clone()
        };
        self.replace(id, seen, "change", changed).await
    }

    /// The units that have not arrived will never come. A repeated request changes nothing.
    pub async fn cancel(&self, id: Uuid, seen: i64) -> Decided<IncomingDelivery> {
        let cancelled = |known: &IncomingDelivery| IncomingDelivery {
            state: IncomingState::Cancelled,
            ..known.clone()
        };
        self.replace(id, seen, "cancel", cancelled).await
    }

    async fn replace(
        &self,
        id: Uuid,
        seen: i64,
        kind: &str,
        change: impl FnOnce(&IncomingDelivery) -> IncomingDelivery,
    ) -> Decided<IncomingDelivery> {
        let decided = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let Some(known) = lock(&mut transaction, id).await? else {
                return Ok(Err(Refused::NotFound));
            };
            let changed = change(&known);
            if changed == known {
                return Ok(Ok(known));
            }
            if let Err(refused) = check_open(&known, seen) {
                return Ok(Err(refused));
            }
            let saved = save(&mut transaction, &changed, &audit_entry(&changed, kind)).await?;
            transaction.commit().await?;
            Ok(Ok(saved))
        });
        decided.await?
    }

    /// Notes that units arrived, unless the same request did so before. Returns the id of the
    /// command that adds them to the stock.
    pub(crate) async fn receive(
        &self,
        id: Uuid,
        seen: i64,
        key: &str,
        arrival: &Arrival,
    ) -> Decided<Uuid> {
        let decided = within(async {
            let mut sql = self.sql.acquire().await?;
            let mut transaction = sql.begin().await?;
            let Some(known) = lock(&mut transaction, id).await? else {
                return Ok(Err(Refused::NotFound));
            };
            let decided = receive(&mut transaction, &known, seen, key, arrival).await?;
            transaction.commit().await?;
            Ok(decided)
        });
        let command = decided.await??;
        orders_db::fault::after("receipt");
        Ok(command)
    }
}

async fn receive(
    sql: &mut PgConnection,
    known: &IncomingDelivery,
    seen: i64,
    key: &str,
    arrival: &Arrival,
) -> Result<Decided<Uuid>, sqlx::Error> {
    let request = json!(arrival);
    let earlier = sqlx::query_as::<_, (Uuid, Value)>(
        "select command, request from incoming_receipt where delivery_id = $1 and command_key = $2",
    );
    let earlier = earlier.bind(known.id).bind(key);
    if let Some((command, first)) = earlier.fetch_optional(&mut *sql).await? {
        let is_same = first == request;
        return Ok(is_same.then_some(command).ok_or(Refused::KeyReused));
    }
    if let Err(refused) = check_open(known, seen) {
        return Ok(Err(refused));
    }
    let units = arrival.quantity.map(|units| i64::from(units.get()));
    let units = units.unwrap_or(known.quantity);
    let settled = units.min(known.quantity);
    let location = arrival.location.as_ref();
    let location = location.map_or(known.location.as_str(), LocationId::as_str);
    // The id ends like that of the delivery, so the shop finds a receipt that PostgreSQL has lost.
    let end = u128::from(u32::MAX);
    let command = Uuid::from_u128(Uuid::now_v7().as_u128() & !end | known.id.as_u128() & end);
    let insert = sqlx::query(
        "insert into incoming_receipt (command, delivery_id, command_key, request, sku, location, units, settled)
         values ($1, $2, $3, $4, $5, $6, $7, $8)",
    );
    insert
        .bind(command)
        .bind(known.id)
        .bind(key)
        .bind(&request)
        .bind(&known.sku)
        .bind(location)
        .bind(units)
        .bind(settled)
        .execute(&mut *sql)
        .await?;
    record_author(sql, &[command], known.note.as_deref()).await?;
    let changed = IncomingDelivery {
        state: match arrival.is_last || settled == known.quantity {
            true => IncomingState::Received,
            false => IncomingState::Expected,
        },
        quantity: known.quantity - settled,
        received: known.received + units,
        is_unconfirmed: false,
        ..known.clone()
    };
    let entry = json!({
        "kind": "receive", "delivery": known.id, "location": location, "quantity": units,
        "reason": known.note, "command": command,
    });
    save(sql, &changed, &entry).await?;
    Ok(Ok(command))
}
