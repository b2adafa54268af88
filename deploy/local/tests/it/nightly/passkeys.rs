//! Passkeys of shoppers and staff, in Chromium with its virtual authenticator.

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::Page;

use crate::{
    mailbox::new_email,
    running::Running,
    sign_in::{owner_link, sign_in_with_chromium},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_passkey_opens_the_account_from_the_form() {
    let running = Running::exclusive().await;
    let shop = running.on_localhost(ProcessKind::Edge);
    let address = new_email();
    let mut page = Page::open();
    sign_in_with_chromium(&mut page, &running, &address).await;
    page.wait(
        "the button",
        "!!document.querySelector('[data-passkey=add]:not([hidden])')",
    );
    page.run("document.querySelector('[data-passkey=add]').click()");
    page.wait(
        "the new passkey",
        "document.body.innerText.includes('Passkey for')",
    );
    page.run("document.querySelector('form[action=\"/sign-out\"] button').click()");
    page.wait("the sign-out", "location.pathname == '/'");

    // Keep the response of the passkey, as a thief would.
    let spy = "const real = fetch; window.fetch = (path, options) => {
        if (path.endsWith('/finish')) sessionStorage.stolen = JSON.stringify([path, options.body]);
        return real(path, options);
    }";
    page.send("Page.enable", json!({}));
    page.send(
        "Page.addScriptToEvaluateOnNewDocument",
        json!({"source": spy}),
    );
    // The browser offers the passkey in the form, and the virtual authenticator accepts.
    page.visit(&format!("{shop}/sign-in"));
    page.wait(
        "the sign-in with the passkey",
        "location.pathname == '/account'",
    );
    page.wait(
        "the same account",
        &format!("document.body.innerText.includes('{address}')"),
    );
    let replay = "(([path, body]) => fetch(path, {method: 'POST', headers: {'Content-Type': 'application/json'}, body})
        .then((answer) => answer.status))(JSON.parse(sessionStorage.stolen))";
    assert_eq!(page.run(replay), 403, "the same response signed in twice");
}

/// A challenge ends after five minutes. Here, minutes take half a second.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_form_offers_passkeys_for_longer_than_a_challenge_is_valid() {
    let running = Running::exclusive().await;
    let shop = running.on_localhost(ProcessKind::Edge);
    let mut page = Page::open();
    let spy = "const [wait, ask] = [setTimeout, fetch];
        window.setTimeout = (act, ms) => wait(act, ms >= 60000 ? 500 : ms);
        window.challenges = 0;
        window.fetch = (path, options) => {
            if (path.endsWith('/passkey/start')) window.challenges += 1;
            return ask(path, options);
        }";
    page.send("Page.enable", json!({}));
    page.send(
        "Page.addScriptToEvaluateOnNewDocument",
        json!({"source": spy}),
    );
    page.visit(&format!("{shop}/sign-in"));
    page.wait("the third challenge", "window.challenges >= 3");
    page.wait(
        "no error",
        "document.getElementById('passkey-failed').hidden",
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_owner_opens_the_link_and_invites_a_packer() {
    let running = Running::exclusive().await;
    let dashboard = running.on_localhost(ProcessKind::Admin);
    let mut page = Page::open();
    let accept = |page: &mut Page, link: &str, role: &str| {
        page.visit(link);
        page.click("[data-secret]");
        page.wait(
            "the dashboard",
            &format!("location.pathname == '/' && document.body.textContent.includes('{role}')"),
        );
    };
    accept(&mut page, &owner_link(&running, &dashboard), "owner");
    assert_eq!(
        owner_link(&running, &dashboard),
        "",
        "a second link would create a second owner"
    );
    // For browsers, `127.0.0.1` is another site than `localhost`.
    page.visit(&format!(
        "http://{}",
        running.topology().http_of(ProcessKind::Edge)[0]
    ));
    page.wait_loaded("location.hostname == '127.0.0.1'");
    page.run(&format!("location.assign('{dashboard}/orders')"));
    page.wait_for_path("/orders");

    let ask = |method: &str, path: &str, body: &Value| {
        let body = if body.is_null() {
            String::new()
        } else {
            format!(", body: JSON.stringify({body})")
        };
        let options = format!(
            "{{method: '{method}', headers: {{'Content-Type': 'application/json'}}{body}}}"
        );
        format!(
            "fetch('/admin/v1/{path}', {options}).then(async (a) => [a.status, await a.json().catch(() => null)])"
        )
    };
    let colleague = json!({"name": "Pat", "email": new_email(), "role": "packer"});
    let invited = page.run(&ask("POST", "staff", &colleague));
    assert_eq!(invited[0], 201, "{invited}");
    for path in ["orders?status=paid", "products", "staff", "discounts"] {
        assert_eq!(page.run(&ask("GET", path, &Value::Null))[0], 200, "{path}");
    }
    page.run("document.querySelector('form[action=\"/sign-out\"] button').click()");
    page.wait("the sign-out", "location.pathname == '/sign-in'");
    assert_eq!(
        page.run(&ask("GET", "orders?status=paid", &Value::Null))[0],
        401
    );

    let link = format!(
        "{dashboard}/invitation?secret={}",
        invited[1]["invitation"].as_str().unwrap()
    );
    accept(&mut page, &link, "packer");
    assert_eq!(
        page.run(&ask("GET", "orders?status=paid", &Value::Null))[0],
        200
    );
    let refused = page.run(&ask("POST", "staff", &colleague));
    assert_eq!(refused[0], json!(403), "{refused}");
    assert_eq!(refused[1]["permission"], json!("staff"), "{refused}");
    assert_eq!(
        page.run(&ask("POST", "purge", &json!({"everything": true})))[1]["permission"],
        "purge"
    );
    page.run("document.querySelector('form[action=\"/sign-out\"] button').click()");
    page.wait("the sign-out", "location.pathname == '/sign-in'");
    // Without an invitation, the same button asks for a passkey.
    accept(&mut page, &format!("{dashboard}/sign-in"), "Today");

    // The device that has the first passkey makes no second one, but a security key does.
    let invited = page.run(&ask("POST", "me/invitation", &json!({})));
    let secret = invited[1]["invitation"].as_str().unwrap();
    let link = format!("{dashboard}/invitation?secret={secret}");
    page.visit(&link);
    page.wait("the page", "document.readyState == 'complete'");
    page.run("document.querySelector('[data-secret]').click()");
    page.wait("the refusal", "!document.getElementById('failed').hidden");
    page.send("WebAuthn.disable", json!({}));
    page.send("WebAuthn.enable", json!({}));
    let key = json!({"protocol": "ctap2", "transport": "usb", "hasResidentKey": true, "hasUserVerification": true,
        "isUserVerified": true, "automaticPresenceSimulation": true});
    page.send("WebAuthn.addVirtualAuthenticator", json!({"options": key}));
    accept(&mut page, &link, "Today");
    let me = page.run(&ask("GET", "me", &Value::Null));
    assert_eq!(me[1]["passkeys"].as_array().unwrap().len(), 2, "{me}");
    page.run("document.querySelector('form[action=\"/sign-out\"] button').click()");
    page.wait("the sign-out", "location.pathname == '/sign-in'");
    accept(&mut page, &format!("{dashboard}/sign-in"), "Today");
}
