//! A theme loads its own scripts, and they hear what shoppers do.

use std::fs;

use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::{Page, until};

use crate::{
    buying::{CART, Guest, order},
    shop::Shop,
};

const NOBODY: &str = "eu=127.0.0.1:9";

/// Notes each event, and each page that has loaded.
const LISTENER: &str = "
    const note = (key, entry) => { sessionStorage[key] = JSON.stringify([...JSON.parse(sessionStorage[key] ?? '[]'), entry]) };
    for (const name of ['view_item', 'add_to_cart', 'begin_checkout', 'purchase']) {
        addEventListener(`storefront:${name}`, ({detail}) => note('events', {name, ...detail}));
    }
    addEventListener('load', () => note('pages', location.pathname));";

fn theme(script: &str) -> TempDir {
    let theme = tempfile::tempdir().unwrap();
    let assets = theme.path().join("assets");
    fs::create_dir_all(assets.join("img")).unwrap();
    fs::write(assets.join("stats.js"), script).unwrap();
    fs::write(assets.join("shop.js"), "// mine").unwrap();
    fs::write(assets.join("img/a b.png"), [0x89, 0xff, 0]).unwrap();
    fs::write(assets.join(".env"), "secret").unwrap();
    let head = r#"<script src="{{ asset("stats.js") }}" defer></script>
        <link rel="prefetch" href="{{ asset("img/a b.png") }}"><link rel="prefetch" href="{{ asset("shop.js") }}">
        {% if not is_sensitive %}<meta name="tracked">{% endif %}"#;
    fs::write(theme.path().join("head.html"), head).unwrap();
    theme
}

fn urls<'a>(page: &'a str, start: &str) -> Vec<&'a str> {
    let parts = page.split('"');
    parts.filter(|part| part.starts_with(start)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_url_of_a_themes_file_changes_with_its_content() {
    let mut former: Option<String> = None;
    for script in ["// first", "// second"] {
        let theme = theme(script);
        let shop = Shop::start(NOBODY, &["--theme", theme.path().to_str().unwrap()]).await;
        let page = shop.page("/de/products").await.text;
        let url = urls(&page, "/assets/stats-")[0];
        let file = shop.get(url).await.expect(200);
        assert_eq!(file.text, script);
        assert!(file.header("content-type").starts_with("text/javascript"));
        assert!(file.header("cache-control").contains("immutable"));
        // During a rolling upgrade, another edge may have rendered the page.
        if let Some(former) = former.replace(url.to_owned()) {
            let file = shop.get(&former).await.expect(200);
            assert_eq!(file.header("cache-control"), "no-store");
        }
        let image = shop.get(urls(&page, "/assets/img/")[0]).await.expect(200);
        assert_eq!(image.header("content-type"), "image/png");
        assert_eq!(image.bytes[..], [0x89, 0xff, 0]);
        let mut own = 0;
        for url in urls(&page, "/assets/shop-") {
            let file = shop.get(url).await.expect(200);
            assert!(file.header("cache-control").contains("immutable"), "{url}");
            own += usize::from(file.text == "// mine");
        }
        assert_eq!(own, 1, "the built-in script has the same name");
        for hidden in [
            "/assets/.env",
            "/assets/..%2Fhead.html",
            "/assets/head.html",
        ] {
            shop.get(hidden).await.expect(404);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn script_origins_extend_the_policy_except_on_sensitive_pages() {
    let theme = theme("");
    let shop = Shop::start(NOBODY, &["--theme", theme.path().to_str().unwrap()]).await;
    let policy = async |path: &str| {
        let page = shop.get(path).await;
        page.header("content-security-policy").to_owned()
    };
    let strict = policy("/products/lamp").await;
    let origin = "https://stats.example";
    *shop.catalog.front_end.lock().unwrap() = json!({"script_origins": [origin]});
    shop.catalog.purge(1, "shop");
    until("the origin", async || {
        policy("/products/lamp").await != strict
    })
    .await;
    let both = format!("script-src 'self' {origin}; connect-src 'self' {origin};");
    for path in ["/", "/de/products", "/products/lamp", "/cart"] {
        let extended = policy(path).await;
        assert!(extended.contains(&both), "{path}: {extended}");
        assert_eq!(extended.replace(&format!(" {origin}"), ""), strict);
        shop.get(path).await.has("name=\"tracked\"");
    }
    let tracked = format!("/orders/{CART}/track?token=x");
    for path in ["/checkout", "/de/sign-in", "/account", "/track", &tracked] {
        assert_eq!(policy(path).await, strict, "{path}");
        assert!(!shop.get(path).await.text.contains("name=\"tracked\""));
    }
    let secret = shop.get("/cart?token=x").await;
    assert_eq!(secret.header("content-security-policy"), strict);
    assert_eq!(secret.header("referrer-policy"), "strict-origin");
}

fn noted(key: &str) -> String {
    format!("JSON.parse(sessionStorage.{key} ?? '[]')")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_themes_script_hears_each_step_of_a_purchase_once() {
    let theme = theme(LISTENER);
    let guest = Guest::start(&["--theme", theme.path().to_str().unwrap()]).await;
    let events = tokio::task::block_in_place(|| {
        let mut page = Page::open();
        let loaded = |page: &mut Page, path: &str, times: u8| {
            let pages = noted("pages");
            let has_loaded =
                format!("{pages}.filter((path) => path == '{path}').length >= {times}");
            page.wait(path, &has_loaded);
        };
        page.visit(&format!("{}/products/lamp?variant=LAMP-S", guest.base));
        loaded(&mut page, "/products/lamp", 1);
        let add = "document.querySelector('#quantity').value = 2; document.querySelector('.buy .button').click()";
        guest.will_say(400, "invalid-request", &json!({"reason": "too_many_units"}));
        page.run(add);
        page.wait(
            "the refusal",
            "!!document.querySelector('dialog[open] .note')",
        );
        page.run("document.querySelector('dialog').close()");
        guest.will_answer(json!({"lines": [], "discounts": [], "total": null}));
        page.run(add);
        page.wait("the cart", "!!document.querySelector('dialog[open]')");
        page.run("document.querySelector('dialog a[href$=checkout]').click()");
        loaded(&mut page, "/checkout", 1);

        guest.will_answer(order());
        let fields = json!({"cart_id": CART, "name": "Ann", "line1": "Street 1", "city": "Oslo",
            "postal_code": "1", "country": "NO", "contact": "ann@example.org"});
        page.run(&format!(
            "void fetch('/checkout', {{method: 'POST', body: new URLSearchParams({fields})}}).then(({{url}}) => location.assign(url))"
        ));
        // The page loads again by itself, because it waits for digital goods.
        loaded(&mut page, &format!("/orders/{CART}"), 2);
        page.visit(&format!("{}/products", guest.base));
        loaded(&mut page, "/products", 1);
        page.run(&noted("events"))
    });
    let lamps = |name: &str, quantity: u32, value: u32| -> Value {
        let item =
            json!({"item_id": "LAMP-S", "item_name": "Lamp", "price": 42, "quantity": quantity});
        json!({"name": name, "currency": "USD", "value": value, "items": [item]})
    };
    let song = json!({"item_id": "SONG", "item_name": "Song", "price": 42, "quantity": 1});
    let purchase = json!({"name": "purchase", "currency": "USD", "value": 42, "items": [song],
        "transaction_id": "1", "shipping": 0, "tax": 0, "total": 42});
    let expected = [
        lamps("view_item", 1, 42),
        lamps("add_to_cart", 2, 84),
        // The cart has a discount.
        lamps("begin_checkout", 1, 40),
        purchase,
    ];
    assert_eq!(events, json!(expected));
    let later = guest.get(&format!("/orders/{CART}")).await.expect(200);
    assert!(!later.text.contains("data-event"), "{later}");
    assert!(!later.text.contains("name=\"tracked\""), "{later}");
    let bought = format!("bought={CART}");
    let confirmation = guest.get_with_cookie(&format!("/orders/{CART}"), &bought);
    confirmation.await.has("name=\"tracked\"");
}
