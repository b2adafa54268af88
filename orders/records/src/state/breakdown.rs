//! Decides the amounts of a refund for lines, shipping and fee, and where the money goes. Pure.
//!
//! Amounts are in minor units with tax. A list of them has one for each charge of the order.

use orders_api::{RefundBreakdown, RefundItem, RefundRow};
use orders_outbox::Units;
use storefront_types::{Money, SellerId};

use super::{
    OrderState,
    charges::{Charge, divide},
};
use crate::command::{Change, Refused, Terms};

impl OrderState {
    /// What goes back with the units that `after` has refunded: their lowered price, as far as their
    /// line has it left, the shipping with the last unit that needs it, and the fee with the last of all.
    pub(super) fn due(&self, after: &Self) -> Vec<i64> {
        let due = |(at, charge): (usize, &Charge)| match self.lines.get(at) {
            _ if after.is_cancelled => charge.left.amount,
            Some(line) => {
                let later = &after.lines[at];
                // A gift card that the shopper keeps stays paid in full.
                let cards = i64::from(charge.is_gift_card) * later.price_kept();
                let price = line.refund(later.refunded - line.refunded);
                let reduction = line.reduction - later.reduction;
                (price - reduction).min(charge.open() - cards).max(0)
            }
            None if charge.item == RefundItem::Fee => {
                i64::from(after.is_refunded_whole()) * charge.open()
            }
            None => i64::from(after.has_refunded_shipping(charge.seller.as_ref())) * charge.open(),
        };
        let mut due: Vec<i64> = self.charges.iter().enumerate().map(due).collect();
        // Only a negative charge lets the others exceed what the sub-order has left.
        for seller in self.sellers() {
            if self.sum_of(seller.as_ref(), &due) > self.left_of(seller.as_ref()) {
                let own = due.iter_mut().zip(&self.charges);
                for (due, charge) in own.filter(|(_, charge)| charge.seller == seller) {
                    *due = charge.left.amount;
                }
            }
        }
        due
    }

    pub(super) fn sum_of(&self, seller: Option<&SellerId>, amounts: &[i64]) -> i64 {
        self.of_charges(seller, |at, _| amounts[at]).iter().sum()
    }

    /// Spreads an amount over what the shopper keeps, in proportion, and then over what the shop has
    /// retained. Sold gift cards come last, because they lose as much of their balance.
    pub(super) fn spread(&self, seller: Option<&SellerId>, amount: i64) -> Vec<i64> {
        if amount == self.left_of(seller) {
            return self.of_charges(seller, |_, charge| charge.left.amount);
        }
        let tiers: [fn(&Charge) -> i64; 3] = [
            |charge| i64::from(!charge.is_gift_card) * charge.open(),
            |charge| charge.retained,
            |charge| i64::from(charge.is_gift_card) * charge.open(),
        ];
        let mut amounts = vec![0; self.charges.len()];
        let mut rest = amount;
        for tier in tiers {
            let weights = self.of_charges(seller, |_, charge| tier(charge));
            let taken = rest.min(weights.iter().sum());
            for (amount, part) in amounts.iter_mut().zip(divide(taken, &weights)) {
                *amount += part;
            }
            rest -= taken;
        }
        amounts
    }

    /// Spreads an amount over some lines of one sub-order, up to the price of the named units. Also
    /// returns the seller.
    pub(super) fn spread_over(
        &self,
        lines: &[Units],
        amount: Money,
    ) -> Result<(Option<SellerId>, Vec<i64>), Refused> {
        let named = lines.iter().map(|units| (&units.sku, units.quantity));
        self.check_units(named, |line| line.ordered)?;
        let units = |charge: &Charge| {
            let mut lines = lines.iter();
            lines.find(|units| charge.sku.as_ref() == Some(&units.sku))
        };
        let named = self.charges.iter().filter(|charge| units(charge).is_some());
        let mut sellers = named.map(|charge| charge.seller.clone());
        let seller = sellers.next().flatten();
        if sellers.any(|other| other != seller) {
            return Err(Refused::SeveralSellers);
        }
        let limits = self.of_charges(seller.as_ref(), |at, charge| {
            let price = units(charge).and_then(|units| {
                let ordered = self.lines[at].ordered;
                orders_pricing::refund(charge.price.amount, ordered, 0, units.quantity)
            });
            price.unwrap_or(0).min(charge.left.amount.max(0))
        });
        let possible = self.left_of(seller.as_ref()).min(limits.iter().sum());
        self.check_amount(amount, possible)?;
        Ok((seller, divide(amount.amount(), &limits)))
    }

    pub(super) fn check_amount(&self, amount: Money, possible: i64) -> Result<(), Refused> {
        self.check_currency(Some(amount))?;
        if (1..=possible).contains(&amount.amount()) {
            return Ok(());
        }
        let possible = Money::new(possible, amount.currency());
        Err(Refused::TooMuch { possible })
    }

    /// Decides the amounts of a return, or of a refund of units, as staff chose.
    pub(super) fn on_terms(&self, mut change: Change, terms: &Terms) -> Result<Change, Refused> {
        self.check_currency(terms.deduction)?;
        // The shop keeps nothing of goods that never left, so a cancelled order is refunded in full.
        if let Change::Refunded { lines, .. } = &change {
            let named = lines.iter().map(|units| (&units.sku, units.quantity));
            self.check_units(named, |line| {
                line.units().returnable() - line.refunded_and_kept()
            })?;
        }
        let after = self.after(&change);
        let mut amounts = self.due(&after);
        let mut retained = vec![0; amounts.len()];
        let mut covers = change.covers().cloned().unwrap_or_default();
        for (at, charge) in self.charges.iter().enumerate() {
            if charge.item == RefundItem::Fee && terms.keeps_fee {
                retained[at] = std::mem::take(&mut amounts[at]);
            }
            let lines = self.lines.iter().zip(&after.lines).zip(&self.charges);
            let mut moved = lines
                .filter(|((before, after), own)| before != after && own.seller == charge.seller)
                .map(|((before, _), _)| before)
                .peekable();
            if charge.item != RefundItem::Shipping || moved.peek().is_none() {
                continue;
            }
            match terms.refund_shipping {
                Some(true) => {
                    amounts[at] = charge.left.amount;
                    covers.shipping.push(charge.seller.clone());
                }
                Some(false) if amounts[at] > 0 => {
                    // Directive 2011/83/EU, article 13.
                    if moved.any(|line| self.withdrawn(line) > 0) {
                        return Err(Refused::ShippingIsOwed);
                    }
                    retained[at] = std::mem::take(&mut amounts[at]);
                }
                Some(false) | None => {}
            }
        }
        change.set_covers(Some(covers));
        let mut deduction = terms.deduction.map_or(0, Money::amount);
        if let Some(total) = terms.total {
            let due = amounts.iter().sum();
            self.check_amount(total, due)?;
            deduction = due - total.amount();
        }
        let goods = amounts.iter().take(self.lines.len());
        let goods: Vec<i64> = goods.map(|amount| (*amount).max(0)).collect();
        let possible: i64 = goods.iter().sum();
        if !(0..=possible).contains(&deduction) {
            let possible = Money::new(possible, self.total.currency());
            return Err(Refused::DeductionTooHigh { possible });
        }
        for (at, part) in divide(deduction, &goods).into_iter().enumerate() {
            amounts[at] -= part;
            retained[at] = part;
        }
        Ok(self.with_amounts(change, &amounts, &retained))
    }

    /// Adds the refund to a change. `retained` is empty if the shop keeps nothing.
    pub(super) fn with_amounts(
        &self,
        mut change: Change,
        amounts: &[i64],
        retained: &[i64],
    ) -> Change {
        let after = self.after(&change);
        let row = |(at, charge): (usize, &Charge)| {
            let mut gross = charge.part(amounts[at]);
            let mut units = 0;
            if let Some(line) = self.lines.get(at) {
                units = after.lines[at].refunded - line.refunded;
                // Whole units have the same share of the tax as on an invoice that leaves them out.
                let listed = charge.of_units(line, units);
                let kept = charge.of_units(line, line.ordered - line.refunded);
                if charge.left == kept && gross.amount == listed.amount {
                    gross = listed;
                }
            }
            charge.row(units, gross, retained.get(at).copied().unwrap_or(0))
        };
        let rows: Vec<RefundRow> = self.charges.iter().enumerate().filter_map(row).collect();
        let total: i64 = amounts.iter().sum();
        let breakdown = (!rows.is_empty()).then(|| self.routed_with_credit(rows, 0));
        change.set_refund(total);
        change.set_breakdown(breakdown);
        change
    }

    /// The money that the shop holds and may not keep after a refund, of which gift cards get `cards`.
    pub(super) fn freed(&self, total: i64, cards: i64) -> i64 {
        let mut after = self.account.clone();
        after.to_cards += cards;
        after.excess(self.refunded + total) - self.account.excess(self.refunded)
    }

    /// The rest of `total` goes back as far as the shopper has paid it.
    pub(super) fn routed(
        &self,
        rows: Vec<RefundRow>,
        total: i64,
        offset: i64,
        cards: i64,
    ) -> RefundBreakdown {
        let rest = total - offset - cards;
        let is_manual = self.bill.is_some() || (!self.is_paid && self.account.received() > 0);
        let to_payment = if is_manual {
            self.freed(total, cards).min(rest)
        } else {
            i64::from(self.is_paid) * rest
        };
        let mut breakdown = RefundBreakdown::new(rows);
        breakdown.offset = offset;
        breakdown.to_gift_cards = cards;
        breakdown.to_payment = to_payment;
        breakdown.not_charged = rest - to_payment;
        breakdown
    }

    /// The refund of a change that comes next.
    pub(crate) fn breakdown_of(&self, change: &Change) -> RefundBreakdown {
        match change.breakdown() {
            Some(breakdown) => breakdown.clone(),
            None if change.refund() > 0 => self.after(change).last_refund,
            None => RefundBreakdown::default(),
        }
    }
}
