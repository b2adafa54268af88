//! Colleagues, roles and API keys. The sign-in with a passkey has a test in Chromium.

use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Request, Staff};
use uuid::Uuid;

use super::running::Running;

/// Exchanges the secret of an API key or of a session for a token.
pub(crate) fn exchange(running: &Running, secret: &str, query: &str) -> Request {
    let path = format!("/admin/v1/token{query}");
    running.eu.post(&path, json!({})).token(secret)
}

/// The caller with the token of an [`exchange`].
pub(crate) fn holder(running: &Running, exchanged: &Value) -> Staff {
    running.staff(exchanged["token"].as_str().unwrap())
}

/// Makes the colleague of the test tokens an owner.
pub(crate) async fn hire(running: &Running) -> Staff {
    let hire = "insert into staff (id, name, email, role) values ($1, 'Boss', 'boss@example.org', 'owner')";
    sqlx::query(hire)
        .bind(Uuid::from_u128(7))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    running.staff(&running.keys.staff_token(Permission::ALL))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_gets_the_same_secret_which_postgresql_lacks() {
    let running = Running::start().await;
    let owner = hire(&running).await;
    let request = json!({"name": "Warehouse", "permissions": ["stock"], "days": 1});
    let key = Uuid::new_v4();
    let first = owner.post("api-keys", &request).key(key).await.expect(201);
    let in_us = running.us.post("/admin/v1/api-keys", &request);
    let again = in_us.token(&owner.token).key(key).await.expect(201);
    assert_eq!(again.json(), first.json());

    let stored: Vec<u8> = sqlx::query_scalar("select id || response from idempotent_request")
        .fetch_one(&mut running.sql().await)
        .await
        .unwrap();
    let stored = String::from_utf8_lossy(&stored);
    assert!(!stored.contains(first.json()["secret"].as_str().unwrap()));
    assert!(!stored.contains(&key.to_string()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_cannot_create_an_owner_and_a_removed_owner_cannot_come_back() {
    let running = Running::start().await;
    let owner = hire(&running).await;
    let key = json!({"name": "Onboarding", "permissions": ["staff"], "days": 1});
    let created = owner.post("api-keys", &key).await.json();
    let secret = created["secret"].as_str().unwrap();
    let of_key = holder(&running, &exchange(&running, secret, "").await.json());
    let eve = json!({"name": "Eve", "email": "eve@example.org", "role": "owner"});
    of_key.post("staff", &eve).await.expect(403);

    sqlx::query("update staff set role = 'packer'")
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let own = format!("staff/{}", Uuid::from_u128(7));
    owner
        .patch(&own, json!({"role": "owner"}))
        .await
        .expect(403);
    sqlx::query("delete from staff")
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    for (path, body) in [("staff", eve), ("api-keys", key)] {
        owner.post(path, body).await.expect(401);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_has_only_permissions_of_its_creator() {
    let running = Running::start().await;
    hire(&running).await;
    let permissions = [Permission::ApiKeys, Permission::Ship];
    let creator = running.staff(&running.keys.staff_token(&permissions));
    let key =
        |permission: &str| json!({"name": "Warehouse", "permissions": [permission], "days": 30});
    let problem = creator
        .post("api-keys", key("refunds"))
        .await
        .expect(403)
        .json();
    assert_eq!(problem["permission"].as_str(), Some("refunds"));
    let created = creator
        .post("api-keys", key("ship"))
        .await
        .expect(201)
        .json();
    let secret = created["secret"].as_str().unwrap();
    let exchanged = exchange(&running, secret, "").await.expect(200).json();
    assert_eq!(exchanged["permissions"], json!(["ship"]));
    assert_eq!(exchanged["name"].as_str(), Some("Warehouse"));
    // The key's token works, and the key itself does not.
    let of_key = holder(&running, &exchanged);
    of_key.get("staff").await.expect(200);
    of_key.get("api-keys").await.expect(403);
    running.staff(secret).get("staff").await.expect(401);
    let path = format!("api-keys/{}", created["key"]["id"].as_str().unwrap());
    creator.delete(&path).await.expect(204);
    let auditor = running.staff(&running.keys.staff_token(&[Permission::Audit]));
    let log = auditor.read("audit?limit=1").await;
    assert_eq!(log["items"][0]["action"], json!("delete"), "{log}");
    assert_eq!(log["items"][0]["object"]["kind"], json!("key"), "{log}");
    exchange(&running, secret, "").await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_owner_always_remains() {
    let running = Running::start().await;
    let owner = hire(&running).await;
    let mut ids = Vec::new();
    for name in ["Ada", "Bob"] {
        let colleague =
            json!({"name": name, "email": format!("{name}@example.org"), "role": "owner"});
        let invited = owner.post("staff", colleague).await.expect(201).json();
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
    owner.delete(&path(&ids[0])).await.expect(403);
    let packer = json!({"role": "packer"});
    owner.patch(&path(&ids[0]), &packer).await.expect(403);
    owner.patch(&path(&ids[1]), &packer).await.expect(204);
    owner.delete(&path(&ids[1])).await.expect(204);
    let manager = running.staff(&running.keys.staff_token(&[Permission::Orders]));
    let problem = manager.delete(&path(&ids[0])).await.json();
    assert_eq!(problem["permission"], "staff");
    let guest = running.staff(&running.guest_token());
    guest.get("staff").await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_is_private_until_its_owner_shares_it() {
    let running = Running::start().await;
    hire(&running).await;
    let ada = running.staff(&running.keys.staff_token(&[]));
    let bob =
        "insert into staff (id, name, email, role) values ($1, 'Bob', 'bob@example.org', 'packer')";
    sqlx::query(bob)
        .bind(Uuid::from_u128(8))
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let bob = running.staff(&running.staff_token(8, &[]));
    let seen = async |staff: &Staff| {
        staff.read("views?page=orders").await["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|view| view["query"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    let view = |query: &str, is_shared| json!({"page": "orders", "name": "Gifts", "query": query, "is_shared": is_shared});
    ada.post("views", view("q=gift", false)).await.expect(201);
    assert_eq!(seen(&ada).await, vec!["q=gift".to_owned()]);
    assert!(seen(&bob).await.is_empty());
    // The same name replaces the view.
    let shared = ada.post("views", view("q=gift&days=7", true)).await.json();
    assert_eq!(seen(&ada).await, vec!["q=gift&days=7".to_owned()]);
    assert_eq!(seen(&bob).await, vec!["q=gift&days=7".to_owned()]);
    let path = format!("views/{}", shared["id"].as_str().unwrap());
    bob.delete(&path).await.expect(404);
    ada.delete(&path).await.expect(204);
    assert_eq!(seen(&bob).await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_never_has_more_permissions_than_its_creator() {
    let running = Running::start().await;
    let owner = hire(&running).await;
    let lead = json!({"name": "lead", "permissions": ["staff", "orders"]});
    owner.post("roles", &lead).await.expect(200);
    owner.post("roles", &lead).await.expect(409);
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
    let lea = exchange(&running, "lea", "").await.expect(200).json();
    assert_eq!(lea["permissions"], json!(["orders", "staff"]));

    // Lea cannot give herself more, neither by another role nor by changing hers.
    let lea = holder(&running, &lea);
    let more = json!({"permissions": ["staff", "orders", "refunds"]});
    let change = |staff: &Staff| staff.patch("roles/lead", &more).if_match(1);
    assert_eq!(change(&lea).await.json()["permission"], "refunds");
    let other = json!({"name": "more", "permissions": ["refunds"]});
    let problem = lea.post("roles", other).await.json();
    assert_eq!(problem["permission"], "refunds");
    change(&owner).await.expect(200);
    owner.delete("roles/lead").if_match(1).await.expect(412);
    owner.delete("roles/lead%00").if_match(2).await.expect(404);
    let unknown = json!({"name": "Max", "email": "max@example.org", "role": "lead\0"});
    owner.post("staff", unknown).await.expect(400);
    let in_use = owner.delete("roles/lead").if_match(2).await;
    assert_eq!(in_use.status, 409, "Lea has the role");

    // A packer may ship, and Lea may not.
    let packer = exchange(&running, "lea", "?as_role=packer").await.json();
    assert_eq!(packer["permissions"], json!(["orders"]));
    assert_eq!(packer["own_role"], json!("lead"));
    let problem = holder(&running, &packer).post("roles", lead).await.json();
    assert_eq!(problem["permission"], "staff");
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_removes_a_colleague_decides_about_the_keys() {
    let running = Running::start().await;
    let boss = hire(&running).await;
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
    let bob = running.staff(&running.staff_token(8, Permission::ALL));
    let mut secrets = Vec::new();
    for (name, owner) in [("Till", &bob), ("Books", &boss)] {
        let key = json!({"name": name, "permissions": ["orders", "api-keys"], "days": 700});
        let created = owner.post("api-keys", key).await.json();
        secrets.push(created["secret"].as_str().unwrap().to_owned());
    }
    let till = holder(&running, &exchange(&running, &secrets[0], "").await.json());
    // A key that another key made belongs to the same colleague.
    let key = json!({"name": "Spare", "permissions": ["orders"], "days": 1});
    let spare = till.post("api-keys", key).await.json();
    assert_eq!(spare["key"]["creator"], "Bob");

    let list = boss.read("api-keys").await;
    assert_eq!(list["items"][0]["name"], "Books");
    assert_eq!(list["items"][0]["creator"], "Boss");
    assert_eq!(list["items"][0]["last_used_at"], Value::Null);
    assert_eq!(list["items"][2]["name"], "Till");
    assert_eq!(list["items"][2]["created_by"], json!(bob_id));
    assert!(list["items"][2]["last_used_at"].is_string(), "{list}");

    let path = format!("staff/{bob_id}?keys=remove");
    boss.delete(&path).await.expect(204);
    let list = boss.read("api-keys").await;
    assert_eq!(list["items"].as_array().unwrap().len(), 1);
    exchange(&running, &secrets[0], "").await.expect(401);
    exchange(&running, &secrets[1], "").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_ends_the_session_of_a_lost_laptop() {
    let running = Running::start().await;
    let boss = hire(&running).await;
    let begin = "insert into staff_session (hash, staff_id, device, address)
         values (sha256('lost'), $1, 'Firefox on Linux', '203.0.113.9'), (sha256('phone'), $1, 'Chrome on Android', '203.0.113.9')";
    let begin = sqlx::query(begin).bind(Uuid::from_u128(7));
    begin.execute(&mut running.sql().await).await.unwrap();
    let path = format!("staff/{}/sessions", Uuid::from_u128(7));
    let list = async || boss.read(&path).await["items"].as_array().unwrap().clone();
    let lost = list().await;
    let lost = lost
        .iter()
        .find(|session| session["device"] == "Firefox on Linux");
    let lost = format!("{path}/{}", lost.unwrap()["id"].as_str().unwrap());
    exchange(&running, "lost", "").await.expect(200);
    boss.delete(&lost).await.expect(204);
    exchange(&running, "lost", "").await.expect(401);
    exchange(&running, "phone", "").await.expect(200);
    boss.delete(&lost).await.expect(404);
    boss.delete(&path).await.expect(204);
    assert!(list().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_owner_sees_refused_keys_and_invitations() {
    let running = Running::start().await;
    let boss = hire(&running).await;
    let curl = running
        .eu
        .clone()
        .with_header("client-address", "203.0.113.9")
        .with_header("user-agent", "curl/8.5.0");
    let key = json!({"name": "Till", "permissions": [], "days": 1});
    let created = boss.post("api-keys", key).await.json();
    let expire = sqlx::query("update api_key set expires_at = now()");
    expire.execute(&mut running.sql().await).await.unwrap();
    for _ in 0..3 {
        let secret = created["secret"].as_str().unwrap();
        let request = curl.post("/admin/v1/token", json!({}));
        request.token(secret).await.expect(401);
    }
    let guessed = json!({"invitation": "guessed", "id": Uuid::nil(), "credential": {
        "id": "eA", "rawId": "eA", "type": "public-key", "response": {"attestationObject": "eA", "clientDataJSON": "eA"}}});
    let finish = "/admin/v1/sign-in/invitation/finish";
    curl.post(finish, guessed).await.expect(403);

    let log = boss.read("sign-ins").await;
    let items = log["items"].as_array().unwrap();
    assert_eq!(items.len(), 2, "{log}");
    assert_eq!(items[0]["outcome"], "refused");
    assert_eq!(items[0]["address"], "203.0.113.9");
    assert_eq!(items[1]["outcome"], "key_refused");
    assert_eq!(items[1]["name"], "Till");
    assert_eq!(items[1]["count"], 3);
    assert_eq!(items[1]["device"], "curl");
    let packer = running.staff(&running.keys.staff_token(&[Permission::Orders]));
    packer.get("sign-ins").await.expect(403);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_line_creates_a_key_that_staff_see_and_remove() {
    let running = Running::start().await;
    let create = "create-api-key --label ERP --permissions sales,orders";
    let (secret, _) = running.tool(&Vec::from_iter(create.split(' ')));
    exchange(&running, secret.trim(), "").await.expect(200);
    let owner = hire(&running).await;
    let key = owner.read("api-keys").await["items"][0].take();
    assert_eq!(key["name"], "ERP");
    assert_eq!(key["permissions"], json!(["orders", "sales"]));

    let path = format!("api-keys/{}", key["id"].as_str().unwrap());
    owner.delete(&path).await.expect(204);
    exchange(&running, secret.trim(), "").await.expect(401);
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
    let path = "/admin/v1/sign-in/invitation/start";
    let invitation = json!({"invitation": secret});
    running.eu.post(path, invitation).await.expect(200);
    let passkeys = sqlx::query_scalar::<_, i64>("select count(*) from staff_passkey")
        .fetch_one(&mut running.sql().await)
        .await;
    assert_eq!(passkeys.unwrap(), 0, "the lost device still works");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_keeps_own_details_and_passkeys_through_a_recovery() {
    let running = Running::start().await;
    let owner = hire(&running).await;
    let prepare = "update staff set email = 'owner@localhost';
        insert into staff_passkey (credential_id, staff_id, key) select name::bytea, staff_id, '{}'::jsonb
        from (select id as staff_id from staff) staff, unnest(array['laptop', 'phone']) as name;
        insert into staff_session (hash, staff_id) select sha256('lost'), id from staff;
        insert into staff (id, name, email, role) values (gen_random_uuid(), 'Pat', 'pat@example.org', 'packer')";
    let mut sql = running.sql().await;
    sqlx::raw_sql(prepare).execute(&mut sql).await.unwrap();
    assert!(owner.read("me").await["email"].is_null());
    for (email, status) in [
        ("ada@localhost", 400),
        ("pat@example.org", 409),
        ("ada@example.org", 204),
    ] {
        let details = json!({"name": "Ada", "email": email});
        owner.post("me/details", details).await.expect(status);
    }
    let me = owner.read("me").await;
    assert_eq!(me["name"], "Ada");
    assert_eq!(me["email"], "ada@example.org");

    let start = "/admin/v1/sign-in/invitation/start";
    let spare = owner.command("me/invitation", json!({})).await;
    let challenge = running.eu.post(start, &spare).await.expect(200).json();
    let known = &challenge["options"]["publicKey"]["excludeCredentials"];
    assert_eq!(known.as_array().unwrap().len(), 2);
    exchange(&running, "lost", "").await.expect(200);
    for (nth, status) in [(0, 204), (0, 404), (1, 400)] {
        let id = me["passkeys"][nth]["id"].as_str().unwrap();
        owner
            .delete(&format!("me/passkeys/{id}"))
            .await
            .expect(status);
    }
    running.eu.post(start, &spare).await.expect(403);
    exchange(&running, "lost", "").await.expect(401);

    let key = json!({"name": "Till", "permissions": ["staff"], "days": 1});
    let key = owner.post("api-keys", key).await.json();
    let exchanged = exchange(&running, key["secret"].as_str().unwrap(), "").await;
    let of_key = holder(&running, &exchanged.json());
    of_key.post("me/invitation", json!({})).await.expect(404);

    let (link, _) = running.tool(&["create-owner", "--again", "--email="]);
    // Each start of the shop runs this.
    assert_eq!(running.tool(&["create-owner"]).0, "");
    owner.post("me/invitation", json!({})).await.expect(404);
    let (_, secret) = link.trim().split_once("secret=").unwrap();
    let recovery = json!({"invitation": secret});
    let challenge = running.eu.post(start, recovery).await.expect(200).json();
    let user = &challenge["options"]["publicKey"]["user"];
    assert_eq!(user["name"], "ada@example.org");
}
