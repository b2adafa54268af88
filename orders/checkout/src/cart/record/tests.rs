//! Tests of a cart's record.

use storefront_types::IdempotencyKey;

use super::*;
use crate::cart::{Hint, Names, clock::at, line::tests::quote};

const CUP: i64 = 500;

fn cart(lines: &[(&str, u32)]) -> CartRecord {
    let mut cart = CartRecord::default();
    for (sku, units) in lines {
        cart.add(&quote(sku, CUP, Currency::EUR), *units, at(10_000))
            .unwrap();
    }
    cart
}

fn names<'a>(
    cart: Option<OrderId>,
    quote: Option<&'a str>,
    key: Option<&'a IdempotencyKey>,
) -> Names<'a> {
    Names { cart, quote, key }
}

fn key(text: &str) -> IdempotencyKey {
    text.parse().unwrap()
}

#[test]
fn a_cart_knows_what_nobody_can_withdraw_from() {
    let mut cart = cart(&[("cup", 1)]);
    let mut file = quote("file", CUP, Currency::EUR);
    file.attributes.supply = catalog_api::Supply::Download;
    let mut made_to_measure = quote("shirt", CUP, Currency::EUR);
    made_to_measure.attributes.no_withdrawal = true;
    cart.add(&file, 1, at(10_000)).unwrap();
    cart.add(&made_to_measure, 1, at(10_000)).unwrap();
    let lines = cart.shown().lines;
    let found: Vec<bool> = lines.iter().map(|line| line.no_withdrawal).collect();
    assert_eq!(found, [false, true, true]);
}

#[test]
fn a_checkout_names_its_cart() {
    let mut cart = cart(&[("cup", 1)]);
    let id = cart.id;
    let other = successor(id);
    let [refused, bought] = ["k0", "k1"].map(key);
    let by_key = |key| names(None, None, Some(key));
    cart.name_checkout(by_key(&refused));
    cart.forget_checkout(by_key(&refused), id);
    assert!(!cart.is_undecided());
    assert_eq!(cart.name_checkout(by_key(&bought)), (id, Hint::Added));
    assert_eq!(cart.name_checkout(by_key(&bought)), (id, Hint::Unchanged));
    assert!(cart.is_undecided());
    let reused = cart.name_checkout(names(Some(other), None, Some(&bought)));
    assert_eq!(reused, (other, Hint::OtherCart));
    cart.settle(&Decision {
        first: id,
        last: id,
        sold: Some(cart.units()),
    });
    assert_eq!(cart.id, other);
    assert_eq!(cart.named_by(by_key(&refused)), NO_CART);
    cart.add(&quote("sofa", CUP, Currency::EUR), 1, at(20_000))
        .unwrap();
    assert_eq!(cart.named_by(by_key(&bought)), id);
    assert_eq!(cart.named_by(by_key(&refused)), cart.id);
}

#[test]
fn a_decision_changes_only_its_own_cart() {
    let mut cart = cart(&[("cup", 2), ("hat", 1)]);
    let first = cart.id;
    let last = successor(first);
    let refused = Decision {
        first,
        last: first,
        sold: None,
    };
    cart.settle(&refused);
    assert_eq!(cart.id, last, "a refused cart keeps its lines");
    assert_eq!(cart.lines.len(), 2, "a refused cart keeps its lines");
    cart.settle(&refused);
    assert_eq!(cart.id, last, "a repeated decision changes nothing");
    let sold = Decision {
        first,
        last,
        sold: Some(vec![(Sku::parse("cup").unwrap(), 2)]),
    };
    cart.settle(&sold);
    assert_eq!(cart.id, successor(last));
    assert_eq!(cart.units(), vec![(Sku::parse("hat").unwrap(), 1)]);
}

#[test]
fn the_cart_shows_changed_prices_until_the_shopper_changes_it() {
    let mut cart = cart(&[("cup", 1), ("hat", 2)]);
    assert_eq!(cart.total(), Some(Money::new(1_500, Currency::EUR)));
    assert!(!cart.reprice(
        &[
            quote("cup", CUP, Currency::EUR),
            quote("hat", CUP, Currency::EUR)
        ],
        WantedCurrency::AsItIs,
        20
    ));
    assert!(cart.reprice(
        &[quote("cup", 700, Currency::EUR)],
        WantedCurrency::AsItIs,
        30
    ));
    for _ in 0..2 {
        let shown = cart.shown();
        assert_eq!(shown.lines.len(), 1);
        assert_eq!(shown.total, Some(Money::new(700, Currency::EUR)));
        let [
            CartChange::PriceChanged { from, .. },
            CartChange::SoldNoMore { quantity: 2, .. },
        ] = &shown.changes[..]
        else {
            panic!("{:?}", shown.changes)
        };
        assert_eq!(from.amount(), CUP);
    }
    cart.update(&Sku::parse("hat").unwrap(), 0).unwrap();
    assert!(cart.shown().changes.is_empty());
}

#[test]
fn an_old_copy_of_a_bought_cart_loses_the_sold_units() {
    let old = cart(&[("cup", 1), ("hat", 1)]);
    let bought = successor(old.id);
    let orders = BTreeMap::from([(bought, vec![(Sku::parse("cup").unwrap(), 1)])]);
    assert_eq!(ids_to_check(old.id, &orders).len(), 1 + 1 + MAX_SUCCESSORS);
    let mut current = old.clone();
    current.remove_sold(&orders);
    assert_eq!(current.id, successor(bought));
    assert_eq!(current.units(), vec![(Sku::parse("hat").unwrap(), 1)]);
    let mut unsold = old.clone();
    unsold.remove_sold(&BTreeMap::new());
    assert_eq!(unsold, old);
}

/// A quote in euros with a price in dollars.
fn also_in_dollars(sku: &str) -> PriceQuote {
    PriceQuote {
        other_prices: vec![Money::new(2 * CUP, Currency::USD)],
        ..quote(sku, CUP, Currency::EUR)
    }
}

#[test]
fn a_cart_has_one_currency_which_follows_the_pages() {
    let mut cart = cart(&[("cup", 1), ("hat", 2)]);
    let quotes = [also_in_dollars("cup"), also_in_dollars("hat")];
    let mut total = |wanted| {
        cart.reprice(&quotes, wanted, 20);
        let shown = cart.shown();
        assert_eq!(shown.changes, [], "another currency is no news");
        shown.total.unwrap()
    };
    let in_dollars = Money::new(6 * CUP, Currency::USD);
    let in_euros = Money::new(3 * CUP, Currency::EUR);
    assert_eq!(
        total(WantedCurrency::Given(Currency::USD)),
        in_dollars,
        "all lines change"
    );
    assert_eq!(total(WantedCurrency::AsItIs), in_dollars);
    assert_eq!(total(WantedCurrency::OfMerchant), in_euros);
    let yen = "JPY".parse().unwrap();
    assert_eq!(
        total(WantedCurrency::Given(yen)),
        in_euros,
        "without a price in yen, the cart stays as it is"
    );
}

#[test]
fn lines_of_two_carts_get_the_currency_that_both_have() {
    let mut cart = cart(&[("cup", 1), ("hat", 1)]);
    cart.lines[1].unit_price = Some(Money::new(2 * CUP, Currency::USD));
    assert_eq!(cart.shown().total, None);
    let only_dollars = quote("hat", 2 * CUP, Currency::USD);
    cart.reprice(
        &[also_in_dollars("cup"), only_dollars],
        WantedCurrency::AsItIs,
        20,
    );
    assert_eq!(cart.shown().total, Some(Money::new(4 * CUP, Currency::USD)));
    let changes = cart.shown().changes;
    let changed = CartChange::PriceChanged {
        sku: cart.lines[0].sku.clone(),
        title: cart.lines[0].title.clone(),
        from: Money::new(CUP, Currency::EUR),
        to: Money::new(2 * CUP, Currency::USD),
    };
    assert_eq!(changes, [changed], "the cart says what changed");
}
