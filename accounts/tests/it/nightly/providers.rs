//! Sign-in with the OpenID provider of npm's `oidc-provider`.

use std::{
    collections::BTreeMap,
    fs,
    path::Path,
    process::{Child, Command, Stdio},
};

use local_servers::free_port;
use serde_json::{Value, json};
use test_support::{Client, eventually, field, tools::from_npm};

use crate::running::Running;

const REDIRECT: &str = "http://localhost/sign-in/with/local/return";

struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn start_provider(folder: &Path, port: u16) -> Node {
    let script = folder.join("server.mjs");
    fs::copy(
        concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/oidc-provider/server.mjs"
        ),
        &script,
    )
    .unwrap();
    let mut node = Command::new("node");
    node.arg(&script)
        .args([&port.to_string(), REDIRECT])
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    Node(node.spawn().unwrap())
}

/// Follows redirects and fills forms in a new browser, until the provider sends it back to the shop.
/// Returns `state` and `code`.
async fn sign_in(url: &str, login: &str) -> Value {
    let browser = Client::browser(url);
    let mut page = browser.get(url).await;
    for _ in 0..10 {
        if page.location().is_empty() {
            let (_, action) = page.text.split_once("action=\"").unwrap();
            let (action, _) = action.split_once('"').unwrap();
            let prompt = field(&page.text, "prompt");
            let fields = [("prompt", prompt), ("login", login), ("password", "any")];
            page = browser.form(action, fields).await;
            continue;
        }
        let next = page.url.join(page.location()).unwrap();
        if next.as_str().starts_with(REDIRECT) {
            let found: BTreeMap<_, _> = next.query_pairs().into_owned().collect();
            return json!({"state": found["state"], "code": found["code"]});
        }
        page = browser.get(next.as_str()).await;
    }
    panic!("the provider did not send the browser back")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_links_an_identity_unless_the_provider_runs_the_domain() {
    let folder = from_npm("oidc-provider@9.16.1");
    let port = free_port().unwrap();
    let _node = start_provider(folder.path(), port);
    let issuer = format!("http://localhost:{port}");
    let settings = json!([{"id": "local", "name": "Local", "issuer": issuer, "client_id": "shop", "client_secret": "secret",
        "email_domains": ["mail.example"]}]);
    let file = folder.path().join("providers.json");
    fs::write(&file, settings.to_string()).unwrap();
    let running = Running::start_with(&["--providers-file", file.to_str().unwrap()]).await;
    let provider = Client::new(issuer);
    eventually("the provider", async || {
        provider.get("/").try_send().await.ok()
    })
    .await;
    let shop = &running.eu;
    let returned = async |login: &str| {
        let begun = shop.post("/v1/sign-in/oidc/local", json!({})).await;
        sign_in(begun.expect(200).json()["url"].as_str().unwrap(), login).await
    };
    const FINISH: &str = "/v1/sign-in/oidc/local/finish";

    let back = returned("ada@example.org").await;
    let unproved = shop.post(FINISH, &back).await.expect(202).json();
    assert_eq!(unproved["email"], json!("ada@example.org"), "{unproved}");
    assert_eq!(
        shop.post(FINISH, &back).await.status,
        403,
        "the same return signed in twice"
    );
    let code = running.code("ada@example.org", 1).await;
    let proof = json!({"email": "ada@example.org", "code": code, "identity": unproved["identity"]});
    let first = shop
        .post("/v1/sign-in/verify", &proof)
        .await
        .expect(200)
        .json();
    let (status, second) = shop
        .post(FINISH, &returned("ada@example.org").await)
        .await
        .parts();
    assert_eq!(status, 200, "the identity is linked now");
    assert_eq!(
        second["user"]["id"], first["user"]["id"],
        "the identity is linked now"
    );

    let trusted = shop
        .post(FINISH, &returned("bob@mail.example").await)
        .await
        .expect(200)
        .json();
    assert_eq!(trusted["user"]["email"], json!("bob@mail.example"));
}
