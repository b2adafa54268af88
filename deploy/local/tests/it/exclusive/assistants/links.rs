//! Links that fill a cart, and the feed for Google.

use serde_json::json;
use test_support::{eventually, until};

use super::{
    buyer::Buyer,
    market::Market,
    platform::{codes, line_items, text},
};

/// It is too long for Google, and another SKU begins like it.
const GREY_HOUSE: &str = "GREENHOUSE-aluminium-frame-polycarbonate-panels-250x190-grey";

/// Sends the ids of the feed back, as Google does.
async fn ids_name_their_goods(market: &Market, feed: &str) {
    let mut items = feed.lines();
    let item = items.find(|item| item.contains(GREY_HOUSE)).unwrap();
    let (_, rest) = item.split_once("<g:id>").unwrap();
    let (id, _) = rest.split_once('<').unwrap();
    assert_eq!(id.len(), 50);
    let google = market.platform.without_key();

    let (_, found) = google.post("/catalog/lookup", &json!({"ids": [id]})).await;
    let variant = &found["products"][0]["variants"][0];
    assert_eq!(variant["id"], GREY_HOUSE);
    assert_eq!(variant["inputs"], json!([{"id": id, "match": "exact"}]));
    let (_, found) = google.post("/catalog/product", &json!({"id": id})).await;
    assert_eq!(found["product"]["variants"][0]["id"], GREY_HOUSE);

    let buyer = Buyer::at(&google.edge);
    buyer.open(&format!("/buy/{id}:1")).await;
    buyer.open("/buy/CAN-1%2C5l:1").await;
    let house = |units: u32| format!("{GREY_HOUSE}:{units}");
    assert_eq!(buyer.cart().await, [house(1), "CAN-1,5l:1".to_owned()]);

    let wish = |units| json!({"line_items": line_items(&[(id, units), (GREY_HOUSE, 1)])});
    let (_, cart) = google.post("/carts", &wish(2)).await;
    assert_eq!(cart["line_items"][0]["item"]["id"], id);
    assert_eq!(cart["line_items"][0]["quantity"], 3);
    assert_eq!(codes(&cart), [""; 0]);
    buyer.open(text(&cart["continue_url"])).await;
    assert_eq!(buyer.cart().await[0], house(3));
    let (_, greedy) = google.post("/carts", &wish(9_000)).await;
    assert_eq!(codes(&greedy), ["out_of_stock"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_adds_the_units_that_the_cart_lacks() {
    let market = Market::open("links").await;
    let browser = Buyer::at(&market.platform.edge);
    let link = "/buy/TULIP-red-s:2,~VkFTRQ:1?code=tulip10&utm_source=mail";
    let preview = browser.get(link).await;
    assert_eq!(preview.url.path(), "/cart/fill");
    assert_eq!(browser.cart().await, [""; 0]);

    for _ in 0..2 {
        let page = browser.open(link).await;
        assert_eq!(page.url.path(), "/cart");
        page.has("$28.80");
        assert_eq!(browser.cart().await, ["TULIP-red-s:2", "VASE:1"]);
    }
    let page = browser.open("/de/buy/VASE:3,NOTHING:1").await;
    page.has("NOTHING verkaufen wir nicht.");
    assert_eq!(browser.cart().await, ["TULIP-red-s:2", "VASE:3"]);
    let page = browser.open("/buy/VASE:1?continue_to=/checkout").await;
    assert_eq!(page.url.path(), "/checkout");
    let page = browser
        .open("/buy/VASE:1?continue_to=//other.example")
        .await;
    assert_eq!(page.url.path(), "/cart");

    for damaged in ["/buy/VASE:0", "/buy/VASE:1,", "/continue/co_eu_AAAA"] {
        let page = browser.get(damaged).await.expect(404);
        page.has("This link is incomplete.");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn google_reads_the_feed_at_a_secret_address() {
    let market = Market::open("feed").await;
    let settings = Market::set(&market.running, &json!({"has_feed": true})).await;
    let address = text(&settings["feed_url"]);
    let google = Buyer::at(&market.platform.edge);
    let feed = eventually("the feed", async || {
        Some(google.get(address).await).filter(|feed| feed.status == 200)
    })
    .await;
    assert_eq!(feed.text.matches("<rss ").count(), 1);
    feed.has("<g:description>Zanthe Vase</g:description>");
    assert!(feed.text.trim_end().ends_with("</rss>"));
    for (sku, availability) in [("VASE", "in_stock"), ("GARDENIA", "out_of_stock")] {
        let id = format!("<g:id>{sku}</g:id>");
        let items: Vec<&str> = feed
            .text
            .lines()
            .filter(|item| item.contains(&id))
            .collect();
        assert_eq!(items.len(), 1, "{sku}");
        assert!(items[0].contains(availability), "{}", items[0]);
    }
    ids_name_their_goods(&market, &feed.text).await;
    let file = "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Supply,Variant Backorder Days\nlectern,Lectern,LECTERN,0,20,on_order 5,10\n";
    market.running.sell(file).await;
    eventually("the backorder in the feed", async || {
        let feed = google.get(address).await.text;
        let item = feed.lines().find(|item| item.contains(">LECTERN<"))?;
        (item.contains(">backorder<") && item.contains("<g:availability_date>")).then_some(())
    })
    .await;
    let path = &address[address.find("/feeds/").unwrap()..];
    let german = google.get(&format!("{path}?language=de")).await;
    german.has("/de/products/ucp-vase?variant=VASE");
    google
        .get(&format!("{path}?language=tlh"))
        .await
        .expect(404);
    google.get("/feeds/0123/google.xml").await.expect(404);

    Market::set(&market.running, &json!({"has_feed": false})).await;
    until("the end of the address", async || {
        google.get(address).await.status == 404
    })
    .await;
}
