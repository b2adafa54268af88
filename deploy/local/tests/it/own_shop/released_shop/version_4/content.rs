//! A collection with the menu, home page and redirect that lead to it, and a product with the
//! fields of an integration.

use deploy_api::ProcessKind::Catalog;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Request, until};

use crate::{
    own_shop::released_shop::requests::{edit, euros, id, publish},
    running::Running,
    shop::{Api, try_read},
};

const COLLECTION: &str = "/collections/gifts";
const FORMER_URL: &str = "/presents";

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Content {
    /// Pinned in the collection.
    candle: String,
    /// The response to [`create_collection`].
    created: Value,
}

fn create_collection(running: &Running, pinned: &str) -> Request {
    let collection = json!({"id": "gifts", "title": {"en": "Gifts"}, "text": {"en": "For friends."}, "tag": "gift",
        "sort": "price_asc", "pinned": [pinned]});
    running
        .staff(Catalog)
        .post("collections", collection)
        .key("gifts")
}

async fn publish_gift(running: &Running, title: &str, price: i64) {
    let variants = json!({title.to_uppercase(): {"price": euros(price)}});
    publish(
        running,
        json!({"title": title, "tags": ["gift"], "variants": variants}),
    )
    .await;
}

async fn collection_has(api: &Api, titles: &[&str]) {
    until(&format!("{titles:?} in the collection"), async || {
        let page = try_read(&api.at(0), &format!("/v1{COLLECTION}/products")).await;
        page.is_some_and(|page| {
            let items = page["items"].as_array().unwrap().iter();
            items.map(|item| &item["title"]).eq(titles)
        })
    })
    .await;
}

impl Content {
    pub(super) async fn fill(running: &Running) -> Self {
        let staff = running.staff(Catalog);
        let candle = json!({"title": "Candle", "tags": ["gift"], "seo_title": "A candle of beeswax",
            "seo_description": "It burns for a day.", "external_id": "ERP-7", "metadata": {"shelf": "B2"},
            "variants": {"CANDLE": {"price": euros(900)}}});
        let candle = id(&publish(running, candle).await);
        publish_gift(running, "Soap", 400).await;
        let created = create_collection(running, &candle).await.expect(201).json();

        let link = json!({"title": {"en": "Presents"}, "link": COLLECTION});
        let menus =
            json!({"header": [link], "footer": [{"title": {"en": "More"}, "links": [link]}]});
        edit(&staff, Method::PUT, "shop/menus", menus).await;
        let blocks = json!([{"kind": "products", "collection": "gifts"}, {"kind": "newsletter"}]);
        edit(
            &staff,
            Method::PUT,
            "shop/home-page",
            json!({"blocks": blocks}),
        )
        .await;
        let theme = json!({"color_scheme": "dark", "image_ratio": "portrait", "seo_title": {"en": "Kept things"}});
        edit(&staff, Method::PATCH, "shop/theme", theme).await;
        let redirect = json!({"from": FORMER_URL, "to": COLLECTION});
        staff.command("redirects", redirect).await;

        let api = Api::new(running);
        collection_has(&api, &["Candle", "Soap"]).await;
        until("the redirect and the home page", async || {
            let found = Self::read(&api).await;
            found["redirect"] == COLLECTION && found["layout"]["home"][0]["collection"] == "gifts"
        })
        .await;
        Self { candle, created }
    }

    pub(super) fn paths(&self) -> Vec<String> {
        let mut paths = vec![format!("products/{}", self.candle)];
        let fixed = [
            "collections/gifts",
            "redirects",
            "shop/home-page",
            "shop/menus",
            "shop/theme",
        ];
        paths.extend(fixed.map(str::to_owned));
        paths
    }

    pub(super) async fn read(api: &Api) -> Value {
        let visitor = api.at(0);
        json!({
            "collection": visitor.get(&format!("/v1{COLLECTION}")).await.json(),
            "layout": visitor.get("/v1/layout").await.json(),
            "redirect": visitor.get(FORMER_URL).await.location(),
        })
    }

    pub(super) async fn sell_on(&self, running: &Running) {
        // Without its stored idempotency key, the retry would be a conflict.
        let retry = create_collection(running, &self.candle).await.expect(201);
        assert_eq!(retry.json(), self.created);
        publish_gift(running, "Card", 200).await;
        collection_has(&Api::new(running), &["Candle", "Card", "Soap"]).await;
        let found = running
            .staff(Catalog)
            .read("products?external_id=ERP-7")
            .await;
        assert_eq!(id(&found["items"][0]), self.candle);
    }
}
