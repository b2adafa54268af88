//! Types that services exchange: ids, SKUs, quantities, money, regions, pages and problem
//! documents.
//!
//! Each type validates its value when it is parsed, so no service sees an invalid one. This crate
//! is pure: it has no I/O, clock or randomness, and does not depend on tokio, axum or sqlx.

mod call_context;
mod country;
mod idempotency_key;
mod ids;
mod message;
pub mod messages;
mod money;
mod own_fields;
mod page;
mod problem;
mod quantity;
mod region;
mod restore_check;
mod seller;
mod sku;
mod text;

pub use call_context::{CallContext, RequestId, new_trace};
pub use country::{Country, InvalidCountry};
pub use idempotency_key::{IdempotencyKey, InvalidIdempotencyKey};
pub use ids::{CommandId, OrderId, ProductId, ReservationId, ShopperId};
pub use message::{Declaration, Message, Param};
pub use money::{Currency, InvalidCurrency, Money, MoneyError};
pub use own_fields::OwnFields;
pub use page::{DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, Page};
pub use problem::{FieldError, InvalidParam, Problem, ProblemType};
pub use quantity::{MAX_QUANTITY, Quantity, QuantityError};
pub use region::{InvalidName, LocationId, Region};
pub use restore_check::RestoreCheck;
pub use seller::{InvalidSellerId, SELLER_PREFIX, SellerId};
pub use sku::{
    COUPON_PREFIX, GIFT_CARD_PREFIX, INVENTORY_TEST_PREFIX, InvalidSku, MAX_SKU_BYTES, Sku,
    TEST_PREFIX,
};
