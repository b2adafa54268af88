//! Savings of single discounts, before `combine` decides which of them apply.

use crate::{
    cart::Line,
    conditions::matches,
    discount::{Buy, Effect, Get, Off, Per},
    rounding::{ONE, half_up},
    steps::step,
};

/// Computes the saving of a product discount on each line, if it were the only one. Returns no
/// lines for other discounts.
///
/// `by_price` has the positions of the lines, the cheapest first. Equal prices go by SKU.
pub(crate) fn product_savings(effect: &Effect, lines: &[&Line], by_price: &[usize]) -> Vec<i64> {
    match effect {
        Effect::Products { items, off, per } => {
            let saving = |line: &&Line| match off {
                _ if !line.discountable || !matches(items, line) => 0,
                Off::Amount(amount) if *per == Per::Line => line.subtotal().min(*amount),
                _ => off.saving(line.unit_price, line.quantity.into()),
            };
            lines.iter().map(saving).collect()
        }
        Effect::BuyXGetY { buy, get, max_uses } => {
            buy_x_get_y(buy, get, *max_uses, lines, by_price)
        }
        Effect::Order { .. } | Effect::FreeShipping { .. } => Vec::new(),
    }
}

/// Each unit counts once: as bought or as discounted. Free units do not count.
fn buy_x_get_y(
    buy: &Buy,
    get: &Get,
    max_uses: Option<u32>,
    lines: &[&Line],
    by_price: &[usize],
) -> Vec<i64> {
    let role = |line: &&Line| {
        let counts = line.unit_price > 0;
        (
            counts && matches(&buy.items, line),
            counts && line.discountable && matches(&get.items, line),
        )
    };
    let roles: Vec<(bool, bool)> = lines.iter().map(role).collect();
    let units = |wanted: (bool, bool)| -> i64 {
        lines
            .iter()
            .zip(&roles)
            .filter(|(_, role)| **role == wanted)
            .map(|(line, _)| i64::from(line.quantity))
            .sum()
    };
    let only_buy = units((true, false));
    let only_get = units((false, true));
    let both = units((true, true));
    let x = i64::from(buy.quantity);
    let y = i64::from(get.quantity);
    let uses = ((only_buy + both) / x)
        .min((only_get + both) / y)
        .min((only_buy + only_get + both) / (x + y));
    let uses = max_uses.map_or(uses, |most| uses.min(most.into()));

    let mut wanted = uses * y;
    // The buying side keeps the units that it needs of those that match both sides.
    let mut spare = both - (uses * x - only_buy).max(0);
    let mut savings = vec![0; lines.len()];
    for &index in by_price.iter().filter(|&&index| roles[index].1) {
        let line = lines[index];
        let buys_too = roles[index].0;
        let taken = wanted
            .min(line.quantity.into())
            .min(if buys_too { spare } else { wanted });
        wanted -= taken;
        spare -= if buys_too { taken } else { 0 };
        savings[index] = get.off.saving(line.unit_price, taken);
    }
    savings
}

/// Computes the saving of each order discount on the same `base`. Rounds the running sum, so that
/// all of them together are exact.
pub(crate) fn order_savings<'a>(effects: impl Iterator<Item = &'a Effect>, base: i64) -> Vec<i64> {
    let mut exact = 0;
    let mut before = 0;
    let saving = |effect: &Effect| {
        step();
        exact += match effect {
            Effect::Order {
                off: Off::Ppm(rate),
            } => i128::from(base) * i128::from(*rate),
            Effect::Order {
                off: Off::Amount(amount),
            } => i128::from(*amount) * i128::from(ONE),
            _ => 0,
        };
        let until = base.min(half_up(exact, ONE));
        let saved = until - before;
        before = until;
        saved
    };
    effects.map(saving).collect()
}
