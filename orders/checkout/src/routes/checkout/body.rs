//! The body of a checkout. It has the terms of [`CheckoutRequest`], and the URLs, which are no part
//! of them.

use orders_api::{Address, Billing, CheckoutRequest, Contact, PaymentMethod};
use serde::Deserialize;
use storefront_types::OrderId;
use utoipa::ToSchema;

/// `POST /v1/orders/checkout`. `cart_id`, `quote_id` or the header `Idempotency-Key` names what the
/// shopper buys.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CheckoutRequest)]
pub(in crate::routes) struct CheckoutBody {
    delivery_address: Address,
    /// By default, invoices go to the delivery address.
    billing: Option<Billing>,
    /// The cart that the shopper saw. A cart is bought at most once.
    cart_id: Option<OrderId>,
    /// The quote that the shopper accepted.
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    quote_id: Option<String>,
    contact: Option<Contact>,
    /// The payment provider's id of a card, e.g. `pm_card_visa`. Without it, the shopper pays on
    /// the provider's page.
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    payment_method: Option<String>,
    /// By default, the way to pay of the quote.
    way_to_pay: Option<PaymentMethod>,
    /// Where the shopper returns from the payment page or from 3-D Secure, with `cart=ID` in the
    /// query. Repeat the checkout there. Its origin is the shop's, or one of `front_end_origins`.
    #[schema(max_length = 2_000)]
    pub(super) return_url: Option<String>,
    /// Where a shopper goes who leaves the payment page without paying. By default, `return_url`.
    #[schema(max_length = 2_000)]
    pub(super) cancel_url: Option<String>,
}

impl CheckoutBody {
    pub(super) fn into_terms(self) -> CheckoutRequest {
        CheckoutRequest {
            delivery_address: self.delivery_address,
            billing: self.billing,
            cart_id: self.cart_id,
            quote_id: self.quote_id,
            contact: self.contact,
            payment_method: self.payment_method,
            way_to_pay: self.way_to_pay,
        }
    }
}
