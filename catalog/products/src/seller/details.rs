//! Validates a seller's business details, and lists the missing ones. Pure.

use catalog_api::{SellerDetails, messages};
use serde_json::Value;
use storefront_service::parse_object;
use storefront_types::{FieldError, Message, Problem};
use texts::{Email, PhoneNumber, clean};

/// Cleans and checks the details. The problem names every wrong field below `details`.
pub fn parse(document: Value) -> Result<SellerDetails, Problem> {
    let (mut details, mut wrong) = parse_object::<SellerDetails>(document);
    if let Some(details) = &mut details {
        check(details, &mut |name: &str, reason: Message| {
            if wrong.iter().all(|known| known.name != name) {
                let name = name.to_owned();

                wrong.push(FieldError { name, reason });
            }
        });
    }
    if let Some(details) = details.filter(|_| wrong.is_empty()) {
        return Ok(details);
    }
    let nested = |FieldError { name, reason }| FieldError::new(format!("details.{name}"), reason);
    Err(Problem::invalid_fields(wrong.into_iter().map(nested)))
}

fn check(details: &mut SellerDetails, refuse: &mut impl FnMut(&str, Message)) {
    let line: fn(&str) -> String = clean::line;
    let paragraphs: fn(&str) -> String = clean::paragraphs;
    for (name, text, cleaned, most) in [
        ("name", &mut details.name, line, 200),
        ("address", &mut details.address, paragraphs, 1_000),
        ("phone", &mut details.phone, line, 50),
        ("language", &mut details.language, line, 35),
        ("tax_number", &mut details.tax_number, line, 100),
        ("register_number", &mut details.register_number, line, 200),
        ("imprint", &mut details.imprint, paragraphs, 5_000),
        (
            "return_address",
            &mut details.return_address,
            paragraphs,
            1_000,
        ),
    ] {
        *text = cleaned(text);
        if clean::length(text) > most {
            refuse(name, messages::too_long(most));
        }
    }
    if details.name.is_empty() {
        refuse("name", messages::seller_name_required());
    }
    match Email::parse(&details.email) {
        Ok(email) => email.as_str().clone_into(&mut details.email),
        Err(_) => refuse("email", messages::invalid_email()),
    }
    if !details.phone.is_empty() {
        match PhoneNumber::parse(&details.phone, details.country) {
            Ok(phone) => phone.as_str().clone_into(&mut details.phone),
            Err(_) => refuse("phone", messages::invalid_phone_number()),
        }
    }
    let is_of_tag = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    if !details.language.bytes().all(is_of_tag) {
        refuse("language", messages::invalid_language_code());
    }
    if details.country.is_none() {
        refuse("country", messages::seller_country_required());
    }
    for (name, country) in [
        ("country", details.country),
        ("ships_from", details.ships_from),
    ] {
        if country.is_some_and(|country| !country.is_in_eu()) {
            refuse(name, messages::seller_outside_eu());
        }
    }
}

/// What the seller needs before selling. A shop that is exempt from Article 30 of the Digital
/// Services Act asks only for the imprint.
pub(crate) fn missing(details: &SellerDetails, is_checked: bool, is_exempt: bool) -> Vec<String> {
    let needs = [
        ("address", !details.address.is_empty()),
        ("phone", is_exempt || !details.phone.is_empty()),
        (
            "register_number",
            is_exempt || !details.register_number.is_empty(),
        ),
        (
            "promises_lawful_goods",
            is_exempt || details.promises_lawful_goods,
        ),
        ("identity_check", is_exempt || is_checked),
    ];
    let missing = needs.into_iter().filter(|(_, is_met)| !is_met);
    missing.map(|(name, _)| name.to_owned()).collect()
}

/// Returns whether both describe the same company, so that a check of its identity still counts.
pub fn is_same_company(before: &SellerDetails, after: &SellerDetails) -> bool {
    let is_kept = |before: &str, after: &str| before.is_empty() || before == after;
    before.name == after.name
        && before.country == after.country
        && is_kept(&before.tax_number, &after.tax_number)
        && is_kept(&before.register_number, &after.register_number)
}
