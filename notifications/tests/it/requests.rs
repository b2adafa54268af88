//! Messages that other services request.

use notifications_api::{
    AlertRequest, ClientError, CodeRequest, NoticeDetails, NoticeKind, NoticeRequest,
    NotificationsClient, Recipient,
};
use reqwest::Method;
use storefront_service::background_context;
use test_support::{Client, saw, until};
use time::OffsetDateTime;

use super::running::Running;

fn code(to: Recipient, language: &str) -> CodeRequest {
    CodeRequest {
        to,
        code: "493817".to_owned(),
        language: language.to_owned(),
        minutes: 10,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_is_delivered_and_deleted() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let address = service.http.to_string();
    // The first address does not respond, so the client uses the second one.
    let client = NotificationsClient::new(&["127.0.0.1:1".to_owned(), address]);
    let context = background_context();
    client
        .send_code(
            &context,
            &code(Recipient::Email("ada@example.org".to_owned()), "de-AT"),
        )
        .await
        .unwrap();
    client
        .send_code(
            &context,
            &code(Recipient::PhoneNumber("+4930123456".to_owned()), "en"),
        )
        .await
        .unwrap();
    let message = running.first("ada@example.org").await;
    assert_eq!(message.subject, "Ihr Code für Common Goods");
    assert!(message.text.contains("493817") && message.html.unwrap().contains("493817"));
    assert_eq!(
        running.first("+4930123456").await.text,
        "493817 is your code for Common Goods. It is valid for 10 minutes."
    );
    until("the codes to be deleted", async || {
        running.count("message").await == 0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_cannot_add_a_header() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let client = NotificationsClient::new(&[service.http.to_string()]);
    let context = background_context();
    let injected = Recipient::Email("ada@example.org\r\nBcc: eve@example.org".to_owned());
    let refused = client
        .send_code(&context, &code(injected, "en"))
        .await
        .unwrap_err();
    assert!(
        matches!(&refused, ClientError::Refused(problem) if problem.invalid_params[0].name == "to.email"),
        "{refused}"
    );
    let details = NoticeDetails {
        device: "Firefox\r\nBcc: eve@example.org\r\n\r\n<b>Hi".to_owned(),
        at: OffsetDateTime::UNIX_EPOCH,
        way: String::new(),
    };
    let to = Recipient::Email("ada@example.org".to_owned());
    let notice = NoticeRequest {
        to,
        language: "en".to_owned(),
        kind: NoticeKind::NewDevice,
        details,
    };
    client.send_notice(&context, &notice).await.unwrap();
    let message = running.first("ada@example.org").await;
    assert_eq!(
        message.subject,
        "New sign-in with Firefox  Bcc: eve@example.org    <b>Hi"
    );
    assert!(message.html.unwrap().contains("&lt;b&gt;Hi"));
    assert!(running.received("eve@example.org").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_notice_names_the_way_to_sign_in_that_changed() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let address = service.http.to_string();
    let client = NotificationsClient::new(&[address]);
    let notice = |way: &str| NoticeRequest {
        to: Recipient::Email("ada@example.org".to_owned()),
        language: "en".to_owned(),
        kind: NoticeKind::WayRemoved,
        details: NoticeDetails {
            device: "Firefox on Linux".to_owned(),
            at: OffsetDateTime::UNIX_EPOCH,
            way: way.to_owned(),
        },
    };
    let context = background_context();
    let refused = client.send_notice(&context, &notice("")).await.unwrap_err();
    assert!(
        matches!(&refused, ClientError::Refused(problem) if problem.invalid_params[0].name == "details.way"),
        "{refused}"
    );
    let google = notice("Google");
    client.send_notice(&context, &google).await.unwrap();
    let text = running.first("ada@example.org").await.text;
    assert!(
        text.contains("Google can no longer sign in to your account"),
        "{text}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_hears_once_that_a_product_is_back() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let client = NotificationsClient::new(&[service.http.to_string()]);
    let alert = |address: &str| {
        let to = Recipient::Email(address.to_owned());
        AlertRequest {
            to,
            sku: "LAMP".parse().unwrap(),
            language: "en".to_owned(),
        }
    };
    running.set_stock("LAMP", 0);
    for address in ["ada@example.org", "ada@example.org", "bob@example.org"] {
        client
            .add_alert(&background_context(), &alert(address))
            .await
            .unwrap();
    }
    running.set_stock("LAMP", 3);
    let message = running.first("bob@example.org").await;
    assert_eq!(message.subject, "Desk <Lamp> is back in stock");
    running.first("ada@example.org").await;
    assert_eq!(running.received("ada@example.org").await.len(), 1);
    let german = AlertRequest {
        language: "de-AT".to_owned(),
        ..alert("eva@example.org")
    };
    let added = client.add_alert(&background_context(), &german).await;
    added.unwrap();
    service.run_job("stock_alerts").await;
    let subject = running.first("eva@example.org").await.subject;
    assert!(subject.contains("Tischlampe"), "{subject}");

    // One click in the mail program stops these messages, and no others.
    let link = message
        .text
        .split_whitespace()
        .find(|word| word.contains("/notifications/stop?"))
        .unwrap();
    let stop = Client::new(service.http).request(Method::POST, link);
    let click = [("List-Unsubscribe", "One-Click")];
    stop.with(|stop| stop.form(&click)).await.expect(200);
    client
        .add_alert(&background_context(), &alert("bob@example.org"))
        .await
        .unwrap();
    client
        .add_alert(&background_context(), &alert("ada@example.org"))
        .await
        .unwrap();
    service.run_job("stock_alerts").await;
    until("the second message", async || {
        running.received("ada@example.org").await.len() == 2
    })
    .await;
    client
        .send_code(
            &background_context(),
            &code(Recipient::Email("bob@example.org".to_owned()), "en"),
        )
        .await
        .unwrap();
    // A stranger cannot fill the mailbox of an address with products that are in stock.
    for nth in 0..12 {
        running.set_stock(&format!("MUG-{nth}"), 1);
        let to = Recipient::Email("eve@example.org".to_owned());
        let alert = AlertRequest {
            to,
            sku: format!("MUG-{nth}").parse().unwrap(),
            language: "en".to_owned(),
        };
        client
            .add_alert(&background_context(), &alert)
            .await
            .unwrap();
    }
    service.run_job("stock_alerts").await;
    until("the limit", async || {
        let limited = "message where recipient is not null and outcome = 'limited'";
        saw(running.count(limited).await) == 2
    })
    .await;
    until("the code", async || {
        running.received("bob@example.org").await.len() == 2
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wish_that_the_shop_cannot_keep_is_refused() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let client = NotificationsClient::new(&[service.http.to_string()]);
    let wait = async |nth: usize| {
        let alert = AlertRequest {
            to: Recipient::Email("ada@example.org".to_owned()),
            sku: format!("MUG-{nth}").parse().unwrap(),
            language: "en".to_owned(),
        };
        client.add_alert(&background_context(), &alert).await
    };
    for nth in 0..100 {
        wait(nth).await.unwrap();
    }
    wait(7).await.expect("the shop knows this wish");
    let refused = wait(100).await.unwrap_err().to_string();
    assert!(refused.contains("waits for 100 products"), "{refused}");
}
