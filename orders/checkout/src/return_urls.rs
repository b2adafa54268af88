//! The pages of an own front end, to which the payment provider sends a shopper back.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use catalog_api::{CatalogClient, FrontEndSettings};
use orders_records::ReturnUrls;
use storefront_service::{ProblemResponse, invalid};
use storefront_types::{CallContext, OrderId, Problem, ProblemType};
use tokio::sync::Mutex;
use url::{Origin, Url};

/// With the cart's id, a URL stays below the 2,048 bytes that providers and browsers take.
const MAX_URL_BYTES: usize = 2_000;

/// A change of the origins counts after this time. A shop without such checkouts never asks.
const CACHE_TTL: Duration = Duration::from_secs(1);

/// Checkouts wait for each attempt, so a catalog that hangs is asked less often once origins are known.
const RETRY: Duration = Duration::from_secs(10);

struct Known {
    /// `None` until a catalog has answered.
    settings: Option<FrontEndSettings>,
    until: Instant,
}

/// The origins to which a payment may return. The last known ones count while no catalog answers.
/// Cheap to clone.
#[derive(Clone)]
pub struct ReturnOrigins {
    catalog: CatalogClient,
    shop: Option<Origin>,
    known: Arc<Mutex<Known>>,
}

/// The URLs of a checkout request, with allowed origins.
#[derive(Debug, Default)]
pub(crate) struct AllowedUrls {
    return_url: Option<Url>,
    cancel_url: Option<Url>,
}

impl ReturnOrigins {
    pub fn new(catalog: CatalogClient, shop_url: &str) -> Self {
        let known = Known {
            settings: None,
            until: Instant::now(),
        };
        Self {
            catalog,
            shop: Url::parse(shop_url).ok().map(|url| url.origin()),
            known: Arc::new(Mutex::new(known)),
        }
    }

    pub(crate) async fn allow(
        &self,
        context: &CallContext,
        return_url: Option<&str>,
        cancel_url: Option<&str>,
    ) -> Result<AllowedUrls, ProblemResponse> {
        Ok(AllowedUrls {
            return_url: self.check(context, "return_url", return_url).await?,
            cancel_url: self.check(context, "cancel_url", cancel_url).await?,
        })
    }

    async fn check(
        &self,
        context: &CallContext,
        field: &str,
        text: Option<&str>,
    ) -> Result<Option<Url>, ProblemResponse> {
        let Some(text) = text else {
            return Ok(None);
        };
        let url = parse(text).ok_or_else(|| {
            let reason = format!(
                "use an absolute http(s) URL of at most {MAX_URL_BYTES} bytes, without a user name"
            );
            invalid(field, &reason)
        })?;
        let origin = url.origin();
        if self.shop.as_ref() == Some(&origin) {
            return Ok(Some(url));
        }
        let origin = origin.ascii_serialization();
        match self.is_listed(context, &origin).await {
            Some(true) => Ok(Some(url)),
            Some(false) => {
                let reason = format!("add {origin} to the shop's front_end_origins");
                Err(invalid(field, &reason))
            }
            None => {
                let detail = "The shop cannot read its front_end_origins now. Repeat the request in a few seconds.";
                Err(Problem::new(ProblemType::Unavailable).detail(detail).into())
            }
        }
    }

    async fn is_listed(&self, context: &CallContext, origin: &str) -> Option<bool> {
        let mut known = self.known.lock().await;
        if known.until <= Instant::now() {
            let pause = match self.catalog.front_end(context).await {
                Ok(settings) => {
                    known.settings = Some(settings);
                    CACHE_TTL
                }
                Err(error) => {
                    tracing::warn!(%error, "checkouts use the last known origins of front ends");
                    match known.settings {
                        Some(_) => RETRY,
                        None => CACHE_TTL,
                    }
                }
            };
            known.until = Instant::now() + pause;
        }
        Some(known.settings.as_ref()?.lists_front_end(origin))
    }
}

/// The provider gets the URL as this parser writes it, so no browser finds another origin in it.
fn parse(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok()?;
    let is_web = matches!(url.scheme(), "http" | "https");
    let has_user = !url.username().is_empty() || url.password().is_some();
    (is_web && !has_user && url.as_str().len() <= MAX_URL_BYTES).then_some(url)
}

impl AllowedUrls {
    /// `None` if the request has no URL.
    pub(crate) fn for_cart(&self, cart: OrderId) -> Option<ReturnUrls> {
        let named = |url: &Url| with_cart(url.clone(), cart);
        let return_url = self.return_url.as_ref().map(named);
        // The shop's own checkout does not know the shopper of another front end.
        let cancel_url = self.cancel_url.as_ref().map(named).or(return_url.clone());
        cancel_url.is_some().then_some(ReturnUrls {
            return_url,
            cancel_url,
        })
    }
}

/// Leaves the other parameters as the front end has encoded them.
fn with_cart(mut url: Url, cart: OrderId) -> String {
    let own = format!("cart={cart}");
    let given = url.query().unwrap_or_default().split('&');
    let others = given.filter(|pair| !pair.is_empty() && pair.split('=').next() != Some("cart"));
    let query = others.chain([own.as_str()]).collect::<Vec<_>>().join("&");
    url.set_query(Some(&query));
    url.into()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_cart_joins_the_query_once() {
        let cart = OrderId::new(Uuid::from_u128(7));
        for (given, expected) in [
            ("/thanks", "/thanks?cart=ID"),
            ("/?a=1%202&b#top", "/?a=1%202&b&cart=ID#top"),
            ("/?cart=old&carts=2", "/?carts=2&cart=ID"),
        ] {
            let url = parse(&format!("https://shop.example{given}")).unwrap();
            let expected = expected.replace("ID", &cart.to_string());
            assert_eq!(
                with_cart(url, cart),
                format!("https://shop.example{expected}")
            );
        }
    }
}
