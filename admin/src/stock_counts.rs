//! Parses the stock counts in a form. Pure.
//!
//! The name of such a field says what the page showed: `_units/LAMP/eu-1/5`. So a number that nobody
//! changed is not sent, with or without scripts, and the inventory refuses a number that somebody
//! saw too early.

use std::collections::BTreeMap;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use storefront_types::{SELLER_PREFIX, SellerId};

use crate::{
    form::{Form, WrongField},
    i18n::t,
    input, reason,
};

/// `orders` sets the units of many SKUs there.
pub(crate) const PATH: &str = "stock/counts";

/// `orders` accepts this many counts at once.
pub(crate) const MAX_COUNTS: usize = 1_000;

/// The inventory accepts no higher number.
const MAX_UNITS: u32 = 1_000_000_000;

/// A page offers to undo at most this many counts, because its address names them.
const MAX_UNDO: usize = 50;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Count {
    /// Its name in the form.
    field: String,
    sku: String,
    location: String,
    /// The units that the page showed.
    before: u32,
    now: u32,
}

fn units(text: &str) -> Result<u32, String> {
    let number = input::value("number", text, None)?;
    let units = number.as_u64().and_then(|units| u32::try_from(units).ok());
    units
        .filter(|units| *units <= MAX_UNITS)
        .ok_or_else(|| t!("typed-units", most = MAX_UNITS))
}

fn wrong(field: &str, sku: &str, reason: impl Into<String>) -> WrongField {
    WrongField {
        field: field.to_owned(),
        name: format!("variants.{sku}.on_hand"),
        reason: reason.into(),
    }
}

/// Returns the numbers that somebody changed.
pub(crate) fn of(form: &Form) -> Result<Vec<Count>, Vec<WrongField>> {
    let mut counts = Vec::new();
    let mut mistakes = Vec::new();
    // New stock goes to the place that the form names once.
    let place = form
        .get("_place")
        .map(|name| input::value("short", name, None));
    let is_for_place = |field: &str, text: &str| {
        field.starts_with("_units/") && field.contains("/$place/") && !text.is_empty()
    };
    let needs_place = form
        .fields()
        .iter()
        .any(|(field, text)| is_for_place(field, text));
    let no_place = match &place {
        Some(Err(reason)) => Some(reason.clone()),
        None => Some(t!("typed-no-place")),
        Some(Ok(_)) => None,
    };
    if let Some(reason) = no_place.filter(|_| needs_place) {
        mistakes.push(WrongField {
            field: "_place".to_owned(),
            name: "location".to_owned(),
            reason,
        });
    }
    for (field, path, text) in form.below("_units") {
        let [sku, location, before] = &path[..] else {
            continue;
        };
        if text.is_empty() || text == before {
            continue;
        }
        let location = match &place {
            Some(Ok(Value::String(place))) if field.contains("/$place/") => place,
            _ => location,
        };
        let before: u32 = before.parse().unwrap_or_default();
        match units(text) {
            Ok(now) if now == before => {}
            Ok(now) => counts.push(Count {
                field: field.to_owned(),
                sku: sku.clone(),
                location: location.clone(),
                before,
                now,
            }),
            Err(reason) => mistakes.push(wrong(field, sku, reason)),
        }
    }
    match mistakes.is_empty() {
        true => Ok(counts),
        false => Err(mistakes),
    }
}

/// Gives the units of an SKU to each of others. The form of many new variants has one number for all
/// of them.
pub(crate) fn spread(counts: Vec<Count>, sku: &str, others: &[String]) -> Vec<Count> {
    let each = |count: Count| match count.sku == sku {
        true => others
            .iter()
            .map(|sku| Count {
                sku: sku.clone(),
                ..count.clone()
            })
            .collect(),
        false => vec![count],
    };
    counts.into_iter().flat_map(each).collect()
}

/// Gives the SKUs of new variants the beginning that the catalog has given them.
pub(crate) fn of_owner(mut counts: Vec<Count>, owner: Option<&SellerId>) -> Vec<Count> {
    if let Some(owner) = owner {
        let typed = counts
            .iter_mut()
            .filter(|count| !count.sku.starts_with(SELLER_PREFIX));
        typed.for_each(|count| count.sku.insert_str(0, &owner.sku_prefix()));
    }
    counts
}

/// Returns the requests that set the units, each for one location.
pub(crate) fn requests(counts: &[Count], reason: Option<&str>) -> Vec<Value> {
    let mut places: BTreeMap<&str, Vec<&Count>> = BTreeMap::new();
    for count in counts {
        places.entry(&count.location).or_default().push(count);
    }
    let mut requests = Vec::new();
    for (location, counts) in places {
        for part in counts.chunks(MAX_COUNTS) {
            let shelf: BTreeMap<&str, u32> = part
                .iter()
                .map(|count| (count.sku.as_str(), count.now))
                .collect();
            let expected: BTreeMap<&str, u32> = part
                .iter()
                .map(|count| (count.sku.as_str(), count.before))
                .collect();
            requests.push(json!({
                "location": location, "shelf": shelf, "expected": expected, "reason": reason,
            }));
        }
    }
    requests
}

/// Returns the fields whose numbers `orders` refused.
pub(crate) fn refused(counts: &[Count], problem: &Value) -> Vec<WrongField> {
    let mut fields = Vec::new();
    for param in problem["invalid_params"].as_array().into_iter().flatten() {
        let name = param["name"].as_str().unwrap_or_default();
        let sku = name.strip_prefix("shelf.").unwrap_or_default();
        if let Some(count) = counts.iter().find(|count| count.sku == sku) {
            let reason = reason::of_field(param, "reason").unwrap_or_default();
            fields.push(wrong(&count.field, sku, reason));
        }
    }
    fields
}

/// Adds to the address of the next page what its button "Undo" changes back. The page lacks the
/// button after very many counts.
pub(crate) fn with_undo(next: String, counts: &[Count]) -> String {
    if counts.len() > MAX_UNDO {
        return next;
    }
    counts.iter().fold(next, |next, count| {
        let Count {
            sku,
            location,
            before,
            now,
            ..
        } = count;
        let mark = if next.contains('?') { '&' } else { '?' };
        let change = format!("{sku}/{location}/{now}/{before}");
        let change = utf8_percent_encode(&change, NON_ALPHANUMERIC);
        format!("{next}{mark}undo={change}")
    })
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
    fn only_changed_numbers_are_sent() {
        let form = form(&[
            ("_units/A%3A1/eu-1/5", "7"),
            ("_units/B/eu-1/5", "5"),
            ("_units/C/eu-1/5", ""),
            ("_units/D/us-1/1000", "1,000"),
            ("_units/$sku/$place/", "3"),
            ("_sku", "E"),
            ("_place", "Main street"),
        ]);
        let counts = of(&form).unwrap();
        let expected = [
            json!({"location": "eu-1", "shelf": {"A:1": 7}, "expected": {"A:1": 5}, "reason": null}),
            json!({"location": "main-street", "shelf": {"E": 3}, "expected": {"E": 0}, "reason": null}),
        ];
        assert_eq!(requests(&counts, None), expected);
        assert_eq!(
            with_undo("/stock?q=a".to_owned(), &counts[..1]),
            "/stock?q=a&undo=A%3A1%2Feu%2D1%2F7%2F5"
        );
        let each = spread(counts, "E", &["E-S".to_owned(), "E-M".to_owned()]);
        let shelf = &requests(&each, None)[1]["shelf"];
        assert_eq!(*shelf, json!({"E-M": 3, "E-S": 3}));
    }

    #[test]
    fn a_wrong_number_or_place_is_named() {
        let form = form(&[("_units/A/eu-1/5", "many"), ("_units/B/$place/", "2")]);
        let wrong = of(&form).unwrap_err();
        let names: Vec<&str> = wrong.iter().map(|field| field.field.as_str()).collect();
        assert_eq!(names, ["_place", "_units/A/eu-1/5"]);
    }

    #[test]
    fn a_refused_number_is_found_on_the_page() {
        let counts = of(&form(&[("_units/A/eu-1/5", "7")])).unwrap();
        let problem = json!({"invalid_params": [{"name": "shelf.A", "reason": "sold"}]});
        let refused = refused(&counts, &problem);
        assert_eq!(refused[0].field, "_units/A/eu-1/5");
        assert_eq!(refused[0].reason, "sold");
    }
}
