//! Finds the combination of discounts with the largest saving before tax.

use std::{cmp::Reverse, iter};

use orders_api::{DiscountReason, Id};

use crate::{
    cart::Line,
    discount::{Class, Discount, Effect},
    quote::{Deduction, Explanation, Subject},
    rounding::spread,
    sales::SalePrices,
    savings::{by_price, earners, order_savings, product_savings},
    steps::step,
};

/// Every set of classes. With equal savings, the first one wins.
const CLASS_SETS: [&[Class]; 8] = [
    &[],
    &[Class::Product],
    &[Class::Order],
    &[Class::Shipping],
    &[Class::Product, Class::Order],
    &[Class::Product, Class::Shipping],
    &[Class::Order, Class::Shipping],
    &[Class::Product, Class::Order, Class::Shipping],
];

/// A discount whose conditions the cart meets.
pub(crate) struct Candidate<'a> {
    pub(crate) discount: &'a Discount,
    /// The saving of a product discount on each line, if it were the only one.
    by_line: Vec<i64>,
}

/// A discount of a combination, and its saving of more than 0.
#[derive(Clone, Copy)]
pub(crate) struct Saving<'c> {
    pub(crate) candidate: &'c Candidate<'c>,
    pub(crate) amount: i64,
}

pub(crate) struct Candidates<'a> {
    lines: &'a [&'a Line],
    shipping_price: i64,
    /// The price of the goods that may have a discount.
    pub(crate) base: i64,
    /// By id.
    pub(crate) all: Vec<Candidate<'a>>,
}

impl Saving<'_> {
    pub(crate) fn class(&self) -> Class {
        self.candidate.discount.effect.class()
    }
}

/// Decides whether two discounts may apply to the same order.
pub(crate) fn may_combine(a: &Discount, b: &Discount) -> bool {
    step();
    let a_class = a.effect.class();
    let b_class = b.effect.class();
    let both_ship = a_class == Class::Shipping && b_class == Class::Shipping;
    !both_ship && a.allows(b_class) && b.allows(a_class)
}

/// The smallest rank wins: the larger saving, then fewer codes, so that no limited coupon is
/// wasted, then the ids.
fn rank<'c>(savings: &[Saving<'c>]) -> (Reverse<i64>, usize, Vec<&'c Id>) {
    let total = savings.iter().map(|saving| saving.amount).sum();
    let codes = savings
        .iter()
        .filter(|saving| saving.candidate.discount.code.is_some())
        .count();
    (
        Reverse(total),
        codes,
        savings
            .iter()
            .map(|saving| &saving.candidate.discount.id)
            .collect(),
    )
}

impl<'a> Candidates<'a> {
    /// Takes the lines by SKU and the discounts by id.
    pub(crate) fn new(
        lines: &'a [&'a Line],
        shipping_price: i64,
        discounts: &[&'a Discount],
    ) -> Self {
        let by_price = by_price(lines);
        let candidate = |&discount: &&'a Discount| {
            let by_line = product_savings(&discount.effect, lines, &by_price);
            Candidate { discount, by_line }
        };
        let all = discounts.iter().map(candidate).collect();
        let base = lines
            .iter()
            .filter(|line| line.discountable)
            .map(|line| line.subtotal())
            .sum();
        Self {
            lines,
            shipping_price,
            base,
            all,
        }
    }

    /// The best combination, by id.
    pub(crate) fn best(&self) -> Vec<Saving<'_>> {
        CLASS_SETS
            .iter()
            .map(|classes| self.best_of(classes))
            .min_by_key(|savings| rank(savings))
            .unwrap_or_default()
    }

    /// The best combination of discounts that allow every other class of the set.
    ///
    /// In each class, either all discounts that allow their own class apply, or one that does not.
    /// A larger product saving never raises the price after order discounts, so it is right to
    /// choose the product discounts first.
    fn best_of(&self, classes: &[Class]) -> Vec<Saving<'_>> {
        let mut base = self.base;
        let mut best = Vec::new();
        for &class in classes {
            let is_admitted = |candidate: &&Candidate<'_>| {
                let discount = candidate.discount;
                discount.effect.class() == class
                    && classes
                        .iter()
                        .all(|&other| other == class || discount.allows(other))
            };
            let joins = |candidate: &&Candidate<'_>| {
                class != Class::Shipping && candidate.discount.allows(class)
            };
            let (together, single): (Vec<_>, Vec<_>) =
                self.all.iter().filter(is_admitted).partition(joins);
            let groups = iter::once(together).chain(single.into_iter().map(|one| vec![one]));
            let savings = groups
                .map(|group| self.savings(class, &group, base))
                .min_by_key(|savings| rank(savings));
            let savings = savings.unwrap_or_default();
            if class == Class::Product {
                base -= savings.iter().map(|saving| saving.amount).sum::<i64>();
            }
            best.extend(savings);
        }
        best.sort_unstable_by_key(|saving| &saving.candidate.discount.id);
        best
    }

    /// Computes the savings of discounts of one class that apply together. The goods cost `base`
    /// after product discounts.
    pub(crate) fn savings<'c>(
        &'c self,
        class: Class,
        group: &[&'c Candidate<'c>],
        base: i64,
    ) -> Vec<Saving<'c>> {
        let effects = group.iter().map(|candidate| &candidate.discount.effect);
        let amounts = match class {
            Class::Product => {
                let mut amounts = vec![0; group.len()];
                for (line, winner) in self.winners(group).into_iter().enumerate() {
                    winner
                        .into_iter()
                        .for_each(|index| amounts[index] += group[index].by_line[line]);
                }
                amounts
            }
            Class::Order => order_savings(effects, base),
            Class::Shipping => effects
                .map(|effect| shipping_saving(effect, self.shipping_price))
                .collect(),
        };
        let savings = group
            .iter()
            .zip(amounts)
            .map(|(&candidate, amount)| Saving { candidate, amount });
        savings.filter(|saving| saving.amount > 0).collect()
    }

    /// The position of each line's best product discount in `group`, which goes by id.
    fn winners(&self, group: &[&Candidate<'_>]) -> Vec<Option<usize>> {
        let winner = |line: usize| {
            let rank = |candidate: &&Candidate<'_>| {
                step();
                (
                    Reverse(candidate.by_line[line]),
                    candidate.discount.code.is_some(),
                )
            };
            let (index, (saving, _)) = group
                .iter()
                .map(rank)
                .enumerate()
                .min_by_key(|(_, rank)| *rank)?;
            (saving.0 > 0).then_some(index)
        };
        (0..self.lines.len()).map(winner).collect()
    }

    /// The discounts of each line: its share of each product discount, then of each order discount. A
    /// discount lies on the goods that earned it, so that a return of those takes it along.
    pub(crate) fn deductions(
        &self,
        applied: &[Saving<'_>],
        prices: &SalePrices<'_>,
    ) -> Vec<Vec<Deduction>> {
        let of = |class| applied.iter().filter(move |saving| saving.class() == class);
        let products: Vec<&Candidate<'_>> =
            of(Class::Product).map(|saving| saving.candidate).collect();
        let winners = self.winners(&products);
        let mut rest: Vec<i64> = self
            .lines
            .iter()
            .map(|line| {
                if line.discountable {
                    line.subtotal()
                } else {
                    0
                }
            })
            .collect();
        let mut shares: Vec<Vec<i64>> = Vec::new();
        for (position, candidate) in products.iter().enumerate() {
            let won = |(&winner, &saved)| if winner == Some(position) { saved } else { 0 };
            let won: Vec<i64> = winners.iter().zip(&candidate.by_line).map(won).collect();
            take(&mut rest, &won);
            shares.push(won);
        }
        for (candidate, won) in products.iter().zip(&mut shares) {
            if let Some(earned) = earners(candidate.discount, self.lines, won, prices) {
                // No line gets more than its other discounts leave. Those that won still have room.
                rest.iter_mut()
                    .zip(&*won)
                    .for_each(|(rest, won)| *rest += won);
                let weights: Vec<i64> = earned
                    .iter()
                    .zip(&rest)
                    .map(|(earned, rest)| *earned.min(rest))
                    .collect();
                *won = spread(won.iter().sum(), &weights);
                take(&mut rest, won);
            }
        }
        for saving in of(Class::Order) {
            let parts = spread(saving.amount, &rest);
            take(&mut rest, &parts);
            shares.push(parts);
        }
        let mut deductions = vec![Vec::new(); self.lines.len()];
        for (saving, parts) in of(Class::Product).chain(of(Class::Order)).zip(shares) {
            for (line, amount) in deductions
                .iter_mut()
                .zip(parts)
                .filter(|(_, amount)| *amount > 0)
            {
                let id = saving.candidate.discount.id.clone();
                line.push(Deduction { id, amount });
            }
        }
        deductions
    }

    /// Explains why each discount applies or does not.
    pub(crate) fn explain(&self, applied: &[Saving<'_>]) -> Vec<Explanation> {
        let reason = |candidate: &Candidate<'_>| {
            let discount = candidate.discount;
            if let Some(saving) = applied
                .iter()
                .find(|saving| saving.candidate.discount.id == discount.id)
            {
                return DiscountReason::Applied {
                    saved: saving.amount,
                };
            }
            let would_save = self
                .savings(discount.effect.class(), &[candidate], self.base)
                .iter()
                .map(|saving| saving.amount)
                .sum();
            let rivals = applied
                .iter()
                .map(|saving| saving.candidate.discount)
                .filter(|other| !may_combine(discount, other));
            let with: Vec<Id> = rivals.map(|other| other.id.clone()).collect();
            match would_save {
                0 => DiscountReason::NothingToDiscount,
                _ if with.is_empty() => DiscountReason::AddsNothing { would_save },
                _ => DiscountReason::NotCombined { would_save, with },
            }
        };
        let explain = |candidate: &Candidate<'_>| {
            let subject = Subject::Discount(candidate.discount.id.clone());
            Explanation {
                subject,
                result: reason(candidate),
            }
        };
        self.all.iter().map(explain).collect()
    }
}

fn take(rest: &mut [i64], parts: &[i64]) {
    rest.iter_mut()
        .zip(parts)
        .for_each(|(rest, part)| *rest -= part);
}

fn shipping_saving(effect: &Effect, price: i64) -> i64 {
    match effect {
        Effect::FreeShipping { max_price } if max_price.is_none_or(|most| price <= most) => price,
        _ => 0,
    }
}
