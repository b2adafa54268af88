//! The price of a test cart, as the page shows it. Pure.

use orders_api::QuotePreview;
use serde_json::{Value, json};
use storefront_types::Money;

use crate::{discount, i18n::t, view::money};

/// Returns the rows of the table for the answer of `/admin/v1/quotes`, and the reasons.
/// `names` has the ids and the names of discounts, because the reasons name them by their ids.
pub(crate) fn table(preview: &QuotePreview, names: &[(&str, &str)]) -> Value {
    let saved = &preview.saved;
    let quote = preview.draft.as_ref().unwrap_or(saved);
    let currency = quote.currency;
    let tax = quote.total - (quote.subtotal - quote.discount + quote.shipping.price);
    let rows = [
        (t!("products"), Some(quote.subtotal)),
        (t!("quote-discount"), Some(-quote.discount)),
        (t!("quote-shipping"), Some(quote.shipping.price)),
        // Otherwise, the prices include it.
        (t!("quote-tax"), Some(tax).filter(|tax| *tax > 0)),
        (t!("quote-to-pay"), Some(quote.to_pay)),
        (t!("quote-saved"), Some(saved.to_pay)),
    ];
    let rows = rows
        .into_iter()
        .filter_map(|(name, amount)| Some([name, money(Money::new(amount?, currency))]));
    let rows: Vec<[String; 2]> = rows.collect();
    let name = |id: &str| {
        let found = names.iter().find(|(known, _)| *known == id);
        found.map_or(id, |(_, name)| *name).to_owned()
    };
    let reasons: Vec<String> = quote
        .explain
        .iter()
        .map(|why| discount::reason(why, currency, name))
        .collect();
    json!({"rows": rows, "reasons": reasons})
}

/// Says what the customer of an order by phone pays.
pub(crate) fn sentence(to_pay: Money, method: &str) -> String {
    t!("quote-by-phone", price = money(to_pay), method = method)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_cart_has_a_row_for_each_amount() {
        let quote = json!({"currency": "JPY", "subtotal": 5_000, "discount": 500, "shipping": {"price": 800},
        "total": 5_830, "to_pay": 5_830, "explain": [
            {"discount": "new", "result": {"kind": "applied", "saved": 0}},
            {"discount": "newer", "result": {"kind": "not_combined", "would_save": 1, "with": ["new", "old"]}},
            {"discount": "big", "result": {"kind": "subtotal_too_low", "missing": 1_250}},
            {"discount": "pair", "result": {"kind": "quantity_too_low", "missing": 1}},
            {"code": "NO SUCH", "result": {"kind": "unknown_code"}},
        ]});
        let answer = serde_json::from_value(json!({"saved": quote})).unwrap();
        let shown = table(&answer, &[("new", "Winter sale")]);
        assert_eq!(
            shown["reasons"],
            json!([
                "Winter sale applies.",
                "newer does not combine with Winter sale, old.",
                "big needs \u{a5}1,250 more.",
                "pair needs 1 more item.",
                "NO SUCH is not a valid code."
            ])
        );
        assert_eq!(shown["rows"][1], json!(["Discount", "\u{2212}\u{a5}500"]));
        assert_eq!(shown["rows"][3], json!(["Tax", "\u{a5}530"]));
        assert_eq!(shown["rows"].as_array().unwrap().len(), 6);
    }

    #[test]
    fn an_order_by_phone_has_its_price() {
        let shown = sentence(Money::new(1_990, storefront_types::Currency::EUR), "dhl");
        assert_eq!(
            shown,
            "The customer pays \u{20ac}19.90, with tax and shipping by dhl."
        );
    }
}
