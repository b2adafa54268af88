//! A shopper signs in with the forms of the pages, and finds the code in the mailbox.

use deploy_api::ProcessKind;
use test_support::{Client, Shopper, until};

use crate::{
    mailbox::new_email,
    running::{Running, lamps},
    sign_in::{code_for, without_leak},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_signs_in_with_a_code_and_keeps_the_cart() {
    let running = Running::shared().await;
    running.sell(&lamps("sign-in")).await;
    let browser = Client::browser(running.address(ProcessKind::Edge));
    let open = |path: &str| without_leak(browser.get(path));
    let submit = |path: &str, form: &str| without_leak(browser.encoded_form(path, form));
    let session = || browser.cookies().remove("session").unwrap_or_default();
    let added = submit("/cart/add", "sku=CALM-sign-in&quantity=2").await;
    assert_eq!(added.location(), "/cart");
    let refused = open("/account/addresses").await;
    open(refused.location()).await.has("Send me a code");
    let address = new_email();
    let contact = format!("contact={address}");
    let page = submit("/sign-in", &contact).await.expect(200);
    page.has("6-digit code");
    page.has(&address);

    let code = code_for(&running, &address).await;
    let wrong = submit("/sign-in/code", &format!("{contact}&code=1")).await;
    wrong.expect(403).has("does not match");
    let guest = session();
    let right = submit("/sign-in/code", &format!("{contact}&code={code}")).await;
    assert_eq!(right.location(), "/account/addresses");
    assert_ne!(session(), guest);

    let account = open("/account").await;
    account.has(&address);
    account.has("(this device)");
    open("/cart").await.has("Calm Lamp");

    // The session ends at every edge.
    let token = session();
    assert_eq!(submit("/sign-out", "").await.location(), "/");
    assert_eq!(session(), "");
    for edge in running.edges() {
        let former = Shopper::new(edge, &token);
        until("the end of the session", async || {
            former.get("/v1/sessions").await.status == 401
        })
        .await;
    }
}
