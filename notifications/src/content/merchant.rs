//! The merchant's side of an e-mail: notices to the business, and its footer in all others.

use orders_api::{Contact, OrderDetail};
use serde::{Deserialize, Serialize};
use storefront_types::OrderId;

use super::{Fact, Item, Link, MessageContent, Units};
use crate::{
    kind::MerchantNews,
    receipt::Receipt,
    texts::{Texts, texts},
};

/// The data of a queued message to the merchant.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct MerchantFacts {
    pub(crate) order: OrderId,
    pub(crate) lines: Vec<Units>,
    pub(crate) is_withdrawal: bool,
}

/// Who gets the reply to an e-mail.
#[derive(Clone, Debug)]
pub(super) enum ReplyTo {
    Business,
    /// `None` if the order has no e-mail address.
    Customer(Option<String>),
}

impl MessageContent {
    /// It has neither the customer's link nor digital goods, because several people may read the
    /// shop's mailbox.
    pub(crate) fn for_merchant(
        texts: &Texts,
        shop: &str,
        news: MerchantNews,
        (detail, facts): (&OrderDetail, &MerchantFacts),
        admin_url: Option<&str>,
    ) -> Self {
        let order = &detail.order;
        let total = texts.money(order.cost.total);
        let values = [
            ("number", order.number.as_str()),
            ("name", order.delivery_address.name.as_str()),
            ("total", total.as_str()),
        ];
        let mut content = Self::email(texts, shop, news.as_str(), &values);
        let fact = |key: &str, value: &str| Fact {
            name: texts.get(key, &[]),
            value: value.to_owned(),
        };
        let mut remarks = Vec::new();
        if news == MerchantNews::Ordered {
            content.receipt = Receipt::of(order).rows(texts);
            let waits = order.payment.as_ref().filter(|_| !detail.is_paid);
            let waits = waits.filter(|payment| payment.way.is_prepayment());
            remarks.extend(waits.map(|_| "merchant-waits"));
            remarks.extend(order.pick_up.as_ref().map(|_| "merchant-pick-up"));
        } else {
            for units in &facts.lines {
                let line = order.lines.iter().find(|line| line.sku == units.sku);
                content.items.push(Item {
                    title: line.map_or_else(|| units.sku.to_string(), |line| line.title.clone()),
                    quantity: units.quantity,
                });
            }
            remarks.extend(facts.is_withdrawal.then_some("merchant-withdrawal"));
        }
        for key in remarks {
            content.lead = format!("{}\n\n{}", content.lead, texts.get(key, &[]));
        }
        let mut reply_to = None;
        match &detail.contact {
            Some(Contact::Email(email)) => {
                content.facts.push(fact("merchant-contact", email));
                content.reply_hint = Some(texts.get("merchant-reply", &[]));
                reply_to = Some(email.clone());
            }
            Some(Contact::PhoneNumber(number)) => {
                content.facts.push(fact("merchant-contact", number));
            }
            None => {}
        }
        content.reply_to = ReplyTo::Customer(reply_to);
        content.link = admin_url.map(|url| Link {
            label: texts.get("show-order", &[]),
            url: format!("{}/orders/{}", url.trim_end_matches('/'), order.id),
        });
        content
    }

    /// Adds the business of [`Self::look`], and invites a reply if one can arrive.
    pub(crate) fn add_footer(&mut self) {
        if !matches!(self.reply_to, ReplyTo::Business) {
            return;
        }
        let business = &self.look.business;
        let name = Some(business.name.as_str()).filter(|name| *name != self.shop);
        let contact = [business.email.as_str(), business.phone.as_str()];
        let lines = name
            .into_iter()
            .chain(business.address.lines())
            .chain(contact);
        self.footer = lines
            .filter(|line| !line.is_empty())
            .map(str::to_owned)
            .collect();
        if !business.email.is_empty() {
            let texts = texts(self.language);
            let replaced = ["why", "message-note"].map(|key| texts.get(key, &[]));
            self.note = self.note.take().filter(|note| !replaced.contains(note));
            self.reply_hint = Some(texts.get("questions", &[]));
        }
    }

    pub(crate) fn reply_address(&self) -> Option<&str> {
        let address = match &self.reply_to {
            ReplyTo::Business => Some(self.look.business.email.as_str()),
            ReplyTo::Customer(address) => address.as_deref(),
        };
        address.filter(|address| !address.is_empty())
    }
}
