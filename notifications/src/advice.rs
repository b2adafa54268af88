//! What a message says about the contract, the payment and the pick-up of an order.

use orders_api::{
    NO_SHIPPING, Order, OrderDetail, OrderPart, OrderPayment, PICKED_UP, PickUpPlace, TIME_LIMIT,
};
use storefront_types::{Money, Sku};
use texts::zone::Zone;

use crate::{kind::Kind, texts::Texts};

/// The parts of an order that tell its shopper what to do.
#[derive(Clone, Debug, Default)]
pub(crate) struct Advice {
    pub(crate) payment: Option<OrderPayment>,
    /// What an order without a payment method still costs, and its number.
    pub(crate) owed: Option<(Money, String)>,
    pub(crate) place: Option<PickUpPlace>,
    pub(crate) has_no_shipping: bool,
    /// The shop cancelled the order, because no money came in time.
    pub(crate) is_unpaid: bool,
    /// Where the shopper sends goods back, in lines. Empty if the merchant has not entered it.
    pub(crate) return_address: String,
    /// Empty if all goods are the shop's own.
    pub(crate) parts: Vec<PartAdvice>,
    /// The titles of downloads and licence keys whose right of withdrawal ends early.
    pub(crate) digital_content: Vec<String>,
    /// Some of the goods that the message names came without a parcel.
    pub(crate) has_digital: bool,
    /// None of them can be sent back.
    pub(crate) has_no_parcel: bool,
}

/// The goods of a message that one seller, or the shop itself, has sold.
#[derive(Clone, Debug)]
pub(crate) struct PartAdvice {
    /// `None` for the shop.
    seller: Option<String>,
    goods: String,
    return_address: String,
    is_digital: bool,
}

impl PartAdvice {
    fn paragraph(&self, texts: &Texts, kind: Kind) -> Option<String> {
        let goods = ("goods", self.goods.as_str());
        match (kind, self.seller.as_deref(), self.return_address.as_str()) {
            (Kind::Placed, Some(seller), _) => {
                Some(texts.get("contract-with-seller", &[goods, ("seller", seller)]))
            }
            (Kind::Placed, None, _) => Some(texts.get("contract-with-shop", &[goods])),
            _ if self.is_digital => None,
            (Kind::ReturnRequested, _, "") => Some(texts.get("return-address-later", &[])),
            (Kind::Withdrawn, _, "") => None,
            (Kind::ReturnRequested | Kind::Withdrawn, _, address) => Some(format!(
                "{}\n{address}",
                texts.get("return-address-for", &[goods])
            )),
            _ => None,
        }
    }
}

fn address(place: &PickUpPlace) -> String {
    let lines = place.address.postal().domestic_lines();
    format!("{}\n{}", lines.join("\n"), place.hours)
}

fn has_no_shipping(order: &Order) -> bool {
    order.cost.parts.is_empty() && order.cost.shipping_method == NO_SHIPPING
}

/// Digital goods are not handed over: they reach the shopper in the message about their delivery.
pub(crate) fn is_handed_over(order: &Order, parcel: Option<u32>) -> bool {
    let mut parcels = order.parcels.iter();
    if parcels.any(|one| Some(one.number) == parcel && one.carrier == PICKED_UP) {
        return true;
    }
    let has_digital = order
        .parcels
        .iter()
        .any(|parcel| parcel.carrier == NO_SHIPPING);
    order.pick_up.is_some() || (has_no_shipping(order) && !has_digital)
}

impl Advice {
    pub(crate) fn of(detail: &OrderDetail, return_address: &str) -> Self {
        let owed = detail.balance.as_ref().map(|balance| balance.owed);
        let owed = owed.filter(|owed| owed.amount() > 0 && detail.order.payment.is_none());
        Self {
            payment: detail.order.payment.clone(),
            owed: owed.map(|owed| (owed, detail.order.number.clone())),
            place: detail.order.pick_up.clone().map(|pick_up| pick_up.place),
            has_no_shipping: has_no_shipping(&detail.order),
            is_unpaid: detail.history.iter().any(|entry| entry.by == TIME_LIMIT),
            return_address: return_address.to_owned(),
            ..Self::default()
        }
    }

    /// Adds who has sold the goods that a message names, and how they came.
    pub(crate) fn with_goods(self, order: &Order, named: &[Sku]) -> Self {
        let is_digital = |sku: &Sku| {
            let parcels = order.parcels.iter();
            let provided = parcels.filter(|parcel| parcel.carrier == NO_SHIPPING);
            let mut lines = provided.flat_map(|parcel| &parcel.lines);
            lines.any(|units| units.sku == *sku)
        };
        let has_digital = named.iter().any(is_digital);
        let advice = |part: &OrderPart| {
            let is_meant = |sku: &Sku| named.contains(sku) && part.goods.skus.contains(sku);
            let lines = order.lines.iter().filter(|line| is_meant(&line.sku));
            let titles: Vec<&str> = lines.map(|line| line.title.as_str()).collect();
            (!titles.is_empty()).then(|| PartAdvice {
                seller: part.goods.name.clone(),
                goods: titles.join(", "),
                return_address: part.return_address.clone(),
                is_digital: named.iter().filter(|sku| is_meant(sku)).all(is_digital),
            })
        };
        Self {
            parts: order.cost.parts.iter().filter_map(advice).collect(),
            has_digital,
            has_no_parcel: has_digital && named.iter().all(is_digital),
            ..self
        }
    }

    /// The key of the first sentences.
    pub(crate) fn lead(&self, kind: Kind) -> String {
        match kind {
            Kind::Placed if self.place.is_some() => "order-placed-pick-up".to_owned(),
            Kind::Placed if self.has_no_shipping => "order-placed-no-shipping".to_owned(),
            Kind::Cancelled if self.is_unpaid => "order-unpaid".to_owned(),
            Kind::ReturnRequested if self.has_no_parcel => "return-requested-digital".to_owned(),
            kind => format!("{}-lead", kind.as_str()),
        }
    }

    /// The right of withdrawal ends early only if the shop confirms the shopper's consent on a durable
    /// medium (Directive 2011/83/EU, Articles 8(7) and 16(m)).
    pub(crate) fn consent(&self, texts: &Texts) -> Option<String> {
        let goods = self.digital_content.join(", ");
        (!goods.is_empty()).then(|| texts.get("digital-consent", &[("goods", &goods)]))
    }

    /// Paragraphs that follow the first sentences.
    pub(crate) fn paragraphs(&self, texts: &Texts, kind: Kind, zone: Option<&Zone>) -> Vec<String> {
        let mut paragraphs = Vec::new();
        if kind == Kind::Withdrawn && self.has_digital {
            paragraphs.push(texts.get("withdrawal-digital", &[]));
        }
        if kind == Kind::Withdrawn && !self.has_no_parcel {
            paragraphs.push(texts.get("withdrawal-send-back", &[]));
        }
        let parts = self.parts.iter();
        paragraphs.extend(parts.filter_map(|part| part.paragraph(texts, kind)));
        let is_return = matches!(kind, Kind::ReturnRequested | Kind::Withdrawn);
        if self.parts.is_empty() && is_return && !self.has_no_parcel {
            paragraphs.push(match self.return_address.as_str() {
                "" => texts.get("return-address-later", &[]),
                address => format!("{}\n{address}", texts.get("return-address", &[])),
            });
            return paragraphs;
        }
        if !matches!(kind, Kind::Placed | Kind::Ready) {
            return paragraphs;
        }
        if kind == Kind::Ready {
            paragraphs.extend(self.place.as_ref().map(address));
        }
        if let Some((owed, number)) = &self.owed {
            let amount = texts.money(*owed);
            let values = [("amount", amount.as_str()), ("number", number.as_str())];
            paragraphs.push(texts.get("pay-as-agreed", &values));
        }
        let open = self.payment.as_ref();
        if let Some(payment) = open.filter(|payment| payment.missing.amount() > 0) {
            let amount = texts.money(payment.missing);
            let values = [("amount", amount.as_str()), ("number", &payment.reference)];
            paragraphs.push(texts.get(&format!("pay-{}", payment.way.as_str()), &values));
            if !payment.text.is_empty() {
                paragraphs.push(payment.text.clone());
            }
            if let Some(until) = payment.until {
                let date = texts.date_in(until, zone);
                let values = [("date", date.as_str()), ("way", payment.way.as_str())];
                paragraphs.push(texts.get("pay-until", &values));
            }
        }
        paragraphs
    }
}
