//! Service calls for draft carts, which links and assistants prepare.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_api::{Good, Goods, GoodsRequest};
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use orders_api::{
    Assistants as Settings, CartFate, CouponRequest, Draft, Estimate, EstimateRequest,
    StoredAssistants, paths,
};
use serde::{Serialize, de::DeserializeOwned};
use storefront_types::{CallContext, Problem, ProblemType, Sku};
use ucp::{CodeState, Session, SessionId};

use crate::{sign_in::json_headers, storefront::Storefront};

/// Attempts to change a session that other requests change at the same time. Each time, one of them
/// succeeds.
pub const ATTEMPTS: usize = 6;

/// The catalog answers from its memory.
const GOODS_TIMEOUT: Duration = Duration::from_secs(2);

impl Storefront {
    async fn ask_for<T: DeserializeOwned>(
        &self,
        context: &CallContext,
        target: (Method, &str),
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<T, Problem> {
        let headers = json_headers(headers);
        let answer = self.ask_orders(context, target, &headers, body).await?;
        answer.read()
    }

    /// What the merchant allows assistants.
    pub async fn assistant_settings(
        &self,
        context: &CallContext,
    ) -> Result<Arc<Settings>, Problem> {
        let read = async {
            let target = (Method::GET, paths::ASSISTANTS);
            let headers = HeaderMap::new();
            let stored = self.ask_for::<StoredAssistants>(context, target, &headers, Bytes::new());
            stored.await.map(|stored| stored.settings)
        };
        self.assistants.settings(read).await
    }

    /// What the shop sells of these SKUs, which may be shortened as in the feed.
    pub async fn goods(
        &self,
        context: &CallContext,
        skus: Vec<Sku>,
        language: Option<&str>,
    ) -> Result<Vec<Good>, Problem> {
        if skus.is_empty() {
            return Ok(Vec::new());
        }
        let language = language.map(str::to_owned);
        let body = json(&GoodsRequest { skus, language });
        let target = (Method::POST, catalog_api::paths::GOODS);
        let headers = json_headers(&HeaderMap::new());
        let catalog = &self.personal_catalog;
        let answer = catalog.ask_within(GOODS_TIMEOUT, context, target, &headers, body);
        let answer = answer.await.map_err(|problem| {
            problem.detail("The catalog does not respond. Repeat the request in a moment.")
        })?;
        Ok(answer.read::<Goods>()?.goods)
    }

    pub async fn estimate(
        &self,
        context: &CallContext,
        request: &EstimateRequest,
    ) -> Result<Estimate, Problem> {
        let target = (Method::POST, paths::ESTIMATE);
        self.ask_for(context, target, &HeaderMap::new(), json(request))
            .await
    }

    /// What became of the cart that a buyer got from this session.
    pub async fn cart_outcome(
        &self,
        context: &CallContext,
        session: &Session,
    ) -> Result<CartFate, Problem> {
        let Some(handed) = &session.handed else {
            return Ok(CartFate::Open);
        };
        let path = paths::CART_FATE.replace("{id}", &handed.cart.to_string());
        let headers = HeaderMap::new();
        let outcome = self.ask_for(context, (Method::GET, &path), &headers, Bytes::new());
        Ok(session.own_fate(outcome.await?))
    }
}

fn json(body: &impl Serialize) -> Bytes {
    serde_json::to_vec(body).unwrap_or_default().into()
}

/// The place of one session. `orders` sees an ordinary guest, so the session survives what a cart
/// survives.
pub struct Drafts<'a> {
    shop: &'a Storefront,
    context: &'a CallContext,
    headers: HeaderMap,
    /// The version that the last read has found.
    version: i64,
}

impl<'a> Drafts<'a> {
    /// Wrong codes count for the session, and for `client`.
    pub fn of(
        shop: &'a Storefront,
        context: &'a CallContext,
        id: &SessionId,
        client: Option<HeaderValue>,
    ) -> Result<Self, Problem> {
        let token = shop.sessions.token_of_guest(id.guest, &id.home);
        let token = token.and_then(|token| HeaderValue::try_from(format!("Bearer {token}")).ok());
        let token = token.ok_or_else(|| Problem::new(ProblemType::Internal))?;
        let mut headers = HeaderMap::from_iter([(header::AUTHORIZATION, token)]);
        if let Some(client) = client {
            headers.insert(orders_api::CLIENT_HEADER, client);
        }
        Ok(Self {
            shop,
            context,
            headers,
            version: 0,
        })
    }

    pub async fn read(&mut self) -> Result<Option<Session>, Problem> {
        self.read_at(paths::DRAFT).await
    }

    /// For a request that creates a session. It finds one if it is a repetition.
    pub async fn read_new(&mut self) -> Result<Option<Session>, Problem> {
        self.read_at(paths::NEW_DRAFT).await
    }

    async fn read_at(&mut self, path: &str) -> Result<Option<Session>, Problem> {
        let target = (Method::GET, path);
        let draft = self
            .shop
            .ask_for(self.context, target, &self.headers, Bytes::new());
        let draft: Draft = draft.await?;
        self.version = draft.version;
        serde_json::from_value(draft.content).map_err(|_| Problem::new(ProblemType::BadGateway))
    }

    /// Returns `false` if another request has changed the session since it was read.
    pub async fn save(&self, session: &Session) -> Result<bool, Problem> {
        let draft = Draft {
            version: self.version,
            content: serde_json::to_value(session).unwrap_or_default(),
        };
        let target = (Method::PUT, paths::DRAFT);
        let headers = json_headers(&self.headers);
        let answer = self
            .shop
            .ask_orders(self.context, target, &headers, json(&draft));
        let answer = answer.await?;
        if answer.status == StatusCode::PRECONDITION_FAILED {
            return Ok(false);
        }
        answer.read::<Draft>().map(|_| true)
    }

    /// Looks at a code, unless too many were wrong.
    pub async fn check_code(&self, code: &str) -> Result<CodeState, Problem> {
        let code = code.to_owned();
        let target = (Method::POST, paths::CHECK_CODE);
        let body = json(&CouponRequest { code });
        let known = self.shop.ask_for(self.context, target, &self.headers, body);
        match known.await {
            Ok(CouponRequest { code }) => Ok(CodeState::Known(code)),
            Err(problem) => match problem.kind() {
                Some(ProblemType::CouponRefused) => Ok(CodeState::Unknown),
                Some(ProblemType::TooManyRequests) => Ok(CodeState::Unchecked),
                _ => Err(problem),
            },
        }
    }
}
