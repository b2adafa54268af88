//! Template functions for postal addresses: the form fields of each country, and formatting.

use minijinja::{
    Error, Value,
    value::{Kwargs, Serde},
};
use orders_api::has_postcodes;
use serde::Serialize;
use texts::{address::PostalAddress, postcode, region};

/// Countries whose form asks for the city before the postcode.
const CITY_FIRST: &str = "AE AU BR CA CN GB IE IN JP KR MX NZ SG TH TW US ZA";

/// Of these, those whose form asks for the state between them.
const REGION_BEFORE_POSTCODE: &str = "AU CA IN US";

#[derive(Serialize)]
struct Format {
    needs_region: bool,
    needs_postcode: bool,
    is_city_first: bool,
    is_region_before_postcode: bool,
    /// The text for the postcode's name.
    postcode: &'static str,
    /// Empty if any postcode will do.
    postcode_example: &'static str,
    /// The text for the region's name.
    region: &'static str,
}

fn has(list: &str, country: &str) -> bool {
    list.split(' ').any(|code| code == country)
}

/// The template function `address_format`.
pub(super) fn address_format(country: &str) -> Value {
    let country = country.trim().to_uppercase();
    let region = match country.as_str() {
        "US" | "AU" | "BR" | "IN" | "MX" | "MY" => "state",
        "CA" | "CN" | "ES" | "IT" => "province",
        "JP" => "prefecture",
        "AE" => "emirate",
        _ => "field-region",
    };
    let label = match country.as_str() {
        code if postcode::has_zip_codes(code) => "zip-code",
        "IN" => "pin-code",
        "AU" | "GB" | "NZ" => "postcode",
        _ => "field-postal_code",
    };
    Value::from(Serde(Format {
        needs_region: region::is_needed(&country),
        needs_postcode: has_postcodes(&country),
        is_city_first: has(CITY_FIRST, &country),
        is_region_before_postcode: has(REGION_BEFORE_POSTCODE, &country),
        postcode: label,
        postcode_example: postcode::example(&country).unwrap_or_default(),
        region,
    }))
}

/// The template function `postcode_mistake`: the text that explains a refused postcode.
pub(super) fn postcode_mistake(country: &str, typed: &str) -> &'static str {
    let country = country.trim().to_uppercase();
    let written = postcode::written(&country, typed);
    if written.is_empty() || postcode::example(&country).is_none() {
        "wrong-postal_code"
    } else if postcode::is_well_formed(&country, &written) {
        "postcode-outside-region"
    } else {
        "postcode-malformed"
    }
}

/// The template filter `postal_lines`. It omits the country, whose name a theme translates, and
/// with `name=false` the recipient.
pub(super) fn postal_lines(to: &Value, options: Kwargs) -> Result<Vec<String>, Error> {
    let has_name = options.get::<Option<bool>>("name")?.unwrap_or(true);
    options.assert_all_used()?;
    let field = |name: &str| {
        let value = to.get_attr(name).unwrap_or_default();
        value.as_str().unwrap_or_default().to_owned()
    };
    let name = if has_name {
        field("name")
    } else {
        String::new()
    };
    let address = PostalAddress {
        name: &name,
        line1: &field("line1"),
        line2: &field("line2"),
        city: &field("city"),
        region: &field("region"),
        postal_code: &field("postal_code"),
        country: &field("country"),
    };
    Ok(address.domestic_lines())
}

/// An entry of the list of regions.
#[derive(Serialize)]
struct Choice {
    code: String,
    name: String,
    is_chosen: bool,
}

/// What a form shows for the region. Without choices, people type it.
#[derive(Serialize)]
struct Regions {
    choices: Vec<Choice>,
    /// Names that are like an unknown region.
    like: Vec<&'static str>,
}

/// The template function `regions`, with names in the language of the page. A typed text that is no
/// region of the country stays as a choice.
pub(super) fn regions(country: &str, typed: &str, language: &str) -> Value {
    let country = country.trim().to_uppercase();
    let found = region::code(&country, typed);
    let names = region::list(&country, language);
    let mut choices: Vec<Choice> = names
        .iter()
        .map(|(code, name)| Choice {
            code: (*code).to_owned(),
            name: (*name).to_owned(),
            is_chosen: found.as_deref() == Ok(*code),
        })
        .collect();
    let mut like = Vec::new();
    if let Err(unknown) = found {
        let codes = unknown.like.iter();
        let codes = codes.filter_map(|name| region::code(&country, name).ok());
        let name_of = |code: String| names.iter().find(|(known, _)| *known == code);
        like = codes.filter_map(name_of).map(|(_, name)| *name).collect();
        let typed = Choice {
            code: unknown.text.clone(),
            name: unknown.text,
            is_chosen: true,
        };
        choices.insert(0, typed);
    }
    Value::from(Serde(Regions { choices, like }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_list_has_the_language_of_the_page_and_keeps_what_was_typed() {
        let shown = |country: &str, typed: &str| {
            serde_json::to_value(regions(country, typed, "de")).unwrap()
        };
        let chosen = |shown: &serde_json::Value| {
            let choices = shown["choices"].as_array().unwrap();
            let chosen = choices.iter().find(|choice| choice["is_chosen"] == true);
            chosen.cloned()
        };
        for typed in ["CA", "california", "Kalifornien"] {
            let known = chosen(&shown("us", typed)).unwrap();
            assert_eq!(known["code"], "CA", "{typed}");
            assert_eq!(known["name"], "Kalifornien", "{typed}");
        }
        let unknown = shown("US", "Califronia");
        assert_eq!(chosen(&unknown).unwrap()["code"], "Califronia");
        assert_eq!(unknown["like"], json!(["Kalifornien"]));
        assert_eq!(chosen(&shown("US", "")), None);
        assert_eq!(shown("GB", "Kent")["choices"], json!([]));
    }
}
