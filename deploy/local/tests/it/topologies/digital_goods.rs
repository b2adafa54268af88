//! Shoppers buy goods that nobody counted, with the forms of the pages.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use deploy_api::ProcessKind;
use hmac::{Hmac, KeyInit, Mac};
use reqwest::{Client, StatusCode};
use serde_json::{Value, json};
use sha2::Sha256;
use uuid::Uuid;

use super::{
    forms::{Browser, field},
    ways_to_pay::{Dashboard, sql, staff},
};
use crate::{
    running::{Running, eventually},
    shop::{Api, BETWEEN_GUESSES},
    stores::stores_agree,
};

/// No other test sells to Malta.
const ADDRESS: [(&str, &str); 5] = [
    ("name", "Ada Moreno"),
    ("line1", "Triq ir-Repubblika 1"),
    ("city", "Valletta"),
    ("postal_code", "VLT 1117"),
    ("country", "MT"),
];

/// The checkout offers a bank transfer.
const TRANSFER: &str = "value=\"bank_transfer\"";

const PRICED: [&str; 5] = ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"];

/// Two parts of a file, and the beginning of a third one.
const FILE_BYTES: usize = 2 * 1024 * 1024 + 3;

/// Publishes a product with one SKU.
pub(super) async fn sell(
    running: &Running,
    sku: &str,
    supply: &str,
    price: u32,
    in_advance: Option<u32>,
) {
    let price = json!({"amount": price, "currency": "USD"});
    let variant = json!({"price": price, "supply": supply, "in_advance": in_advance});
    let product = json!({"state": "published", "title": format!("The {sku}"), "handle": sku.to_lowercase(),
        "variants": {sku: variant}});
    let (status, answer) = staff(running, ProcessKind::Catalog, "products", &product).await;
    assert_eq!(status, 201, "{answer}");
    let orders = &running.topology().http_of(ProcessKind::Orders)[0];
    let url = format!("http://{orders}/admin/v1/stock/{sku}");
    eventually(&format!("the dashboard to know {sku}"), async || {
        let request = Client::new().get(&url).bearer_auth(running.staff_token());
        let stock: Value = request.send().await.ok()?.json().await.ok()?;
        (stock["supply"] == supply).then_some(())
    })
    .await;
}

/// A shop that takes bank transfers and sells a product of each digital kind.
async fn open() -> (Running, Api, Dashboard) {
    let running = Running::shared().await;
    let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN MT84 MALT", "days": 7}});
    let market = json!({"id": "malta", "currency": "USD", "countries": ["MT"], "default_country": "MT",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    let (status, answer) = staff(&running, ProcessKind::Orders, "markets", &market).await;
    assert_eq!(status, 201, "{answer}");
    sell(&running, "PATTERN", "download", 1_180, None).await;
    sell(&running, "PROGRAM", "licence_key", 2_360, None).await;
    sell(&running, "VOUCHER", "gift_card", 5_000, None).await;
    let dashboard = Dashboard::open(&running).await;
    let api = Api::new(&running);
    (running, api, dashboard)
}

/// The page also has these words for scripts.
const SOLD_OUT: &str = "<b>Sold out</b>";

async fn is_for_sale(api: &Api, sku: &str) {
    let path = format!("/products/{}", sku.to_lowercase());
    eventually(&format!("{sku} to be for sale"), async || {
        let page = api.get(0, &path, "").await;
        let is_there = page.status().is_success();
        let page = page.text().await.ok()?;
        (is_there && !page.contains(SOLD_OUT)).then_some(())
    })
    .await;
}

struct Bought {
    browser: Browser,
    /// The path of the order's page.
    order: String,
    contact: String,
    /// The checkout before the purchase.
    checkout: String,
}

/// Buys one unit of each SKU, and what is in the cart of this browser. Waits until the checkout has
/// the text `ready`.
async fn buy(browser: Browser, skus: &[&str], ready: &str) -> Bought {
    for sku in skus {
        let (status, _, page) = browser
            .post("/cart/add", &[("sku", sku), ("quantity", "1")])
            .await;
        assert_eq!(status, StatusCode::SEE_OTHER, "{sku}: {page}");
    }
    let contact = format!("{}@example.org", Uuid::new_v4().simple());
    let typed = [&ADDRESS[..], &[("contact", &contact)]].concat();
    let page = eventually(&format!("{ready:?} in the checkout"), async || {
        let page = browser.post("/checkout/update", &typed).await.2;
        page.contains(ready).then_some(page)
    })
    .await;
    let mut chosen = vec![("shipping_method", field(&page, "shipping_method"))];
    if page.contains(TRANSFER) {
        chosen.push(("way_to_pay", "bank_transfer"));
    }
    let typed = [&typed[..], &chosen].concat();
    let checkout = browser.post("/checkout/update", &typed).await.2;
    let is_there = |name: &&str| checkout.contains(&format!("name=\"{name}\" value=\""));
    let priced = PRICED.into_iter().filter(is_there);
    let priced: Vec<_> = priced.map(|name| (name, field(&checkout, name))).collect();
    let (status, order, page) = browser
        .post("/checkout", &[&typed[..], &priced].concat())
        .await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{skus:?}: {page}");
    Bought {
        browser,
        order,
        contact,
        checkout,
    }
}

/// Waits until the order's page has this text.
async fn shows(bought: &Bought, text: &str) -> String {
    eventually(&format!("{text:?} on the order's page"), async || {
        let page = order_page(bought).await;
        page.contains(text).then_some(page)
    })
    .await
}

async fn order_page(bought: &Bought) -> String {
    let page = bought.browser.get(&bought.order).await;
    page.replace("&#x2f;", "/").replace("&amp;", "&")
}

/// The link to the file on a page.
fn link(page: &str) -> String {
    let link = page
        .split_once("/download?")
        .unwrap_or_else(|| panic!("no link: {page}"));
    let start = link.0.rfind('"').unwrap() + 1;
    let rest = link.1.split('"').next().unwrap();
    format!("{}/download?{rest}", &link.0[start..])
}

/// The same link as it was a month ago.
fn expired(running: &Running, order: &str, link: &str) -> String {
    let key = sql(running, "orders", "select encode(key, 'hex') from link_key");
    let key: Vec<u8> = (0..key.len() / 2)
        .map(|at| u8::from_str_radix(&key[2 * at..2 * at + 2], 16).unwrap())
        .collect();
    let until = 1_700_000_000;
    let statement = format!("signed\ndownload\n{order}\n{until}\nPATTERN");
    let mac = Hmac::<Sha256>::new_from_slice(&key).unwrap();
    let tag = mac.chain_update(statement).finalize().into_bytes();
    let token = URL_SAFE_NO_PAD.encode(&tag[..16]);
    let page = link.split('?').next().unwrap();
    format!("{page}?sku=PATTERN&until={until}&token={token}")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shoppers_get_digital_goods_after_payment() {
    let (running, api, dashboard) = open().await;
    let file: Vec<u8> = (0..FILE_BYTES)
        .map(|at| u8::try_from(at % 251).unwrap())
        .collect();
    dashboard
        .upload("/stock/PATTERN", "pattern 1.pdf", &file)
        .await;
    let page = dashboard.page("/stock/PATTERN").await;
    assert!(page.contains("pattern 1.pdf"), "{page}");
    let keys = [("keys:lines", "AAAA-1111\nBBBB-2222")];
    dashboard.submit("/stock/PROGRAM", "keys", &keys).await;
    for sku in ["PATTERN", "PROGRAM", "VOUCHER"] {
        is_for_sale(&api, sku).await;
    }
    let page = api.get(0, "/products/pattern", "").await.text().await;
    assert!(page.unwrap().contains("Download after payment"));

    // Nothing here needs a parcel.
    let browser = Browser::new(api.clone(), api.register().await);
    let bought = buy(browser, &["PATTERN", "PROGRAM", "VOUCHER"], TRANSFER).await;
    let checkout = &bought.checkout;
    assert!(checkout.contains("right after payment"), "{checkout}");
    assert!(!checkout.contains("value=\"standard\""), "{checkout}");
    // 18 % of the pattern and the program. The gift card has no tax yet.
    assert!(checkout.contains("$5.40"), "{checkout}");
    assert!(checkout.contains("$85.40"), "{checkout}");
    let page = order_page(&bought).await;
    assert!(!page.contains("/download?"), "not paid yet: {page}");
    assert!(!page.contains("AAAA-1111"), "not paid yet: {page}");
    let money = [("amount:price.USD", "85.40"), ("reference", "bank 1")];
    dashboard.submit(&bought.order, "pay", &money).await;
    let page = shows(&bought, "/download?").await;
    assert!(page.contains("AAAA-1111"), "{page}");
    assert!(!page.contains("BBBB-2222"), "{page}");
    assert!(page.contains("$50.00"), "{page}");

    let new = link(&page);
    let http = Client::new();
    let answer = http.get(&new).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::OK);
    let disposition = answer.headers()["content-disposition"].to_str().unwrap();
    assert!(disposition.contains("pattern%201%2Epdf") || disposition.contains("pattern%201.pdf"));
    assert!(answer.bytes().await.unwrap() == file, "another file");
    let forged = format!("{new}A");
    let answer = http.get(&forged).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::NOT_FOUND);
    let id = bought.order.trim_start_matches("/orders/");
    let old = expired(&running, id, &new);
    let answer = http.get(&old).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::FORBIDDEN);
    let page = answer.text().await.unwrap().replace("&#x2f;", "/");
    assert!(page.contains("This link has expired"), "{page}");
    assert!(page.contains(&bought.order), "{page}");

    let mail = eventually("the message with the goods", async || {
        let mailbox = &running.topology().http_of(ProcessKind::Mailbox)[0];
        let url = format!("http://{mailbox}/v1/messages?to={}", bought.contact);
        let found: Value = reqwest::get(&url).await.ok()?.json().await.ok()?;
        let texts = found["items"].as_array()?.iter();
        let mut texts = texts.filter_map(|mail| mail["text"].as_str());
        let wanted = texts.find(|text| text.contains("AAAA-1111"));
        wanted.map(str::to_owned)
    })
    .await;
    assert!(mail.contains("/download?"), "{mail}");

    // The sold card pays like any other one.
    let page = order_page(&bought).await;
    let codes = page.split("<code>").skip(1);
    let mut codes = codes.filter_map(|rest| rest.split("</code>").next());
    let code = codes.find(|code| *code != "AAAA-1111").unwrap();
    assert!(mail.contains(code), "{mail}");
    let browser = Browser::new(api.clone(), api.register().await);
    browser
        .post("/cart/add", &[("sku", "PROGRAM"), ("quantity", "1")])
        .await;
    eventually("the shop to know the code", async || {
        tokio::time::sleep(BETWEEN_GUESSES).await;
        let (status, ..) = browser.post("/cart/codes", &[("code", code)]).await;
        (status == StatusCode::SEE_OTHER).then_some(())
    })
    .await;
    let paid = buy(browser, &[], "for $0.00").await;
    let page = shows(&paid, "BBBB-2222").await;
    assert!(page.contains("$23.60"), "{page}");
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gift_card_does_not_wait_for_the_chair_that_is_made_after_the_sale() {
    let running = Running::shared().await;
    sell(&running, "CHAIR", "on_order", 11_800, Some(1)).await;
    sell(&running, "PRESENT", "gift_card", 1_000, None).await;
    let api = Api::new(&running);
    is_for_sale(&api, "CHAIR").await;
    is_for_sale(&api, "PRESENT").await;
    let page = api.get(0, "/products/chair", "").await.text().await;
    let page = page.unwrap();
    assert!(page.contains("Made to order"), "{page}");
    let shopper = api.register().await;
    api.add(&shopper, "CHAIR", 1).await;
    api.add(&shopper, "PRESENT", 1).await;
    let request = api.checkout(0, &shopper, &Uuid::new_v4().to_string(), "Berlin");
    let answer = request.send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::CREATED);
    let order: Value = answer.json().await.unwrap();
    let id = order["id"].as_str().unwrap();
    eventually("the chair to be sold out", async || {
        let page = api.get(0, "/products/chair", "").await;
        page.text().await.ok()?.contains(SOLD_OUT).then_some(())
    })
    .await;
    let pay = format!("orders/{id}/pay");
    let (status, told) = staff(&running, ProcessKind::Orders, &pay, &json!({})).await;
    assert_eq!(status, 200, "{told}");
    let order = eventually("the gift card", async || {
        let answer = api.get(0, &format!("/v1/orders/{id}"), &shopper).await;
        let order: Value = answer.json().await.ok()?;
        order["digital"][0]["codes"][0].is_string().then_some(order)
    })
    .await;
    assert_eq!(order["status"], "partly_shipped", "{order}");
    stores_agree(&running).await;
}
