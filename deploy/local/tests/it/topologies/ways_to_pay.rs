//! Shoppers pay without a payment provider, and staff record the money in the dashboard.

use std::process::Command;

use deploy_api::ProcessKind;
use reqwest::{Client, Method, StatusCode};
use serde_json::{Value, json};
use storefront_token::Permission;
use uuid::Uuid;

use super::{
    consumer_law::message,
    forms::{Browser, field},
};
use crate::{
    running::{Running, eventually, lamps, text},
    shop::Api,
    stores::stores_agree,
};

/// No other test sells to Portugal.
pub(super) const ADDRESS: [(&str, &str); 5] = [
    ("name", "Ada Moreno"),
    ("line1", "Rua Augusta 1"),
    ("city", "Lisboa"),
    ("postal_code", "1100-048"),
    ("country", "PT"),
];

pub(super) const PRICED: [&str; 5] = ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"];

/// Sends a command of staff. Returns the status and the answer.
pub(super) async fn staff(
    running: &Running,
    kind: ProcessKind,
    path: &str,
    body: &Value,
) -> (u16, Value) {
    let address = &running.topology().http_of(kind)[0];
    let request = Client::new()
        .request(Method::POST, format!("http://{address}/admin/v1/{path}"))
        .bearer_auth(running.staff_token());
    let answer = request.json(body).send().await.unwrap();
    (answer.status().as_u16(), answer.json().await.unwrap())
}

/// Sends a request of staff with a new `Idempotency-Key`, and expects that it succeeds.
pub(super) async fn ask(
    running: &Running,
    (kind, method): (ProcessKind, Method),
    path: &str,
    body: Option<&Value>,
) -> Value {
    let address = &running.topology().http_of(kind)[0];
    let mut request = Client::new()
        .request(method, format!("http://{address}/admin/v1/{path}"))
        .header("idempotency-key", Uuid::new_v4().to_string())
        .bearer_auth(running.staff_token());
    if let Some(body) = body {
        request = request.json(body);
    }
    let answer = request.send().await.unwrap();
    let status = answer.status();
    let text = answer.text().await.unwrap();
    assert!(status.is_success(), "{path} {body:?}: {status} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

/// Returns the values without their names.
pub(crate) fn sql(running: &Running, database: &str, statement: &str) -> String {
    let mut psql = Command::new(local_servers::postgres_client("psql"));
    let psql = psql.arg(&running.topology().databases[database]).args([
        "-v",
        "ON_ERROR_STOP=1",
        "-qAtc",
        statement,
    ]);
    let done = psql.output().unwrap();
    assert!(done.status.success(), "{}", text(&done));
    String::from_utf8(done.stdout).unwrap().trim().to_owned()
}

/// Takes money from Portugal in each way, and adds a place where shoppers pick up their orders.
pub(super) async fn offer(running: &Running) {
    let ways = json!({
        "bank_transfer": {"is_on": true, "text": "IBAN PT50 0002 0123", "days": 7},
        "invoice": {"is_on": true, "text": "Within 14 days", "days": 14},
        "cash_on_delivery": {"is_on": true, "fee": 246},
        "at_pick_up": {"is_on": true, "text": "Cash or card"},
    });
    let market = json!({"id": "portugal", "currency": "USD", "countries": ["PT"], "default_country": "PT",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    let address = json!({"name": "Lisbon Lamps", "line1": "Rua do Carmo 2", "city": "Lisboa", "postal_code": "1200-093", "country": "PT"});
    let place = json!({"address": address, "hours": "Mon to Fri 9:00 to 18:00"});
    let method =
        json!({"id": "lisbon", "currency": "USD", "rates": [{"price": 0}], "pick_up": place});
    for (path, setting) in [("markets", market), ("shipping", method)] {
        let (status, answer) = staff(running, ProcessKind::Orders, path, &setting).await;
        // The other test may have created it.
        assert!([201, 409].contains(&status), "{status}: {answer}");
    }
}

async fn open(tag: &str) -> (Running, Api) {
    let running = Running::shared().await;
    running.sell(&lamps(tag)).await;
    offer(&running).await;
    let api = Api::new(&running);
    (running, api)
}

struct Bought {
    browser: Browser,
    /// The path of the order's page.
    order: String,
    page: String,
    contact: String,
}

/// Buys a lamp with the forms of the pages.
async fn buy(api: &Api, tag: &str, way: &str, method: &str) -> Bought {
    let browser = Browser::new(api.clone(), api.register().await);
    let sku = format!("CALM-{tag}");
    browser
        .post("/cart/add", &[("sku", &sku), ("quantity", "1")])
        .await;
    let contact = format!("{}@example.org", Uuid::new_v4().simple());
    let typed = [&ADDRESS[..], &[("contact", &contact)]].concat();
    let page = eventually("the checkout to offer the way to pay", async || {
        let page = browser.post("/checkout/update", &typed).await.2;
        page.contains("value=\"lisbon\"").then_some(page)
    })
    .await;
    assert!(!page.contains("value=\"online\""), "{page}");
    // First the place, because it decides how the shopper can pay.
    let place = [("shipping_method", method), ("way_to_pay", "")];
    let page = browser
        .post("/checkout/update", &[&typed[..], &place].concat())
        .await
        .2;
    assert!(page.contains(&format!("value=\"{way}\"")), "{page}");
    let chosen = [("shipping_method", method), ("way_to_pay", way)];
    let typed = [&typed[..], &chosen].concat();
    let page = browser.post("/checkout/update", &typed).await.2;
    let priced = PRICED.map(|name| (name, field(&page, name)));
    let (status, order, page) = browser
        .post("/checkout", &[&typed[..], &priced].concat())
        .await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{way}: {page}");
    let page = browser.get(&order).await;
    Bought {
        browser,
        order,
        page,
        contact,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shoppers_buy_in_each_way_without_javascript() {
    let (running, api) = open("ways").await;
    for (way, method, price, told) in [
        ("bank_transfer", "standard", "$9.50", "IBAN PT50 0002 0123"),
        ("invoice", "standard", "$9.50", "Within 14 days"),
        ("cash_on_delivery", "standard", "$11.96", "to the carrier"),
        ("at_pick_up", "lisbon", "$9.50", "Cash or card"),
    ] {
        let bought = buy(&api, "ways", way, method).await;
        let page = &bought.page;
        assert!(page.contains("Payment instructions"), "{way}: {page}");
        assert!(page.contains(price), "{way}: {page}");
        assert!(page.contains(told), "{way}: {page}");
        let is_picked_up = page.contains("Rua do Carmo 2");
        assert_eq!(is_picked_up, way == "at_pick_up", "{way}: {page}");
        let mail = message(&running, &bought.contact, "We received your order").await;
        let mail = mail["text"].as_str().unwrap();
        assert!(mail.contains(told), "{way}: {mail}");
        assert!(mail.contains(price), "{way}: {mail}");
    }
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shopper_sees_a_fee_before_it_counts() {
    let (running, api) = open("fee").await;
    let browser = Browser::new(api.clone(), api.register().await);
    browser
        .post("/cart/add", &[("sku", "CALM-fee"), ("quantity", "1")])
        .await;
    let typed = [&ADDRESS[..], &[("contact", "ada@example.org")]].concat();
    let page = eventually("the ways to pay", async || {
        let page = browser.post("/checkout/update", &typed).await.2;
        page.contains("value=\"invoice\"").then_some(page)
    })
    .await;
    let buy = async |page: &str, way: &str| {
        let seen = PRICED.map(|name| (name, field(page, name)));
        let chosen = [("shipping_method", "standard"), ("way_to_pay", way)];
        let form: Vec<_> = typed.iter().copied().chain(seen).chain(chosen).collect();
        browser.post("/checkout", &form).await
    };
    // Without a script, the page still has the price of the first way.
    let (status, _, page) = buy(&page, "cash_on_delivery").await;
    assert_eq!(status, StatusCode::CONFLICT, "{page}");
    assert!(page.contains("is now $2.46, not $0.00"), "{page}");
    assert!(page.contains("Buy now for $11.96"), "{page}");
    let (status, _, page) = buy(&page, "invoice").await;
    assert_eq!(status, StatusCode::CONFLICT, "{page}");
    assert!(page.contains("Buy now for $9.50"), "{page}");
    // A way that costs the same needs no second look.
    let (status, order, page) = buy(&page, "bank_transfer").await;
    assert_eq!(status, StatusCode::SEE_OTHER, "{page}");
    let page = browser.get(&order).await;
    assert!(page.contains("IBAN PT50 0002 0123"), "{page}");
    stores_agree(&running).await;
}

/// A colleague with a browser without scripts.
pub(super) struct Dashboard {
    http: Client,
    base: String,
    cookie: String,
}

impl Dashboard {
    /// Signs in with an API key.
    pub(super) async fn open(running: &Running) -> Self {
        // The key has a creator, and the tokens of these tests have none in the database.
        let creator = Uuid::from_u128(7);
        let add = format!(
            "insert into staff (id, name, email, role) values ('{creator}', 'Pat', '{creator}@example.org', 'owner')"
        );
        sql(running, "accounts", &add);
        let key = json!({"name": "till", "permissions": Permission::ALL, "days": 1});
        let (status, key) = staff(running, ProcessKind::Accounts, "api-keys", &key).await;
        let remove = format!("delete from staff where id = '{creator}'");
        sql(running, "accounts", &remove);
        assert_eq!(status, 201, "{key}");
        Self {
            http: Client::builder()
                .redirect(reqwest::redirect::Policy::none())
                .build()
                .unwrap(),
            base: format!(
                "http://{}",
                running.topology().http_of(ProcessKind::Admin)[0]
            ),
            cookie: format!("staff={}", key["secret"].as_str().unwrap()),
        }
    }

    pub(super) async fn page(&self, path: &str) -> String {
        let request = self.http.get(format!("{}{path}", self.base));
        let answer = request.header("cookie", &self.cookie).send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::OK, "{path}");
        answer.text().await.unwrap().replace("&#x2f;", "/")
    }

    /// Uploads the file that buyers of a SKU get.
    pub(super) async fn upload(&self, path: &str, name: &str, content: &[u8]) {
        let target = format!("{path}/file");
        self.upload_to(path, &target, (name, "application/pdf"), content)
            .await;
    }

    pub(super) async fn upload_to(
        &self,
        path: &str,
        target: &str,
        file: (&str, &str),
        content: &[u8],
    ) {
        let (status, said) = self.send_file(path, target, file, content).await;
        assert_eq!(status, StatusCode::SEE_OTHER, "{said}");
    }

    /// Submits the upload form of a page, and returns the response.
    pub(super) async fn send_file(
        &self,
        path: &str,
        target: &str,
        (name, media_type): (&str, &str),
        content: &[u8],
    ) -> (StatusCode, String) {
        let page = self.page(path).await;
        assert!(page.contains(&format!("action=\"/do{target}\"")), "{page}");
        let head = format!(
            "--part\r\ncontent-disposition: form-data; name=\"file\"; filename=\"{name}\"\r\ncontent-type: {media_type}\r\n\r\n"
        );
        let body = [head.as_bytes(), content, b"\r\n--part--\r\n"].concat();
        let request = self.http.post(format!("{}/do{target}", self.base));
        let request = request
            .header("cookie", &self.cookie)
            .header("content-type", "multipart/form-data; boundary=part");
        let answer = request.body(body).send().await.unwrap();
        (answer.status(), answer.text().await.unwrap())
    }

    /// Submits the form of a page that has these fields. Returns the next page.
    pub(super) async fn submit(
        &self,
        order: &str,
        command: &str,
        typed: &[(&str, &str)],
    ) -> String {
        self.submit_to(order, &format!("{order}/{command}"), typed)
            .await
    }

    pub(super) async fn submit_to(
        &self,
        path: &str,
        target: &str,
        typed: &[(&str, &str)],
    ) -> String {
        let page = self.page(path).await;
        let action = format!("action=\"/do{target}\"");
        let forms = page.split(&action).skip(1);
        let mut forms = forms.filter_map(|rest| rest.split("</form>").next());
        let has_all = |form: &&str| {
            let has = |(name, _): &(&str, &str)| form.contains(&format!("name=\"{name}\""));
            typed.iter().all(has)
        };
        let form = forms.find(has_all);
        let form = form.unwrap_or_else(|| panic!("no form for {target}: {page}"));
        let hidden = ["_key", "_next", "_done"].map(|name| (name, field(form, name)));
        let version = form
            .contains("name=\"_version\" value")
            .then(|| ("_version", field(form, "_version")));
        let fields = hidden.iter().chain(&version).chain(typed);
        let body: Vec<_> = fields
            .map(|(name, value)| format!("{name}={}", value.replace(' ', "+")))
            .collect();
        let request = self.http.post(format!("{}/do{target}", self.base));
        let request = request
            .header("cookie", &self.cookie)
            .header("content-type", "application/x-www-form-urlencoded");
        let answer = request.body(body.join("&")).send().await.unwrap();
        let status = answer.status();
        let next = answer.headers().get("location").cloned();
        let said = answer.text().await.unwrap();
        assert_eq!(status, StatusCode::SEE_OTHER, "{said}");
        self.page(next.unwrap().to_str().unwrap()).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_record_too_little_too_much_and_late_money() {
    let (running, api) = open("money").await;
    let dashboard = Dashboard::open(&running).await;
    let amount = "amount:price.USD";
    let bought = buy(&api, "money", "bank_transfer", "standard").await;
    let order = &bought.order;
    let list = dashboard.page("/payments").await;
    assert!(list.contains(&format!("{order}#money")), "{list}");
    let some = [(amount, "9.00"), ("reference", "bank 1")];
    let page = dashboard.submit(order, "pay", &some).await;
    assert!(page.contains("Balance due: $0.50"), "{page}");
    assert!(page.contains("Ask the customer for the rest"), "{page}");
    let page = bought.browser.get(order).await;
    assert!(page.contains("Please transfer $0.50"), "{page}");
    let much = [(amount, "1.00"), ("reference", "bank 2")];
    let page = dashboard.submit(order, "pay", &much).await;
    assert!(page.contains("Refund owed: $0.50"), "{page}");
    let back = [(amount, "0.50"), ("reference", "bank 3")];
    let page = dashboard.submit(order, "pay-back", &back).await;
    assert!(page.contains("Payment received"), "{page}");

    // The time limit passes, and the money comes afterwards.
    let bought = buy(&api, "money", "bank_transfer", "standard").await;
    let order = &bought.order;
    let id = order.trim_start_matches("/orders/");
    let expire = format!(
        "update awaited_payment set cancel_at = now(), until = now() where order_id = '{id}'"
    );
    sql(&running, "orders", &expire);
    let told = message(&running, &bought.contact, "was canceled").await;
    let told = told["text"].as_str().unwrap();
    assert!(
        told.contains("We did not receive payment in time"),
        "{told}"
    );
    let late = [(amount, "9.50"), ("reference", "bank 4")];
    let page = dashboard.submit(order, "pay", &late).await;
    assert!(page.contains("Refund owed: $9.50"), "{page}");
    assert!(page.contains("The order was canceled"), "{page}");
    let page = bought.browser.get(order).await;
    assert!(page.contains("We are refunding $9.50"), "{page}");
    stores_agree(&running).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn staff_say_that_an_order_is_ready_and_hand_it_over() {
    let (running, api) = open("pick-up").await;
    let dashboard = Dashboard::open(&running).await;
    let bought = buy(&api, "pick-up", "at_pick_up", "lisbon").await;
    let order = &bought.order;
    let page = dashboard.submit(order, "ready", &[]).await;
    assert!(page.contains("The customer was notified on"), "{page}");
    let told = message(&running, &bought.contact, "is ready").await;
    let told = told["text"].as_str().unwrap();
    assert!(told.contains("Rua do Carmo 2"), "{told}");
    assert!(told.contains("Mon to Fri 9:00 to 18:00"), "{told}");
    let page = bought.browser.get(order).await;
    assert!(page.contains("has been ready since"), "{page}");
    let money = [("amount:price.USD", "9.50"), ("reference", "")];
    dashboard.submit(order, "pay", &money).await;
    let page = dashboard.submit(order, "hand-over", &[]).await;
    assert!(page.contains("marked the order as picked up"), "{page}");
    stores_agree(&running).await;
}
