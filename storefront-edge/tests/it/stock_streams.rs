//! Open product pages get all changes of the stock.

use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt};
use serde_json::Value;
use test_support::{Proxy, until};

use super::{
    inventory::Inventory,
    shop::{PRODUCT_ID, Shop},
};

const STREAM: &str = "/v1/products/lamp/stock";

/// An open page.
struct Page {
    bytes: std::pin::Pin<Box<dyn Stream<Item = reqwest::Result<Bytes>> + Send>>,
    text: String,
}

impl Page {
    async fn open(shop: &Shop, last: Option<&str>) -> Self {
        let mut request = shop.get(STREAM);
        if let Some(id) = last {
            request = request.header("last-event-id", id);
        }
        let answer = request.stream().await.unwrap();
        assert_eq!(answer.status(), 200);
        assert_eq!(answer.headers()["content-type"], "text/event-stream");
        Self {
            bytes: Box::pin(answer.bytes_stream()),
            text: String::new(),
        }
    }

    /// Returns the next block, or `None` at the end of the stream.
    async fn block(&mut self) -> Option<String> {
        loop {
            if let Some((block, rest)) = self.text.split_once("\n\n") {
                let block = block.to_owned();
                let rest = rest.to_owned();
                self.text = rest;
                return Some(block);
            }
            let more = tokio::time::timeout(Duration::from_secs(30), self.bytes.next())
                .await
                .expect("no event arrived in time");
            self.text
                .push_str(std::str::from_utf8(&more?.expect("the stream broke off")).unwrap());
        }
    }

    /// Returns the id and the data of the next event.
    async fn event(&mut self) -> (String, Value) {
        loop {
            let block = self.block().await.expect("the stream ended");
            let field = |name: &str| {
                block
                    .lines()
                    .find_map(|line| line.strip_prefix(name))
                    .map(str::to_owned)
            };
            if let (Some(id), Some(data)) = (field("id: "), field("data: ")) {
                assert_eq!(field("event: ").as_deref(), Some("stock"));
                return (id, serde_json::from_str(&data).unwrap());
            }
        }
    }

    /// Waits until the stock is current. An edge that has just started does not know the current
    /// stock yet.
    async fn until_current(&mut self) -> Value {
        loop {
            let (_, data) = self.event().await;
            if data["current"] == true {
                return data;
            }
        }
    }

    /// Waits until the small lamp has this stock. Returns the id of the event.
    async fn until(&mut self, units: u64) -> String {
        loop {
            let (id, data) = self.event().await;
            if data["variants"][0]["stock"]["available"] == units {
                return id;
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_page_gets_each_change_and_can_reconnect() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 9).await;
    let wire = Proxy::to(inventory.address()).await;
    let shop = Shop::start(&format!("eu={}", wire.address), &[]).await;
    shop.until_available(9).await;
    let mut page = Page::open(&shop, None).await;
    let data = page.until_current().await;
    assert_eq!(data["variants"][0]["sku"], "LAMP-S");
    assert!(data["variants"][1]["stock"].is_null());
    inventory.buy("LAMP-S", 4).await;
    let id = page.until(5).await;
    // A client that returns with the newest id gets only the next change.
    let mut again = Page::open(&shop, Some(&id)).await;
    assert!(!again.block().await.unwrap().contains("event:"));
    inventory.buy("LAMP-S", 1).await;
    again.until(4).await;
    page.until(4).await;
    wire.cut();
    let (_, data) = page.event().await;
    assert_eq!(data["current"], false);
    assert_eq!(data["variants"][0]["stock"]["available"], 4);
    for path in [
        "/v1/products/nothing/stock",
        &format!("/v1/products/{PRODUCT_ID}/stocks"),
    ] {
        assert_eq!(shop.page(path).await.status, 404);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_number_of_open_streams_is_limited() {
    let inventory = Inventory::start().await;
    inventory.receive("LAMP-S", 9).await;
    let shop = Shop::start(
        &format!("eu={}", inventory.address()),
        &["--max-stock-streams", "2"],
    )
    .await;
    let first = Page::open(&shop, None).await;
    let mut second = Page::open(&shop, None).await;
    second.until_current().await;
    let refused = shop.get(STREAM).stream().await.unwrap();
    assert_eq!(refused.status(), 503);
    assert_eq!(refused.headers()["retry-after"], "10");
    assert!(
        shop.page("/products/lamp").await.text.contains("9 left<"),
        "the page itself needs no room"
    );
    drop(first);
    until("room", async || {
        shop.get(STREAM).stream().await.unwrap().status() == 200
    })
    .await;
    second.block().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_client_cannot_use_all_streams() {
    let proxied = [
        "--max-stock-streams",
        "4",
        "--max-stock-streams-per-client",
        "2",
        "--trusted-proxies",
        "127.0.0.1",
    ];
    let shop = Shop::start("eu=127.0.0.1:9", &proxied).await;
    let open = async |client: &str| {
        let request = shop.get(STREAM).header("x-forwarded-for", client);
        request.stream().await.unwrap()
    };
    let held = [open("203.0.113.1").await, open("203.0.113.1").await];
    assert!(held.iter().all(|answer| answer.status() == 200));
    let refused = open("203.0.113.1").await;
    assert_eq!(refused.status(), 429);
    assert_eq!(refused.headers()["retry-after"], "10");
    let data: Value = refused.json().await.unwrap();
    assert!(
        data["detail"].as_str().unwrap().contains("Your address"),
        "{data}"
    );
    assert_eq!(
        open("203.0.113.2").await.status(),
        200,
        "one client's pages were another's"
    );
    drop(held);
    until("room", async || open("203.0.113.1").await.status() == 200).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn streams_end_when_the_edge_stops() {
    let inventory = Inventory::start().await;
    let shop = Shop::start(&format!("eu={}", inventory.address()), &[]).await;
    let mut page = Page::open(&shop, None).await;
    page.event().await;
    let stopping = tokio::time::timeout(Duration::from_secs(8), shop.stop());
    let reading = async { while page.block().await.is_some() {} };
    let (stopped, ()) = tokio::join!(stopping, reading);
    assert!(stopped.is_ok(), "the drain waited for an open page");
}
