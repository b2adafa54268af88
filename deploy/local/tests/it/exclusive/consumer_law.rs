//! What the law wants from a shop in the EU, as shoppers see it on the pages.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Client, eventually, field, until};

use crate::{
    forms::target_of,
    mailbox::{message, new_email},
    running::{Running, lamps},
    shop::Api,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_guest_withdraws_from_the_contract_and_gets_a_confirmation() {
    let running = Running::exclusive().await;
    running.sell(&lamps("law")).await;
    let api = Api::new(&running);
    let page = json!({"title": {"en": "Our terms"}, "text": {"en": "<p>Fair &amp; square</p>"}});
    let catalog = running.staff(ProcessKind::Catalog);
    let shop = catalog.get("shop").await;
    let change = catalog.patch("shop", json!({"pages": {"terms": page}}));
    change
        .header("if-match", shop.header("etag"))
        .await
        .expect_success();
    // Any region may send the confirmation.
    for edge in 0..api.edges.len() {
        until("the shop to have terms", async || {
            api.at(edge).get("/pages/terms").await.is_success()
        })
        .await;
    }

    let shopper = api.register().await;
    shopper.add("CALM-law", 2).await.expect(200);
    let buyer = new_email();
    let request = shopper
        .checkout(json!({"contact": {"email": buyer}}))
        .new_key();
    let order = request.await.json();
    let number = order["number"].as_str().unwrap();
    let confirmation = message(&running, &buyer, number).await;
    let text = confirmation["text"].as_str().unwrap();
    assert!(text.contains("Our terms"), "{text}");
    assert!(text.contains("Fair & square"), "{text}");

    // The guest has neither the session nor the link.
    let browser = Client::browser(&api.edges[0]);
    let wrong = [
        ("number", number),
        ("contact", "eve@example.org"),
        ("postal_code", "10115"),
    ];
    let page = browser.form("/withdrawal", wrong).await.expect(404).text;
    assert!(page.contains("value=\"eve@example.org\""), "{page}");
    let known = [wrong[0], ("contact", buyer.as_str()), wrong[2]];
    let target = target_of(browser.form("/withdrawal", known).await);
    let page = browser.get(&target).await.text;
    assert!(page.contains("Confirm withdrawal"), "{page}");
    assert!(page.contains("Calm Lamp"), "{page}");

    let other = new_email();
    let key = field(&page, "key").to_owned();
    let said = |contact| {
        [
            ("key", key.as_str()),
            ("link", "1"),
            ("name", "Ada Moreno"),
            ("contact", contact),
            ("units.CALM-law", "1"),
        ]
    };
    let path = target.split('?').next().unwrap();
    let page = browser.form(path, said("nonsense@")).await.expect(400).text;
    assert!(page.contains("value=\"nonsense@\""), "{page}");
    // A shopper who presses twice withdraws once.
    for _ in 0..2 {
        let target = target_of(browser.form(path, said(&other)).await);
        let page = browser.get(&target).await.text;
        assert_eq!(page.matches("We received your withdrawal").count(), 1);
        assert!(page.contains("Withdraw from contract here"), "{page}");
    }
    let confirmation = message(&running, &other, "We received your withdrawal").await;
    let text = confirmation["text"].as_str().unwrap();
    assert!(text.contains("1 × Calm Lamp"), "{text}");
    assert!(text.contains("Name: Ada Moreno"), "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn prices_say_what_they_contain_and_a_badge_promises_no_more_than_there_is() {
    let running = Running::exclusive().await;
    let api = Api::new(&running);
    let euro = |amount: u32| json!({"amount": amount, "currency": "EUR"});
    let lamp = json!({"state": "published", "title": "Honest Lamp", "handle": "honest-lamp", "no_withdrawal": true,
        "variants": {"HONEST": {"price": euro(10_000), "contents": {"amount": 500, "unit": "g"}}}});
    let catalog = running.staff(ProcessKind::Catalog);
    let lamp = catalog.command("products", lamp).await;
    let id = lamp["id"].as_str().unwrap();
    let version = lamp["version"].as_i64().unwrap();
    // The lowest price of the last 30 days is 100.00, whatever the merchant says.
    let reduced =
        json!({"variants": {"HONEST": {"price": euro(6_699), "compare_at_price": euro(15_000)}}});
    let path = format!("products/{id}");
    let change = catalog.patch(&path, reduced).if_match(version);
    change.await.expect_success();
    let list = eventually("the reduction and the rules of the market", async || {
        let answer = api.at(0).get("/products?q=honest+lamp").await;
        let page = answer.text;
        let is_ready = page.contains("% off") && page.contains("Including VAT,");
        is_ready.then_some(page)
    })
    .await;
    assert!(list.contains("33% off"), "{list}");
    assert!(list.contains("€133.98 per kg"), "{list}");
    assert!(list.contains("<s>€100.00</s>"), "{list}");
    assert!(list.contains("/delivery?currency=EUR"), "{list}");
    let page = api.at(0).get("/products/honest-lamp").await.text;
    assert!(page.contains("<s>€100.00</s>"), "{page}");
    assert!(page.contains("You cannot withdraw"), "{page}");
    assert!(page.contains("StrikethroughPrice"), "{page}");
    let page = api
        .at(0)
        .get("/delivery?currency=EUR&country=AT")
        .await
        .text;
    assert!(page.contains("<b>Standard</b>"), "{page}");
}
