//! Parses the price and status changes in the bulk editor for products. Pure.
//!
//! The name of a field says what the page showed: `_price/PRODUCT/LAMP/EUR/1990`. So only changes
//! are sent, and a change that a colleague made in the meantime is not lost.

use std::collections::BTreeMap;

use catalog_api::ProductFields;
use serde_json::{Value, json};

use crate::{
    form::{Form, WrongField},
    i18n::t,
    input,
};

/// The table sends its form there.
pub(crate) const PATH: &str = "products/table";

/// A page of the table has fewer products.
pub(crate) const MAX_PRODUCTS: usize = 200;

/// A new value of one field.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Change {
    /// Its name in the form.
    field: String,
    /// `None` for the state of the product.
    sku: Option<String>,
    /// As the name of the field has it.
    before: String,
    now: Value,
}

/// The value as names of fields have it.
fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Object(_) => value["amount"].to_string(),
        _ => String::new(),
    }
}

impl Change {
    fn name(&self) -> String {
        match &self.sku {
            Some(sku) => format!("variants.{sku}.price"),
            None => "state".to_owned(),
        }
    }

    pub(crate) fn refused(&self, reason: &str) -> WrongField {
        WrongField {
            field: self.field.clone(),
            name: self.name(),
            reason: reason.to_owned(),
        }
    }
}

/// Returns the changes of each product, by its id.
pub(crate) fn changes(form: &Form) -> Result<BTreeMap<String, Vec<Change>>, Vec<WrongField>> {
    let mut changes: BTreeMap<String, Vec<Change>> = BTreeMap::new();
    let mut wrong = Vec::new();
    for (field, path, text) in form.below("_state") {
        let [product, before] = &path[..] else {
            continue;
        };
        if text != before && !text.is_empty() {
            changes.entry(product.clone()).or_default().push(Change {
                field: field.to_owned(),
                sku: None,
                before: before.clone(),
                now: json!(text),
            });
        }
    }
    for (field, path, text) in form.below("_price") {
        let [product, sku, currency, before] = &path[..] else {
            continue;
        };
        let change = |now| Change {
            field: field.to_owned(),
            sku: Some(sku.clone()),
            before: before.clone(),
            now,
        };
        match input::value("price", text, currency.parse().ok()) {
            Ok(now) if shown(&now) == *before => {}
            Ok(now) => changes
                .entry(product.clone())
                .or_default()
                .push(change(now)),
            Err(reason) => wrong.push(change(Value::Null).refused(&reason)),
        }
    }
    match wrong.is_empty() {
        true => Ok(changes),
        false => Err(wrong),
    }
}

/// Returns the merge patch with the changes of one product. Fails for those fields that a colleague
/// has changed since the page showed them.
pub(crate) fn patch(changes: &[Change], product: &ProductFields) -> Result<Value, Vec<WrongField>> {
    let mut patch = json!({});
    let mut wrong = Vec::new();
    for change in changes {
        let current = match &change.sku {
            Some(sku) => {
                let price = product.variants.get(sku).and_then(|variant| variant.price);
                price.map_or_else(String::new, |price| price.amount().to_string())
            }
            None => product.state.as_str().to_owned(),
        };
        if current != change.before && current != shown(&change.now) {
            wrong.push(change.refused(&t!("refused-cell-changed")));
            continue;
        }
        match &change.sku {
            Some(sku) => patch["variants"][sku.as_str()]["price"] = change.now.clone(),
            None => patch["state"] = change.now.clone(),
        }
    }
    match wrong.is_empty() {
        true => Ok(patch),
        false => Err(wrong),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn form(pairs: &[(&str, &str)]) -> Form {
        let body = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(pairs)
            .finish();
        Form::parse(body.as_bytes())
    }

    #[test]
    fn only_changed_fields_are_in_the_patch() {
        let form = form(&[
            ("_state/7/draft", "published"),
            ("_price/7/A%3A1/EUR/1990", "21,50"),
            ("_price/7/B/EUR/1990", "19.90"),
            ("_price/7/C/EUR/", ""),
            ("_state/8/draft", "draft"),
        ]);
        let changes = changes(&form).unwrap();
        assert_eq!(changes.len(), 1);
        let price = |amount: i64| json!({"price": {"amount": amount, "currency": "EUR"}});
        let product = json!({"state": "draft", "variants": {"A:1": price(1_990)}});
        let expected = json!({"state": "published", "variants": {"A:1": price(2_150)}});
        assert_eq!(
            patch(&changes["7"], &serde_json::from_value(product).unwrap()).unwrap(),
            expected
        );

        let newer = json!({"state": "published", "variants": {"A:1": price(1_800)}});
        let wrong = patch(&changes["7"], &serde_json::from_value(newer).unwrap()).unwrap_err();
        assert_eq!(wrong.len(), 1);
        assert_eq!(wrong[0].field, "_price/7/A%3A1/EUR/1990");
    }

    #[test]
    fn an_unclear_price_is_named() {
        let wrong = changes(&form(&[("_price/7/A/EUR/1990", "1.250")])).unwrap_err();
        assert_eq!(wrong[0].name, "variants.A.price");
    }
}
