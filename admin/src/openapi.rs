//! Finds the schema of an admin API response in the services' OpenAPI documents.

use std::sync::LazyLock;

use http::Method;
use serde_json::Value;

pub(crate) const ACCOUNTS: &str = include_str!("../../accounts/openapi-admin.json");
pub(crate) const CATALOG: &str = include_str!("../../catalog/openapi-admin.json");
pub(crate) const NOTIFICATIONS: &str = include_str!("../../notifications/openapi-admin.json");
pub(crate) const ORDERS: &str = include_str!("../../orders/openapi-admin.json");

pub(crate) static DOCUMENTS: LazyLock<[Value; 4]> =
    LazyLock::new(|| [ORDERS, CATALOG, ACCOUNTS, NOTIFICATIONS].map(parse));

fn parse(document: &str) -> Value {
    // Unlike the generic `from_str`, this runs in `serde_json`, which debug builds optimize.
    document.parse().unwrap_or_default()
}

pub(crate) fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// A place in a document, such as an operation or a schema.
#[derive(Clone, Copy)]
pub(crate) struct Node {
    pub(crate) document: &'static Value,
    pub(crate) json: &'static Value,
}

fn matches(route: &str, path: &str) -> bool {
    let mut segments = path.split('/');
    let fits = |expected: &str| {
        segments
            .next()
            .is_some_and(|segment| segment == expected || expected.starts_with('{'))
    };
    route.split('/').all(fits) && segments.next().is_none()
}

/// Finds the operation for a path below `/admin/v1/`.
pub(crate) fn operation(method: &Method, path: &str) -> Option<Node> {
    let path = path.split('?').next()?;
    let routes = DOCUMENTS.iter().flat_map(|document| {
        entries(&document["paths"]).map(move |(route, json)| (route, Node { document, json }))
    });
    let (_, methods) = routes
        .filter(|(route, _)| matches(route.trim_start_matches("/admin/v1/"), path))
        .min_by_key(|(route, _)| route.matches('{').count())?;
    methods.get(&method.as_str().to_lowercase())
}

impl Node {
    pub(crate) fn get(self, key: &str) -> Option<Self> {
        self.json.get(key).map(|json| Self { json, ..self })
    }

    /// The schema of an operation's JSON response.
    pub(crate) fn response(self, status: &str) -> Option<Self> {
        ["responses", status, "content", "application/json", "schema"]
            .into_iter()
            .try_fold(self, Self::get)
    }

    /// The target of a schema's `$ref`.
    pub(crate) fn referenced(self) -> Option<Self> {
        let name = self.json["$ref"].as_str()?.rsplit('/').next()?;
        let json = self.document["components"]["schemas"].get(name)?;
        Some(Self { json, ..self })
    }

    pub(crate) fn list(self, key: &str) -> impl Iterator<Item = Self> + use<> {
        let items = self.json[key].as_array().into_iter().flatten();
        items.map(move |json| Self { json, ..self })
    }

    /// A schema and all schemas that it is composed of.
    pub(crate) fn flatten(self) -> Vec<Self> {
        let inner = self
            .list("allOf")
            .chain(self.list("oneOf"))
            .chain(self.referenced());
        inner.flat_map(Self::flatten).chain([self]).collect()
    }

    /// The schema of a property, or of the values of a map.
    pub(crate) fn field(self, name: &str) -> Option<Self> {
        let property = self.get("properties").and_then(|all| all.get(name));
        property.or_else(|| {
            self.get("additionalProperties")
                .filter(|values| values.json.is_object())
        })
    }
}
