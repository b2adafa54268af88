//! Sends the commands of checkouts to the inventory. Those that wait at the same time share a
//! request, and each keeps its own id and outcome.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use async_trait::async_trait;
use inventory_api::{
    BatchRequest, ClientError, CommandRequest, Consistency, InAdvanceRequest, InventoryClient,
    Outcome, OutcomeCode, Reservation, ReservationCommand, ReservationState, Stock,
};
use orders_db::{Batcher, DatabaseError, Timing};
use storefront_types::{CallContext, LocationId, MAX_PAGE_LIMIT, Page, ReservationId, Sku};

use super::own_units::LOCAL_TIMEOUT;
use crate::ports::{Command, Inventory};

/// Commands of one request. With usual orders, that is far below the inventory's limit of 1 MiB.
const MAX_BATCH: usize = 64;

const TIMING: Timing = Timing {
    // So a leader on another continent costs one round trip.
    overlap_after: Duration::from_millis(20),
    spacing: Duration::from_millis(25),
};

/// Enough requests at once that none waits while the others try for 5 s to find a leader.
const LANES: usize = 256;

/// Longer than the client tries.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(6);

struct Call {
    context: CallContext,
    command: Command,
}

type Called = Result<Outcome, ClientError>;

/// Cheap to clone.
#[derive(Clone)]
pub struct Commands {
    client: InventoryClient,
    purchases: Batcher<Call, Called>,
    /// A full inventory refuses a whole batch with a purchase. It must still confirm what is paid.
    confirmations: Batcher<Call, Called>,
}

impl Commands {
    pub fn new(inventory: InventoryClient) -> Self {
        let client = inventory.clone();
        let send = move |calls: Arc<Vec<Call>>| {
            let inventory = inventory.clone();
            async move {
                let outcomes = send_all(&inventory, &calls).await;
                outcomes.into_iter().map(Ok).collect()
            }
        };
        let start = |name| Batcher::timed(name, MAX_BATCH, LANES, TIMING, send.clone());
        Self {
            client,
            purchases: start("purchase"),
            confirmations: start("confirm"),
        }
    }
}

#[async_trait]
impl Inventory for Commands {
    async fn send(&self, context: &CallContext, command: Command) -> Called {
        let context = context.clone();
        let batcher = match command {
            Command::Purchase(..) | Command::Reserve(..) | Command::Replace(..) => &self.purchases,
            Command::Confirm(_) => &self.confirmations,
        };
        let sent = batcher.load_within(Call { context, command }, COMMAND_TIMEOUT);
        sent.await.unwrap_or_else(|error| {
            Err(match error {
                DatabaseError::Full => ClientError::NotExecuted {
                    waited: Duration::ZERO,
                },
                _ => ClientError::OutcomeUnknown {
                    waited: COMMAND_TIMEOUT,
                },
            })
        })
    }

    async fn release(&self, context: &CallContext, id: ReservationId) -> Called {
        self.client.release(context, id).await
    }

    async fn send_after(
        &self,
        context: &CallContext,
        allowances: &[InAdvanceRequest],
        command: Command,
    ) -> Called {
        let allowances = allowances.iter().cloned().map(CommandRequest::InAdvance);
        let commands = allowances.chain([in_batch(&command)]).collect();
        let client = self.client.clone().preferring(preferred(&command));
        let mut outcomes = client.batch(context, &BatchRequest { commands }).await?;
        let waited = Duration::ZERO;
        outcomes
            .pop()
            .map(as_if_alone)
            .ok_or(ClientError::OutcomeUnknown { waited })
    }

    async fn reservations(
        &self,
        context: &CallContext,
        ids: &[ReservationId],
        consistency: Consistency,
    ) -> Result<Vec<Reservation>, ClientError> {
        match consistency {
            Consistency::Linearizable => self.client.look_up(context, ids).await,
            Consistency::Local => {
                let client = self.client.clone().with_deadline(LOCAL_TIMEOUT);
                client.look_up_locally(context, ids).await
            }
        }
    }

    async fn open_reservations(
        &self,
        context: &CallContext,
        since_ms: u64,
    ) -> Result<Option<Vec<Reservation>>, ClientError> {
        self.client.open_reservations(context, since_ms).await
    }

    async fn reservation_page(
        &self,
        context: &CallContext,
        state: ReservationState,
        cursor: Option<&str>,
    ) -> Result<Page<Reservation>, ClientError> {
        let page = self
            .client
            .reservations(context, state, MAX_PAGE_LIMIT, cursor);
        page.await
    }

    async fn stock(
        &self,
        context: &CallContext,
        sku: &Sku,
        consistency: Consistency,
        timeout: Duration,
    ) -> Result<Option<Stock>, ClientError> {
        let client = self.client.clone().with_deadline(timeout);
        client.stock(context, sku, consistency).await
    }
}

fn preferred(command: &Command) -> &[LocationId] {
    match command {
        Command::Purchase(_, preferred)
        | Command::Reserve(_, preferred)
        | Command::Replace(_, preferred) => preferred,
        Command::Confirm(_) => &[],
    }
}

/// A request has one preference, so each gets a request of its own. Most calls of a region have the same.
async fn send_all(inventory: &InventoryClient, calls: &[Call]) -> Vec<Called> {
    let mut groups: BTreeMap<&[LocationId], Vec<usize>> = BTreeMap::new();
    for (nth, call) in calls.iter().enumerate() {
        groups
            .entry(preferred(&call.command))
            .or_default()
            .push(nth);
    }
    let mut requests = Vec::with_capacity(groups.len());
    for (preferred, positions) in groups {
        requests.push(async move {
            let group: Vec<&Call> = positions.iter().map(|nth| &calls[*nth]).collect();
            let outcomes = send_together(&inventory.clone().preferring(preferred), &group).await;
            positions.into_iter().zip(outcomes).collect::<Vec<_>>()
        });
    }
    let mut outcomes: Vec<_> = futures_util::future::join_all(requests)
        .await
        .into_iter()
        .flatten()
        .collect();
    outcomes.sort_by_key(|(nth, _)| *nth);
    outcomes.into_iter().map(|(_, outcome)| outcome).collect()
}

async fn send_together(inventory: &InventoryClient, calls: &[&Call]) -> Vec<Called> {
    if let [first, _, ..] = calls {
        let commands = calls.iter().map(|call| in_batch(&call.command)).collect();
        let request = BatchRequest { commands };
        match inventory.batch(&first.context, &request).await {
            Ok(outcomes) if outcomes.len() == calls.len() => {
                return outcomes.into_iter().map(as_if_alone).map(Ok).collect();
            }
            Err(ClientError::NotExecuted { waited }) => {
                return each(calls, || ClientError::NotExecuted { waited });
            }
            Err(ClientError::OutcomeUnknown { waited }) => {
                return each(calls, || ClientError::OutcomeUnknown { waited });
            }
            // One invalid or very large command must not fail the others. The inventory executes
            // each id once, so it may get them again.
            _ => {}
        }
    }
    let mut alone = Vec::with_capacity(calls.len());
    for call in calls {
        alone.push(send_alone(inventory, call));
    }
    futures_util::future::join_all(alone).await
}

fn each(calls: &[&Call], error: impl Fn() -> ClientError) -> Vec<Called> {
    calls.iter().map(|_| Err(error())).collect()
}

fn in_batch(command: &Command) -> CommandRequest {
    match command.clone() {
        Command::Purchase(request, _) => CommandRequest::Purchase(request),
        Command::Reserve(request, _) => CommandRequest::Reserve(request),
        Command::Replace(request, _) => CommandRequest::Replace(request),
        Command::Confirm(id) => CommandRequest::Confirm(ReservationCommand { id }),
    }
}

async fn send_alone(inventory: &InventoryClient, call: &Call) -> Called {
    let context = &call.context;
    match &call.command {
        Command::Purchase(request, _) => inventory.purchase(context, request).await,
        Command::Reserve(request, _) => inventory.reserve(context, request).await,
        Command::Replace(request, _) => inventory.replace(context, request).await,
        Command::Confirm(id) => inventory.confirm(context, *id).await,
    }
}

/// Only a batch says whether a refusal is a repetition. A checkout must not end differently because
/// others ran beside it.
fn as_if_alone(outcome: Outcome) -> Outcome {
    Outcome {
        replayed: outcome.replayed && outcome.outcome == OutcomeCode::Ok,
        ..outcome
    }
}
