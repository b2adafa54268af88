//! Makes all variants of a product from lists such as `Size: S, M, L`. Pure.

use std::collections::{BTreeSet, HashMap};

use catalog_api::{ProductFields, VariantFields};
use serde_json::{Map, Value, json};
use storefront_types::SellerId;
use texts::{clean, code};

use crate::{form::WrongField, i18n::t, input};

/// The catalog accepts this many variants of a product.
const MAX_VARIANTS: usize = 2_048;

/// The catalog accepts this many options of a product.
const MAX_OPTIONS: usize = 3;

/// Longest SKU, in bytes.
const MAX_SKU_BYTES: usize = 128;

/// How people separate values on keyboards for other languages than English.
const COMMAS: [char; 4] = ['\u{60c}', '\u{ff0c}', '\u{ff1b}', '\u{3001}'];

/// The options and variants of a product, as the catalog takes them.
#[derive(Debug, Default)]
pub(crate) struct Variants {
    pub(crate) options: Vec<String>,
    /// By SKU. Variants that exist get only their values and their position.
    pub(crate) variants: Map<String, Value>,
    /// The SKUs of the new ones.
    pub(crate) added: Vec<String>,
}

/// An option with its values.
type Choice = (String, Vec<String>);

fn wrong(field: &str, name: &str, reason: impl Into<String>) -> WrongField {
    WrongField {
        field: field.to_owned(),
        name: name.to_owned(),
        reason: reason.into(),
    }
}

/// Reads an option from each line, such as `Colour: Blue, Sand`.
fn choices(text: &str) -> Result<Vec<Choice>, String> {
    let mut choices: Vec<Choice> = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let (name, values) = line.split_once([':', '\u{ff1a}']).unwrap_or_default();
        let mut values = values.replace(COMMAS, ",");
        if !values.contains(',') {
            values = values.replace(';', ",");
        }
        let name = clean::line(name);
        let mut seen = BTreeSet::new();
        let mut values: Vec<String> = input::parts(&values)
            .iter()
            .map(|value| clean::line(value))
            .collect();
        values.retain(|value| !value.is_empty() && seen.insert(code::fold(value)));
        if name.is_empty() || values.is_empty() {
            return Err(t!("typed-options"));
        }
        let form = code::fold(&name);
        if choices.iter().any(|(known, _)| code::fold(known) == form) {
            return Err(t!("typed-option-twice", name = name));
        }
        choices.push((name, values));
    }
    if choices.is_empty() || choices.len() > MAX_OPTIONS {
        return Err(t!("typed-option-count", most = MAX_OPTIONS));
    }
    Ok(choices)
}

/// The part of a SKU for a value: `DARK-BLUE` for `dark blue`.
fn part(value: &str) -> String {
    let value = code::fold(value);
    let words = value.split(|c: char| !c.is_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    words.join("-")
}

/// Returns a SKU that no other variant of the product has.
fn new_sku(base: &str, values: &[&str], taken: &BTreeSet<String>) -> String {
    let parts = values.iter().map(|value| part(value));
    let parts = parts.filter(|part| !part.is_empty());
    let suggested = parts.fold(base.to_owned(), |sku, part| format!("{sku}-{part}"));
    let mut sku = suggested.clone();
    let mut number = taken.len();
    // Two values such as `+1` and `-1` have the same part.
    while taken.contains(&code::fold(&sku)) {
        number += 1;
        sku = format!("{suggested}-{number}");
    }
    sku
}

/// Returns the values of a known variant, one for each option. It has none for a new option, and
/// gets the first one.
fn values_of(variant: &VariantFields, options: &[String], choices: &[Choice]) -> Vec<String> {
    let value = |(name, values): &Choice| {
        let form = code::fold(name);
        let at = options.iter().position(|known| code::fold(known) == form);
        let known = at.and_then(|at| variant.options.get(at));
        known.unwrap_or(&values[0]).clone()
    };
    choices.iter().map(value).collect()
}

/// Makes a variant for each combination of the values in `text`. Those that the product has stay as
/// they are. `new` has the fields of each new one, such as its price, and its SKU begins with `base`.
pub(crate) fn all(
    product: &ProductFields,
    text: &str,
    base: &str,
    new: &Value,
) -> Result<Variants, WrongField> {
    let refuse = |reason: String| wrong("_options", "options", reason);
    let choices = choices(text).map_err(refuse)?;
    let count = choices.iter().fold(1_usize, |count, (_, values)| {
        count.saturating_mul(values.len())
    });
    let too_many = |count: usize| {
        let reason = t!(
            "typed-variant-count",
            count = count,
            most = MAX_VARIANTS.to_string()
        );
        Err(refuse(reason))
    };
    if count > MAX_VARIANTS {
        return too_many(count);
    }
    for option in &product.options {
        let form = code::fold(option);
        if !choices.iter().any(|(name, _)| code::fold(name) == form) {
            let reason = t!("typed-option-missing", option = option.as_str());
            return Err(refuse(reason));
        }
    }
    let folded = |values: &[String]| -> Vec<String> {
        values.iter().map(|value| code::fold(value)).collect()
    };
    let mut taken = BTreeSet::new();
    let mut others: Vec<(&String, Vec<String>)> = Vec::new();
    let mut with_values: HashMap<Vec<String>, (&String, Vec<String>)> = HashMap::new();
    for (sku, variant) in &product.variants {
        let values = values_of(variant, &product.options, &choices);
        let own = SellerId::split_sku(sku).map_or(sku.as_str(), |(_, own)| own);
        taken.extend([code::fold(sku), code::fold(own)]);
        // Old products can have two variants with the same values.
        others.extend(with_values.insert(folded(&values), (sku, values)));
    }
    let mut made = Variants {
        options: choices.iter().map(|(name, _)| name.clone()).collect(),
        ..Variants::default()
    };
    for nth in 0..count {
        let mut rest = nth;
        let mut values: Vec<String> = Vec::new();
        // The last option changes first: S / Blue, S / Sand, M / Blue.
        for (_, of) in choices.iter().rev() {
            values.insert(0, of[rest % of.len()].clone());
            rest /= of.len();
        }
        if let Some((sku, values)) = with_values.remove(&folded(&values)) {
            let variant = json!({"options": values, "position": nth});
            made.variants.insert(sku.clone(), variant);
            continue;
        }
        let texts: Vec<&str> = values.iter().map(String::as_str).collect();
        let sku = new_sku(base, &texts, &taken);
        if base.is_empty() || sku.len() > MAX_SKU_BYTES {
            let reason = t!("typed-sku-start");
            return Err(wrong("_sku", "sku", reason));
        }
        taken.insert(code::fold(&sku));
        let mut variant = new.as_object().cloned().unwrap_or_default();
        variant.insert("options".to_owned(), json!(values));
        variant.insert("position".to_owned(), json!(nth));
        made.added.push(sku.clone());
        made.variants.insert(sku, variant.into());
    }
    // Variants with other values stay at the end.
    others.extend(with_values.into_values());
    others.sort_unstable();
    for (position, (sku, values)) in (count..).zip(others) {
        let variant = json!({"options": values, "position": position});
        made.variants.insert(sku.clone(), variant);
    }
    if made.variants.len() > MAX_VARIANTS {
        return too_many(made.variants.len());
    }
    Ok(made)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DRESS: &str = "Size: S, M, L\nColour: Blue, Sand";

    #[test]
    fn a_new_product_gets_each_combination() {
        let price = json!({"price": {"amount": 4_900, "currency": "EUR"}});
        let made = all(&ProductFields::default(), DRESS, "DRESS", &price).unwrap();
        assert_eq!(made.options, ["Size", "Colour"]);
        let skus = [
            "DRESS-S-BLUE",
            "DRESS-S-SAND",
            "DRESS-M-BLUE",
            "DRESS-M-SAND",
            "DRESS-L-BLUE",
            "DRESS-L-SAND",
        ];
        assert_eq!(made.added, skus);
        let sand = &made.variants["DRESS-M-SAND"];
        assert_eq!(sand["options"], json!(["M", "Sand"]));
        assert_eq!(sand["position"], 3);
        assert_eq!(sand["price"], price["price"]);
    }

    #[test]
    fn known_variants_keep_their_skus() {
        let product = json!({
            "options": ["Size"],
            "variants": {"OLD-M": {"options": ["m"]}, "OLD-XL": {"options": ["XL"]}},
        });
        let product = serde_json::from_value(product).unwrap();
        let made = all(&product, "Colour: Blue\nSize: S, M", "NEW", &json!({})).unwrap();
        assert_eq!(made.added, ["NEW-BLUE-S"]);
        assert_eq!(made.variants["OLD-M"]["options"], json!(["Blue", "m"]));
        assert_eq!(made.variants["OLD-M"].get("price"), None);
        assert_eq!(made.variants["OLD-XL"]["position"], 2);
        let wrong = all(&product, "Colour: Blue", "NEW", &json!({})).unwrap_err();
        assert!(wrong.reason.contains("Size"), "{wrong:?}");
    }

    #[test]
    fn values_that_differ_only_in_signs_have_their_own_skus() {
        let made = all(
            &ProductFields::default(),
            "Power: +1.00; -1.00",
            "LENS",
            &json!({}),
        )
        .unwrap();
        assert_eq!(made.added, ["LENS-1-00", "LENS-1-00-2"]);
        let made = all(
            &ProductFields::default(),
            "Length: \"1,2 m\", 3 m",
            "CB",
            &json!({}),
        )
        .unwrap();
        assert_eq!(made.added, ["CB-1-2-M", "CB-3-M"]);
    }

    #[test]
    fn unclear_lists_are_refused_before_anything_is_made() {
        let many: Vec<String> = (0..2_000).map(|nth| nth.to_string()).collect();
        let many = many.join(", ");
        let many = format!("A: {many}\nB: {many}\nC: {many}");
        for text in [
            "",
            "Size",
            "Size:",
            ": S, M",
            "Size: S\nsize: M",
            "A: 1\nB: 1\nC: 1\nD: 1",
            many.as_str(),
        ] {
            assert!(
                all(&ProductFields::default(), text, "A", &json!({})).is_err(),
                "{text}"
            );
        }
        let unnamed = all(&ProductFields::default(), DRESS, "", &json!({})).unwrap_err();
        assert_eq!(unnamed.field, "_sku");
    }
}
