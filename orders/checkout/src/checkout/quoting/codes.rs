//! Why a discount code saves nothing, and whether a cart keeps it. Pure.

use orders_api::UnusedCode;
use orders_pricing::{Class, DiscountReason, Id, Quote, Settings, Subject};

fn is_for_shipping(settings: &Settings, discount: &Id) -> bool {
    let discount = settings.discount(discount.as_str());
    discount.is_some_and(|discount| discount.effect.class() == Class::Shipping)
}

/// `None` if the code lowers the price.
pub(crate) fn unused(settings: &Settings, quote: &Quote, code: &str) -> Option<UnusedCode> {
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

/// Returns whether the code may save something with another address or shipping method. Shoppers
/// choose these after they have entered it.
pub(crate) fn depends_on_delivery(settings: &Settings, unused: &UnusedCode) -> bool {
    match &unused.reason {
        DiscountReason::OtherMarket => true,
        DiscountReason::NothingToDiscount | DiscountReason::AddsNothing { .. } => {
            unused.is_for_shipping
        }
        DiscountReason::NotCombined { with, .. } => {
            unused.is_for_shipping || with.iter().any(|rival| is_for_shipping(settings, rival))
        }
        DiscountReason::Applied { .. }
        | DiscountReason::UsedUp
        | DiscountReason::NotStarted
        | DiscountReason::Ended
        | DiscountReason::OtherCurrency
        | DiscountReason::FirstOrderOnly
        | DiscountReason::CustomerLimit
        | DiscountReason::QuantityTooLow { .. }
        | DiscountReason::SubtotalTooLow { .. }
        | DiscountReason::UnknownCode => false,
    }
}
