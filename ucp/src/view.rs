//! A cart or a checkout as a platform sees it.

use catalog_api::Good;
use orders_api::{BoughtCart, BoughtLine, CartChange, CartFate, CartLine, Estimate, order_number};
use serde_json::{Value, json};
use storefront_types::{Currency, Sku};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::{
    call::Kind,
    capability::{Capabilities, Capability},
    discounts,
    fulfillment::Shipping,
    message::Message,
    platform::Platform,
    request::{Buyer, Hints},
    session::Session,
    totals::{self, Row},
    voice::{Phrase, Voice},
};

/// The merchant's pages by name, with the protocol's type of each.
const LINKS: [(&str, &str); 5] = [
    ("terms", "terms_of_service"),
    ("privacy", "privacy_policy"),
    ("returns", "refund_policy"),
    ("shipping", "shipping_policy"),
    ("imprint", "imprint"),
];

/// Everything that a response needs.
pub struct View<'a> {
    pub kind: Kind,
    pub id: &'a str,
    pub session: &'a Session,
    pub estimate: &'a Estimate,
    pub fate: &'a CartFate,
    /// Titles in the buyer's language, and images. Empty while the catalog does not answer.
    pub goods: &'a [Good],
    pub currency: Currency,
    pub platform: &'a Platform,
    pub capabilities: &'a Capabilities,
    pub voice: &'a dyn Voice,
    pub now: OffsetDateTime,
}

impl View<'_> {
    fn good(&self, sku: &Sku) -> Option<&Good> {
        self.goods.iter().find(|good| good.sku == *sku)
    }

    fn title(&self, sku: &Sku, otherwise: &str) -> String {
        match self.good(sku) {
            Some(good) if good.options.is_empty() => good.title.clone(),
            Some(good) => format!("{} – {}", good.title, good.options.join(", ")),
            None => otherwise.to_owned(),
        }
    }

    fn rows(&self) -> Vec<Row> {
        let row = |line: &CartLine| {
            let savings = self.estimate.savings.iter().filter(|one| !one.is_for_order);
            let parts = savings.flat_map(|one| &one.lines);
            let own = parts.filter(|(sku, _)| *sku == line.sku);
            Row {
                sku: line.sku.clone(),
                title: self.title(&line.sku, &line.title),
                quantity: line.quantity,
                unit_price: line.unit_price.amount(),
                saved: own.map(|(_, amount)| amount).sum(),
            }
        };
        self.estimate.cart.lines.iter().map(row).collect()
    }

    /// What discounts take off the sum of all goods.
    fn saved_on_order(&self) -> i64 {
        let savings = self.estimate.savings.iter().filter(|one| one.is_for_order);
        savings.map(|one| one.amount).sum()
    }

    fn available(&self, of: &Sku) -> Option<u64> {
        let mut changes = self.estimate.cart.changes.iter();
        changes.find_map(|change| match change {
            CartChange::FewerAvailable { sku, available, .. } if sku == of => Some(*available),
            _ => None,
        })
    }

    /// The shop never lowers a quantity. It says what is missing, and the buyer decides.
    fn line_messages(&self, rows: &[Row]) -> Vec<Message> {
        let mut messages = Vec::new();
        for (item, _) in &self.session.lines {
            let sku = self.session.sku_of(item);
            let is_meant = |other: &Sku| sku.as_ref() == Some(other);
            let Some(nth) = rows.iter().position(|row| is_meant(&row.sku)) else {
                let mut left_out = self.estimate.left_out.iter();
                let found = left_out.find(|line| is_meant(&line.sku));
                let why = Phrase::LeftOut(item, found.and_then(|line| line.refusal));
                let message = Message::recoverable("item_unavailable", self.voice.say(why));
                messages.push(message.at("$.line_items"));
                continue;
            };
            // Two ids can name the same line.
            if self.session.item_of(&rows[nth].sku) == item
                && let Some(available) = self.available(&rows[nth].sku)
            {
                let title = &rows[nth].title;
                let content = self.voice.say(Phrase::UnitsLeft { title, available });
                let message = Message::recoverable("out_of_stock", content);
                messages.push(message.at(format!("$.line_items[{nth}]")));
            }
        }
        messages
    }

    /// The response instead of a new cart, if the shop has none of the items.
    pub fn refusal(&self) -> Option<Value> {
        let rows = self.rows();
        let has_nothing = rows.iter().all(|row| self.available(&row.sku) == Some(0));
        let messages = self.line_messages(&rows).into_iter();
        let messages: Vec<Message> = messages.map(Message::without_resource).collect();
        (has_nothing && !messages.is_empty())
            .then(|| self.capabilities.error(&messages, &self.voice.page("/")))
    }

    /// The members that every cart and checkout has, except for its totals.
    fn common(&self, rows: &[Row], currency: Currency) -> Value {
        let line_item = |row: &Row| {
            let id = self.session.item_of(&row.sku);
            let mut item = json!({"id": id, "title": row.title, "price": row.unit_price});
            if let Some(image) = self.good(&row.sku).and_then(|good| good.image.as_ref()) {
                item["image_url"] = json!(self.voice.image_url(&image.src));
            }
            json!({"id": row.sku, "item": item, "quantity": row.quantity, "totals": row.totals()})
        };
        let link = |(name, kind): (&str, &str)| {
            let title = self.voice.own_page(name)?;
            let url = self.voice.page(&format!("/pages/{name}"));
            Some(json!({"type": kind, "url": url, "title": title}))
        };
        let mut body = json!({
            "id": self.id,
            "currency": currency,
            "line_items": rows.iter().map(line_item).collect::<Vec<_>>(),
            "links": LINKS.into_iter().filter_map(link).collect::<Vec<_>>(),
        });
        if self.session.hints != Hints::default() {
            body["context"] = json!(self.session.hints);
        }
        let buyer = &self.session.personal.buyer;
        if self.kind == Kind::Checkout && *buyer != Buyer::default() {
            body["buyer"] = json!(buyer);
        }
        body
    }

    /// Shows what the buyer has paid for, which may differ from what the platform prepared.
    fn completed(&self, bought: &BoughtCart) -> Value {
        let row = |line: &BoughtLine| Row {
            sku: line.sku.clone(),
            title: self.title(&line.sku, line.sku.as_str()),
            quantity: line.quantity,
            unit_price: line.unit_price,
            saved: line.unit_price * i64::from(line.quantity) - line.amount,
        };
        let rows: Vec<Row> = bought.lines.iter().map(row).collect();
        let mut body = self.common(&rows, bought.cost.total.currency());
        body["status"] = json!("completed");
        body["totals"] = json!(totals::of_cost(&rows, &bought.cost, true, self.voice));
        // The page needs the buyer's session, so the platform does not learn what the buyer typed.
        let page = self.voice.page(&format!("/orders/{}", bought.order));
        let label = order_number(bought.order);
        body["order"] = json!({"id": bought.order, "label": label, "permalink_url": page});
        self.capabilities.success(body, &[])
    }

    /// Adds the fulfillment, and returns the status.
    fn check_out(&self, rows: &[Row], body: &mut Value, messages: &mut Vec<Message>) -> &str {
        let shipping = Shipping {
            session: self.session,
            quote: self.estimate.quote.as_ref(),
            voice: self.voice,
            now: self.now,
        };
        if !self.session.has_lines() {
            let message = Message::recoverable("missing", self.voice.say(Phrase::EmptyCart));
            messages.push(message.at("$.line_items"));
        }
        // The message about the payment points here, and platforms read it without a check.
        body["payment"] = json!({"instruments": []});
        messages.extend(shipping.contact_mistake());
        // Without the extension, the buyer enters the address in the shop.
        if self.capabilities.has(Capability::Fulfillment) {
            let skus: Vec<&Sku> = rows.iter().map(|row| &row.sku).collect();
            body["fulfillment"] = shipping.shown(&skus, self.platform.shows_groups);
            messages.extend(shipping.mistakes(!rows.is_empty()));
        }
        if *self.fate == CartFate::Paying {
            messages.clear();
            "complete_in_progress"
        } else if self.session.is_over(self.now.unix_timestamp()) {
            messages.clear();
            "canceled"
        } else if messages.iter().any(Message::is_recoverable) {
            "incomplete"
        } else {
            let content = self.voice.say(Phrase::PayInShop);
            messages.push(Message::for_buyer("payment_required", content).at("$.payment"));
            "requires_escalation"
        }
    }

    /// `link` is the path at which the buyer takes over.
    pub fn shown(&self, link: &str) -> Value {
        if let CartFate::Bought(bought) = self.fate {
            return self.completed(bought);
        }
        let rows = self.rows();
        let mut body = self.common(&rows, self.currency);
        let mut messages = self.line_messages(&rows);
        let is_exact = self.kind == Kind::Checkout && self.session.has_exact_place();
        body["totals"] = json!(match &self.estimate.quote {
            Some(quote) => totals::of_cost(&rows, &quote.cost, is_exact, self.voice),
            None => totals::of_goods(&rows, self.saved_on_order(), self.voice),
        });
        if self.capabilities.has(Capability::Discount) {
            let codes = &self.session.codes;
            body["discounts"] = discounts::shown(codes, self.estimate, &rows, self.voice);
            let warnings = discounts::warnings(codes, self.estimate, self.currency, self.voice);
            messages.extend(warnings);
        }
        if self.kind == Kind::Checkout {
            let status = self.check_out(&rows, &mut body, &mut messages);
            body["status"] = json!(status);
        }
        if !self.session.is_over(self.now.unix_timestamp()) {
            body["continue_url"] = json!(self.voice.page(link));
            let end = OffsetDateTime::from_unix_timestamp(self.session.expires_at());
            body["expires_at"] =
                json!(end.unwrap_or(self.now).format(&Rfc3339).unwrap_or_default());
        }
        self.capabilities.success(body, &messages)
    }
}
