//! E-mails have the name, logo and color of the shop, and staff see whether they can leave.

use axum::{Json, Router, routing::get};
use mailbox::Message;
use notifications_api::{CodeRequest, NotificationsClient, Recipient};
use serde_json::json;
use storefront_service::background_context;
use storefront_token::Permission;
use test_support::{ServiceProcess, eventually, serve_mock};

use super::running::Running;

/// It is also the name of the sender.
const NAME: &str = "B\u{eb}an & \"Co\\\", <There> \u{2615}";

async fn code(running: &Running, service: &ServiceProcess) -> Message {
    let request = CodeRequest {
        to: Recipient::Email("ada@example.org".to_owned()),
        code: "493817".to_owned(),
        language: "en".to_owned(),
        minutes: 10,
    };
    let client = NotificationsClient::new(&[service.http.to_string()]);
    let context = background_context();
    client.send_code(&context, &request).await.unwrap();
    running.first("ada@example.org").await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_email_has_the_brand_from_the_dashboard() {
    let brand = json!({"name": NAME, "color": "#a03020", "logo": "/images/bean.png"});
    let brand = get(move || async move { Json(brand) });
    let catalog = Router::new().route(catalog_api::paths::BRAND, brand);
    let address = serve_mock(catalog).await;

    let running = Running::start().await;
    let flags = ["--catalog", &address, "--shop-name", "First"];
    let service = running.notifications_with("eu", &flags).await;
    let mail = code(&running, &service).await;
    assert_eq!(mail.subject, format!("Your code for {NAME}"));
    let html = mail.html.unwrap().replace("&#x2f;", "/");
    let logo = format!("src=\"http://{}/images/bean.png\"", service.http);
    for part in [&logo, "&lt;There&gt;"] {
        assert!(html.contains(part), "{part}: {html}");
    }
    let path = "templates/order-shipped/en/preview";
    let staff = running.staff(&service, Permission::Content);
    staff.post(path, json!({})).await.has("background: #a03020");
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_catalog_an_email_has_the_first_name() {
    let running = Running::start().await;
    let flags = ["--shop-name", "Bean There"];
    let service = running.notifications_with("eu", &flags).await;
    let mail = code(&running, &service).await;
    assert_eq!(mail.subject, "Your code for Bean There");
    assert!(!mail.html.unwrap().contains("#a3dac2"));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_see_whether_the_mail_server_answers() {
    let running = Running::start().await;
    let is_connected = async || {
        let service = running.notifications("eu").await;
        let staff = running.staff(&service, Permission::Settings);
        eventually("the check", async || {
            staff.get("mail-server").await.json()["is_connected"].as_bool()
        })
        .await
    };
    assert!(is_connected().await);
    running.stop_mailbox();
    assert!(!is_connected().await);
}
