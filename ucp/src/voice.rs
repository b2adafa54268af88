//! The words and addresses of the shop, in the buyer's language. The shop's theme has them.

use orders_api::{CartRefusal, DeliveryDays, DiscountReason, PaymentMethod, ShippingOffer};
use storefront_types::{Currency, Money};

/// A field that the buyer must give for an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Field {
    Contact,
    Name,
    Street,
    Addition,
    City,
    Region,
    Postcode,
    Country,
}

/// What a buyer may read.
#[derive(Clone, Copy, Debug)]
pub enum Phrase<'a> {
    Subtotal,
    /// All discounts, or the one with this id.
    Discount(Option<&'a str>),
    Delivery,
    Method(&'a ShippingOffer),
    /// Each seller sends its goods with the cheapest method.
    Cheapest,
    Fastest,
    Days(DeliveryDays),
    Fee(PaymentMethod),
    Tax,
    /// With the tax that it includes.
    Total(Option<Money>),
    /// The total before the address is known.
    Estimate,
    EmptyCart,
    UnitsLeft {
        title: &'a str,
        available: u64,
    },
    /// `None`: the shop does not sell it.
    LeftOut(&'a str, Option<CartRefusal>),
    CodeRefused(&'a DiscountReason, Currency),
    /// Too many codes were wrong, so the shop has not looked at this one.
    CodeUnchecked,
    Wrong(Field),
    NoAddress,
    NotDelivered,
    MethodNotOffered,
    PayInShop,
}

pub trait Voice {
    fn say(&self, phrase: Phrase<'_>) -> String;

    /// The whole address of a path such as `/cart`, in the buyer's language.
    fn page(&self, path: &str) -> String;

    /// The whole address of an image, which may be elsewhere.
    fn image_url(&self, source: &str) -> String;

    /// The title of a page that the merchant wrote, such as `terms`.
    fn own_page(&self, name: &str) -> Option<String>;
}
