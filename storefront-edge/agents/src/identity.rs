//! Authenticates the calling platform, and negotiates its capabilities.

use std::sync::Arc;

use http::{HeaderValue, request::Parts};
use orders_api::{Assistants as Settings, CLIENT_HEADER};
use storefront_edge_gateway::assistants::{API_KEY_HEADER, number_of, owner_of_key};
use storefront_edge_pages::{Shop, ShopVoice, shop_url};
use storefront_types::CallContext;
use time::OffsetDateTime;
use ucp::{Call, Capabilities, Capability, Failure, Hints, Platform, signature};

/// A platform that may run the operation of its request.
pub(crate) struct Caller<'a> {
    pub(crate) shop: &'a Shop,
    pub(crate) context: &'a CallContext,
    pub(crate) settings: Arc<Settings>,
    pub(crate) platform: Arc<Platform>,
    pub(crate) capabilities: Capabilities,
    /// The request has the platform's signature or its API key.
    pub(crate) is_proved: bool,
    /// The merchant's name for the platform.
    pub(crate) name: Option<String>,
    /// Its wrong codes count under this name.
    pub(crate) client: Option<HeaderValue>,
    home: String,
}

/// Returns whether the request has the API key of the platform that it names.
fn has_key(settings: &Settings, request: &Parts, profile: &str) -> Result<bool, Failure> {
    let Some(key) = request.headers.get(API_KEY_HEADER) else {
        return Ok(false);
    };
    match owner_of_key(settings, key.as_bytes()) {
        Some((_, owner)) if owner.profile == profile => Ok(true),
        Some(_) => Err(Failure::KeyOfOtherPlatform),
        None => Err(Failure::UnknownApiKey),
    }
}

impl<'a> Caller<'a> {
    /// `None` if the platform has not declared the capability of the operation.
    pub(crate) async fn identify(
        shop: &'a Shop,
        context: &'a CallContext,
        settings: Arc<Settings>,
        call: &Call,
        (request, body): (&Parts, &[u8]),
    ) -> Result<Option<Self>, Failure> {
        let profile = &call.agent.profile;
        let has_key = has_key(&settings, request, profile)?;
        let mut platforms = settings.platforms.iter();
        let known = platforms.find(|(_, known)| known.profile == *profile);
        let profiles = &shop.assistants.profiles;
        let platform = profiles.get(profile, known.is_some()).await?;
        let is_signed = signature::is_signed(&request.headers);
        if is_signed {
            let now = OffsetDateTime::now_utc().unix_timestamp();
            signature::verify(request, body, &platform.keys, now)?;
        }
        let capability = call.operation.capability();
        let Some(capabilities) = platform.negotiate(capability) else {
            return Ok(None);
        };
        let is_proved = has_key || is_signed;
        let could_prove =
            !platform.keys.is_empty() || known.is_some_and(|(_, known)| !known.key_hash.is_empty());
        let needs_proof = could_prove || !settings.checkouts_without_proof;
        if capability == Capability::Checkout && needs_proof && !is_proved {
            return Err(Failure::SignatureMissing);
        }
        let name = known.map(|(name, _)| name.clone());
        // Anybody can publish a profile and sign, so only the merchant's platforms count by name.
        let client = match &name {
            Some(name) if is_proved => {
                HeaderValue::try_from(format!("{:016x}", number_of(name) >> 64)).ok()
            }
            _ => request.headers.get(CLIENT_HEADER).cloned(),
        };
        Ok(Some(Self {
            shop,
            context,
            platform,
            capabilities,
            is_proved,
            name,
            client,
            home: shop_url(shop, &request.headers),
            settings,
        }))
    }

    pub(crate) fn voice(&self, hints: &Hints) -> ShopVoice {
        ShopVoice::new(&self.shop.pages.site, &self.home, hints)
    }
}
