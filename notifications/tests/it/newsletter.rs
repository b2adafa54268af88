//! Addresses for the newsletter, from the form to the file of the merchant.

use notifications_api::{NewsletterRequest, Recipient, paths};
use orders_api::CLIENT_HEADER;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::ServiceProcess;

use super::running::Running;

const ADA: &str = "ada@example.org";

/// Enters an address as the edge does for a client.
async fn enter(
    running: &Running,
    service: &ServiceProcess,
    client: &str,
    to: Recipient,
) -> StatusCode {
    let request = NewsletterRequest {
        to,
        language: "en".to_owned(),
    };
    let url = format!("{}{}", service.url(), paths::NEWSLETTER);
    let sent = running.http.post(url).header(CLIENT_HEADER, client);
    sent.json(&request).send().await.unwrap().status()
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
    let list = running.staff(
        service,
        Permission::Export,
        Method::GET,
        "newsletter",
        json!({}),
    );
    list.await["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_owner_of_an_address_gets_the_newsletter_and_ends_it_with_one_click() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let entered = enter(&running, &service, "1", email(" Ada@Example.org ")).await;
    assert_eq!(entered, StatusCode::ACCEPTED);
    let message = running.first(ADA).await;
    assert_eq!(
        message.subject,
        "Confirm your subscription to the Common Goods newsletter"
    );
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());

    // Mail programs open links to check them, so only the button confirms.
    let confirm = link(&message.text, paths::CONFIRM_NEWSLETTER);
    let question = running.http.get(confirm).send().await.unwrap();
    let question = question.text().await.unwrap();
    assert!(question.contains("<form method=\"post\">"), "{question}");
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());
    let done = running.http.post(confirm).send().await.unwrap();
    let done = done.text().await.unwrap();
    assert!(done.contains("is confirmed"), "{done}");
    let known = subscribers(&running, &service).await;
    assert_eq!(known.len(), 1);
    assert_eq!(known[0]["address"], ADA);
    assert_eq!(known[0]["language"], "en");

    // The link for the merchant's letters works with the click of a mail program (RFC 8058).
    let unsubscribe = known[0]["unsubscribe"].as_str().unwrap();
    assert_eq!(unsubscribe, link(&message.text, paths::STOP));
    let click = [("List-Unsubscribe", "One-Click")];
    let stopped = running.http.post(unsubscribe).form(&click).send().await;
    assert_eq!(stopped.unwrap().status(), StatusCode::OK);
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_confirms_or_floods_the_address_of_a_stranger() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    enter(&running, &service, "1", email(ADA)).await;
    enter(&running, &service, "2", email(ADA)).await;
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
    let page = running.http.post(wrong).send().await.unwrap();
    let page = page.text().await.unwrap();
    assert!(page.contains("This link is incomplete"), "{page}");
    assert_eq!(subscribers(&running, &service).await, Vec::<Value>::new());

    // Each network can enter 20 addresses in an hour.
    for nth in 0..20 {
        let to = email(&format!("guest-{nth}@example.org"));
        let entered = enter(&running, &service, "3", to).await;
        assert_eq!(entered, StatusCode::ACCEPTED, "{nth}");
    }
    let refused = enter(&running, &service, "3", email("bob@example.org")).await;
    assert_eq!(refused, StatusCode::TOO_MANY_REQUESTS);
    let other = enter(&running, &service, "4", email("bob@example.org")).await;
    assert_eq!(other, StatusCode::ACCEPTED);
    for wrong in [
        email("ada"),
        Recipient::PhoneNumber("+4930123456".to_owned()),
    ] {
        let refused = enter(&running, &service, "5", wrong).await;
        assert_eq!(refused, StatusCode::BAD_REQUEST);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_who_says_no_is_not_asked_again() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    enter(&running, &service, "1", email(ADA)).await;
    let message = running.first(ADA).await;
    let stop = link(&message.text, paths::STOP);
    running.http.post(stop).send().await.unwrap();
    let mut sql = running.sql().await;
    let mut letters = async |days: i32| {
        sqlx::query("update newsletter set asked_at = now() - make_interval(days => $1)")
            .bind(days)
            .execute(&mut sql)
            .await
            .unwrap();
        enter(&running, &service, "1", email(ADA)).await;
        let count = "select count(*) from message where kind = 'newsletter'";
        let count = sqlx::query_scalar::<_, i64>(count);
        count.fetch_one(&mut sql).await.unwrap()
    };
    assert_eq!(letters(29).await, 1);
    assert_eq!(letters(31).await, 2);
}
