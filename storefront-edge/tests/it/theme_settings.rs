//! The theme's settings, the widths of images, and what search engines read.

use serde_json::json;

use super::shop::Shop;

const NOBODY: &str = "eu=127.0.0.1:9";

#[tokio::test(flavor = "multi_thread")]
async fn pages_have_the_chosen_look_and_their_own_descriptions() {
    let shop = Shop::start(NOBODY, &[]).await;
    let care =
        json!({"title": {"en": "Care"}, "text": {"en": "<p>Oil &amp; wax.</p><p>No soap.</p>"}});
    *shop.catalog.profile.lock().unwrap() =
        json!({"name": "The Shed", "logo": "/images/logo.png", "pages": {"care": care}});
    *shop.catalog.brand_images.lock().unwrap() = json!({"banner": "/images/tall-1600.jpg"});
    *shop.catalog.theme.lock().unwrap() = json!({
        "image_ratio": "portrait", "color_scheme": "dark",
        "seo_title": {"en": "Tools <for> life"}, "seo_description": {"en": "Forged by hand"},
    });
    shop.catalog.purge(1, "shop");
    shop.until_shown("/", "class=\"tone-black\"").await;
    let home = shop.until_shown("/", "/images/tall-320.jpg 107w").await;
    for part in [
        "width=\"533\" height=\"1600\"",
        "height=\"44\" width=\"176\"",
        "<title>Tools &lt;for&gt; life</title>",
        "name=\"description\" content=\"Forged by hand\"",
        "name=\"color-scheme\" content=\"dark\"",
    ] {
        home.has(part);
    }
    shop.page("/de").await.has("<title>The Shed</title>");
    let mut quoted = home.text.split('"');
    let style = quoted.find(|part| part.ends_with(".css")).unwrap();
    let style = shop.page(style).await;
    style.has("--ratio:3/4");
    let outlines = style.text.matches(".tone-unknown{").count();
    assert_eq!(outlines, 2, "a logo from a URL has one in each scheme");
    assert!(!style.text.contains("prefers-color-scheme"));

    for (path, description) in [
        ("/pages/care", "Oil &amp; wax. No soap."),
        ("/products?category=home", "Home at The Shed: Lamp"),
        ("/products/lamp", "Lamp, $42.00. It shines. Dust it."),
    ] {
        let tag = format!("name=\"description\" content=\"{description}\"");
        shop.until_shown(path, &tag).await;
    }
    let lamp = shop.page("/products/lamp").await;
    lamp.has("\"description\": \"It shines. Dust it.\"");
    lamp.has("\"gtin\": \"4006381333931\"");
    shop.page("/products?category=nope").await.expect(404);
}
