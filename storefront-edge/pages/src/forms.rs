//! Forms as browsers send them.

use std::collections::BTreeMap;

use axum::extract::Request;
use bytes::Bytes;
use cookie::CookieBuilder;
use http::{HeaderMap, HeaderName, Method, header};
use orders_api::{
    Address, Cart, CheckoutQuote, CheckoutRequest, Contact, Destination, MAX_CART_SELLERS,
    PaymentMethod, QuoteRequest, QuoteResponse,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use storefront_edge_gateway::{cookies, sign_in::json_headers, take_body};
use storefront_edge_traffic::upstream::Answer;
use storefront_types::{CallContext, Country, Problem, ProblemType, SellerId};
use texts::{is_email, region};
use time::Duration;
use uuid::Uuid;

use crate::{
    Shop,
    billing_form::{BillingForm, given},
    security,
    shown::Shown,
    theme::texts::Text,
};

pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Expires after 15 minutes, like the reserved stock.
const FORM_COOKIE: &str = "checkout";

/// Begins the field with the shipping method of a seller: `method.oilmill`.
const SELLER_METHOD: &str = "method.";

/// A form that has only a button.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct PlainForm {}

/// A field that the browser does not send is empty.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct CheckoutForm {
    /// The cart that the page shows. A cart is bought at most once, so the shopper can send the
    /// form again.
    pub(crate) cart_id: String,
    /// Email address or phone number.
    pub(crate) contact: String,
    pub(crate) name: String,
    pub(crate) line1: String,
    pub(crate) line2: String,
    pub(crate) city: String,
    pub(crate) region: String,
    /// The country whose regions the form listed. The shopper may have chosen another one since.
    #[serde(skip_serializing)]
    pub(crate) region_of: String,
    pub(crate) postal_code: String,
    pub(crate) country: String,
    #[serde(flatten)]
    pub(crate) billing: BillingForm,
    pub(crate) shipping_method: String,
    /// The method of each seller: `oilmill:post potter:express`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) seller_methods: String,
    /// Empty if the page offers no payment methods.
    pub(crate) way_to_pay: String,
    /// The price that the page shows. Empty if it shows none. Only a form that no page of the shop
    /// made lacks the field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) quote_id: Option<String>,
    /// The shipping method of that price, and then those of its sellers. The shopper may have chosen
    /// others since.
    pub(crate) quoted_method: String,
    /// The name of that shipping method, for a page that cannot ask for the price.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) method_name: String,
    /// The payment method of that price.
    pub(crate) quoted_way: String,
    /// The lines, codes and amounts on the page, and its nonce, see [`Shown`].
    pub(crate) seen: String,
    /// Not empty if the account should keep the address after the purchase.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) save_address: String,
    /// Not empty if the shopper asks for the newsletter.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) wants_news: String,
    /// The code of a discount or a gift card. It is worth money, so no cookie keeps it.
    #[serde(skip_serializing)]
    pub(crate) code: String,
    /// The code that the page has refused already.
    #[serde(skip_serializing)]
    pub(crate) refused_code: String,
    /// A code, or the id of a gift card, that the shopper takes back.
    #[serde(skip_serializing)]
    pub(crate) remove: String,
    /// Keeps the shopper's place in the waiting room.
    pub(crate) ticket: String,
    /// Not empty in the cookie of a payment that a guest began.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) as_guest: String,
    /// The page to which a button leads: `cart`, or else the sign-in.
    #[serde(skip_serializing)]
    pub(crate) next: String,
}

impl CheckoutForm {
    /// An empty form with the country of the browser's language, such as `DE` in `de-DE`.
    pub(crate) fn for_browser(headers: &HeaderMap) -> Self {
        let languages = headers
            .get(header::ACCEPT_LANGUAGE)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default();
        let tags = languages.split([',', ';']);
        let country = tags
            .filter_map(|tag| tag.rsplit_once('-')?.1.trim().parse::<Country>().ok())
            .next();
        Self {
            country: country
                .map(|country| country.to_string())
                .unwrap_or_default(),
            ..Self::default()
        }
    }

    /// Returns whether the country's regions do not include the one of the form.
    pub(crate) fn has_unknown_region(&self) -> bool {
        region::written(&self.country.trim().to_uppercase(), &self.region).is_err()
    }

    /// Asks for the price at this address. `None`: the shopper has not chosen a country, or must
    /// correct the region.
    pub(crate) fn quote_request(&self) -> Option<QuoteRequest> {
        if self.has_unknown_region() {
            return None;
        }
        let destination = Destination {
            country: self.country.trim().to_uppercase().parse().ok()?,
            region: given(&self.region),
            name: None,
            line1: given(&self.line1),
            line2: given(&self.line2),
            city: given(&self.city),
            // Also a blank one, for which a quote hook waits.
            postal_code: Some(self.postal_code.trim().to_owned()),
        };
        Some(QuoteRequest {
            delivery_address: destination,
            shipping_method: given(&self.shipping_method),
            seller_methods: self.chosen_for_sellers(),
            way_to_pay: PaymentMethod::parse(&self.way_to_pay),
        })
    }

    /// Takes the choices for sellers out of all fields of the form.
    pub(crate) fn choose_for_sellers(&mut self, fields: &BTreeMap<String, String>) {
        let chosen = fields.iter().filter_map(|(name, method)| {
            Some(format!("{}:{method}", name.strip_prefix(SELLER_METHOD)?))
        });
        let chosen: Vec<String> = chosen.take(MAX_CART_SELLERS).collect();
        if !chosen.is_empty() {
            self.seller_methods = chosen.join(" ");
        }
    }

    fn chosen_for_sellers(&self) -> BTreeMap<SellerId, String> {
        let chosen = self.seller_methods.split(' ').filter_map(|choice| {
            let (seller, method) = choice.split_once(':')?;
            Some((seller.parse().ok()?, method.to_owned()))
        });
        chosen.take(MAX_CART_SELLERS).collect()
    }

    /// Returns whether `quoted` has the chosen shipping methods. A merchant's own page may offer no
    /// choice for sellers.
    fn has_methods(&self, quoted: &str) -> bool {
        let mut quoted = quoted.split(' ');
        let mut chosen = self.seller_methods.split_whitespace();
        quoted.next() == Some(self.shipping_method.as_str())
            && chosen.all(|choice| quoted.clone().any(|known| known == choice))
    }

    /// Returns whether a quote is for the shipping methods that the shopper chose, if any.
    pub(crate) fn has_methods_of(&self, quote: &CheckoutQuote) -> bool {
        let quoted = format!("{} {}", quote.cost.shipping_method, seller_methods(quote));
        self.shipping_method.is_empty() || self.has_methods(&quoted)
    }

    pub(crate) fn shown(&self) -> Shown {
        Shown::parse(&self.seen)
    }

    /// Returns whether the page had no price.
    pub(crate) fn lacks_quote(&self) -> bool {
        self.quote_id.as_deref().is_some_and(str::is_empty)
    }

    /// Selects the quote for the shopper's choices among those that the form names. Returns `false`
    /// if the page showed no price for them.
    pub(crate) fn select_quote(&mut self) -> bool {
        if self.lacks_quote() || !self.has_methods(&self.quoted_method) {
            return false;
        }
        if self.way_to_pay.is_empty() || self.way_to_pay == self.quoted_way {
            return true;
        }
        let shown = self.shown();
        // A form without `seen` names no other quotes. `orders` returns its order if it has one,
        // and otherwise refuses the quote of another payment method.
        if shown.digest.is_none() {
            return self.quote_id.is_some();
        }
        let Some(id) = shown.quote_for(&self.way_to_pay) else {
            return false;
        };
        self.quote_id = Some(id.to_owned());
        self.quoted_way.clone_from(&self.way_to_pay);
        true
    }

    /// Makes this the form of a new page, which shows the quote, or else the cart without a price.
    /// It has a new nonce. Never buy with the result: nobody has confirmed it.
    pub(crate) fn for_page(mut self, cart: &Cart, response: Option<&QuoteResponse>) -> Self {
        self.seen = Shown::of(cart, response, Uuid::new_v4()).to_string();
        let Some(QuoteResponse { quote, .. }) = response else {
            self.cart_id = cart.id.map(|id| id.to_string()).unwrap_or_default();
            self.quote_id = Some(String::new());
            return self;
        };
        self.cart_id = quote.cart_id.to_string();
        self.quote_id = Some(quote.quote_id.clone());
        self.shipping_method.clone_from(&quote.cost.shipping_method);
        self.method_name = quote.cost.shipping_method_name.clone().unwrap_or_default();
        self.seller_methods = seller_methods(quote);
        let quoted = format!("{} {}", self.shipping_method, self.seller_methods);
        quoted.trim_end().clone_into(&mut self.quoted_method);
        let way = quote.way_to_pay.map_or("", PaymentMethod::as_str);
        way.clone_into(&mut self.way_to_pay);
        way.clone_into(&mut self.quoted_way);
        self
    }

    pub(crate) fn address(&self) -> Address {
        Address {
            name: self.name.trim().to_owned(),
            line1: self.line1.trim().to_owned(),
            line2: given(&self.line2),
            city: self.city.trim().to_owned(),
            region: given(&self.region),
            postal_code: self.postal_code.trim().to_owned(),
            country: self.country.trim().to_uppercase(),
        }
    }

    /// The address as the order will have it: with `Tokyo` where the form has the code `13`.
    pub(crate) fn normalized_address(&self) -> Address {
        self.address().checked().unwrap_or_else(|_| self.address())
    }

    /// True if the shopper has nothing left to type or correct.
    pub(crate) fn is_complete(&self) -> bool {
        !self.contact.trim().is_empty() && self.address().deliverable().is_ok()
    }

    /// Returns whether the shopper has typed a code, and has no answer about it yet.
    pub(crate) fn has_new_code(&self) -> bool {
        let code = self.code.trim();
        !code.is_empty() && code != self.refused_code
    }

    /// Returns whether the shopper began to type an address.
    pub(crate) fn has_address(&self) -> bool {
        let typed = [
            &self.name,
            &self.line1,
            &self.line2,
            &self.city,
            &self.postal_code,
        ];
        typed.iter().any(|field| !field.trim().is_empty())
    }

    /// Removes a region that the shopper chose for another country.
    pub(crate) fn leave_other_region(&mut self) {
        if !self.region_of.is_empty() && self.region_of != self.country {
            self.region.clear();
        }
    }

    /// Fills the form with an address of the account.
    pub(crate) fn fill(&mut self, address: Address) {
        let Address {
            name,
            line1,
            line2,
            city,
            region,
            postal_code,
            country,
        } = address;
        let line2 = line2.unwrap_or_default();
        let region = region.unwrap_or_default();
        *self = Self {
            name,
            line1,
            line2,
            city,
            region,
            postal_code,
            country,
            ..std::mem::take(self)
        };
    }

    pub(crate) fn request(&self) -> CheckoutRequest {
        let contact = given(&self.contact).map(|contact| match is_email(&contact) {
            true => Contact::Email(contact),
            false => Contact::PhoneNumber(contact),
        });
        let cart_id = self.cart_id.parse().ok();
        let delivery_address = self.address();
        CheckoutRequest {
            billing: self.billing.request(&delivery_address),
            delivery_address,
            cart_id,
            quote_id: self.quote_id.as_deref().and_then(given),
            contact,
            payment_method: None,
            way_to_pay: PaymentMethod::parse(&self.way_to_pay),
        }
    }

    /// Creates a cookie that keeps the form while the shopper is at the payment provider.
    pub(crate) fn to_cookie(&self) -> Option<CookieBuilder<'static>> {
        let form = cookies::encode(&Self {
            seen: self.shown().for_cookie().to_string(),
            ..self.clone()
        })?;
        Some(cookies::build(FORM_COOKIE, form, Duration::minutes(15)).path("/checkout"))
    }

    pub(crate) fn from_cookie(headers: &HeaderMap) -> Option<Self> {
        let form = cookies::get(headers, FORM_COOKIE)?;
        // An older cookie has the form as a query string.
        cookies::decode(form).or_else(|| serde_urlencoded::from_str(form).ok())
    }
}

/// In the format of [`CheckoutForm::seller_methods`].
fn seller_methods(quote: &CheckoutQuote) -> String {
    let chosen = quote.cost.parts.iter().filter_map(|part| {
        let seller = part.goods.seller.as_ref()?;
        Some(format!("{seller}:{}", part.shipping_method))
    });
    chosen.collect::<Vec<_>>().join(" ")
}

/// Returns whether a script sent the form. Browsers say it only over HTTPS, and to localhost.
pub(crate) fn is_from_script(headers: &HeaderMap) -> bool {
    headers
        .get("sec-fetch-dest")
        .is_some_and(|dest| dest == "empty")
}

/// A form of this shop's own page, and the headers it came with.
pub(crate) async fn read<T: DeserializeOwned>(request: Request) -> Result<(HeaderMap, T), Problem> {
    security::same_site(&request)?;
    let (parts, body) = take_body(request).await?;
    let form = serde_urlencoded::from_bytes(&body)
        .map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(error.to_string()))?;
    Ok((parts.headers, form))
}

/// A form with an address.
pub(crate) async fn read_address(request: Request) -> Result<(HeaderMap, CheckoutForm), Problem> {
    let (headers, fields) = read::<BTreeMap<String, String>>(request).await?;
    let mut form = CheckoutForm::deserialize(serde_json::json!(fields))
        .map_err(|error| Problem::new(ProblemType::InvalidRequest).detail(error.to_string()))?;
    form.choose_for_sellers(&fields);
    form.leave_other_region();
    Ok((headers, form))
}

pub(crate) async fn get<T: DeserializeOwned>(
    shop: &Shop,
    context: &CallContext,
    path: &str,
    headers: &HeaderMap,
) -> Result<T, Problem> {
    parse(
        &shop
            .ask_orders(context, (Method::GET, path), headers, Bytes::new())
            .await?,
    )
}

pub(crate) fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, Problem> {
    answer.read()
}

pub(crate) async fn post(
    shop: &Shop,
    context: &CallContext,
    path: &str,
    headers: &HeaderMap,
    body: &impl Serialize,
) -> Result<Answer, Problem> {
    let bytes = Bytes::from(serde_json::to_vec(body).unwrap_or_default());
    shop.ask_orders(context, (Method::POST, path), &json_headers(headers), bytes)
        .await
}

/// The problem document of an answer.
pub(crate) fn problem_of(answer: &Answer) -> Problem {
    serde_json::from_slice(&answer.body).unwrap_or_else(|_| Problem::new(ProblemType::BadGateway))
}

/// Why the shop did not save a form whose fields may be right. The page shows the form again, and
/// the macro `unsaved` writes the reason.
pub(crate) fn why_unsaved(problem: &Problem) -> Option<Text> {
    match problem.status {
        401 => Some(Text("form-signed-out")),
        429 => Some(Text("form-too-often")),
        500.. => Some(Text("form-later")),
        _ => None,
    }
}

/// Names of the refused fields, as the form has them. Each has a text of its own that says what to
/// enter.
pub(crate) fn wrong_fields(problem: &Problem) -> Vec<String> {
    let field = |name: &str| {
        let last = name.rsplit('.').next().unwrap_or_default();
        match name.split('.').next() {
            _ if name.starts_with("contact") => "contact".to_owned(),
            Some("billing") => format!("billing_{last}"),
            _ => last.to_owned(),
        }
    };
    problem
        .invalid_params
        .iter()
        .map(|param| field(&param.name))
        .collect()
}

#[cfg(test)]
mod tests {
    use http::{HeaderMap, HeaderValue};

    use super::*;

    #[test]
    fn a_form_survives_the_way_through_a_cookie() {
        let form = CheckoutForm {
            name: "Zoë; O'Neil = 100%".to_owned(),
            contact: "+49 30 1234".to_owned(),
            line1: "ห".repeat(120),
            line2: "ห".repeat(120),
            city: "ห".repeat(120),
            ..CheckoutForm::default()
        };
        let cookie = form.to_cookie().unwrap().to_string();
        assert!(cookie.len() < 4_096, "browsers drop larger cookies");
        let pair = cookie.split(';').next().unwrap();
        let headers = HeaderMap::from_iter([(
            header::COOKIE,
            format!("session=x; {pair}; theme=dark").parse().unwrap(),
        )]);
        let read = CheckoutForm::from_cookie(&headers).unwrap();
        assert_eq!(read.name, form.name);
        assert_eq!(read.contact, form.contact);
    }

    #[test]
    fn the_first_language_with_a_country_chooses_it() {
        for (languages, country) in [
            ("de-DE,de;q=0.9,en-US;q=0.8", "DE"),
            ("en, zh-Hant-TW;q=0.9", "TW"),
            ("en", ""),
            ("es-419", ""),
        ] {
            let headers = HeaderMap::from_iter([(
                header::ACCEPT_LANGUAGE,
                HeaderValue::from_static(languages),
            )]);
            assert_eq!(
                CheckoutForm::for_browser(&headers).country,
                country,
                "{languages}"
            );
        }
    }

    #[test]
    fn a_contact_is_an_address_or_a_number() {
        let contact = |text: &str| {
            CheckoutForm {
                contact: text.to_owned(),
                ..CheckoutForm::default()
            }
            .request()
            .contact
        };
        assert_eq!(
            contact(" ada@example.com "),
            Some(Contact::Email("ada@example.com".to_owned()))
        );
        assert_eq!(
            contact("+17345550134"),
            Some(Contact::PhoneNumber("+17345550134".to_owned()))
        );
        assert_eq!(
            contact("030 123456"),
            Some(Contact::PhoneNumber("030 123456".to_owned()))
        );
        assert_eq!(
            contact("ada\u{ff20}example.com"),
            Some(Contact::Email("ada\u{ff20}example.com".to_owned()))
        );
        assert_eq!(contact(" \u{200b}"), None);
        let problem = Problem::new(ProblemType::InvalidRequest);
        let problem = problem
            .invalid_param("contact.email", "")
            .invalid_param("delivery_address.city", "");
        assert_eq!(wrong_fields(&problem), ["contact", "city"]);
    }
}
