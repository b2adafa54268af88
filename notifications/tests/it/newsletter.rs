//! Addresses for the newsletter, from the form to the file of the merchant.

use notifications_api::{
    ConsentChange,
    ConsentSource::{self, Account, Import, Legacy},
    NewsletterRequest, Recipient, paths,
};
use orders_api::CLIENT_HEADER;
use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Client, Request, ServiceProcess, eventually};
use time::{Duration, OffsetDateTime};

use super::running::Running;

const ADA: &str = "ada@example.org";

/// Enters an address as the edge does for a client.
fn enter(shop: &Client, client: &str, to: Recipient) -> Request {
    let request = NewsletterRequest {
        to,
        language: "en".to_owned(),
    };
    shop.post(paths::NEWSLETTER, request)
        .header(CLIENT_HEADER, client)
}

fn email(address: &str) -> Recipient {
    Recipient::Email(address.to_owned())
}

/// The link in a message that leads to this path.
fn link<'a>(text: &'a str, path: &str) -> &'a str {
    let mut words = text.split_whitespace();
    words
        .find(|word| word.contains(&format!("{path}?")))
        .unwrap_or_else(|| panic!("no link to {path}: {text}"))
}

async fn subscribers(running: &Running, service: &ServiceProcess) -> Vec<Value> {
    let staff = running.staff(service, Permission::Export);
    let list = staff.read("newsletter").await;
    list["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_owner_of_an_address_gets_the_newsletter_and_ends_it_with_one_click() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    enter(&shop, "1", email(" Ada@Example.org "))
        .await
        .expect(202);
    let message = running.first(ADA).await;
    assert_eq!(
        message.subject,
        "Confirm your subscription to the Common Goods newsletter"
    );
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());

    // Mail programs open links to check them, so only the button confirms.
    let confirm = link(&message.text, paths::CONFIRM_NEWSLETTER);
    shop.get(confirm).await.has("<form method=\"post\">");
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());
    let done = shop.request(Method::POST, confirm).await;
    done.has("is confirmed");
    let known = subscribers(&running, &service).await;
    assert_eq!(known.len(), 1);
    assert_eq!(known[0]["address"], ADA);
    assert_eq!(known[0]["language"], "en");

    // The link for the merchant's e-mails works with the click of a mail program (RFC 8058).
    let unsubscribe = known[0]["unsubscribe"].as_str().unwrap();
    assert_eq!(unsubscribe, link(&message.text, paths::STOP));
    let click = [("List-Unsubscribe", "One-Click")];
    let stop = shop.request(Method::POST, unsubscribe);
    stop.with(|stop| stop.form(&click)).await.expect(200);
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_confirms_or_floods_the_address_of_a_stranger() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    enter(&shop, "1", email(ADA)).await;
    enter(&shop, "2", email(ADA)).await;
    let message = running.first(ADA).await;
    let messages = running.count("message where kind = 'newsletter'").await;
    assert_eq!(messages, 1, "the second message came too early");

    // The link that stops the newsletter does not confirm the address.
    let stop = link(&message.text, paths::STOP);
    let wrong = stop.replace(paths::STOP, paths::CONFIRM_NEWSLETTER);
    let wrong = wrong.replace("&about=newsletter", "");
    let page = shop.request(Method::POST, &wrong).await;
    page.has("This link is incomplete");
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());

    // Each network can enter 20 addresses in an hour.
    for nth in 0..20 {
        let to = email(&format!("guest-{nth}@example.org"));
        assert_eq!(enter(&shop, "3", to).await.status, 202, "{nth}");
    }
    enter(&shop, "3", email("bob@example.org"))
        .await
        .expect(429);
    enter(&shop, "4", email("bob@example.org"))
        .await
        .expect(202);
    for wrong in [
        email("ada"),
        Recipient::PhoneNumber("+4930123456".to_owned()),
    ] {
        enter(&shop, "5", wrong).await.expect(400);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_who_says_no_is_not_asked_again() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    enter(&shop, "1", email(ADA)).await;
    let message = running.first(ADA).await;
    let stop = link(&message.text, paths::STOP);
    shop.request(Method::POST, stop).await;
    let mut sql = running.sql().await;
    let mut messages = async |days: i32| {
        sqlx::query("update newsletter set asked_at = now() - make_interval(days => $1)")
            .bind(days)
            .execute(&mut sql)
            .await
            .unwrap();
        enter(&shop, "1", email(ADA)).await;
        running.count("message where kind = 'newsletter'").await
    };
    assert_eq!(messages(29).await, 1);
    assert_eq!(messages(31).await, 2);
}

/// Passes a consent as `accounts` does, `age_s` seconds after it was given or withdrawn.
async fn pass(shop: &Client, address: &str, source: ConsentSource, is_given: bool, age_s: i64) {
    let at = OffsetDateTime::now_utc() - Duration::seconds(age_s);
    let change = ConsentChange::new(address.to_owned(), "en".to_owned(), source, is_given, at);
    shop.post(paths::CONSENTS, json!({"items": [change]}))
        .await
        .expect(204);
}

/// The source of each subscriber, in the order of their addresses.
async fn sources(running: &Running, service: &ServiceProcess) -> Value {
    let all = subscribers(running, service).await;
    all.iter().map(|one| one["source"].clone()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_corrected_file_withdraws_only_what_an_import_gave() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    for (source, is_given, expected) in [
        (Legacy, true, json!(["legacy"])),
        (Import, false, json!([])),
        (Import, true, json!(["import"])),
        (Account, true, json!(["account"])),
        (Import, false, json!(["account"])),
        (Import, true, json!(["account"])),
        (Account, false, json!([])),
        (Import, true, json!([])),
        (Legacy, true, json!([])),
        (Account, true, json!(["account"])),
    ] {
        pass(&shop, ADA, source, is_given, 0).await;
        let found = sources(&running, &service).await;
        assert_eq!(found, expected, "after {source:?} said {is_given}");
    }
    // A request that was repeated, or took long, arrives after a later one.
    pass(&shop, ADA, Account, false, 60).await;
    assert_eq!(sources(&running, &service).await, json!(["account"]));
    pass(&shop, ADA, Account, false, 0).await;
    pass(&shop, ADA, Account, true, 60).await;
    assert_eq!(sources(&running, &service).await, json!([]));
    pass(&shop, "no address", Import, true, 0).await;
    assert_eq!(sources(&running, &service).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_never_overrides_an_unsubscribe_or_an_erasure() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    let all = [ADA, "bo@example.org", "cy@example.org", "di@example.org"];
    let import = async || {
        for address in all {
            pass(&shop, address, Import, true, 0).await;
        }
        shop.post(paths::SUBSCRIBED, json!({"items": all}))
            .await
            .expect(200)
            .json()
    };
    assert_eq!(import().await, json!(all));
    let listed = subscribers(&running, &service).await;
    let unsubscribe = listed[0]["unsubscribe"].as_str().unwrap();
    shop.request(Method::POST, unsubscribe).await.expect(200);
    let erased = json!({"items": [{"email": all[1]}]});
    shop.post(paths::ERASURES, erased).await.expect(204);
    // In older rows, `ended_at` is the only trace of an unsubscribe.
    let mut sql = running.sql().await;
    let ended =
        "update newsletter set ended_at = now() - interval '31 days' where address like 'cy@%'";
    sqlx::query(ended).execute(&mut sql).await.unwrap();
    assert_eq!(import().await, json!([all[3]]));

    service.run_job("tidy").await;
    assert_eq!(import().await, json!([all[3]]));
    let kept = running
        .column("select address from newsletter order by address")
        .await;
    assert_eq!(kept, [ADA, all[3]]);
    let staff = running.staff(&service, Permission::Export);
    for (text, found) in [("DI@", 1), ("%25", 0)] {
        let page = staff.read(&format!("newsletter?q={text}")).await;
        assert_eq!(page["items"].as_array().unwrap().len(), found, "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_box_in_the_checkout_asks_the_owner_of_the_address() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    for (contact, wants_news) in [
        (json!({"email": "bo@example.org"}), false),
        (json!({"phone_number": "+4930123456"}), true),
        (json!({"email": ADA}), true),
    ] {
        let order = running.order(Some(contact));
        let data = json!({"order_id": order, "lines": [], "wants_news": wants_news});
        running.publish_data("order-placed", &order, 1, data).await;
    }
    let message = eventually("the link", async || {
        let mut all = running.received(ADA).await.into_iter();
        all.find(|one| one.text.contains(paths::CONFIRM_NEWSLETTER))
    })
    .await;
    service.settle().await;
    let asked = running.column("select address from newsletter").await;
    assert_eq!(asked, [ADA]);
    assert_eq!(sources(&running, &service).await, json!([]));
    let confirm = link(&message.text, paths::CONFIRM_NEWSLETTER);
    let shop = Client::new(service.http);
    shop.request(Method::POST, confirm).await.expect(200);
    assert_eq!(sources(&running, &service).await, json!(["checkout"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_box_in_the_checkout_of_a_us_shop_needs_a_link_only_in_special_cases() {
    let running = Running::start().await;
    running.business.lock().unwrap()["country"] = json!("US");
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    pass(&shop, "left@example.org", Account, false, 0).await;
    for (address, country) in [
        (ADA, "US"),
        ("left@example.org", "US"),
        ("berlin@example.org", "DE"),
    ] {
        let order = running.order(Some(json!({"email": address})));
        running.change(&order, |detail| {
            detail["order"]["delivery_address"]["country"] = json!(country);
        });
        let data = json!({"order_id": order, "lines": [], "wants_news": true});
        running.publish_data("order-placed", &order, 1, data).await;
    }
    let has_link = async |address: &str| {
        let mut all = running.received(address).await.into_iter();
        all.any(|one| one.text.contains(paths::CONFIRM_NEWSLETTER))
    };
    for address in ["left@example.org", "berlin@example.org"] {
        test_support::until("the link", async || has_link(address).await).await;
    }
    service.settle().await;
    assert!(!has_link(ADA).await);
    let listed = subscribers(&running, &service).await;
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0]["address"], ADA);
    assert_eq!(listed[0]["source"], "checkout");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_file_withdraws_an_imported_consent_that_its_owner_has_confirmed() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let shop = Client::new(service.http);
    pass(&shop, ADA, Import, true, 0).await;
    enter(&shop, "1", email(ADA)).await.expect(202);
    let message = running.first(ADA).await;
    let confirm = link(&message.text, paths::CONFIRM_NEWSLETTER);
    shop.request(Method::POST, confirm).await.expect(200);
    pass(&shop, ADA, Import, false, 0).await;
    assert_eq!(sources(&running, &service).await, json!(["form"]));
}
