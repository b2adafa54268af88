//! The extension for fulfillment: the address, and how each parcel can come.

use orders_api::{CheckoutQuote, DeliveryDays, NO_SHIPPING, OrderPart, ShippingOffer};
use serde_json::{Value, json};
use storefront_types::{SellerId, Sku};
use texts::{Email, PhoneNumber};
use time::{Duration, OffsetDateTime, Weekday, format_description::well_known::Rfc3339};

use crate::{
    message::Message,
    session::Session,
    voice::{Field, Phrase, Voice},
};

/// The goods that one seller, or the shop itself, sends.
struct Parcel<'a> {
    seller: Option<&'a SellerId>,
    skus: Vec<&'a Sku>,
    chosen: &'a str,
    /// The cheapest first.
    offers: Vec<&'a ShippingOffer>,
}

impl<'a> Parcel<'a> {
    fn of_part(part: &'a OrderPart) -> Self {
        Self {
            seller: part.goods.seller.as_ref(),
            skus: part.goods.skus.iter().collect(),
            chosen: &part.shipping_method,
            offers: part.shipping_methods.iter().collect(),
        }
    }

    fn all(quote: &'a CheckoutQuote) -> Vec<Self> {
        let mut parcels: Vec<Self> = quote.cost.parts.iter().map(Self::of_part).collect();
        if parcels.is_empty() {
            parcels.push(Self {
                seller: None,
                skus: quote.lines.iter().map(|line| &line.sku).collect(),
                chosen: &quote.cost.shipping_method,
                offers: quote.shipping_methods.iter().collect(),
            });
        }
        for parcel in &mut parcels {
            // Picking up is no way to ship. The buyer can choose it in the shop.
            let chosen = parcel.chosen;
            let ships = |offer: &&ShippingOffer| offer.pick_up.is_none() || offer.id == chosen;
            parcel.offers.retain(ships);
        }
        parcels.retain(|parcel| parcel.chosen != NO_SHIPPING && !parcel.offers.is_empty());
        parcels
    }

    /// The id of an option names its seller, so that a request needs no id of a group.
    fn option_id(&self, method: &str) -> String {
        match self.seller {
            Some(seller) => format!("{seller}:{method}"),
            None => method.to_owned(),
        }
    }

    fn fastest(&self) -> &'a ShippingOffer {
        let latest = |offer: &&ShippingOffer| offer.days.map_or(u8::MAX, |days| days.to);
        let fastest = self.offers.iter().copied().min_by_key(latest);
        fastest.unwrap_or(self.offers[0])
    }

    fn selected(&self) -> &'a ShippingOffer {
        let mut offers = self.offers.iter().copied();
        let selected = offers.find(|offer| offer.id == self.chosen);
        selected.unwrap_or(self.offers[0])
    }
}

/// Saturdays and Sundays do not count. The shop knows no holidays.
fn after_working_days(now: OffsetDateTime, days: u8) -> Option<String> {
    let mut day = now.date();
    for _ in 0..days {
        day += match day.weekday() {
            Weekday::Friday => Duration::days(3),
            Weekday::Saturday => Duration::days(2),
            _ => Duration::DAY,
        };
    }
    // At noon in UTC, most of the world has the same date.
    day.with_hms(12, 0, 0)
        .ok()?
        .assume_utc()
        .format(&Rfc3339)
        .ok()
}

pub(crate) struct Shipping<'a> {
    pub(crate) session: &'a Session,
    pub(crate) quote: Option<&'a CheckoutQuote>,
    pub(crate) voice: &'a dyn Voice,
    pub(crate) now: OffsetDateTime,
}

impl Shipping<'_> {
    fn option(&self, id: &str, title: Phrase<'_>, offers: &[&ShippingOffer]) -> Value {
        let price: i64 = offers.iter().map(|offer| offer.price.amount()).sum();
        let mut option = json!({
            "id": id,
            "title": self.voice.say(title),
            "totals": [{"type": "total", "amount": price}],
        });
        let days: Option<Vec<DeliveryDays>> = offers.iter().map(|offer| offer.days).collect();
        let widest = |all: DeliveryDays, one: DeliveryDays| DeliveryDays {
            from: all.from.min(one.from),
            to: all.to.max(one.to),
        };
        if let Some(days) = days.and_then(|days| days.into_iter().reduce(widest)) {
            option["description"] = json!(self.voice.say(Phrase::Days(days)));
            option["earliest_fulfillment_time"] = json!(after_working_days(self.now, days.from));
            option["latest_fulfillment_time"] = json!(after_working_days(self.now, days.to));
        }
        option
    }

    fn group(&self, parcel: &Parcel<'_>) -> Value {
        let option = |offer: &&ShippingOffer| {
            self.option(
                &parcel.option_id(&offer.id),
                Phrase::Method(offer),
                &[*offer],
            )
        };
        let id = parcel.seller.map(|seller| format!("parcel_{seller}"));
        json!({
            "id": id.as_deref().unwrap_or("parcel"),
            "line_item_ids": parcel.skus,
            "options": parcel.offers.iter().map(option).collect::<Vec<_>>(),
            "selected_option_id": parcel.option_id(parcel.chosen),
        })
    }

    /// One choice for all parcels, for a platform that shows only one group.
    fn joined_group(&self, parcels: &[Parcel<'_>]) -> Value {
        let id_of = |offers: &[&ShippingOffer]| {
            let ids = parcels.iter().zip(offers);
            let ids = ids.map(|(parcel, offer)| parcel.option_id(&offer.id));
            ids.collect::<Vec<_>>().join(",")
        };
        let cheapest: Vec<_> = parcels.iter().map(|parcel| parcel.offers[0]).collect();
        let fastest: Vec<_> = parcels.iter().map(Parcel::fastest).collect();
        let selected: Vec<_> = parcels.iter().map(Parcel::selected).collect();
        let mut options: Vec<Value> = Vec::new();
        for (title, offers) in [
            (Phrase::Cheapest, &cheapest),
            (Phrase::Fastest, &fastest),
            (Phrase::Delivery, &selected),
        ] {
            let id = id_of(offers);
            if options.iter().all(|option| option["id"] != id) {
                options.push(self.option(&id, title, offers));
            }
        }
        let skus: Vec<_> = parcels.iter().flat_map(|parcel| &parcel.skus).collect();
        let selected = id_of(&selected);
        json!({"id": "parcel", "line_item_ids": skus, "options": options, "selected_option_id": selected})
    }

    /// The member `fulfillment`.
    pub(crate) fn shown(&self, skus: &[&Sku], shows_groups: bool) -> Value {
        let parcels = self.quote.map(Parcel::all).unwrap_or_default();
        let groups: Vec<Value> = if shows_groups || parcels.len() < 2 {
            parcels.iter().map(|parcel| self.group(parcel)).collect()
        } else {
            vec![self.joined_group(&parcels)]
        };
        let mut method = json!({"id": "shipping", "type": "shipping", "line_item_ids": skus});
        let destinations = &self.session.personal.destinations;
        if !destinations.is_empty() {
            method["destinations"] = json!(destinations);
        }
        if let Some((_, destination)) = self.session.destination() {
            method["selected_destination_id"] = json!(destination.id);
        }
        if !groups.is_empty() {
            method["groups"] = json!(groups);
        }
        json!({"methods": [method]})
    }

    fn wrong(&self, field: Field, is_missing: bool, path: &str) -> Message {
        let code = if is_missing { "missing" } else { "invalid" };
        Message::recoverable(code, self.voice.say(Phrase::Wrong(field))).at(path)
    }

    pub(crate) fn contact_mistake(&self) -> Option<Message> {
        let contact = self.session.contact();
        let has_email = !self.session.personal.buyer.email.is_empty();
        let country = self.session.address().country.parse().ok();
        let is_valid = match has_email {
            true => Email::parse(contact).is_ok(),
            false => PhoneNumber::parse(contact, country).is_ok(),
        };
        let path = match has_email || contact.is_empty() {
            true => "$.buyer.email",
            false => "$.buyer.phone_number",
        };
        (!is_valid).then(|| self.wrong(Field::Contact, contact.is_empty(), path))
    }

    /// What the platform must still send or correct, by the rules of the shop's own checkout.
    pub(crate) fn mistakes(&self, has_goods: bool) -> Vec<Message> {
        let say = |phrase| self.voice.say(phrase);
        let Some((nth, to)) = self.session.destination() else {
            let path = "$.fulfillment.methods[0].selected_destination_id";
            return vec![Message::recoverable("missing", say(Phrase::NoAddress)).at(path)];
        };
        let at = format!("$.fulfillment.methods[0].destinations[{nth}]");
        let address = self.session.address();
        let refused = address.clone().deliverable().err().unwrap_or_default();
        let mut mistakes = Vec::new();
        let mut is_place_clear = true;
        for (name, _) in refused {
            let (field, member, text) = match name {
                "name" => (Field::Name, "last_name", &address.name),
                "line1" => (Field::Street, "street_address", &to.street_address),
                "line2" => (Field::Addition, "extended_address", &to.extended_address),
                "city" => (Field::City, "address_locality", &to.address_locality),
                "region" => (Field::Region, "address_region", &to.address_region),
                "postal_code" => (Field::Postcode, "postal_code", &to.postal_code),
                _ => (Field::Country, "address_country", &to.address_country),
            };
            is_place_clear &= !matches!(field, Field::Region | Field::Country);
            mistakes.push(self.wrong(field, text.is_empty(), &format!("{at}.{member}")));
        }
        match self.quote {
            None if has_goods && is_place_clear => {
                let content = say(Phrase::NotDelivered);
                mistakes.push(Message::recoverable("address_undeliverable", content).at(at));
            }
            Some(quote) if !self.has_chosen_methods(quote) => {
                let message = Message::recoverable("invalid", say(Phrase::MethodNotOffered));
                mistakes.push(message.at("$.fulfillment.methods[0].groups[0].selected_option_id"));
            }
            _ => {}
        }
        mistakes
    }

    fn has_chosen_methods(&self, quote: &CheckoutQuote) -> bool {
        let methods = self.session.methods();
        Parcel::all(quote).iter().all(|parcel| {
            let mut own = methods
                .iter()
                .filter(|(seller, _)| seller.as_ref() == parcel.seller);
            own.all(|(_, method)| *method == parcel.chosen)
        })
    }
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    #[test]
    fn a_parcel_of_friday_comes_on_monday() {
        let arrives = after_working_days(datetime!(2027-01-08 9:00 UTC), 1);
        assert_eq!(arrives.as_deref(), Some("2027-01-11T12:00:00Z"));
    }
}
