//! Sign-in with the OpenID provider of npm's `oidc-provider`.

use std::{
    collections::BTreeMap,
    fs,
    path::Path,
    process::{Child, Command, Stdio},
};

use local_servers::free_port;
use reqwest::{Client, Method, Response, Url, header, redirect::Policy};
use serde_json::{Value, json};
use test_support::tools::from_npm;

use crate::running::{Running, eventually};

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

/// A browser that signs in at the provider.
struct Browser {
    http: Client,
    cookies: BTreeMap<String, String>,
}

impl Browser {
    async fn send(&mut self, method: Method, url: &str, form: &[(&str, &str)]) -> Response {
        let cookies = self
            .cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("; ");
        let answer = self
            .http
            .request(method, url)
            .header(header::COOKIE, cookies)
            .form(form)
            .send()
            .await
            .unwrap();
        for cookie in answer.headers().get_all(header::SET_COOKIE) {
            let (name, value) = cookie
                .to_str()
                .unwrap()
                .split(';')
                .next()
                .unwrap()
                .split_once('=')
                .unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
        answer
    }

    /// Follows redirects and fills forms until the provider sends the browser back to the shop.
    /// Returns `state` and `code`.
    async fn sign_in(&mut self, url: &str, login: &str) -> Value {
        let mut answer = self.send(Method::GET, url, &[]).await;
        for _ in 0..10 {
            if let Some(next) = answer
                .headers()
                .get(header::LOCATION)
                .map(|next| next.to_str().unwrap().to_owned())
            {
                if next.starts_with(REDIRECT) {
                    let pairs = Url::parse(&next).unwrap();
                    let found: BTreeMap<_, _> = pairs.query_pairs().into_owned().collect();
                    return json!({"state": found["state"], "code": found["code"]});
                }
                let next = answer.url().join(&next).unwrap();
                answer = self.send(Method::GET, next.as_str(), &[]).await;
                continue;
            }
            let page = answer.text().await.unwrap();
            let value = |before: &str| {
                page.split_once(before)
                    .unwrap()
                    .1
                    .split('"')
                    .next()
                    .unwrap()
                    .to_owned()
            };
            let action = value("action=\"");
            let prompt = value("name=\"prompt\" value=\"");
            answer = self
                .send(
                    Method::POST,
                    &action,
                    &[("prompt", &prompt), ("login", login), ("password", "any")],
                )
                .await;
        }
        panic!("the provider did not send the browser back")
    }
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
    let http = Client::builder().redirect(Policy::none()).build().unwrap();
    eventually("the provider", async || http.get(&issuer).send().await.ok()).await;
    let send = async |path: &str, body: &Value| {
        let answer = running
            .request(Method::POST, path, "")
            .json(body)
            .send()
            .await
            .unwrap();
        (
            answer.status().as_u16(),
            answer.json::<Value>().await.unwrap(),
        )
    };
    let returned = async |login: &str| {
        let (status, begun) = send("/v1/sign-in/oidc/local", &json!({})).await;
        assert_eq!(status, 200, "{begun}");
        let mut browser = Browser {
            http: http.clone(),
            cookies: BTreeMap::new(),
        };
        browser.sign_in(begun["url"].as_str().unwrap(), login).await
    };
    const FINISH: &str = "/v1/sign-in/oidc/local/finish";

    let back = returned("ada@example.org").await;
    let (status, unproved) = send(FINISH, &back).await;
    assert_eq!(status, 202, "{unproved}");
    assert_eq!(unproved["email"], json!("ada@example.org"), "{unproved}");
    assert_eq!(
        send(FINISH, &back).await.0,
        403,
        "the same return signed in twice"
    );
    let code = running.code("ada@example.org", 1).await;
    let proof = json!({"email": "ada@example.org", "code": code, "identity": unproved["identity"]});
    let (status, first) = send("/v1/sign-in/verify", &proof).await;
    assert_eq!(status, 200, "{first}");
    let (status, second) = send(FINISH, &returned("ada@example.org").await).await;
    assert_eq!(status, 200, "the identity is linked now");
    assert_eq!(
        second["user"]["id"], first["user"]["id"],
        "the identity is linked now"
    );

    let (status, trusted) = send(FINISH, &returned("bob@mail.example").await).await;
    assert_eq!(status, 200);
    assert_eq!(trusted["user"]["email"], json!("bob@mail.example"));
}
