//! Returns units to stock and money to shoppers after a cancellation or a return. Repeats each
//! effect until it succeeds: the inventory and the payment provider know it by its id.

use std::{
    collections::HashSet,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use inventory_api::{
    BatchRequest, CommandRequest, Consistency, CorrectRequest, Correction, InventoryClient,
    Outcome, OutcomeCode, ReceiveRequest,
};
use orders_api::RefundState;
use orders_db::{Connections, DatabaseError, within};
use orders_payments::Refund;
use orders_pricing::gift_card_of;
use sqlx::types::Json;
use storefront_service::{
    background_context,
    jobs::{Concurrency, FreeSlots, Job, Load, Queue, finish_item, run_queue, skip_failed},
};
use storefront_types::{CallContext, LocationId, OrderId, Quantity, Sku, enum_names};
use time::OffsetDateTime;
use uuid::Uuid;

use super::{
    coupon_use,
    lost_restocks::{self, Offset},
    refund::{self, RefundDue, Refunds},
    void_restocks,
};
use crate::{
    Allocation, EffectBody, Plan, Relocation, SECOND_SALE, StateStore, StockDetail,
    gift_cards::Balances, origins, places, receipt_id, spread, unpaid,
};

/// The payment provider does one kind of effect, and the inventory the other.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Kind {
    Refund,
    Restock,
}

enum_names!(Kind, Refund = "refund", Restock = "restock");

/// A refund takes two or three calls. At 400 ms each, these are 50 refunds a second.
const REFUND_SLOTS: usize = 64;

/// A restock takes a few milliseconds, or one round trip to the inventory's leader.
const RESTOCK_SLOTS: usize = 32;

/// Other instances leave a claimed effect alone for this time. If the instance dies, the effect
/// waits as long. Two instances may try a slow effect at the same time, which is harmless.
const LEASE_S: i64 = 10;

/// Longest wait between two attempts.
const MAX_WAIT_S: i64 = 300;

/// The same for refunds. A provider repeats the error of each attempt for a day, so there must be
/// few.
const MAX_REFUND_WAIT_S: i64 = 3_600;

/// Pause between two looks at a refund that the provider has accepted. Its webhook comes earlier.
const ACCEPTED_S: i64 = 6 * 3_600;

/// A plan has the time of the order's change for this long, and then the time of now. The inventory
/// accepts the receipts of a plan for 47 hours after its time.
const SAME_PLAN_TIME: Duration = Duration::from_secs(60 * 60);

#[derive(Clone)]
pub(crate) struct Effects {
    pub(crate) states: StateStore,
    pub(crate) inventory: InventoryClient,
    pub(crate) refunds: Refunds,
}

struct Claimed {
    id: Uuid,
    order: OrderId,
    version: i32,
    body: EffectBody,
    attempts: i32,
    /// The catalog has announced a kind of goods for the SKU of a restock.
    has_kind: bool,
}

/// Try again later. Operators read the text.
#[derive(Debug, thiserror::Error)]
enum NotDone {
    #[error(transparent)]
    Database(#[from] DatabaseError),
    #[error("{0}")]
    Later(String),
    #[error("the payment provider has accepted the refund, and returns the money later")]
    Accepted,
    #[error("the capture will leave this amount out")]
    AfterCapture,
    #[error("PostgreSQL has not been compared with the inventory since its start")]
    Uncompared,
    #[error("shoppers use up the payment provider's rate limit")]
    RateLimited(Duration),
}

/// An effect that needs no further attempt.
#[derive(Default)]
struct Done {
    refund: Option<RefundState>,
    /// Why the provider refused a refund.
    refusal: Option<String>,
}

impl NotDone {
    /// Nothing has failed, so operators see no error.
    fn is_usual(&self) -> bool {
        matches!(
            self,
            Self::AfterCapture | Self::Uncompared | Self::RateLimited(_)
        )
    }

    fn wait_s(&self, effect: &Claimed) -> i64 {
        let longest_s = match effect.body {
            EffectBody::Refund { .. } => MAX_REFUND_WAIT_S,
            EffectBody::Restock { .. } => MAX_WAIT_S,
        };
        match self {
            Self::Accepted => ACCEPTED_S,
            Self::AfterCapture => MAX_WAIT_S,
            Self::Uncompared | Self::RateLimited(_) => 1,
            Self::Database(_) | Self::Later(_) => {
                (1_i64 << effect.attempts.clamp(0, 20)).min(longest_s)
            }
        }
    }
}

fn later(error: impl std::fmt::Display) -> NotDone {
    NotDone::Later(error.to_string())
}

struct EffectQueue<'a> {
    effects: &'a Effects,
    /// A refund at a slow provider can outlast its lease.
    in_flight: Mutex<HashSet<Uuid>>,
}

impl EffectQueue<'_> {
    fn in_flight(&self) -> MutexGuard<'_, HashSet<Uuid>> {
        let in_flight = self.in_flight.lock();
        in_flight.unwrap_or_else(PoisonError::into_inner)
    }
}

impl Queue for EffectQueue<'_> {
    type Party = Kind;
    type Item = Claimed;
    type Outcome = ();
    type Error = DatabaseError;

    const POLL_INTERVAL: Duration = Duration::from_secs(1);

    fn concurrency(&self, kind: &Self::Party) -> Concurrency {
        Concurrency::fixed(match kind {
            Kind::Refund => REFUND_SLOTS,
            Kind::Restock => RESTOCK_SLOTS,
        })
    }

    async fn claim(
        &self,
        free: &FreeSlots<Self::Party>,
    ) -> Result<Vec<(Self::Party, Claimed)>, DatabaseError> {
        let slots = [Kind::Refund, Kind::Restock].map(|kind| (kind, free.of(self, &kind)));
        let in_flight = Vec::from_iter(self.in_flight().iter().copied());
        let claimed = claim(&self.effects.states.sql, slots, &in_flight).await?;
        let ids = claimed.iter().map(|effect| effect.id);
        self.in_flight().extend(ids);
        let with_kind = |effect: Claimed| match effect.body {
            EffectBody::Refund { .. } => (Kind::Refund, effect),
            EffectBody::Restock { .. } => (Kind::Restock, effect),
        };
        Ok(claimed.into_iter().map(with_kind).collect())
    }

    async fn process(&self, effect: Claimed) -> ((), Load) {
        let load = self.effects.attempt(&effect).await;
        self.in_flight().remove(&effect.id);
        ((), load)
    }
}

impl Effects {
    pub(crate) async fn run(self, job: Job) {
        let queue = EffectQueue {
            effects: &self,
            in_flight: Mutex::default(),
        };
        run_queue(&job, &queue, &self.states.wanted).await;
    }

    /// Stores the outcome alone, because its triggers write to the order's other rows.
    async fn attempt(&self, effect: &Claimed) -> Load {
        let sql = &self.states.sql;
        match self.bring_about(effect).await {
            Ok(result) => {
                metrics::counter!("orders_effects_total", "kind" => effect.body.kind(), "outcome" => "done").increment(1);
                skip_failed(effect.order, done(sql, effect, result).await);
            }
            Err(waits) if waits.is_usual() => {
                skip_failed(effect.order, put_off(sql, effect, &waits).await);
                if let NotDone::RateLimited(pause) = waits {
                    return Load::RateLimited(pause);
                }
            }
            Err(error) => {
                tracing::warn!(%error, order = %effect.order, kind = effect.body.kind(), "an effect of an order is tried again later");
                metrics::counter!("orders_effects_total", "kind" => effect.body.kind(), "outcome" => "later").increment(1);
                skip_failed(effect.order, put_off(sql, effect, &error).await);
                if !matches!(error, NotDone::Accepted) {
                    skip_failed::<()>(effect.order, Err(error));
                }
            }
        }
        Load::Coping
    }

    async fn bring_about(&self, effect: &Claimed) -> Result<Done, NotDone> {
        let context = background_context();
        match &effect.body {
            EffectBody::Restock {
                sku,
                quantity: 0,
                plan,
                detail,
                ..
            } => {
                self.correct(&context, effect, (sku, detail), plan.clone())
                    .await?;
                Ok(Done::default())
            }
            EffectBody::Restock {
                sku,
                plan: Some(plan),
                ..
            } => self
                .receive(&context, effect.id, sku, plan)
                .await
                .map(|()| Done::default()),
            EffectBody::Restock {
                sku,
                quantity,
                location,
                plan: None,
                detail,
            } => {
                let ids = (effect.id, effect.order);
                let offset = lost_restocks::offset(&self.states.sql, ids, (sku, *quantity));
                let Offset::Units(offset) = offset.await? else {
                    return Err(NotDone::Uncompared);
                };
                let rest = quantity.saturating_sub(offset);
                // The lost plan may have had the usual time, and so the same ids.
                let mut plan = Plan {
                    parts: Vec::new(),
                    made_at_ms: unix_ms(OffsetDateTime::now_utc()),
                };
                if rest > 0 {
                    coupon_use::keep_if_not_free(&self.states.sql, ids, (sku, rest)).await?;
                    let whole = self.plan(&context, effect, (sku, rest), location.as_ref(), detail);
                    let mut whole = whole.await?;
                    let is_plain_return = location.is_none()
                        && detail.left.is_none()
                        && effect.version != SECOND_SALE;
                    if self
                        .is_void(effect, sku, &mut whole, is_plain_return)
                        .await?
                    {
                        void_restocks::void(&self.states.sql, effect.id, &whole).await?;
                    }
                    plan = match offset {
                        0 => whole,
                        _ => Plan {
                            parts: whole.parts,
                            ..plan
                        },
                    };
                }
                let plan = keep_plan(&self.states.sql, effect.id, &plan).await?;
                orders_db::fault::after("plan");
                self.receive(&context, effect.id, sku, &plan)
                    .await
                    .map(|()| Done::default())
            }
            EffectBody::Refund {
                amount,
                is_whole,
                is_paid,
                ..
            } => {
                let due = RefundDue {
                    refund: Refund {
                        order: effect.order,
                        id: effect.id,
                        amount: *amount,
                        is_repeated: effect.attempts > 1,
                    },
                    is_whole: *is_whole,
                    is_paid: *is_paid,
                };
                match self.refunds.void_or_refund(&due).await {
                    Ok(refund::Outcome::Known(RefundState::Pending)) => Err(NotDone::Accepted),
                    Ok(refund::Outcome::Known(state)) => Ok(Done {
                        refund: Some(state),
                        refusal: None,
                    }),
                    Ok(refund::Outcome::Refused(why)) => Ok(Done {
                        refund: Some(RefundState::ByHand),
                        refusal: Some(why),
                    }),
                    Ok(refund::Outcome::AfterCapture) => Err(NotDone::AfterCapture),
                    Ok(refund::Outcome::RateLimited(pause)) => Err(NotDone::RateLimited(pause)),
                    Err(error) => Err(NotDone::Later(error)),
                }
            }
        }
    }

    /// `is_plain_return`: the units come back, and staff have named no location. They may get another one.
    async fn is_void(
        &self,
        effect: &Claimed,
        sku: &Sku,
        plan: &mut Plan,
        is_plain_return: bool,
    ) -> Result<bool, NotDone> {
        let line = (effect.order, sku);
        let has_shelf = !is_plain_return
            || void_restocks::find_shelf(&self.states.sql, &self.inventory, line, plan)
                .await
                .map_err(later)?;
        let is_former =
            effect.has_kind && void_restocks::is_of_former_kind(&self.states, line, plan).await?;
        Ok(is_former || !has_shelf)
    }

    /// Chooses the location that the command named, else the locations that gave the units, else
    /// one that has the SKU.
    async fn plan(
        &self,
        context: &CallContext,
        effect: &Claimed,
        (sku, quantity): (&Sku, u32),
        said: Option<&LocationId>,
        detail: &StockDetail,
    ) -> Result<Plan, NotDone> {
        let made_at_ms = plan_time_ms(&self.states.sql, effect).await?;
        if let Some(location) = said {
            return Ok(Plan {
                parts: vec![(location.clone(), quantity)],
                made_at_ms,
            });
        }
        let gave = self.gave(context, effect, sku, detail).await?;
        let mut others = Vec::new();
        if places::units(&gave) < quantity + detail.left.unwrap_or_default() {
            let stock = self
                .inventory
                .stock(context, sku, Consistency::Linearizable);
            let levels = stock
                .await
                .map_err(later)?
                .into_iter()
                .flat_map(|stock| stock.locations);
            others.extend(levels.map(|at| at.location));
        }
        let parts = match detail.left {
            Some(left) => Some(places::cancelled(&gave, (quantity, left), others.first())),
            None => {
                let back = came_back(&self.states.sql, effect, sku).await?;
                spread(&gave, &back, &others, quantity)
            }
        };
        let nowhere = || {
            NotDone::Later(format!(
                "no location has {sku}; receive some units of it, and the shop repeats this"
            ))
        };
        let parts = parts.filter(|parts| places::units(parts) == quantity);
        let parts = self.debts_first(context, sku, parts.ok_or_else(nowhere)?);
        Ok(Plan {
            parts: parts.await?,
            made_at_ms,
        })
    }

    /// Otherwise, the inventory would move the real units of a partly covered order to its own debt.
    async fn debts_first(
        &self,
        context: &CallContext,
        sku: &Sku,
        mut parts: Vec<Allocation>,
    ) -> Result<Vec<Allocation>, NotDone> {
        if parts.len() > 1 {
            let stock = self
                .inventory
                .stock(context, sku, Consistency::Linearizable);
            let stock = stock.await.map_err(later)?;
            let levels = stock.map(|stock| stock.locations).unwrap_or_default();
            parts.sort_by_key(|(location, _)| {
                !levels
                    .iter()
                    .any(|at| at.location == *location && at.missing > 0)
            });
        }
        Ok(parts)
    }

    /// Executes a write-off or a move. Its plan has only the time.
    async fn correct(
        &self,
        context: &CallContext,
        effect: &Claimed,
        (sku, detail): (&Sku, &StockDetail),
        plan: Option<Plan>,
    ) -> Result<(), NotDone> {
        let plan = match plan {
            Some(plan) => plan,
            None => {
                let made_at_ms = plan_time_ms(&self.states.sql, effect).await?;
                let parts = Vec::new();
                keep_plan(&self.states.sql, effect.id, &Plan { parts, made_at_ms }).await?
            }
        };
        let relocation = Relocation {
            effect: effect.id,
            sku: sku.clone(),
            gains: detail.gains.clone(),
            plan: plan.clone(),
        };
        let gains = relocation.outstanding(&self.inventory, detail.is_tentative);
        let gains = gains.await.map_err(later)?.into_iter();
        let gains = gains.map(|(at, units)| (at, Correction::By { units }));
        let mut corrections: Vec<_> = gains.collect();
        if let Some(units) = detail.written_off {
            let parts = self
                .plan(context, effect, (sku, units), None, detail)
                .await?
                .parts;
            let write_off = |(at, units): Allocation| {
                (
                    at,
                    Correction::WriteOff {
                        units: units.into(),
                    },
                )
            };
            corrections.extend(parts.into_iter().map(write_off));
        }
        // One after the other, so that a location gains units only after the other one has lost them.
        for (nth, (location, correction)) in corrections.into_iter().enumerate() {
            if matches!(correction, Correction::By { units: 0 }) {
                continue;
            }
            let id = receipt_id(effect.id, nth, &plan);
            let commands = vec![CommandRequest::Correct(CorrectRequest {
                id,
                sku: sku.clone(),
                location,
                correction,
            })];
            let outcomes = self
                .inventory
                .batch(context, &BatchRequest { commands })
                .await;
            let outcome = outcomes.map_err(later)?.pop().map(|done| done.outcome);
            if outcome != Some(OutcomeCode::Ok) {
                return Err(later(format!(
                    "the inventory refused correction {id}: {outcome:?}; see its ledger"
                )));
            }
        }
        Ok(())
    }

    /// The units of a SKU that each location gave: from the order's parcels or allocation, else
    /// from the inventory.
    async fn gave(
        &self,
        context: &CallContext,
        effect: &Claimed,
        sku: &Sku,
        detail: &StockDetail,
    ) -> Result<Vec<Allocation>, NotDone> {
        // Allocation and origin belong to the first sale.
        if effect.version != SECOND_SALE {
            let mut known = detail.allocated.clone();
            if detail.left.is_none()
                && let Some(order) = self.states.read(effect.order).await?
            {
                known = places::of_sku(&order.state.shipped_from, sku);
                if known.is_empty() {
                    known = places::of_sku(&order.state.allocated.unwrap_or_default(), sku);
                }
            }
            if known.is_empty() {
                let origin = origins::of_order(&self.states.sql, &self.inventory, effect.order);
                known = places::of_sku(&origin.await.map_err(later)?, sku);
            }
            return Ok(known);
        }
        // The second sale may have a payment too.
        let payments = &self.refunds.settlement.payments;
        payments.note_stray(time::OffsetDateTime::now_utc());
        let reservation = self
            .inventory
            .reservation(context, effect.order.into())
            .await
            .map_err(later)?;
        let lines = reservation.map(|found| found.lines).unwrap_or_default();
        let own = lines
            .into_iter()
            .filter(|line| line.sku == *sku)
            .flat_map(|line| line.allocations);
        Ok(own
            .map(|allocation| {
                (
                    allocation.location,
                    u32::try_from(allocation.quantity).unwrap_or(u32::MAX),
                )
            })
            .collect())
    }

    async fn receive(
        &self,
        context: &CallContext,
        effect: Uuid,
        sku: &Sku,
        plan: &Plan,
    ) -> Result<(), NotDone> {
        let card = gift_card_of(sku);
        let balances = Balances {
            sql: &self.states.sql,
            inventory: &self.inventory,
        };
        if let Some(card) = card {
            balances.withhold_refunds(card).await.map_err(later)?;
        }
        for (nth, (location, quantity)) in plan.parts.iter().enumerate() {
            let quantity = Quantity::new(*quantity).map_err(later)?;
            let id = receipt_id(effect, nth, plan);
            let sku = sku.clone();
            let location = location.clone();
            let request = ReceiveRequest {
                id,
                sku,
                location,
                quantity,
            };
            let Outcome { outcome, .. } = self
                .inventory
                .receive(context, &request)
                .await
                .map_err(later)?;
            if outcome != OutcomeCode::Ok {
                let reason = format!(
                    "the inventory refused receipt {}: {outcome:?}; see its ledger",
                    request.id
                );
                return Err(NotDone::Later(reason));
            }
            orders_db::fault::after("receipt");
        }
        if let Some(card) = card {
            balances.reconcile_soon(card).await?;
        }
        Ok(())
    }
}

/// Leases up to `slots` due effects of each kind.
///
/// An order's refunds keep their sequence, and so do its restocks of one SKU: each reads what the
/// earlier ones did. An effect that is postponed for longer than a lease holds back no other.
async fn claim(
    sql: &Connections,
    slots: [(Kind, i64); 2],
    in_flight: &[Uuid],
) -> Result<Vec<Claimed>, DatabaseError> {
    let claim = sqlx::query_as::<_, (Uuid, Uuid, i32, serde_json::Value, i32, bool)>(
        "update order_effect set attempts = attempts + 1, next_attempt_at = now() + $3::bigint * interval '1 second'
         where id = any(array(
             select due.id from unnest($1::text[], $2::bigint[]) as free (kind, slots), lateral (
                 select id from order_effect effect
                 where effect.kind = free.kind and done_at is null and next_attempt_at <= now() and id <> all($4)
                     and (select not coalesce(bool_or(
                              earlier.done_at is null and earlier.next_attempt_at <= clock_timestamp() + $3::bigint * interval '1 second'
                              and earlier.kind = effect.kind and earlier.body -> 'sku' is not distinct from effect.body -> 'sku'
                              and (earlier.version, earlier.id) < (effect.version, effect.id)), false)
                          from order_effect earlier where earlier.order_id = effect.order_id)
                 order by next_attempt_at limit free.slots for update skip locked) due))
         returning id, order_id, version, body, attempts, exists (select from sku_kind where sku = body ->> 'sku')",
    );
    let claim = claim
        .bind(slots.map(|(kind, _)| kind.as_str()))
        .bind(slots.map(|(_, slots)| slots))
        .bind(LEASE_S)
        .bind(in_flight);
    let rows = within(claim.fetch_all(sql)).await?.into_iter();
    let claimed = rows.filter_map(|(id, order, version, body, attempts, has_kind)| {
        Some(Claimed {
            id,
            order: OrderId::new(order),
            version,
            body: finish_item(order, serde_json::from_value(body))?,
            attempts,
            has_kind,
        })
    });
    Ok(claimed.collect())
}

/// The ids of a plan's receipts contain its time. If a failover of PostgreSQL loses a plan, the next
/// one has the same time, so the inventory receives the units once.
async fn plan_time_ms(sql: &Connections, effect: &Claimed) -> Result<u64, DatabaseError> {
    let changed_at = sqlx::query_scalar::<_, OffsetDateTime>(
        "select at from order_transition where order_id = $1 and version = $2",
    );
    let changed_at = changed_at.bind(effect.order.uuid()).bind(effect.version);
    let changed_at = within(changed_at.fetch_optional(sql)).await?;
    let now = OffsetDateTime::now_utc();
    let time = changed_at.filter(|at| (now - *at).abs() < SAME_PLAN_TIME);
    Ok(unix_ms(time.unwrap_or(now)))
}

fn unix_ms(time: OffsetDateTime) -> u64 {
    u64::try_from(time.unix_timestamp_nanos() / 1_000_000).unwrap_or_default()
}

/// Stores the plan unless there is one already. Returns the stored plan.
async fn keep_plan(sql: &Connections, id: Uuid, plan: &Plan) -> Result<Plan, DatabaseError> {
    within(async {
        let kept = sqlx::query_scalar!(
            r#"update order_effect set body = case when jsonb_typeof(body -> 'plan') = 'object' then body
                                                   else jsonb_set(body, '{plan}', $2) end
               where id = $1 returning body as "body: Json<EffectBody>""#,
            id,
            Json(plan) as _,
        );
        match kept.fetch_one(sql).await?.0 {
            EffectBody::Restock { plan: Some(kept), .. } => Ok(kept),
            _ => Ok(plan.clone()),
        }
    })
    .await
}

/// The units of a SKU that other effects of the same sale already return. Cancelled units never left.
async fn came_back(
    sql: &Connections,
    effect: &Claimed,
    sku: &Sku,
) -> Result<Vec<Allocation>, DatabaseError> {
    within(async {
        let planned = sqlx::query_scalar!(
            r#"select body as "body: Json<EffectBody>" from order_effect where order_id = $1 and kind = 'restock' and (version = $2) = $3"#,
            effect.order.uuid(),
            SECOND_SALE,
            effect.version == SECOND_SALE,
        );
        let bodies = planned.fetch_all(sql).await?.into_iter();
        let parts = bodies.filter_map(|body| match body.0 {
            EffectBody::Restock { sku: own, plan: Some(plan), detail, .. } if own == *sku && detail.left.is_none() => Some(plan.parts),
            _ => None,
        });
        Ok(parts.flatten().collect())
    })
    .await
}

async fn done(sql: &Connections, effect: &Claimed, done: Done) -> Result<(), DatabaseError> {
    // With `done_at is null`, a plan from the time of an empty queue could read the whole backlog.
    let update = sqlx::query(
        "update order_effect set done_at = now(), last_error = $3, result = $2 where id = $1 and num_nulls(done_at) = 1",
    );
    let update = update.bind(effect.id).bind(done.refund.map(Json));
    within(update.bind(done.refusal).execute(sql)).await?;
    if done.refund == Some(RefundState::ByHand) {
        unpaid::refresh(sql, effect.order).await?;
    }
    Ok(())
}

/// Looks at a refund again, because the provider has news about it. A refund can fail days after
/// the provider called it done.
pub async fn look_again(
    states: &StateStore,
    order: OrderId,
    refund: Uuid,
    has_failed: bool,
) -> Result<(), DatabaseError> {
    let update = sqlx::query(
        "update order_effect set done_at = null, result = null, next_attempt_at = now()
         where id = $1 and order_id = $2 and kind = 'refund' and attempts > 0 and not body ? 'offset'
             and (done_at is null or ($3 and result = '\"done\"'::jsonb))",
    );
    let update = update.bind(refund).bind(order.uuid()).bind(has_failed);
    within(update.execute(&states.sql)).await?;
    states.wanted.notify_one();
    Ok(())
}

async fn put_off(
    sql: &Connections,
    effect: &Claimed,
    error: &NotDone,
) -> Result<(), DatabaseError> {
    // A usual wait is no attempt, or the next failure would back off for minutes. The first one stays:
    // it may have sent a request.
    let update = sqlx::query(
        "update order_effect set last_error = $2, next_attempt_at = now() + $3::bigint * interval '1 second',
             attempts = attempts - ($4 and attempts > 1)::integer
         where id = $1 and num_nulls(done_at) = 1",
    );
    let update = update
        .bind(effect.id)
        .bind((!error.is_usual()).then(|| error.to_string()))
        .bind(error.wait_s(effect))
        .bind(error.is_usual());
    within(update.execute(sql)).await.map(drop)
}
