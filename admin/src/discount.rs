//! Says what a discount does, such as `20% off Kitchen, runs until Sunday`, and lists the products
//! that its rules can choose. Pure.

use std::collections::BTreeMap;

use orders_api::{DiscountReason, Explanation, Subject};
use serde::Serialize;
use serde_json::{Value, json};
use storefront_types::{Currency, Money};
use texts::zone::Zone;
use time::{Duration, OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{language::formats, words::t};

/// A sentence counts further names.
const MAX_NAMES: usize = 3;

/// The rules of a discount have four of these lists. Staff type the names that are not on them.
const MAX_LISTED: usize = 100;

fn strings(value: &Value) -> Vec<&str> {
    let items = value.as_array().into_iter().flatten();
    items.filter_map(Value::as_str).collect()
}

fn items(list: Option<&Value>) -> &[Value] {
    let items = list.and_then(|list| list["items"].as_array());
    items.map_or(&[][..], Vec::as_slice)
}

/// Adds the sentence `says` to a discount, or to each one of a list.
pub(crate) fn describe(
    main: &mut Value,
    categories: Option<&Value>,
    now: OffsetDateTime,
    zone: &Zone,
) {
    let add = |discount: &mut Value| {
        if discount["effect"].is_object() {
            discount["says"] = json!(sentence(discount, items(categories), now, zone));
        }
    };
    if let Some(list) = main.get_mut("items").and_then(Value::as_array_mut) {
        list.iter_mut().for_each(add);
    } else if main.is_object() {
        add(main);
    }
}

fn sentence(discount: &Value, categories: &[Value], now: OffsetDateTime, zone: &Zone) -> String {
    let currency = discount["currency"].as_str();
    let currency: Currency = currency
        .and_then(|code| code.parse().ok())
        .unwrap_or(Currency::EUR);
    let conditions = &discount["conditions"];
    let amount = |value: &Value| {
        let amount = value.as_i64().filter(|amount| *amount > 0)?;
        Some(formats().short_money(Money::new(amount, currency)))
    };
    let mut parts = vec![effect(&discount["effect"], categories, amount)];
    if let Some(least) = amount(&conditions["min_subtotal"]) {
        parts.push(t!("says-least-amount", least = least));
    }
    if let Some(least @ 2..) = conditions["min_quantity"].as_u64() {
        parts.push(t!("says-least-units", least = least));
    }
    if conditions["first_order"] == true {
        parts.push(t!("says-first-order"));
    }
    let markets = strings(&conditions["markets"]);
    if !markets.is_empty() {
        parts.push(t!("says-markets", markets = listed(markets)));
    }
    parts.extend(period(conditions, now, zone));
    parts.join(", ")
}

/// Says why a discount or a code applies to a test cart, or why not. `name_of` takes the id of a
/// discount.
pub(crate) fn reason(
    why: &Explanation,
    currency: Currency,
    name_of: impl Fn(&str) -> String,
) -> String {
    let name = match &why.subject {
        Subject::Discount(id) => name_of(id.as_str()),
        Subject::Code(code) => code.clone(),
    };
    let money = |amount: &i64| formats().money(Money::new(*amount, currency));
    match &why.result {
        DiscountReason::Applied { saved: 0 } => t!("why-applies", name = name),
        DiscountReason::Applied { saved } => t!("why-saves", name = name, amount = money(saved)),
        DiscountReason::UsedUp => t!("why-used-up", name = name),
        DiscountReason::NotStarted => t!("why-not-started", name = name),
        DiscountReason::Ended => t!("why-ended", name = name),
        DiscountReason::OtherMarket => t!("why-other-market", name = name),
        DiscountReason::OtherCurrency => t!("why-other-currency", name = name),
        DiscountReason::FirstOrderOnly => t!("why-first-order", name = name),
        DiscountReason::CustomerLimit => t!("why-customer-limit", name = name),
        DiscountReason::QuantityTooLow { missing } => {
            t!("why-more-units", name = name, count = *missing)
        }
        DiscountReason::SubtotalTooLow { missing } => {
            t!("why-more-goods", name = name, amount = money(missing))
        }
        DiscountReason::NothingToDiscount => t!("why-other-goods", name = name),
        DiscountReason::NotCombined { with, .. } => {
            let others: Vec<String> = with.iter().map(|id| name_of(id.as_str())).collect();
            t!("why-not-combined", name = name, others = others.join(", "))
        }
        DiscountReason::AddsNothing { .. } => t!("why-adds-nothing", name = name),
        DiscountReason::UnknownCode => t!("why-unknown-code", name = name),
    }
}

fn effect(
    effect: &Value,
    categories: &[Value],
    amount: impl Fn(&Value) -> Option<String>,
) -> String {
    let off = |off: &Value| match off["ppm"].as_u64() {
        Some(ppm) => formats().percent(u32::try_from(ppm).unwrap_or_default()),
        None => amount(&off["amount"]).unwrap_or_else(|| "0".to_owned()),
    };
    match effect["kind"].as_str() {
        Some("products") => {
            let goods = goods(&effect["items"], categories);
            let goods = goods.unwrap_or_else(|| t!("says-all-products"));
            t!("says-off-goods", off = off(&effect["off"]), goods = goods)
        }
        Some("order") => t!("says-off-order", off = off(&effect["off"])),
        Some("buy_x_get_y") => {
            let [buy, get] = ["buy", "get"].map(|part| &effect[part]);
            let units = |part: &Value| match goods(&part["items"], categories) {
                Some(goods) => t!(
                    "says-units-of",
                    units = part["quantity"].to_string(),
                    goods = goods
                ),
                None => part["quantity"].to_string(),
            };
            match get["off"]["ppm"].as_u64() {
                Some(1_000_000) => t!("says-get-free", buy = units(buy), get = units(get)),
                _ => t!(
                    "says-get-off",
                    buy = units(buy),
                    get = units(get),
                    off = off(&get["off"])
                ),
            }
        }
        Some("free_shipping") => match amount(&effect["max_price"]) {
            Some(most) => t!("says-shipping-up-to", most = most),
            None => t!("discount-free-shipping"),
        },
        // A newer version of the shop made it.
        _ => t!("says-unknown"),
    }
}

/// The products of a rule by their names. `None`: all products.
fn goods(chosen: &Value, categories: &[Value]) -> Option<String> {
    let path = |slug: &str| {
        let found = categories.iter().find(|category| category["slug"] == slug);
        let path = found.and_then(|category| category["path"].as_str());
        path.unwrap_or(slug).to_owned()
    };
    let collections = strings(&chosen["collections"]).into_iter().map(path);
    let tags = strings(&chosen["tags"]).into_iter();
    let tags = tags.map(|tag| t!("says-tagged", tag = tag));
    let skus = strings(&chosen["skus"]).into_iter().map(str::to_owned);
    let names: Vec<String> = collections.chain(tags).chain(skus).collect();
    (!names.is_empty()).then(|| listed(names.iter().map(String::as_str).collect()))
}

/// `Kitchen, Garden and 7 more`.
fn listed(mut names: Vec<&str>) -> String {
    let more = match names.len() {
        ..=MAX_NAMES => names.pop().unwrap_or_default().to_owned(),
        count => {
            names.truncate(MAX_NAMES - 1);
            t!("says-more", count = count - names.len())
        }
    };
    match names.is_empty() {
        true => more,
        false => t!("says-and", names = names.join(", "), last = more),
    }
}

/// When a discount runs, on the clocks of the shop. `None`: always.
fn period(conditions: &Value, now: OffsetDateTime, zone: &Zone) -> Option<String> {
    let moment = |field: &str| OffsetDateTime::parse(conditions[field].as_str()?, &Rfc3339).ok();
    let begin = moment("from").filter(|from| *from > now).map(|from| {
        let from = zone.local(from);
        let is_morning = from.hour() == 0 && from.minute() == 0;
        written(from, is_morning, zone.local(now))
    });
    let until = moment("until");
    let end = until.map(|until| {
        // `until` is the first moment without the discount. Midnight belongs to the day before.
        let last = zone.local(until - Duration::SECOND);
        let is_evening = last.hour() == 23 && last.minute() >= 58;
        let shown = if is_evening { last } else { zone.local(until) };
        written(shown, is_evening, zone.local(now))
    });
    match (begin, end) {
        (_, Some(end)) if until.is_some_and(|until| until <= now) => {
            Some(t!("says-ended", end = end))
        }
        (Some(begin), Some(end)) => Some(t!("says-from-until", begin = begin, end = end)),
        (Some(begin), None) => Some(t!("says-from", begin = begin)),
        (None, Some(end)) => Some(t!("says-until", end = end)),
        (None, None) => None,
    }
}

/// The day as people say it, or the date and the time.
fn written(at: OffsetDateTime, is_whole_day: bool, now: OffsetDateTime) -> String {
    if !is_whole_day {
        return formats().clock(at);
    }
    match (at.date() - now.date()).whole_days() {
        0 => t!("says-today"),
        1 => t!("says-tomorrow"),
        2..=6 => t!(&format!("weekday-{}", at.weekday().number_from_monday())),
        _ => formats().day(at),
    }
}

/// Names that a rule can have, as one box on the page: a tag, a category, or all SKUs of a product.
struct Known {
    names: Vec<String>,
    label: String,
}

#[derive(Debug, Serialize)]
struct Choice {
    value: String,
    label: String,
    is_chosen: bool,
}

/// What a rule chooses of one kind.
#[derive(Debug, Serialize)]
pub(crate) struct Choices {
    listed: Vec<Choice>,
    /// Chosen names that are not on the list, in lines.
    others: String,
}

fn choices(chosen: &Value, known: &[Known]) -> Choices {
    let chosen = strings(chosen);
    let mut others = chosen.clone();
    let mut listed = Vec::new();
    for Known { names, label } in known {
        let is_chosen = names.iter().all(|name| chosen.contains(&name.as_str()));
        if is_chosen {
            others.retain(|other| !names.iter().any(|name| name == other));
        }
        listed.push(Choice {
            value: names.join("\n"),
            label: label.clone(),
            is_chosen,
        });
    }
    Choices {
        listed,
        others: others.join("\n"),
    }
}

/// The products of a list of variants, with all of their SKUs.
fn products(variants: Option<&Value>) -> Vec<Known> {
    let mut products: Vec<(&Value, Known)> = Vec::new();
    for variant in items(variants) {
        let Some(sku) = variant["sku"].as_str() else {
            continue;
        };
        match products.last_mut() {
            Some((id, known)) if *id == &variant["product_id"] => known.names.push(sku.to_owned()),
            _ => {
                let label = variant["title"].as_str().unwrap_or(sku).to_owned();
                let names = vec![sku.to_owned()];
                products.push((&variant["product_id"], Known { names, label }));
            }
        }
    }
    // The next page may have the other SKUs of the last product.
    if variants.is_some_and(|variants| variants["next_cursor"].is_string()) {
        products.pop();
    }
    products.into_iter().map(|(_, known)| known).collect()
}

/// Returns what each rule of a discount chooses, by the name of the rule and the kind of the names.
pub(crate) fn rules(
    discount: &Value,
    categories: Option<&Value>,
    tags: Option<&Value>,
    variants: Option<&Value>,
) -> BTreeMap<&'static str, BTreeMap<&'static str, Choices>> {
    let categories = items(categories).iter().filter_map(|category| {
        Some(Known {
            names: vec![category["slug"].as_str()?.to_owned()],
            label: category["path"].as_str()?.to_owned(),
        })
    });
    let tags = items(tags).iter().filter_map(|tag| {
        let tag = tag.as_str()?.to_owned();
        Some(Known {
            names: vec![tag.clone()],
            label: tag,
        })
    });
    let known: [(&str, Vec<Known>); 3] = [
        ("collections", categories.take(MAX_LISTED).collect()),
        ("tags", tags.take(MAX_LISTED).collect()),
        ("skus", products(variants)),
    ];
    let effect = &discount["effect"];
    let rules = [
        ("items", &effect["items"]),
        ("buy", &effect["buy"]["items"]),
        ("get", &effect["get"]["items"]),
        ("count", &discount["conditions"]["items"]),
    ];
    let of_rule = |chosen: &Value| -> BTreeMap<&str, Choices> {
        let kinds = known.iter();
        kinds
            .map(|(kind, known)| (*kind, choices(&chosen[*kind], known)))
            .collect()
    };
    rules
        .into_iter()
        .map(|(rule, chosen)| (rule, of_rule(chosen)))
        .collect()
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    /// A Wednesday.
    const NOW: OffsetDateTime = datetime!(2026-12-23 10:00 UTC);

    fn says(mut discount: Value) -> String {
        let categories = json!({"items": [{"slug": "kitchen", "path": "Kitchen"}]});
        let berlin = "Europe/Berlin".parse().unwrap();
        describe(&mut discount, Some(&categories), NOW, &berlin);
        discount["says"].as_str().unwrap().to_owned()
    }

    #[test]
    fn a_sentence_says_what_a_discount_does() {
        let kitchen = json!({"collections": ["kitchen"]});
        let off = json!({"ppm": 200_000});
        for (effect, conditions, expected) in [
            (
                json!({"kind": "products", "off": off, "items": kitchen}),
                json!({"until": "2026-12-27T22:59:00Z"}),
                "20% off Kitchen, runs until Sunday",
            ),
            (
                json!({"kind": "order", "off": {"amount": 500}}),
                json!({"min_subtotal": 5_000, "first_order": true}),
                "\u{20ac}5 off the order, for orders of at least \u{20ac}50, only for the first order",
            ),
            (
                json!({"kind": "buy_x_get_y", "buy": {"quantity": 2, "items": kitchen},
                    "get": {"quantity": 1, "off": {"ppm": 1_000_000}}}),
                json!({}),
                "Buy 2 of Kitchen, get 1 free",
            ),
            (
                json!({"kind": "products", "off": off, "items": {"tags": ["a", "b"], "skus": ["C", "D"]}}),
                json!({}),
                "20% off products tagged a, products tagged b and 2 more",
            ),
            (
                json!({"kind": "free_shipping"}),
                json!({"markets": ["de", "at"]}),
                "Free shipping, in de and at",
            ),
        ] {
            let discount = json!({"currency": "EUR", "effect": effect, "conditions": conditions});
            assert_eq!(says(discount), expected);
        }
    }

    #[test]
    fn the_sentence_is_in_the_language_of_the_colleague() {
        let effect = json!({"kind": "products", "off": {"ppm": 200_000}, "items": {"collections": ["kitchen"]}});
        let discount = json!({"effect": effect, "conditions": {"until": "2026-12-27T22:59:00Z"}});
        let says = crate::language::Language::German.speak(|| says(discount));
        assert_eq!(says, "20\u{a0}% Rabatt auf Kitchen, gilt bis Sonntag");
    }

    #[test]
    fn days_are_those_of_the_shop() {
        for (from, until, expected) in [
            // Midnight in Berlin.
            (
                Value::Null,
                json!("2026-12-23T23:00:00Z"),
                "runs until today",
            ),
            (
                Value::Null,
                json!("2026-12-01T23:00:00Z"),
                "ended Dec 1, 2026",
            ),
            (
                json!("2026-12-23T23:00:00Z"),
                Value::Null,
                "starts tomorrow",
            ),
            (json!("2026-12-01T00:00:00Z"), Value::Null, ""),
            (
                json!("2026-12-25T23:00:00Z"),
                json!("2027-01-31T23:00:00Z"),
                "runs from Saturday until Jan 31, 2027",
            ),
        ] {
            let discount = json!({"effect": {"kind": "free_shipping"}, "conditions": {"from": from, "until": until}});
            let says = says(discount);
            let period = says
                .trim_start_matches("Free shipping")
                .trim_start_matches(", ");
            assert_eq!(period, expected);
        }
        let noon = json!({"effect": {"kind": "free_shipping"}, "conditions": {"until": "2026-12-24T11:00:00Z"}});
        assert!(says(noon).contains("until Dec 24, 2026, 12:00"));
    }

    #[test]
    fn a_product_is_chosen_with_all_of_its_skus() {
        let variant = |sku: &str, id: u32| json!({"sku": sku, "product_id": id, "title": format!("Lamp {id}")});
        let variants = json!({"items": [variant("A", 1), variant("B", 1), variant("C", 2), variant("D", 3)], "next_cursor": "9.1"});
        let discount = json!({"effect": {"items": {"skus": ["A", "B", "OLD"]}}});
        let rules = rules(&discount, None, None, Some(&variants));
        let skus = &rules["items"]["skus"];
        assert_eq!(skus.others, "OLD");
        assert_eq!(skus.listed.len(), 2);
        assert_eq!(skus.listed[0].value, "A\nB");
        assert!(skus.listed[0].is_chosen);
        assert!(!skus.listed[1].is_chosen);
    }
}
