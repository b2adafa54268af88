//! A merchant's own shop: name, color, pages, languages, and what search engines read.

use http::Method;
use serde_json::json;
use test_support::eventually;

use super::{
    scripted::{Asked, Edge, catalog, plain},
    shop::Shop,
};

const NOBODY: &str = "eu=127.0.0.1:9";

#[tokio::test(flavor = "multi_thread")]
async fn the_merchants_choices_are_on_every_page_at_once() {
    let shop = Shop::start(NOBODY, &[]).await;
    shop.page("/").await.has("Common Goods");
    shop.page("/products/lamp").await.has("Common Goods");
    let terms = json!({"title": {"en": "Terms", "de": "AGB"}, "text": {"en": "<p>Be fair.</p>", "de": "<p>Seien Sie fair.</p>"}});
    *shop.catalog.profile.lock().unwrap() = json!({
        "name": "The Shed", "color": "#a03020", "headline": {"en": "Tools for life", "de": "Werkzeug fürs Leben"},
        "menu": [{"title": {"en": "Gifts"}, "link": "/products?max_price=50"}], "pages": {"terms": terms},
        "categories": {"home": {"de": "Wohnen"}},
    });
    shop.catalog.purge(1, "shop");
    let page = shop.until_shown("/", "The Shed").await.text;
    assert!(
        page.contains("Tools for life")
            && page.contains(">Gifts</a>")
            && page.contains("/pages/terms"),
        "{page}"
    );
    shop.page("/products/lamp").await.has("The Shed");
    shop.page("/cart").await.has("The Shed");
    let style = page
        .split('"')
        .find(|part| part.starts_with("/assets/shop-") && part.ends_with(".css"))
        .unwrap();
    shop.page(style).await.has("--act:#a03020");
    shop.page("/pages/terms").await.has("<p>Be fair.</p>");
    assert_eq!(shop.page("/pages/imprint").await.status, 404);
    let german = shop.page("/de").await.text;
    for part in [
        "<html lang=\"de\"",
        "Werkzeug fürs Leben",
        "Wohnen",
        "/de/pages/terms",
        "42,00\u{a0}$",
        "In den Warenkorb",
    ] {
        let page = if part == "In den Warenkorb" {
            shop.page("/de/products/lamp").await.text
        } else {
            german.clone()
        };
        assert!(page.contains(part), "no {part:?}: {page}");
    }
    shop.page("/de/pages/terms").await.has("Seien Sie fair.");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_shop_shows_its_own_brand_and_nothing_of_the_demo() {
    let shop = Shop::start(NOBODY, &["--shop-name", "Bean There"]).await;
    let home_with = async |sequence: u64, images, part: &str| {
        *shop.catalog.brand_images.lock().unwrap() = images;
        shop.catalog.purge(sequence, "shop");
        shop.until_shown("/", part).await.text
    };
    *shop.catalog.profile.lock().unwrap() = json!({});
    let mut all = home_with(1, json!({}), "<title>Bean There</title>").await;
    let page = all.clone();
    for asset in page.split('"').filter(|part| part.starts_with("/assets/")) {
        all += &shop.page(asset).await.text;
    }
    all += &shop.page("/manifest.webmanifest").await.text;
    for part in [
        "Common Goods",
        "#17523f",
        "armchair",
        "room pine",
        "Things that last",
        "We promise",
    ] {
        assert!(!all.contains(part), "{part}");
    }

    let own = json!({"icon": "/images/bean.png", "banner": "/images/cups-1600.jpg"});
    let page = home_with(2, own, "/images/cups-800.jpg 800w").await;
    assert!(
        page.contains("rel=\"icon\" href=\"/images/bean.png\""),
        "{page}"
    );
    let manifest = shop.page("/manifest.webmanifest").await;
    manifest.has("/images/bean.png");

    let demo = include_str!("../../../deploy/local/assets/demo-shop.json");
    let page = home_with(3, serde_json::from_str(demo).unwrap(), "armchair").await;
    assert!(page.contains("room pine"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_page_has_its_address_in_each_language() {
    let shop = Shop::start(NOBODY, &["--shop-url", "https://shop.example"]).await;
    let page = shop.page("/de/products/lamp?utm_source=x").await.text;
    for part in [
        "<link rel=\"canonical\" href=\"https://shop.example/de/products/lamp\">",
        "hreflang=\"en\" href=\"https://shop.example/products/lamp\"",
        "property=\"og:title\" content=\"Lamp",
        "\"@type\": \"BreadcrumbList\"",
        "\"@type\": \"Offer\"",
    ] {
        assert!(
            page.replace("&#x2f;", "/").contains(part),
            "no {part}: {page}"
        );
    }
    // A form leads to a page in the same language, and a browser that comes from a mail gets its
    // own.
    let sent = shop.get("/de/orders/x/track").await;
    sent.has("Hier ist nichts");
    let signed_out = shop
        .request(Method::POST, "/de/sign-out")
        .header("sec-fetch-site", "same-origin")
        .await;
    assert_eq!(signed_out.location(), "/de/");
    let from = async |site: &str| {
        let request = shop.get("/cart/x").header("accept", "text/html");
        request
            .header("accept-language", "de-AT,en;q=0.5")
            .header("sec-fetch-site", site)
            .await
            .text
    };
    assert!(
        from("none").await.contains("Hier ist nichts")
            && from("same-origin").await.contains("Page not found")
    );
    shop.page("/robots.txt").await.has("Disallow: /de/cart\n");
    let pages = shop.page("/sitemaps/pages.xml").await;
    pages.has("<loc>https://shop.example/products?category=home%2Flamps</loc>");
    let german = "hreflang=\"de\" href=\"https://shop.example/de/products?category=home%2Flamps\"";
    pages.has(german);
    shop.page("/sitemap.xml")
        .await
        .has("/sitemaps/products-0.xml");
    assert_eq!(
        shop.page("/internal/v1/sitemaps/0").await.status,
        404,
        "a client reads an internal response from the cache"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn arabic_pages_run_from_right_to_left() {
    let theme = tempfile::tempdir().unwrap();
    std::fs::create_dir(theme.path().join("locales")).unwrap();
    let texts = "language = ar\nlanguage-name = العربية\ncart = السلة\n";
    std::fs::write(theme.path().join("locales/ar.ftl"), texts).unwrap();
    let folder = theme.path().to_string_lossy().into_owned();
    let shop = Shop::start(NOBODY, &["--theme", &folder]).await;
    *shop.catalog.profile.lock().unwrap() =
        json!({"name": "متجر", "languages": ["en", "ar"], "headline": {"ar": "أشياء تدوم"}});
    shop.catalog.purge(1, "shop");
    let page = shop.until_shown("/ar", "أشياء تدوم").await;
    page.has("<html lang=\"ar\" dir=\"rtl\"");
    page.has("<span>السلة</span>");
    shop.page("/").await.has("<html lang=\"en\" dir=\"ltr\"");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_theme_replaces_templates_texts_and_colors() {
    let theme = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(theme.path().join(name), text).unwrap();
    std::fs::create_dir(theme.path().join("locales")).unwrap();
    write(
        "own.html",
        "{% extends \"base.html\" %}{% block title %}{{ title }}{% endblock %}{% block main %}<b>mine</b>{{ t(\"cart\") }}{% endblock %}",
    );
    write("shop.css", "body{color:red}");
    write(
        "locales/fr.ftl",
        "language = fr\nlanguage-name = Français\ncart = Panier\n",
    );
    let folder = theme.path().to_string_lossy().into_owned();
    let shop = Shop::start(NOBODY, &["--theme", &folder]).await;
    *shop.catalog.profile.lock().unwrap() = json!({"languages": ["en", "fr"], "pages": {"x": {"title": {"en": "X"}, "text": {"en": "x"}}}});
    shop.catalog.purge(1, "shop");
    let page = shop.until_shown("/fr/pages/x", "<b>mine</b>").await.text;
    assert!(
        page.contains("Panier") && page.contains("All products"),
        "other texts stay in English: {page}"
    );
    let style = page
        .split('"')
        .find(|part| part.starts_with("/assets/shop-") && part.ends_with(".css"))
        .unwrap();
    assert_eq!(shop.page(style).await.text, "body{color:red}");
}

/// A merchant's `macros.html` may lack some that the built-in pages call.
#[tokio::test(flavor = "multi_thread")]
async fn built_in_pages_find_the_macros_that_a_theme_lacks() {
    let theme = tempfile::tempdir().unwrap();
    let macros = "{% macro icon(name) %}<i>my {{ name }}</i>{% endmacro %}";
    std::fs::write(theme.path().join("macros.html"), macros).unwrap();
    let folder = theme.path().to_string_lossy().into_owned();
    let shop = Shop::start(NOBODY, &["--theme", &folder]).await;
    let page = shop.page("/products/lamp").await;
    page.has("<i>my heart</i>");
    page.has("/delivery?currency=");
}

/// Bytes of the first view without images. Phones on slow networks load it in a second or two.
#[tokio::test(flavor = "multi_thread")]
async fn the_first_view_is_light() {
    let shop = Shop::start(NOBODY, &[]).await;
    for path in ["/", "/products", "/products/lamp", "/cart"] {
        let page = shop.page(path).await.text;
        let mut bytes = page.len();
        for asset in page
            .split('"')
            .filter(|part| part.starts_with("/assets/") && !part.ends_with(".svg"))
        {
            bytes += shop.page(asset).await.text.len();
        }
        assert!(bytes < 60 * 1024, "{path} has {bytes} bytes");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn former_addresses_lead_to_the_current_ones() {
    let catalog = catalog(|asked: Asked| async move {
        let path = asked.path.as_str();
        if path.starts_with("/v1/shop") {
            plain(200, r#"{"moved_categories": {"home/light": "home/lamps"}}"#)
        } else if path.starts_with("/v1/products/lamp") {
            plain(
                404,
                r#"{"type": "about:blank", "title": "No", "status": 404, "moved_to": "desk-lamp"}"#,
            )
        } else if path.starts_with("/v1/products") {
            plain(200, r#"{"items": [], "next_cursor": null}"#)
        } else {
            plain(404, "")
        }
    })
    .await;
    let edge = Edge::in_front_of(&catalog.address, &[]).await;
    let location = async |path: &str| {
        let reply = edge.get(path).try_send().await.ok()?;
        (reply.status == 301).then(|| reply.location().to_owned())
    };
    for (path, expected) in [
        ("/products/lamp", "/products/desk-lamp"),
        (
            "/de/products/lamp?variant=L-1",
            "/de/products/desk-lamp?variant=L-1",
        ),
        ("/products/lamp/reviews", "/products/desk-lamp/reviews"),
        (
            "/products?category=home/light/desk",
            "/products?category=home%2Flamps%2Fdesk",
        ),
    ] {
        let found = eventually("the redirect", async || location(path).await).await;
        assert_eq!(found, expected, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sitemaps_escape_their_urls() {
    let shop = Shop::start(NOBODY, &["--shop-url", "https://shop.example/b&b\u{fffe}"]).await;
    for path in ["/sitemap.xml", "/sitemaps/pages.xml"] {
        let xml = shop.page(path).await;
        xml.has("<loc>https://shop.example/b&amp;b/");
        assert!(!xml.text.contains("b&b"), "{xml}");
    }
}
