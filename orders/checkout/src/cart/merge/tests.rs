//! Tests of the merge of two copies.

use proptest::prelude::*;
use storefront_types::{Currency, IdempotencyKey};

use super::*;
use crate::cart::{Decision, Names, clock::at, line::tests::quote};

fn changed(cart: &CartRecord, ms: i64, change: impl FnOnce(&mut CartRecord)) -> CartRecord {
    let mut next = cart.clone();
    change(&mut next);
    next.stamp_changes(cart, ms);
    next
}

fn set(cart: &CartRecord, ms: i64, sku: &str, quantity: u32) -> CartRecord {
    let quote = quote(sku, 500, Currency::EUR);
    changed(cart, ms, |cart| match cart.line_of(&quote.sku) {
        Some(_) => cart.update(&quote.sku, quantity).unwrap(),
        None if quantity == 0 => {}
        None => cart.add(&quote, quantity, at(ms)).unwrap(),
    })
}

fn lamp_and_sofa() -> CartRecord {
    set(&set(&CartRecord::default(), 1, "lamp", 1), 2, "sofa", 2)
}

fn begin_checkout(cart: &CartRecord) -> CartRecord {
    let key: IdempotencyKey = "k".parse().unwrap();
    changed(cart, 0, |cart| {
        cart.name_checkout(Names {
            key: Some(&key),
            ..Names::default()
        });
    })
}

fn sold(cart: &CartRecord, ms: i64) -> CartRecord {
    let decision = Decision {
        first: cart.id,
        last: cart.id,
        sold: Some(cart.units()),
    };
    changed(&begin_checkout(cart), ms, |cart| cart.settle(&decision))
}

fn text(cart: &CartRecord) -> String {
    let units = cart.units().into_iter();
    let units: Vec<String> = units.map(|(sku, n)| format!("{n} {sku}")).collect();
    units.join(", ")
}

#[test]
fn a_removal_and_a_lower_quantity_survive_a_merge() {
    let base = lamp_and_sofa();
    let home = set(&base, 3, "cup", 1);
    assert_eq!(
        text(&home.merge(&set(&base, 4, "sofa", 0))),
        "1 cup, 1 lamp"
    );
    assert_eq!(
        text(&base.merge(&set(&base, 4, "sofa", 1))),
        "1 lamp, 1 sofa"
    );
}

#[test]
fn a_removed_code_stays_removed() {
    let base = changed(&lamp_and_sofa(), 3, |cart| cart.codes.push("HALF".into()));
    let row = changed(&base, 4, |cart| cart.codes.clear());
    assert!(base.merge(&row).codes.is_empty());
}

#[test]
fn a_change_wins_against_what_its_copy_knows_even_if_its_clock_is_behind() {
    let home = set(&lamp_and_sofa(), 9_000, "cup", 1);
    let row = set(&home, 5, "cup", 0);
    assert_eq!(text(&home.merge(&row)), "1 lamp, 2 sofa");
}

#[test]
fn an_older_version_of_the_same_copy_changes_nothing() {
    let row = lamp_and_sofa();
    let home = set(&row, 3, "sofa", 0);
    let merged = home.merge(&row);
    assert_eq!(merged.lines, home.lines);
    assert_eq!(merged.seen_at_ms, home.seen_at_ms);
}

#[test]
fn a_sale_elsewhere_takes_only_its_own_lines() {
    let base = lamp_and_sofa();
    let home = set(&base, 3, "cup", 1);
    let row = sold(&base, 4);
    let emptied_again = set(&set(&row, 5, "hat", 1), 6, "hat", 0);
    for row in [row, emptied_again] {
        let merged = home.merge(&row);
        assert_eq!(text(&merged), "1 cup");
        assert_eq!(merged.id, successor(base.id));
        assert_eq!(merged.seen_at_ms, Some(0), "the shopper confirms again");
    }
}

#[test]
fn a_cart_that_has_only_heard_of_its_sale_stays_undecided() {
    let row = lamp_and_sofa();
    let home = changed(&row, 3, |cart| cart.learn_checkouts(&sold(&row, 3)));
    let merged = home.merge(&row);
    assert_eq!(merged.id, row.id);
    assert!(merged.is_undecided());
}

#[test]
fn a_second_cart_gets_the_lines_of_the_first_unless_they_may_be_sold() {
    let first = lamp_and_sofa();
    let second = set(&CartRecord::default(), 3, "cup", 1);
    let merged = second.merge(&first);
    assert_eq!(merged.id, second.id);
    assert_eq!(text(&merged), "1 cup, 1 lamp, 2 sofa");

    let paying = begin_checkout(&first);
    let merged = second.merge(&paying);
    assert_eq!(text(&merged), "1 cup");
    assert_eq!(merged.parked[0].lines, first.lines);
    assert_eq!(paying.merge(&merged).parked, merged.parked);
}

fn away(cart: &CartRecord) -> CartRecord {
    changed(cart, 0, |cart| cart.go_away(&"eu".parse().unwrap()))
}

#[test]
fn a_second_cart_in_another_region_does_not_trust_a_row_without_a_checkout() {
    let row = lamp_and_sofa();
    let merged = away(&set(&CartRecord::default(), 3, "cup", 1)).merge(&row);
    assert_eq!(text(&merged), "1 cup");
    assert_eq!(merged.parked[0].lines, row.lines);
}

#[test]
fn a_sale_that_ends_elsewhere_also_takes_its_unsaved_lines() {
    let saved = lamp_and_sofa();
    let home = begin_checkout(&set(&saved, 3, "cup", 1));
    let decision = Decision {
        first: home.id,
        last: home.id,
        sold: Some(home.units()),
    };
    let row = changed(&away(&saved), 4, |cart| cart.settle(&decision));
    assert_eq!(text(&home.merge(&row)), "");
}

#[test]
fn copies_without_timestamps_keep_what_either_has() {
    let unstamped = |cart: &CartRecord| CartRecord {
        timestamps: Timestamps::new(),
        ..cart.clone()
    };
    let base = lamp_and_sofa();
    let home = unstamped(&set(&base, 3, "cup", 1));
    let row = unstamped(&set(&base, 4, "sofa", 3));
    assert_eq!(text(&home.merge(&row)), "1 cup, 1 lamp, 3 sofa");
    assert_eq!(text(&base.merge(&unstamped(&sold(&base, 4)))), "");
    assert_eq!(text(&base.merge(&CartRecord::default())), "1 lamp, 2 sofa");
}

#[test]
fn tombstones_are_bounded() {
    let mut cart = lamp_and_sofa();
    for nth in 0..3 * MAX_TOMBSTONES {
        let sku = format!("s{nth}");
        cart = set(&set(&cart, 3, &sku, 1), 3, &sku, 0);
    }
    assert_eq!(cart.timestamps.len(), MAX_TOMBSTONES + 3);
}

proptest! {
    #[test]
    fn three_copies_converge_in_any_order(
        changes in prop::collection::vec((0..3usize, 0..40i64, 0..3usize, 0..3u32), 0..12),
    ) {
        let mut copies = [(); 3].map(|()| CartRecord::default());
        copies.fill(lamp_and_sofa());
        for (copy, ms, sku, quantity) in changes {
            copies[copy] = set(&copies[copy], ms, ["lamp", "sofa", "cup"][sku], quantity);
        }
        let [a, b, c] = &copies;
        let all = a.merge(b).merge(c);
        prop_assert_eq!(text(&all), text(&c.merge(&b.merge(a))));
        prop_assert_eq!(text(&all), text(&b.merge(c).merge(a).merge(b)));
    }
}
