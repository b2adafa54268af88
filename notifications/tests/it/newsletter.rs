//! Addresses for the newsletter, from the form to the file of the merchant.

use notifications_api::{NewsletterRequest, Recipient, paths};
use orders_api::CLIENT_HEADER;
use reqwest::Method;
use serde_json::Value;
use storefront_token::Permission;
use test_support::{Client, Request, ServiceProcess};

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

    // The link for the merchant's letters works with the click of a mail program (RFC 8058).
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
    let mut sql = running.sql().await;
    let letters = "select count(*) from message where kind = 'newsletter'";
    let letters: i64 = sqlx::query_scalar(letters)
        .fetch_one(&mut sql)
        .await
        .unwrap();
    assert_eq!(letters, 1, "the second letter came too early");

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
    let mut letters = async |days: i32| {
        sqlx::query("update newsletter set asked_at = now() - make_interval(days => $1)")
            .bind(days)
            .execute(&mut sql)
            .await
            .unwrap();
        enter(&shop, "1", email(ADA)).await;
        let count = "select count(*) from message where kind = 'newsletter'";
        let count = sqlx::query_scalar::<_, i64>(count);
        count.fetch_one(&mut sql).await.unwrap()
    };
    assert_eq!(letters(29).await, 1);
    assert_eq!(letters(31).await, 2);
}
