//! The state of this feature's routes and jobs.

use std::sync::Arc;

use catalog_api::CatalogClient;
use orders_db::Connections;
use storefront_types::Currency;

use crate::{
    assistants::AssistantStore,
    business::BusinessStore,
    store::{CurrentSettings, SettingStore},
};

/// Cheap to clone.
#[derive(Clone)]
pub struct App {
    pub sql: Connections,
    pub settings: SettingStore,
    pub current: CurrentSettings,
    pub business: BusinessStore,
    pub assistants: AssistantStore,
    pub shop_url: Arc<str>,
    /// Whether the payment provider can charge a currency.
    pub takes_currency: fn(Currency) -> bool,
    pub catalog: CatalogClient,
    /// The quote hook may have a private, unencrypted URL.
    pub allows_private_hook: bool,
}
