//! Warns about names that no product on sale has. Programs may create the products later, so nothing
//! is refused.

use catalog_api::{CatalogClient, ProductNames};
use orders_api::messages;
use serde_json::{Value, json};
use storefront_service::background_context;
use storefront_types::Message;

/// The names of products, tags and categories in a discount.
pub fn of_discount(discount: &Value) -> ProductNames {
    let mut names = ProductNames::default();
    collect(discount, &mut names);
    names
}

fn collect(value: &Value, names: &mut ProductNames) {
    match value {
        Value::Object(fields) => {
            for (field, value) in fields {
                let found = match field.as_str() {
                    "skus" => &mut names.skus,
                    "tags" => &mut names.tags,
                    "collections" => &mut names.categories,
                    _ => {
                        collect(value, names);
                        continue;
                    }
                };
                let texts = value.as_array().into_iter().flatten();
                found.extend(texts.filter_map(Value::as_str).map(str::to_owned));
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, names)),
        _ => {}
    }
}

/// One for each name that no product has. If no catalog answers, there are none.
pub async fn warnings(catalog: &CatalogClient, names: &ProductNames) -> Vec<Message> {
    if *names == ProductNames::default() {
        return Vec::new();
    }
    let asked = catalog.unknown_names(&background_context(), names).await;
    let Ok(unknown) = asked else {
        return Vec::new();
    };
    let skus = unknown.skus.iter().map(messages::unmatched_sku);
    let tags = unknown.tags.iter().map(messages::unmatched_tag);
    let categories = unknown.categories.iter().map(messages::unmatched_category);
    skus.chain(tags).chain(categories).collect()
}

/// Adds `warnings` to an answer, and the same with codes as `warning_messages`.
pub async fn warn(catalog: &CatalogClient, names: &ProductNames, answer: &mut Value) {
    let warnings = warnings(catalog, names).await;
    if !warnings.is_empty() {
        answer["warnings"] = warnings.iter().map(Message::to_string).collect();
        answer["warning_messages"] = json!(warnings);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_discount_names_products_in_many_places() {
        let items = |sku: &str| json!({"skus": [sku], "tags": ["sale"], "collections": []});
        let names = of_discount(&json!({
            "id": "lamps", "combines_with": ["order"], "conditions": {"items": items("A")},
            "effect": {"kind": "buy_x_get_y", "buy": {"items": items("B")}, "get": {"items": items("C")}},
        }));
        assert_eq!(names.skus.into_iter().collect::<Vec<_>>(), ["A", "B", "C"]);
        assert_eq!(names.tags.into_iter().collect::<Vec<_>>(), ["sale"]);
        assert!(names.categories.is_empty());
    }
}
