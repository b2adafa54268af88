//! The real ledger, without Raft: `inventory-raft/simulation` shows that a cluster acts like one.

use std::time::Duration;

use async_trait::async_trait;
use inventory_api::{
    ClientError, Consistency, InAdvanceRequest, LineRequest, Memo, Outcome, OutcomeCode,
    OutcomeLine, Reservation, ReservationLine, ReservationState, Stock, StockAt,
};
use inventory_raft::ledger::{self, Inventory as Ledger, Line, LogTime};
use orders_checkout::ports::{Command, Inventory};
use storefront_types::{CallContext, ReservationId, Sku};
use uuid::Uuid;

use crate::{
    process::{Connection, Lost},
    world::World,
};

pub(crate) fn apply(
    ledger: &mut Ledger,
    world: &World,
    command: ledger::Command,
) -> ledger::Outcome {
    let now = LogTime(world.unix_ms());
    let mut commands = ledger.expire_due(now);
    let name = match command {
        ledger::Command::Confirm { .. } => "confirm",
        ledger::Command::Release { .. } => "release",
        ledger::Command::Replace { .. } => "replace",
        _ => "command",
    };
    let id = command.id();
    let changed = match &command {
        ledger::Command::Acknowledge { ids } => ids.clone(),
        ledger::Command::Replace { old, id, .. } => vec![*old, *id],
        _ => id.map(ReservationId::new).into_iter().collect(),
    };
    commands.push(command);
    let outcome = ledger.apply_entry(now, &commands).pop().unwrap();
    if let Some(id) = id {
        world.note(format_args!("inventory: {name} {id}: {:?}", outcome.code));
    }
    let changed = changed.into_iter().filter_map(|id| reservation(ledger, id));
    world
        .reservations
        .lock()
        .unwrap()
        .extend(changed.map(|state| (now.0, state)));
    outcome
}

pub(crate) fn reservation(ledger: &Ledger, id: ReservationId) -> Option<Reservation> {
    let line = |line: &ledger::ReservedLine| ReservationLine {
        sku: line.sku.clone(),
        quantity: line.quantity(),
        allocations: line.allocations.to_vec(),
    };
    ledger.reservation(id).map(|found| Reservation {
        id,
        state: found.state,
        lines: found.lines.iter().map(line).collect(),
        changes: Vec::new(),
        expires_at: None,
        memo: found.memo.as_deref().cloned().map(Memo),
    })
}

fn lines(lines: Vec<LineRequest>) -> Vec<Line> {
    let line = |line: LineRequest| Line {
        sku: line.sku,
        quantity: line.quantity,
        locations: line.locations,
        may_split: line.may_split,
    };
    lines.into_iter().map(line).collect()
}

fn error(lost: Lost) -> ClientError {
    let waited = Duration::ZERO;
    match lost {
        Lost::Refused => ClientError::NotExecuted { waited },
        Lost::NoAnswer => ClientError::OutcomeUnknown { waited },
    }
}

impl Connection<Ledger> {
    async fn command(&self, command: ledger::Command) -> Result<Outcome, ClientError> {
        let id = command.id().unwrap_or_default();
        let done = self.call(|ledger, world| apply(ledger, world, command));
        let done = done.await.map_err(error)?;
        let lines = done.lines.iter().map(|line| OutcomeLine {
            sku: line.sku.clone(),
            version: line.version,
            allocations: line.allocations.to_vec(),
            requested: line.shortage.as_ref().map(|shortage| shortage.0),
            available: line.shortage.as_ref().map(|shortage| shortage.1),
        });
        Ok(Outcome {
            outcome: done.code,
            id,
            lines: lines.collect(),
            expires_at: None,
            replayed: done.replayed && done.code == OutcomeCode::Ok,
        })
    }
}

#[async_trait]
impl Inventory for Connection<Ledger> {
    async fn send(&self, _: &CallContext, command: Command) -> Result<Outcome, ClientError> {
        self.command(match command {
            Command::Purchase(request, preferred) => ledger::Command::Purchase {
                id: request.id,
                lines: lines(request.lines),
                memo: request.memo.map(|memo| memo.0),
            }
            .preferring(&preferred),
            Command::Reserve(request, preferred) => ledger::Command::Reserve {
                id: request.id,
                lines: lines(request.lines),
                ttl_ms: request.ttl_ms,
                memo: request.memo.map(|memo| memo.0),
            }
            .preferring(&preferred),
            Command::Replace(request, preferred) => ledger::Command::Replace {
                old: request.old,
                id: request.id,
                lines: lines(request.lines),
                ttl_ms: request.ttl_ms,
                memo: request.memo.map(|memo| memo.0),
                preferred: preferred.to_vec(),
            },
            Command::Confirm(id) => ledger::Command::Confirm { id },
        })
        .await
    }

    async fn release(&self, _: &CallContext, id: ReservationId) -> Result<Outcome, ClientError> {
        self.command(ledger::Command::Release { id }).await
    }

    async fn send_after(
        &self,
        _: &CallContext,
        _: &[InAdvanceRequest],
        _: Command,
    ) -> Result<Outcome, ClientError> {
        unreachable!("the merchant has no discounts for customers")
    }

    async fn reservations(
        &self,
        _: &CallContext,
        ids: &[ReservationId],
        consistency: Consistency,
    ) -> Result<Vec<Reservation>, ClientError> {
        if consistency == Consistency::Local {
            self.process.runs().await;
            let world = &self.process.world;
            let known_until = world.unix_ms() - world.random(0..1 + world.lag_ms);
            let states = world.reservations.lock().unwrap();
            let known = |id: &ReservationId| {
                let state = states
                    .iter()
                    .rfind(|(at, state)| *at <= known_until && state.id == *id);
                state.map(|(_, state)| state.clone())
            };
            return Ok(ids.iter().filter_map(known).collect());
        }
        let ids = ids.to_vec();
        let found = self.call(move |ledger, _| {
            let found = ids.iter().filter_map(|id| reservation(ledger, *id));
            found.collect()
        });
        found.await.map_err(error)
    }

    async fn open_reservations(
        &self,
        _: &CallContext,
        since_ms: u64,
    ) -> Result<Option<Vec<Reservation>>, ClientError> {
        let first = ReservationId::new(Uuid::from_u128(u128::from(since_ms) << 80));
        let mut open = Vec::new();
        for state in [ReservationState::Reserved, ReservationState::Confirmed] {
            let page = self.call(move |ledger, _| {
                let (found, _) = ledger.reservations(Some(state), Some(first), usize::MAX);
                let found = found.iter().filter_map(|(id, _)| reservation(ledger, *id));
                found.collect::<Vec<_>>()
            });
            open.extend(page.await.map_err(error)?);
        }
        Ok(Some(open))
    }

    async fn stock(
        &self,
        _: &CallContext,
        sku: &Sku,
        consistency: Consistency,
        timeout: Duration,
    ) -> Result<Option<Stock>, ClientError> {
        let sku = sku.clone();
        let stock_in = move |ledger: &Ledger| {
            let levels = ledger.stock(&sku)?.at.iter();
            let locations = levels.map(|(location, level)| StockAt {
                location: location.clone(),
                on_hand: level.present(),
                reserved: level.reserved,
                available: level.available(),
                missing: level.missing(),
            });
            Some(Stock {
                locations: locations.collect(),
                ..Stock::none(sku.clone())
            })
        };
        // The world keeps no past stock. So in one with lag, the leader answers.
        if consistency == Consistency::Local && self.process.world.lag_ms == 0 {
            self.process.runs().await;
            return Ok(stock_in(&self.state.lock().unwrap()));
        }
        let read = self.call(move |ledger, _| stock_in(ledger));
        let read = tokio::time::timeout(timeout, read).await;
        read.unwrap_or(Err(Lost::NoAnswer)).map_err(error)
    }
}
