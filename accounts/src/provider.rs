//! Sign-in providers that speak OpenID Connect, such as Google.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::Context;
use bytes::Bytes;
use futures_util::{FutureExt, future::BoxFuture};
use openidconnect::{
    AsyncHttpClient, AuthType, AuthUrl, AuthenticationFlow, AuthorizationCode, ClientId,
    ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet, EndpointSet, HttpRequest,
    HttpResponse, IssuerUrl, JsonWebKeySetUrl, Nonce, PkceCodeChallenge, PkceCodeVerifier,
    RedirectUrl, Scope, TokenResponse, TokenUrl,
    core::{
        CoreClient, CoreClientAuthMethod, CoreJsonWebKeySet, CoreJwsSigningAlgorithm,
        CoreProviderMetadata, CoreResponseType, CoreSubjectIdentifierType,
    },
};
use serde::{Deserialize, Serialize};
use storefront_tls::{PublicClient, PublicError};
use tokio::sync::Mutex;

/// Providers announce new keys earlier than this.
const METADATA_VALID: Duration = Duration::from_secs(600);

/// Pause after a failed discovery.
const RETRY_AFTER: Duration = Duration::from_secs(10);

const TIMEOUT: Duration = Duration::from_secs(5);

const FACEBOOK: &str = "https://www.facebook.com";

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;

/// Addresses of a provider without discovery.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Endpoints {
    authorization: String,
    token: String,
    keys: String,
}

/// An entry of the file of `--providers-file`. Google and Facebook need only `id`, `client_id` and
/// `client_secret`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Settings {
    id: String,
    client_id: String,
    client_secret: String,
    #[serde(default)]
    name: String,
    #[serde(default)]
    issuer: String,
    #[serde(default)]
    endpoints: Option<Endpoints>,
    /// The provider runs the mail servers of these domains, so its word proves their addresses.
    #[serde(default)]
    email_domains: Vec<String>,
}

impl Settings {
    fn with_preset(mut self) -> Self {
        let (name, issuer, domains): (&str, &str, &[&str]) = match self.id.as_str() {
            "google" => (
                "Google",
                "https://accounts.google.com",
                &["gmail.com", "googlemail.com"],
            ),
            "facebook" => ("Facebook", FACEBOOK, &[]),
            _ => return self,
        };
        if self.name.is_empty() {
            name.clone_into(&mut self.name);
        }
        if self.issuer.is_empty() {
            issuer.clone_into(&mut self.issuer);
            self.email_domains
                .extend(domains.iter().map(|domain| (*domain).to_owned()));
        }
        // Facebook has no endpoint for the discovery of the authorization code flow.
        if self.id == "facebook" && self.endpoints.is_none() {
            self.endpoints = Some(Endpoints {
                authorization: "https://www.facebook.com/v23.0/dialog/oauth".to_owned(),
                token: "https://graph.facebook.com/v23.0/oauth/access_token".to_owned(),
                keys: "https://www.facebook.com/.well-known/oauth/openid/jwks/".to_owned(),
            });
        }
        self
    }
}

/// Lets `openidconnect` use our HTTP client.
#[derive(Clone)]
struct Http(PublicClient);

impl<'c> AsyncHttpClient<'c> for Http {
    type Error = PublicError;
    type Future = BoxFuture<'c, Result<HttpResponse, PublicError>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        let send = async {
            Ok(self
                .0
                .send(request.map(Bytes::from))
                .await?
                .map(|body| body.to_vec()))
        };
        send.boxed()
    }
}

#[derive(Default)]
struct Known {
    metadata: Option<CoreProviderMetadata>,
    fetched_at: Option<Instant>,
}

pub(crate) struct Provider {
    settings: Settings,
    redirect: RedirectUrl,
    http: Http,
    metadata: Mutex<Known>,
}

/// The secrets of a sign-in, stored until the shopper returns.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Attempt {
    pub(crate) provider: String,
    nonce: Nonce,
    verifier: PkceCodeVerifier,
    /// An instance with another URL of the shop may finish the sign-in. Absent in older rows.
    #[serde(default)]
    redirect: Option<RedirectUrl>,
}

/// A person, as the provider knows them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) issuer: String,
    pub(crate) subject: String,
    pub(crate) email: Option<String>,
    /// The provider verified the address and runs its domain.
    pub(crate) is_proved: bool,
}

/// Reads the file of `--providers-file`.
pub(crate) fn open(file: Option<&Path>, shop_url: &str) -> anyhow::Result<Vec<Provider>> {
    let Some(file) = file else {
        return Ok(Vec::new());
    };
    let text = std::fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    let all: Vec<Settings> = serde_json::from_slice(&text)
        .with_context(|| format!("{} is not valid", file.display()))?;
    let http = Http(PublicClient::new(TIMEOUT)?);
    let provider = |settings: Settings| {
        let settings = settings.with_preset();
        let redirect = format!(
            "{}/sign-in/with/{}/return",
            shop_url.trim_end_matches('/'),
            settings.id
        );
        Ok(Provider {
            redirect: RedirectUrl::new(redirect)?,
            settings,
            http: http.clone(),
            metadata: Mutex::default(),
        })
    };
    all.into_iter().map(provider).collect()
}

impl Provider {
    pub(crate) fn id(&self) -> &str {
        &self.settings.id
    }

    pub(crate) fn name(&self) -> &str {
        &self.settings.name
    }

    pub(crate) fn issuer(&self) -> &str {
        &self.settings.issuer
    }

    async fn discover(&self) -> anyhow::Result<CoreProviderMetadata> {
        let issuer = IssuerUrl::new(self.settings.issuer.clone())?;
        let Some(Endpoints {
            authorization,
            token,
            keys,
        }) = self.settings.endpoints.clone()
        else {
            return Ok(CoreProviderMetadata::discover_async(issuer, &self.http).await?);
        };
        let keys = JsonWebKeySetUrl::new(keys)?;
        let metadata = CoreProviderMetadata::new(
            issuer,
            AuthUrl::new(authorization)?,
            keys.clone(),
            vec![openidconnect::ResponseTypes::new(vec![
                CoreResponseType::Code,
            ])],
            vec![CoreSubjectIdentifierType::Public],
            vec![CoreJwsSigningAlgorithm::RsaSsaPkcs1V15Sha256],
            openidconnect::EmptyAdditionalProviderMetadata {},
        );
        let keys = CoreJsonWebKeySet::fetch_async(&keys, &self.http).await?;
        // Facebook does not read the header with the client's id and secret.
        let methods = (self.settings.issuer == FACEBOOK)
            .then(|| vec![CoreClientAuthMethod::ClientSecretPost]);
        Ok(metadata
            .set_token_endpoint(Some(TokenUrl::new(token)?))
            .set_token_endpoint_auth_methods_supported(methods)
            .set_jwks(keys))
    }

    async fn client(&self) -> anyhow::Result<Client> {
        let mut known = self.metadata.lock().await;
        if known
            .fetched_at
            .is_none_or(|at| at.elapsed() >= METADATA_VALID)
        {
            match self.discover().await {
                Ok(metadata) => {
                    *known = Known {
                        metadata: Some(metadata),
                        fetched_at: Some(Instant::now()),
                    }
                }
                // Others wait for this lock. For the next seconds, they use the old metadata or
                // fail at once.
                Err(error) => {
                    tracing::warn!(
                        error = format!("{error:#}"),
                        provider = self.id(),
                        "a sign-in provider does not answer"
                    );
                    known.fetched_at =
                        Instant::now().checked_sub(METADATA_VALID.saturating_sub(RETRY_AFTER));
                }
            }
        }
        let metadata = known
            .metadata
            .clone()
            .context("the provider does not answer")?;
        // Without a list, a provider supports the header (OpenID Connect Discovery, section 3).
        let takes_header = metadata
            .token_endpoint_auth_methods_supported()
            .is_none_or(|methods| methods.contains(&CoreClientAuthMethod::ClientSecretBasic));
        let auth_type = if takes_header {
            AuthType::BasicAuth
        } else {
            AuthType::RequestBody
        };
        let id = self.settings.client_id.clone();
        let secret = self.settings.client_secret.clone();
        let client = CoreClient::from_provider_metadata(
            metadata,
            ClientId::new(id),
            Some(ClientSecret::new(secret)),
        );
        Ok(client.set_auth_type(auth_type))
    }

    /// Returns the address at the provider, and what [`Self::finish`] needs. The shopper returns to
    /// `port` of the shop's domain.
    pub(crate) async fn begin(
        &self,
        state: &str,
        port: Option<u16>,
    ) -> anyhow::Result<(String, Attempt)> {
        let mut url = self.redirect.url().clone();
        let is_moved =
            port.is_some() && port != url.port_or_known_default() && url.set_port(port).is_ok();
        // Providers compare the text, which parsing may normalize.
        let redirect = match is_moved {
            true => RedirectUrl::from_url(url),
            false => self.redirect.clone(),
        };
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let client = self.client().await?.set_redirect_uri(redirect.clone());
        let state = CsrfToken::new(state.to_owned());
        let flow = AuthenticationFlow::<CoreResponseType>::AuthorizationCode;
        let request = client
            .authorize_url(flow, || state, Nonce::new_random)
            .add_scope(Scope::new("email".to_owned()));
        let (url, _, nonce) = request.set_pkce_challenge(challenge).url();
        Ok((
            url.into(),
            Attempt {
                provider: self.settings.id.clone(),
                nonce,
                verifier,
                redirect: Some(redirect),
            },
        ))
    }

    /// Exchanges the code for an ID token. The crate checks signature, issuer, audience, expiry and
    /// nonce.
    pub(crate) async fn finish(&self, attempt: Attempt, code: String) -> anyhow::Result<Identity> {
        let redirect = attempt.redirect.unwrap_or_else(|| self.redirect.clone());
        let client = self.client().await?.set_redirect_uri(redirect);
        let exchange = client
            .exchange_code(AuthorizationCode::new(code))?
            .set_pkce_verifier(attempt.verifier);
        let response = exchange.request_async(&self.http).await?;
        let token = response
            .id_token()
            .context("the provider returned no ID token")?;
        let claims = token.claims(&client.id_token_verifier(), &attempt.nonce)?;
        let email = claims.email().map(|email| email.as_str().to_owned());
        let domain = email
            .as_ref()
            .and_then(|email| email.rsplit_once('@'))
            .map(|(_, domain)| domain.to_lowercase());
        let runs_domain =
            domain.is_some_and(|domain| self.settings.email_domains.contains(&domain));
        Ok(Identity {
            issuer: claims.issuer().to_string(),
            subject: claims.subject().to_string(),
            email,
            is_proved: claims.email_verified() == Some(true) && runs_domain,
        })
    }
}
