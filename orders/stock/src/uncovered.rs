//! The sold units that the shelves lack. Older orders get their units first, so these are the newest
//! units of a location.

use inventory_api::Stock;
use orders_db::DatabaseError;
use orders_outbox::UnitsAt;
use sqlx::AssertSqlSafe;
use storefront_types::{LocationId, OrderId, Sku};
use tokio::time::{Instant, timeout_at};
use uuid::Uuid;

use crate::{
    debts::is_untracked,
    shelf::{OPTIONAL_READ_TIMEOUT, Shelf, ShelfError, ShelfReader, Uncovered},
};

/// With fewer lacking units, lines are always counted from the newest one. That stays exact while parcels
/// leave, but reads all that lack.
const LARGE_LACK: u64 = 50_000;

/// The locations of a statement. It leaves out what was recorded since `read_at`, and the orders `$8`.
const ASKED: &str = "
    unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::boolean[], $6::boolean[], $7::timestamptz[])
        with ordinality asked (sku, location, lack, covered, is_first, is_only, read_at, nth)";

const COUNTS: &str = "sku = asked.sku and units > 0 and recorded_at < read_at and order_id not in (select unnest($8::uuid[]))";

/// The first location also has the units without one.
const IS_HERE: &str = "location = any(array[asked.location, case when is_first then '' end, case when is_only then '?' end])";

#[derive(Clone, Copy)]
pub(crate) enum Wanted {
    /// At least this many orders of each location, if it has them.
    Oldest(u16),
    Order(OrderId),
}

/// The units of a location in older orders than [`Shelf::newest`].
struct Lack {
    shelf: usize,
    location: LocationId,
    units: u64,
    covered: u64,
}

/// The ordinal of a [`Lack`], an order, its uncovered units, and all of its units.
type Line = (i64, Uuid, i64, i64);

/// Divides what a shelf lacks between its newest sales, the oldest first, and the locations of the others.
fn divided(nth: usize, shelf: &Shelf) -> (Vec<Uncovered>, Vec<Lack>) {
    let lack = |location: &LocationId| Lack {
        shelf: nth,
        location: location.clone(),
        units: shelf.lack(location).min(shelf.committed(location)),
        covered: shelf.units(location).max(0).cast_unsigned(),
    };
    let levels = shelf.stock.locations.iter();
    let mut lacks: Vec<Lack> = levels.map(|at| lack(&at.location)).collect();
    let uncovered = shelf.newest.iter().rev().filter_map(|sale| {
        let lack = lacks.iter_mut().find(|at| at.location == sale.location)?;
        let units = sale.units.min(saturated(lack.units));
        lack.units -= u64::from(units);
        (units > 0).then(|| Uncovered {
            order: sale.order,
            location: sale.location.clone(),
            units,
            committed: sale.units,
        })
    });
    let mut uncovered: Vec<Uncovered> = uncovered.collect();
    uncovered.reverse();
    lacks.retain(|lack| lack.units > 0);
    (uncovered, lacks)
}

/// Whether few of a large pre-order's units have arrived.
fn is_oldest_nearer(shelf: &Shelf) -> bool {
    let lacks = divided(0, shelf).1;
    let units: u64 = lacks.iter().map(|lack| lack.units).sum();
    units > LARGE_LACK && units > lacks.iter().map(|lack| lack.covered).sum()
}

fn saturated(units: impl TryInto<u32>) -> u32 {
    units.try_into().unwrap_or(u32::MAX)
}

impl ShelfReader {
    /// The units of an order that the shelves lack. `None` if that is unknown now.
    pub async fn uncovered(&self, order: OrderId, skus: &[Sku]) -> Option<Vec<UnitsAt>> {
        self.try_uncovered(order, skus).await.ok()
    }

    /// Like [`Self::uncovered`], with the reason.
    pub async fn try_uncovered(
        &self,
        order: OrderId,
        skus: &[Sku],
    ) -> Result<Vec<UnitsAt>, ShelfError> {
        Box::pin(self.uncovered_if(order, skus, |_| true)).await
    }

    /// Like [`Self::uncovered`], without untracked inventory, whose units nobody ever receives.
    pub async fn awaited(&self, order: OrderId, skus: &[Sku]) -> Option<Vec<UnitsAt>> {
        Box::pin(self.uncovered_if(order, skus, |stock| !is_untracked(stock)))
            .await
            .ok()
    }

    /// Reads no order of a SKU whose shelves lack nothing.
    async fn uncovered_if(
        &self,
        order: OrderId,
        skus: &[Sku],
        counts: fn(&Stock) -> bool,
    ) -> Result<Vec<UnitsAt>, ShelfError> {
        if skus.is_empty() {
            return Ok(Vec::new());
        }
        let deadline = Instant::now() + OPTIONAL_READ_TIMEOUT;
        let balances = timeout_at(deadline, self.balances(skus)).await;
        let mut balances = balances.map_err(|_| ShelfError::SlowInventory)??;
        balances.shelves.by_sku.retain(|_, shelf| {
            let mut levels = shelf.stock.locations.iter();
            counts(&shelf.stock) && levels.any(|at| shelf.lack(&at.location) > 0)
        });
        if balances.shelves.by_sku.is_empty() {
            return Ok(Vec::new());
        }
        let read = timeout_at(deadline, async {
            let mut shelves = self.add_commitments(balances).await?;
            let all = shelves.by_sku.values_mut().collect();
            self.find_uncovered(all, Wanted::Order(order)).await?;
            Ok::<_, ShelfError>(shelves.by_sku)
        });
        let mut units = Vec::new();
        for (sku, shelf) in read.await.map_err(|_| ShelfError::SlowDatabase)?? {
            let own = shelf.uncovered.into_iter().filter(|one| one.order == order);
            units.extend(own.map(|one| UnitsAt {
                sku: sku.clone(),
                quantity: one.units,
                location: one.location,
            }));
        }
        Ok(units)
    }

    /// Fills [`Shelf::uncovered`].
    pub(crate) async fn find_uncovered(
        &self,
        shelves: Vec<&mut Shelf>,
        wanted: Wanted,
    ) -> Result<(), DatabaseError> {
        let (awaited, others) = shelves
            .into_iter()
            .partition(|shelf| is_oldest_nearer(shelf));
        self.fill(awaited, wanted, true).await?;
        self.fill(others, wanted, false).await
    }

    async fn fill(
        &self,
        mut shelves: Vec<&mut Shelf>,
        wanted: Wanted,
        from_oldest: bool,
    ) -> Result<(), DatabaseError> {
        let (newest, lacks): (Vec<_>, Vec<_>) = (shelves.iter().enumerate())
            .map(|(nth, shelf)| divided(nth, shelf))
            .unzip();
        let lacks: Vec<Lack> = lacks.into_iter().flatten().collect();
        let mut listed = vec![0_u32; lacks.len()];
        for (nth, order, units, committed) in
            self.lines(&shelves, &lacks, wanted, from_oldest).await?
        {
            let nth = usize::try_from(nth - 1).unwrap_or_default();
            listed[nth] += 1;
            shelves[lacks[nth].shelf].uncovered.push(Uncovered {
                order: OrderId::new(order),
                location: lacks[nth].location.clone(),
                units: saturated(units),
                committed: saturated(committed),
            });
        }
        for (nth, (shelf, mut newest)) in shelves.into_iter().zip(newest).enumerate() {
            for (lack, lines) in lacks.iter().zip(&listed) {
                let is_cut_off =
                    matches!(wanted, Wanted::Oldest(most) if *lines == u32::from(most));
                if lack.shelf == nth && is_cut_off {
                    newest.retain(|one| one.location != lack.location);
                }
            }
            shelf.uncovered.extend(newest);
        }
        Ok(())
    }

    /// The oldest first.
    async fn lines(
        &self,
        shelves: &[&mut Shelf],
        lacks: &[Lack],
        wanted: Wanted,
        from_oldest: bool,
    ) -> Result<Vec<Line>, DatabaseError> {
        if lacks.is_empty() {
            return Ok(Vec::new());
        }
        let statement = match wanted {
            Wanted::Order(_) => of_order(),
            Wanted::Oldest(_) => oldest(from_oldest),
        };
        let asked = || lacks.iter().map(|lack| (lack, &*shelves[lack.shelf]));
        let lines = || {
            let newest = shelves.iter().flat_map(|shelf| &shelf.newest);
            // Dynamic SQL: the tests in `open_lines` run each of the three statements.
            let lines = sqlx::query_as(AssertSqlSafe(statement.clone()))
                .persistent(false)
                .bind(Vec::from_iter(
                    asked().map(|(_, shelf)| shelf.stock.sku.as_str()),
                ))
                .bind(Vec::from_iter(
                    asked().map(|(lack, _)| lack.location.as_str()),
                ))
                .bind(Vec::from_iter(
                    asked().map(|(lack, _)| lack.units.cast_signed()),
                ))
                .bind(Vec::from_iter(
                    asked().map(|(lack, _)| lack.covered.cast_signed()),
                ))
                .bind(Vec::from_iter(asked().map(|(lack, shelf)| {
                    shelf.first_location() == Some(&lack.location)
                })))
                .bind(Vec::from_iter(
                    asked().map(|(_, shelf)| !shelf.has_several_locations()),
                ))
                .bind(Vec::from_iter(asked().map(|(_, shelf)| shelf.read_at)))
                .bind(Vec::from_iter(newest.map(|sale| sale.order.uuid())));
            match wanted {
                Wanted::Order(order) => lines.bind(order.uuid()),
                Wanted::Oldest(most) => lines.bind(i64::from(most)),
            }
        };
        self.fetch_large(lines).await
    }
}

/// The statement for the order `$9`.
fn of_order() -> String {
    format!(
        "with own as materialized (select * from commitment where order_id = $9)
         select nth, $9, least(line.units, lack - newer), line.units from {ASKED},
             lateral (select placed_at, sum(units)::bigint as units from own where {COUNTS} and {IS_HERE} group by placed_at) line,
             lateral (
                 select coalesce(sum(units), 0)::bigint as newer from (
                     select units from commitment where {COUNTS} and {IS_HERE} and (placed_at, order_id) > (line.placed_at, $9)
                     limit lack) lines) later
         where newer < lack"
    )
}

/// The statement for the oldest `$9` uncovered lines of each location. It numbers the units from one end,
/// and takes those from `low` to `high`. Each part of the union comes sorted from the index.
fn oldest(from_oldest: bool) -> String {
    let (sorted, low, high, rows) = match from_oldest {
        true => (
            "placed_at, order_id",
            "covered",
            "covered + lack",
            "covered + $9",
        ),
        false => ("placed_at desc, order_id desc", "0", "lack", "lack"),
    };
    let lines = format!("select placed_at, order_id, units from commitment where {COUNTS}");
    format!(
        "select nth, order_id, least(last, {high}) - greatest(last - units, {low}), units from {ASKED}, lateral (
             select * from (
                 select *, sum(units::integer) over (order by {sorted} rows unbounded preceding) as last from (
                     ({lines} and location = asked.location order by {sorted})
                     union all ({lines} and location = '' and is_first order by {sorted})
                     union all ({lines} and location = '?' and is_only order by {sorted})) here
                 order by {sorted} limit {rows}) numbered
             where last > {low} and last - units < {high} order by placed_at, order_id limit $9) line
         order by placed_at, order_id, nth"
    )
}
