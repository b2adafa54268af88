//! Purchases in Chromium: each kind of goods, each way to pay, and a withdrawal.

use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Client, Page, eventually};

use crate::{running::Running, shop::if_success, stores::stores_agree};

const TYPED: [(&str, &str); 6] = [
    ("contact", "ada@example.com"),
    ("name", "Ada Moreno"),
    ("line1", "1 Main St"),
    ("postal_code", "10115"),
    ("city", "Berlin"),
    ("country", "DE"),
];

/// A shop with a payment provider, all other ways to pay, and a product of each kind.
async fn open() -> Running {
    let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
    let running = Running::of(spec).await;
    let ways = json!({
        "bank_transfer": {"is_on": true, "text": "IBAN DE02 1203"},
        "invoice": {"is_on": true, "text": "Within 14 days"},
        "cash_on_delivery": {"is_on": true, "fee": 238},
        "at_pick_up": {"is_on": true, "text": "Cash or card"},
    });
    let market = json!({"id": "germany", "currency": "USD", "countries": ["DE"], "default_country": "DE",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    let address = json!({"name": "Lamp Shop", "line1": "2 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let method = json!({"id": "shop", "currency": "USD", "rates": [{"price": 0}],
        "pick_up": {"address": address, "hours": "Mon to Fri"}});
    for (path, body) in [("markets", market), ("shipping", method)] {
        running.staff(ProcessKind::Orders).command(path, body).await;
    }
    for supply in ["on_order", "download", "licence_key", "gift_card"] {
        let variant = json!({"price": {"amount": 1_190, "currency": "USD"}, "supply": supply});
        let product = json!({"state": "published", "title": supply, "handle": supply.replace('_', "-"),
            "variants": {supply: variant}});
        running
            .staff(ProcessKind::Catalog)
            .command("products", product)
            .await;
    }
    for (path, body) in [
        ("stock/download/file?name=guide.json", json!("A guide")),
        ("stock/licence_key/keys", json!({"keys": ["AAAA-1111"]})),
    ] {
        running.staff(ProcessKind::Orders).command(path, body).await;
    }
    running
}

/// Waits until the page has a text. It shows the order as it was, so this loads it again.
async fn shows(page: &mut Page, text: &str) {
    let has_text = format!("document.querySelector('main').innerText.includes({text:?})");
    eventually(text, async || {
        if page.run(&has_text) == true {
            return Some(());
        }
        page.leave("location.reload()");
        None
    })
    .await;
}

/// Buys one unit, and ends on the page of the order.
async fn buy(page: &mut Page, shop: &str, handle: &str, way: &str) {
    let product = format!("{shop}/products/{handle}");
    eventually(&format!("{handle} to be for sale"), async || {
        let text = if_success(Client::new(shop).get(&product)).await?.text;
        (!text.contains("<b>Sold out</b>")).then_some(())
    })
    .await;
    page.visit(&product);
    page.click(".buy button");
    page.wait("the cart", "!!document.querySelector('dialog[open]')");
    page.visit(&format!("{shop}/checkout"));
    page.wait_for_path("/checkout");
    for (name, text) in TYPED {
        page.run(&format!(
            "document.querySelector('[name={name}]').value = {text:?}"
        ));
    }
    // The script replaces this part with the new price.
    let new_price = |page: &mut Page, change: &str| {
        page.run("window.before = document.querySelector('#sum .button'), 0");
        page.run(&format!(
            "{change}.dispatchEvent(new Event('change', {{bubbles: true}}))"
        ));
        page.wait("the new price", "!window.before.isConnected");
    };
    let choose = |value: &str| {
        format!(
            "Object.assign(document.querySelector('[type=radio][value={value}]'), {{checked: true}})"
        )
    };
    new_price(page, "document.querySelector('[name=country]')");
    if way == "at_pick_up" {
        new_price(page, &choose("shop"));
    }
    new_price(page, &choose(way));
    let consent = "document.querySelector('[name=no_withdrawal]')";
    let ends_right = ["download", "licence-key"].contains(&handle);
    assert_eq!(page.run(&format!("!!{consent}")), ends_right, "{handle}");
    page.run(&format!("{consent}?.click()"));
    page.click("#sum .button");
    if way == "online" {
        page.wait("the provider", "!!document.querySelector('[name=choice]')");
        page.click("button");
    }
    page.wait_loaded("location.pathname.includes('/orders/')");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shoppers_buy_each_kind_of_goods_and_pay_in_each_way() {
    let running = open().await;
    let shop = running.on_localhost(ProcessKind::Edge);
    let mut page = Page::open();
    for (handle, way, told) in [
        ("download", "online", "guide.json"),
        ("licence-key", "online", "AAAA-1111"),
        ("gift-card", "online", "Your order is complete"),
        ("on-order", "bank_transfer", "IBAN DE02 1203"),
        ("calm-1", "invoice", "Within 14 days"),
        ("calm-1", "cash_on_delivery", "$11.88"),
        ("calm-1", "at_pick_up", "Cash or card"),
    ] {
        buy(&mut page, &shop, handle, way).await;
        shows(&mut page, told).await;
    }
    page.click("main a[href$='/withdrawal']");
    page.wait("the form", "!!document.querySelector('[name^=units]')");
    page.run("document.querySelector('[name^=units]').value = 1");
    page.run("document.querySelector('[name=contact]').value = 'ada@example.com'");
    page.click("main form .button");
    page.wait(
        "the confirmation",
        "document.body.innerText.includes('We received your withdrawal')",
    );
    stores_agree(&running).await;
}
