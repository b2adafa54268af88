//! What all routes do alike: idempotency keys, versions, write-back and paging
//! (docs/develop/api-conventions.md).
//!
//! [`DocumentConventions`] decides from the OpenAPI document what an operation needs, and declares
//! it there. The layer of [`Conventions`] reads the same document, so no handler knows of either.

mod body;
mod claims;
mod document;
mod etag;
mod idempotency;
mod messages;
mod paging;
mod schema;
mod write_back;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    Router,
    extract::{MatchedPath, Request, State},
    middleware::{self, Next},
    response::{IntoResponse, Response},
};
use futures_util::FutureExt;
use http::Method;
use serde_json::Value;
use storefront_token::Verifier;
use utoipa::openapi::OpenApi;

use self::{document::Convention, idempotency::Replays, write_back::WriteBack};
pub use self::{document::DocumentConventions, idempotency::key_hash};
use crate::{ProblemResponse, database::Pool};

/// The settings of the layer.
#[derive(Clone)]
pub struct Conventions {
    replays: Replays,
    live_fields: &'static [&'static str],
}

impl Conventions {
    /// The database needs the table `idempotent_request`.
    pub fn new(pool: Pool, verifier: Verifier) -> Self {
        let replays = Replays {
            pool,
            verifier,
            secret: [0; 32],
        };
        Self {
            replays,
            live_fields: &[],
        }
    }

    /// Stored responses then need this secret too, so a copy of the database and a guessed
    /// idempotency key do not open them. All instances must have the same one.
    #[must_use]
    pub fn with_secret(mut self, secret: [u8; 32]) -> Self {
        self.replays.secret = secret;
        self
    }

    /// Names read-only fields that can differ between two reads of one version, such as counters.
    /// A write-back can have any value in them.
    #[must_use]
    pub fn with_live_fields(mut self, names: &'static [&'static str]) -> Self {
        self.live_fields = names;
        self
    }

    /// Adds the layer to the routes of a document that [`DocumentConventions`] has modified. Add
    /// [`crate::require_permission`] afterwards, so that it runs first.
    pub fn apply(self, routes: Router, document: &OpenApi) -> Router {
        let document = serde_json::to_value(document).unwrap_or_default();
        let mut rules: BTreeMap<String, Vec<Rule>> = BTreeMap::new();
        for (path, item) in schema::members(&document["paths"]) {
            for (method, operation) in schema::members(item) {
                let rule = Rule::of(&document, path, method, operation);
                rules.entry(path.clone()).or_default().extend(rule);
            }
        }
        let layer = Arc::new(Layer {
            settings: self,
            rules,
            routes: routes.clone(),
        });
        routes.route_layer(middleware::from_fn_with_state(layer, follow))
    }
}

/// What the layer does for one operation.
struct Rule {
    method: Method,
    conventions: Vec<Convention>,
    has_body: bool,
    write_back: Option<WriteBack>,
}

impl Rule {
    fn of(document: &Value, path: &str, method: &str, operation: &Value) -> Option<Self> {
        let rule = Self {
            method: method.to_ascii_uppercase().parse().ok()?,
            conventions: Convention::declared_by(operation).unwrap_or_default(),
            has_body: operation.get("requestBody").is_some(),
            write_back: WriteBack::of(document, path, method),
        };
        (!rule.conventions.is_empty() || rule.write_back.is_some()).then_some(rule)
    }
}

struct Layer {
    settings: Conventions,
    /// By path.
    rules: BTreeMap<String, Vec<Rule>>,
    /// Without the layer. A write-back reads its object from them.
    routes: Router,
}

impl Layer {
    fn rule_of(&self, request: &Request) -> Option<&Rule> {
        let path = request.extensions().get::<MatchedPath>()?;
        let mut rules = self.rules.get(path.as_str())?.iter();
        rules.find(|rule| rule.method == *request.method())
    }

    async fn run(
        &self,
        rule: &Rule,
        request: Request,
        next: Next,
    ) -> Result<Response, ProblemResponse> {
        let response = if rule.conventions.contains(&Convention::Idempotency) {
            let replays = &self.settings.replays;
            let is_resumable = rule.conventions.contains(&Convention::Resumable);
            replays
                .run(rule.has_body, is_resumable, request, next)
                .await?
        } else if rule.conventions.contains(&Convention::Paging) {
            paging::run(request, next).await?
        } else if let Some(write_back) = &rule.write_back {
            let live_fields = self.settings.live_fields;
            write_back
                .run(&self.routes, live_fields, request, next)
                .await?
        } else {
            next.run(request).await
        };
        if rule.conventions.contains(&Convention::Version) {
            return etag::complete(response).await;
        }
        Ok(response)
    }
}

async fn follow(State(layer): State<Arc<Layer>>, request: Request, next: Next) -> Response {
    let Some(rule) = layer.rule_of(&request) else {
        return next.run(request).await;
    };
    // The box keeps this state out of the requests of other routes.
    layer.run(rule, request, next).boxed().await.into_response()
}
