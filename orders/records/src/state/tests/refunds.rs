//! Each unit is refunded once, and what is refunded in full ends.

use serde_json::json;

use super::*;

fn units(name: &str, quantity: u32) -> Vec<Units> {
    let sku = sku(name);
    vec![Units { sku, quantity }]
}

/// A paid order with `shipped` of its three units of `a` at the shopper.
fn shipped(shipped: u32) -> OrderState {
    let mut state = placed();
    carry_out(&mut state, &Command::Pay { reference: None });
    carry_out(&mut state, &Command::Allocate { lines: Vec::new() });
    let ship = Command::Ship {
        carrier: "DHL".to_owned(),
        tracking: None,
        lines: units("a", shipped),
    };
    carry_out(&mut state, &ship);
    state
}

fn keep(quantity: u32) -> Command {
    Command::Refund(Refund::Lines(units("a", quantity)))
}

fn cancel(name: &str, quantity: u32) -> Command {
    let lines = units(name, quantity);
    Command::CancelUnits { lines }
}

fn request() -> Command {
    Command::RequestReturn {
        lines: units("a", 1),
        is_withdrawal: true,
    }
}

fn take_back(already_refunded: Option<u32>) -> Command {
    Command::Return {
        lines: vec![back("a", 1)],
        already_refunded: already_refunded.map_or_else(Vec::new, |said| units("a", said)),
    }
}

#[test]
fn an_unshipped_unit_is_not_the_one_that_the_shopper_kept() {
    let mut state = shipped(1);
    assert_eq!(carry_out(&mut state, &keep(1)), 667);
    assert_eq!(carry_out(&mut state, &cancel("a", 1)), 666);
    assert_eq!(
        carry_out(&mut state, &take_back(Some(0))),
        0,
        "she has no other one"
    );
}

#[test]
fn a_return_is_refunded_unless_it_has_the_refunded_unit() {
    for (before, said, refund) in [
        (vec![keep(1)], Some(0), 666),
        (vec![keep(1)], Some(1), 0),
        (vec![keep(1)], None, 0),
        (vec![keep(1), request()], None, 666),
        (vec![request(), keep(1)], None, 0),
        (vec![request(), keep(1)], Some(0), 666),
    ] {
        let mut state = shipped(3);
        for command in &before {
            carry_out(&mut state, command);
        }
        let found = carry_out(&mut state, &take_back(said));
        assert_eq!(found, refund, "{before:?} {said:?}");
    }
}

#[test]
fn refunded_units_do_not_ship() {
    let whole = Command::Refund(Refund::Amount(Money::new(PAID, Currency::EUR)));
    for (command, left) in [(keep(2), [1, 2]), (whole, [0, 0])] {
        let mut state = shipped(1);
        let change = state.decide(&command).unwrap().unwrap();
        state.apply(&change, OffsetDateTime::UNIX_EPOCH);
        let cancel = state.follow_up(&change).unwrap();
        assert_eq!(carry_out(&mut state, &cancel), 0);
        assert_eq!(state.follow_up(&change), None);
        let found: Vec<u32> = state.lines.iter().map(LineState::left).collect();
        assert_eq!(found, left);
    }
}

#[test]
fn shipping_goes_back_once_with_the_last_unit_that_needs_it() {
    let mut priced = price();
    priced.quote.lines[1].supply = Supply::Download;
    let mut state = OrderState::placed(&priced);
    assert_eq!(carry_out(&mut state, &cancel("a", 3)), 2_000 + 495);
    assert_eq!(carry_out(&mut state, &cancel("b", 1)), 50);
    assert_eq!(carry_out(&mut state, &cancel("b", 1)), 50);
}

fn amount(amount: i64) -> Command {
    Command::Refund(Refund::Amount(Money::new(amount, Currency::EUR)))
}

#[test]
fn goods_end_when_a_cancellation_returns_the_last_money() {
    let mut state = placed();
    carry_out(&mut state, &Command::Pay { reference: None });
    // Too little is left for a cent of the other line, or of the shipping.
    carry_out(&mut state, &amount(PAID - 1));
    let change = state.decide(&cancel("a", 1)).unwrap().unwrap();
    assert_eq!(change.refund(), 1);
    state.apply(&change, OffsetDateTime::UNIX_EPOCH);
    let rest = state.follow_up(&change).unwrap();
    assert_eq!(carry_out(&mut state, &rest), 0);
    assert_eq!(state.status(), OrderStatus::Cancelled);
}

#[test]
fn a_gift_card_that_the_shopper_keeps_stays_paid() {
    let mut priced = price();
    priced.quote.lines[1].supply = Supply::GiftCard;
    let mut state = OrderState::placed(&priced);
    carry_out(&mut state, &Command::Pay { reference: None });
    carry_out(&mut state, &amount(2_400));
    assert_eq!(carry_out(&mut state, &cancel("a", 3)), 95);
    assert_eq!(carry_out(&mut state, &cancel("b", 2)), 100);
}

#[test]
fn a_stored_history_keeps_its_amounts() {
    let mut state = shipped(1);
    let one = json!([{"sku": "a", "quantity": 1}]);
    for (kind, refund) in [("refunded", 667), ("cancelled_in_part", 0)] {
        let change = json!({"kind": kind, "lines": one, "refund": refund});
        let change = serde_json::from_value(change).unwrap();
        state.apply(&change, OffsetDateTime::UNIX_EPOCH);
    }
    assert_eq!(state.refunded, 667);
    assert_eq!(state.lines[0].refunded, 1);
    // The shopper can still get the money of the unit that she has.
    assert_eq!(carry_out(&mut state, &keep(1)), 666);
    assert_eq!(state.lines[0].refunded_unshipped, 0);
}
