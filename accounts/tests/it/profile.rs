//! The profile, the address book, and the end of an account.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;

use super::running::Running;

#[tokio::test(flavor = "multi_thread")]
async fn a_shopper_changes_exports_and_erases_the_account() {
    let running = Running::start().await;
    let (user, token) = running.sign_in("ada@example.org", 1).await;
    let send = async |method: Method, path: &str, body: &Value| {
        let answer = running
            .request(method, path, &token)
            .json(body)
            .send()
            .await
            .unwrap();
        (
            answer.status().as_u16(),
            answer.json::<Value>().await.unwrap_or_default(),
        )
    };
    let (status, changed) = send(Method::PATCH, "/v1/me", &json!({"name": "Ada Moreno"})).await;
    assert_eq!(status, 200);
    assert_eq!(changed["name"], json!("Ada Moreno"));
    assert_eq!(changed["id"], user["id"]);
    assert_eq!(
        send(Method::PATCH, "/v1/me", &json!({"name": "x".repeat(101)}))
            .await
            .1["invalid_params"][0]["name"],
        "name"
    );

    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let mut wrong = address.clone();
    wrong["city"] = "".into();
    let (status, problem) = send(
        Method::PUT,
        "/v1/me/addresses",
        &json!({"items": [address, wrong]}),
    )
    .await;
    assert_eq!(status, 400);
    assert_eq!(
        problem["invalid_params"][0]["name"].as_str(),
        Some("items[1].city")
    );
    assert_eq!(
        send(
            Method::PUT,
            "/v1/me/addresses",
            &json!({"items": [address]})
        )
        .await
        .0,
        200
    );

    let export = send(Method::GET, "/v1/me/export", &json!({})).await.1;
    assert_eq!(export["addresses"][0], address);
    assert_eq!(export["profile"]["name"], json!("Ada Moreno"));
    // Here, `orders` does not run. A file without the orders would look complete.
    let path = format!(
        "/admin/v1/customers/{}/export",
        user["id"].as_str().unwrap()
    );
    for (permission, status) in [(Permission::Customers, 403), (Permission::Erase, 503)] {
        let request = running.request(Method::GET, &path, &running.staff_token(7, &[permission]));
        assert_eq!(request.send().await.unwrap().status(), status);
    }
    let id = user["id"].as_str().unwrap();
    let customers = running.staff_token(7, &[Permission::Customers]);
    for (id, known) in [(id, 1), ("01a29a8c-1b4b-7376-904c-48052c036690", 0)] {
        let path = format!("/admin/v1/customers?id={id}&id={id}");
        let found = running.request(Method::GET, &path, &customers);
        let found: Value = found.send().await.unwrap().json().await.unwrap();
        assert_eq!(found["items"].as_array().unwrap().len(), known, "{found}");
    }
    assert_eq!(send(Method::DELETE, "/v1/me", &json!({})).await.0, 204);
    assert_eq!(send(Method::GET, "/v1/me", &json!({})).await.0, 401);
    let (new, _) = running.sign_in("ada@example.org", 2).await;
    assert_ne!(
        (&new["id"], new["name"].as_str()),
        (&user["id"], Some("Ada Moreno"))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_of_any_script_has_one_spelling() {
    let running = Running::start().await;
    let (_, token) = running.sign_in("ada@example.org", 1).await;
    let save = async |address: Value| {
        let request = running
            .request(Method::PUT, "/v1/me/addresses", &token)
            .json(&json!({"items": [address]}));
        let answer = request.send().await.unwrap();
        let status = answer.status().as_u16();
        (status, answer.json::<Value>().await.unwrap())
    };
    let thai = "\u{e01}".repeat(120);
    let address = json!({"name": "\u{202b}\u{5d3}\u{5e0}\u{5d4}\u{202c}", "line1": thai, "city": "Fresno\t",
        "region": "California", "postal_code": "\u{ff19}3650", "country": "US"});
    let (status, book) = save(address.clone()).await;
    assert_eq!(status, 200, "{book}");
    let saved = &book["items"][0];
    assert_eq!(saved["name"], "\u{5d3}\u{5e0}\u{5d4}");
    assert_eq!(saved["line1"], thai);
    assert_eq!(saved["city"], "Fresno");
    assert_eq!(saved["region"], "CA");
    assert_eq!(saved["postal_code"], "93650");
    let mut unknown = address;
    unknown["region"] = json!("Califronia");
    let (status, problem) = save(unknown).await;
    assert_eq!(status, 400);
    assert_eq!(problem["invalid_params"][0]["name"], "items[0].region");
    assert!(problem.to_string().contains("Did you mean California?"));
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_changes_of_a_list_lose_nothing() {
    let running = Running::start().await;
    let (_, token) = running.sign_in("ada@example.org", 1).await;
    let mut changes = tokio::task::JoinSet::new();
    for nth in 0..8 {
        let address = json!({"name": "Ada", "line1": format!("{nth} Main St"), "city": "Berlin", "postal_code": "10115", "country": "DE"});
        let wish = json!({"of_guest": [], "add": uuid::Uuid::new_v4()});
        for (list, change) in [("address", json!({"add": address})), ("wish", wish)] {
            let path = format!("/internal/v1/me/{list}-changes");
            changes.spawn(
                running
                    .request(Method::POST, &path, &token)
                    .json(&change)
                    .send(),
            );
        }
    }
    for answer in changes.join_all().await {
        assert_eq!(answer.unwrap().status(), 200);
    }
    for (path, field) in [
        ("/v1/me/addresses", "items"),
        ("/v1/me/wish-list", "products"),
    ] {
        let list = running.request(Method::GET, path, &token).send().await;
        let list: Value = list.unwrap().json().await.unwrap();
        assert_eq!(list[field].as_array().unwrap().len(), 8, "{list}");
    }
}
