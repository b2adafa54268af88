//! The inventory and the payment provider. Their responses may get lost.

use std::{
    future::poll_fn,
    sync::{Arc, Mutex, MutexGuard},
    task::Poll,
    time::Duration,
};

use inventory_api::{ClientError, Memo, Outcome, Reservation};
use inventory_raft::ledger::{Command, Line};
use orders_payments::Authorisation;
use orders_records::AcceptedOrder;
use storefront_types::{OrderId, Quantity, ReservationId, Sku};

use super::world::{Payment, World};
use crate::{cart::TooMuchHeld, checkout::purchase::Services};

/// The ledger holds units for this time.
const HOLD_MS: u64 = 15 * 60 * 1_000;

#[derive(Clone)]
pub(super) struct Sim(Arc<Mutex<World>>);

/// Lets other tasks go first.
pub(super) async fn pause() {
    let mut has_paused = false;
    poll_fn(|_| {
        if std::mem::replace(&mut has_paused, true) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    })
    .await;
}

fn lines(units: &[(Sku, u32)]) -> Vec<Line> {
    let line = |(sku, units): &(Sku, u32)| {
        let quantity = Quantity::new(*units).unwrap();
        Line {
            sku: sku.clone(),
            quantity,
            locations: Vec::new(),
            may_split: true,
        }
    };
    units.iter().map(line).collect()
}

impl Sim {
    pub(super) fn new(world: World) -> Self {
        Self(Arc::new(Mutex::new(world)))
    }

    pub(super) fn world(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap()
    }

    async fn command(&self, id: OrderId, command: Command) -> Result<Outcome, ClientError> {
        pause().await;
        let answer = {
            let mut world = self.world();
            let done = world.apply(command);
            let outcome = done.code;
            let id = id.uuid();
            let lines = Vec::new();
            let expires_at = None;
            let replayed = done.replayed;
            let outcome = Outcome {
                outcome,
                id,
                lines,
                expires_at,
                replayed,
            };
            if world.loses_response() {
                Err(lost())
            } else {
                Ok(outcome)
            }
        };
        pause().await;
        answer
    }
}

fn lost() -> ClientError {
    ClientError::OutcomeUnknown {
        waited: Duration::ZERO,
    }
}

impl Services for Sim {
    async fn purchase(&self, id: OrderId, order: &AcceptedOrder) -> Result<Outcome, ClientError> {
        let memo = order.encode().map(|memo| memo.0);
        self.command(
            id,
            Command::Purchase {
                id: id.into(),
                lines: lines(&order.units()),
                memo,
            },
        )
        .await
    }

    async fn may_hold(&self, _: OrderId, _: &AcceptedOrder) -> Result<(), TooMuchHeld> {
        Ok(())
    }

    async fn reserve(&self, id: OrderId, order: &AcceptedOrder) -> Result<Outcome, ClientError> {
        let memo = order.encode().map(|memo| memo.0);
        self.command(
            id,
            Command::Reserve {
                id: id.into(),
                lines: lines(&order.units()),
                ttl_ms: HOLD_MS,
                memo,
            },
        )
        .await
    }

    async fn confirm(&self, id: OrderId) -> Result<Outcome, ClientError> {
        if !self.world().has_leader {
            return Err(ClientError::NotExecuted {
                waited: Duration::ZERO,
            });
        }
        self.command(id, Command::Confirm { id: id.into() }).await
    }

    async fn release(&self, id: OrderId) -> Result<Outcome, ClientError> {
        self.command(id, Command::Release { id: id.into() }).await
    }

    async fn close(&self, id: OrderId) -> Result<Outcome, ClientError> {
        let lines = lines(&[(Sku::parse("(closed)").unwrap(), 1)]);
        self.command(
            id,
            Command::Reserve {
                id: id.into(),
                lines,
                ttl_ms: HOLD_MS,
                memo: None,
            },
        )
        .await
    }

    async fn reservation(&self, id: OrderId) -> Result<Option<Reservation>, ClientError> {
        pause().await;
        let mut world = self.world();
        if world.loses_response() {
            return Err(lost());
        }
        let found = world.reservation(id).map(|found| Reservation {
            id: ReservationId::from(id),
            state: found.state,
            lines: Vec::new(),
            changes: Vec::new(),
            expires_at: None,
            memo: found.memo.as_deref().cloned().map(Memo),
        });
        Ok(found)
    }

    async fn authorise(&self, id: OrderId, _: &AcceptedOrder, _: bool) -> Authorisation {
        pause().await;
        let mut world = self.world();
        let payment = world.pay(id);
        if world.loses_response() {
            return Authorisation::Unknown;
        }
        match payment {
            Payment::Authorised => Authorisation::Authorised {
                reference: "pi".to_owned(),
            },
            Payment::Declined => Authorisation::Declined {
                reason: "declined".to_owned(),
            },
            Payment::Waiting => Authorisation::ActionNeeded {
                url: "https://bank.example".to_owned(),
            },
            Payment::Voided => Authorisation::Unusable,
        }
    }

    async fn payment(&self, id: OrderId, order: &AcceptedOrder, _: Option<&str>) -> Authorisation {
        self.authorise(id, order, false).await
    }

    async fn void(&self, id: OrderId, _: Option<&str>) {
        pause().await;
        let mut world = self.world();
        // The provider may not get the request.
        if !world.loses_response() {
            world.void(id);
        }
    }
}
