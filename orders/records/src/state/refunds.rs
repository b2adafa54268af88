//! Which units a change refunds. Pure.
//!
//! A unit is unshipped, with the shopper, cancelled or returned. Cancelled and returned units are
//! always refunded, and each unit is refunded once.

use catalog_api::Supply;
use orders_outbox::Units;
use orders_pricing::refund;
use storefront_types::{Money, SellerId};
use time::OffsetDateTime;

use super::{LineState, OrderState, charges::share};
use crate::command::{Change, Command, Covers, Refused};

impl LineState {
    /// The price of `units` more units whose money goes back.
    pub(super) fn refund(&self, units: u32) -> i64 {
        refund(self.total, self.ordered, self.refunded, units).unwrap_or(0)
    }

    /// The price of the units that are not refunded.
    pub(super) fn price_kept(&self) -> i64 {
        self.refund(self.ordered.saturating_sub(self.refunded))
    }

    pub(super) const fn is_refunded(&self) -> bool {
        self.refunded == self.ordered
    }

    /// Units that the shopper has, and whose money went back.
    pub const fn refunded_and_kept(&self) -> u32 {
        self.refunded - self.cancelled - self.returned - self.refunded_unshipped
    }

    /// Restores the rules after units have moved. A refund takes the shopper's units before
    /// unshipped ones, and a parcel takes paid units before refunded ones.
    pub(super) fn settle(&mut self) {
        let gone = self.cancelled + self.returned;
        self.refunded = self.refunded.max(gone);
        let present = self.refunded - gone;
        let at_least = present.saturating_sub(self.units().returnable());
        let at_most = present.min(self.left());
        self.refunded_unshipped = self.refunded_unshipped.max(at_least).min(at_most);
    }
}

fn named(units: &[Units], line: &LineState) -> Option<u32> {
    let found = units.iter().find(|units| units.sku == line.sku);
    found.map(|units| units.quantity)
}

fn units_where<'a>(
    lines: impl Iterator<Item = &'a LineState>,
    quantity: impl Fn(&LineState) -> u32,
) -> Vec<Units> {
    let units = lines.map(|line| Units {
        sku: line.sku.clone(),
        quantity: quantity(line),
    });
    units.filter(|units| units.quantity > 0).collect()
}

impl OrderState {
    /// Returns whether every unit counts as refunded. The shop may have retained some of the money.
    pub fn is_refunded_whole(&self) -> bool {
        self.lines.iter().all(LineState::is_refunded)
    }

    /// For an order without sellers, or one sub-order.
    pub fn is_shipping_refunded(&self) -> bool {
        let sub_order = self.sub_orders.first();
        self.has_refunded_shipping(sub_order.and_then(|own| own.seller.as_ref()))
    }

    pub(super) fn has_refunded_shipping(&self, seller: Option<&SellerId>) -> bool {
        let mut early = self.refunded_shipping.iter();
        early.any(|known| known.as_ref() == seller)
            || self.lines_of(seller).all(LineState::is_refunded)
    }

    pub(super) fn lines_of(&self, seller: Option<&SellerId>) -> impl Iterator<Item = &LineState> {
        let lines = self.lines.iter();
        lines.filter(move |line| self.sub_orders.is_empty() || line.sku.seller().as_ref() == seller)
    }

    fn needs_shipping(&self, seller: Option<&SellerId>) -> bool {
        let mut lines = self.lines_of(seller);
        lines.any(|line| line.needs_shipping && !line.is_refunded())
    }

    fn unrefunded(&self, seller: Option<&SellerId>) -> Vec<Units> {
        units_where(self.lines_of(seller), |line| line.ordered - line.refunded)
    }

    /// Units that open return requests expect.
    pub(super) fn expected(&self, line: &LineState) -> u32 {
        line.units().returnable() - self.returnable(line, false)
    }

    /// How many of `units` that come back were refunded before. Unless staff say it: a shopper who
    /// asks for a return after a refund sends paid units, and any other sends the refunded ones.
    fn refunded_before(&self, line: &LineState, units: u32, said: Option<u32>) -> u32 {
        let refunded = line.refunded_and_kept();
        let paid = line.units().returnable() - refunded;
        let announced = line.refunded_expected.min(units);
        let asked_later = self.expected(line) - line.refunded_expected;
        let usual = units - asked_later.min(units - announced);
        let at_least = units.saturating_sub(paid);
        said.unwrap_or(usual).min(units).min(refunded).max(at_least)
    }

    /// The units of a cancellation or a return that were not refunded before.
    fn units_to_refund(&self, change: &Change, said: &[Units]) -> Vec<Units> {
        units_where(self.lines.iter(), |line| match change {
            Change::CancelledInPart { lines, .. } => {
                let units = named(lines, line).unwrap_or(0);
                units.saturating_sub(line.refunded_unshipped)
            }
            Change::Returned { lines, .. } => {
                let back = lines.iter().find(|units| units.sku == line.sku);
                let units = back.map_or(0, |units| units.quantity);
                units - self.refunded_before(line, units, named(said, line))
            }
            _ => 0,
        })
    }

    pub(super) fn after(&self, change: &Change) -> Self {
        let mut after = self.clone();
        after.apply(change, OffsetDateTime::UNIX_EPOCH);
        after
    }

    /// Adds the refund that is due with the units of a change. If nothing of a sub-order stays paid,
    /// its other units count as refunded. `said`: see [`Command::Return`].
    pub(super) fn with_refund(&self, mut change: Change, said: &[Units]) -> Change {
        let mut covers = Covers {
            units: self.units_to_refund(&change, said),
            ..Covers::default()
        };
        change.set_covers(Some(covers.clone()));
        let after = self.after(&change);
        let due = self.due(&after);
        for seller in self.sellers() {
            let own = seller.as_ref();
            let due = self.sum_of(own, &due);
            let keeps_goods = after.lines_of(own).any(|line| line.price_kept() > 0);
            if due > 0 && due == self.left_of(own) && keeps_goods {
                covers.units.extend(after.unrefunded(own));
            } else if self.needs_shipping(own)
                && !after.needs_shipping(own)
                && !after.has_refunded_shipping(own)
            {
                covers.shipping.push(seller);
            }
        }
        change.set_covers(Some(covers));
        let due = self.due(&self.after(&change));
        self.with_amounts(change, &due, &[])
    }

    pub(super) fn refund_units(&self, lines: Vec<Units>) -> Change {
        let change = Change::Refunded {
            lines,
            refund: 0,
            seller: None,
            covers: None,
            breakdown: None,
        };
        self.with_refund(change, &[])
    }

    /// An amount that leaves nothing of its sub-order refunds the units, so that they end.
    pub(super) fn refund_amount(
        &self,
        seller: Option<SellerId>,
        amount: Money,
    ) -> Result<Change, Refused> {
        let possible = self.left_of(seller.as_ref());
        self.check_amount(amount, possible)?;
        let units = self.unrefunded(seller.as_ref());
        if amount.amount() == possible && !units.is_empty() {
            let whole = self.refund_units(units);
            if whole.refund() >= possible {
                return Ok(whole);
            }
        }
        let amounts = self.spread(seller.as_ref(), amount.amount());
        Ok(self.reduction(seller, Vec::new(), amounts))
    }

    /// Lowers the price of a sub-order by an amount for each charge. Its units end if nothing of it stays
    /// paid, and the fee goes back with the last unit of the order.
    pub(super) fn reduction(
        &self,
        seller: Option<SellerId>,
        reduced: Vec<Units>,
        mut amounts: Vec<i64>,
    ) -> Change {
        let is_all = amounts.iter().sum::<i64>() == self.left_of(seller.as_ref());
        let mut covers = Covers {
            reduced,
            ..Covers::default()
        };
        if is_all {
            covers.units = self.unrefunded(seller.as_ref());
        }
        let change = Change::Refunded {
            lines: Vec::new(),
            refund: 0,
            seller,
            covers: Some(covers),
            breakdown: None,
        };
        if is_all {
            let due = self.due(&self.after(&change));
            for (amount, due) in amounts.iter_mut().zip(due) {
                if *amount == 0 {
                    *amount = due;
                }
            }
        }
        self.with_amounts(change, &amounts, &[])
    }

    /// Refunded units must not ship. Returns the cancellation of those that `change` has refunded.
    pub(super) fn cancel_refunded(&self, change: &Change) -> Option<Command> {
        if self.is_cancelled {
            return None;
        }
        let mut refunded = change
            .covers()
            .map_or_else(Vec::new, |covers| covers.units.clone());
        if let Change::Refunded { lines, .. } = change {
            refunded.extend(lines.iter().cloned());
        }
        let unshipped =
            |line: &LineState| named(&refunded, line).map_or(0, |_| line.refunded_unshipped);
        let lines = units_where(self.lines.iter(), unshipped);
        (!lines.is_empty()).then_some(Command::CancelUnits { lines })
    }

    /// Counts what a change says about its refund, before its units move.
    pub(super) fn cover(&mut self, change: &Change) {
        let Some(covers) = change.covers() else {
            let is_amount = matches!(change, Change::Refunded { lines, .. } if lines.is_empty());
            self.has_proportional_reduction |= is_amount;
            return;
        };
        for line in &mut self.lines {
            let own = covers.units.iter().filter(|units| units.sku == line.sku);
            line.refunded += own.map(|units| units.quantity).sum::<u32>();
        }
        self.refunded_shipping.extend(covers.shipping.clone());
    }

    /// Notes which units have a lowered price, after a change that led from `before` to this state.
    /// They are the first to come back, and the last to be cancelled.
    pub(super) fn track_reductions(&mut self, before: &[LineState], change: &Change) {
        let is_cancellation = matches!(change, Change::CancelledInPart { .. });
        for (line, before) in self.lines.iter_mut().zip(before) {
            let unrefunded = line.ordered.saturating_sub(line.refunded);
            let back = u32::from(!is_cancellation) * line.refunded.saturating_sub(before.refunded);
            let reduced = line.reduced.saturating_sub(back).min(unrefunded);
            line.reduction = share(line.reduction, reduced.into(), line.reduced.into());
            line.reduced = reduced;
            let said = change
                .covers()
                .and_then(|covers| named(&covers.reduced, line));
            // The last card of a line loses the balance, whichever ones staff name.
            if let Some(units) = said.filter(|_| unrefunded > 0 && line.supply != Supply::GiftCard)
            {
                let rows = self.last_refund.rows.iter();
                let own = rows.filter(|row| row.sku.as_ref() == Some(&line.sku));
                line.reduction += own.map(|row| row.amount).sum::<i64>();
                line.reduced = reduced.max(units).min(unrefunded);
            }
        }
    }

    /// Notes which refunded units are on their way back, after a change that led from `before` to
    /// this state.
    pub(super) fn track_refunded_returns(&mut self, before: &[LineState]) {
        for (at, before) in before.iter().enumerate() {
            let line = &self.lines[at];
            let kept = line.refunded_and_kept();
            let moved = (line.refunded_expected + kept).saturating_sub(before.refunded_and_kept());
            self.lines[at].refunded_expected = moved.min(self.expected(line)).min(kept);
        }
    }
}
