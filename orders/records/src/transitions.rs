//! Changes orders in PostgreSQL. One SQL transaction checks a command, and writes the change with
//! its effects and its event.
//!
//! Each transaction locks the order before it writes anything. PostgreSQL therefore numbers the
//! transactions in the sequence of their changes, which the relay of the outbox needs.
//!
//! The capture of an ordinary order, the most frequent change, reads without the lock. Its write takes
//! the lock, and applies only to the version that was read.

mod funding;
mod standing;
#[cfg(test)]
mod tests;
mod write;

use std::collections::BTreeSet;

use catalog_api::Supply;
use orders_api::{Contact, Standing, TIME_LIMIT, UnitsOf, Wait, Withdrawal};
use orders_db::{Connections, DatabaseError, within};
use orders_outbox::{Units, UnitsAt};
use orders_pricing::gift_card_of;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use sqlx::{AssertSqlSafe, PgConnection, PgExecutor, types::Json};
use storefront_types::{LocationId, Money, OrderId, Quantity, SellerId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

pub(crate) use self::standing::follow as follow_standing;
use self::write::Write;
use crate::{
    aggregate::{self, OrderAggregate, lock},
    booking,
    by_key::ID_PARAMETER,
    command::{Change, Command, NoCredit, PROVIDER_ACTOR, Refused},
    effect::{Effect, to_gift_cards},
    gift_card_refunds::{Claim, book_refund},
    gift_cards::Balances,
    own_fields,
    places::{self, Allocation},
    provision,
    state::may_confirm_to,
    state_store::StateStore,
    sub_order_store, unpaid,
};

const SHOPPER_ACTOR: &str = "shopper";

/// A command on an order, with its author.
#[derive(Clone, Debug)]
pub struct TransitionRequest {
    pub order: OrderId,
    pub command: Command,
    pub actor: String,
    pub reason: Option<String>,
    /// The client's key for the command. `orders` executes each key once.
    pub key: Option<String>,
    /// The version that the caller has seen. `None` accepts every version.
    pub seen: Option<i32>,
}

impl TransitionRequest {
    /// Staff and their programs can be asked what they mean.
    pub(crate) fn is_by_staff(&self) -> bool {
        ![SHOPPER_ACTOR, TIME_LIMIT, PROVIDER_ACTOR, "shop"].contains(&self.actor.as_str())
    }
}

/// What a shopper says to withdraw from the contract. PostgreSQL keeps it as a proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statement {
    pub lines: Vec<Units>,
    pub name: String,
    /// Gets the confirmation. `None` after the shopper's account was erased.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<Contact>,
}

/// A row of `order_transition` that completes a withdrawal.
#[derive(Deserialize)]
pub(crate) struct WithdrawalRow {
    statement: Statement,
    #[serde(with = "time::serde::rfc3339")]
    at: OffsetDateTime,
}

/// The reason why a command changed nothing.
#[derive(Debug, thiserror::Error)]
pub enum TransitionError {
    #[error("PostgreSQL has no such order")]
    NotFound,
    #[error("the order does not allow it: {0:?}")]
    Refused(Refused),
    /// The key belongs to a command with other content.
    #[error("the key was used for another command")]
    KeyReused,
    #[error("the order has the version {0} now")]
    Changed(i32),
    /// Only an author who names the order's version can mean a second one.
    #[error("the command may repeat the change with the version {0}")]
    MayRepeat(i32),
    #[error("a delayed command on the order waits")]
    CommandWaits,
    /// Repeat the command.
    #[error("the inventory has not withheld the balance of the refunded gift cards")]
    NotWithheld(Claim),
    /// Read the provider's refunds, and repeat the command.
    #[error("the payment provider may have refunded this money")]
    ProviderUnread,
    /// Repeat the command.
    #[error("the move took too long, and its units are free again")]
    MoveExpired,
    #[error(transparent)]
    Database(#[from] DatabaseError),
}

type Decided<T> = Result<T, TransitionError>;

impl StateStore {
    pub async fn read(&self, id: OrderId) -> Result<Option<OrderAggregate>, DatabaseError> {
        within(async {
            let mut sql = self.sql.acquire_warm().await?;
            let found = aggregate::read(&mut sql, id).await?;
            self.sql.keep_warm(sql);
            Ok(found)
        })
        .await
    }

    /// Executes a command, unless it was executed before. Returns the order afterwards.
    pub async fn transition(&self, request: &TransitionRequest) -> Decided<OrderAggregate> {
        self.transition_uncovered(request, &[]).await
    }

    /// Like [`Self::transition`], but a partial cancellation takes the `uncovered` units first.
    pub async fn transition_uncovered(
        &self,
        request: &TransitionRequest,
        uncovered: &[UnitsAt],
    ) -> Decided<OrderAggregate> {
        let claim = match self.try_transition(request, uncovered, false).await {
            Err(TransitionError::NotWithheld(claim)) => claim,
            decided => return decided,
        };
        // Few commands need this, and the box keeps the state of the others small.
        Box::pin(self.transition_with(claim, request, uncovered)).await
    }

    /// Takes the balance of gift cards out of the inventory, and then refunds them.
    async fn transition_with(
        &self,
        claim: Claim,
        request: &TransitionRequest,
        uncovered: &[UnitsAt],
    ) -> Decided<OrderAggregate> {
        let Some(inventory) = &self.inventory else {
            return Err(TransitionError::NotWithheld(claim));
        };
        let sql = &self.sql;
        let balances = Balances { sql, inventory };
        let order = request.order;
        if let Err(error) = claim.withhold(balances).await {
            tracing::warn!(%error, %order, "the balance of a gift card is not withheld");
            return Err(TransitionError::NotWithheld(claim));
        }
        let decided = self.try_transition(request, uncovered, false).await;
        if let Err(error) = claim.end(balances).await {
            tracing::info!(%error, %order, "a gift card gets back later what was not refunded");
        }
        match decided {
            Err(TransitionError::NotWithheld(again)) if again.asks_the_same(&claim) => {
                let sku = again.sku;
                Err(TransitionError::Refused(Refused::CardIsUsed { sku }))
            }
            decided => decided,
        }
    }

    /// With `can_read_provider`, it refunds nothing to a gift card that shares the order with a capture,
    /// and does not cancel the rest of a captured order.
    pub(crate) async fn try_transition(
        &self,
        request: &TransitionRequest,
        uncovered: &[UnitsAt],
        can_read_provider: bool,
    ) -> Decided<OrderAggregate> {
        let decided = within(async {
            let mut transaction = self.sql.begin().await?;
            let decided = decide(
                &mut transaction,
                &self.sql,
                request,
                uncovered,
                can_read_provider,
            )
            .await?;
            // A commit also releases the lock of an order that did not change.
            transaction.commit().await?;
            Ok(decided)
        });
        let aggregate = decided.await??;
        orders_db::fault::after("transition");
        self.wake_effects(&aggregate);
        Ok(aggregate)
    }

    fn wake_effects(&self, order: &OrderAggregate) {
        if order.has_open_effects() {
            self.wanted.notify_one();
        }
    }

    /// Commits the units of a line at `from`, except for `staying` ones, at `to`. The inventory has
    /// moved the sale already. Safe to repeat.
    pub async fn shift(
        &self,
        id: OrderId,
        sku: &Sku,
        (from, to): (&LocationId, &LocationId),
        staying: u32,
    ) -> Result<(), DatabaseError> {
        let arrange = |of: &Sku, current: &[Allocation]| {
            if of == sku {
                places::shifted(current, (from, to), staying)
            } else {
                current.to_vec()
            }
        };
        within(async {
            let mut transaction = self.sql.begin().await?;
            lock(&mut transaction, id).await?;
            let found = aggregate::read(&mut transaction, id).await?;
            if let Some(mut aggregate) = found.filter(|order| !order.state.is_cancelled) {
                Box::pin(rearrange(&mut transaction, &mut aggregate, arrange)).await?;
            }
            transaction.commit().await
        })
        .await
    }

    /// Books what the ledger lacks of an order. Each change does this by itself.
    pub async fn book(&self, id: OrderId) -> Result<(), DatabaseError> {
        within(async {
            let mut transaction = self.sql.begin().await?;
            lock(&mut transaction, id).await?;
            if let Some(aggregate) = aggregate::read(&mut transaction, id).await? {
                booking::follow(&mut transaction, &aggregate).await?;
            }
            transaction.commit().await
        })
        .await
    }

    /// Checks that the author of a new command has seen the current version, and that no delayed
    /// command is about to change it.
    pub async fn check_seen(&self, request: &TransitionRequest) -> Decided<()> {
        let find = sqlx::query_as::<_, (i32, bool, bool)>(AssertSqlSafe(format!(
            "select version, exists (select from order_transition where order_id = $1 and command_key = $2),
                 exists (select from order_batch_item item join order_batch batch on batch.id = item.batch_id
                         where item.order_id = $1 and item.done_at is null and batch.action ->> 'action' <> 'tag')
             from shop_order where id = {ID_PARAMETER}
                 and ($3::text is null or exists (select from seller_part where order_id = $1 and seller = $3))"
        )));
        let seller = request.command.seller().map(SellerId::as_str);
        let find = find
            .bind(request.order.uuid())
            .bind(&request.key)
            .bind(seller);
        match within(find.fetch_optional(&self.sql)).await? {
            None => Err(TransitionError::NotFound),
            Some((_, true, _)) => Ok(()),
            Some((version, ..)) if request.seen != Some(version) => {
                Err(TransitionError::Changed(version))
            }
            Some((.., true)) => Err(TransitionError::CommandWaits),
            Some(_) => Ok(()),
        }
    }

    /// Checks a command without executing it. Returns the money that would go back.
    pub async fn dry_run(&self, request: &TransitionRequest) -> Decided<Option<Money>> {
        let decided = within(async {
            let mut sql = self.sql.acquire_warm().await?;
            let Some(mut aggregate) = aggregate::read(&mut sql, request.order).await? else {
                return Ok(Err(TransitionError::NotFound));
            };
            // Whoever ships an order allocates it first.
            let is_shipment = matches!(request.command.plain(), Command::Ship { .. });
            if is_shipment && aggregate.state.allowed().contains(&"allocate") {
                aggregate.state.allocated = Some(Vec::new());
            }
            let currency = aggregate.priced.quote.currency;
            let has_money = aggregate.state.has_money();
            let judged = judge(&mut sql, request, &aggregate).await?;
            self.sql.keep_warm(sql);
            Ok(judged.map(|change| {
                let refund = change.map_or(0, |change| change.refund());
                (has_money && refund > 0).then(|| Money::new(refund, currency))
            }))
        });
        decided.await?
    }

    /// Withdraws from the contract, unless the same request did so before. Returns the order
    /// afterwards.
    pub async fn withdraw(
        &self,
        order: OrderId,
        statement: &Statement,
        key: Option<&str>,
    ) -> Decided<OrderAggregate> {
        self.withdraw_uncovered(order, statement, key, &[]).await
    }

    /// Like [`Self::withdraw`], but cancels the `uncovered` units first.
    pub async fn withdraw_uncovered(
        &self,
        order: OrderId,
        statement: &Statement,
        key: Option<&str>,
        uncovered: &[UnitsAt],
    ) -> Decided<OrderAggregate> {
        let decided = within(async {
            let mut transaction = self.sql.begin().await?;
            let decided = withdraw(&mut transaction, order, statement, key, uncovered).await?;
            // The shop does all that the shopper says, or nothing.
            if decided.is_ok() {
                transaction.commit().await?;
            }
            Ok(decided)
        });
        let aggregate = decided.await??;
        self.wake_effects(&aggregate);
        Ok(aggregate)
    }

    /// Returns the goods of an order whose purchase the shopper cannot withdraw from any more.
    pub async fn without_withdrawal(
        &self,
        order: &OrderAggregate,
    ) -> Result<BTreeSet<Sku>, DatabaseError> {
        Ok(without_withdrawal(order))
    }

    /// Returns the withdrawals of an order, the oldest first.
    pub async fn withdrawals(&self, order: OrderId) -> Result<Vec<Withdrawal>, DatabaseError> {
        within(withdrawals(&self.sql, order)).await
    }

    /// Records that the provider has the money. If the order was cancelled in the meantime, the
    /// recovery refunds it.
    pub async fn paid(&self, order: OrderId, reference: Option<&str>) -> Result<(), DatabaseError> {
        match self.transition(&provider_pays(order, reference)).await {
            Err(TransitionError::Database(error)) => Err(error),
            _ => Ok(()),
        }
    }

    /// Marks an ordinary order as paid and its payment as captured, without a transaction around the
    /// statement. `false`: nothing was written, because the order needs more than that, or has changed
    /// since it was read.
    pub(crate) async fn paid_at_once(
        &self,
        order: &OrderAggregate,
        reference: Option<&str>,
    ) -> Result<bool, DatabaseError> {
        let state = &order.state;
        let is_card_order = order.has_provider() && state.bill.is_none() && state.balance() == 0;
        let is_ordinary = order.is_plain() && state.standing() == Standing::Covered;
        if !is_card_order || !is_ordinary || !state.sub_orders.is_empty() {
            return Ok(false);
        }
        let request = provider_pays(order.id, reference);
        let Ok(Some(change)) = state.decide(&request.command) else {
            return Ok(false);
        };
        let write = Write::new(&request, order, &change, &fingerprint(&request), None)?;
        let is_written = within(write.capture(&self.sql, reference)).await?;
        if is_written {
            orders_db::fault::after("transition");
        }
        Ok(is_written)
    }
}

fn provider_pays(order: OrderId, reference: Option<&str>) -> TransitionRequest {
    TransitionRequest {
        order,
        command: Command::Pay {
            reference: reference.map(str::to_owned),
        },
        actor: PROVIDER_ACTOR.to_owned(),
        reason: None,
        key: None,
        seen: None,
    }
}

/// Changes the locations of the unshipped units of a locked order, but no stock. An order without an
/// allocation gets another origin instead, so that it keeps its status.
async fn rearrange(
    sql: &mut PgConnection,
    aggregate: &mut OrderAggregate,
    arrange: impl Fn(&Sku, &[Allocation]) -> Vec<Allocation>,
) -> Result<(), sqlx::Error> {
    let id = aggregate.id.uuid();
    let mut known = aggregate.state.allocated.clone().unwrap_or_default();
    let is_allocated = !known.is_empty();
    if !is_allocated {
        let origin = sqlx::query_scalar::<_, Json<Vec<UnitsAt>>>(
            "select lines from order_origin where order_id = $1",
        );
        let origin = origin.bind(id).fetch_optional(&mut *sql).await?;
        known = origin.map(|Json(lines)| lines).unwrap_or_default();
    }
    let mut lines: Vec<UnitsAt> = Vec::new();
    let mut is_changed = false;
    for line in &aggregate.state.lines {
        let before = places::of_sku(&known, &line.sku);
        let after = places::rearranged(&before, line.left(), |left| arrange(&line.sku, left));
        is_changed |= after != before;
        lines.extend(places::units_at(&line.sku, after));
    }
    if !is_changed {
        return Ok(());
    }
    if !is_allocated {
        let update = sqlx::query("update order_origin set lines = $2 where order_id = $1");
        return update
            .bind(id)
            .bind(Json(lines))
            .execute(sql)
            .await
            .map(drop);
    }
    let request = TransitionRequest {
        order: aggregate.id,
        command: Command::Allocate {
            lines: lines.clone(),
        },
        actor: "shop".to_owned(),
        reason: None,
        key: None,
        seen: None,
    };
    let change = Change::Allocated { lines };
    let fingerprint = fingerprint(&request);
    record(sql, &request, aggregate, &change, &fingerprint, None).await
}

/// Lets a partial cancellation take the `uncovered` units.
async fn put_uncovered_first(
    sql: &mut PgConnection,
    aggregate: &mut OrderAggregate,
    change: &Change,
    uncovered: &[UnitsAt],
) -> Result<(), sqlx::Error> {
    if let Change::CancelledInPart { lines, .. } = change
        && !uncovered.is_empty()
    {
        let arrange = |sku: &Sku, current: &[Allocation]| {
            let named = lines.iter().find(|units| units.sku == *sku);
            let cancelled = named.map_or(0, |units| units.quantity);
            places::uncovered_first(current, &places::of_sku(uncovered, sku), cancelled)
        };
        Box::pin(rearrange(sql, aggregate, arrange)).await?;
    }
    Ok(())
}

async fn decide(
    sql: &mut PgConnection,
    pool: &Connections,
    request: &TransitionRequest,
    uncovered: &[UnitsAt],
    can_read_provider: bool,
) -> Result<Decided<OrderAggregate>, sqlx::Error> {
    let Some(mut aggregate) = funding::read_locked(sql, request.order).await? else {
        return Ok(Err(TransitionError::NotFound));
    };
    match judge(sql, request, &aggregate).await? {
        Err(refused) => Ok(Err(refused)),
        Ok(None) => Ok(Ok(aggregate)),
        Ok(Some(change)) => {
            let refund = change.breakdown();
            let to_cards = refund.map_or(0, |one| one.to_gift_cards + one.to_store_credit);
            let cancels_rest = matches!(request.command.plain(), Command::Cancel)
                && matches!(change, Change::CancelledInPart { .. });
            let has_payments = aggregate.is_captured() || !aggregate.funder_ids().is_empty();
            if can_read_provider && (to_cards > 0 || cancels_rest) && has_payments {
                return Ok(Err(TransitionError::ProviderUnread));
            }
            if let Err(claim) = book_refund(sql, &aggregate, &change).await? {
                return Ok(Err(TransitionError::NotWithheld(claim)));
            }
            if let Command::Move { effects, .. } = &request.command
                && !confirm_move(sql, effects).await?
            {
                return Ok(Err(TransitionError::MoveExpired));
            }
            if let Command::SetOwnFields { fields } = &request.command
                && !Box::pin(own_fields::save(sql, request.order, fields)).await?
            {
                return Ok(Err(TransitionError::Refused(Refused::ExternalIdTaken)));
            }
            let fingerprint = fingerprint(request);
            if let Some(location) = request.command.location()
                && let Some(allocation) = aggregate.state.with_first(location)
            {
                let request = TransitionRequest {
                    key: None,
                    ..request.clone()
                };
                let recorded = record(
                    sql,
                    &request,
                    &mut aggregate,
                    &allocation,
                    &fingerprint,
                    None,
                );
                Box::pin(recorded).await?;
            }
            put_uncovered_first(sql, &mut aggregate, &change, uncovered).await?;
            Box::pin(aggregate.issue_credit(sql, pool, &change)).await?;
            record_steps(sql, request, &mut aggregate, change, &fingerprint, None).await?;
            Ok(Ok(aggregate))
        }
    }
}

/// Confirms all effects of a [move](crate::relocation), or none if the recovery has begun to undo one.
async fn confirm_move(sql: &mut PgConnection, effects: &[Uuid]) -> Result<bool, sqlx::Error> {
    let update = sqlx::query(
        "with unclaimed as (select from order_effect where id = any($1) and attempts = 0 for update)
         update order_effect set body = body - 'is_tentative'
         where id = any($1) and (select count(*) from unclaimed) = cardinality($1)",
    );
    let confirmed = update.bind(effects).execute(sql).await?.rows_affected();
    Ok(confirmed == effects.len() as u64)
}

/// Records the steps of a change, and what follows from it. The last step has the key and completes the
/// withdrawal.
async fn record_steps(
    sql: &mut PgConnection,
    request: &TransitionRequest,
    aggregate: &mut OrderAggregate,
    change: Change,
    fingerprint: &[u8],
    withdrawal: Option<(u32, &Statement)>,
) -> Result<(), sqlx::Error> {
    let balance = aggregate.state.balance();
    let changes = aggregate.state.steps(change.clone());
    for (nth, change) in (1..).zip(&changes) {
        let is_last = nth == changes.len();
        let request = TransitionRequest {
            key: request.key.clone().filter(|_| is_last),
            ..request.clone()
        };
        let completed = withdrawal.filter(|_| is_last);
        let change = Box::pin(funding::refund_to_funders(sql, aggregate, change.clone())).await?;
        record(sql, &request, aggregate, &change, fingerprint, completed).await?;
    }
    while let Some(command) = aggregate.state.follow_up(&change)
        && let Ok(Some(next)) = aggregate.state.decide(&command)
    {
        let request = TransitionRequest {
            order: request.order,
            command,
            actor: "shop".to_owned(),
            reason: None,
            key: None,
            seen: None,
        };
        let own = self::fingerprint(&request);
        Box::pin(record(sql, &request, aggregate, &next, &own, None)).await?;
    }
    // Most card orders never have a balance, and need no statement.
    if balance != 0 || aggregate.state.balance() != 0 {
        unpaid::follow(sql, aggregate).await?;
    }
    sub_order_store::follow(sql, aggregate).await?;
    booking::follow(sql, aggregate).await?;
    if matches!(request.command, Command::Override { .. }) {
        Box::pin(standing::propagate(sql, aggregate)).await?;
    }
    follow_standing(sql, aggregate).await
}

/// Returns what a command changes. `None` means that it was done before.
async fn judge(
    sql: &mut PgConnection,
    request: &TransitionRequest,
    aggregate: &OrderAggregate,
) -> Result<Decided<Option<Change>>, sqlx::Error> {
    // Before anything that would tell a seller about another one's order.
    let seller = request.command.seller();
    if seller.is_some() && aggregate.state.of_part(seller).is_none() {
        return Ok(Err(TransitionError::Refused(Refused::NoSuchSubOrder)));
    }
    let fingerprint = fingerprint(request);
    match known(sql, request.order, request.key.as_deref(), &fingerprint).await? {
        Known::No => {}
        Known::Done => return Ok(Ok(None)),
        Known::Other => return Ok(Err(TransitionError::KeyReused)),
    }
    if request
        .seen
        .is_some_and(|seen| seen != aggregate.state.version)
    {
        return Ok(Err(TransitionError::Changed(aggregate.state.version)));
    }
    let leaves = match request.command.plain() {
        Command::Ship { .. } => true,
        // A repetition changes nothing.
        Command::HandOver => aggregate.state.lines.iter().any(|line| line.left() > 0),
        _ => false,
    };
    let is_unasked = [SHOPPER_ACTOR, TIME_LIMIT].contains(&request.actor.as_str());
    if (leaves || is_unasked && cancels(&request.command))
        && let Err(held) = check_hold(sql, aggregate).await?
    {
        return Ok(Err(held));
    }
    let decided = aggregate.state.decide(&request.command);
    if let Ok(Some(change)) = &decided
        && let Err(unclear) = check_meaning(request, aggregate, change)
    {
        return Ok(Err(unclear));
    }
    if let Ok(Some(change)) = &decided
        && aggregate.state.credit_to_issue(change) > 0
        && let Err(refused) = Box::pin(check_credit(sql, aggregate, change)).await?
    {
        return Ok(Err(refused));
    }
    Ok(decided.map_err(TransitionError::Refused))
}

/// Refuses a command of staff that has two readings which differ in money.
fn check_meaning(
    request: &TransitionRequest,
    order: &OrderAggregate,
    change: &Change,
) -> Decided<()> {
    if !request.is_by_staff() {
        return Ok(());
    }
    let names_purpose = matches!(request.command, Command::NamePurpose { .. });
    if let Some(refund) = change.breakdown().filter(|_| !names_purpose) {
        order
            .check_purpose(refund)
            .map_err(TransitionError::Refused)?;
    }
    if request.seen.is_none()
        && let Some(version) =
            order.repeated_by(&request.command, change, OffsetDateTime::now_utc())
    {
        return Err(TransitionError::MayRepeat(version));
    }
    Ok(())
}

/// Whether the store credit of a change has money that a card paid which is blocked now.
async fn credits_blocked_card(
    sql: &mut PgConnection,
    order: &OrderAggregate,
    change: &Change,
) -> Result<bool, sqlx::Error> {
    let account = &order.state.account;
    let credit = change.breakdown().map_or(0, |one| one.to_store_credit);
    let of_cards = account.credit_of_cards(credit);
    let parts = to_gift_cards(&order.priced, account.to_cards, of_cards);
    let cards: Vec<String> = parts
        .iter()
        .filter_map(|(sku, _)| gift_card_of(sku).map(str::to_owned))
        .collect();
    if cards.is_empty() {
        return Ok(false);
    }
    let is_blocked = sqlx::query_scalar::<_, bool>(
        "select exists (select from setting where kind = 'blocked_card' and id = any($1::text[]))",
    );
    is_blocked.bind(cards).fetch_one(sql).await
}

/// Fails if the money is that of a blocked card, and while PostgreSQL may have lost store credit.
async fn check_credit(
    sql: &mut PgConnection,
    order: &OrderAggregate,
    change: &Change,
) -> Result<Decided<()>, sqlx::Error> {
    let is_compared = sqlx::query_scalar::<_, bool>("select is_compared_with_inventory()");
    if !is_compared.fetch_one(&mut *sql).await? {
        return Ok(Err(DatabaseError::Unavailable.into()));
    }
    // The comparison restores lost blocks, so this comes after it.
    if credits_blocked_card(sql, order, change).await? {
        let refused = Refused::NoCredit(NoCredit::BlockedCard);
        return Ok(Err(TransitionError::Refused(refused)));
    }
    Ok(Ok(()))
}

fn cancels(command: &Command) -> bool {
    matches!(
        command.plain(),
        Command::Cancel | Command::CancelUnits { .. } | Command::Expire
    )
}

/// Fails if the goods of an order may have left in an interval that PostgreSQL has lost. They must not
/// ship again, and only staff may restock them.
async fn check_hold(
    sql: &mut PgConnection,
    order: &OrderAggregate,
) -> Result<Decided<()>, sqlx::Error> {
    if order.state.is_cancelled {
        return Ok(Ok(()));
    }
    if order.state.hold().is_some() {
        return Ok(Err(TransitionError::Refused(Refused::Waits(Wait::Held))));
    }
    let is_known = sqlx::query_scalar(
        "select is_compared_with_inventory() and not exists (select from order_to_hold where order_id = $1)",
    );
    if is_known.bind(order.id.uuid()).fetch_one(sql).await? {
        return Ok(Ok(()));
    }
    tracing::warn!(order = %order.id, "PostgreSQL has restarted, so goods wait until the orders are compared with the inventory");
    Ok(Err(DatabaseError::Unavailable.into()))
}

/// Whether an order has a command with this key.
enum Known {
    No,
    Done,
    /// The key belongs to a command with other content.
    Other,
}

async fn known(
    sql: &mut PgConnection,
    order: OrderId,
    key: Option<&str>,
    fingerprint: &[u8],
) -> Result<Known, sqlx::Error> {
    let Some(key) = key else {
        return Ok(Known::No);
    };
    let before = sqlx::query_scalar!(
        "select fingerprint from order_transition where order_id = $1 and command_key = $2",
        order.uuid(),
        key,
    );
    Ok(match before.fetch_optional(sql).await? {
        Some(before) if before.as_deref() == Some(fingerprint) => Known::Done,
        Some(_) => Known::Other,
        None => Known::No,
    })
}

async fn withdraw(
    sql: &mut PgConnection,
    order: OrderId,
    statement: &Statement,
    key: Option<&str>,
    uncovered: &[UnitsAt],
) -> Result<Decided<OrderAggregate>, sqlx::Error> {
    let Some(mut aggregate) = funding::read_locked(sql, order).await? else {
        return Ok(Err(TransitionError::NotFound));
    };
    let fingerprint = Sha256::digest(serde_json::to_vec(statement).unwrap_or_default()).to_vec();
    match known(sql, order, key, &fingerprint).await? {
        Known::No => {}
        Known::Done => return Ok(Ok(aggregate)),
        Known::Other => return Ok(Err(TransitionError::KeyReused)),
    }
    let earlier = withdrawals(&mut *sql, order).await?;
    let number = u32::try_from(earlier.len() + 1).unwrap_or(u32::MAX);
    let told: Vec<Contact> = earlier.into_iter().filter_map(|one| one.contact).collect();
    if let Some(contact) = &statement.contact
        && let Err(refused) = may_confirm_to(contact, aggregate.contact.as_ref(), &told)
    {
        return Ok(Err(TransitionError::Refused(refused)));
    }
    let now = OffsetDateTime::now_utc();
    let excluded = without_withdrawal(&aggregate);
    let commands = match aggregate.state.withdraw(&statement.lines, &excluded, now) {
        Ok(commands) => commands,
        Err(refused) => return Ok(Err(TransitionError::Refused(refused))),
    };
    if commands.iter().any(cancels)
        && let Err(held) = check_hold(sql, &aggregate).await?
    {
        return Ok(Err(held));
    }
    // These commands refund only what has not left, so they need no balance of a gift card.
    let last = commands.len() - 1;
    for (nth, command) in commands.into_iter().enumerate() {
        let change = match aggregate.state.decide(&command) {
            Ok(Some(change)) => change,
            Ok(None) => continue,
            Err(refused) => return Ok(Err(TransitionError::Refused(refused))),
        };
        put_uncovered_first(sql, &mut aggregate, &change, uncovered).await?;
        let is_last = nth == last;
        let request = TransitionRequest {
            order,
            command,
            actor: SHOPPER_ACTOR.to_owned(),
            reason: None,
            key: key.filter(|_| is_last).map(str::to_owned),
            seen: None,
        };
        let completed = is_last.then_some((number, statement));
        record_steps(
            sql,
            &request,
            &mut aggregate,
            change,
            &fingerprint,
            completed,
        )
        .await?;
    }
    Ok(Ok(aggregate))
}

/// Goods without the right, downloads that the shopper has opened, and licence keys that the shopper
/// can read.
fn without_withdrawal(order: &OrderAggregate) -> BTreeSet<Sku> {
    let mut excluded = order.priced.no_withdrawal.clone();
    let lines = order.state.lines.iter();
    let keys = lines.filter(|line| line.supply == Supply::LicenceKey && line.shipped > 0);
    excluded.extend(keys.map(|line| line.sku.clone()));
    excluded
}

/// The units as the API shows them.
pub fn units_of(units: Units) -> Option<UnitsOf> {
    let quantity = Quantity::new(units.quantity).ok()?;
    Some(UnitsOf {
        sku: units.sku,
        quantity,
    })
}

async fn withdrawals(
    sql: impl PgExecutor<'_>,
    order: OrderId,
) -> Result<Vec<Withdrawal>, sqlx::Error> {
    let find = sqlx::query_as::<_, (Json<Statement>, OffsetDateTime)>(
        "select withdrawal, at from order_transition where order_id = $1 and withdrawal is not null order by version",
    );
    let rows = find.bind(order.uuid()).fetch_all(sql).await?.into_iter();
    Ok(numbered(rows.map(|(Json(statement), at)| WithdrawalRow {
        statement,
        at,
    })))
}

/// `rows` has the oldest first.
pub(crate) fn numbered(rows: impl IntoIterator<Item = WithdrawalRow>) -> Vec<Withdrawal> {
    let withdrawal = |(number, WithdrawalRow { statement, at })| Withdrawal {
        number,
        lines: statement.lines.into_iter().filter_map(units_of).collect(),
        name: statement.name,
        contact: statement.contact,
        at,
    };
    (1..).zip(rows).map(withdrawal).collect()
}

/// SHA-256 of the command, without its author and reason, because a colleague may repeat it.
fn fingerprint(request: &TransitionRequest) -> Vec<u8> {
    Sha256::digest(serde_json::to_vec(&request.command).unwrap_or_default()).to_vec()
}

/// Writes a change of a locked order, and brings `aggregate` up to date. `withdrawal` is what the
/// change completes, with its number.
async fn record(
    sql: &mut PgConnection,
    request: &TransitionRequest,
    aggregate: &mut OrderAggregate,
    change: &Change,
    fingerprint: &[u8],
    withdrawal: Option<(u32, &Statement)>,
) -> Result<(), sqlx::Error> {
    let id = request.order.uuid();
    let write = Write::new(request, aggregate, change, fingerprint, withdrawal)?;
    let is_correction = matches!(
        request.command,
        Command::Correct { .. } | Command::SetOwnFields { .. }
    );
    let stays_plain = aggregate.is_plain() && !write.has_effects() && !is_correction;
    let row = write.execute(sql).await?;
    if let Command::Correct { contact, address } = &request.command {
        // The order stays with its owner, whom the former contact names.
        let correct = sqlx::query(
            "update shop_order set shopper_id = owner_of(shopper_id, contact), contact = $2, delivery_address = $3,
                 contact_version = case when $4 then version else contact_version end
             where id = $1",
        );
        correct
            .bind(id)
            .bind(contact.as_ref().map(Json))
            .bind(Json(address))
            .bind(*contact != aggregate.contact && aggregate.priced.has_digital_goods())
            .execute(&mut *sql)
            .await?;
    }
    if let Change::Tagged {
        tags,
        standing: None,
    } = change
    {
        sqlx::query("update shop_order set tags = $2 where id = $1")
            .bind(id)
            .bind(tags)
            .execute(&mut *sql)
            .await?;
    }
    if matches!(change, Change::Paid { .. }) && aggregate.priced.has_digital_goods() {
        provision::want(sql, &[request.order]).await?;
    }
    let is_cancelled = aggregate.state.is_cancelled || matches!(change, Change::Cancelled { .. });
    if is_cancelled && aggregate.priced.has_digital_goods() {
        provision::want_keys_back(sql, request.order).await?;
    }
    if stays_plain {
        return aggregate.append(row);
    }
    let after = Box::pin(aggregate::read(sql, request.order)).await?;
    *aggregate = after.ok_or(sqlx::Error::RowNotFound)?;
    Ok(())
}

/// Writes each effect once. The recovery executes them.
pub(crate) async fn write_effects(
    sql: &mut PgConnection,
    order: OrderId,
    version: i32,
    effects: &[Effect],
) -> Result<(), sqlx::Error> {
    for effect in effects {
        sqlx::query!(
            "insert into order_effect (id, order_id, version, kind, body) values ($1, $2, $3, $4, $5) on conflict (id) do nothing",
            effect.id,
            order.uuid(),
            version,
            effect.body.kind(),
            Json(&effect.body) as _,
        )
        .execute(&mut *sql)
        .await?;
    }
    Ok(())
}
