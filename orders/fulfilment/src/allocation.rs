//! Chooses the locations whose units an order gets, and moves an order to other ones.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use orders_api::messages;
use orders_http::{database_failed, failed, inventory_refused, no_such_order, unavailable};
use orders_outbox::UnitsAt;
use orders_records::{
    NotTaken, OrderAggregate, OrderCommand, Refused, Relocation, TransitionError,
    TransitionRequest, origins,
    places::{self, units_at},
};
use storefront_service::{ProblemResponse, background_context, invalid_field};
use storefront_types::{OrderId, Problem, ProblemType, Sku};

use crate::{
    app::App,
    commands::actor,
    transition::{carry_out, recorded, refusal},
};

/// The new allocation of an order, and what it changes in the inventory.
struct Move {
    to: Vec<UnitsAt>,
    relocations: Vec<Relocation>,
}

fn not_taken(error: NotTaken) -> ProblemResponse {
    match error {
        NotTaken::TooFew {
            sku,
            location,
            free,
        } => Problem::new(ProblemType::InsufficientStock)
            .detail(messages::too_few_units_at(location, free, sku))
            .into(),
        NotTaken::Inventory(error) => inventory_refused(error),
        NotTaken::Refused(_) => failed(&error, messages::allocation_unavailable()),
    }
}

/// Refuses units that the order does not have.
fn check_lines(order: &OrderAggregate, named: &[UnitsAt]) -> Result<(), Refused> {
    for sku in named.iter().map(|line| &line.sku).collect::<BTreeSet<_>>() {
        let line = order.state.lines.iter().find(|line| line.sku == *sku);
        let line = line.ok_or_else(|| Refused::UnknownLine { sku: sku.clone() })?;
        let requested = places::units(&places::of_sku(named, sku));
        // A retry may come after the parcel has left.
        if requested > line.ordered {
            return Err(Refused::TooMany {
                sku: sku.clone(),
                requested,
                possible: line.left(),
            });
        }
    }
    Ok(())
}

impl App {
    /// Allocates the units as the inventory took them, unless staff chose other locations before.
    /// So staff can ship an order in one step.
    pub(crate) async fn allocate_first(&self, id: &str) -> Result<(), ProblemResponse> {
        self.allocate_as(id, &actor()).await
    }

    /// `actor` is the colleague who ships.
    pub(crate) async fn allocate_as(&self, id: &str, actor: &str) -> Result<(), ProblemResponse> {
        let order: OrderId = id
            .parse()
            .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
        let found = self.states.read(order).await.map_err(database_failed)?;
        if found
            .ok_or_else(no_such_order)?
            .state
            .allowed()
            .contains(&"allocate")
        {
            let lines = self.as_taken(order).await?;
            let request = TransitionRequest {
                order,
                command: OrderCommand::Allocate { lines },
                actor: actor.to_owned(),
                reason: None,
                key: None,
                seen: None,
            };
            carry_out(self, &background_context(), &request).await?;
        }
        Ok(())
    }

    /// Returns the locations that the inventory chose, or nothing if nobody knows them.
    pub(crate) async fn as_taken(&self, order: OrderId) -> Result<Vec<UnitsAt>, ProblemResponse> {
        let origin = origins::of_order(&self.sql, &self.inventory, order).await;
        origin.map_err(|error| {
            tracing::warn!(%error, %order, "cannot find out where the units of an order are");
            unavailable(messages::allocation_unavailable())
        })
    }

    /// Allocates the `named` units, and moves those that are elsewhere.
    pub(crate) async fn allocate_named(
        &self,
        request: TransitionRequest,
        named: &[UnitsAt],
    ) -> Result<OrderAggregate, ProblemResponse> {
        let id = request.order;
        let mut found = self.states.read(id).await.map_err(database_failed)?;
        if found.is_none() && recorded(self, &background_context(), id).await? {
            found = self.states.read(id).await.map_err(database_failed)?;
        }
        let order = found.ok_or_else(no_such_order)?;
        check_lines(&order, named).map_err(|why| refusal(id, TransitionError::Refused(why)))?;
        let known = match &order.state.allocated {
            Some(allocated) => allocated.clone(),
            None => self.as_taken(id).await?,
        };
        let moved = match order.state.may_pack() && !named.is_empty() {
            true => self.moved(&order, &known, named).await?,
            false => None,
        };
        if let Some(moved) = moved {
            return self.move_order(&order, request, moved).await;
        }
        let request = TransitionRequest {
            command: OrderCommand::Allocate { lines: known },
            // The retry of a move has nothing left to move.
            key: request.key.filter(|_| order.state.allocated.is_none()),
            ..request
        };
        carry_out(self, &background_context(), &request).await
    }

    async fn move_order(
        &self,
        order: &OrderAggregate,
        request: TransitionRequest,
        Move { to, relocations }: Move,
    ) -> Result<OrderAggregate, ProblemResponse> {
        let effects: Vec<_> = relocations.iter().map(|one| one.effect).collect();
        let request = TransitionRequest {
            command: OrderCommand::Move {
                to,
                effects: effects.clone(),
            },
            seen: request.seen.or(Some(order.state.version)),
            ..request
        };
        let moved = async {
            for relocation in &relocations {
                let begun = self.states.begin_move(order, relocation).await;
                begun.map_err(database_failed)?;
            }
            let takes = relocations.iter().map(|one| one.take(&self.inventory));
            try_join_all(takes).await.map_err(not_taken)?;
            carry_out(self, &background_context(), &request).await
        };
        let moved = moved.await;
        self.states.end_move(&effects).await;
        moved
    }

    /// `None` if the units are there already.
    async fn moved(
        &self,
        order: &OrderAggregate,
        known: &[UnitsAt],
        named: &[UnitsAt],
    ) -> Result<Option<Move>, ProblemResponse> {
        let skus: Vec<Sku> = order
            .state
            .lines
            .iter()
            .map(|line| line.sku.clone())
            .collect();
        let shelves = self.inventory.shelves(&background_context(), &skus).await;
        let shelves = shelves.map_err(inventory_refused)?;
        let mut from = Vec::new();
        let mut to = Vec::new();
        let mut relocations = Vec::new();
        for line in &order.state.lines {
            let sku = &line.sku;
            let stock = shelves.items.iter().find(|item| item.stock.sku == *sku);
            let levels = stock.map_or(&[][..], |item| &item.stock.locations);
            let first = levels.first().map(|at| &at.location);
            let before = places::remaining(&places::of_sku(known, sku), line.left(), first);
            let after = match line.supply.is_digital() {
                true => before.clone(),
                false => places::reallocated(&before, &places::of_sku(named, sku)),
            };
            let gains = places::gains(&before, &after);
            // The inventory decides. Refusing here keeps a hopeless move out of the stock's history.
            for (location, gain) in &gains {
                let level = levels.iter().find(|at| at.location == *location);
                let free = level.map_or(0, |at| at.on_hand.saturating_sub(at.reserved));
                if *gain < 0 && free < gain.unsigned_abs() {
                    return Err(not_taken(NotTaken::TooFew {
                        sku: sku.clone(),
                        location: location.clone(),
                        free,
                    }));
                }
            }
            if !gains.is_empty() {
                relocations.push(Relocation::new(sku.clone(), gains));
            }
            from.extend(units_at(sku, before));
            to.extend(units_at(sku, after));
        }
        Ok((from != to).then_some(Move { to, relocations }))
    }
}
