//! The names of options and of their values, such as "Color" and "Black", in the languages of the
//! shop.

use catalog_api::{OptionFacet, ShopProfile};

use crate::record::ProductRecord;

/// Words of most shops, in the languages of the built-in pages. Merchants add others to the profile
/// of the shop.
const COMMON: [[(&str, &str); 2]; 28] = [
    [("en", "Color"), ("de", "Farbe")],
    [("en", "Colour"), ("de", "Farbe")],
    [("en", "Size"), ("de", "Größe")],
    [("en", "Material"), ("de", "Material")],
    [("en", "Style"), ("de", "Stil")],
    [("en", "Length"), ("de", "Länge")],
    [("en", "Width"), ("de", "Breite")],
    [("en", "Height"), ("de", "Höhe")],
    [("en", "Weight"), ("de", "Gewicht")],
    [("en", "Scent"), ("de", "Duft")],
    [("en", "Flavor"), ("de", "Geschmack")],
    [("en", "Pattern"), ("de", "Muster")],
    [("en", "Black"), ("de", "Schwarz")],
    [("en", "White"), ("de", "Weiß")],
    [("en", "Gray"), ("de", "Grau")],
    [("en", "Grey"), ("de", "Grau")],
    [("en", "Red"), ("de", "Rot")],
    [("en", "Orange"), ("de", "Orange")],
    [("en", "Yellow"), ("de", "Gelb")],
    [("en", "Green"), ("de", "Grün")],
    [("en", "Blue"), ("de", "Blau")],
    [("en", "Purple"), ("de", "Lila")],
    [("en", "Pink"), ("de", "Rosa")],
    [("en", "Brown"), ("de", "Braun")],
    [("en", "Silver"), ("de", "Silber")],
    [("en", "Gold"), ("de", "Gold")],
    [("en", "Small"), ("de", "Klein")],
    [("en", "Large"), ("de", "Groß")],
];

/// Returns the word for a language. `None`: the merchant's own text is right.
fn translation(text: &str, language: Option<&str>, shop: &ShopProfile) -> Option<String> {
    let language = language.filter(|language| {
        // The merchant's texts are in the first language of the shop.
        shop.languages
            .first()
            .is_some_and(|first| first != language)
    })?;
    let own = shop.options.get(text);
    if let Some(word) = own.and_then(|words| words.get(language)) {
        return Some(word.clone());
    }
    let is_same = |(_, word): &(&str, &str)| word.eq_ignore_ascii_case(text);
    let words = COMMON.iter().find(|words| words.iter().any(is_same))?;
    let (_, word) = words.iter().find(|(known, _)| *known == language)?;
    Some((*word).to_owned())
}

/// Returns the name of an option or of its value in a language.
pub fn word(text: &str, language: Option<&str>, shop: &ShopProfile) -> String {
    translation(text, language, shop).unwrap_or_else(|| text.to_owned())
}

/// Adds the words for a language to filters. Links keep the merchant's own texts.
pub fn label(options: &mut [OptionFacet], language: Option<&str>, shop: &ShopProfile) {
    for option in options {
        option.label = translation(&option.name, language, shop);
        for value in &mut option.values {
            value.label = translation(&value.value, language, shop);
        }
    }
}

/// Translates the options of a product.
pub fn translate(product: &mut ProductRecord, language: Option<&str>, shop: &ShopProfile) {
    let change = |text: &mut String| {
        if let Some(word) = translation(text, language, shop) {
            *text = word;
        }
    };
    for variant in &mut product.variants {
        for option in &mut variant.options {
            change(&mut option.name);
            // The title of a variant consists of these values.
            let before = option.value.clone();
            change(&mut option.value);
            let parts = variant.title.split(" / ");
            let parts = parts.map(|part| match part == before {
                true => option.value.as_str(),
                false => part,
            });
            variant.title = parts.collect::<Vec<_>>().join(" / ");
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn filters_follow_the_language_of_the_pages() {
        let shop = json!({"languages": ["en", "de"], "options": {"Moss": {"de": "Moos"}}});
        let shop: ShopProfile = serde_json::from_value(shop).unwrap();
        let values = json!([{"value": "Moss", "count": 2}, {"value": "Oak", "count": 1}]);
        let color = json!({"name": "Color", "values": values});
        let mut options: Vec<OptionFacet> = serde_json::from_value(json!([color])).unwrap();
        label(&mut options, Some("en"), &shop);
        assert_eq!(options[0].label, None);
        label(&mut options, Some("de"), &shop);
        assert_eq!(options[0].label.as_deref(), Some("Farbe"));
        assert_eq!(options[0].values[0].label.as_deref(), Some("Moos"));
        assert_eq!(options[0].values[0].value, "Moss");
        assert_eq!(options[0].values[1].label, None);
    }

    #[test]
    fn options_follow_the_language_of_the_pages() {
        let shop = json!({"languages": ["en", "de", "ar"], "options": {"Moss": {"de": "Moos", "ar": "طحلبي"}}});
        let shop: ShopProfile = serde_json::from_value(shop).unwrap();
        let shown = |language: &str| {
            let options =
                json!([{"name": "Color", "value": "Moss"}, {"name": "Size", "value": "M"}]);
            let variant = json!({"sku": "A", "title": "Moss / M", "options": options, "price": null, "weight_g": 0});
            let product = json!({
                "handle": "shirt", "title": "Shirt", "description": "", "vendor": null, "category": null, "tags": [],
                "tax_category": "standard", "images": [], "state": "published", "options": ["Color", "Size"], "variants": [variant],
            });
            let mut product: ProductRecord = serde_json::from_value(product).unwrap();
            translate(&mut product, Some(language), &shop);
            let variant = &product.variants[0];
            let names = variant.options.iter().map(|option| option.name.clone());
            (names.collect::<Vec<_>>().join(", "), variant.title.clone())
        };
        let is = |names: &str, title: &str| (names.to_owned(), title.to_owned());
        assert_eq!(shown("en"), is("Color, Size", "Moss / M"));
        assert_eq!(shown("de"), is("Farbe, Größe", "Moos / M"));
        assert_eq!(shown("ar"), is("Color, Size", "طحلبي / M"));
    }
}
