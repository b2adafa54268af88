//! The owner admits sellers, they offer their goods, and shoppers see who sells what.

use reqwest::Method;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use storefront_token::Permission;

use super::setup::{Database, KEYS, Server, eventually, shopper_token};

struct Market {
    database: Database,
    server: Server,
}

fn details(name: &str) -> Value {
    json!({
        "name": name, "address": "Mill Lane 1\n10115 Berlin", "country": "DE", "email": "mill@example.org", "phone": "030 123456",
        "register_number": "HRB 1", "promises_lawful_goods": true,
    })
}

fn oil() -> Value {
    json!({
        "title": "Olive Oil", "state": "published", "manufacturer": "Mill, Berlin", "warnings": "None",
        "variants": {"OIL-1": {"price": {"amount": 4500, "currency": "EUR"}}},
    })
}

fn wrong_field(answer: &(u16, Value)) -> &str {
    let name = answer.1["invalid_params"][0]["name"].as_str();
    name.unwrap_or_else(|| panic!("{answer:?}"))
}

impl Market {
    async fn start() -> Self {
        let database = Database::create().await;
        let server = Server::start(&database).await;
        Self { database, server }
    }

    /// Sends JSON, or a file if `body` is a text. `who` is `owner`, or the short name of a seller.
    async fn send(
        &self,
        who: &str,
        method: Method,
        path: &str,
        version: &Value,
        body: Value,
    ) -> (u16, Value) {
        let token = match who {
            "owner" => KEYS.staff_token(Permission::ALL),
            seller => KEYS.seller_token(seller),
        };
        let url = format!("{}/admin/v1/{path}", self.server.base);
        let request = self.server.http.request(method, url).bearer_auth(token);
        let request = request.header("if-match", format!("\"{version}\""));
        let request = match body {
            Value::String(file) => request.body(file),
            Value::Null => request,
            body => request.json(&body),
        };
        let response = request.send().await.unwrap();
        let status = response.status().as_u16();
        (status, response.json().await.unwrap_or_default())
    }

    async fn post(&self, who: &str, path: &str, body: Value) -> (u16, Value) {
        self.send(who, Method::POST, path, &json!(0), body).await
    }

    async fn get(&self, who: &str, path: &str) -> Value {
        self.send(who, Method::GET, path, &json!(0), Value::Null)
            .await
            .1
    }

    async fn admit(&self, id: &str, name: &str) {
        let new = json!({"id": id, "details": details(name)});
        let (status, seller) = self.post("owner", "sellers", new).await;
        assert_eq!(status, 201, "{seller}");
        let check = format!("sellers/{id}/identity-check");
        let (_, seller) = self
            .send("owner", Method::PUT, &check, &json!(0), Value::Null)
            .await;
        assert_eq!(seller["is_selling"], true, "{seller}");
    }

    /// Waits until the SKU has a price, or has none. Returns its quote.
    async fn sells(&self, sku: &str, has_price: bool) -> Value {
        eventually("the price to follow", async || {
            let body = Some(json!({"skus": [sku]}));
            let (_, prices) = self.server.send("", Method::POST, "/v1/prices", body).await;
            let quote = &prices["quotes"][0];
            (quote.is_object() == has_price).then(|| quote.clone())
        })
        .await
    }

    async fn import(&self, who: &str, file: &str) -> Value {
        let (_, preview) = self.post(who, "products/import", json!(file)).await;
        let path = "products/import/apply";
        let euros = json!({"currency": "EUR"});
        let (status, done) = self
            .send(who, Method::POST, path, &preview["version"], euros)
            .await;
        assert_eq!(status, 202, "{done}");
        done["report"].clone()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn shoppers_see_who_sells_until_the_seller_is_blocked() {
    let market = Market::start().await;
    let list = market.server.json("/v1/products").await;
    assert_eq!(list["facets"].get("has_sellers"), None);
    for (id, name) in [("oilmill", "Oil Mill Ltd"), ("pottery", "Pottery Ltd")] {
        market.admit(id, name).await;
        assert_eq!(market.post(id, "products", oil()).await.0, 201);
    }
    market.sells("seller:pottery:OIL-1", true).await;
    let quote = market.sells("seller:oilmill:OIL-1", true).await;
    assert_eq!(quote["attributes"]["seller"], "Oil Mill Ltd");
    assert_eq!(quote["attributes"]["owner"], "oilmill");
    let product = market.server.json("/v1/products/olive-oil-oilmill").await;
    assert_eq!(product["owner"], "oilmill");
    assert_eq!(product["manufacturer"], "Mill, Berlin");
    let list = market.server.json("/v1/products?seller=oilmill").await;
    assert_eq!(list["facets"]["total"], 1);
    assert_eq!(list["facets"]["sellers"][1]["count"], 1);
    assert_eq!(list["facets"]["has_sellers"], true);

    let review = Some(json!({"stars": 4, "author": "Ada"}));
    let path = "/v1/products/olive-oil-oilmill/review";
    let (_, review) = market
        .server
        .send(&shopper_token(1), Method::PUT, path, review)
        .await;
    let path = format!("reviews/{}", review["id"].as_str().unwrap());
    let change = async |who, version: &Value, body| {
        market.send(who, Method::PATCH, &path, version, body).await
    };
    let (_, review) = change("owner", &json!(1), json!({"state": "published"})).await;
    let version = &review["version"];
    assert_eq!(
        change("oilmill", version, json!({"state": "rejected"}))
            .await
            .0,
        403
    );
    assert_eq!(
        change("pottery", version, json!({"reply": "Buy ours"}))
            .await
            .0,
        404
    );
    assert_eq!(
        change("oilmill", version, json!({"reply": "Thanks"}))
            .await
            .0,
        200
    );
    eventually("the seller's rating", async || {
        let seller = market.server.json("/v1/sellers/oilmill").await;
        (seller["rating"] == json!({"average": 4.0, "count": 1})).then_some(())
    })
    .await;

    let path = "sellers/oilmill/decisions";
    let silent = market
        .post("owner", path, json!({"state": "blocked"}))
        .await;
    assert_eq!(wrong_field(&silent), "reason");
    let hasty = json!({"state": "closed", "reason": "Fakes", "ends_on": "2020-01-01"});
    assert_eq!(
        wrong_field(&market.post("owner", path, hasty).await),
        "ends_on"
    );
    let block = json!({"state": "blocked", "reason": "Fakes"});
    assert_eq!(market.post("owner", path, block).await.0, 200);
    market.sells("seller:oilmill:OIL-1", false).await;
    assert_eq!(
        market
            .server
            .get("/v1/products/olive-oil-oilmill")
            .await
            .status(),
        404
    );
    let list = market.server.json("/v1/products").await;
    assert_eq!(list["items"].as_array().unwrap().len(), 1);
    let seller = market.server.json("/v1/sellers/oilmill").await;
    assert_eq!(seller["details"]["phone"], "+4930123456");
    let notices = market.server.json("/internal/v1/seller-notices").await;
    assert_eq!(notices[0]["decision"]["reason"], "Fakes");
    let resume = json!({"state": "active"});
    assert_eq!(market.post("oilmill", path, resume.clone()).await.0, 403);
    assert_eq!(market.post("owner", path, resume).await.0, 200);
    market.sells("seller:oilmill:OIL-1", true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_seller_sells_only_when_nothing_is_missing() {
    let market = Market::start().await;
    let create = async |id: &str, country: &str| {
        let details = json!({"name": "Oil Mill", "email": "mill@example.org", "country": country});
        market
            .post("owner", "sellers", json!({"id": id, "details": details}))
            .await
    };
    assert_eq!(wrong_field(&create("oil:mill", "DE").await), "id");
    assert_eq!(
        wrong_field(&create("oilmill", "CH").await),
        "details.country"
    );
    let (_, seller) = create("oilmill", "DE").await;
    assert_eq!(seller["missing"].as_array().unwrap().len(), 5);
    assert_eq!(create("oilmill", "DE").await.0, 409);
    assert_eq!(market.post("oilmill", "products", oil()).await.0, 201);

    let change = async |who, path, version: i64, body| {
        market
            .send(who, Method::PATCH, path, &json!(version), body)
            .await
            .1
    };
    change("owner", "seller-rules", 0, json!({"is_exempt": true})).await;
    let seller = market.get("oilmill", "sellers/oilmill").await;
    assert_eq!(seller["missing"], json!(["address"]));
    assert_eq!(market.server.get("/v1/sellers/oilmill").await.status(), 404);
    change(
        "oilmill",
        "sellers/oilmill",
        1,
        json!({"details": details("Oil Mill")}),
    )
    .await;
    market.sells("seller:oilmill:OIL-1", true).await;
    change("owner", "seller-rules", 1, json!({"is_exempt": false})).await;
    market.sells("seller:oilmill:OIL-1", false).await;

    let check = "sellers/oilmill/identity-check";
    for (who, status) in [("oilmill", 403), ("owner", 200)] {
        assert_eq!(
            market
                .send(who, Method::PUT, check, &json!(0), Value::Null)
                .await
                .0,
            status
        );
    }
    let renamed = change(
        "oilmill",
        "sellers/oilmill",
        3,
        json!({"details": {"name": "Other Ltd"}}),
    )
    .await;
    assert_eq!(renamed["missing"], json!(["identity_check"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_sku_belongs_to_the_owner_of_its_product() {
    let market = Market::start().await;
    let (_, own) = market.post("owner", "products", oil()).await;
    // The first release stored any SKU.
    let mut sql = PgConnection::connect(&market.database.url).await.unwrap();
    let rename =
        "update product set content = jsonb_set(content, '{variants,0,sku}', '\"seller:old:1\"')";
    sqlx::query(rename).execute(&mut sql).await.unwrap();
    let first = json!({"id": "oilmill", "details": details("Oil Mill")});
    let (status, problem) = market.post("owner", "sellers", first).await;
    assert_eq!(status, 409);
    assert!(problem["detail"].as_str().unwrap().contains("seller:old:1"));
    let path = format!("products/{}", own["id"].as_str().unwrap());
    let change = async |version: i64, body| {
        market
            .send("owner", Method::PATCH, &path, &json!(version), body)
            .await
    };
    assert_eq!(change(1, json!({"title": "Old Oil"})).await.0, 200);
    let quote = market.sells("seller:old:1", true).await;
    assert_eq!(quote["attributes"].get("owner"), None);
    let file = "Handle,Title,SKU,Price\nolive-oil,Old Oil,seller:old:1,46.00\n";
    let report = market.import("owner", file).await;
    assert_eq!(report["changed"], 1, "{report}");
    let renamed = json!({"variants": {"seller:old:1": null, "OIL-1": oil()["variants"]["OIL-1"]}});
    assert_eq!(change(3, renamed).await.0, 200);
    market.admit("oilmill", "Oil Mill").await;

    for who in ["owner", "oilmill"] {
        let foreign = json!({"title": "Cup", "variants": {"seller:pottery:CUP": {}}});
        let refused = market.post(who, "products", foreign).await;
        assert_eq!(wrong_field(&refused), "variants.seller:pottery:CUP");
    }
    let mut unsafe_oil = oil();
    unsafe_oil["warnings"] = json!(" ");
    assert_eq!(
        wrong_field(&market.post("oilmill", "products", unsafe_oil).await),
        "warnings"
    );
    assert_eq!(
        wrong_field(&change(4, json!({"owner": "oilmill"})).await),
        "owner"
    );
    let copies = format!("{path}/copies");
    let nobody = market
        .post("owner", &copies, json!({"owner": "nobody"}))
        .await;
    assert_eq!(wrong_field(&nobody), "owner");
    let (_, copy) = market
        .post("owner", &copies, json!({"owner": "oilmill"}))
        .await;
    assert_eq!(copy["state"], "draft");
    assert_eq!(
        copy["variants"]["seller:oilmill:OIL-1"]["price"]["amount"],
        4500
    );
    let list = market.get("oilmill", "products").await;
    assert_eq!(list["items"].as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_same_file_gives_each_seller_its_own_products() {
    let market = Market::start().await;
    market.admit("oilmill", "Oil Mill").await;
    market.admit("pottery", "Pottery").await;
    let file = "Handle,Title,SKU,Price,Quantity,Manufacturer Address,Warnings\ncup,Cup,CUP-1,9.00,4,\"Kiln, Berlin\",None\nbowl,Bowl,,5.00,1,,\n";
    for who in ["owner", "oilmill", "pottery"] {
        assert_eq!(market.import(who, file).await["new"], 2, "{who}");
    }
    let stock = market.get("oilmill", "products/import/stock").await;
    assert_eq!(
        stock,
        json!({"seller:oilmill:CUP-1": 4, "seller:oilmill:bowl-oilmill": 1})
    );
    let drafts = market.get("oilmill", "products?state=draft").await;
    assert_eq!(drafts["items"][0]["title"], "Bowl");

    let prices = "SKU,Price\nCUP-1,7.00\nseller:pottery:CUP-1,1.00\n";
    let report = market.import("oilmill", prices).await;
    assert_eq!(report["changed"], 1, "{report}");
    assert_eq!(report["refused"][0]["line"], 3);
    let variants = market.get("owner", "products/variants?q=cup").await;
    let variants = variants["items"].as_array().unwrap().iter();
    let prices: Vec<&Value> = variants
        .map(|variant| &variant["price"]["amount"])
        .collect();
    assert_eq!(json!(prices), json!([900, 700, 900]));

    let mut export = std::process::Command::new(env!("CARGO_BIN_EXE_catalog"));
    export.args([
        "export",
        "--seller",
        "oilmill",
        "--database-url",
        &market.database.url,
    ]);
    let exported = String::from_utf8(export.output().unwrap().stdout).unwrap();
    assert_eq!(exported.lines().count(), 3);
    assert!(
        exported.contains(",CUP-1,") && exported.contains("Kiln"),
        "{exported}"
    );
    assert_eq!(market.import("oilmill", &exported).await["changed"], 0);

    let download = async |who: &str| {
        let path = "admin/v1/sellers/oilmill/products?language=de";
        let request = market
            .server
            .http
            .get(format!("{}/{path}", market.server.base));
        request
            .bearer_auth(KEYS.seller_token(who))
            .send()
            .await
            .unwrap()
    };
    assert_eq!(download("pottery").await.status(), 404);
    let german = download("oilmill").await.text().await.unwrap();
    assert!(german.contains(";CUP-1;0;;7,00;"), "{german}");
    let report = market.import("oilmill", &german).await;
    assert_eq!(report["unchanged"], 2, "{report}");

    market
        .post("owner", "categories", json!({"path": "Home"}))
        .await;
    let mut tea = oil();
    tea["category"] = json!("Teas");
    let refused = market.post("oilmill", "products", tea).await;
    assert_eq!(wrong_field(&refused), "category");
    let moved = "Handle,Title,SKU,Product Category\ncup,Cup,CUP-1,home > Cups\n";
    assert_eq!(market.import("oilmill", moved).await["changed"], 1);
    let moved = download("oilmill").await.text().await.unwrap();
    assert!(moved.contains(";Home;"), "{moved}");
    let categories = market.get("owner", "categories").await;
    assert_eq!(categories["items"].as_array().unwrap().len(), 1);
}
