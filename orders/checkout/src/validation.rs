//! Validates the addresses, contact and payment method of a checkout request.

use orders_api::{Address, CheckoutRequest, Contact, messages};
use storefront_service::{ProblemResponse, invalid_field};
use storefront_types::{Country, Message, Problem, ProblemType};
use texts::{Email, PhoneNumber, code, region};

/// Longest id of a payment method. Stripe's ids have less than 40 bytes.
const MAX_METHOD_BYTES: usize = 64;

/// Brings a contact into its normal form. A phone number without its country code belongs to
/// `country`. An error has the name of the field and the reason.
fn parse_contact(
    contact: Contact,
    country: Option<Country>,
) -> Result<Contact, (&'static str, Message)> {
    match contact {
        Contact::Email(text) => Email::parse(&text)
            .map(|email| Contact::Email(email.as_str().to_owned()))
            .map_err(|_| ("contact.email", messages::invalid_email())),
        Contact::PhoneNumber(text) => PhoneNumber::parse(&text, country)
            .map(|number| Contact::PhoneNumber(number.as_str().to_owned()))
            .map_err(|_| ("contact.phone_number", messages::invalid_phone_number())),
    }
}

/// Checks a contact alone.
pub fn checked_contact(
    contact: Contact,
    country: Option<Country>,
) -> Result<Contact, ProblemResponse> {
    parse_contact(contact, country).map_err(|(field, reason)| invalid_field(field, reason))
}

/// Refuses a new delivery address whose postcode cannot be right, or whose region is missing.
pub fn check_place(address: &Address) -> Result<(), ProblemResponse> {
    refuse_address(address.place_mistakes())
}

pub(crate) fn refuse_address(
    mistakes: Vec<(&'static str, Message)>,
) -> Result<(), ProblemResponse> {
    if mistakes.is_empty() {
        return Ok(());
    }
    let mut problem = Problem::new(ProblemType::InvalidRequest);
    for (field, reason) in mistakes {
        problem = problem.invalid_param(format!("delivery_address.{field}"), reason);
    }
    Err(problem.into())
}

/// Cleans and checks all fields, so that one response names all mistakes. The request may repeat an
/// earlier one, so the checkout itself checks postcode and region.
pub fn checked(mut request: CheckoutRequest) -> Result<CheckoutRequest, ProblemResponse> {
    let mut problem = Problem::new(ProblemType::InvalidRequest);
    let country = code::fold(&request.delivery_address.country).parse().ok();
    match request.delivery_address.clone().validated() {
        Ok(address) => request.delivery_address = address,
        Err(mistakes) => {
            for (field, reason) in mistakes {
                problem = problem.invalid_param(format!("delivery_address.{field}"), reason);
            }
        }
    }
    match request.billing.take().unwrap_or_default().validated() {
        Ok(billing) => request.billing = billing,
        Err(mistakes) => {
            for (field, reason) in mistakes {
                problem = problem.invalid_param(format!("billing.{field}"), reason);
            }
        }
    }
    let given = request.contact.take();
    match given.map(|given| parse_contact(given, country)).transpose() {
        Ok(contact) => request.contact = contact,
        Err((field, reason)) => problem = problem.invalid_param(field, reason),
    }
    let is_plain = |id: &str| {
        id.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-')
    };
    if let Some(method) = &request.payment_method
        && (method.is_empty() || method.len() > MAX_METHOD_BYTES || !is_plain(method))
    {
        problem = problem.invalid_param(
            "payment_method",
            "the payment provider's id of a card, such as pm_card_visa",
        );
    }
    if request
        .quote_id
        .as_ref()
        .is_some_and(|id| id.is_empty() || id.len() > MAX_METHOD_BYTES || !is_plain(id))
    {
        problem = problem.invalid_param("quote_id", messages::invalid_quote_id());
    }
    if problem.invalid_params.is_empty() {
        Ok(request)
    } else {
        Err(problem.into())
    }
}

/// Refuses a region that is no clear one of its country, because the price could be wrong.
pub fn known_region(
    field: &str,
    country: Country,
    region: Option<&str>,
) -> Result<(), ProblemResponse> {
    region::written(country.as_str(), region.unwrap_or_default())
        .map(drop)
        .map_err(|unknown| invalid_field(field, unknown.message()))
}
