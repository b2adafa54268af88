//! The breakdown of a refund that a release up to `2eb37e8e` has stored without one. Pure.
//!
//! These rules must not change: sellers were paid by them, and the credit notes of later refunds
//! complete the taxes of those that the releases issued.

use std::collections::BTreeSet;

use catalog_api::Supply;
use orders_api::{RefundBreakdown, RefundItem};
use storefront_types::SellerId;

use super::{
    LineState, OrderState,
    charges::{Charge, Gross, divide, share},
};
use crate::command::Change;

impl OrderState {
    /// `after` has the units of the change.
    pub(super) fn legacy_breakdown(&self, after: &Self, change: &Change) -> RefundBreakdown {
        let mut left: Vec<Gross> = self.charges.iter().map(|charge| charge.left).collect();
        for seller in self.sellers() {
            let due = self.legacy_due(after, change, seller.as_ref());
            if due > 0 {
                let kept = self.legacy_left(after, seller.as_ref(), due);
                for (at, charge) in self.charges.iter().enumerate() {
                    if charge.seller == seller {
                        left[at] = kept[at];
                    }
                }
            }
        }
        let row = |(at, charge): (usize, &Charge)| {
            let line = self.lines.get(at);
            let units = line.map_or(0, |line| {
                after.lines[at].refunded.saturating_sub(line.refunded)
            });
            let gross = Gross {
                amount: charge.left.amount - left[at].amount,
                tax: charge.left.tax - left[at].tax,
            };
            charge.row(units, gross, 0)
        };
        let rows = self.charges.iter().enumerate().filter_map(row).collect();
        // Every earlier refund counts as one to the gift cards.
        let cards = (self.account.cards() - self.refunded).clamp(0, change.refund());
        self.routed(rows, change.refund(), 0, cards)
    }

    /// What a sub-order gives back: the full price of the units, whatever amounts went back before, up
    /// to what it has left.
    fn legacy_due(&self, after: &Self, change: &Change, seller: Option<&SellerId>) -> i64 {
        match change {
            _ if self.sub_orders.is_empty() => return change.refund(),
            Change::Refunded {
                lines,
                refund,
                seller: payer,
                ..
            } if lines.is_empty() => return i64::from(payer.as_ref() == seller) * refund,
            _ => {}
        }
        let listed = self.of_charges(seller, |at, _| {
            self.listed(at).amount - after.listed(at).amount
        });
        let cards = after
            .lines_of(seller)
            .filter(|line| line.supply == Supply::GiftCard && change.covers().is_some());
        let cards: i64 = cards.map(LineState::price_kept).sum();
        (self.left_of(seller) - cards)
            .max(0)
            .min(listed.iter().sum())
    }

    /// The price of what the shopper keeps of a charge, without the amounts that staff chose.
    fn listed(&self, at: usize) -> Gross {
        let charge = &self.charges[at];
        if let Some(line) = self.lines.get(at) {
            return charge.of_units(line, line.ordered.saturating_sub(line.refunded));
        }
        let is_refunded = match charge.item == RefundItem::Fee {
            true => self.is_refunded_whole(),
            false => self.has_refunded_shipping(charge.seller.as_ref()),
        };
        if is_refunded {
            Gross::default()
        } else {
            charge.price
        }
    }

    /// What each charge of a sub-order has left afterwards. All amounts so far are spread anew over what
    /// the shopper keeps, with gift cards last.
    fn legacy_left(&self, after: &Self, seller: Option<&SellerId>, due: i64) -> Vec<Gross> {
        let own = |gross: &dyn Fn(usize, &Charge) -> Gross| -> Vec<Gross> {
            let amounts = self.of_charges(seller, |at, charge| gross(at, charge).amount);
            let taxes = self.of_charges(seller, |at, charge| gross(at, charge).tax);
            let both = amounts.into_iter().zip(taxes);
            both.map(|(amount, tax)| Gross { amount, tax }).collect()
        };
        let mut left = own(&|at, _| after.listed(at));
        let reduction = sum(&left) - (self.left_of(seller) - due);
        if reduction < 0 {
            // The shop had retained something before it was rolled back to a release.
            let before = own(&|_, charge| charge.left);
            left.clone_from(&before);
            self.reduce(&mut left, due, &before);
        } else if after.has_proportional_reduction {
            self.reduce(&mut left, reduction, &own(&|_, charge| charge.price));
        } else {
            let mut rest = reduction;
            for is_card in [false, true] {
                let weights = own(&|at, charge| match charge.is_gift_card == is_card {
                    true => after.listed(at),
                    false => Gross::default(),
                });
                let taken = rest.min(sum(&weights));
                self.reduce(&mut left, taken, &weights);
                rest -= taken;
            }
        }
        left
    }

    /// Rounds for each tax rate first, as the credit notes of the releases did.
    fn reduce(&self, left: &mut [Gross], amount: i64, weights: &[Gross]) {
        let rates: BTreeSet<u32> = self.charges.iter().map(|charge| charge.ppm).collect();
        let of_rate = |ppm: &u32| -> (Vec<i64>, Vec<i64>) {
            let weights = weights.iter().zip(&self.charges);
            weights
                .map(|(weight, charge)| match charge.ppm == *ppm {
                    true => (weight.amount, weight.tax),
                    false => (0, 0),
                })
                .unzip()
        };
        let rates: Vec<_> = rates.iter().map(of_rate).collect();
        let sums: Vec<i64> = rates.iter().map(|(all, _)| all.iter().sum()).collect();
        for ((amounts, taxes), part) in rates.iter().zip(divide(amount, &sums)) {
            let tax = share(amount, taxes.iter().sum(), sum(weights));
            let parts = divide(part, amounts).into_iter().zip(divide(tax, taxes));
            for (left, (amount, tax)) in left.iter_mut().zip(parts) {
                left.amount -= amount;
                left.tax -= tax;
            }
        }
    }
}

fn sum(all: &[Gross]) -> i64 {
    all.iter().map(|gross| gross.amount).sum()
}
