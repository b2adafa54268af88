//! Checks responses against the committed OpenAPI documents.
//!
//! Each test is a process without optimization. So it reads a document, and compiles a schema, only
//! when a response needs it.

use std::{
    collections::BTreeMap,
    fs,
    sync::{
        Arc, Mutex, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use jsonschema::Validator;
use reqwest::{Method, header::HeaderMap};
use serde::Deserialize;
use serde_json::{Map, Value, json, value::RawValue};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// By the beginning of their paths, the small ones first.
const FILES: [(&str, &str); 10] = [
    ("/admin/v1/", "notifications/openapi-admin.json"),
    ("/admin/v1/", "accounts/openapi-admin.json"),
    ("/admin/v1/", "catalog/openapi-admin.json"),
    ("/admin/v1/", "orders/openapi-admin.json"),
    ("/v1/", "notifications/openapi.json"),
    ("/v1/", "accounts/openapi.json"),
    ("/v1/", "catalog/openapi.json"),
    ("/v1/", "orders/openapi.json"),
    ("/v1/", "inventory-raft/openapi.json"),
    ("/v1/", "storefront-edge/openapi.json"),
];

/// Headers of a successful response that a client must know of.
const DECLARED_HEADERS: [&str; 2] = ["ETag", "Session-Token"];

static DOCUMENTS: [OnceLock<Document>; FILES.len()] = [const { OnceLock::new() }; FILES.len()];

static IS_SKIPPED: AtomicBool = AtomicBool::new(false);

/// Stops the check in this process. Call it when you start a mock whose responses a real gateway
/// passes on.
pub fn skip_contract_checks() {
    IS_SKIPPED.store(true, Ordering::Relaxed);
}

/// A request, and the response to it.
pub(crate) struct Exchange<'a> {
    pub(crate) method: &'a Method,
    pub(crate) path: &'a str,
    pub(crate) status: u16,
    pub(crate) headers: &'a HeaderMap,
    pub(crate) body: &'a [u8],
}

impl Exchange<'_> {
    /// Says why the response fits no document that has its route. Some routes are in several, and the
    /// client does not know which kind of server it calls.
    pub(crate) fn mismatch(&self) -> Option<String> {
        // Mocks and the error pages of proxies have no request id.
        if IS_SKIPPED.load(Ordering::Relaxed) || !self.headers.contains_key("x-request-id") {
            return None;
        }
        let mut last = None;
        for ((prefix, file), document) in FILES.iter().zip(&DOCUMENTS) {
            if !self.path.starts_with(prefix) {
                continue;
            }
            let document = document.get_or_init(|| Document::read(file));
            let Some((route, operation)) = document.operation(self.method, self.path) else {
                continue;
            };
            let reason = self.check(document, &operation).err()?;
            let Self { method, status, .. } = self;
            last = Some(format!("{method} {route} {status} in {file}: {reason}"));
        }
        last
    }

    fn check(&self, document: &Document, operation: &Value) -> Result<(), String> {
        let Some(response) = operation["responses"].get(self.status.to_string()) else {
            return match self.is_of_another_server() {
                true => Ok(()),
                false => Err("the status is not declared".to_owned()),
            };
        };
        for name in DECLARED_HEADERS {
            let is_sent = self.status < 300 && self.headers.contains_key(name);
            if is_sent && response["headers"].get(name).is_none() {
                return Err(format!("the header {name} is not declared"));
            }
        }
        let content = response["content"].as_object();
        if content.is_none_or(Map::is_empty) && self.body.is_empty() {
            return Ok(());
        }
        let media_type = self.media_type();
        let Some(content) = response["content"].get(media_type) else {
            return Err(format!("the media type {media_type:?} is not declared"));
        };
        let is_json = media_type.ends_with("/json") || media_type.ends_with("+json");
        if !is_json || self.headers.contains_key("content-encoding") {
            return Ok(());
        }
        let body: Value = serde_json::from_slice(self.body).map_err(|error| error.to_string())?;
        let validator = document.validator(&content["schema"]);
        if validator.is_valid(&body) {
            return Ok(());
        }
        let errors = validator.iter_errors(&body);
        let errors = errors.map(|error| format!("at {}: {error}", error.instance_path()));
        Err(errors.collect::<Vec<_>>().join("; "))
    }

    fn media_type(&self) -> &str {
        let header = self.headers.get("content-type");
        let header = header.map_or("", |value| value.to_str().unwrap());
        header.split(';').next().unwrap().trim()
    }

    /// The server lacks the route, or sends all requests to HTTPS.
    fn is_of_another_server(&self) -> bool {
        let problem: Value = serde_json::from_slice(self.body).unwrap_or_default();
        matches!(self.status, 301 | 308 | 404 | 405) && problem["detail"].is_null()
    }
}

type Unparsed = BTreeMap<String, Box<RawValue>>;

#[derive(Deserialize)]
struct Document {
    paths: BTreeMap<String, Unparsed>,
    components: Components,
    /// By the text of their schema.
    #[serde(skip)]
    validators: Mutex<BTreeMap<String, Arc<Validator>>>,
}

#[derive(Deserialize)]
struct Components {
    schemas: Unparsed,
}

impl Document {
    fn read(file: &str) -> Self {
        let text = fs::read_to_string(format!("{REPOSITORY}/{file}")).unwrap();
        serde_json::from_str(&text).unwrap()
    }

    /// As in the router, a literal segment comes before a parameter.
    fn operation(&self, method: &Method, path: &str) -> Option<(&str, Value)> {
        let routes = self.paths.iter().filter(|(route, _)| fits(route, path));
        let (route, methods) = routes.min_by_key(|(route, _)| route.matches('{').count())?;
        let operation = methods.get(&method.as_str().to_lowercase())?;
        let operation = serde_json::from_str(operation.get()).unwrap();
        Some((route.as_str(), operation))
    }

    fn validator(&self, schema: &Value) -> Arc<Validator> {
        let mut validators = self.validators.lock().unwrap();
        let validator = validators.entry(schema.to_string());
        Arc::clone(validator.or_insert_with(|| Arc::new(self.compile(schema.clone()))))
    }

    fn compile(&self, mut schema: Value) -> Validator {
        let mut needed = Vec::new();
        close(&mut schema, &mut needed);
        let mut schemas = Map::new();
        while let Some(name) = needed.pop() {
            if schemas.contains_key(&name) {
                continue;
            }
            let mut component = serde_json::from_str(self.components.schemas[&name].get()).unwrap();
            close(&mut component, &mut needed);
            schemas.insert(name, component);
        }
        let whole = json!({"allOf": [schema], "components": {"schemas": schemas}});
        // The documents need nothing of later drafts, whose meta-schemas take much longer to compile.
        jsonschema::draft7::new(&whole).unwrap()
    }
}

fn fits(route: &str, path: &str) -> bool {
    let mut segments = path.split('/').skip(1);
    let is_next = |expected: &str| {
        let segment = segments.next().filter(|segment| !segment.is_empty());
        segment.is_some_and(|segment| segment == expected || expected.starts_with('{'))
    };
    route.split('/').skip(1).all(is_next) && segments.next().is_none()
}

/// Makes a schema deny undeclared fields, and collects the names that it refers to.
fn close(schema: &mut Value, needed: &mut Vec<String>) {
    let Some(keywords) = schema.as_object_mut() else {
        return;
    };
    if keywords.contains_key("properties") {
        let others = keywords.entry("additionalProperties");
        others.or_insert(Value::Bool(false));
    }
    for (keyword, value) in keywords {
        match (keyword.as_str(), value) {
            ("$ref", Value::String(target)) => {
                needed.push(target.rsplit('/').next().unwrap().to_owned());
            }
            ("properties", Value::Object(fields)) => {
                fields.values_mut().for_each(|field| close(field, needed));
            }
            (_, Value::Array(parts)) => parts.iter_mut().for_each(|part| close(part, needed)),
            (_, inner) => close(inner, needed),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader, Write},
        net::TcpListener,
    };

    use crate::Client;

    use super::*;

    fn mismatch(status: u16, header: (&'static str, &str), body: &Value) -> Option<String> {
        let mut headers = HeaderMap::new();
        headers.insert("x-request-id", "1".parse().unwrap());
        headers.insert("content-type", "application/json".parse().unwrap());
        headers.insert(header.0, header.1.parse().unwrap());
        let exchange = Exchange {
            method: &Method::GET,
            path: "/admin/v1/gift-card-totals",
            status,
            headers: &headers,
            body: &serde_json::to_vec(body).unwrap(),
        };
        exchange.mismatch()
    }

    #[test]
    fn each_kind_of_fault_is_found() {
        let totals = |money: Value| json!({"balances": [money], "is_complete": true});
        let right = totals(json!({"amount": 1, "currency": "EUR"}));
        let plain = ("age", "0");
        assert_eq!(mismatch(200, plain, &right), None);
        let wrong_type = totals(json!({"amount": "1", "currency": "EUR"}));
        let missing = json!({"balances": []});
        let undeclared = json!({"balances": [], "is_complete": true, "cards": 1});
        for (status, header, body, reason) in [
            (200, plain, &wrong_type, "at /balances/0/amount"),
            (200, plain, &missing, "is_complete"),
            (200, plain, &undeclared, "'cards' was unexpected"),
            (201, plain, &right, "the status is not declared"),
            (200, ("etag", "\"1\""), &right, "ETag is not declared"),
            (503, plain, &right, "\"application/json\" is not declared"),
        ] {
            let found = mismatch(status, header, body).unwrap_or_default();
            assert!(found.contains(reason), "{reason}: {found}");
        }
    }

    #[tokio::test]
    #[should_panic(expected = "GET /admin/v1/webhooks/{id} 200")]
    async fn the_client_fails_a_test_whose_response_does_not_fit() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let client = Client::new(listener.local_addr().unwrap());
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let head = BufReader::new(&stream).lines().map(Result::unwrap);
            head.take_while(|line| !line.is_empty()).for_each(drop);
            let response = "HTTP/1.1 200 OK\r\nx-request-id: 1\r\ncontent-type: application/json\r\n\
                            content-length: 2\r\n\r\n{}";
            stream.write_all(response.as_bytes()).unwrap();
        });
        client.get("/admin/v1/webhooks/7").await;
    }
}
