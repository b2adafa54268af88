//! The checkout form of the pages. It reads only fields and links, which every theme has.

use orders_api::Address;
use reqwest::RequestBuilder;

use super::{
    confirmation::{Answer, Confirmation},
    visitor::{Response, Visitor},
};

/// The fields in which a page names its price.
const PRICED: [&str; 5] = ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"];

fn field<'p>(page: &'p str, name: &str) -> Option<&'p str> {
    let (_, rest) = page.split_once(&format!("name=\"{name}\" value=\""))?;
    rest.split('"').next()
}

fn typed(address: &Address, contact: &str) -> Vec<(&'static str, String)> {
    let fields = [
        ("contact", contact),
        ("name", &address.name),
        ("line1", &address.line1),
        ("city", &address.city),
        ("postal_code", &address.postal_code),
        ("country", &address.country),
    ];
    let region = address.region.as_deref().map(|region| ("region", region));
    let fields = fields.into_iter().chain(region);
    fields.map(|(name, text)| (name, text.to_owned())).collect()
}

fn borrowed<'f>(fields: &'f [(&'static str, String)]) -> Vec<(&'f str, &'f str)> {
    let fields = fields.iter();
    fields.map(|(name, text)| (*name, text.as_str())).collect()
}

/// The path of the test provider's page in a text with its URL.
pub(super) fn payment_path(text: &str) -> Option<String> {
    let text = text.replace("&#x2f;", "/");
    let (_, rest) = text.split_once("/pay/")?;
    Some(format!("/pay/{}", rest.split('"').next()?))
}

/// What the page says that answers the form.
pub(super) fn answer(response: &Response) -> Answer {
    let page = &response.body;
    let order = response.location.strip_prefix("/orders/");
    if let Some(order) = order {
        // With a query, the page says that the order has other terms than this form.
        let id = order.parse();
        return id.map_or(Answer::Changed(None), |id| Answer::Order(id, None));
    }
    match (response.status, payment_path(page)) {
        (200, Some(path)) => Answer::PaymentPage(path),
        // The cart's page says which lines lack stock, unless it is empty.
        (200, None) if field(page, "sku").is_some() => Answer::SoldOut,
        (200 | 400 | 409 | 422, _) => Answer::Changed(None),
        (402, _) => Answer::Declined,
        (429, _) => field(page, "ticket").map_or(Answer::Unknown, |ticket| {
            Answer::WaitingRoom(ticket.to_owned())
        }),
        _ => Answer::Unknown,
    }
}

impl Visitor<'_> {
    /// Types the address, and takes the form that comes back. Returns whether it names the quote of the
    /// confirmation, whose lines the shopper knows, or `None` if it has no price.
    pub(super) async fn fill_in(&mut self, confirmation: &mut Confirmation) -> Option<bool> {
        let mut fields = typed(&confirmation.address, &self.email);
        let request = self.submit("/checkout/update", &borrowed(&fields));
        let response = self.ask("checkout-page", request).await.response?;
        let shown = |name| field(&response.body, name).unwrap_or_default();
        fields.extend(PRICED.map(|name| (name, shown(name).to_owned())));
        let methods = shown("quoted_method");
        let (own, of_sellers) = methods.split_once(' ').unwrap_or((methods, ""));
        let chosen = [
            ("shipping_method", own),
            ("seller_methods", of_sellers),
            ("way_to_pay", shown("quoted_way")),
        ];
        fields.extend(chosen.map(|(name, choice)| (name, choice.to_owned())));
        confirmation.form = Some(fields);
        let quote = Some(shown("quote_id")).filter(|id| !id.is_empty())?;
        Some(confirmation.quote_id.as_deref() == Some(quote))
    }

    /// After the payment, the provider leads to a page that repeats the form.
    pub(super) fn form_request(
        &self,
        fields: &[(&'static str, String)],
        ticket: &str,
        has_paid: bool,
    ) -> RequestBuilder {
        if has_paid && ticket.is_empty() {
            return self.get("/checkout/return");
        }
        let mut fields = borrowed(fields);
        fields.push(("ticket", ticket));
        self.submit("/checkout", &fields)
    }
}
