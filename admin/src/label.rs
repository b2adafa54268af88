//! The names of fields as staff know them. Services name fields by their paths. Pure.

use fluent_bundle::FluentArgs;
use storefront_types::SellerId;

use crate::i18n::{self, t};

/// Objects whose entries have a name of their own, such as an SKU.
const NAMED: &[&str] = &["variants", "translations", "pages", "rates", "categories"];

/// Fields that have a text for each language.
const TRANSLATED: &[&str] = &[
    "title",
    "text",
    "headline",
    "description",
    "seo_title",
    "seo_description",
];

pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    match letters.next() {
        Some(first) => first.to_uppercase().chain(letters).collect(),
        None => String::new(),
    }
}

/// Returns the name of a field as staff know it: `Price of LAMP` for `variants.LAMP.price.amount`.
pub(crate) fn label(path: &str) -> String {
    let mut parts = path.rsplit('.');
    if let (Some(language), Some(field)) = (parts.next(), parts.next())
        && language.len() == 2
        && TRANSLATED.contains(&field)
    {
        let name = label(&path[..path.len() - language.len() - 1]);
        return format!("{name} ({language})");
    }
    let path = path.strip_prefix("draft.").unwrap_or(path);
    let (object, entry, field) = match path.split_once('.') {
        // A SKU can contain points, and a field never does.
        Some((object, rest)) if NAMED.contains(&object) => {
            let rest = rest
                .trim_end_matches(".amount")
                .trim_end_matches(".currency");
            let (entry, field) = rest.rsplit_once('.').unwrap_or((rest, ""));
            (object, entry, field)
        }
        _ => ("", "", path),
    };
    let entry = SellerId::split_sku(entry).map_or(entry, |(_, own)| own);
    let field = field
        .trim_end_matches(".amount")
        .trim_end_matches(".currency");
    let field = match (field, object) {
        ("", "rates") => "rates",
        ("", _) => return entry.to_owned(),
        (field, _) => field,
    };
    let (field, row) = match field.split_once('[') {
        Some((list, rest)) => {
            let (number, inner) = rest.split_once(']').unwrap_or((rest, ""));
            let row = number.parse::<usize>().ok().map(|number| number + 1);
            let inner = inner.trim_start_matches('.');
            (if inner.is_empty() { list } else { inner }, row)
        }
        None => (field, None),
    };
    let last = field.rsplit('.').next().unwrap_or(field);
    let known = i18n::find(&format!("field-{last}"), &FluentArgs::new());
    let name = known.unwrap_or_else(|| capitalized(&last.replace('_', " ")));
    match (entry, row) {
        ("", None) => name,
        ("", Some(row)) => t!("label-in-row", name = name, row = row),
        (entry, _) => t!("label-of", name = name, entry = entry),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_have_the_names_of_the_page() {
        for (path, expected) in [
            ("title", "Title"),
            ("variants.LAMP.price.amount", "Price of LAMP"),
            ("variants.A.1-S.weight_g", "Weight of A.1-S"),
            ("variants.LAMP.compare_at_price", "Compare-at price of LAMP"),
            ("lines[0].sku", "SKU, row 1"),
            ("conditions.min_subtotal", "Minimum purchase amount"),
            ("draft.effect.off.ppm", "Percent off"),
            ("delivery_address.postal_code", "Postal code"),
            ("rates.standard", "Rate of standard"),
            ("text.en", "Text (en)"),
            ("pages.returns.text.de", "Text of returns (de)"),
            ("tags[2]", "Tags, row 3"),
        ] {
            assert_eq!(label(path), expected, "{path}");
        }
    }
}
