//! The locations of an order's units. Parcels and cancellations take units from the first location of
//! a line, so those that are left are the last ones. Pure.

use orders_outbox::UnitsAt;
use storefront_types::{LocationId, Sku};

/// Stands for the location of goods that have never had stock. The catalog names it.
pub const PLACEHOLDER: &str = "made-to-order";

/// Units at a location.
pub type Allocation = (LocationId, u32);

pub fn of_sku(lines: &[UnitsAt], sku: &Sku) -> Vec<Allocation> {
    let own = lines.iter().filter(|line| line.sku == *sku);
    own.map(|line| (line.location.clone(), line.quantity))
        .collect()
}

pub fn units_at(sku: &Sku, places: Vec<Allocation>) -> impl Iterator<Item = UnitsAt> {
    places.into_iter().map(|(location, quantity)| UnitsAt {
        sku: sku.clone(),
        quantity,
        location,
    })
}

pub(crate) fn first<'a>(
    places: impl Iterator<Item = &'a Allocation>,
    mut units: u32,
) -> Vec<Allocation> {
    let taken = places.map(|(at, here)| {
        let here = units.min(*here);
        units -= here;
        (at.clone(), here)
    });
    taken.filter(|(_, here)| *here > 0).collect()
}

pub fn units(places: &[Allocation]) -> u32 {
    places
        .iter()
        .fold(0, |sum, (_, here)| sum.saturating_add(*here))
}

/// Where the units are that are `left`. Those without a known location are at `otherwise`.
pub fn remaining(
    places: &[Allocation],
    left: u32,
    otherwise: Option<&LocationId>,
) -> Vec<Allocation> {
    let mut remaining = first(places.iter().rev(), left);
    let unknown = left - units(&remaining);
    remaining.extend(
        otherwise
            .filter(|_| unknown > 0)
            .map(|at| (at.clone(), unknown)),
    );
    remaining.reverse();
    remaining
}

/// Where the `cancelled` units were, after which `left` are left.
pub(crate) fn cancelled(
    places: &[Allocation],
    (cancelled, left): (u32, u32),
    otherwise: Option<&LocationId>,
) -> Vec<Allocation> {
    first(
        remaining(places, cancelled + left, otherwise).iter(),
        cancelled,
    )
}

/// Puts units at the `named` locations. The others stay where they are.
pub fn reallocated(current: &[Allocation], named: &[Allocation]) -> Vec<Allocation> {
    let mut staying = current.to_vec();
    for (location, wanted) in named {
        let mut wanted = *wanted;
        for (_, here) in staying.iter_mut().filter(|(at, _)| at == location) {
            let there_already = wanted.min(*here);
            *here -= there_already;
            wanted -= there_already;
        }
    }
    first(named.iter().chain(&staying), units(current))
}

/// Joins neighbours with the same location, and drops empty entries.
fn joined(places: &[Allocation]) -> Vec<Allocation> {
    let mut places = places.to_vec();
    places.retain(|(_, here)| *here > 0);
    let runs = places.chunk_by(|a, b| a.0 == b.0);
    runs.map(|run| (run[0].0.clone(), units(run))).collect()
}

/// Puts up to `cancelled` of the `uncovered` units first, so that a cancellation takes them.
pub(crate) fn uncovered_first(
    current: &[Allocation],
    uncovered: &[Allocation],
    cancelled: u32,
) -> Vec<Allocation> {
    let after = reallocated(current, &first(uncovered.iter(), cancelled));
    // The order may have moved since `uncovered` was read.
    if gains(current, &after).is_empty() {
        joined(&after)
    } else {
        current.to_vec()
    }
}

/// Leaves at most `staying` units at `from`. The others go to `to`, and leave first.
pub(crate) fn shifted(
    current: &[Allocation],
    (from, to): (&LocationId, &LocationId),
    mut staying: u32,
) -> Vec<Allocation> {
    let mut after = current.to_vec();
    for (_, here) in after.iter_mut().filter(|(at, _)| at == from) {
        *here = staying.min(*here);
        staying -= *here;
    }
    after.push((to.clone(), units(current) - units(&after)));
    after.sort_by_key(|(at, _)| at != to);
    joined(&after)
}

/// Rearranges the units that are `left`. Those that are gone keep their positions, on which an
/// unfinished restock relies.
pub(crate) fn rearranged(
    places: &[Allocation],
    left: u32,
    arrange: impl FnOnce(&[Allocation]) -> Vec<Allocation>,
) -> Vec<Allocation> {
    let mut after = first(places.iter(), units(places).saturating_sub(left));
    after.extend(arrange(&remaining(places, left, None)));
    joined(&after)
}

/// The free units that each location gains if a line moves, the losses first.
pub fn gains(before: &[Allocation], after: &[Allocation]) -> Vec<(LocationId, i64)> {
    let mut gains: Vec<(LocationId, i64)> = Vec::new();
    let before = before.iter().map(|(at, units)| (at, i64::from(*units)));
    let after = after.iter().map(|(at, units)| (at, -i64::from(*units)));
    for (location, units) in before.chain(after) {
        match gains.iter_mut().find(|(at, _)| at == location) {
            Some((_, gain)) => *gain += units,
            None => gains.push((location.clone(), units)),
        }
    }
    gains.retain(|(_, gain)| *gain != 0);
    gains.sort_by_key(|(_, gain)| *gain);
    gains
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at<T: Copy>(places: &[(&str, T)]) -> Vec<(LocationId, T)> {
        let place = |(name, units): &(&str, T)| (name.parse().unwrap(), *units);
        places.iter().map(place).collect()
    }

    #[test]
    fn units_leave_from_the_first_location() {
        let places = at(&[("a", 2), ("b", 3)]);
        assert_eq!(remaining(&places, 4, None), at(&[("a", 1), ("b", 3)]));
        assert_eq!(remaining(&places, 0, None), []);
        assert_eq!(cancelled(&places, (2, 2), None), at(&[("a", 1), ("b", 1)]));
        let other = "c".parse().unwrap();
        assert_eq!(remaining(&[], 2, Some(&other)), at(&[("c", 2)]));
    }

    #[test]
    fn a_move_leaves_the_other_units_alone() {
        let current = at(&[("a", 2), ("b", 1)]);
        let after = reallocated(&current, &at(&[("b", 2)]));
        assert_eq!(after, at(&[("b", 2), ("a", 1)]));
        assert_eq!(gains(&current, &after), at(&[("b", -1), ("a", 1)]));
        assert_eq!(
            gains(&current, &reallocated(&current, &at(&[("b", 1)]))),
            []
        );
    }
}
