//! Why a discount code saves nothing, and whether a cart keeps it. Pure.

use orders_api::UnusedCode;
use orders_pricing::{Class, DiscountReason, Quote, Settings, Subject};
use orders_records::drafts::DraftCode;

/// `None` if the code lowers the price.
pub(crate) fn unused(settings: &Settings, quote: &Quote, code: &str) -> Option<UnusedCode> {
    if DraftCode::parse(code).is_some() {
        return None;
    }
    let Some(discount) = settings.discount_of(code) else {
        let reason = DiscountReason::UnknownCode;
        return Some(UnusedCode::new(code.to_owned(), reason, false));
    };
    let subject = Subject::Discount(discount.id.clone());
    let why = quote.explain.iter().find(|why| why.subject == subject)?;
    let is_for_shipping = discount.effect.class() == Class::Shipping;
    (!matches!(why.result, DiscountReason::Applied { .. }))
        .then(|| UnusedCode::new(code.to_owned(), why.result.clone(), is_for_shipping))
}

/// Returns whether a code that saves nothing on the goods alone may do so with an address and a
/// shipping method. Shoppers choose these after they have entered it.
pub(crate) fn depends_on_delivery(unused: &UnusedCode) -> bool {
    unused.reason == DiscountReason::OtherMarket
        || unused.is_for_shipping && unused.reason == DiscountReason::NothingToDiscount
}
