//! Cases, properties and the optimal combination.

mod rates;
mod sub_orders;

use proptest::{
    collection::vec,
    prelude::*,
    sample::{select, subsequence},
};
use serde_json::{Value, json};

use super::*;

const CLASSES: [&str; 3] = ["product", "order", "shipping"];
/// Room in a memo for the address, the payment method and the rest of an order.
const REST_OF_MEMO_BYTES: usize = 4 * 1024;

fn cart(input: Value) -> Cart {
    serde_json::from_value(input).unwrap()
}

#[test]
fn quotes_and_refunds_equal_the_expected_ones() {
    let file: Value = serde_json::from_str(include_str!("cases.json")).unwrap();
    for case in file["cases"].as_array().unwrap() {
        let found = quote(&cart(case["input"].clone()));
        let found = found.map_or_else(
            |error| json!({ "error": error }),
            |quote| json!({ "quote": quote }),
        );
        assert_eq!(found, case["expected"], "{}", case["name"]);
    }
    for case in file["refunds"].as_array().unwrap() {
        let steps: Vec<(i64, u32, u32, u32)> =
            serde_json::from_value(case["steps"].clone()).unwrap();
        let found: Vec<_> = steps
            .into_iter()
            .map(|(total, quantity, before, now)| refund(total, quantity, before, now))
            .collect();
        assert_eq!(json!(found), case["expected"], "{}", case["name"]);
    }
}

#[test]
fn no_more_units_are_refunded_than_the_line_has() {
    assert_eq!(refund(2000, 3, 2, 2), None);
    assert_eq!(refund(2000, 3, u32::MAX, 1), None);
    assert_eq!(refund(0, 0, 0, 0), None);
}

/// A lamp for 10.00 and a gift card. Shipping is free from 50.00, and so is a discount.
fn lamp_and_card(price: i64) -> Value {
    json!({
        "now": "2026-12-24T12:00:00Z",
        "market": {"id": "de", "currency": "EUR", "tax_included": true, "shipping_tax": "like_goods"},
        "delivery": {"country": "DE"},
        "lines": [
            {"sku": "LAMP", "quantity": 1, "unit_price": 1_000},
            {"sku": "CARD", "quantity": 1, "unit_price": price, "supply": "gift_card", "discountable": false},
        ],
        "tax_rates": [
            {"country": "DE", "category": "standard", "ppm": 190_000},
            {"country": "DE", "region": "27498", "category": "standard", "ppm": 0},
        ],
        "shipping_methods": [{"id": "post", "rates": [{"price": 595}, {"price": 0, "from_subtotal": 5_000}]}],
        "discounts": [{"id": "large", "currency": "EUR", "effect": {"kind": "order", "off": {"amount": 500}},
            "conditions": {"min_subtotal": 5_000}}],
    })
}

#[test]
fn a_gift_card_earns_no_discount_and_takes_no_tax_from_shipping() {
    let found = quote(&cart(lamp_and_card(10_000))).unwrap();
    assert_eq!(found.discount, 0);
    assert_eq!(found.shipping.price, 595);
    assert_eq!(found.shipping.tax, 95);
    let bases: Vec<i64> = found.taxes.iter().map(|row| row.base).collect();
    assert_eq!(bases, [10_000, 1_595]);
}

#[test]
fn thresholds_count_the_price_of_the_product_page() {
    // Without the reduction, a lamp for 60.00 ships free and earns the discount `large`.
    for (more, is_sale) in [
        (json!({}), true),
        (json!({"code": "HALF"}), false),
        (json!({"max_redemptions": 5}), false),
        (json!({"conditions": {"min_quantity": 1}}), false),
        (
            json!({"conditions": {"until": "2026-12-01T00:00:00Z"}}),
            false,
        ),
        (json!({"currency": "USD"}), false),
        (json!({"seller": "mill"}), false),
    ] {
        let mut half = more.clone();
        half["id"] = json!("half");
        half["combines_with"] = json!(CLASSES);
        half["effect"] = json!({"kind": "products", "off": {"ppm": 500_000}});
        let mut input = lamp_and_card(0);
        input["lines"] = json!([{"sku": "LAMP", "quantity": 1, "unit_price": 6_000}]);
        input["codes"] = json!(["HALF"]);
        input["discounts"][0]["combines_with"] = json!(CLASSES);
        input["discounts"].as_array_mut().unwrap().push(half);
        let found = quote(&cart(input.clone())).unwrap();
        let large = Subject::Discount(Id::try_from("large".to_owned()).unwrap());
        let why = found.explain.iter().find(|why| why.subject == large);
        let expected = match is_sale {
            true => (595, DiscountReason::SubtotalTooLow { missing: 2_000 }),
            false => (0, DiscountReason::Applied { saved: 500 }),
        };
        assert_eq!(found.shipping.price, expected.0, "{more}");
        assert_eq!(why.unwrap().result, expected.1, "{more}");

        input["lines"][0]["quantity"] = json!(2);
        assert_eq!(quote(&cart(input)).unwrap().shipping.price, 0, "{more}");
    }
}

#[test]
fn a_gift_card_pays_for_no_other_one() {
    for lamp in ["LAMP", "seller:mill:LAMP"] {
        let mut input = lamp_and_card(10_000);
        input["lines"][0]["sku"] = json!(lamp);
        input["gift_cards"] = json!([{"id": "old", "balance": 50_000}]);
        input["ways_to_pay"] = json!({"bank_transfer": {"is_on": true}});
        input["payment"] = json!({"has_provider": false, "way": null});
        let found = quote(&cart(input)).unwrap();
        assert_eq!(found.gift_cards[0].amount, 1_595, "{lamp}");
        assert_eq!(found.to_pay, 10_000, "{lamp}");
        assert!(found.pay_later.is_some(), "{lamp}");
    }
}

#[test]
fn only_shipped_goods_decide_the_tax_of_shipping() {
    for (how, shipped, download, tax) in [
        ("like_goods", vec!["standard"], "reduced", 95),
        ("like_goods", vec!["reduced"], "standard", 39),
        ("like_goods", vec!["standard", "exempt"], "standard", 47),
        ("if_any_taxed", vec!["standard", "exempt"], "exempt", 95),
        ("if_any_taxed", vec!["exempt"], "standard", 0),
    ] {
        let line = |sku: &str, category: &str, supply: &str| json!({"sku": sku, "quantity": 1, "unit_price": 1_000, "tax_category": category, "supply": supply});
        let goods = shipped
            .iter()
            .map(|category| line(category, category, "counted"));
        let mut input = lamp_and_card(0);
        input["lines"] = goods.chain([line("FILE", download, "download")]).collect();
        input["market"]["shipping_tax"] = json!(how);
        input["tax_rates"][1] = json!({"country": "DE", "category": "reduced", "ppm": 70_000});
        let found = quote(&cart(input)).unwrap();
        assert_eq!(found.shipping.tax, tax, "{how} {shipped:?}");
    }
}

#[test]
fn no_gift_card_is_sold_whose_balance_the_inventory_cannot_count() {
    assert!(quote(&cart(lamp_and_card(MAX_BALANCE))).is_ok());
    let refused = quote(&cart(lamp_and_card(MAX_BALANCE + 1)));
    assert_eq!(refused, Err(PricingError::InvalidCart));
}

#[test]
fn a_place_for_pick_up_has_the_taxes_of_its_postcode() {
    for (postal_code, tax) in [("10115", 160), ("27498", 0)] {
        let address = json!({"name": "Shop", "line1": "1", "city": "Town", "postal_code": postal_code, "country": "DE"});
        let mut input = lamp_and_card(10_000);
        input["shipping_methods"] = json!([{"id": "shop", "rates": [{"price": 0}], "pick_up": {"address": address, "hours": "9 to 5"}}]);
        assert_eq!(quote(&cart(input)).unwrap().tax, tax, "{postal_code}");
    }
}

#[test]
fn a_gift_shares_its_discount_with_the_goods_that_earned_it() {
    let free = json!({"ppm": 1_000_000});
    let buy_and_get = json!({"effect": {"kind": "buy_x_get_y", "buy": {"quantity": 1, "items": {"skus": ["LAMP"]}},
        "get": {"quantity": 1, "items": {"skus": ["VASE"]}, "off": free}}});
    let from = |minimum: i64| {
        json!({"currency": "EUR", "effect": {"kind": "products", "items": {"skus": ["VASE"]}, "off": free},
            "conditions": {"min_subtotal": minimum}})
    };
    for (mut discount, amounts) in [
        (buy_and_get, [6_400, 10_000, 1_600]),
        (from(15_000), [7_200, 9_000, 1_800]),
        // The vase reaches this minimum alone.
        (from(2_000), [8_000, 10_000, 0]),
    ] {
        discount["id"] = json!("gift");
        let mut input = lamp_and_card(1);
        input["discounts"] = json!([discount]);
        input["lines"] = json!([
            {"sku": "LAMP", "quantity": 1, "unit_price": 8_000},
            {"sku": "RUG", "quantity": 1, "unit_price": 10_000},
            {"sku": "VASE", "quantity": 1, "unit_price": 2_000},
        ]);
        let found = quote(&cart(input)).unwrap();
        let found: Vec<i64> = found.lines.iter().map(|line| line.amount).collect();
        assert_eq!(found, amounts, "{discount}");
    }
}

/// The lines or discounts of all expected quotes.
fn from_cases(list: &str) -> Vec<Value> {
    let file: Value = serde_json::from_str(include_str!("cases.json")).unwrap();
    let cases = file["cases"].as_array().unwrap().iter();
    cases
        .filter_map(|case| case["input"][list].as_array())
        .flatten()
        .cloned()
        .collect()
}

prop_compose! {
    fn any_cart(max_lines: usize, max_discounts: usize)(
        lines in vec((select(from_cases("lines")), 1..6, prop_oneof![select(vec![0, 1, 99, 333, 1_000]), 1..10_000]), 1..=max_lines),
        discounts in vec((select(from_cases("discounts")), subsequence(CLASSES.to_vec(), 0..=3)), 0..=max_discounts),
        tax_included: bool,
        shipping_tax in select(vec!["own_rate", "like_goods", "if_any_taxed"]),
        balances in vec(0..5_000, 0..3),
    ) -> Cart {
        let lines = lines.into_iter().enumerate().map(|(index, (mut line, quantity, unit_price))| {
            (line["sku"], line["quantity"], line["unit_price"]) = (json!(format!("S{index}")), json!(quantity), json!(unit_price));
            line
        });
        let discounts = discounts.into_iter().enumerate().map(|(index, (mut discount, combines_with))| {
            (discount["id"], discount["combines_with"]) = (json!(format!("d{index}")), json!(combines_with));
            discount
        });
        let codes = ["TEN", "VIP", "WINTER10"];
        let gift_cards = balances.iter().enumerate().map(|(index, balance)| json!({"id": format!("g{index}"), "balance": balance}));
        cart(json!({
            "now": "2026-12-17T10:00:00Z", "delivery": {"country": "DE"}, "codes": codes,
            "lines": lines.collect::<Vec<_>>(), "discounts": discounts.collect::<Vec<_>>(),
            "market": {"id": "eu", "currency": "EUR", "tax_included": tax_included, "shipping_tax": shipping_tax},
            "tax_rates": [
                {"country": "DE", "category": "standard", "ppm": 190_000},
                {"country": "DE", "category": "reduced", "ppm": 70_000},
            ],
            "shipping_methods": [{"id": "parcel", "rates": [{"price": 495}]}, {"id": "express", "rates": [{"price": 1_295}]}],
            "gift_cards": gift_cards.collect::<Vec<_>>(),
        }))
    }
}

/// Tries every set of discounts that may combine.
fn most_saved(cart: &Cart, shipping_price: i64) -> i64 {
    let lines: Vec<&Line> = cart.lines.iter().collect();
    let (usable, _) = conditions::usable(cart, &sales::SalePrices::of(cart));
    let candidates = combine::Candidates::new(&lines, shipping_price, &usable);
    let saved = |subset: u32| {
        let chosen = candidates
            .all
            .iter()
            .enumerate()
            .filter(|(index, _)| subset >> index & 1 == 1);
        let chosen: Vec<_> = chosen.map(|(_, candidate)| candidate).collect();
        let allowed = |(index, a): (usize, &&combine::Candidate<'_>)| {
            chosen[index + 1..]
                .iter()
                .all(|b| combine::may_combine(a.discount, b.discount))
        };
        let save = |class, base| -> i64 {
            let group: Vec<_> = chosen
                .iter()
                .copied()
                .filter(|candidate| candidate.discount.effect.class() == class)
                .collect();
            candidates
                .savings(class, &group, base)
                .iter()
                .map(|saving| saving.amount)
                .sum()
        };
        let product = save(Class::Product, candidates.base);
        let saved =
            product + save(Class::Order, candidates.base - product) + save(Class::Shipping, 0);
        chosen.iter().enumerate().all(allowed).then_some(saved)
    };
    (0..1 << usable.len())
        .filter_map(saved)
        .max()
        .unwrap_or_default()
}

/// Visible ASCII characters, which compress least.
fn text(bytes: usize) -> impl Strategy<Value = String> {
    let visible: Vec<char> = ('!'..='~').filter(|c| !"/?#%".contains(*c)).collect();
    vec(select(visible), bytes).prop_map(String::from_iter)
}

fn id() -> impl Strategy<Value = String> {
    let allowed: Vec<char> = ('-'..='z')
        .filter(|c| c.is_ascii_alphanumeric() || "-_.".contains(*c))
        .collect();
    vec(select(allowed), 64).prop_map(String::from_iter)
}

prop_compose! {
    fn largest_cart()(
        lines in vec((text(128), 9_000..=10_000, 9 * MAX_AMOUNT / 10..=MAX_AMOUNT), 50),
        discounts in vec((id(), 10_000..19_000), 50),
        gift_cards in vec((id(), 1_000_000_000_000_i64..2_000_000_000_000), 10),
        method in id(),
    ) -> Cart {
        let tax_rates = lines.iter().enumerate();
        let tax_rates = tax_rates.map(|(index, (sku, ..))| json!({"country": "US", "category": sku, "ppm": 900_000 + 1_973 * index}));
        let lines = lines.iter().map(|(sku, quantity, unit_price)| {
            json!({"sku": sku, "quantity": quantity, "unit_price": unit_price, "tax_category": sku})
        });
        let discounts = discounts.iter().enumerate().map(|(index, (id, ppm))| {
            let effect = if index == 0 { json!({"kind": "free_shipping"}) } else { json!({"kind": "order", "off": {"ppm": ppm}}) };
            json!({"id": id, "combines_with": CLASSES, "effect": effect})
        });
        let gift_cards = gift_cards.iter().map(|(id, balance)| json!({"id": id, "balance": balance}));
        cart(json!({
            "now": "2026-12-17T10:00:00Z", "delivery": {"country": "US"},
            "market": {"id": "us", "currency": "USD", "tax_included": false, "shipping_tax": "like_goods"},
            "lines": lines.collect::<Vec<_>>(), "tax_rates": tax_rates.collect::<Vec<_>>(),
            "discounts": discounts.collect::<Vec<_>>(), "gift_cards": gift_cards.collect::<Vec<_>>(),
            "shipping_methods": [{"id": method, "rates": [{"price": MAX_AMOUNT}]}],
        }))
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn the_largest_quote_fits_into_the_memo_of_its_order(cart in largest_cart()) {
        let stored = quote(&cart).unwrap().into_stored();
        let counts = [stored.lines.len(), stored.explain.len(), stored.taxes.len(), stored.gift_cards.len()];
        prop_assert_eq!(counts, [50, 50, 50, 10]);
        let json = serde_json::to_vec(&stored).unwrap();
        let bytes = zstd::bulk::compress(&json, zstd::DEFAULT_COMPRESSION_LEVEL).unwrap().len();
        prop_assert!(bytes + REST_OF_MEMO_BYTES <= inventory_api::MAX_MEMO_BYTES, "the stored quote has {} bytes", bytes);
    }
}

proptest! {
    /// Counts steps, because a time depends on the machine.
    #[test]
    fn the_steps_grow_linearly_with_the_lines(cart in any_cart(50, 50)) {
        let lines = cart.lines.len();
        let discounts = cart.discounts.len();
        let steps = steps::steps_of(|| drop(quote(&cart)));
        prop_assert!(steps <= 8 * (lines + discounts) * (discounts + 1), "{} steps for {} lines and {} discounts", steps, lines, discounts);
    }

    #[test]
    fn no_allowed_combination_saves_more(cart in any_cart(6, 6)) {
        let quote = quote(&cart).unwrap();
        prop_assert_eq!(quote.discount, most_saved(&cart, quote.shipping.price));
    }

    /// The reverse order swaps every two entries.
    #[test]
    fn the_order_of_the_input_does_not_matter(cart in any_cart(6, 6)) {
        let mut reversed = cart.clone();
        reversed.lines.reverse();
        reversed.discounts.reverse();
        reversed.shipping_methods.reverse();
        reversed.tax_rates.reverse();
        reversed.gift_cards.reverse();
        prop_assert_eq!(quote(&cart), quote(&reversed));
    }

    #[test]
    fn amounts_add_up_and_are_never_negative(cart in any_cart(6, 6)) {
        let quote = quote(&cart).unwrap();
        let sum = |deductions: &[Deduction]| deductions.iter().map(|deduction| deduction.amount).sum::<i64>();
        for line in &quote.lines {
            prop_assert_eq!(line.amount, line.subtotal - sum(&line.discounts));
            prop_assert!(line.amount >= 0 && line.tax >= 0 && line.discounts.iter().all(|discount| discount.amount > 0));
        }
        let on_top = if cart.market.tax_included { 0 } else { quote.tax };
        prop_assert_eq!(quote.total, quote.subtotal + quote.shipping.price - quote.discount + on_top);
        prop_assert_eq!(quote.total, quote.lines.iter().map(|line| line.total).sum::<i64>() + quote.shipping.total);
        prop_assert_eq!(quote.total, quote.to_pay + sum(&quote.gift_cards));
        prop_assert_eq!(quote.tax, quote.lines.iter().map(|line| line.tax).sum::<i64>() + quote.shipping.tax);
        prop_assert!(quote.to_pay >= 0 && quote.shipping.amount >= 0 && quote.shipping.tax >= 0);
        let saved = quote.explain.iter().map(|explanation| if let DiscountReason::Applied { saved } = explanation.result { saved } else { 0 });
        prop_assert_eq!(quote.discount, saved.sum::<i64>());
    }

    #[test]
    fn refunds_of_all_units_add_up_to_the_price(total in 0..MAX_AMOUNT, mut steps in vec(0..=10_000_u32, 1..5)) {
        steps.sort_unstable();
        let quantity = steps[steps.len() - 1].max(1);
        let mut returned = 0;
        let mut refunded = 0;
        for until in steps.into_iter().chain([quantity]) {
            let amount = refund(total, quantity, returned, until - returned).unwrap();
            prop_assert!(amount >= 0);
            (returned, refunded) = (until, refunded + amount);
        }
        prop_assert_eq!(refunded, total);
    }
}
