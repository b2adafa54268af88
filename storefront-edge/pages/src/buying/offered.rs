//! What the shop can do, so that the checkout offers nothing else. If a service does not say, the form
//! offers everything, and `orders` still decides.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method};
use notifications_api::Channels;
use orders_api::{Cart, CheckoutOptions, CheckoutOptionsRequest, paths};
use storefront_types::CallContext;
use tokio::time::timeout;

use crate::{
    Shop,
    forms::{self, CheckoutForm},
};

/// The region's own `orders` answers from memory, or waits less than this for the catalog.
const OPTIONS_TIMEOUT: Duration = Duration::from_millis(500);

const CHANNELS_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) async fn options(
    shop: &Shop,
    context: &CallContext,
    cart: &Cart,
) -> Option<CheckoutOptions> {
    let skus = cart.lines.iter().map(|line| line.sku.clone()).collect();
    let request = CheckoutOptionsRequest::new(cart.total?.currency(), skus);
    // Without the session, the call does not travel to the cart's home region.
    let anybody = HeaderMap::new();
    let asked = forms::post(shop, context, paths::CHECKOUT_OPTIONS, &anybody, &request);
    let answer = timeout(OPTIONS_TIMEOUT, asked).await.ok()?.ok()?;
    forms::parse(&answer).ok()
}

/// Returns whether a confirmation can go to a phone number.
pub(super) async fn has_sms(shop: &Shop, context: &CallContext) -> bool {
    let known = &shop.pages.site.channels;
    if known.start_refresh() {
        let anybody = HeaderMap::new();
        let target = (Method::GET, notifications_api::paths::CHANNELS);
        let asked = shop
            .notifications
            .ask(context, target, &anybody, Bytes::new());
        if let Ok(Ok(answer)) = timeout(CHANNELS_TIMEOUT, asked).await
            && let Ok(channels) = forms::parse::<Channels>(&answer)
        {
            known.put(channels);
        }
    }
    known.get().is_none_or(|channels| channels.has_sms)
}

/// Returns the countries for the form's list, or none for all. An address keeps its country, so that the
/// page can say that the shop does not ship there. An empty form gets the only choice.
pub(super) fn countries(options: Option<&CheckoutOptions>, form: &mut CheckoutForm) -> Vec<String> {
    let offered = options.and_then(|options| options.countries.as_ref());
    let mut codes = Vec::from_iter(offered.into_iter().flatten().map(ToString::to_string));
    let chosen = form.country.trim().to_uppercase();
    if codes.is_empty() || codes.contains(&chosen) {
        return codes;
    }
    if form.has_address() && !chosen.is_empty() {
        codes.push(chosen);
    } else {
        form.country = match codes.as_slice() {
            [only] => only.clone(),
            _ => String::new(),
        };
    }
    codes
}
