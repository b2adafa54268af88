//! Colleagues, roles and API keys. The sign-in with a passkey has a test in Chromium.

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use uuid::Uuid;

use super::running::Running;

pub(crate) async fn send(
    running: &Running,
    token: &str,
    method: Method,
    path: &str,
    body: Value,
) -> (u16, Value) {
    let answer = running
        .request(method, &format!("/admin/v1/{path}"), token)
        .json(&body)
        .send()
        .await
        .unwrap();
    (
        answer.status().as_u16(),
        answer.json().await.unwrap_or_default(),
    )
}

/// Makes the colleague of the test tokens an owner.
pub(crate) async fn hire(running: &Running) {
    let hire = "insert into staff (id, name, email, role) values ($1, 'Boss', 'boss@example.org', 'owner')";
    sqlx::query(hire)
        .bind(Uuid::from_u128(7))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_cannot_create_an_owner_and_a_removed_owner_cannot_come_back() {
    let running = Running::start().await;
    hire(&running).await;
    let owner = running.keys.staff_token(Permission::ALL);
    let key = json!({"name": "Onboarding", "permissions": ["staff"], "days": 1});
    let created = send(&running, &owner, Method::POST, "api-keys", key.clone())
        .await
        .1;
    let secret = created["secret"].as_str().unwrap();
    let key_token = send(&running, secret, Method::POST, "token", json!({}))
        .await
        .1["token"]
        .as_str()
        .unwrap()
        .to_owned();
    let eve = json!({"name": "Eve", "email": "eve@example.org", "role": "owner"});
    assert_eq!(
        send(&running, &key_token, Method::POST, "staff", eve.clone())
            .await
            .0,
        403
    );

    sqlx::query("update staff set role = 'packer'")
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let own = format!("staff/{}", Uuid::from_u128(7));
    assert_eq!(
        send(
            &running,
            &owner,
            Method::PATCH,
            &own,
            json!({"role": "owner"})
        )
        .await
        .0,
        403
    );
    sqlx::query("delete from staff")
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    for (path, body) in [("staff", eve), ("api-keys", key)] {
        assert_eq!(
            send(&running, &owner, Method::POST, path, body).await.0,
            401,
            "{path}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_has_only_permissions_of_its_creator() {
    let running = Running::start().await;
    hire(&running).await;
    let creator = running
        .keys
        .staff_token(&[Permission::ApiKeys, Permission::Ship]);
    let key =
        |permission: &str| json!({"name": "Warehouse", "permissions": [permission], "days": 30});
    let (status, problem) =
        send(&running, &creator, Method::POST, "api-keys", key("refunds")).await;
    assert_eq!(status, 403);
    assert_eq!(problem["permission"].as_str(), Some("refunds"));
    let (status, created) = send(&running, &creator, Method::POST, "api-keys", key("ship")).await;
    assert_eq!(status, 201, "{created}");
    let secret = created["secret"].as_str().unwrap();
    let (status, exchanged) = send(&running, secret, Method::POST, "token", json!({})).await;
    assert_eq!(status, 200);
    assert_eq!(exchanged["permissions"], json!(["ship"]));
    assert_eq!(exchanged["name"].as_str(), Some("Warehouse"));
    // The key's token works, and the key itself does not.
    let key_token = exchanged["token"].as_str().unwrap();
    assert_eq!(
        send(&running, key_token, Method::GET, "staff", json!({}))
            .await
            .0,
        200
    );
    assert_eq!(
        send(&running, key_token, Method::GET, "api-keys", json!({}))
            .await
            .0,
        403
    );
    assert_eq!(
        send(&running, secret, Method::GET, "staff", json!({}))
            .await
            .0,
        401
    );
    let path = format!("api-keys/{}", created["key"]["id"].as_str().unwrap());
    assert_eq!(
        send(&running, &creator, Method::DELETE, &path, json!({}))
            .await
            .0,
        204
    );
    let (_, log) = send(
        &running,
        &running.keys.staff_token(&[Permission::Audit]),
        Method::GET,
        "audit?limit=1",
        json!({}),
    )
    .await;
    assert_eq!(log["items"][0]["action"], json!("delete"), "{log}");
    assert_eq!(log["items"][0]["object"]["kind"], json!("key"), "{log}");
    assert_eq!(
        send(&running, secret, Method::POST, "token", json!({}))
            .await
            .0,
        401
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn one_owner_always_remains() {
    let running = Running::start().await;
    hire(&running).await;
    let owner = running.keys.staff_token(Permission::ALL);
    let mut ids = Vec::new();
    for name in ["Ada", "Bob"] {
        let colleague =
            json!({"name": name, "email": format!("{name}@example.org"), "role": "owner"});
        let (status, invited) = send(&running, &owner, Method::POST, "staff", colleague).await;
        assert_eq!(status, 201, "{invited}");
        ids.push(invited["colleague"]["id"].as_str().unwrap().to_owned());
    }
    // Only Ada has added a passkey.
    let add = "insert into staff_passkey (credential_id, staff_id, key) values ('x', $1, '{}')";
    sqlx::query(add)
        .bind(ids[0].parse::<Uuid>().unwrap())
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let path = |id: &str| format!("staff/{id}");
    assert_eq!(
        send(&running, &owner, Method::DELETE, &path(&ids[0]), json!({}))
            .await
            .0,
        403
    );
    assert_eq!(
        send(
            &running,
            &owner,
            Method::PATCH,
            &path(&ids[0]),
            json!({"role": "packer"})
        )
        .await
        .0,
        403
    );
    assert_eq!(
        send(
            &running,
            &owner,
            Method::PATCH,
            &path(&ids[1]),
            json!({"role": "packer"})
        )
        .await
        .0,
        204
    );
    assert_eq!(
        send(&running, &owner, Method::DELETE, &path(&ids[1]), json!({}))
            .await
            .0,
        204
    );
    let manager = running.keys.staff_token(&[Permission::Orders]);
    assert_eq!(
        send(
            &running,
            &manager,
            Method::DELETE,
            &path(&ids[0]),
            json!({})
        )
        .await
        .1["permission"],
        "staff"
    );
    assert_eq!(
        send(
            &running,
            &running.guest_token(),
            Method::GET,
            "staff",
            json!({})
        )
        .await
        .0,
        401
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_is_private_until_its_owner_shares_it() {
    let running = Running::start().await;
    hire(&running).await;
    let ada = running.keys.staff_token(&[]);
    let bob =
        "insert into staff (id, name, email, role) values ($1, 'Bob', 'bob@example.org', 'packer')";
    sqlx::query(bob)
        .bind(Uuid::from_u128(8))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let bob = running.staff_token(8, &[]);
    let seen = async |token: &str| {
        let list = send(&running, token, Method::GET, "views?page=orders", json!({}))
            .await
            .1;
        list["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|view| view["query"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    let view = |query: &str, is_shared| json!({"page": "orders", "name": "Gifts", "query": query, "is_shared": is_shared});
    assert_eq!(
        send(&running, &ada, Method::POST, "views", view("q=gift", false))
            .await
            .0,
        201
    );
    assert_eq!(seen(&ada).await, vec!["q=gift".to_owned()]);
    assert!(seen(&bob).await.is_empty());
    // The same name replaces the view.
    let (_, shared) = send(
        &running,
        &ada,
        Method::POST,
        "views",
        view("q=gift&days=7", true),
    )
    .await;
    assert_eq!(seen(&ada).await, vec!["q=gift&days=7".to_owned()]);
    assert_eq!(seen(&bob).await, vec!["q=gift&days=7".to_owned()]);
    let path = format!("views/{}", shared["id"].as_str().unwrap());
    assert_eq!(
        send(&running, &bob, Method::DELETE, &path, json!({}))
            .await
            .0,
        404
    );
    assert_eq!(
        send(&running, &ada, Method::DELETE, &path, json!({}))
            .await
            .0,
        204
    );
    assert_eq!(seen(&bob).await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_never_has_more_permissions_than_its_creator() {
    let running = Running::start().await;
    hire(&running).await;
    let owner = running.keys.staff_token(Permission::ALL);
    let lead = json!({"name": "lead", "permissions": ["staff", "orders"]});
    assert_eq!(
        send(&running, &owner, Method::POST, "roles", lead.clone())
            .await
            .0,
        200
    );
    assert_eq!(
        send(&running, &owner, Method::POST, "roles", lead.clone())
            .await
            .0,
        409
    );
    let hire =
        "insert into staff (id, name, email, role) values ($1, 'Lea', 'lea@example.org', 'lead')";
    sqlx::query(hire)
        .bind(Uuid::from_u128(8))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let session = "insert into staff_session (hash, staff_id) values (sha256('lea'), $1)";
    sqlx::query(session)
        .bind(Uuid::from_u128(8))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let (status, lea) = send(&running, "lea", Method::POST, "token", json!({})).await;
    assert_eq!(status, 200);
    assert_eq!(lea["permissions"], json!(["orders", "staff"]));

    // Lea cannot give herself more, neither by another role nor by changing hers.
    let token = lea["token"].as_str().unwrap();
    let more = json!({"permissions": ["staff", "orders", "refunds"]});
    let change = async |token: &str, version: &str, method, body: &Value| {
        let request = running
            .request(method, "/admin/v1/roles/lead", token)
            .header("if-match", version);
        let answer = request.json(body).send().await.unwrap();
        (
            answer.status().as_u16(),
            answer.json::<Value>().await.unwrap_or_default(),
        )
    };
    assert_eq!(
        change(token, "\"1\"", Method::PATCH, &more).await.1["permission"],
        "refunds"
    );
    let other = json!({"name": "more", "permissions": ["refunds"]});
    assert_eq!(
        send(&running, token, Method::POST, "roles", other).await.1["permission"],
        "refunds"
    );
    assert_eq!(change(&owner, "\"1\"", Method::PATCH, &more).await.0, 200);
    assert_eq!(
        change(&owner, "\"1\"", Method::DELETE, &json!({})).await.0,
        412
    );
    assert_eq!(
        change(&owner, "\"2\"", Method::DELETE, &json!({})).await.0,
        409,
        "Lea has the role"
    );

    // A packer may ship, and Lea may not.
    let (_, packer) = send(
        &running,
        "lea",
        Method::POST,
        "token?as_role=packer",
        json!({}),
    )
    .await;
    assert_eq!(packer["permissions"], json!(["orders"]));
    assert_eq!(packer["own_role"], json!("lead"));
    let narrowed = packer["token"].as_str().unwrap();
    assert_eq!(
        send(&running, narrowed, Method::POST, "roles", lead)
            .await
            .1["permission"],
        "staff"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_removes_a_colleague_decides_about_the_keys() {
    let running = Running::start().await;
    hire(&running).await;
    let boss = running.keys.staff_token(Permission::ALL);
    let hire =
        "insert into staff (id, name, email, role) values ($1, 'Bob', 'bob@example.org', 'owner')";
    let mut sql = running.sql().await;
    let bob_id = Uuid::from_u128(8);
    sqlx::query(hire)
        .bind(bob_id)
        .execute(&mut sql)
        .await
        .unwrap();
    let passkey = "insert into staff_passkey (credential_id, staff_id, key) values ('x', $1, '{}')";
    let add = sqlx::query(passkey).bind(Uuid::from_u128(7));
    add.execute(&mut sql).await.unwrap();
    let bob = running.staff_token(8, Permission::ALL);
    let mut secrets = Vec::new();
    for (name, owner) in [("Till", &bob), ("Books", &boss)] {
        let key = json!({"name": name, "permissions": ["orders", "api-keys"], "days": 700});
        let created = send(&running, owner, Method::POST, "api-keys", key).await.1;
        secrets.push(created["secret"].as_str().unwrap().to_owned());
    }
    let exchange =
        async |secret: &str| send(&running, secret, Method::POST, "token", json!({})).await;
    let (_, till) = exchange(&secrets[0]).await;
    // A key that another key made belongs to the same colleague.
    let key = json!({"name": "Spare", "permissions": ["orders"], "days": 1});
    let till = till["token"].as_str().unwrap();
    let spare = send(&running, till, Method::POST, "api-keys", key).await.1;
    assert_eq!(spare["key"]["creator"], "Bob");

    let keys = async || {
        send(&running, &boss, Method::GET, "api-keys", json!({}))
            .await
            .1
    };
    let list = keys().await;
    assert_eq!(list["items"][0]["name"], "Books");
    assert_eq!(list["items"][0]["creator"], "Boss");
    assert_eq!(list["items"][0]["last_used_at"], Value::Null);
    assert_eq!(list["items"][2]["name"], "Till");
    assert_eq!(list["items"][2]["created_by"], json!(bob_id));
    assert!(list["items"][2]["last_used_at"].is_string(), "{list}");

    let path = format!("staff/{bob_id}?keys=remove");
    let removed = send(&running, &boss, Method::DELETE, &path, json!({})).await;
    assert_eq!(removed.0, 204, "{}", removed.1);
    assert_eq!(keys().await["items"].as_array().unwrap().len(), 1);
    assert_eq!(exchange(&secrets[0]).await.0, 401);
    assert_eq!(exchange(&secrets[1]).await.0, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_ends_the_session_of_a_lost_laptop() {
    let running = Running::start().await;
    hire(&running).await;
    let boss = running.keys.staff_token(Permission::ALL);
    let begin = "insert into staff_session (hash, staff_id, device, address)
         values (sha256('lost'), $1, 'Firefox on Linux', '203.0.113.9'), (sha256('phone'), $1, 'Chrome on Android', '203.0.113.9')";
    let begin = sqlx::query(begin).bind(Uuid::from_u128(7));
    begin.execute(&mut running.sql().await).await.unwrap();
    let path = format!("staff/{}/sessions", Uuid::from_u128(7));
    let list = async || {
        let list = send(&running, &boss, Method::GET, &path, json!({})).await.1;
        list["items"].as_array().unwrap().clone()
    };
    let lost = list().await;
    let lost = lost
        .iter()
        .find(|session| session["device"] == "Firefox on Linux");
    let lost = format!("{path}/{}", lost.unwrap()["id"].as_str().unwrap());
    let exchange = async |secret: &str| {
        send(&running, secret, Method::POST, "token", json!({}))
            .await
            .0
    };
    assert_eq!(exchange("lost").await, 200);
    assert_eq!(
        send(&running, &boss, Method::DELETE, &lost, json!({}))
            .await
            .0,
        204
    );
    assert_eq!(exchange("lost").await, 401);
    assert_eq!(exchange("phone").await, 200);
    assert_eq!(
        send(&running, &boss, Method::DELETE, &lost, json!({}))
            .await
            .0,
        404
    );
    assert_eq!(
        send(&running, &boss, Method::DELETE, &path, json!({}))
            .await
            .0,
        204
    );
    assert!(list().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_sees_refused_keys_and_invitations() {
    let running = Running::start().await;
    hire(&running).await;
    let boss = running.keys.staff_token(Permission::ALL);
    let from = async |path: &str, secret: &str, body: Value| {
        let request = running
            .request(Method::POST, &format!("/admin/v1/{path}"), secret)
            .header("client-address", "203.0.113.9")
            .header("user-agent", "curl/8.5.0")
            .json(&body);
        request.send().await.unwrap().status().as_u16()
    };
    let key = json!({"name": "Till", "permissions": [], "days": 1});
    let created = send(&running, &boss, Method::POST, "api-keys", key).await.1;
    let expire = sqlx::query("update api_key set expires_at = now()");
    expire.execute(&mut running.sql().await).await.unwrap();
    for _ in 0..3 {
        let secret = created["secret"].as_str().unwrap();
        assert_eq!(from("token", secret, json!({})).await, 401);
    }
    let guessed = json!({"invitation": "guessed", "id": Uuid::nil(), "credential": {
        "id": "eA", "rawId": "eA", "type": "public-key", "response": {"attestationObject": "eA", "clientDataJSON": "eA"}}});
    assert_eq!(from("sign-in/invitation/finish", "", guessed).await, 403);

    let log = send(&running, &boss, Method::GET, "sign-ins", json!({}))
        .await
        .1;
    let items = log["items"].as_array().unwrap();
    assert_eq!(items.len(), 2, "{log}");
    assert_eq!(items[0]["outcome"], "refused");
    assert_eq!(items[0]["address"], "203.0.113.9");
    assert_eq!(items[1]["outcome"], "key_refused");
    assert_eq!(items[1]["name"], "Till");
    assert_eq!(items[1]["count"], 3);
    assert_eq!(items[1]["device"], "curl");
    let packer = running.keys.staff_token(&[Permission::Orders]);
    assert_eq!(
        send(&running, &packer, Method::GET, "sign-ins", json!({}))
            .await
            .0,
        403
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_who_cannot_sign_in_any_more_is_invited_again() {
    let running = Running::start().await;
    hire(&running).await;
    let passkey = sqlx::query(
        "insert into staff_passkey (credential_id, staff_id, key) select 'old'::bytea, id, '{}'::jsonb from staff",
    );
    passkey.execute(&mut running.sql().await).await.unwrap();
    let create = ["create-owner", "--admin-url", "https://new.example/"];
    let (link, told) = running.tool(&create);
    assert_eq!(link, "", "a second link would create a second owner");
    assert!(told.contains("use --again"), "{told}");

    let (link, _) = running.tool(&[&create[..], &["--again"]].concat());
    let secret = link
        .trim()
        .strip_prefix("https://new.example/invitation?secret=")
        .unwrap();
    let path = "sign-in/invitation/start";
    let invited = send(
        &running,
        "",
        Method::POST,
        path,
        json!({"invitation": secret}),
    )
    .await;
    assert_eq!(invited.0, 200, "{}", invited.1);
    let passkeys = sqlx::query_scalar::<_, i64>("select count(*) from staff_passkey")
        .fetch_one(&mut running.sql().await)
        .await;
    assert_eq!(passkeys.unwrap(), 0, "the lost device still works");
}
