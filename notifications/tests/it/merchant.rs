//! The merchant hears of orders, and customers can reply.

use serde_json::{Value, json};
use storefront_token::Permission;

use super::running::{Running, email};

const SHOP: &str = "hello@mugs.example";

#[tokio::test(flavor = "multi_thread")]
async fn the_merchant_gets_each_wanted_notice_once() {
    let running = Running::start().await;
    *running.business.lock().unwrap() = json!({
        "name": "Mugs <LLC>", "address": "1 Congress Ave\nAustin, TX 78701", "tax_number": "",
        "country": "US", "email": SHOP, "phone": "+1 512 555 0142",
    });
    let flags = ["--admin-url", "https://admin.mugs.example/"];
    let service = running.notifications_with("eu", &flags).await;
    let order = running.order(email("ada@example.org"));
    for (sequence, kind) in [
        (1, "order-placed"),
        (1, "order-placed"),
        (2, "order-partly-cancelled"),
        (3, "order-delivered"),
        (4, "return-requested"),
    ] {
        running.publish(kind, &order, sequence).await;
    }
    assert_eq!(running.outcomes(7).await, ["sent"; 7]);

    let notices = running.received(SHOP).await;
    let mut subjects: Vec<&str> = notices.iter().map(|one| one.subject.as_str()).collect();
    subjects.sort_unstable();
    let expected = [
        "Cancellation for order 7K2M9-4XQ0D",
        "New order 7K2M9-4XQ0D from Ada Moreno: $39.98",
        "Return request for order 7K2M9-4XQ0D",
    ];
    assert_eq!(subjects, expected);
    let link = format!("https://admin.mugs.example/orders/{order}");
    for notice in &notices {
        let text = &notice.text;
        for part in [link.as_str(), "Desk <Lamp>", "ada@example.org"] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("token"), "{text}");
        assert_eq!(notice.reply_to.as_deref(), Some("ada@example.org"));
    }
    for message in running.received("ada@example.org").await {
        let text = &message.text;
        for part in ["Questions? Reply", "Austin, TX 78701", "555 0142"] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert_eq!(message.reply_to.as_deref(), Some(SHOP));
        assert!(message.html.unwrap().contains("Mugs &lt;LLC&gt;"));
    }

    let staff = running.staff(&service, Permission::Settings);
    let mut chosen: Value = staff.read("merchant-notifications").await;
    chosen["new_order"] = json!(false);
    let saved = staff.put("merchant-notifications", &chosen).await;
    saved.expect(200);
    let other = running.order(email("bob@example.org"));
    running.publish("order-placed", &other, 1).await;
    running.publish("order-cancelled", &other, 2).await;
    assert_eq!(running.outcomes(10).await, ["sent"; 10]);
    assert_eq!(running.received(SHOP).await.len(), 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_an_address_gets_no_notice_and_invites_no_reply() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email("ada@example.org"));
    running.publish("order-placed", &order, 1).await;
    assert_eq!(running.outcomes(1).await, ["sent"]);
    let message = running.first("ada@example.org").await;
    assert_eq!(message.reply_to, None);
    assert!(!message.text.contains("Reply"), "{}", message.text);
}
