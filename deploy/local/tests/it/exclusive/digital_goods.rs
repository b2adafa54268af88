//! Shoppers buy goods that nobody counted, with the forms of the pages.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use deploy_api::ProcessKind;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::json;
use sha2::Sha256;
use test_support::{Client, eventually, field, until};

use crate::{
    forms::{PRICED, add_to_cart, checkout_with, target_of, with_session},
    mailbox::{mail_text, new_email},
    products::{is_for_sale, publish},
    running::Running,
    shop::{Api, BETWEEN_GUESSES},
    staff::Dashboard,
    stores::{sql, stores_agree},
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

/// Two parts of a file, and the beginning of a third one.
const FILE_BYTES: usize = 2 * 1024 * 1024 + 3;

/// A shop that takes bank transfers and sells a product of each digital kind.
async fn open() -> (Running, Api, Dashboard) {
    let running = Running::exclusive().await;
    let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN MT84 MALT", "days": 7}});
    let market = json!({"id": "malta", "currency": "USD", "countries": ["MT"], "default_country": "MT",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    running
        .staff(ProcessKind::Orders)
        .post("markets", &market)
        .await
        .expect(201);
    publish(&running, "PATTERN", "download", 1_180, None).await;
    publish(&running, "PROGRAM", "licence_key", 2_360, None).await;
    publish(&running, "VOUCHER", "gift_card", 5_000, None).await;
    let dashboard = Dashboard::open(&running).await;
    let api = Api::new(&running);
    (running, api, dashboard)
}

struct Bought {
    browser: Client,
    /// The path of the order's page.
    order: String,
    contact: String,
    /// The checkout before the purchase.
    checkout: String,
}

/// Buys one unit of each SKU, and what is in the cart of this browser. Waits until the checkout has
/// the text `ready`.
async fn buy(browser: Client, skus: &[&str], ready: &str) -> Bought {
    for sku in skus {
        add_to_cart(&browser, sku, "1").await.expect(303);
    }
    let contact = new_email();
    let typed = [&ADDRESS[..], &[("contact", &contact)]].concat();
    let page = checkout_with(&browser, &typed, ready).await;
    let mut chosen = vec![("shipping_method", field(&page, "shipping_method"))];
    if page.contains(TRANSFER) {
        chosen.push(("way_to_pay", "bank_transfer"));
    }
    let typed = [&typed[..], &chosen].concat();
    let checkout = browser.form("/checkout/update", &typed).await.text;
    let is_there = |name: &&str| checkout.contains(&format!("name=\"{name}\" value=\""));
    let priced = PRICED.into_iter().filter(is_there);
    let priced: Vec<_> = priced.map(|name| (name, field(&checkout, name))).collect();
    let order = target_of(
        browser
            .form("/checkout", [&typed[..], &priced].concat())
            .await,
    );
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
    page.html().replace("&amp;", "&")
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
    api.at(0)
        .get("/products/pattern")
        .await
        .has("Download after payment");

    // Nothing here needs a parcel.
    let browser = with_session(&api.register().await);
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
    let visitor = api.at(0);
    let answer = visitor.get(&new).await.expect(200);
    let disposition = answer.header("content-disposition");
    assert!(disposition.contains("pattern%201%2Epdf") || disposition.contains("pattern%201.pdf"));
    assert!(answer.bytes == file, "another file");
    let forged = format!("{new}A");
    visitor.get(&forged).await.expect(404);
    let id = bought.order.trim_start_matches("/orders/");
    let old = expired(&running, id, &new);
    let answer = visitor.get(&old).await.expect(403);
    let page = answer.html();
    assert!(page.contains("This link has expired"), "{page}");
    assert!(page.contains(&bought.order), "{page}");

    let mail = mail_text(&running, &bought.contact, "AAAA-1111").await;
    assert!(mail.contains("/download?"), "{mail}");

    // The sold card pays like any other one.
    let page = order_page(&bought).await;
    let codes = page.split("<code>").skip(1);
    let mut codes = codes.filter_map(|rest| rest.split("</code>").next());
    let code = codes.find(|code| *code != "AAAA-1111").unwrap();
    assert!(mail.contains(code), "{mail}");
    let browser = with_session(&api.register().await);
    add_to_cart(&browser, "PROGRAM", "1").await;
    until("the shop to know the code", async || {
        tokio::time::sleep(BETWEEN_GUESSES).await;
        browser.form("/cart/codes", [("code", code)]).await.status == 303
    })
    .await;
    let paid = buy(browser, &[], "for $0.00").await;
    let page = shows(&paid, "BBBB-2222").await;
    assert!(page.contains("$23.60"), "{page}");
    stores_agree(&running).await;
}
