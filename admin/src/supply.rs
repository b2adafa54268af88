//! The types of variants that the product forms offer, as the catalog's fields. Pure.
//!
//! The catalog calls both untracked goods and backorders `on_order`. Only backorders have a limit.

use catalog_api::{Supply, UNLIMITED_BACKORDERS, VariantFields};
use serde_json::{Value, json};

const UNTRACKED: &str = "untracked";

/// The values of the field `supply`. There, `on_order` is tracked inventory with backorders.
pub(crate) fn choices() -> Vec<&'static str> {
    let mut choices: Vec<_> = Supply::ALL.iter().map(|supply| supply.as_str()).collect();
    let physical = Supply::ALL.iter().filter(|supply| !supply.is_digital());
    choices.insert(physical.count(), UNTRACKED);
    choices
}

pub(crate) fn is_untracked(variant: &VariantFields) -> bool {
    variant.supply == Supply::OnOrder && variant.in_advance.is_none()
}

/// Converts the choices in a product, or in a merge patch with only the changed fields.
pub(crate) fn convert(product: &mut Value) {
    let variants = product.get_mut("variants").and_then(Value::as_object_mut);
    let variants = variants.into_iter().flat_map(|all| all.values_mut());
    for variant in variants.filter(|variant| variant.is_object()) {
        let is_unlimited = match variant["supply"].as_str() {
            Some(UNTRACKED) => {
                variant["supply"] = json!(Supply::OnOrder);
                variant["in_advance"] = Value::Null;
                false
            }
            Some(kind) => kind == Supply::OnOrder.as_str() && variant["in_advance"].is_null(),
            // Somebody has emptied the limit.
            None => variant.get("in_advance").is_some_and(Value::is_null),
        };
        if is_unlimited {
            variant["in_advance"] = json!(UNLIMITED_BACKORDERS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_limit_keeps_backorders_tracked() {
        let unlimited = json!({"supply": "on_order", "in_advance": UNLIMITED_BACKORDERS});
        for (typed, sent) in [
            (json!({"supply": "on_order"}), unlimited.clone()),
            (json!({"supply": "on_order", "in_advance": null}), unlimited),
            (
                json!({"in_advance": null}),
                json!({"in_advance": UNLIMITED_BACKORDERS}),
            ),
            (
                json!({"supply": "untracked", "in_advance": 5}),
                json!({"supply": "on_order", "in_advance": null}),
            ),
            (json!({"weight_g": 5}), json!({"weight_g": 5})),
            (Value::Null, Value::Null),
        ] {
            let mut product = json!({"variants": {"A": typed}});
            convert(&mut product);
            assert_eq!(product["variants"]["A"], sent);
        }
    }
}
