//! The brand for services that must also work without a catalog.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use storefront_types::CallContext;
use tokio::sync::Mutex;

use crate::{brand::Branding, client::CatalogClient, shop::UNNAMED};

/// A change counts everywhere after this time.
const CACHE_TTL: Duration = Duration::from_secs(2);

/// Callers wait for each attempt, so a catalog that hangs is asked less often.
const RETRY: Duration = Duration::from_secs(10);

struct Known {
    brand: Arc<Branding>,
    until: Instant,
}

/// Remembers the last brand that a catalog has sent. Cheap to clone.
#[derive(Clone)]
pub struct CurrentBrand {
    catalog: Option<CatalogClient>,
    first_name: String,
    known: Arc<Mutex<Known>>,
}

impl CurrentBrand {
    /// `first_name` counts until the shop has a name in the catalog.
    pub fn new(catalogs: &[String], first_name: Option<&str>) -> Self {
        let first_name = first_name.map(str::trim).filter(|name| !name.is_empty());
        let first_name = first_name.unwrap_or(UNNAMED).to_owned();
        let known = Known {
            brand: Arc::new(Branding {
                name: first_name.clone(),
                ..Branding::default()
            }),
            until: Instant::now(),
        };
        Self {
            catalog: (!catalogs.is_empty()).then(|| CatalogClient::new(catalogs)),
            first_name,
            known: Arc::new(Mutex::new(known)),
        }
    }

    /// The brand as of some seconds ago. It always has a name.
    pub async fn get(&self, context: &CallContext) -> Arc<Branding> {
        let mut known = self.known.lock().await;
        if let Some(catalog) = &self.catalog
            && known.until <= Instant::now()
        {
            let pause = match catalog.brand(context).await {
                Ok(mut brand) => {
                    if brand.name.is_empty() {
                        brand.name.clone_from(&self.first_name);
                    }
                    known.brand = Arc::new(brand);
                    CACHE_TTL
                }
                Err(_) => RETRY,
            };
            known.until = Instant::now() + pause;
        }
        Arc::clone(&known.brand)
    }
}
