//! Staff change markets, taxes, shipping and discounts.

use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use test_support::ServiceProcess;

use super::running::{Running, TOKEN, eventually};

struct Staff<'r> {
    running: &'r Running,
    orders: ServiceProcess,
}

impl<'r> Staff<'r> {
    async fn start(running: &'r Running) -> Self {
        Self {
            running,
            orders: running.orders(None, &[]).await,
        }
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        version: Option<&Value>,
        body: Option<&Value>,
    ) -> Response {
        let mut request = self
            .running
            .http
            .request(method, format!("{}/admin/v1/{path}", self.orders.url()))
            .bearer_auth(&*TOKEN);
        if let Some(version) = version {
            request = request.header("if-match", format!("\"{version}\""));
        }
        if let Some(body) = body {
            request = request.json(body);
        }
        request.send().await.unwrap()
    }

    async fn get(&self, path: &str) -> Value {
        self.send(Method::GET, path, None, None)
            .await
            .json()
            .await
            .unwrap()
    }

    async fn patch(&self, path: &str, version: &Value, patch: &Value) -> Response {
        self.send(Method::PATCH, path, Some(version), Some(patch))
            .await
    }

    async fn create(&self, path: &str, body: &Value) -> Response {
        self.send(Method::POST, path, None, Some(body)).await
    }
}

/// Returns the status, the last part of the problem's type, and the names of the wrong fields.
async fn refused(response: Response) -> (u16, String, Vec<String>) {
    assert_eq!(
        response.headers()["content-type"],
        "application/problem+json"
    );
    let status = response.status().as_u16();
    let problem = response.json::<Value>().await.unwrap();
    let names = problem["invalid_params"].as_array().into_iter().flatten();
    let names = names
        .map(|param| param["name"].as_str().unwrap().to_owned())
        .collect();
    (
        status,
        problem["type"]
            .as_str()
            .unwrap()
            .rsplit('/')
            .next()
            .unwrap()
            .to_owned(),
        names,
    )
}

fn winter() -> Value {
    json!({"id": "winter", "code": "WINTER10", "effect": {"kind": "order", "off": {"ppm": 100_000}}})
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_shop_has_settings_and_staff_change_them() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let market = &staff.get("markets").await["items"][0];
    assert_eq!(market["id"], json!("default"));
    assert_eq!(market["tax_included"], json!(true));
    assert_eq!(
        staff.get("shipping").await["items"][0]["rates"][0]["price"],
        0
    );

    let first = staff.get("taxes?limit=20").await;
    let rest = staff
        .get(&format!(
            "taxes?limit=200&cursor={}",
            first["next_cursor"].as_str().unwrap()
        ))
        .await;
    let ids: Vec<_> = [&first, &rest]
        .iter()
        .flat_map(|page| page["items"].as_array().unwrap())
        .map(|zone| &zone["id"])
        .collect();
    assert_eq!(
        ids.len(),
        48,
        "the countries of the EU, and places with taxes of their own"
    );
    assert!(ids.is_sorted_by_key(|id| id.as_str()));
    assert_eq!(rest["next_cursor"], Value::Null);

    // A patch of one rate keeps the others.
    let germany = staff.get("taxes/DE").await;
    let changed = staff
        .patch(
            "taxes/DE",
            &germany["version"],
            &json!({"rates": {"books": 70_000}}),
        )
        .await;
    assert_eq!(changed.status(), StatusCode::OK);
    let etag = changed.headers()["etag"].to_str().unwrap().to_owned();
    let changed: Value = changed.json().await.unwrap();
    assert_eq!(
        changed["rates"],
        json!({"books": 70_000, "standard": 190_000})
    );
    assert_eq!(staff.get("taxes/DE").await, changed.clone());
    assert_eq!(etag, format!("\"{}\"", changed["version"]));

    let created = staff.create("discounts", &winter()).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    assert_eq!(
        created.headers()["location"].to_str().unwrap(),
        "/admin/v1/discounts/winter"
    );
    let version = created.json::<Value>().await.unwrap()["version"].clone();
    let deleted = staff
        .send(Method::DELETE, "discounts/winter", Some(&version), None)
        .await;
    assert_eq!(deleted.status(), StatusCode::NO_CONTENT);
    assert_eq!(
        refused(
            staff
                .send(Method::GET, "discounts/winter", None, None)
                .await
        )
        .await
        .0,
        404
    );
    // Without an id, the shop chooses one.
    let named: Value = staff
        .create("discounts", &json!({"effect": {"kind": "free_shipping"}}))
        .await
        .json()
        .await
        .unwrap();
    assert_eq!(named["id"].as_str().unwrap().len(), 36);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_keeps_the_settings() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let version = staff.get("taxes/DE").await["version"].clone();
    assert_eq!(
        staff
            .send(Method::DELETE, "taxes/DE", Some(&version), None)
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    drop(staff);
    let staff = Staff::start(&running).await;
    assert_eq!(
        staff.get("taxes?limit=200").await["items"]
            .as_array()
            .unwrap()
            .len(),
        47
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_overwrites_a_setting_that_they_have_not_seen() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let version = staff.get("taxes/FR").await["version"].clone();
    let without = staff
        .send(Method::PATCH, "taxes/FR", None, Some(&json!({})))
        .await;
    assert_eq!(refused(without).await.1, "missing-version");
    let ada = json!({"rates": {"books": 1}});
    let bob = json!({"rates": {"books": 2}});
    let (ada, bob) = tokio::join!(
        staff.patch("taxes/FR", &version, &ada),
        staff.patch("taxes/FR", &version, &bob)
    );
    let (won, lost) = if ada.status() == StatusCode::OK {
        (ada, bob)
    } else {
        (bob, ada)
    };
    let won = won.json::<Value>().await.unwrap();
    let status = lost.status();
    let conflict: Value = lost.json().await.unwrap();
    assert_eq!(status, StatusCode::PRECONDITION_FAILED);
    assert_eq!(conflict["version"], won["version"]);
    assert_eq!(staff.get("taxes/FR").await, won);
    let deleted = staff
        .send(Method::DELETE, "taxes/FR", Some(&version), None)
        .await;
    assert_eq!(refused(deleted).await.1, "version-conflict");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_see_who_changed_a_setting_and_what_they_missed() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let created: Value = staff
        .create("discounts", &winter())
        .await
        .json()
        .await
        .unwrap();
    let more: Value = staff
        .patch(
            "discounts/winter",
            &created["version"],
            &json!({"max_redemptions": 5}),
        )
        .await
        .json()
        .await
        .unwrap();
    let off = json!({"effect": {"off": {"ppm": 200_000}}, "max_redemptions": null});
    let cheaper: Value = staff
        .patch("discounts/winter", &more["version"], &off)
        .await
        .json()
        .await
        .unwrap();

    let late = staff
        .patch(
            "discounts/winter",
            &created["version"],
            &json!({"code": "ICE"}),
        )
        .await;
    assert_eq!(late.status(), StatusCode::PRECONDITION_FAILED);
    let conflict: Value = late.json().await.unwrap();
    assert_eq!(conflict["version"], cheaper["version"]);
    let missed = conflict["changes"].as_array().unwrap();
    let changes: Vec<_> = missed
        .iter()
        .map(|change| (&change["field"], &change["from"], &change["to"]))
        .collect();
    assert_eq!(
        changes,
        [
            (&json!("max_redemptions"), &Value::Null, &json!(5)),
            (&json!("effect.off.ppm"), &json!(100_000), &json!(200_000)),
            (&json!("max_redemptions"), &json!(5), &Value::Null),
        ]
    );
    assert!(missed.iter().all(|change| change["actor"]
        == json!({"kind": "staff", "id": "00000000-0000-0000-0000-000000000007"})));
    let never = staff
        .patch("discounts/winter", &json!(1), &json!({}))
        .await
        .json::<Value>()
        .await
        .unwrap();
    assert_eq!(
        never["version"], cheaper["version"],
        "the discount never had version 1"
    );
    assert_eq!(
        never.get("changes"),
        None,
        "the discount never had version 1"
    );

    let deleted = staff
        .send(
            Method::DELETE,
            "discounts/winter",
            Some(&cheaper["version"]),
            None,
        )
        .await;
    let request_id = deleted.headers()["x-request-id"]
        .to_str()
        .unwrap()
        .to_owned();
    staff
        .create(
            "discounts",
            &json!({"id": "other", "effect": {"kind": "free_shipping"}}),
        )
        .await;
    let first = staff.get("audit?object=discount:winter&limit=3").await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let rest = staff
        .get(&format!(
            "audit?object=discount:winter&limit=3&cursor={cursor}"
        ))
        .await;
    let entries: Vec<_> = [&first, &rest]
        .iter()
        .flat_map(|page| page["items"].as_array().unwrap())
        .collect();
    let actions: Vec<_> = entries
        .iter()
        .map(|entry| entry["action"].as_str().unwrap())
        .collect();
    assert_eq!(actions, vec!["delete", "change", "change", "create"]);
    assert_eq!(rest["next_cursor"], Value::Null);
    assert_eq!(entries[0]["request_id"], json!(request_id));
    assert_eq!(entries[1]["version"], cheaper["version"]);
    assert_eq!(
        staff.get("audit").await["items"][0]["object"],
        json!({"kind": "discount", "id": "other"})
    );
    for query in [
        "object=winter",
        "object=discount:%00",
        "limit=0",
        "cursor=x",
    ] {
        assert_eq!(
            refused(
                staff
                    .send(Method::GET, &format!("audit?{query}"), None, None)
                    .await
            )
            .await
            .0,
            400,
            "{query}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_fields_and_repeated_values_are_named() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let wrong = json!({"id": "x", "country": "UK", "rates": {"standard": "20 %"}, "colour": 1});
    let (status, kind, mut names) = refused(staff.create("taxes", &wrong).await).await;
    names.sort_unstable();
    assert_eq!(status, 400);
    assert_eq!(kind.as_str(), "invalid-request");
    assert_eq!(names, ["colour", "country", "rates.standard"]);
    let wrong = json!({"id": "x", "effect": {"kind": "order", "off": {"ppm": 2_000_000}}});
    assert_eq!(
        refused(staff.create("discounts", &wrong).await).await.2,
        ["effect.off"]
    );
    assert_eq!(
        refused(staff.create("markets", &json!([])).await).await.2,
        ["body"]
    );

    assert_eq!(
        staff.create("discounts", &winter()).await.status(),
        StatusCode::CREATED
    );
    let again = refused(staff.create("discounts", &winter()).await).await;
    assert_eq!(
        again,
        (409, "already-taken".to_owned(), vec!["id".to_owned()])
    );
    let mut other = winter();
    (other["id"], other["code"]) = (json!("other"), json!(" winter10"));
    assert_eq!(
        refused(staff.create("discounts", &other).await).await.2,
        ["code"]
    );
    let version = staff.get("discounts/winter").await["version"].clone();
    assert_eq!(
        refused(
            staff
                .patch("discounts/winter", &version, &json!({"id": "summer"}))
                .await
        )
        .await
        .2,
        ["id"]
    );

    let automatic = json!({"effect": {"kind": "free_shipping"}});
    for _ in 0..25 {
        assert_eq!(
            staff.create("discounts", &automatic).await.status(),
            StatusCode::CREATED
        );
    }
    assert_eq!(
        refused(staff.create("discounts", &automatic).await).await.2,
        ["code"]
    );
    assert_eq!(
        refused(
            staff
                .patch("discounts/winter", &version, &json!({"code": null}))
                .await
        )
        .await
        .2,
        ["code"]
    );

    for query in ["limit=0", "page=2", "cursor=%00"] {
        assert_eq!(
            refused(
                staff
                    .send(Method::GET, &format!("taxes?{query}"), None, None)
                    .await
            )
            .await
            .0,
            400,
            "{query}"
        );
    }
    assert_eq!(
        refused(staff.send(Method::GET, "taxes/%00", None, None).await)
            .await
            .0,
        404
    );
    let stranger = running
        .http
        .get(format!("{}/admin/v1/taxes", staff.orders.url()))
        .send()
        .await
        .unwrap();
    assert_eq!(refused(stranger).await.0, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_test_a_discount_before_they_save_it() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let cart = |draft: Value| {
        let lines = json!([{"sku": "LAMP", "quantity": 2, "unit_price": 11_900}]);
        json!({"currency": "EUR", "lines": lines, "codes": ["winter10"], "draft": draft})
    };
    let quotes: Value = staff
        .create("quotes", &cart(winter()))
        .await
        .json()
        .await
        .unwrap();
    assert_eq!(quotes["saved"]["total"], json!(23_800));
    assert_eq!(quotes["draft"]["total"], json!(21_420));
    assert_eq!(
        quotes["saved"]["explain"],
        json!([{"code": "WINTER10", "result": {"kind": "unknown_code"}}])
    );

    assert_eq!(
        staff.create("discounts", &winter()).await.status(),
        StatusCode::CREATED
    );
    let mut better = winter();
    better["effect"]["off"]["ppm"] = json!(200_000);
    let quotes: Value = staff
        .create("quotes", &cart(better.clone()))
        .await
        .json()
        .await
        .unwrap();
    assert_eq!(quotes["saved"]["total"], json!(21_420));
    assert_eq!(quotes["draft"]["total"], json!(19_040));

    better["effect"]["off"]["ppm"] = json!(2_000_000);
    assert_eq!(
        refused(staff.create("quotes", &cart(better)).await).await.2,
        ["draft.effect.off"]
    );
    let empty = json!({"currency": "EUR", "lines": []});
    assert_eq!(
        refused(staff.create("quotes", &empty).await).await.2,
        ["lines"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_can_name_products_that_come_later() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    eventually("an answer of the catalog", async || {
        let lamp = staff.get("stock/LAMP").await;
        (!lamp["supply"].is_null()).then_some(())
    })
    .await;
    let items = json!({"skus": ["LAMP", "LMAP"], "tags": ["shiny"], "collections": ["nowhere"]});
    let effect = json!({"kind": "products", "off": {"ppm": 100_000}, "items": items});
    let created = staff
        .create("discounts", &json!({"id": "lamps", "effect": effect}))
        .await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let created: Value = created.json().await.unwrap();
    let warnings = created["warnings"].as_array().unwrap().iter();
    let warnings: Vec<&str> = warnings.map(|text| text.as_str().unwrap()).collect();
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    for (warning, name) in warnings.iter().zip(["LMAP", "shiny", "nowhere"]) {
        assert!(warning.contains(name), "{warning}");
    }
    let stored = staff.get("discounts/lamps").await;
    assert_eq!(stored["warnings"], Value::Null);
    let checked = staff.get("discounts/lamps?warnings=true").await;
    assert_eq!(checked["warnings"], json!(warnings));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_id_of_a_discount_follows_from_its_name() {
    let running = Running::start().await;
    let staff = Staff::start(&running).await;
    let named = |name: &str| json!({"name": name, "effect": {"kind": "order", "off": {"ppm": 100_000}}, "code": name});
    let created = staff.create("discounts", &named("Weekend sale")).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let sale = staff.get("discounts/weekend-sale").await;
    assert_eq!(sale["name"], "Weekend sale");

    let mut again = named("Weekend sale");
    again["code"] = json!("OTHER");
    let (status, _, wrong) = refused(staff.create("discounts", &again).await).await;
    assert_eq!(status, 409);
    assert_eq!(wrong, ["name"]);

    // A name without Latin letters has no short form.
    let created = staff.create("discounts", &named("\u{590f}")).await;
    let created: Value = created.json().await.unwrap();
    assert_eq!(created["name"], "\u{590f}");
    assert_eq!(created["id"].as_str().unwrap().len(), 36);

    let renamed = json!({"name": "Sale"});
    let path = "discounts/weekend-sale";
    let renamed = staff.patch(path, &sale["version"], &renamed).await;
    assert_eq!(renamed.status(), StatusCode::OK);
    let list = staff.get("discounts").await;
    let names: Vec<&Value> = list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|discount| &discount["name"])
        .collect();
    assert!(names.contains(&&json!("Sale")), "{names:?}");
    // Older versions read all settings, and refuse unknown fields.
    let mut sql = running.sql().await;
    let unreadable: i64 = sqlx::query_scalar(
        "select count(*) from setting where kind = 'discount' and value ? 'name'",
    )
    .fetch_one(&mut sql)
    .await
    .unwrap();
    assert_eq!(unreadable, 0);
    let deleted = staff.get(path).await;
    let version = Some(&deleted["version"]);
    let deleted = staff.send(Method::DELETE, path, version, None).await;
    assert_eq!(deleted.status(), StatusCode::NO_CONTENT);
    let left: i64 = sqlx::query_scalar("select count(*) from discount_name")
        .fetch_one(&mut sql)
        .await
        .unwrap();
    assert_eq!(left, 1);
}
