//! What a platform wants in a cart or a checkout. No type has a field for a price, so a price in a
//! request changes nothing.

use orders_api::{MAX_CART_CODES, MAX_CART_LINES, MAX_CART_SELLERS};
use serde::{Deserialize, Deserializer, Serialize};
use texts::{clean, term};

use crate::{
    call::{Call, Kind},
    capability::{Capabilities, Capability},
    failure::Failure,
};

/// Longest text that a session keeps. An e-mail address can have 254 characters.
const MAX_TEXT: usize = 256;

/// Addresses from which a buyer chooses.
const MAX_DESTINATIONS: usize = 10;

/// Many programs write `null` for what they do not have.
pub(crate) fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// A line of text without what nobody sees. Empty if it is missing.
fn line<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let text = clean::line(&or_default::<_, String>(deserializer)?);
    if clean::length(&text) > MAX_TEXT {
        return Err(serde::de::Error::custom("use at most 256 characters"));
    }
    Ok(text)
}

/// Declares a struct of texts that may all be missing.
macro_rules! texts {
    ($(#[$doc:meta])* $visibility:vis struct $name:ident { $($field:ident),* $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(default)]
        $visibility struct $name {
            $(
                #[serde(deserialize_with = "line", skip_serializing_if = "String::is_empty")]
                $visibility $field: String,
            )*
        }
    };
}

texts! {
    /// What the platform believes about the buyer. An address decides.
    pub struct Hints { address_country, address_region, postal_code, language, currency }
}

texts! {
    pub(crate) struct Buyer { first_name, last_name, email, phone_number }
}

texts! {
    pub(crate) struct Destination {
        id, first_name, last_name, street_address, extended_address, address_locality,
        address_region, postal_code, address_country, phone_number,
    }
}

texts! {
    struct Item { id }
}

#[derive(Deserialize)]
struct LineItem {
    item: Item,
    quantity: u32,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Group {
    selected_option_id: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Method {
    #[serde(rename = "type")]
    kind: Option<String>,
    #[serde(deserialize_with = "or_default")]
    destinations: Vec<Destination>,
    #[serde(deserialize_with = "line")]
    selected_destination_id: String,
    #[serde(deserialize_with = "or_default")]
    groups: Vec<Group>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fulfillment {
    #[serde(deserialize_with = "or_default")]
    methods: Vec<Method>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Discounts {
    #[serde(deserialize_with = "or_default")]
    codes: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Request {
    cart_id: Option<String>,
    line_items: Option<Vec<LineItem>>,
    #[serde(deserialize_with = "or_default")]
    context: Hints,
    #[serde(deserialize_with = "or_default")]
    buyer: Buyer,
    #[serde(deserialize_with = "or_default")]
    fulfillment: Fulfillment,
    #[serde(deserialize_with = "or_default")]
    discounts: Discounts,
}

/// What only a checkout has. Carts need no proof of the platform, so they keep nothing personal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Personal {
    pub(crate) buyer: Buyer,
    pub(crate) destinations: Vec<Destination>,
    pub(crate) selected_destination: String,
    /// The method for the shop's own goods, and `seller:method` for those of a seller.
    pub(crate) methods: Vec<String>,
}

/// A checked request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Wish {
    /// The cart from which a checkout starts.
    pub cart_id: Option<String>,
    /// Each item once, with its units.
    pub(crate) lines: Vec<(String, u32)>,
    pub(crate) hints: Hints,
    pub(crate) codes: Vec<String>,
    pub(crate) personal: Personal,
}

fn at_most(most: usize, count: usize, what: &str) -> Result<(), Failure> {
    if count > most {
        return Err(Failure::TooLarge(format!("Send at most {most} {what}.")));
    }
    Ok(())
}

fn lines(items: Vec<LineItem>) -> Result<Vec<(String, u32)>, Failure> {
    let mut lines: Vec<(String, u32)> = Vec::new();
    for (nth, LineItem { item, quantity }) in items.into_iter().enumerate() {
        let wrong = |why: &str| Failure::InvalidRequest(format!("line_items[{nth}].{why}"));
        if item.id.is_empty() {
            return Err(wrong("item.id: send the id of a variant"));
        }
        let known = lines.iter().position(|(id, _)| *id == item.id);
        let units = quantity.saturating_add(known.map_or(0, |at| lines[at].1));
        if quantity == 0 {
            return Err(wrong("quantity: use at least 1"));
        }
        match known {
            Some(at) => lines[at].1 = units,
            None => lines.push((item.id, units)),
        }
        at_most(MAX_CART_LINES, lines.len(), "different items")?;
    }
    Ok(lines)
}

/// The protocol also allows the code with three letters, and the name. An unknown text stays, so that
/// a message can point to it.
fn write_as_code(country: &mut String) {
    if !country.is_empty()
        && let Some(known) = term::known_country(country)
    {
        known.as_str().clone_into(country);
    }
}

fn codes(typed: &[String]) -> Result<Vec<String>, Failure> {
    at_most(MAX_CART_CODES, typed.len(), "codes")?;
    let codes = typed.iter().map(|code| clean::line(code));
    let codes: Vec<String> = codes.filter(|code| !code.is_empty()).collect();
    let longest = codes.iter().map(|code| clean::length(code)).max();
    at_most(MAX_TEXT, longest.unwrap_or(0), "characters in a code")?;
    Ok(codes)
}

/// An order has one address, so only the first method that ships counts.
fn personal(buyer: Buyer, methods: Vec<Method>) -> Result<Personal, Failure> {
    let ships = |method: &Method| method.kind.as_deref().is_none_or(|kind| kind == "shipping");
    let mut method = methods.into_iter().find(ships).unwrap_or_default();
    at_most(MAX_DESTINATIONS, method.destinations.len(), "destinations")?;
    let selected = &method.selected_destination_id;
    let is_other = |to: &Destination| !to.id.is_empty() && to.id != *selected;
    let has_choice = !selected.is_empty() && !method.destinations.is_empty();
    if has_choice && method.destinations.iter().all(is_other) {
        let why = "fulfillment.methods: selected_destination_id must be the id of a destination";
        return Err(Failure::InvalidRequest(why.to_owned()));
    }
    for (nth, destination) in method.destinations.iter_mut().enumerate() {
        write_as_code(&mut destination.address_country);
        if destination.id.is_empty() {
            destination.id = format!("destination_{}", nth + 1);
        }
    }
    let groups = method.groups.iter();
    let options = groups.filter_map(|group| group.selected_option_id.as_deref());
    let methods = options
        .flat_map(|option| option.split(','))
        .map(clean::line);
    let methods = methods.filter(|method| (1..=MAX_TEXT).contains(&method.len()));
    let methods: Vec<String> = methods.collect();
    at_most(MAX_CART_SELLERS + 1, methods.len(), "selected options")?;
    Ok(Personal {
        buyer,
        destinations: method.destinations,
        selected_destination: method.selected_destination_id,
        methods,
    })
}

impl Wish {
    /// Ignores the fields of extensions that the platform has not declared.
    pub fn read(call: &Call, kind: Kind, capabilities: &Capabilities) -> Result<Self, Failure> {
        let mut request: Request = call.read()?;
        let cart_id = request.cart_id.filter(|_| kind == Kind::Checkout);
        if request.line_items.is_none() && cart_id.is_none() {
            let why = "line_items: send the items with their quantities";
            return Err(Failure::InvalidRequest(why.to_owned()));
        }
        if !capabilities.has(Capability::Discount) {
            request.discounts.codes.clear();
        }
        if !capabilities.has(Capability::Fulfillment) {
            request.fulfillment.methods.clear();
        }
        write_as_code(&mut request.context.address_country);
        Ok(Self {
            cart_id,
            lines: lines(request.line_items.unwrap_or_default())?,
            hints: request.context,
            codes: codes(&request.discounts.codes)?,
            personal: match kind {
                Kind::Cart => Personal::default(),
                Kind::Checkout => personal(request.buyer, request.fulfillment.methods)?,
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_selected_option_keeps_no_character_that_postgresql_refuses() {
        let method = json!({"groups": [{"selected_option_id": "standard\0"}]});
        let methods = vec![serde_json::from_value(method).unwrap()];
        assert_eq!(
            personal(Buyer::default(), methods).unwrap().methods,
            ["standard"]
        );
    }
}
