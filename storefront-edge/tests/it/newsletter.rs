//! The merchant's blocks on the home page, and the form for the newsletter.

use serde_json::json;

use super::{
    scripted::{Edge, Scripted, catalog, plain},
    shop::Shop,
};

const FORM: &str = "action=\"/newsletter\"";

#[tokio::test(flavor = "multi_thread")]
async fn the_home_page_has_the_merchants_blocks() {
    let shop = Shop::start("eu=127.0.0.1:9", &[]).await;
    let before = shop.page("/").await.text;
    assert!(!before.contains(FORM), "{before}");
    let oak = json!({"title": {"en": "Our <oak>"}, "text": {"en": "It grows here."}, "image": "/images/oak-1600.jpg",
        "link": "/products?category=home"});
    let films = json!([
        {"title": {"en": "The saw"}, "link": "https://www.vimeo.com/1"},
        {"title": {"en": "The plane"}, "link": "/films/plane.mp4"},
    ]);
    let blocks = json!([
        {"kind": "image_with_text", "title": {"en": "Made by hand", "de": "Von Hand gemacht"}, "parts": [oak]},
        {"kind": "columns", "parts": [oak]},
        {"kind": "collage", "parts": [oak, {"image": "/images/ash-1600.jpg"}]},
        {"kind": "video", "parts": films},
        {"kind": "newsletter", "text": {"en": "Twice a year."}},
    ]);
    *shop.catalog.profile.lock().unwrap() =
        json!({"name": "The Shed", "blocks": blocks, "newsletter_in_footer": true});
    shop.catalog.purge(1, "shop");
    let page = shop.until_shown("/", "Made by hand").await;
    for part in [
        "Our &lt;oak&gt;",
        "It grows here.",
        "/images/oak-800.jpg 800w",
        "href=\"/products?category=home\"",
        "Play “The saw” at vimeo.com",
        "preload=\"none\" src=\"/films/plane.mp4\"",
        "Twice a year.",
    ] {
        page.has(part);
    }
    assert!(
        !page.text.contains("src=\"https://"),
        "the page loads something from another website: {page}"
    );
    assert_eq!(page.text.matches(FORM).count(), 2, "{page}");
    shop.page("/products/lamp").await.has(FORM);
    let german = shop.page("/de").await;
    for part in [
        "Von Hand gemacht",
        "href=\"/de/products?category=home\"",
        "action=\"/de/newsletter\"",
    ] {
        german.has(part);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_for_the_newsletter_says_what_to_do() {
    let catalog = catalog(|_| async { plain(404, "") }).await;
    let notifications = Scripted::start(|_| async { plain(202, "") }).await;
    let flags = ["--notifications", notifications.address.as_str()];
    let edge = Edge::start(&catalog, &[], &[], &flags).await;
    let page = edge.get("/newsletter").await.expect(200);
    page.has(FORM);
    let enter = async |site: &str| {
        let form = edge.encoded_form("/newsletter", "email=ada%40example.org");
        edge.follow(form.header("sec-fetch-site", site)).await
    };
    let page = enter("same-origin").await.expect(200);
    page.has("we have sent an email to ada@example.org");
    let asked = notifications.asked("/v1/newsletter");
    assert_eq!(asked.len(), 1);
    assert_ne!(asked[0].header("client"), "", "nothing limits this client");

    notifications.say(
        400,
        r#"{"type": "about:blank", "title": "", "status": 400}"#,
    );
    let page = enter("same-origin").await.expect(400);
    page.has("value=\"ada@example.org\"");
    page.has("Please enter an email address");
    notifications.say(
        429,
        r#"{"type": "about:blank", "title": "", "status": 429}"#,
    );
    assert_eq!(enter("same-origin").await.status, 429);
    let before = notifications.times("/v1/newsletter");
    assert_eq!(enter("cross-site").await.status, 403);
    assert_eq!(notifications.times("/v1/newsletter"), before);
}
