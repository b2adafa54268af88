//! Messages about orders.

use std::net::TcpListener;

use notifications_api::paths;
use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Client, eventually, until};

use super::running::{Running, email};

const ADA: &str = "ada@example.org";

#[tokio::test(flavor = "multi_thread")]
async fn an_event_leads_to_one_message_even_if_it_arrives_again() {
    let running = Running::start().await;
    let _eu = running.notifications("eu").await;
    let _us = running.notifications("us").await;
    let order = running.order(email(ADA));
    for kind in ["order-placed", "order-placed", "order-allocated"] {
        running.publish(kind, &order, 1).await;
    }
    let silent = running.order(None);
    running.publish("order-placed", &silent, 1).await;
    let phone = running.order(Some(json!({"phone_number": "+4930123456"})));
    running.publish("order-shipped", &phone, 2).await;
    let mut outcomes = running.outcomes(3).await;
    outcomes.sort();
    assert_eq!(outcomes, ["no-contact", "sent", "sent"]);

    let messages = running.received(ADA).await;
    let message = &messages[0];
    let html = messages[0].html.as_deref().unwrap();
    assert_eq!(messages.len(), 1);
    assert_eq!(
        message.subject.as_str(),
        "We received your order 7K2M9-4XQ0D"
    );
    assert!(
        message.text.contains("2 × Desk <Lamp>") && message.text.contains("Total: $39.98"),
        "{}",
        message.text
    );
    assert!(
        html.contains("Desk &lt;Lamp&gt;") && html.contains("track?token=T"),
        "{html}"
    );
    for private in ["Ada", "Moreno", "Main St", "10115"] {
        assert!(
            !message.text.contains(private) && !html.contains(private),
            "{private}: {}",
            message.text
        );
    }
    let sms = running.received("+4930123456").await;
    let start = "Common Goods: Your order 7K2M9-4XQ0D is on its way. https://shop.example/orders/";
    assert!(sms.len() == 1 && sms[0].text.starts_with(start), "{sms:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_survives_an_outage_and_a_crash() {
    let running = Running::start().await;
    running.stop_mailbox();
    // This server accepts connections and never responds, so the process is killed in the middle of
    // a delivery.
    let silent = eventually("the port to be free", async || {
        TcpListener::bind(running.smtp).ok()
    })
    .await;
    let first = running.notifications("eu").await;
    let order = running.order(email(ADA));
    running.publish("order-placed", &order, 1).await;
    until("the start of a delivery", async || {
        running.count("message where attempts > 0").await > 0
    })
    .await;
    drop(first);
    drop(silent);
    let _second = running.notifications("eu").await;
    running.start_mailbox().await;
    assert_eq!(running.outcomes(1).await, ["sent"]);
    assert_eq!(running.received(ADA).await.len(), 1);
}

/// Contacts whose provider refuses the first message in a way that says nothing about the address.
const REFUSED_ONCE: [&str; 5] = [
    "unverified@example.org",
    "spf@example.org",
    "full@example.org",
    "greylist@example.org",
    // The owner replied STOP, and then START.
    "+15005550004",
];

/// Contacts that do not exist, or that are closed.
const MISSING: [&str; 3] = ["+15005550009", "bounce@example.org", "disabled@example.org"];

#[tokio::test(flavor = "multi_thread")]
async fn only_a_missing_mailbox_ends_the_messages_to_an_address() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    for address in REFUSED_ONCE.into_iter().chain(MISSING) {
        let kind = if address.contains('@') {
            "email"
        } else {
            "phone_number"
        };
        let order = running.order(Some(json!({kind: address})));
        running.publish("order-placed", &order, 1).await;
    }
    running.outcomes(REFUSED_ONCE.len() + MISSING.len()).await;
    for address in REFUSED_ONCE {
        assert_eq!(running.received(address).await.len(), 1, "{address}");
    }
    let blocked = "select address from blocked_address order by address collate \"C\"";
    assert_eq!(running.column(blocked).await, MISSING);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_bounced_gets_only_what_a_person_requests() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    // Its mailbox exists only after the first message.
    let address = "soon@example.org";
    let order = running.order(email(address));
    running.publish("order-placed", &order, 1).await;
    assert_eq!(running.outcomes(1).await, ["bounced"]);
    let staff = running.staff(&service, Permission::Messages);
    let list = staff.read("messages?undelivered=true").await;
    let missed = &list["items"][0];
    assert_eq!(missed["order_id"], json!(order), "{list}");
    assert_eq!(missed["recipient"], json!(address), "{list}");
    running.publish("order-shipped", &order, 2).await;
    assert_eq!(running.outcomes(2).await, ["bounced", "blocked"]);
    let later = staff.read("messages?undelivered=true").await;
    assert_eq!(later["items"][0]["outcome"], "blocked", "{later}");

    let id = missed["id"].as_str().unwrap();
    staff.post(&format!("messages/{id}/resend"), ()).await;
    assert_eq!(running.outcomes(3).await, ["bounced", "blocked", "sent"]);
    running.publish("order-delivered", &order, 3).await;
    let outcomes = running.outcomes(4).await;
    assert_eq!(outcomes[3], "sent", "the address exists now");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_order_without_a_contact_gives_the_workers_nothing_to_do() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(None);
    let data = json!({"order_id": order, "lines": [], "has_contact": false});
    running.publish_data("order-placed", &order, 1, data).await;
    assert_eq!(running.outcomes(1).await, ["no-contact"]);
    let attempts = sqlx::query_scalar("select attempts from message");
    let attempts: Vec<i32> = attempts.fetch_all(&mut running.sql().await).await.unwrap();
    assert_eq!(attempts, [0], "one row for staff, and none for browsers");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_see_messages_that_had_no_recipient_or_were_too_many() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let order = running.order(None);
    running.publish("order-placed", &order, 1).await;
    assert_eq!(running.outcomes(1).await, ["no-contact"]);
    let staff = running.staff(&service, Permission::Messages);
    let list = || staff.read("messages?undelivered=true");
    assert_eq!(list().await["items"][0]["order_id"], json!(order));
    let limited = "update message set outcome = 'limited'";
    sqlx::query(limited)
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    assert_eq!(list().await["items"][0]["outcome"], "limited");
}

#[tokio::test(flavor = "multi_thread")]
async fn copied_contacts_reach_their_owner() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    for address in [
        "mailto:ada@example.org",
        "\u{202a}ada@example.org\u{202c}",
        "ada@example.org\u{200b}",
    ] {
        let order = running.order(email(address));
        running.publish("order-placed", &order, 1).await;
    }
    assert_eq!(running.outcomes(3).await, ["sent", "sent", "sent"]);
    assert_eq!(running.received("ada@example.org").await.len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_reaches_an_address_that_bounced_before() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let address = "soon@example.org";
    let order = running.order(email(address));
    running.publish("order-placed", &order, 1).await;
    assert_eq!(running.outcomes(1).await, ["bounced"]);
    let code = json!({"to": {"email": address}, "code": "123456", "minutes": 10, "language": "en"});
    let client = Client::new(service.http);
    client.post(paths::CODES, code).await.expect(202);
    assert!(running.first(address).await.text.contains("123456"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_releases_addresses_that_the_first_version_blocked() {
    let running = Running::start_on(test_support::database("notifications").await).await;
    let mut sql = running.sql().await;
    let mut released = sqlx::migrate!();
    released.migrations.to_mut().truncate(5);
    released.run(&mut sql).await.unwrap();
    // This schema stores no reason, so nobody can tell a wrong block from a right one.
    let block =
        "insert into blocked_address (address, reason) values ($1, $2) on conflict do nothing";
    for (address, reason) in [(ADA, "bounced"), ("eve@example.org", "stopped")] {
        let block = sqlx::query(block).bind(address).bind(reason);
        block.execute(&mut sql).await.unwrap();
    }
    let _service = running.notifications("eu").await;
    // Such a row can also be younger than the migration.
    let late = sqlx::query(block).bind("bob@example.org").bind("bounced");
    late.execute(&mut sql).await.unwrap();
    for address in [ADA, "bob@example.org", "eve@example.org"] {
        let order = running.order(email(address));
        running.publish("order-placed", &order, 1).await;
    }
    running.outcomes(3).await;
    assert_eq!(running.received(ADA).await.len(), 1);
    assert_eq!(running.received("bob@example.org").await.len(), 1);
    assert_eq!(running.received("eve@example.org").await.len(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_gets_ten_messages_a_day_until_its_owner_stops_them() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    for sequence in 1..=12 {
        running
            .publish("order-placed", &running.order(email(ADA)), sequence)
            .await;
    }
    let outcomes = running.outcomes(12).await;
    assert_eq!(
        outcomes
            .iter()
            .filter(|outcome| *outcome == "limited")
            .count(),
        2
    );
    assert_eq!(running.received(ADA).await.len(), 10);

    let eve = running.order(email("eve@example.org"));
    running.publish("order-placed", &eve, 1).await;
    let text = running.first("eve@example.org").await.text;
    let link = text
        .split_whitespace()
        .find(|word| word.contains("/notifications/stop?"))
        .unwrap();
    let browser = Client::new(service.http);
    let page = browser.get(link).await;
    page.has("eve@example.org");
    page.has("<button>");
    let forged = link.replace("eve%40", "ada%40");
    for (link, answer) in [
        (forged.as_str(), "incomplete"),
        (link, "We will no longer send order notifications"),
    ] {
        browser.request(Method::POST, link).await.has(answer);
    }
    running.publish("order-shipped", &eve, 2).await;
    assert_eq!(
        running
            .outcomes(14)
            .await
            .iter()
            .filter(|outcome| *outcome == "blocked")
            .count(),
        1
    );
    assert_eq!(running.received("eve@example.org").await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_colleague_writes_about_an_order_without_its_address() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let order = running.order(email(ADA));
    let staff = running.staff(&service, Permission::Messages);
    let note = json!({"order_id": order, "text": "Hello,\n<b>it is late</b>", "language": "de"});
    staff.post("messages", note).await;
    let message = running.first(ADA).await;
    assert_eq!(message.subject, "Eine Nachricht von Common Goods");
    assert!(
        message.text.contains("<b>it is late</b>") && message.text.contains("7K2M9-4XQ0D"),
        "{}",
        message.text
    );
    for about in [format!("order_id={order}"), format!("to={ADA}")] {
        let list = eventually("the outcome", async || {
            let list = staff.read(&format!("messages?{about}")).await;
            (list["items"][0]["outcome"] == "sent").then_some(list)
        });
        let id = list.await["items"][0]["id"].as_str().unwrap().to_owned();
        assert_eq!(
            staff.read(&format!("messages/{id}")).await["text"],
            "Hello,\n<b>it is late</b>"
        );
        staff.post(&format!("messages/{id}/resend"), ()).await;
    }
    until("both copies", async || {
        running.received(ADA).await.len() == 3
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_merchant_changes_a_text_and_a_mistake_never_stops_a_message() {
    let running = Running::start().await;
    let service = running.notifications("eu").await;
    let path = "templates/order-placed/en";
    let staff = running.staff(&service, Permission::Content);
    let save = async |texts: Value| staff.put(path, texts).if_match(1).await.json();
    let refused = save(json!({"lead": "Hello\n{ $nummer }"})).await;
    assert_eq!(
        refused["invalid_params"][0],
        json!({
            "name": "lead",
            "reason": "line 2: Unknown variable: $nummer",
            "code": "invalid_template_line",
            "params": {"line": 2, "error": "Unknown variable: $nummer"},
        })
    );
    let preview = "templates/order-shipped/de/preview";
    let texts = json!({"lead": "Bis bald <3"});
    let german = staff.post(preview, texts).await.json();
    let html = german["html"].as_str().unwrap();
    assert!(
        html.contains("ist unterwegs")
            && html.contains("Bis bald &lt;3")
            && html.contains("Desk Lamp"),
        "{html}"
    );

    let saved = save(json!({"subject": "Thanks for { $number }", "lead": ""})).await;
    assert_eq!(saved["version"], json!(2));
    assert_eq!(saved["is_changed"], json!(true));
    assert_eq!(
        save(json!({})).await["changes"][0]["field"],
        "subject",
        "someone else changed it"
    );
    running
        .publish("order-placed", &running.order(email(ADA)), 1)
        .await;
    let message = running.first(ADA).await;
    assert_eq!(message.subject, "Thanks for 7K2M9-4XQ0D");
    assert!(
        message.text.contains("We will notify you when it ships."),
        "{}",
        message.text
    );

    let spoil = "update message_template set texts = '{\"subject\": \"{ $gone }\"}'";
    sqlx::query(spoil)
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    running
        .publish("order-placed", &running.order(email("bob@example.org")), 1)
        .await;
    assert_eq!(
        running.first("bob@example.org").await.subject,
        "We received your order 7K2M9-4XQ0D"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_message_about_an_order_contains_the_terms_where_the_law_wants_it() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let protected = running.order(email(ADA));
    running.change(&protected, |order| {
        order["consumer_rules"] = "eu".into();
        order["language"] = "de".into();
    });
    let other = running.order(email("bob@example.org"));
    for order in [&protected, &other] {
        running.publish("order-placed", order, 1).await;
    }
    let message = running.first(ADA).await;
    assert!(
        message.text.contains("The terms & more in de"),
        "{}",
        message.text
    );
    let html = message.html.unwrap();
    assert!(html.contains("<p>The terms &amp; more in de</p>"), "{html}");
    let message = running.first("bob@example.org").await;
    assert!(!message.text.contains("The terms"), "{}", message.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_consent_to_digital_content_is_confirmed_where_the_law_wants_it() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    for (to, rules, kind, is_confirmed) in [
        ("placed@example.org", "eu", "order-placed", true),
        ("delivered@example.org", "eu", "order-delivered", true),
        ("other@example.org", "none", "order-placed", false),
    ] {
        let order = running.order(email(to));
        running.change(&order, |order| {
            order["consumer_rules"] = rules.into();
            order["digital_content"] = json!(["LAMP"]);
            order["order"]["digital"] = json!([{"sku": "LAMP", "codes": ["K-1"]}]);
            order["order"]["parcels"] = json!([{"number": 1, "carrier": "electronic",
                "lines": [{"sku": "LAMP", "quantity": 1}], "shipped_at": "2026-12-22T12:00:00Z"}]);
        });
        let data = json!({"order_id": order, "parcel": (kind == "order-delivered").then_some(1)});
        running.publish_data(kind, &order, 1, data).await;
        let text = running.first(to).await.text;
        let consent = "Desk <Lamp>: You agreed that we provide this digital content";
        assert_eq!(text.contains(consent), is_confirmed, "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawal_is_confirmed_with_its_content_and_time() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email(ADA));
    let withdrawal = |number: u32, name: &str| {
        json!({"number": number, "lines": [{"sku": "LAMP", "quantity": 1}], "name": name,
            "contact": {"email": "typed@example.org"}, "at": "2026-12-22T08:30:00Z"})
    };
    running.change(&order, |order| {
        order["order"]["withdrawals"] = json!([withdrawal(1, "Bob"), withdrawal(2, "Ada Moreno")]);
        order["time_zone"] = "Europe/Berlin".into();
    });
    // Its owner wants no messages about orders, but this one is an answer.
    let stop =
        "insert into blocked_address (address, reason) values ('typed@example.org', 'stopped')";
    sqlx::query(stop)
        .execute(&mut running.sql().await)
        .await
        .unwrap();
    let data = json!({"order_id": order, "withdrawal": 2, "lines": []});
    running
        .publish_data("return-requested", &order, 3, data)
        .await;
    let message = running.first("typed@example.org").await;
    let subject = "We received your withdrawal from order 7K2M9-4XQ0D on Dec 22, 2026, 9:30";
    assert!(message.subject.starts_with(subject), "{}", message.subject);
    for said in [
        "1 × Desk <Lamp>",
        "Name: Ada Moreno",
        "Confirmation to: typed@example.org",
    ] {
        assert!(message.text.contains(said), "{said}: {}", message.text);
    }
    assert!(!message.text.contains("Bob"), "{}", message.text);
    let whole = format!("{} {:?}", message.text, message.html);
    assert!(!whole.contains("token="), "{whole}");

    let notice = running.first(ADA).await;
    assert_eq!(notice.subject, "A withdrawal from your order 7K2M9-4XQ0D");
    for told in ["1 × Desk <Lamp>", "/track?token=T"] {
        assert!(notice.text.contains(told), "{told}: {}", notice.text);
    }
    for personal in ["Moreno", "typed@"] {
        assert!(!notice.text.contains(personal), "{}", notice.text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_contact_of_an_order_gets_its_link_with_a_withdrawal() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let phone = json!({"phone_number": "+4915112345678"});
    let cases = [
        (email(ADA), json!({"email": "ADA@example.org"})),
        (Some(phone), json!({"email": "eve@example.org"})),
        (None, json!({"phone_number": "+4915187654321"})),
    ];
    for (own, typed) in cases {
        let order = running.order(own);
        running.change(&order, |order| {
            order["order"]["withdrawals"] = json!([{"number": 1, "lines": [{"sku": "LAMP", "quantity": 1}],
                "name": "Ada", "contact": typed, "at": "2026-12-22T08:30:00Z"}]);
        });
        let data = json!({"order_id": order, "withdrawal": 1, "lines": []});
        running
            .publish_data("return-requested", &order, 3, data)
            .await;
    }
    assert_eq!(running.outcomes(4).await, ["sent"; 4]);
    for (to, has_link) in [
        (ADA, true),
        ("+4915112345678", true),
        ("eve@example.org", false),
        ("+4915187654321", false),
    ] {
        let received = running.received(to).await;
        assert_eq!(received.len(), 1, "{to}");
        let text = &received[0].text;
        assert!(text.contains("withdrawal"), "{to}: {text}");
        assert_eq!(text.contains("token=T"), has_link, "{to}: {text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_gets_at_most_ten_confirmations_a_day() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email(ADA));
    let withdrawal = |number: u32| {
        json!({"number": number, "lines": [{"sku": "LAMP", "quantity": 1}], "name": "Eve",
            "contact": {"email": "stranger@example.org"}, "at": "2026-12-22T08:30:00Z"})
    };
    running.change(&order, |order| {
        order["order"]["withdrawals"] = (1..=12).map(withdrawal).collect();
    });
    for number in 1..=12 {
        let data = json!({"order_id": order, "withdrawal": number, "lines": []});
        running
            .publish_data("return-requested", &order, number, data)
            .await;
    }
    let outcomes = running.outcomes(24).await;
    let limited = outcomes.iter().filter(|outcome| *outcome == "limited");
    assert_eq!(limited.count(), 2, "{outcomes:?}");
    assert_eq!(running.received(ADA).await.len(), 12, "one notice for each");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_requested_return_gets_the_address_for_the_parcel() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    let order = running.order(email(ADA));
    running.change(&order, |order| {
        order["order"]["lines"][0]["title"] = "مصباح مكتب".into();
        order["return_address"] = "Lamps & Co\nMain Street 1\n10115 Berlin".into();
    });
    running.publish("return-requested", &order, 3).await;
    let message = running.first(ADA).await;
    assert_eq!(message.subject, "Your return for order 7K2M9-4XQ0D");
    let address = "Return address:\nLamps & Co\nMain Street 1\n10115 Berlin";
    let text = message.text.replace("\r\n", "\n");
    assert!(text.contains(address), "{text}");
    // The name keeps its own direction beside the number of units.
    let html = message.html.unwrap();
    assert!(html.contains("<bdi>مصباح مكتب</bdi>"), "{html}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pick_up_address_has_the_layout_of_its_country() {
    let running = Running::start().await;
    let _service = running.notifications("eu").await;
    for (country, region, expected) in [
        ("US", Some("TX"), "Town, TX 123"),
        ("DE", None, "123 Town"),
        ("GB", None, "Town\n123"),
        ("JP", Some("Tokyo"), "Town, Tokyo\n123"),
    ] {
        let to = format!("{}@example.org", country.to_lowercase());
        let order = running.order(email(&to));
        let address = json!({
            "name": "Shop", "line1": "Street 1", "line2": "Rear", "city": "Town",
            "region": region, "postal_code": "123", "country": country,
        });
        running.change(&order, |order| {
            order["order"]["status"] = "allocated".into();
            order["order"]["pick_up"] = json!({"place": {"address": address, "hours": "Daily"}});
        });
        running.publish("order-ready", &order, 3).await;
        let text = running.first(&to).await.text.replace("\r\n", "\n");
        let expected = format!("Shop\nStreet 1\nRear\n{expected}\nDaily");
        assert!(text.contains(&expected), "{text}");
    }
}
