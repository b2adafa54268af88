//! What the shelves have: the inventory's balance, and the sold units that have not left.
//!
//! The committed units are those of the table `commitment`, and of the sales that are still only in the
//! inventory. The reads below are ordered so that the result holds for the version of the stock, although
//! orders are placed and shipped meanwhile.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    time::Duration,
};

use futures_util::{StreamExt, TryStreamExt};
use inventory_api::{InventoryClient, Reservation, ShelfStock, Stock};
use orders_db::{Connections, DatabaseError, within};
use orders_records::{
    RecordError,
    origins::{self, Origin},
    places,
};
use sqlx::{
    FromRow, Postgres,
    postgres::{PgArguments, PgRow},
    query::QueryAs,
    types::Json,
};
use storefront_service::{background_context, database::is_transient};
use storefront_types::{LocationId, OrderId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

/// Cancellations, deliveries and picking lists also work without the inventory, so they wait only this long.
pub(crate) const OPTIONAL_READ_TIMEOUT: Duration = Duration::from_secs(3);

/// Half a million lines take seconds while they are not in memory, or wait for a vacuum.
pub(crate) const LARGE_READ_TIMEOUT: Duration = Duration::from_secs(6);

/// The SQLSTATE of a statement timeout.
const QUERY_CANCELED: &str = "57014";

/// Requests to the inventory for the origins of orders, at the same time.
const LOOK_UPS: usize = 4;

/// The location of a row in `commitment` whose order has no origin yet.
const NO_ORIGIN: &str = "?";

/// Lines of a SKU without an origin that are left to reads. More of them are the work of a job, or need
/// none because the SKU has one location.
pub(crate) const FEW_WITHOUT_ORIGIN: i64 = 1_000;

/// With more such lines at several locations, a read waits for the job. It could not look them up in time.
const MAX_WITHOUT_ORIGIN: i64 = 20_000;

/// Orders that a read adds to `commitment` while the backfill runs.
const MAX_ADDED: i32 = 2_000;

/// Adds the open orders of some SKUs that the backfill has not reached, and returns their number.
const ADD_MISSING: &str = "
    select cardinality(orders) from (
        select array(
            select id from shop_order join order_item item on item.order_id = id
            where status = any(open_statuses()) and item.sku = any($1) and position > 0
                and not exists (select from commitment where order_id = id)
            limit $2::integer) as orders
        offset 0) missing, refresh_commitments(orders)";

/// The units of each SKU and location, without the orders `$4`. Lists the lines that were recorded since
/// `$3`, and those without an origin unless the SKU has more than `$2`.
const SUMS: &str = "
    select asked.sku, here.* from unnest($1::text[], $2::bigint[]) as asked (sku, most),
        lateral (
            select not exists (select from commitment where sku = asked.sku and location = '?' and units > 0 offset most) as are_few
            offset 0) without_origin,
        lateral (
            select location, sum(units)::bigint as units,
                jsonb_agg(jsonb_build_array(order_id, units, recorded_at >= $3) order by placed_at, order_id)
                    filter (where recorded_at >= $3 or are_few and location = '?') as listed
            from commitment where sku = asked.sku and units > 0 and order_id not in (select unnest($4::uuid[]))
            group by location) here";

#[derive(FromRow)]
struct Sum {
    sku: String,
    location: String,
    units: i64,
    /// The order, its units, and whether it may be newer than the stock.
    listed: Option<Json<Vec<(OrderId, u32, bool)>>>,
}

impl Sum {
    fn listed(&self) -> &[(OrderId, u32, bool)] {
        self.listed.as_ref().map_or(&[], |Json(lines)| lines)
    }
}

/// Why the shelves are unknown now.
#[derive(Debug, thiserror::Error)]
pub enum ShelfError {
    #[error(transparent)]
    Store(#[from] RecordError),
    #[error("the stock was not read in time")]
    SlowInventory,
    #[error("the committed units were not read in time")]
    SlowDatabase,
    #[error("the job `commitments` has not reached all open orders yet")]
    Behind,
}

impl From<DatabaseError> for ShelfError {
    fn from(error: DatabaseError) -> Self {
        Self::Store(error.into())
    }
}

impl ShelfError {
    /// Whether PostgreSQL only needs more time.
    pub fn is_slow_database(&self) -> bool {
        match self {
            Self::Store(RecordError::Inventory(_)) | Self::SlowInventory => false,
            Self::Store(RecordError::Database(DatabaseError::Sql(error))) => is_transient(error),
            Self::Store(RecordError::Database(_)) | Self::SlowDatabase | Self::Behind => true,
        }
    }
}

/// Units of an order that have not left a location.
#[derive(Clone, Debug)]
pub(crate) struct Commitment {
    pub(crate) order: OrderId,
    pub(crate) location: LocationId,
    pub(crate) units: u32,
}

/// Units of an order that a shelf lacks.
#[derive(Clone, Debug)]
pub(crate) struct Uncovered {
    pub(crate) order: OrderId,
    pub(crate) location: LocationId,
    pub(crate) units: u32,
    /// All that the order has at this location.
    pub(crate) committed: u32,
}

/// One SKU at all of its locations.
#[derive(Clone, Debug)]
pub(crate) struct Shelf {
    pub(crate) stock: Stock,
    shortfall: BTreeMap<LocationId, u64>,
    committed: BTreeMap<LocationId, u64>,
    /// The sales that PostgreSQL did not have at [`Self::read_at`], the oldest first.
    pub(crate) newest: Vec<Commitment>,
    /// PostgreSQL's time before the stock was read.
    pub(crate) read_at: OffsetDateTime,
    /// Empty until [`ShelfReader::find_uncovered`] fills it, the oldest order first.
    pub(crate) uncovered: Vec<Uncovered>,
    /// `false` while a restock is on its way, or while very many orders wait for PostgreSQL.
    pub(crate) is_settled: bool,
}

impl Shelf {
    pub(crate) fn committed(&self, location: &LocationId) -> u64 {
        self.committed.get(location).copied().unwrap_or_default()
    }

    pub(crate) fn shortfall(&self, location: &LocationId) -> u64 {
        self.shortfall.get(location).copied().unwrap_or_default()
    }

    /// The units on the shelf. Negative if more units have left than the shop knew of.
    pub(crate) fn units(&self, location: &LocationId) -> i64 {
        let level = self
            .stock
            .locations
            .iter()
            .find(|at| at.location == *location);
        let (on_hand, missing) = level.map_or((0, 0), |at| (at.on_hand, at.missing));
        let there = on_hand + self.committed(location);
        there.cast_signed() - (missing + self.shortfall(location)).cast_signed()
    }

    pub(crate) fn is_empty_at(&self, location: &LocationId) -> bool {
        let mut levels = self.stock.locations.iter();
        let has_units = levels.any(|at| at.location == *location && at.on_hand + at.reserved > 0);
        !has_units && self.committed(location) == 0
    }

    /// The units by which the shelf falls short of its committed ones, however many those are.
    pub(crate) fn lack(&self, location: &LocationId) -> u64 {
        let lack = self.committed(location).cast_signed() - self.units(location);
        lack.max(0).cast_unsigned()
    }

    /// The same with fewer units at a location, and without its list of uncovered orders.
    pub(crate) fn without(&self, location: &LocationId, units: u64) -> Self {
        let mut fewer = self.clone();
        *fewer.shortfall.entry(location.clone()).or_default() += units;
        fewer.uncovered.clear();
        fewer
    }

    /// Has the units whose location nobody knows.
    pub(crate) fn first_location(&self) -> Option<&LocationId> {
        self.stock.locations.first().map(|at| &at.location)
    }

    pub(crate) fn has_several_locations(&self) -> bool {
        self.stock.locations.len() > 1
    }

    fn add_sum(&mut self, sum: &Sum, origins: &HashMap<OrderId, Origin>) -> Result<(), ShelfError> {
        let has_origin = sum.location != NO_ORIGIN;
        let location = sum.location.parse().ok();
        let location = location.or_else(|| self.first_location().cloned());
        let unknown = Origin::default();
        let mut others = sum.units.cast_unsigned();
        for &(order, units, is_new) in sum.listed() {
            others -= u64::from(units);
            let known = location.as_ref().filter(|_| has_origin);
            let origin = origins.get(&order).unwrap_or(&unknown);
            let added = self.add_line(order, origin, known, units);
            self.newest.extend(added.into_iter().filter(|_| is_new));
        }
        if others > 0 && !has_origin && self.has_several_locations() {
            return Err(ShelfError::Behind);
        }
        if let Some(location) = location {
            *self.committed.entry(location).or_default() += others;
        }
        Ok(())
    }

    /// Ignores a sale after the version of the stock.
    fn add_line(
        &mut self,
        order: OrderId,
        origin: &Origin,
        known: Option<&LocationId>,
        units: u32,
    ) -> Vec<Commitment> {
        let sku = &self.stock.sku;
        let sold = origin.versions.get(sku);
        if sold.is_some_and(|sold| *sold > self.stock.version) {
            return Vec::new();
        }
        let places = match known {
            Some(location) => vec![(location.clone(), units)],
            None => places::remaining(
                &places::of_sku(&origin.lines, sku),
                units,
                self.first_location(),
            ),
        };
        let add = |(location, units): places::Allocation| {
            *self.committed.entry(location.clone()).or_default() += u64::from(units);
            Commitment {
                order,
                location,
                units,
            }
        };
        places.into_iter().map(add).collect()
    }
}

pub(crate) struct Shelves {
    /// Has every SKU that was asked for.
    pub(crate) by_sku: HashMap<Sku, Shelf>,
}

impl Shelves {
    fn named(&mut self, sku: &str) -> Option<&mut Shelf> {
        self.by_sku.get_mut(&Sku::parse(sku).ok()?)
    }
}

/// What the inventory knows of the shelves.
pub(crate) struct Balances {
    /// Without committed units.
    pub(crate) shelves: Shelves,
    unacknowledged: Vec<Reservation>,
    read_at: OffsetDateTime,
    is_backfilled: bool,
}

#[derive(Clone)]
pub struct ShelfReader {
    pub sql: Connections,
    pub inventory: InventoryClient,
}

impl ShelfReader {
    /// Reads up to [`inventory_api::MAX_SHELVES`] SKUs. A restock that ends during the call changes the
    /// version of its SKU afterwards, so the inventory refuses a count that relies on the result.
    pub(crate) async fn read(&self, skus: &[Sku]) -> Result<Shelves, ShelfError> {
        let balances = self.balances(skus).await?;
        self.add_commitments(balances).await
    }

    pub(crate) async fn balances(&self, skus: &[Sku]) -> Result<Balances, RecordError> {
        let now = sqlx::query_as::<_, (OffsetDateTime, bool)>(
            "select clock_timestamp(), not exists (select from commitment_backfill)",
        );
        let (read_at, is_backfilled) = within(now.fetch_one(&self.sql)).await?;
        let read = self.inventory.shelves(&background_context(), skus).await?;
        let shelf = |ShelfStock { stock, shortfall }| {
            let shelf = Shelf {
                stock,
                shortfall,
                committed: BTreeMap::new(),
                newest: Vec::new(),
                read_at,
                uncovered: Vec::new(),
                is_settled: read.unacknowledged.is_some(),
            };
            (shelf.stock.sku.clone(), shelf)
        };
        let unknown = skus.iter().map(|sku| ShelfStock {
            stock: Stock::none(sku.clone()),
            shortfall: BTreeMap::new(),
        });
        Ok(Balances {
            shelves: Shelves {
                by_sku: unknown.chain(read.items).map(shelf).collect(),
            },
            unacknowledged: read.unacknowledged.unwrap_or_default(),
            read_at,
            is_backfilled,
        })
    }

    pub(crate) async fn add_commitments(&self, balances: Balances) -> Result<Shelves, ShelfError> {
        let Balances {
            mut shelves,
            unacknowledged,
            read_at,
            is_backfilled,
        } = balances;
        let unrecorded = self.unrecorded(unacknowledged).await?;
        let most_listed = |shelf: &Shelf| match shelf.has_several_locations() {
            true => MAX_WITHOUT_ORIGIN,
            false => FEW_WITHOUT_ORIGIN,
        };
        let asked = shelves.by_sku.iter();
        let asked = asked.map(|(sku, shelf)| (sku.as_str(), most_listed(shelf)));
        let (names, most_listed): (Vec<&str>, Vec<i64>) = asked.unzip();
        if !is_backfilled {
            let add = sqlx::query_scalar::<_, i32>(ADD_MISSING).persistent(false);
            if within(add.bind(&names).bind(MAX_ADDED).fetch_one(&self.sql)).await? == MAX_ADDED {
                return Err(ShelfError::Behind);
            }
        }
        let left_out: Vec<Uuid> = unrecorded.iter().map(|sale| sale.id.uuid()).collect();
        // A move changes the stock before its order, and a cancellation afterwards.
        let mut restocking = self.restocking(&names).await?;
        let sums = self.fetch_large(|| {
            let sums = sqlx::query_as::<_, Sum>(SUMS).persistent(false);
            sums.bind(&names)
                .bind(&most_listed)
                .bind(read_at)
                .bind(&left_out)
        });
        let sums = sums.await?;
        // An operator may have emptied the table meanwhile, to rebuild it.
        let rebuilds =
            sqlx::query_scalar::<_, bool>("select exists (select from commitment_backfill)");
        if is_backfilled && within(rebuilds.fetch_one(&self.sql)).await? {
            return Err(ShelfError::Behind);
        }
        restocking.extend(self.restocking(&names).await?);
        for sku in restocking {
            if let Some(shelf) = shelves.named(&sku) {
                shelf.is_settled = false;
            }
        }
        let listed = sums.iter().flat_map(Sum::listed);
        let origins = self
            .look_up(listed.map(|(order, ..)| *order).collect())
            .await?;
        for sum in &sums {
            if let Some(shelf) = shelves.named(&sum.sku) {
                shelf.add_sum(sum, &origins)?;
            }
        }
        for sale in &unrecorded {
            let origin = Origin::of(sale);
            for line in &sale.lines {
                if let Some(shelf) = shelves.by_sku.get_mut(&line.sku) {
                    let units = u32::try_from(line.quantity).unwrap_or(u32::MAX);
                    let added = shelf.add_line(OrderId::new(sale.id.uuid()), &origin, None, units);
                    shelf.newest.extend(added);
                }
            }
        }
        Ok(shelves)
    }

    /// Runs a read of all lines of some SKUs. If it exceeds the usual timeout, it runs again with a longer
    /// one, which takes three more round trips.
    pub(crate) async fn fetch_large<'q, T>(
        &self,
        query: impl Fn() -> QueryAs<'q, Postgres, T, PgArguments>,
    ) -> Result<Vec<T>, DatabaseError>
    where
        T: Send + Unpin + for<'r> FromRow<'r, PgRow>,
    {
        match within(query().fetch_all(&self.sql)).await {
            Err(DatabaseError::Sql(sqlx::Error::Database(error)))
                if error.code().is_some_and(|code| code == QUERY_CANCELED) => {}
            result => return result,
        }
        let query = query();
        let read = async move {
            let mut transaction = self.sql.begin().await?;
            let longer = sqlx::query("select set_config('statement_timeout', $1, true)");
            let longer = longer.bind(LARGE_READ_TIMEOUT.as_millis().to_string());
            longer.execute(&mut *transaction).await?;
            let rows = query.fetch_all(&mut *transaction).await?;
            transaction.commit().await?;
            Ok::<_, DatabaseError>(rows)
        };
        let after = LARGE_READ_TIMEOUT;
        let read = tokio::time::timeout(after, Box::pin(read)).await;
        read.unwrap_or(Err(DatabaseError::NoAnswer { after }))
    }

    /// The SKUs with an unfinished restock, write-off or move.
    async fn restocking(&self, skus: &[&str]) -> Result<Vec<String>, RecordError> {
        let restocking = sqlx::query_scalar(
            "select distinct body ->> 'sku' from order_effect where done_at is null and kind = 'restock' and body ->> 'sku' = any($1)",
        );
        Ok(within(restocking.bind(skus).fetch_all(&self.sql)).await?)
    }

    /// Leaves out the sales that PostgreSQL has.
    async fn unrecorded(
        &self,
        mut sales: Vec<Reservation>,
    ) -> Result<Vec<Reservation>, RecordError> {
        if !sales.is_empty() {
            let ids: Vec<Uuid> = sales.iter().map(|sale| sale.id.uuid()).collect();
            let recorded = sqlx::query_scalar::<_, Uuid>(
                "select id from unnest($1::uuid[]) as asked (id) where (select true from shop_order where id = asked.id limit 1)",
            );
            let recorded = within(recorded.bind(ids).fetch_all(&self.sql)).await?;
            let recorded: HashSet<Uuid> = recorded.into_iter().collect();
            sales.retain(|sale| !recorded.contains(&sale.id.uuid()));
        }
        Ok(sales)
    }

    /// Also saves the origins, which gives the rows in `commitment` their locations.
    pub(crate) async fn look_up(
        &self,
        mut orders: Vec<OrderId>,
    ) -> Result<HashMap<OrderId, Origin>, RecordError> {
        orders.sort_unstable_by_key(|order| order.uuid());
        orders.dedup();
        let chunks = orders.chunks(origins::MAX_ORDERS);
        let look_ups: Vec<_> = chunks
            .map(|orders| origins::look_up(&self.sql, &self.inventory, orders))
            .collect();
        futures_util::stream::iter(look_ups)
            .buffer_unordered(LOOK_UPS)
            .try_concat()
            .await
    }
}
