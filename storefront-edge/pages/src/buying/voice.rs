//! Translates messages for assistants' buyers with the texts of the theme.

use std::sync::Arc;

use fluent_bundle::FluentArgs;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use storefront_types::{Currency, Money};
use texts::Formats;
use ucp::{Field, Hints, Phrase, Voice};

use super::cart_pages;
use crate::{
    cost,
    site::{self, Brand, Site},
    theme::texts::{Phrases, Text},
    view::Language,
};

/// Browsers accept these in a URL, and the standard does not (RFC 3986).
const UNSAFE: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'<')
    .add(b'>')
    .add(b'\\')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

pub struct ShopVoice {
    language: Language,
    first: Language,
    phrases: Option<Arc<Phrases>>,
    brand: Arc<Brand>,
    /// Such as `https://shop.example`.
    home: String,
    /// Such as `/de`.
    base: String,
}

const fn wrong(field: Field) -> Text {
    match field {
        Field::Contact => Text("wrong-contact"),
        Field::Name => Text("wrong-name"),
        Field::Street => Text("wrong-line1"),
        Field::Addition => Text("wrong-line2"),
        Field::City => Text("wrong-city"),
        Field::Region => Text("assistant-wrong-region"),
        Field::Postcode => Text("wrong-postal_code"),
        Field::Country => Text("assistant-wrong-country"),
    }
}

impl ShopVoice {
    /// The language decides about the currency, as on the pages. So the buyer finds the same prices
    /// there. A platform that names only a currency gets the language of that currency.
    pub fn new(site: &Site, home: &str, hints: &Hints) -> Self {
        let brand = site.brand();
        let languages = site.languages();
        let named = hints.language.split(['-', '_']).next().unwrap_or_default();
        let is_named = |language: &&Language| named.eq_ignore_ascii_case(language.as_str());
        let has_currency = |language: &&Language| {
            let currency = brand.profile.currencies.get(language.as_str());
            currency.is_some_and(|currency| hints.currency.eq_ignore_ascii_case(currency.as_str()))
        };
        let found = languages.iter().find(is_named);
        let found = found.or_else(|| languages.iter().find(has_currency));
        let first = site.first_language();
        let language = found.copied().unwrap_or(first);
        Self {
            language,
            first,
            phrases: site.phrases(language),
            brand,
            home: home.to_owned(),
            base: site.base(language),
        }
    }

    pub fn language(&self) -> &str {
        self.language.as_str()
    }

    /// `None`: the one in which the merchant keeps the prices.
    pub fn currency(&self) -> Option<Currency> {
        self.brand.profile.currencies.get(self.language()).copied()
    }

    fn money(&self, money: Money) -> String {
        Formats::of(self.language()).money(money)
    }

    /// A buyer rather reads the key of a damaged text than an error.
    fn text(&self, key: &str, values: &FluentArgs<'_>) -> String {
        let phrases = self.phrases.as_ref();
        let text = phrases.and_then(|phrases| phrases.format(key, values).ok());
        text.unwrap_or_else(|| key.to_owned())
    }

    /// The merchant's id as words, or else this text.
    fn label(&self, id: &str, otherwise: Text) -> String {
        match cost::label(id) {
            label if label.is_empty() => self.text(otherwise.0, &FluentArgs::new()),
            label => label,
        }
    }
}

impl Voice for ShopVoice {
    fn say(&self, phrase: Phrase<'_>) -> String {
        let mut values = FluentArgs::new();
        let text = match phrase {
            Phrase::Subtotal => Text("assistant-subtotal"),
            Phrase::Discount(id) => return self.label(id.unwrap_or_default(), Text("discount")),
            Phrase::Delivery => Text("delivery"),
            Phrase::Method(offer) => match &offer.pick_up {
                Some(place) => {
                    values.set("place", place.address.name.clone());
                    Text("pick-up-at")
                }
                None => {
                    let unnamed = || self.label(&offer.id, Text("delivery"));
                    return offer.name.clone().unwrap_or_else(unnamed);
                }
            },
            Phrase::Cheapest => Text("assistant-cheapest"),
            Phrase::Fastest => Text("assistant-fastest"),
            Phrase::Days(days) => {
                values.set("from", days.from);
                values.set("to", days.to);
                Text("delivery-days")
            }
            Phrase::Fee(way) => {
                let way = self.text(&format!("pay-{}", way.as_str()), &values);
                values.set("way", way);
                Text("pay-fee")
            }
            Phrase::Tax => Text("tax"),
            Phrase::Total(None) => Text("total"),
            Phrase::Total(Some(tax)) => {
                values.set("tax", self.money(tax));
                Text("assistant-total-with-tax")
            }
            Phrase::Estimate => Text("assistant-estimate"),
            Phrase::EmptyCart => Text("cart-empty"),
            Phrase::UnitsLeft { title, available } => {
                values.set("title", title.to_owned());
                values.set("available", available);
                Text("cart-left")
            }
            Phrase::LeftOut(title, refusal) => {
                values.set("title", title.to_owned());
                refusal.map_or(Text("link-not-sold"), cart_pages::why_refused)
            }
            Phrase::CodeRefused(reason, currency) => {
                let (key, missing) = cart_pages::in_words(reason, true);
                values.set("count", missing);
                values.set("price", self.money(Money::new(missing, currency)));
                match key {
                    "code-unknown" => Text("assistant-code-unknown"),
                    _ => Text(key),
                }
            }
            Phrase::CodeUnchecked => Text("assistant-code-unchecked"),
            Phrase::Wrong(field) => wrong(field),
            Phrase::NoAddress => Text("delivery-later"),
            Phrase::NotDelivered => Text("assistant-not-delivered"),
            Phrase::MethodNotOffered => Text("assistant-other-method"),
            Phrase::PayInShop => Text("assistant-pay-in-shop"),
        };
        self.text(text.0, &values)
    }

    fn page(&self, path: &str) -> String {
        format!("{}{}{path}", self.home, self.base)
    }

    fn image_url(&self, source: &str) -> String {
        let encoded = utf8_percent_encode(source, UNSAFE);
        match source {
            _ if source.starts_with("//") => format!("https:{encoded}"),
            _ if source.starts_with('/') => format!("{}{encoded}", self.home),
            _ => encoded.to_string(),
        }
    }

    fn own_page(&self, name: &str) -> Option<String> {
        let page = self.brand.profile.pages.get(name)?;
        let title = site::text(&page.title, self.language, self.first);
        Some(title.unwrap_or(name).to_owned())
    }
}
