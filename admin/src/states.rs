//! Limits a shipping method to some states of a country. Pure.
//!
//! A method only lists where it delivers, so "except Alaska" is stored as all other states.

use std::collections::BTreeSet;

use minijinja::{Value as Template, value::Serde};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use texts::region;

use crate::{
    form::{Form, WrongField},
    i18n::t,
    language::Language,
    reason,
    strict::model,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Zone {
    country: String,
    #[serde(default)]
    region: Option<String>,
}

/// The states of one country, as the form shows them. At most one of the texts is filled.
#[derive(Debug, Serialize)]
struct Limit {
    country: String,
    only: String,
    except: String,
}

#[derive(Debug, Default, Serialize)]
struct Shown {
    countries: BTreeSet<String>,
    limits: Vec<Limit>,
    /// Parts of countries that are no states.
    others: Vec<Zone>,
}

fn states(country: &str) -> Vec<(&'static str, &'static str)> {
    region::list(country, Language::current().tag())
}

/// The template function `shipping_zones(zones, home)`. The shop's own country always has its fields.
pub(crate) fn shown(zones: Serde<Vec<Zone>>, home: Option<String>) -> Template {
    let zones = zones.0;
    let mut shown = Shown::default();
    let countries: BTreeSet<&String> = zones
        .iter()
        .map(|zone| &zone.country)
        .chain(&home)
        .collect();
    for country in countries {
        let all = states(country);
        let mut chosen = BTreeSet::new();
        let mut is_whole = false;
        for zone in zones.iter().filter(|zone| zone.country == *country) {
            let named = zone.region.as_deref();
            match named.map(|name| region::compared(country, name)) {
                None => is_whole = true,
                Some(code) if all.iter().any(|(known, _)| *known == code) => {
                    chosen.insert(code);
                }
                Some(_) => shown.others.push(zone.clone()),
            }
        }
        if is_whole || !chosen.is_empty() {
            shown.countries.insert(country.clone());
        }
        let names = |is_wanted: bool| {
            let listed = all.iter();
            let listed = listed.filter(|(code, _)| chosen.contains(*code) == is_wanted);
            // The form splits at commas.
            let names = listed.map(|(code, name)| if name.contains(',') { *code } else { *name });
            Vec::from_iter(names).join(", ")
        };
        let (only, except) = match chosen.len() {
            _ if is_whole => (String::new(), String::new()),
            count if 2 * count > all.len() => (String::new(), names(false)),
            _ => (names(true), String::new()),
        };
        if !chosen.is_empty() || !all.is_empty() && region::is_needed(country) {
            shown.limits.push(Limit {
                country: country.clone(),
                only,
                except,
            });
        }
    }
    model(&shown)
}

/// Replaces a whole country in the zones by the states that the fields `_only/US` and `_except/US`
/// leave.
pub(crate) fn narrow(form: &Form, content: &mut Value) -> Result<(), WrongField> {
    let fields = [form.below("_only"), form.below("_except")].concat();
    let mut done = BTreeSet::new();
    for (field, path, text) in fields {
        let country = path.concat();
        if text.is_empty() {
            continue;
        }
        let wrong = |reason: String| WrongField {
            field: field.to_owned(),
            name: "zones".to_owned(),
            reason,
        };
        if !done.insert(country.clone()) {
            return Err(wrong(t!("settings-states-one-field")));
        }
        let mut named = BTreeSet::new();
        for name in text
            .split([',', ';'])
            .filter(|name| !name.trim().is_empty())
        {
            let code = region::code(&country, name);
            named.insert(code.map_err(|unknown| wrong(reason::translated(&unknown.message())))?);
        }
        let is_only = field.starts_with("_only");
        let kept: Vec<Value> = states(&country)
            .into_iter()
            .filter(|(code, _)| named.contains(*code) == is_only)
            .map(|(code, _)| json!({"country": country, "region": code}))
            .collect();
        // A method without zones would deliver everywhere.
        if kept.is_empty() {
            return Err(wrong(t!("settings-states-none-left")));
        }
        let whole = json!({"country": country});
        let zones = content.get_mut("zones").and_then(Value::as_array_mut);
        let found = zones.and_then(|zones| {
            let at = zones.iter().position(|zone| *zone == whole)?;
            Some((zones, at))
        });
        let (zones, at) = found.ok_or_else(|| wrong(t!("settings-states-need-country")))?;
        drop(zones.splice(at..=at, kept));
    }
    Ok(())
}
