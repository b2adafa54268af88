//! From an order to its label and back, in the dashboard of a running shop.

use deploy_api::ProcessKind;
use reqwest::Method;
use serde_json::json;
use test_support::{eventually, field};

use crate::{
    running::{Running, new_tag},
    shop::Api,
    staff::api_key,
};

const USPS: &str = "9400111899223197428490";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_exported_order_ships_once_with_its_imported_number() {
    let running = Running::shared().await;
    let tag = new_tag();
    let sku = format!("MUG-{tag}");
    let products = format!(
        "Handle,Title,Variant SKU,Variant Inventory Qty,Variant Price,Variant Grams\nmug-{tag},Mug,{sku},5,24.00,340\n"
    );
    running.sell(&products).await;
    let shopper = Api::new(&running).register().await;
    let id = shopper.buy(&[(&sku, 2)]).await;
    let order = format!("orders/{id}");
    let staff = running.staff(ProcessKind::Orders);
    staff.command(&format!("{order}/pay"), json!({})).await;

    let cookie = format!("staff={}", api_key(&running).await);
    let browser = running.client(ProcessKind::Admin);
    let browser = browser.with_header("cookie", cookie);
    browser.get("/orders/labels").await.expect(200).has(&id);
    let file = browser.form("/orders/labels.csv", [("items", &id)]).await;
    let file = file.expect(200).text;
    let row = file.lines().nth(1).unwrap();
    assert!(row.contains(&format!("{sku},2,680,g,48.00,USD")), "{file}");

    let (number, _) = row.split_once(',').unwrap();
    let upload = async || {
        let head = "content-disposition: form-data; name=\"file\"; filename=\"labels.csv\"";
        let rows = format!("Order Number;Tracking Number;Carrier\r\n#{number};{USPS};USPS");
        let request = browser.request(Method::POST, "/orders/tracking/import");
        let request = request.header("content-type", "multipart/form-data; boundary=part");
        let body = format!("--part\r\n{head}\r\n\r\n{rows}\r\n--part--\r\n");
        request.body(body).await.expect(200).html()
    };
    for page in [upload().await, upload().await] {
        let names = [
            "_key",
            "action",
            "values/carrier",
            "items/#0/id",
            "items/#0/is_label:flag",
            "items/#0/tracking:text!",
        ];
        let fields = names.map(|name| (name, field(&page, name)));
        browser.form("/do/order-batches", fields).await.expect(303);
    }
    let parcels = eventually("the parcel", async || {
        let detail = staff.read(&order).await;
        detail["order"]["parcels"].as_array().cloned()
    })
    .await;
    assert_eq!(parcels.len(), 1);
    assert_eq!(parcels[0]["tracking"], USPS);
    let again = upload().await;
    assert!(again.contains("1 row was imported before"), "{again}");
}
