//! A guest who buys in each way and then signs in, and staff who open the order. Times each click up to the page that
//! follows its redirect.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use deploy_api::{ProcessKind, Topology};
use orders_api::paths;
use reqwest::{Client, RequestBuilder, header, redirect::Policy};
use serde_json::{Value, json};
use tokio::time::sleep;
use uuid::Uuid;

use crate::lamp_shop::{COUPON, SKU, sellers_sku};

const CARD: &str = "pm_card_visa";

/// Longer than a connection to PostgreSQL counts as alive without a ping.
const IDLE: Duration = Duration::from_millis(1_500);

/// By then, the region's inventory node has the hold. A person needs far longer.
const PAYMENT_DELAY: Duration = Duration::from_millis(500);

const ADDRESS: [(&str, &str); 5] = [
    ("name", "Ada"),
    ("line1", "Rua Augusta 1"),
    ("city", "Lisboa"),
    ("postal_code", "1100-048"),
    ("country", "PT"),
];

#[derive(Clone, Copy, Debug)]
pub(super) struct Click {
    pub(super) name: &'static str,
    pub(super) floor: Floor,
    pub(super) ms: f64,
}

/// The least that a click must wait for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Floor {
    Local,
    Crossing,
    /// A crossing, and a majority of the inventory.
    Commit,
}

type Form = Vec<(&'static str, String)>;

#[derive(Clone)]
pub(super) struct Browser {
    http: Client,
    site: String,
    provider: String,
    mailbox: String,
    cookies: BTreeMap<String, String>,
    clicks: Vec<Click>,
}

fn quoted_after<'p>(page: &'p str, start: &str) -> anyhow::Result<&'p str> {
    let found = page
        .split_once(start)
        .and_then(|(_, rest)| rest.split('"').next());
    found.with_context(|| format!("the page lacks {start}"))
}

fn with_form(request: RequestBuilder, form: &[(&str, String)]) -> anyhow::Result<RequestBuilder> {
    let request = request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
    Ok(request.body(serde_urlencoded::to_string(form)?))
}

fn address(topology: &Topology, kind: ProcessKind, region: &str) -> anyhow::Result<String> {
    let mut processes = topology.processes.iter();
    let found = processes.find(|at| at.kind == kind && at.region == region);
    Ok(found
        .with_context(|| format!("{region} has no {kind:?}"))?
        .http
        .clone())
}

impl Browser {
    pub(super) fn at(topology: &Topology, region: &str) -> anyhow::Result<Self> {
        let provider = topology.http_of(ProcessKind::Payments).pop();
        Ok(Self {
            http: Client::builder().redirect(Policy::none()).build()?,
            site: address(topology, ProcessKind::Edge, region)?,
            provider: provider.context("the shop has no payment provider")?,
            mailbox: topology
                .http_of(ProcessKind::Mailbox)
                .pop()
                .unwrap_or_default(),
            cookies: BTreeMap::new(),
            clicks: Vec::new(),
        })
    }

    fn get(&self, path: &str) -> RequestBuilder {
        self.http.get(format!("http://{}{path}", self.site))
    }

    fn post(&self, path: &str) -> RequestBuilder {
        let request = self.http.post(format!("http://{}{path}", self.site));
        request.header("sec-fetch-site", "same-origin")
    }

    async fn open(&mut self, request: RequestBuilder) -> anyhow::Result<String> {
        let cookies = Vec::from_iter(self.cookies.values().map(String::as_str)).join("; ");
        let response = request.header(header::COOKIE, cookies).send().await?;
        for cookie in response.headers().get_all(header::SET_COOKIE) {
            let pair = cookie.to_str()?.split(';').next().unwrap_or_default();
            let (name, _) = pair.split_once('=').context("a cookie has no name")?;
            self.cookies.insert(name.to_owned(), pair.to_owned());
        }
        if response.status().is_redirection() {
            let next = self.get(response.headers()[header::LOCATION].to_str()?);
            return Box::pin(self.open(next)).await;
        }
        let status = response.status();
        let page = response.text().await?;
        ensure!(status.is_success(), "{status}: {page}");
        Ok(page)
    }

    /// The page must contain `expected`.
    async fn click(
        &mut self,
        (name, floor): (&'static str, Floor),
        request: RequestBuilder,
        expected: &str,
    ) -> anyhow::Result<String> {
        let began = Instant::now();
        let page = self.open(request).await.context(name)?;
        let ms = began.elapsed().as_secs_f64() * 1_000.0;
        ensure!(
            page.contains(expected),
            "{name}: {expected} is not in {page}"
        );
        if self.clicks.iter().all(|click| click.name != name) {
            self.clicks.push(Click { name, floor, ms });
        }
        Ok(page)
    }

    async fn add(&mut self, sku: &str) -> anyhow::Result<()> {
        let line = [("sku", sku.to_owned()), ("quantity", "1".to_owned())];
        let request = with_form(self.post("/cart/add"), &line)?;
        self.click(("add to cart", Floor::Local), request, SKU)
            .await
            .map(drop)
    }

    /// Returns the request of "Buy now".
    async fn fill_in(&mut self, way: &str) -> anyhow::Result<RequestBuilder> {
        let typed = ADDRESS
            .into_iter()
            .chain([("contact", "ada@shopper.example"), ("way_to_pay", way)]);
        let mut form: Form = typed.map(|(name, text)| (name, text.to_owned())).collect();
        let request = with_form(self.post("/checkout/update"), &form)?;
        let page = self
            .click(("checkout page", Floor::Local), request, "quote_id")
            .await?;
        let field =
            |name| quoted_after(&page, &format!("name=\"{name}\" value=\"")).map(str::to_owned);
        for name in ["cart_id", "quote_id", "quoted_method", "quoted_way", "seen"] {
            form.push((name, field(name)?));
        }
        let methods = field("quoted_method")?;
        let (own, of_sellers) = methods.split_once(' ').unwrap_or((&methods, ""));
        form.push(("shipping_method", own.to_owned()));
        form.push(("seller_methods", of_sellers.to_owned()));
        if page.contains("save_address") {
            form.push(("save_address", "true".to_owned()));
        }
        with_form(self.post("/checkout"), &form)
    }

    async fn buy_by_api(&mut self, name: &'static str, way: &str) -> anyhow::Result<Value> {
        self.add(SKU).await?;
        let mut order = json!({"delivery_address": BTreeMap::from(ADDRESS), "way_to_pay": way});
        let quote = self.open(self.post(paths::QUOTE).json(&order)).await?;
        let quote: Value = serde_json::from_str(&quote)?;
        order["cart_id"] = quote["cart_id"].clone();
        order["quote_id"] = quote["quote_id"].clone();
        order["contact"] = json!({"email": "ada@shopper.example"});
        if way == "online" {
            order["payment_method"] = CARD.into();
        }
        let request = self.post(paths::CHECKOUT).json(&order);
        let order = self.click((name, Floor::Commit), request, r#""status":"#);
        let order: Value = serde_json::from_str(&order.await?)?;
        // The capture of a card may be quicker than the response.
        let is_recorded = order["status"] == "placed" || order["status"] == "paid";
        ensure!(is_recorded, "{name}: PostgreSQL does not have {order}");
        Ok(order)
    }

    /// With goods of the shop and of a seller.
    async fn buy_by_card(&mut self, paying: Duration) -> anyhow::Result<()> {
        self.add(SKU).await?;
        self.add(&sellers_sku()).await?;
        let buy = self.fill_in("online").await?;
        let click = ("buy now, with a seller, to the payment page", Floor::Commit);
        let page = self.click(click, buy, "cs_").await?;
        let url = format!(
            "http://{}/pay/cs_{}",
            self.provider,
            quoted_after(&page, "cs_")?
        );
        sleep(paying).await;
        let pay = with_form(self.http.post(url), &[("choice", CARD.to_owned())])?;
        pay.send().await?.error_for_status()?;
        let click = ("back from the payment page", Floor::Commit);
        self.click(click, self.get("/checkout/return"), "/cancel")
            .await
            .map(drop)
    }

    /// Leaves the payment page, and pays by bank transfer instead.
    async fn change_mind(&mut self) -> anyhow::Result<()> {
        self.add(SKU).await?;
        let buy = self.fill_in("online").await?;
        self.open(buy).await?;
        sleep(PAYMENT_DELAY).await;
        let click = ("checkout page, with an open payment", Floor::Local);
        self.click(click, self.get("/checkout"), "quote_id").await?;
        let buy = self.fill_in("bank_transfer").await?;
        let click = ("buy now, in the place of an open payment", Floor::Commit);
        self.click(click, buy, "/cancel").await.map(drop)
    }

    async fn code_for(&self, address: &str) -> anyhow::Result<String> {
        let url = format!("http://{}/v1/messages?to={address}", self.mailbox);
        for _ in 0..20 {
            sleep(IDLE).await;
            let found: Value = self.http.get(&url).send().await?.json().await?;
            let text = found["items"][0]["text"].as_str().unwrap_or_default();
            let is_code = |word: &&str| word.len() >= 6 && word.parse::<u64>().is_ok();
            if let Some(code) = text.split_whitespace().find(is_code) {
                return Ok(code.to_owned());
            }
        }
        bail!("the mailbox has no code for {address}")
    }

    /// Signs in with a cart, and buys it.
    async fn buy_with_account(&mut self) -> anyhow::Result<()> {
        self.add(SKU).await?;
        self.open(self.get("/sign-in?next=/checkout")).await?;
        let contact = (
            "contact",
            format!("{}@shopper.example", Uuid::now_v7().simple()),
        );
        let ask = with_form(self.post("/sign-in"), std::slice::from_ref(&contact))?;
        let click = ("ask for a sign-in code", Floor::Crossing);
        self.click(click, ask, "/sign-in/code").await?;
        let code = ("code", self.code_for(&contact.1).await?);
        let verify = with_form(self.post("/sign-in/code"), &[contact, code])?;
        let click = ("sign in, up to the checkout page", Floor::Crossing);
        self.click(click, verify, "save_address").await?;
        let click = ("signed-in checkout page", Floor::Crossing);
        self.click(click, self.get("/checkout"), "save_address")
            .await?;
        let buy = self.fill_in("bank_transfer").await?;
        let click = ("buy now, and save the address", Floor::Commit);
        self.click(click, buy, "/cancel").await?;
        let click = ("account page", Floor::Crossing);
        self.click(click, self.get("/account"), "/sign-out").await?;
        let rename = with_form(self.post("/account"), &[("name", "Ada Moreno".to_owned())])?;
        let click = ("change the name, up to the account page", Floor::Crossing);
        self.click(click, rename, "Ada Moreno").await.map(drop)
    }

    pub(super) async fn buy_in_a_hurry(mut self) -> anyhow::Result<()> {
        self.buy_by_card(Duration::ZERO).await
    }
}

/// Every visit has the same clicks, in the same order. `staff` is the secret of a session.
pub(super) async fn visit(
    topology: &Topology,
    region: &str,
    staff: &str,
) -> anyhow::Result<Vec<Click>> {
    let mut browser = Browser::at(topology, region)?;
    browser.add(SKU).await?;
    let coupon = browser.post(paths::COUPONS).json(&json!({"code": COUPON}));
    browser.open(coupon).await?;
    let buy = browser.fill_in("bank_transfer").await?;
    sleep(IDLE).await;
    let click = ("buy now, with coupon and bank transfer", Floor::Commit);
    browser.click(click, buy, "/cancel").await?;
    browser.buy_by_card(PAYMENT_DELAY).await?;
    browser.change_mind().await?;
    browser.buy_by_api("API, 201, card", "online").await?;
    let order = browser
        .buy_by_api("API, 201, bank transfer", "bank_transfer")
        .await?;
    let path = format!(
        "/orders/{}",
        order["id"].as_str().context("an order has no id")?
    );
    browser
        .click(
            ("order page", Floor::Crossing),
            browser.get(&path),
            "/cancel",
        )
        .await?;
    browser.buy_with_account().await?;

    browser.site = address(topology, ProcessKind::Admin, region)?;
    browser.cookies = [("staff".to_owned(), format!("staff={staff}"))].into();
    browser
        .click(
            ("staff: order page", Floor::Crossing),
            browser.get(&path),
            SKU,
        )
        .await?;
    let note = [
        ("text", "Fragile".to_owned()),
        ("_next", path.clone()),
        ("_done", "noted".to_owned()),
    ];
    let note = with_form(browser.post(&format!("/do{path}/notes")), &note)?;
    browser
        .click(("staff: add a note", Floor::Crossing), note, "Fragile")
        .await?;
    Ok(browser.clicks)
}
