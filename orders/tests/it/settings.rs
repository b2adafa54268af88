//! Staff change markets, taxes, shipping and discounts.

use serde_json::{Value, json};
use test_support::{Reply, until};

use super::running::{Running, as_owner};

/// Returns the status, the last part of the problem's type, and the names of the wrong fields.
fn refused(response: Reply) -> (u16, String, Vec<String>) {
    assert_eq!(response.header("content-type"), "application/problem+json");
    let status = response.status;
    let problem = response.json();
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
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let market = &staff.read("markets").await["items"][0];
    assert_eq!(market["id"], json!("default"));
    assert_eq!(market["tax_included"], json!(true));
    assert_eq!(
        staff.read("shipping").await["items"][0]["rates"][0]["price"],
        0
    );

    let first = staff.read("taxes?limit=20").await;
    let rest = staff
        .read(&format!(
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
    let germany = staff.read("taxes/DE").await;
    let changed = staff
        .patch("taxes/DE", json!({"rates": {"books": 70_000}}))
        .if_match(&germany["version"])
        .await;
    assert_eq!(changed.status, 200);
    let etag = changed.header("etag").to_owned();
    let changed = changed.json();
    assert_eq!(
        changed["rates"],
        json!({"books": 70_000, "standard": 190_000})
    );
    assert_eq!(staff.read("taxes/DE").await, changed.clone());
    assert_eq!(etag, format!("\"{}\"", changed["version"]));

    let created = staff.post("discounts", winter()).await;
    assert_eq!(created.status, 201);
    assert_eq!(created.header("location"), "/admin/v1/discounts/winter");
    let version = created.json()["version"].clone();
    staff
        .delete("discounts/winter")
        .if_match(&version)
        .await
        .expect(204);
    assert_eq!(refused(staff.get("discounts/winter").await).0, 404);
    // Without an id, the shop chooses one.
    let named = staff
        .post("discounts", json!({"effect": {"kind": "free_shipping"}}))
        .await
        .json();
    assert_eq!(named["id"].as_str().unwrap().len(), 36);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_keeps_the_settings() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let version = staff.read("taxes/DE").await["version"].clone();
    staff
        .delete("taxes/DE")
        .if_match(&version)
        .await
        .expect(204);
    drop(orders);
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    assert_eq!(
        staff.read("taxes?limit=200").await["items"]
            .as_array()
            .unwrap()
            .len(),
        47
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_overwrites_a_setting_that_they_have_not_seen() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let version = staff.read("taxes/FR").await["version"].clone();
    let without = staff.patch("taxes/FR", json!({})).await;
    assert_eq!(refused(without).1, "missing-version");
    let ada = json!({"rates": {"books": 1}});
    let bob = json!({"rates": {"books": 2}});
    let (ada, bob) = tokio::join!(
        staff.patch("taxes/FR", &ada).if_match(&version),
        staff.patch("taxes/FR", &bob).if_match(&version)
    );
    let (won, lost) = if ada.status == 200 {
        (ada, bob)
    } else {
        (bob, ada)
    };
    let won = won.json();
    let status = lost.status;
    let conflict = lost.json();
    assert_eq!(status, 412);
    assert_eq!(conflict["version"], won["version"]);
    assert_eq!(staff.read("taxes/FR").await, won);
    let deleted = staff.delete("taxes/FR").if_match(&version).await;
    assert_eq!(refused(deleted).1, "version-conflict");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_see_who_changed_a_setting_and_what_they_missed() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let created = staff.post("discounts", winter()).await.json();
    let more = staff
        .patch("discounts/winter", json!({"max_redemptions": 5}))
        .if_match(&created["version"])
        .await
        .json();
    let off = json!({"effect": {"off": {"ppm": 200_000}}, "max_redemptions": null});
    let cheaper = staff
        .patch("discounts/winter", &off)
        .if_match(&more["version"])
        .await
        .json();

    let late = staff
        .patch("discounts/winter", json!({"code": "ICE"}))
        .if_match(&created["version"])
        .await;
    assert_eq!(late.status, 412);
    let conflict = late.json();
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
        .patch("discounts/winter", json!({}))
        .if_match(1)
        .await
        .json();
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
        .delete("discounts/winter")
        .if_match(&cheaper["version"])
        .await;
    let request_id = deleted.header("x-request-id").to_owned();
    staff
        .post(
            "discounts",
            json!({"id": "other", "effect": {"kind": "free_shipping"}}),
        )
        .await;
    let first = staff.read("audit?object=discount:winter&limit=3").await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let rest = staff
        .read(&format!(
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
        staff.read("audit").await["items"][0]["object"],
        json!({"kind": "discount", "id": "other"})
    );
    for query in [
        "object=winter",
        "object=discount:%00",
        "limit=0",
        "cursor=x",
    ] {
        assert_eq!(
            refused(staff.get(&format!("audit?{query}")).await).0,
            400,
            "{query}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_fields_and_repeated_values_are_named() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let wrong = json!({"id": "x", "country": "UK", "rates": {"standard": "20 %"}, "colour": 1});
    let (status, kind, mut names) = refused(staff.post("taxes", &wrong).await);
    names.sort_unstable();
    assert_eq!(status, 400);
    assert_eq!(kind.as_str(), "invalid-request");
    assert_eq!(names, ["colour", "country", "rates.standard"]);
    let wrong = json!({"id": "x", "effect": {"kind": "order", "off": {"ppm": 2_000_000}}});
    assert_eq!(
        refused(staff.post("discounts", &wrong).await).2,
        ["effect.off"]
    );
    assert_eq!(refused(staff.post("markets", json!([])).await).2, ["body"]);

    staff.post("discounts", winter()).await.expect(201);
    let again = refused(staff.post("discounts", winter()).await);
    assert_eq!(
        again,
        (409, "already-taken".to_owned(), vec!["id".to_owned()])
    );
    let mut other = winter();
    (other["id"], other["code"]) = (json!("other"), json!(" winter10"));
    assert_eq!(refused(staff.post("discounts", &other).await).2, ["code"]);
    let version = staff.read("discounts/winter").await["version"].clone();
    assert_eq!(
        refused(
            staff
                .patch("discounts/winter", json!({"id": "summer"}))
                .if_match(&version)
                .await
        )
        .2,
        ["id"]
    );

    let automatic = json!({"effect": {"kind": "free_shipping"}});
    for _ in 0..25 {
        staff.post("discounts", &automatic).await.expect(201);
    }
    assert_eq!(
        refused(staff.post("discounts", &automatic).await).2,
        ["code"]
    );
    assert_eq!(
        refused(
            staff
                .patch("discounts/winter", json!({"code": null}))
                .if_match(&version)
                .await
        )
        .2,
        ["code"]
    );

    for query in ["limit=0", "page=2", "cursor=%00"] {
        assert_eq!(
            refused(staff.get(&format!("taxes?{query}")).await).0,
            400,
            "{query}"
        );
    }
    assert_eq!(refused(staff.get("taxes/%00").await).0, 404);
    let stranger = staff.with_token("").get("taxes").await;
    assert_eq!(refused(stranger).0, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_test_a_discount_before_they_save_it() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let cart = |draft: Value| {
        let lines = json!([{"sku": "LAMP", "quantity": 2, "unit_price": 11_900}]);
        json!({"currency": "EUR", "lines": lines, "codes": ["winter10"], "draft": draft})
    };
    let quotes = staff.post("quotes", cart(winter())).await.json();
    assert_eq!(quotes["saved"]["total"], json!(23_800));
    assert_eq!(quotes["draft"]["total"], json!(21_420));
    assert_eq!(
        quotes["saved"]["explain"],
        json!([{"code": "WINTER10", "result": {"kind": "unknown_code"}}])
    );

    staff.post("discounts", winter()).await.expect(201);
    let mut better = winter();
    better["effect"]["off"]["ppm"] = json!(200_000);
    let quotes = staff.post("quotes", cart(better.clone())).await.json();
    assert_eq!(quotes["saved"]["total"], json!(21_420));
    assert_eq!(quotes["draft"]["total"], json!(19_040));

    better["effect"]["off"]["ppm"] = json!(2_000_000);
    assert_eq!(
        refused(staff.post("quotes", cart(better)).await).2,
        ["draft.effect.off"]
    );
    let empty = json!({"currency": "EUR", "lines": []});
    assert_eq!(refused(staff.post("quotes", &empty).await).2, ["lines"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discount_can_name_products_that_come_later() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    until("an answer of the catalog", async || {
        let lamp = staff.get("stock/LAMP").await.json();
        !lamp["supply"].is_null()
    })
    .await;
    let items = json!({"skus": ["LAMP", "LMAP"], "tags": ["shiny"], "collections": ["nowhere"]});
    let effect = json!({"kind": "products", "off": {"ppm": 100_000}, "items": items});
    let created = staff
        .post("discounts", json!({"id": "lamps", "effect": effect}))
        .await;
    assert_eq!(created.status, 201);
    let created = created.json();
    let warnings = created["warnings"].as_array().unwrap().iter();
    let warnings: Vec<&str> = warnings.map(|text| text.as_str().unwrap()).collect();
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    for (warning, name) in warnings.iter().zip(["LMAP", "shiny", "nowhere"]) {
        assert!(warning.contains(name), "{warning}");
    }
    let stored = staff.read("discounts/lamps").await;
    assert_eq!(stored["warnings"], Value::Null);
    let checked = staff.read("discounts/lamps?warnings=true").await;
    assert_eq!(checked["warnings"], json!(warnings));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_id_of_a_discount_follows_from_its_name() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let staff = as_owner(&orders);
    let named = |name: &str| json!({"name": name, "effect": {"kind": "order", "off": {"ppm": 100_000}}, "code": name});
    staff
        .post("discounts", named("Weekend sale"))
        .await
        .expect(201);
    let sale = staff.read("discounts/weekend-sale").await;
    assert_eq!(sale["name"], "Weekend sale");

    let mut again = named("Weekend sale");
    again["code"] = json!("OTHER");
    let (status, _, wrong) = refused(staff.post("discounts", &again).await);
    assert_eq!(status, 409);
    assert_eq!(wrong, ["name"]);

    // A name without Latin letters has no short form.
    let created = staff.post("discounts", named("\u{590f}")).await;
    let created = created.json();
    assert_eq!(created["name"], "\u{590f}");
    assert_eq!(created["id"].as_str().unwrap().len(), 36);

    let renamed = json!({"name": "Sale"});
    let path = "discounts/weekend-sale";
    staff
        .patch(path, &renamed)
        .if_match(&sale["version"])
        .await
        .expect(200);
    let list = staff.read("discounts").await;
    let names: Vec<&Value> = list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|discount| &discount["name"])
        .collect();
    assert!(names.contains(&&json!("Sale")), "{names:?}");
    // Readers of all settings refuse unknown fields.
    let unreadable = running
        .count("setting where kind = 'discount' and value ? 'name'")
        .await;
    assert_eq!(unreadable, 0);
    let deleted = staff.read(path).await;
    staff
        .delete(path)
        .if_match(&deleted["version"])
        .await
        .expect(204);
    let left = running.count("discount_name").await;
    assert_eq!(left, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_learns_of_a_discount_whose_response_was_lost() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    let owner = as_owner(&orders);
    let lose_responses = "alter table idempotent_request add check (response is null)";
    running.execute(lose_responses).await;
    let discount = json!({"effect": {"kind": "order", "off": {"ppm": 1_000}}});
    owner
        .post("discounts", &discount)
        .key("k")
        .await
        .expect(201);
    let retried = owner.post("discounts", &discount).key("k").await;
    retried.expect(422).has("its response is lost");
    assert_eq!(running.count("setting where kind = 'discount'").await, 1);
}
