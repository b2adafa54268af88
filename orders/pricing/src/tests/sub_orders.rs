//! Carts with goods of sellers.

use orders_api::PaymentMethod;

use storefront_types::{SellerId, Sku};

use super::*;

const OWNERS: [Option<&str>; 3] = [None, Some("oilmill"), Some("potter")];

fn seller(name: Option<&str>) -> Option<SellerId> {
    name.map(|name| name.parse().unwrap())
}

/// Gives each line and each discount to one of the owners.
fn shared(mut cart: Cart, owners: &[Option<&str>]) -> Cart {
    let mut owners = owners.iter().cycle().map(|name| seller(*name));
    for line in &mut cart.lines {
        let prefix = owners.next().unwrap().map(|seller| seller.sku_prefix());
        line.sku = Sku::parse(&format!("{}{}", prefix.unwrap_or_default(), line.sku)).unwrap();
    }
    for discount in &mut cart.discounts {
        discount.seller = owners.next().unwrap();
    }
    cart
}

/// What the shop would ask for a sub-order if the goods and the discounts were its own.
fn alone(cart: &Cart, owner: Option<&SellerId>) -> Quote {
    let mut own = cart.clone();
    own.lines.retain(|line| line.sku.seller().as_ref() == owner);
    for line in &mut own.lines {
        line.sku = Sku::parse(line.sku.without_seller()).unwrap();
    }
    own.discounts.retain(|one| one.seller.as_ref() == owner);
    own.discounts.iter_mut().for_each(|one| one.seller = None);
    quote(&own).unwrap()
}

proptest! {
    #[test]
    fn each_sub_order_costs_what_it_would_alone_and_the_sub_orders_add_up(
        cart in any_cart(8, 6),
        owners in vec(select(OWNERS.to_vec()), 1..7),
        fee in select(vec![0, 250]),
    ) {
        let mut cart = shared(cart, &owners);
        prop_assume!(!cart.sellers().is_empty());
        cart.ways_to_pay.invoice = Terms { is_on: true, fee, ..Terms::default() };
        cart.payment = Some(Wanted { has_provider: false, way: None });
        let whole = quote(&cart).unwrap();
        cart.payment = None;
        for sub_order in &whole.parts {
            let alone = alone(&cart, sub_order.seller.as_ref());
            prop_assert_eq!(sub_order.total, alone.total);
            prop_assert_eq!(&sub_order.shipping, &alone.shipping);
            prop_assert_eq!(&sub_order.taxes, &alone.taxes);
        }
        let parts = OWNERS.map(|name| whole.of_part(seller(name).as_ref()));
        let sum = |amount: fn(&Quote) -> i64| parts.iter().flatten().map(amount).sum::<i64>();
        prop_assert_eq!(sum(|sub_order| sub_order.total), whole.total);
        prop_assert_eq!(sum(|sub_order| sub_order.tax), whole.tax);
        prop_assert_eq!(sum(|sub_order| sub_order.discount), whole.discount);
        prop_assert_eq!(sum(Quote::services), whole.services());
        let goods: i64 = whole.lines.iter().map(|line| line.total).sum();
        prop_assert_eq!(goods + whole.services(), whole.total);
        let balances: i64 = cart.gift_cards.iter().map(|card| card.balance).sum();
        prop_assert_eq!(whole.to_pay, (whole.total - balances).max(0));
    }

    #[test]
    fn the_settings_of_sellers_change_nothing_for_the_goods_of_the_shop(cart in any_cart(8, 6)) {
        let mut with_sellers = cart.clone();
        with_sellers.seller_methods.insert("oilmill".parse().unwrap(), cart.shipping_methods[1].id.clone());
        with_sellers.commissions.insert("oilmill".parse().unwrap(), Commission::default());
        let written = serde_json::to_string(&quote(&with_sellers).unwrap()).unwrap();
        prop_assert_eq!(&written, &serde_json::to_string(&quote(&cart).unwrap()).unwrap());
        prop_assert!(!written.contains("\"parts\""));
    }
}

fn of_sellers(count: usize) -> Cart {
    let mut input = lamp_and_card(100);
    let line = |nth| json!({"sku": format!("seller:s{nth}:CUP"), "quantity": 1, "unit_price": 500});
    input["lines"] = (0..count).map(line).collect();
    cart(input)
}

#[test]
fn a_cart_has_at_most_twenty_sellers() {
    assert_eq!(quote(&of_sellers(20)).unwrap().parts.len(), 20);
    assert_eq!(quote(&of_sellers(21)), Err(PricingError::InvalidCart));
}

#[test]
fn nobody_collects_the_price_of_several_parcels() {
    let mut cart = of_sellers(2);
    cart.ways_to_pay.cash_on_delivery.is_on = true;
    cart.payment = Some(Wanted {
        has_provider: true,
        way: Some(PaymentMethod::CashOnDelivery),
    });
    assert_eq!(quote(&cart), Err(PricingError::PaymentMethodUnavailable));
}

#[test]
fn a_quote_has_the_terms_of_each_seller_or_else_those_of_the_shop() {
    let terms: Vec<Setting> = serde_json::from_value(json!([
        {"kind": "seller_terms", "value": {"seller": null, "ppm": 100_000, "fee": {"amount": 30, "currency": "USD"}, "tax_ppm": 190_000}},
        {"kind": "seller_terms", "value": {"seller": "s1", "ppm": 50_000, "fee": {"amount": 20, "currency": "EUR"}, "tax_ppm": 0}},
    ]))
    .unwrap();
    let settings: Settings = Setting::defaults().into_iter().chain(terms).collect();
    let Cart {
        now, market, lines, ..
    } = of_sellers(2);
    let cart = settings.cart(now, market.currency, None, lines, Vec::new());
    let parts = quote(&cart.unwrap()).unwrap().into_stored().parts;
    let commissions: Vec<_> = parts.iter().map(|sub_order| sub_order.commission).collect();
    assert_eq!(
        json!(commissions),
        json!([{"ppm": 100_000, "fee": 0, "tax_ppm": 190_000}, {"ppm": 50_000, "fee": 20, "tax_ppm": 0}])
    );
}
