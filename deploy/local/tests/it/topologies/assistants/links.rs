//! Links that fill a cart, and the feed for Google.

use serde_json::json;

use super::{browser::Browser, market::Market, platform::text};
use crate::running::eventually;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_adds_the_units_that_the_cart_lacks() {
    let market = Market::open("links").await;
    let mut browser = Browser::at(&market.platform.edge);
    let link = "/buy/TULIP-red-s:2,~VkFTRQ:1?code=tulip10&utm_source=mail";
    let preview = browser.get(link).await;
    assert_eq!(preview.path, "/cart/fill");
    assert_eq!(browser.cart().await, [""; 0]);

    for _ in 0..2 {
        let page = browser.open(link).await;
        assert_eq!(page.path, "/cart");
        page.has("$28.80");
        assert_eq!(browser.cart().await, ["TULIP-red-s:2", "VASE:1"]);
    }
    let page = browser.open("/de/buy/VASE:3,NOTHING:1").await;
    page.has("NOTHING verkaufen wir nicht.");
    assert_eq!(browser.cart().await, ["TULIP-red-s:2", "VASE:3"]);
    let page = browser.open("/buy/VASE:1?continue_to=/checkout").await;
    assert_eq!(page.path, "/checkout");
    let page = browser
        .open("/buy/VASE:1?continue_to=//other.example")
        .await;
    assert_eq!(page.path, "/cart");

    for damaged in ["/buy/VASE:0", "/buy/VASE:1,", "/continue/co_eu_AAAA"] {
        let page = browser.get(damaged).await;
        assert_eq!(page.status, 404, "{damaged}");
        page.has("This link is not complete.");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn google_reads_the_feed_at_a_secret_address() {
    let market = Market::open("feed").await;
    let settings = Market::set(&market.running, &json!({"has_feed": true})).await;
    let address = text(&settings["feed_url"]);
    let mut google = Browser::at(&market.platform.edge);
    let feed = eventually("the feed", async || {
        Some(google.get(address).await).filter(|feed| feed.status == 200)
    })
    .await;
    assert_eq!(feed.html.matches("<rss ").count(), 1);
    assert!(feed.html.trim_end().ends_with("</rss>"));
    for (sku, availability) in [("VASE", "in_stock"), ("GARDENIA", "out_of_stock")] {
        let id = format!("<g:id>{sku}</g:id>");
        let items: Vec<&str> = feed
            .html
            .lines()
            .filter(|item| item.contains(&id))
            .collect();
        assert_eq!(items.len(), 1, "{sku}");
        assert!(items[0].contains(availability), "{}", items[0]);
    }
    assert_eq!(google.get("/feeds/0123/google.xml").await.status, 404);

    Market::set(&market.running, &json!({"has_feed": false})).await;
    eventually("the end of the address", async || {
        (google.get(address).await.status == 404).then_some(())
    })
    .await;
}
