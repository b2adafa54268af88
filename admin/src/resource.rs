//! A successful response of an admin API.

use http::Method;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use storefront_service::ProblemResponse;
use storefront_types::{Page, ProblemType};

use crate::{
    forward::{Answer, HAS_SELLERS},
    openapi::{self, Node},
    strict,
};

/// Rust code reads it as a type of the service's API crate, and templates read it through its schema.
#[derive(Default)]
pub(crate) struct Resource {
    json: Json,
    schema: Option<Node>,
    /// Only the shop's profile has this header.
    pub(crate) has_sellers: bool,
}

impl Resource {
    pub(crate) fn new(method: &Method, path: &str, answer: &Answer) -> Self {
        let mut json = serde_json::from_slice(&answer.body).unwrap_or_default();
        // Some objects have their version only in the `ETag`, and a form needs it.
        let etag = answer.headers.get(http::header::ETAG);
        let version =
            etag.and_then(|etag| etag.to_str().ok()?.trim_matches('"').parse::<i64>().ok());
        if let (Json::Object(fields), Some(version)) = (&mut json, version) {
            fields.insert("version".to_owned(), version.into());
        }
        Self {
            json,
            schema: openapi::operation(method, path)
                .and_then(|operation| operation.response(answer.status.as_str())),
            has_sellers: answer.headers.contains_key(HAS_SELLERS),
        }
    }

    /// A value that the dashboard has assembled in the shape of the response to `GET path`.
    pub(crate) fn like(path: &str, json: Json) -> Self {
        Self {
            json,
            schema: openapi::operation(&Method::GET, path)
                .and_then(|operation| operation.response("200")),
            has_sellers: false,
        }
    }

    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Result<T, ProblemResponse> {
        T::deserialize(&self.json).map_err(|error| {
            let expected = std::any::type_name::<T>();
            tracing::error!(%error, expected, "a response does not match its type");
            ProblemType::BadGateway.into()
        })
    }

    /// The items of a paginated list.
    pub(crate) fn items(&self) -> Result<Vec<Self>, ProblemResponse> {
        let mut schemas = self.schema.into_iter().flat_map(Node::flatten);
        let schema = schemas.find_map(|page| page.field("items")?.get("items"));
        let items = self.parse::<Page<Json>>()?.items.into_iter();
        Ok(items
            .map(|json| Self {
                json,
                schema,
                has_sellers: false,
            })
            .collect())
    }

    pub(crate) fn to_value(&self) -> minijinja::Value {
        strict::response(&self.json, self.schema)
    }
}
