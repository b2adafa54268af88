//! All routes follow docs/develop/api-conventions.md. The OpenAPI documents name the routes.

use std::{collections::BTreeMap, fs, net::TcpListener, path::Path};

use deploy_api::ProcessKind;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Reply, Staff};
use uuid::Uuid;

use crate::{
    running::{Running, lamps, new_tag},
    shop::Api,
    staff::api_key,
};

const DOCUMENTS: [&str; 5] = [
    "accounts/openapi-admin.json",
    "catalog/openapi-admin.json",
    "notifications/openapi-admin.json",
    "orders/openapi-admin.json",
    "storefront-edge/openapi.json",
];

/// The `POST` routes without a key and without `If-Match`, by a part of their paths.
const WITHOUT_KEY: [(&str, &str); 4] = [
    (
        "it only reads",
        "/preview /admin/v1/quotes /products/names /checkout/quote /orders/find",
    ),
    (
        "it begins or ends a session",
        "/sign-in/ /sign-out /admin/v1/token /passkeys/start /users/register",
    ),
    (
        "a repetition sets the same state",
        "/cart/update /cart/remove /cart/coupons /v1/orders/{id}/cancel /v1/orders/{id}/push",
    ),
    (
        "it counts once for each person",
        "/helpful /report /stock-alerts",
    ),
];

/// A tree, a document that `PUT` replaces, the lines of one order, and reports.
const WHOLE_LISTS: [&str; 6] = [
    "/v1/categories",
    "/v1/me/addresses",
    "/admin/v1/orders/{id}/places",
    "/admin/v1/sales",
    "/admin/v1/sales/countries",
    "/admin/v1/sales/products",
];

struct Operation {
    method: Method,
    path: String,
    described: Value,
    /// The top-level fields of a successful response, or `items` for an array.
    fields: Vec<String>,
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn fields(document: &Value, schema: &Value) -> Vec<String> {
    if let Some(target) = schema["$ref"].as_str() {
        return fields(document, document.pointer(&target[1..]).unwrap());
    }
    let own = members(&schema["properties"]).map(|(name, _)| name.clone());
    let parts = items(&schema["allOf"]).iter();
    own.chain(parts.flat_map(|part| fields(document, part)))
        .chain(schema.get("items").map(|_| "items".to_owned()))
        .collect()
}

fn operations() -> Vec<Operation> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut all = Vec::new();
    for file in DOCUMENTS {
        let document: Value = serde_json::from_slice(&fs::read(root.join(file)).unwrap()).unwrap();
        for (path, methods) in members(&document["paths"]) {
            for (method, described) in members(methods) {
                let body = &success(described)["content"]["application/json"];
                all.push(Operation {
                    method: method.to_uppercase().parse().unwrap(),
                    path: path.clone(),
                    described: described.clone(),
                    fields: fields(&document, &body["schema"]),
                });
            }
        }
    }
    all
}

fn success(operation: &Value) -> &Value {
    let responses = &operation["responses"];
    responses.get("200").unwrap_or(&responses["201"])
}

impl Operation {
    fn takes(&self, name: &str) -> bool {
        let mut parameters = items(&self.described["parameters"]).iter();
        parameters.any(|parameter| parameter["name"] == name)
    }

    fn returns(&self, field: &str) -> bool {
        self.fields.iter().any(|name| name == field)
    }

    fn is_list(&self) -> bool {
        self.method == Method::GET && self.returns("items") && !WHOLE_LISTS.contains(&&*self.path)
    }

    fn is_write(&self) -> bool {
        [Method::PATCH, Method::PUT].contains(&self.method)
    }

    /// The layer stores its responses.
    fn is_replayed(&self) -> bool {
        items(&self.described["x-conventions"]).contains(&json!("idempotency"))
    }

    /// The path below `/admin/v1/`.
    fn of_staff(&self) -> Option<&str> {
        self.path.strip_prefix("/admin/v1/")
    }
}

fn undeclared(operations: &[Operation]) -> Vec<String> {
    let mut faults = Vec::new();
    for operation in operations {
        let Operation { method, path, .. } = operation;
        let mut require = |is_kept: bool, what: &str| {
            if !is_kept {
                faults.push(format!("{method} {path} lacks {what}"));
            }
        };
        if *method == Method::POST {
            let mut exempt = WITHOUT_KEY.iter().flat_map(|(_, paths)| paths.split(' '));
            let is_safe = operation.takes("If-Match") || exempt.any(|part| path.contains(part));
            require(is_safe || operation.takes("Idempotency-Key"), "a key");
        }
        if operation.is_list() {
            require(operation.takes("limit"), "limit");
            require(operation.takes("cursor"), "cursor");
            require(operation.returns("next_cursor"), "next_cursor");
        }
        if operation.returns("version") {
            let headers = &success(&operation.described)["headers"];
            require(headers.get("ETag").is_some(), "ETag");
        }
        let is_versioned = operations
            .iter()
            .any(|other| other.path == *path && other.is_write() && other.takes("If-Match"));
        if is_versioned && !operation.fields.is_empty() {
            require(operation.returns("version"), "version");
        }
    }
    faults
}

/// A program with an API key, which calls the dashboard's gateway.
struct Program {
    staff: Staff,
    /// The id of an object, by the path of its list.
    ids: BTreeMap<String, String>,
    faults: Vec<String>,
}

impl Program {
    fn check(&mut self, is_right: bool, what: &str, reply: &Reply) {
        if !is_right {
            self.faults.push(format!("{what}: {reply}"));
        }
    }

    fn check_field_error(&mut self, name: &str, reply: &Reply) {
        let param = &reply.json()["invalid_params"][0];
        let is_named = reply.status == 400 && param["name"] == name && param["code"].is_string();
        self.check(is_named, &format!("an error of {name}"), reply);
    }

    /// `None` if the path needs an object that this program lacks.
    fn target(&self, path: &str) -> Option<String> {
        let Some((list, rest)) = path.split_once("/{") else {
            return Some(path.to_owned());
        };
        let (_, rest) = rest.split_once('}')?;
        let id = self.ids.get(list).filter(|_| !rest.contains('{'))?;
        Some(format!("{list}/{id}{rest}"))
    }

    /// Sends a request twice at once, and then another one with the same key.
    async fn create(&mut self, path: &str, body: &Value) {
        let key = Uuid::new_v4();
        let send = |body: &Value| self.staff.post(path, body).key(key).into_future();
        let (first, second) = tokio::join!(send(body), send(body));
        let other = send(&json!({})).await;
        self.check(first.is_success(), "a new object", &first);
        if !first.is_success() {
            return;
        }
        self.check(second.parts() == first.parts(), "a repetition", &second);
        self.check(other.status == 422, "a reused key", &other);
        let created = first.json();
        let objects = [&created, &created["key"], &created["colleague"]];
        let id = objects.iter().find_map(|object| object["id"].as_str());
        let id = id.or(created["name"].as_str()).unwrap();
        self.ids.insert(path.to_owned(), id.to_owned());
    }

    async fn page(&mut self, path: &str) {
        let filter = match path {
            "bookings" => format!("order={}&", self.ids["orders"]),
            "payments" => "state=failed&".to_owned(),
            "views" => "page=orders&".to_owned(),
            _ => String::new(),
        };
        let wrong = self.staff.get(&format!("{path}?{filter}limit=x")).await;
        self.check_field_error("limit", &wrong);
        let target = format!("{path}?{filter}limit=1");
        let first = self.staff.get(&target).await;
        let page = first.json();
        let is_page = items(&page["items"]).len() <= 1 && page.get("next_cursor").is_some();
        self.check(is_page, "a page", &first);
        if let Some(cursor) = page["next_cursor"].as_str() {
            let cursor = String::from_iter(cursor.bytes().map(|byte| format!("%{byte:02X}")));
            let second = self.staff.get(&format!("{target}&cursor={cursor}")).await;
            let next = second.json();
            let is_other = items(&next["items"]).is_empty() || next["items"] != page["items"];
            self.check(second.status == 200 && is_other, "the next page", &second);
        }
    }

    /// Jobs change a new order and a new gift card. Like any client, this then reads them again.
    async fn write_back(&mut self, operation: &Operation, path: &str, has_get: bool) {
        const MAX_CHANGES: usize = 5;
        let known = self.faults.len();
        for _ in 0..MAX_CHANGES {
            self.faults.truncate(known);
            self.try_write_back(operation, path, has_get).await;
            let is_overtaken =
                |fault: &String| fault.contains("version-conflict") || fault.contains("read_only");
            if !self.faults[known..].iter().any(is_overtaken) {
                return;
            }
        }
    }

    async fn try_write_back(&mut self, operation: &Operation, path: &str, has_get: bool) {
        let (list, id) = path.rsplit_once('/').unwrap_or_default();
        let read = self.staff.get(if has_get { path } else { list }).await;
        let mut object = read.clone().expect(200).json();
        let mut version = object["version"].clone();
        if !has_get {
            let mut listed = items(&object["items"]).iter();
            let found = listed.find(|item| item["id"] == id || item["name"] == id);
            object = found.unwrap().clone();
            version = object.get("version").cloned().unwrap_or(version);
        } else if operation.takes("If-Match") {
            let is_tagged = read.header("etag") == format!("\"{version}\"");
            self.check(is_tagged, "ETag and version", &read);
        }
        let staff = self.staff.clone();
        let write = |body: &Value| {
            let request = staff.request(operation.method.clone(), path).json(body);
            match version.as_i64() {
                Some(version) => request.if_match(version),
                None => request,
            }
        };
        for name in ["id", "no_such_field"] {
            let mut changed = object.clone();
            changed[name] = json!("other");
            self.check_field_error(name, &write(&changed).await);
        }
        let written = write(&object).await;
        self.check(written.is_success(), "a write-back", &written);
    }

    async fn delete(&mut self, path: &str) {
        let (list, id) = path.rsplit_once('/').unwrap();
        let version = match list {
            "roles" => {
                let roles = self.staff.read(list).await;
                let mut roles = items(&roles["items"]).iter();
                roles.find(|role| role["name"] == id).unwrap()["version"].as_i64()
            }
            "api-keys" | "staff" => None,
            _ => self.staff.read(path).await["version"].as_i64(),
        };
        let delete = self.staff.delete(path);
        let delete = delete.if_match(version.unwrap_or_default());
        let deleted = delete.await;
        self.check(deleted.is_success(), "a deletion", &deleted);
    }
}

/// A body that creates an object, which changes nothing for other tests.
fn new_object(path: &str, tag: &str, receiver: &TcpListener) -> Value {
    let name = format!("own-{tag}");
    let email = format!("{name}@example.org");
    match path {
        "api-keys" => json!({"name": name, "permissions": ["stock"], "days": 1}),
        "categories" => json!({"path": name}),
        "collections" => json!({"title": {"en": name}}),
        "discounts" => json!({"code": name, "effect": {"kind": "order", "off": {"ppm": 1}}}),
        "drafts" => {
            let address = json!({"name": name, "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
            json!({"delivery_address": address, "lines": [{"sku": format!("CALM-{tag}"), "quantity": 1}]})
        }
        "markets" => {
            json!({"countries": ["IS"], "default_country": "IS", "language": "en", "tax_included": true})
        }
        "products" => {
            let price = json!({"amount": 500, "currency": "USD"});
            json!({"title": name, "variants": {tag: {"price": price}}})
        }
        "redirects" => json!({"from": format!("/{name}"), "to": "/products"}),
        "roles" => json!({"name": name, "permissions": ["stock"]}),
        "sellers" => {
            json!({"id": name, "details": {"name": name, "email": email, "country": "DE"}})
        }
        "shipping" => json!({"id": name, "currency": "USD", "rates": [{"price": 1}]}),
        "staff" => json!({"name": name, "email": email, "role": name}),
        "taxes" => json!({"country": "IS", "rates": {"standard": 240_000}}),
        "webhooks" => {
            let url = format!("http://{}/", receiver.local_addr().unwrap());
            json!({"url": url, "is_paused": true})
        }
        path => panic!("add a body for {path}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_route_follows_the_conventions() {
    let operations = operations();
    let running = Running::exclusive().await;
    let tag = new_tag();
    let sku = format!("CALM-{tag}");
    running.sell(&lamps(&tag)).await;

    // The edge forwards the key.
    let shopper = Api::new(&running).register().await;
    for _ in 0..2 {
        let cart = shopper.add(&sku, 1).key(&tag).await.expect(200).json();
        assert_eq!(cart["lines"][0]["quantity"], 1);
    }
    let (_, order) = shopper.check_out().await;

    let staff = Staff::new(running.address(ProcessKind::Admin), api_key(&running).await);
    let balance = json!({"balance": {"amount": 100, "currency": "USD"}});
    let card = staff.command("gift-cards", &balance).await;
    staff.command("gift-cards", &balance).await;
    let delivery =
        json!({"sku": sku, "location": "eu-1", "quantity": 1, "expected_on": "2099-01-01"});
    let delivery = staff.command("deliveries", delivery).await;
    let ids = [
        ("deliveries", delivery["id"].as_str().unwrap()),
        ("gift-cards", card["id"].as_str().unwrap()),
        ("orders", order["id"].as_str().unwrap()),
        ("stock", sku.as_str()),
        ("synonyms", "is"),
    ];
    let mut program = Program {
        staff,
        ids: ids
            .map(|(list, id)| (list.to_owned(), id.to_owned()))
            .into(),
        faults: undeclared(&operations),
    };
    let of_staff = operations
        .iter()
        .filter_map(|one| Some((one, one.of_staff()?)));
    let of_staff = Vec::from_iter(of_staff);
    let has = |method: Method, path: &str| {
        let mut all = of_staff.iter();
        all.any(|(other, known)| other.method == method && *known == path)
    };

    let receiver = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut created = Vec::new();
    for &(operation, path) in of_staff.iter().filter(|(one, _)| one.is_replayed()) {
        // An API key has no saved views.
        let creates = operation.described["responses"].get("201").is_some() || path == "roles";
        if creates && !path.contains('/') && path != "views" {
            program
                .create(path, &new_object(path, &tag, &receiver))
                .await;
            created.push(path);
        }
    }
    for &(operation, path) in &of_staff {
        let Some(target) = program.target(path) else {
            continue;
        };
        if operation.is_list() {
            program.page(&target).await;
        }
        // An order limit is written to the path of its list.
        let has_get = has(Method::GET, path);
        let is_readable = (has_get && path != "order-limits") || path.ends_with('}');
        if operation.is_write() && is_readable {
            program.write_back(operation, &target, has_get).await;
        }
    }

    let delivery = format!("deliveries/{}", program.ids["deliveries"]);
    let version = program.staff.read(&delivery).await["version"].clone();
    let cancel = program.staff.post(&format!("{delivery}/cancel"), json!({}));
    cancel.if_match(version).await.expect(200);
    created.retain(|list| program.ids.contains_key(*list));
    for list in created.iter().rev() {
        if !["categories", "sellers"].contains(list) {
            let path = format!("{list}/{}", program.ids[*list]);
            program.delete(&path).await;
        }
    }
    assert!(program.faults.is_empty(), "{}", program.faults.join("\n"));
    assert!(created.len() >= 12, "{created:?}");
}
