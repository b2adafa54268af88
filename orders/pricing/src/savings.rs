//! Savings of single discounts, before `combine` decides which of them apply.

use crate::{
    cart::Line,
    conditions::matches,
    discount::{Buy, Discount, Effect, Get, Off, Per},
    rounding::{ONE, half_up},
    sales::SalePrices,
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
            let units = buy_x_get_y(buy, get, *max_uses, lines, by_price).into_iter();
            let saving =
                |(line, units): (&&Line, Taken)| get.off.saving(line.unit_price, units.discounted);
            lines.iter().zip(units).map(saving).collect()
        }
        Effect::Order { .. } | Effect::FreeShipping { .. } => Vec::new(),
    }
}

/// The list price of the goods that have earned a product discount, on each line. `won` is its saving on
/// each. `None` if the discounted goods earn it alone.
pub(crate) fn earners(
    discount: &Discount,
    lines: &[&Line],
    won: &[i64],
    prices: &SalePrices<'_>,
) -> Option<Vec<i64>> {
    let mut earned: Vec<i64> = match &discount.effect {
        Effect::BuyXGetY { buy, get, max_uses } => {
            let units = buy_x_get_y(buy, get, *max_uses, lines, &by_price(lines)).into_iter();
            let value = |(line, units): (&&Line, Taken)| {
                line.unit_price * (units.bought + units.discounted)
            };
            lines.iter().zip(units).map(value).collect()
        }
        _ => {
            let value = |(line, won): (&&Line, &i64)| if *won > 0 { line.subtotal() } else { 0 };
            lines.iter().zip(won).map(value).collect()
        }
    };
    let conditions = &discount.conditions;
    let has_minimum = conditions.min_quantity > 0 || conditions.min_subtotal > 0;
    let counts = |line: &Line| has_minimum && matches(&conditions.items, line);
    let own = lines
        .iter()
        .zip(&earned)
        .filter(|(line, earned)| **earned > 0 && counts(line));
    let own: Vec<&Line> = own.map(|(line, _)| *line).collect();
    if own.iter().map(|line| line.quantity).sum::<u32>() < conditions.min_quantity
        || own.iter().map(|line| prices.subtotal(line)).sum::<i64>() < conditions.min_subtotal
    {
        for (line, earned) in lines
            .iter()
            .zip(&mut earned)
            .filter(|(line, _)| counts(line))
        {
            *earned = line.subtotal();
        }
    } else if !matches!(discount.effect, Effect::BuyXGetY { .. }) {
        return None;
    }
    Some(earned)
}

/// The positions of the lines, the cheapest first. Equal prices keep their order.
pub(crate) fn by_price(lines: &[&Line]) -> Vec<usize> {
    let mut by_price: Vec<usize> = (0..lines.len()).collect();
    by_price.sort_by_key(|&index| lines[index].unit_price);
    by_price
}

/// The units of a line that take part in "buy X, get Y".
#[derive(Clone, Copy, Default)]
struct Taken {
    bought: i64,
    discounted: i64,
}

/// Each unit counts once: as bought or as discounted. Free units do not count.
fn buy_x_get_y(
    buy: &Buy,
    get: &Get,
    max_uses: Option<u32>,
    lines: &[&Line],
    by_price: &[usize],
) -> Vec<Taken> {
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
    let mut units = vec![Taken::default(); lines.len()];
    for &index in by_price.iter().filter(|&&index| roles[index].1) {
        let line = lines[index];
        let buys_too = roles[index].0;
        let taken = wanted
            .min(line.quantity.into())
            .min(if buys_too { spare } else { wanted });
        wanted -= taken;
        spare -= if buys_too { taken } else { 0 };
        units[index].discounted = taken;
    }
    let mut needed = uses * x;
    for &index in by_price.iter().rev().filter(|&&index| roles[index].0) {
        units[index].bought =
            needed.min(i64::from(lines[index].quantity) - units[index].discounted);
        needed -= units[index].bought;
    }
    units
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
