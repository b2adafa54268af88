//! Counts the units that shoppers hold without paying, so that nobody can hold a whole product again
//! and again.
//!
//! The region's Redis counts for each session, and for each network that several sessions share.
//! Orders of a few units are always accepted, and so is one large order. More unpaid orders together
//! may hold only a share of a product. Whoever let some orders of a product end unpaid is limited to
//! this share from the first order on.
//!
//! Without Redis, nothing is counted, because sales are more important.

use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
    time::Duration,
};

use futures_util::{StreamExt, stream};
use inventory_api::Consistency;
use redis::Script;
use storefront_types::{CallContext, OrderId, ShopperId, Sku};
use time::OffsetDateTime;

use super::{Carts, Shortage, redis_store::RedisStore};
use crate::ports::Inventory;

/// Most people buy one or two units of a product.
const TYPICAL_UNITS: u32 = 2;

/// Unpaid orders that people need who try another card, or who come back later.
const TOLERATED_UNPAID_ORDERS: u32 = 3;

/// Time for which an order that ended unpaid is remembered.
const MEMORY: Duration = Duration::from_secs(24 * 60 * 60);

/// Open orders of one client and product that are added up. Redis needs 0.2 ms for them.
const MAX_COUNTED: u32 = 1_000;

/// Longest wait for the stock of a product. Without it, the product has no limit.
const STOCK_TIMEOUT: Duration = Duration::from_millis(300);

/// Parallel reads of stock.
const MAX_CONCURRENCY: usize = 8;

/// `KEYS[1]` names the entries of the order, and the others have the unpaid orders of a client and a
/// product: `CART/TAG:UNITS` with the time when the units are free again. The open entries of the same cart
/// do not count, because the order replaces them.
///
/// Arguments: `CART/TAG`, now, end, and for each product the units and the limit. Returns the places of
/// the refused products, their open units, and when enough of them will be free.
static HOLD: LazyLock<Script> = LazyLock::new(|| {
    Script::new(&format!(
        "if redis.call('exists', KEYS[1]) == 1 then return {{}} end
         local now, refused = tonumber(ARGV[2]), {{}}
         local function units_of(entry)
             if string.sub(entry, 1, 36) == string.sub(ARGV[1], 1, 36) then return 0 end
             return string.match(entry, ':(%d+)$')
         end
         for at = 2, #KEYS do
             local units, limit = tonumber(ARGV[2 * at]), tonumber(ARGV[2 * at + 1])
             redis.call('zremrangebyscore', KEYS[at], '-inf', now - {memory})
             local unpaid = redis.call('zcount', KEYS[at], '-inf', now)
             if unpaid > {TOLERATED_UNPAID_ORDERS} then redis.call('zremrangebyrank', KEYS[at], 0, unpaid - {TOLERATED_UNPAID_ORDERS} - 1) end
             local entries = redis.call('zrangebyscore', KEYS[at], '(' .. now, '+inf', 'withscores', 'limit', 0, {MAX_COUNTED})
             local open = 0
             for i = 1, #entries, 2 do open = open + units_of(entries[i]) end
             -- A small order is no attack, and a large one alone can be a good customer.
             local is_trusted = unpaid < {TOLERATED_UNPAID_ORDERS} and (open == 0 or units <= {TYPICAL_UNITS})
             if not is_trusted and open + units > limit then
                 local left, free_at = open, 0
                 for i = 1, #entries, 2 do
                     if left + units <= limit then break end
                     left = left - units_of(entries[i])
                     free_at = tonumber(entries[i + 1])
                 end
                 if left + units > limit then free_at = 0 end
                 table.insert(refused, {{at - 2, open, free_at}})
             end
         end
         if #refused > 0 then return refused end
         for at = 2, #KEYS do
             local entry = ARGV[1] .. ':' .. ARGV[2 * at]
             redis.call('zadd', KEYS[at], ARGV[3], entry)
             redis.call('pexpireat', KEYS[at], tonumber(ARGV[3]) + {memory})
             redis.call('hset', KEYS[1], KEYS[at], entry)
         end
         redis.call('pexpireat', KEYS[1], ARGV[3])
         return refused",
        memory = MEMORY.as_millis(),
    ))
});

/// Ends the count of an order, unless it can go on under `KEYS[2]`.
static FREE: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        "if KEYS[2] and redis.call('exists', KEYS[1]) == 1 and redis.call('renamenx', KEYS[1], KEYS[2]) == 1 then return 0 end
         local entries = redis.call('hgetall', KEYS[1])
         for i = 1, #entries, 2 do redis.call('zrem', entries[i], entries[i + 1]) end
         return redis.call('del', KEYS[1])",
    )
});

/// The share of a product, in percent, that the unpaid orders of one client may hold together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HoldShares {
    pub session: u8,
    pub network: u8,
}

/// Unpaid orders hold too many units of these products.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TooMuchHeld {
    /// `available` are the units that the shopper can order now.
    pub lines: Vec<Shortage>,
    /// When enough units are free again, if nobody pays for them. `None` if the order itself is too
    /// large.
    pub(crate) free_at: Option<OffsetDateTime>,
    /// The orders are from the shopper's network, and perhaps not from the shopper.
    pub(crate) is_network: bool,
}

/// Who wants to hold units.
#[derive(Clone, Debug)]
pub struct Holder {
    pub shopper: ShopperId,
    pub cart: OrderId,
    /// A pseudonym of the network address, if the edge sent one.
    pub network: Option<Arc<str>>,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Holds {
    redis: RedisStore,
    inventory: Arc<dyn Inventory>,
    shares: HoldShares,
}

/// The unpaid orders of one client and one product.
struct Count<'a> {
    key: String,
    percent: u8,
    is_network: bool,
    sku: &'a Sku,
    units: u32,
    /// Unknown until it matters.
    limit: Option<u64>,
}

struct Refused {
    place: usize,
    open: u64,
    free_at_ms: i64,
}

fn entries_of(order: OrderId) -> String {
    format!("held-by:{order}")
}

impl Holds {
    /// Counts in the Redis of the carts.
    pub fn new(carts: &Carts, inventory: Arc<dyn Inventory>, shares: HoldShares) -> Self {
        Self {
            redis: carts.redis.clone(),
            inventory,
            shares,
        }
    }

    /// Counts the units of an order that is not paid yet, or refuses them. Counts an order once.
    pub async fn hold(
        &self,
        context: &CallContext,
        holder: &Holder,
        order: OrderId,
        units: &[(Sku, u32)],
        time: Duration,
    ) -> Result<(), TooMuchHeld> {
        let mut counts = self.counts(holder, units);
        loop {
            let Some(refused) = self.try_hold(holder.cart, order, &counts, time).await else {
                return Ok(());
            };
            let unknown: Vec<&Refused> = refused
                .iter()
                .filter(|refused| counts[refused.place].limit.is_none())
                .collect();
            if unknown.is_empty() {
                return if refused.is_empty() {
                    Ok(())
                } else {
                    Err(too_much(&counts, &refused))
                };
            }
            let limits = self.limits(context, &counts, &unknown).await;
            for (place, limit) in limits {
                counts[place].limit = Some(limit);
            }
        }
    }

    fn counts<'a>(&self, holder: &Holder, units: &'a [(Sku, u32)]) -> Vec<Count<'a>> {
        let session = (holder.shopper.to_string(), self.shares.session, false);
        let network = holder
            .network
            .as_ref()
            .map(|network| (format!("network:{network}"), self.shares.network, true));
        let clients = std::iter::once(session).chain(network);
        let counts = clients.flat_map(|(client, percent, is_network)| {
            units.iter().map(move |(sku, units)| Count {
                key: format!("held:{client}:{sku}"),
                percent,
                is_network,
                sku,
                units: *units,
                limit: (percent >= 100).then_some(u64::MAX),
            })
        });
        counts.collect()
    }

    /// Returns the refused counts. `None` if Redis does not answer.
    async fn try_hold(
        &self,
        cart: OrderId,
        order: OrderId,
        counts: &[Count<'_>],
        time: Duration,
    ) -> Option<Vec<Refused>> {
        let now = OffsetDateTime::now_utc();
        let ms = |at: OffsetDateTime| at.unix_timestamp_nanos() / 1_000_000;
        let mut script = HOLD.key(entries_of(order));
        // Each hold that ends unpaid keeps an entry of its own.
        let tag = order.uuid().as_fields().0 ^ now.nanosecond();
        script
            .arg(format!("{cart}/{tag:x}"))
            .arg(ms(now).to_string());
        script.arg(ms(now + time).to_string());
        for count in counts {
            // Lua has 53 bits for whole numbers.
            let limit = count.limit.unwrap_or(0).min(1 << 53);
            script.key(&count.key).arg(count.units).arg(limit);
        }
        let refused: Vec<(usize, u64, i64)> = self.redis.run(&script).await.ok()?;
        let refused = refused
            .into_iter()
            .map(|(place, open, free_at_ms)| Refused {
                place,
                open,
                free_at_ms,
            });
        Some(refused.collect())
    }

    /// The units that each client may hold: a share of those that others leave. The nearest node of
    /// the inventory knows them.
    async fn limits(
        &self,
        context: &CallContext,
        counts: &[Count<'_>],
        refused: &[&Refused],
    ) -> BTreeMap<usize, u64> {
        let limit = |refused: &&Refused| {
            let inventory = &self.inventory;
            let Refused { place, open, .. } = **refused;
            let Count { sku, percent, .. } = &counts[place];
            async move {
                let stock = inventory
                    .stock(context, sku, Consistency::Local, STOCK_TIMEOUT)
                    .await;
                let limit = match stock {
                    Ok(Some(stock)) => {
                        // The node may not know the latest open units yet.
                        let backorder_limit = stock.in_advance.map_or(0, |of| of.units);
                        let most = stock.on_hand() + backorder_limit;
                        let reachable = (stock.available() + open).min(most);
                        reachable * u64::from(*percent) / 100
                    }
                    // The inventory itself refuses what it does not have.
                    Ok(None) | Err(_) => u64::MAX,
                };
                (place, limit.max(1))
            }
        };
        stream::iter(refused.iter().map(limit))
            .buffer_unordered(MAX_CONCURRENCY)
            .collect()
            .await
    }

    /// Goes on with a count under the id of its order, unless that has one.
    pub(crate) async fn rename(&self, counted: OrderId, order: OrderId) {
        let mut script = FREE.key(entries_of(counted));
        let _: Result<i64, _> = self.redis.run(script.key(entries_of(order))).await;
    }

    /// Ends the count of an order that was paid, cancelled or refused.
    pub async fn free(&self, order: OrderId) {
        let _: Result<i64, _> = self.redis.run(&FREE.key(entries_of(order))).await;
    }
}

fn too_much(counts: &[Count<'_>], refused: &[Refused]) -> TooMuchHeld {
    let line = |refused: &Refused| {
        let Count {
            sku, units, limit, ..
        } = &counts[refused.place];
        Shortage {
            sku: (*sku).clone(),
            requested: u64::from(*units),
            available: limit.unwrap_or_default().saturating_sub(refused.open),
        }
    };
    let mut lines: BTreeMap<Sku, Shortage> = BTreeMap::new();
    for line in refused.iter().map(line) {
        let known = lines.entry(line.sku.clone()).or_insert(line.clone());
        known.available = known.available.min(line.available);
    }
    let last = refused.iter().map(|refused| refused.free_at_ms).max();
    TooMuchHeld {
        lines: lines.into_values().collect(),
        free_at: last.filter(|ms| *ms > 0).and_then(|ms| {
            OffsetDateTime::from_unix_timestamp_nanos(i128::from(ms) * 1_000_000).ok()
        }),
        is_network: refused
            .iter()
            .all(|refused| counts[refused.place].is_network),
    }
}
