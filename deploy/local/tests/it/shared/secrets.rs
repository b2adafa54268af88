//! Only the buyer, and staff with `gift-cards`, obtain the codes, keys, downloads and link of an order.

use std::fs;

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Client, Reply, Staff, address, eventually, until};
use uuid::Uuid;

use crate::{
    mailbox::{message, new_email},
    products::{is_for_sale, publish},
    running::{Running, new_tag},
    shop::{Api, try_read},
    sign_in::sign_in_as,
    staff::hire,
    stores::sql,
};

/// A paid order of a gift card, a licence key, a download and a cup.
struct Bought {
    running: Running,
    api: Api,
    manager: Staff,
    /// In this order.
    skus: [String; 4],
    email: String,
    order: Value,
    /// Such as `orders/7`.
    path: String,
    /// The code, the key, the token of the download, and that of the order's link.
    secrets: [String; 4],
}

impl Bought {
    async fn by_customer(running: Running) -> Self {
        let api = Api::new(&running);
        let manager = hire(&running, "manager");
        let tag = new_tag();
        let supplies = ["gift_card", "licence_key", "download", "counted"];
        let skus = ["CARD", "KEY", "FILE", "CUP"].map(|name| format!("{name}-{tag}"));
        for (sku, supply) in skus.iter().zip(supplies) {
            publish(&running, sku, supply, 1_000, None).await;
        }
        let [card, key, file, cup] = &skus;
        let keys = json!({"keys": [Uuid::new_v4(), Uuid::new_v4()]});
        manager.command(&format!("stock/{key}/keys"), &keys).await;
        let upload = format!("stock/{file}/file?name=guide.json");
        manager.command(&upload, json!("A guide")).await;
        let receipt = json!({"sku": cup, "location": "eu-1", "quantity": 9});
        manager.command("stock/receive", &receipt).await;

        let email = new_email();
        let session = sign_in_as(&running, &email).await;
        for sku in &skus {
            is_for_sale(&api, sku).await;
            session.add(sku, 1).await.expect(200);
        }
        let checkout = session.checkout(json!({"contact": {"email": email}}));
        let order = checkout.key(tag).await.expect_success().json();
        let path = format!("orders/{}", order["id"].as_str().unwrap());
        manager.command(&format!("{path}/pay"), json!({})).await;
        let token = |link: &Value| Some(link.as_str()?.split_once("token=")?.1.to_owned());
        let secrets = eventually("the digital goods", async || {
            let own = try_read(&session, &format!("/v1/{path}")).await?;
            let of = |sku: &str| {
                own["digital"]
                    .as_array()?
                    .iter()
                    .find(|of| of["sku"] == sku)
            };
            let code = |sku| Some(of(sku)?["codes"][0].as_str()?.to_owned());
            let download = token(&of(file)?["download"]["url"])?;
            Some([code(card)?, code(key)?, download, token(&order["link"])?])
        })
        .await;
        let bought = Self {
            running,
            api,
            manager,
            skus,
            email,
            order,
            path,
            secrets,
        };
        bought.until_code_reaches(&bought.email).await;
        bought
    }

    /// The mailbox of an address.
    async fn mails(&self, to: &str) -> String {
        let mailbox = self.running.client(ProcessKind::Mailbox);
        mailbox.get(&format!("/v1/messages?to={to}")).await.html()
    }

    async fn until_code_reaches(&self, to: &str) {
        until(&format!("the code to reach {to}"), async || {
            let mails = self.mails(to).await;
            mails.contains(&self.secrets[0])
        })
        .await;
    }

    /// Each link to a download has another token, so its path counts too.
    fn assert_hidden(&self, way: &str, text: &str) {
        let secrets = self.secrets.iter().map(String::as_str);
        for secret in secrets.chain(["/download?"]) {
            assert!(!text.contains(secret), "{way} has {secret}: {text}");
        }
    }

    async fn correct(&self, who: &Staff, patch: Value) -> Reply {
        let version = &self.manager.read(&self.path).await["version"];
        let request = who.patch(&self.path, patch);
        request.new_key().if_match(version).await
    }

    async fn resend_all(&self, who: &Staff) {
        let id = self.order["id"].as_str().unwrap();
        let messages = who.read(&format!("messages?order_id={id}")).await;
        for one in messages["items"].as_array().unwrap() {
            let path = format!("messages/{}/resend", one["id"].as_str().unwrap());
            who.command(&path, json!({})).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_knows_number_postcode_and_contact_obtains_no_secret() {
    let bought = Bought::by_customer(Running::shared().await).await;
    let Bought { api, path, .. } = &bought;
    let own = new_email();
    let session = sign_in_as(&bought.running, &own).await;
    session.get(&format!("/v1/{path}")).await.expect(404);

    let number = bought.order["number"].as_str().unwrap();
    let known =
        json!({"number": number, "postal_code": "10115", "contact": {"email": bought.email}});
    let found = session.post("/v1/orders/find", &known).await.html();
    bought.assert_hidden("the lookup", &found);
    let found: Value = serde_json::from_str(&found).unwrap();
    let token = found["token"].as_str().unwrap();
    let proof = format!("token={token}&postal_code=10115");
    for page in ["track", "invoice"] {
        let url = format!("/v1/{path}/{page}?{proof}");
        let text = eventually(page, async || {
            let reply = api.at(0).get(&url).await;
            (reply.status == 200).then(|| reply.html())
        });
        bought.assert_hidden(page, &text.await);
    }
    let browser = Client::browser(&session.base).with_cookie("session", &session.token);
    let typed = [
        ("number", number),
        ("contact", &bought.email),
        ("postal_code", "10115"),
    ];
    browser.form("/withdrawal", typed).await;
    let page = browser.get(&format!("/{path}/track")).await.html();
    assert!(page.contains("1 Main St"), "{page}");
    bought.assert_hidden("the order's page", &page);

    let cup = json!([{"sku": bought.skus[3], "quantity": 1}]);
    let withdrawal = json!({"name": "Eve", "lines": cup, "contact": {"email": own}});
    let target = format!("/v1/{path}/withdrawals?{proof}");
    let answer = session.post(&target, &withdrawal).await.expect(200).html();
    bought.assert_hidden("the withdrawal", &answer);
    let confirmed = "We received your withdrawal";
    message(&bought.running, &own, confirmed).await;
    bought.assert_hidden("the confirmation", &bought.mails(&own).await);
    let notice = message(&bought.running, &bought.email, "A withdrawal from").await;
    assert!(notice.to_string().contains(&bought.secrets[3]), "{notice}");

    let support = hire(&bought.running, "support");
    bought.resend_all(&support).await;
    let mails = eventually("the copy of the confirmation", async || {
        let mails = bought.mails(&own).await;
        let items: Value = serde_json::from_str(&mails).ok()?;
        let items = items["items"].as_array()?.iter();
        let copies = items.filter(|one| one["subject"].to_string().contains(confirmed));
        (copies.count() == 2).then_some(mails)
    });
    bought.assert_hidden("the resent confirmation", &mails.await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_staff_with_the_permission_choose_who_gets_digital_goods() {
    let bought = Bought::by_customer(Running::shared().await).await;
    let support = hire(&bought.running, "support");
    let own = new_email();
    let by_phone = json!({"email": null, "phone_number": "+4915112345678"});
    for contact in [json!({"email": own}), by_phone, Value::Null] {
        let told = bought
            .correct(&support, json!({"contact": contact}))
            .await
            .expect(403)
            .html();
        assert!(told.contains("gift-cards"), "{told}");
    }
    let street = json!({"delivery_address": {"line1": "2 Main St"}});
    let told = bought.correct(&support, street).await.expect(200).html();
    bought.assert_hidden("a correction", &told);

    let phone_order = |sku: &str, only_price: bool| {
        json!({"delivery_address": address("Berlin"), "contact": {"email": own},
            "lines": [{"sku": sku, "quantity": 1}], "only_price": only_price})
    };
    let [card, key, file, cup] = &bought.skus;
    for sku in [card, key, file] {
        support
            .post("orders", phone_order(sku, false))
            .new_key()
            .await
            .expect(403);
    }
    support.command("orders", phone_order(card, true)).await;
    let plain = support.command("orders", phone_order(cup, false)).await;
    let cancel = format!("orders/{}/cancel", plain["id"].as_str().unwrap());
    support.command(&cancel, json!({})).await;
    message(&bought.running, &own, "was canceled").await;
    bought.assert_hidden("the mailbox of support", &bought.mails(&own).await);

    let manager = &bought.manager;
    manager.command("orders", phone_order(card, false)).await;
    let corrected = json!({"contact": {"email": own}});
    bought.correct(manager, corrected).await.expect(200);
    bought.resend_all(&support).await;
    bought.until_code_reaches(&own).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn links_of_a_former_contact_open_no_digital_goods() {
    let bought = Bought::by_customer(Running::shared().await).await;
    let Bought {
        api, path, manager, ..
    } = &bought;
    let visitor = api.at(0);
    let open = |path: &str| visitor.follow(visitor.get(path));
    let mut former: Vec<(String, String)> = Vec::new();
    for email in [new_email(), bought.email.clone(), new_email()] {
        let detail = manager.read(path).await;
        let (_, query) = detail["order"]["link"]
            .as_str()
            .unwrap()
            .split_once('?')
            .unwrap();
        let track = format!("/v1/{path}/track?{query}&postal_code=10115");
        let street = json!({"delivery_address": {"line1": format!("{} Elm St", former.len())}});
        bought.correct(manager, street).await.expect(200);
        let order = open(&track).await.html();
        assert!(order.contains(&bought.secrets[0]), "{order}");
        let query = order.split("/download?").nth(1).unwrap().split('"').next();
        let download = format!("/{path}/download?{}", query.unwrap());
        open(&download).await.expect(200);
        former.push((track, download));

        let contact = json!({"contact": {"email": email}});
        bought.correct(manager, contact).await.expect(200);
        for (track, download) in &former {
            let order = open(track).await.expect(200).html();
            bought.assert_hidden("a former link", &order);
            open(download).await.expect(404);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_page_export_or_log_shows_a_secret() {
    let bought = Bought::by_customer(Running::shared().await).await;
    let running = &bought.running;
    let id = bought.order["id"].as_str().unwrap();
    let role = format!("all-but-cards-{}", &id[id.len() - 8..]);
    let others = Permission::ALL.iter();
    let others = others.filter(|one| **one != Permission::GiftCards);
    let others = Vec::from_iter(others.map(|one| one.name())).join(",");
    let add = format!("insert into role (name, permissions) values ('{role}', '{{{others}}}')");
    sql(running, "accounts", &add);
    let detail = bought.manager.read(&bought.path).await;
    assert!(detail.to_string().contains(&bought.secrets[3]), "{detail}");
    let customer = detail["shopper_id"].as_str().unwrap();
    let export = format!("customers/{customer}/export");
    let exported = bought.manager.read(&export).await.to_string();
    assert!(exported.contains(&bought.secrets[1]), "{exported}");

    let Bought { email, path, .. } = &bought;
    let [_, key, file, _] = &bought.skus;
    let ways = [
        format!("/{path}"),
        format!("/admin/v1/{path}"),
        format!("/admin/v1/{path}/documents/invoice"),
        format!("/orders/packing-slips?items={id}"),
        format!("/admin/v1/orders?q={email}"),
        format!("/orders.csv?q={email}"),
        format!("/customers/{customer}"),
        format!("/admin/v1/{export}"),
        format!("/admin/v1/messages?order_id={id}"),
        format!("/admin/v1/messages?to={email}"),
        format!("/stock/{key}"),
        format!("/admin/v1/stock/{key}/digital"),
        format!("/admin/v1/stock/{file}/digital"),
        "/admin/v1/audit".to_owned(),
    ];
    for name in ["support", "packer", "marketing", &role] {
        let colleague = hire(running, name);
        for way in &ways {
            let text = eventually(way, async || {
                let reply = colleague.pages.get(way).await;
                (reply.status == 200 || reply.status == 403 && name != role).then(|| reply.html())
            });
            bought.assert_hidden(&format!("{way} for {name}"), &text.await);
        }
    }
    for log in fs::read_dir(running.file.with_file_name("logs")).unwrap() {
        let log = log.unwrap().path();
        let text = String::from_utf8_lossy(&fs::read(&log).unwrap()).into_owned();
        for secret in &bought.secrets {
            assert!(!text.contains(secret), "{} has {secret}", log.display());
        }
    }
}
