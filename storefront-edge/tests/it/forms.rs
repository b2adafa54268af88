//! Forms of other sites, and pages while services are unavailable.

use std::sync::atomic::Ordering;

use http::Method;
use test_support::until;

use super::{
    inventory::Inventory,
    scripted::{Scripted, is_stale_after_error, plain},
    shop::Shop,
};

const NOBODY: &str = "eu=127.0.0.1:9";

#[tokio::test(flavor = "multi_thread")]
async fn the_edge_rejects_forms_of_other_sites() {
    let shop = Shop::start(NOBODY, &[]).await;
    let post = async |path: &str, headers: &[(&str, &str)]| {
        let mut request = shop
            .request(Method::POST, path)
            .body("sku=LAMP-S&quantity=1")
            .header("content-type", "application/x-www-form-urlencoded")
            .header("accept", "text/html");
        for (name, value) in headers {
            request = request.header(name, value);
        }
        shop.follow(request).await
    };
    let session = ("cookie", "session=eu_x");
    let own = shop.base.clone();
    for path in [
        "/cart/add",
        "/cart/again",
        "/cart/update",
        "/cart/codes",
        "/checkout",
        "/checkout/update",
        "/sign-in",
        "/sign-in/code",
        "/account/delete",
    ] {
        for foreign in [
            ("sec-fetch-site", "cross-site"),
            ("sec-fetch-site", "same-site"),
            ("origin", "null"),
            ("origin", "http://a.example"),
        ] {
            let page = post(path, &[foreign, session]).await;
            assert!(
                page.status == 403 && page.text.contains("only from our own pages"),
                "{path} {foreign:?}: {page}"
            );
        }
        let page = post(path, &[session]).await;
        assert!(
            page.status == 403 && page.text.contains("only from our own pages"),
            "{path}: {page}"
        );
    }
    // The edge accepts the form. `orders` is unavailable in this test.
    assert_eq!(
        post("/cart/add", &[("origin", &own), session]).await.status,
        503
    );
    assert_eq!(
        post("/cart/add", &[("sec-fetch-site", "same-origin"), session])
            .await
            .status,
        503
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_form_gets_a_page_with_the_reason() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let shop = Shop::start(NOBODY, &[]).await;
    let send = async |framing: &str, body: &str| {
        let mut stream = tokio::net::TcpStream::connect(shop.base.trim_start_matches("http://"))
            .await
            .unwrap();
        let own = format!(
            "Host: x\r\nSec-Fetch-Site: same-origin\r\nConnection: close\r\n{framing}\r\n\r\n{body}"
        );
        stream
            .write_all(format!("POST /cart/add HTTP/1.1\r\n{own}").as_bytes())
            .await
            .unwrap();
        let mut said = String::new();
        stream.read_to_string(&mut said).await.unwrap();
        said
    };
    let large = "x".repeat(70_000);
    let said = send(&format!("Content-Length: {}", large.len()), &large).await;
    assert!(
        said.starts_with("HTTP/1.1 413 ")
            && said.contains("connection: close")
            && said.contains("enter a shorter text"),
        "{said}"
    );
    let said = send("Transfer-Encoding: chunked", "no length\r\n").await;
    assert!(
        said.starts_with("HTTP/1.1 400 ") && said.contains("check what you entered"),
        "{said}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_have_a_content_security_policy() {
    let shop = Shop::start(NOBODY, &[]).await;
    let policy = async |path: &str| {
        let answer = shop.page(path).await;
        let text = |name: &str| answer.header(name).to_owned();
        assert_eq!(text("x-content-type-options").as_str(), "nosniff", "{path}");
        assert_eq!(text("referrer-policy").as_str(), "same-origin", "{path}");
        assert_eq!(text("cross-origin-opener-policy"), "same-origin");
        assert!(
            text("permissions-policy").contains("camera=()")
                && text("content-type").starts_with("text/html")
        );
        text("content-security-policy")
    };
    for page in [
        "/",
        "/products/lamp",
        "/products?q=x",
        "/products/nothing",
        "/sign-in",
        "/cart",
        "/orders/x",
    ] {
        let policy = policy(page).await;
        for part in [
            "default-src 'none'",
            "script-src 'self';",
            "connect-src 'self'",
            "frame-ancestors 'none'",
            "form-action 'self'",
        ] {
            assert!(policy.contains(part), "{page}: {policy}");
        }
    }
    let page = shop.page("/products/lamp").await.text;
    for asset in page.split('"').filter(|part| part.starts_with("/assets/")) {
        let answer = shop.page(asset).await;
        assert_eq!(answer.status, 200, "{asset}");
        assert!(answer.header("cache-control").contains("immutable"));
    }
    assert!(
        page.contains("data-stock=\"/v1/products/lamp/stock\"")
            && !page.contains("<script>")
            && !page.contains("style=")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_shows_current_stock_while_the_catalog_is_unavailable() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 9).await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    shop.until_available(9).await;
    assert!(
        !shop
            .page("/products/lamp")
            .await
            .text
            .contains("temporarily unavailable")
    );
    shop.catalog.is_broken.store(true, Ordering::SeqCst);
    shop.catalog.purge(5, "nothing that is here");
    until("the page to say so", async || {
        let answer = shop.page("/products/lamp").await;
        is_stale_after_error(&answer) && answer.text.contains("catalog is temporarily unavailable")
    })
    .await;
    inventory.buy("LAMP-S", 2).await;
    shop.until_shown("/products/lamp", "7 left<").await;
    // Many shoppers look at the page, and the edge asks the catalog about once a second.
    let asked = shop.catalog.asked.load(Ordering::SeqCst);
    for _ in 0..200 {
        shop.page("/products/lamp").await;
    }
    assert!(shop.catalog.asked.load(Ordering::SeqCst) - asked < 20);
    shop.catalog.is_broken.store(false, Ordering::SeqCst);
    until("all well", async || {
        !shop
            .page("/products/lamp")
            .await
            .text
            .contains("temporarily unavailable")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_sign_in_keeps_the_form() {
    let shop = Shop::start(NOBODY, &[]).await;
    let answer = shop
        .encoded_form("/sign-in", "contact=ann%40example.org")
        .await;
    assert!(answer.status == 503 && answer.headers.contains_key("retry-after"));
    answer.has("cannot sign you in right now");
    answer.has("value=\"ann@example.org\"");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_who_signs_in_returns_to_the_page() {
    let accounts = Scripted::start(|_| async { plain(200, "{}") }).await;
    let shop = Shop::start(NOBODY, &["--accounts", &accounts.address]).await;
    let sign_in = async |cookie: &str| {
        let form = shop.encoded_form("/sign-in/code", "contact=ann%40example.org&code=123456");
        form.header("cookie", cookie).await.location().to_owned()
    };
    let refused = shop.get("/products/lamp/review").await;
    let form = shop.get(refused.location()).await;
    let cookie = form.header("set-cookie").split(';').next().unwrap();
    assert_eq!(sign_in(cookie).await, "/products/lamp/review");
    for other in [
        "//evil.example",
        "/\t/evil.example",
        "/\\evil.example",
        "https://evil.example",
        "/sign-in",
    ] {
        assert_eq!(
            sign_in(&format!("next={other}")).await,
            "/account",
            "{other}"
        );
    }
}
