//! A busy Monday in Chromium: 30 orders, a refund, a dress with 12 variants, a count, a sale and a
//! new colleague. The test counts clicks and typed fields, so that no task becomes longer unnoticed.

use deploy_api::ProcessKind;
use serde_json::{Value, json};
use test_support::{Page, Reply, Request, Staff, eventually};
use uuid::Uuid;

use crate::{
    accessibility::check, mailbox::inbox, running::Running, shop::Api, sign_in::owner_link,
};

const ORDERS: usize = 30;

/// These two customers call. The others have an e-mail address.
const MOVED: usize = 3;
const LATE: usize = 7;

const PRODUCTS: &str = "Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price\n\
    teapot,Teapot,Kitchen,Title,Default Title,POT-1,50,40.00\n\
    lamp,Lamp,Lighting,Title,Default Title,LAMP-1,50,20.00\n";

const STOP: &str = "form[action$='/stop'] button";

/// What a task costs. Enter after a search or a scan belongs to its field.
#[derive(Debug, Default, PartialEq, Eq)]
struct Effort {
    clicks: usize,
    fields: usize,
}

/// Uses the mouse and the keyboard, so a covered or hidden control fails the test.
struct Merchant {
    page: Page,
    effort: Effort,
}

impl Merchant {
    fn sees(&mut self, selector: &str, text: &str) {
        let is_shown = format!(
            "document.readyState == 'complete' && [...document.querySelectorAll({selector:?})]
                .some((found) => found.checkVisibility() && (found.innerText ?? '').includes({text:?}))"
        );
        self.page
            .wait(&format!("{selector} with {text:?}"), &is_shown);
    }

    fn point_at(&mut self, selector: &str) {
        self.sees(selector, "");
        let place = self.page.run(&format!(
            "(() => {{const found = [...document.querySelectorAll({selector:?})].find((found) => found.checkVisibility());
                found.scrollIntoView({{block: 'center', inline: 'center', behavior: 'instant'}});
                const box = found.getClientRects()[0], x = box.x + box.width / 2, y = box.y + box.height / 2;
                return {{x, y, isFree: found.contains(document.elementFromPoint(x, y))}}}})()"
        ));
        assert_eq!(place["isFree"], true, "something covers {selector}");
        for kind in ["mousePressed", "mouseReleased"] {
            let event = json!({"type": kind, "x": place["x"], "y": place["y"], "button": "left", "clickCount": 1});
            self.page.send("Input.dispatchMouseEvent", event);
        }
    }

    fn click(&mut self, selector: &str) {
        self.effort.clicks += 1;
        self.point_at(selector);
    }

    /// Clicks something that leads to another page.
    fn follow(&mut self, selector: &str) {
        self.sees(selector, "");
        self.page.run("window.isOld = true");
        self.click(selector);
        self.next_page();
    }

    fn next_page(&mut self) {
        let is_new = "!window.isOld && document.readyState == 'complete'";
        self.page.wait("the next page", is_new);
    }

    /// Replaces the text of the field that has the focus.
    fn write(&mut self, text: &str) {
        self.effort.fields += 1;
        self.page.run("document.activeElement.select()");
        self.page.send("Input.insertText", json!({"text": text}));
    }

    fn fill(&mut self, selector: &str, text: &str) {
        self.point_at(selector);
        self.write(text);
    }

    /// Sets a field whose list or calendar the browser draws itself.
    fn choose(&mut self, selector: &str, value: &str) {
        self.effort.fields += 1;
        let set = format!("document.querySelector({selector:?}).value = {value:?}");
        assert_eq!(self.page.run(&set), value);
    }

    /// Opens the only order that fits what a customer says.
    fn find(&mut self, said: &str) {
        self.fill("#find", said);
        self.page.run("window.isOld = true");
        self.page.press("Enter", 13);
        self.next_page();
        let found = "document.querySelectorAll('main .list a[href^=\"/orders/\"]').length";
        assert_eq!(self.page.run(found), 1, "{said}");
        self.follow("main .list a[href^='/orders/']");
    }

    fn needed(&mut self, task: &str, clicks: usize, fields: usize) {
        let effort = std::mem::take(&mut self.effort);
        println!("{task}: {effort:?}");
        assert_eq!(effort, Effort { clicks, fields }, "{task}");
    }
}

/// Repeats a request while the shop asks for that, as it does on a busy machine.
async fn answered(request: impl Fn() -> Request) -> Reply {
    eventually("an answer other than 503", async || {
        Some(request().await).filter(|reply| reply.status != 503)
    })
    .await
}

/// The admin API of `orders`, which says what really happened.
struct Books {
    api: Api,
    staff: Staff,
}

impl Books {
    async fn order(&self, order: &Value) -> Value {
        let path = format!("orders/{}", order["id"].as_str().unwrap());
        let reply = answered(|| self.staff.get(&path)).await;
        reply.expect_success().json()["order"].take()
    }

    async fn paid_order(&self, nth: usize) -> Value {
        let sku = ["POT-1", "LAMP-1"][nth % 2];
        let guest = self.api.guest(0, sku, 1).await;
        let contact = match nth {
            MOVED | LATE => json!({"phone_number": format!("+493012345{nth}")}),
            _ => json!({"email": format!("buyer-{nth}@example.org")}),
        };
        let key = Uuid::new_v4();
        let checkout = || guest.checkout(json!({"contact": contact})).key(key);
        let order = answered(checkout).await.expect(201).json();
        let pay = format!("orders/{}/pay", order["id"].as_str().unwrap());
        let paid = answered(|| self.staff.post(&pay, json!({}))).await;
        paid.expect_success();
        order
    }
}

fn correct_an_address(merchant: &mut Merchant, order: &Value) {
    let said = order["number"].as_str().unwrap().replace('-', " ");
    merchant.find(&said.to_lowercase());
    merchant.click("details:has(#to-line1) summary");
    merchant.fill("#to-line1", "12 Lake Road");
    merchant.follow("details:has(#to-line1) button");
    merchant.sees("aside address", "12 Lake Road");
    merchant.needed("correct an address", 3, 2);
}

fn pack(merchant: &mut Merchant) {
    merchant.follow(".side a[href='/']");
    merchant.follow("main a.primary[href^='/orders?status']");
    merchant.follow("a[href*='select=all']");
    merchant.sees("#list [role=status]", "30 orders are selected");
    // The test sees only one tab, so going back stands for closing the other.
    let list = merchant.page.run("location.href");
    let print = "[formaction='/orders/packing-slips']";
    let stay = format!("document.querySelector({print:?}).formTarget = '_self'");
    merchant.page.run(&stay);
    merchant.follow(print);
    merchant.sees(".picking", "Pick list for 30 orders");
    let units = "[...document.querySelectorAll('.picking td b')].map((units) => units.innerText)";
    assert_eq!(merchant.page.run(units), json!(["15", "15"]));
    let slips = "document.querySelectorAll('.slip').length";
    assert_eq!(merchant.page.run(slips), ORDERS);
    merchant.page.run("window.print = () => {}");
    merchant.click("[data-print]");
    merchant.page.run("window.isOld = true");
    merchant.page.visit(list.as_str().unwrap());
    merchant.next_page();

    merchant.follow("[formaction='/orders/tracking']");
    for nth in 0..ORDERS {
        merchant.write(&format!("JD{nth:02}"));
        merchant.page.press("Enter", 13);
    }
    merchant.follow("main .primary");
    merchant.sees("[data-work]", "Shipment of 30 orders");
    merchant.needed("pack 30 orders with their tracking numbers", 7, ORDERS);
}

/// The carrier was wrong. The numbers need no second scan.
fn stop_and_ship_again(merchant: &mut Merchant) {
    merchant.follow(STOP);
    merchant.sees("#stopped", "30 orders were stopped");
    merchant.follow("[formaction='/orders/tracking']");
    merchant.fill("#carrier", "DPD");
    merchant.follow("main .primary");
    merchant.needed("stop them, and ship with another carrier", 3, 1);
    check(&mut merchant.page);
    merchant.follow("main a.primary");
    merchant.sees("#list", "Being shipped");
    let suggested = merchant
        .page
        .run("document.querySelector('#carrier').value");
    assert_eq!(suggested, "DPD");
    merchant.needed("see that they are being shipped", 1, 0);
}

fn add_a_dress(merchant: &mut Merchant) {
    merchant.follow(".side a[href='/products']");
    merchant.follow("main a[href='/products/new']");
    merchant.fill("#title", "Linen Dress");
    merchant.fill("#sku", "DRESS");
    merchant.fill("#price", "89");
    merchant.fill("#units", "5");
    merchant.click("details:has(#options) summary");
    merchant.fill("#options", "Size: S, M, L, XL\nColour: Blue, Sand, Red");
    merchant.follow("main form .primary");
    merchant.click("[name=state][value=published]");
    merchant.follow(".toast.save .primary");
    merchant.sees(".head .badge", "Published");
    let units =
        "[...document.querySelectorAll('[name^=\"_units/DRESS-\"]')].map((field) => field.value)";
    assert_eq!(merchant.page.run(units), json!(vec!["5"; 12]));
    merchant.needed("add a dress with 12 variants and their stock", 6, 5);
}

fn count(merchant: &mut Merchant) {
    merchant.follow(".side a[href='/stock']");
    for variant in ["S-BLUE", "S-SAND", "S-RED", "M-BLUE", "M-SAND"] {
        merchant.fill(&format!("[name^='_units/DRESS-{variant}/']"), "4");
    }
    merchant.follow(".toast.save .primary");
    merchant.sees("main", "5 → 4");
    merchant.needed("count five SKUs", 2, 5);
}

fn plan_a_sale(merchant: &mut Merchant) {
    merchant.follow(".side a[href='/discounts']");
    merchant.follow("main a[href='/discounts/new']");
    merchant.fill("#name", "Weekend sale");
    merchant.fill("#percent", "20");
    merchant.click("details:has(#collections) summary");
    merchant.click("details:has(#collections) [value=kitchen i]");
    merchant.choose("#until", "2099-01-04T23:59");
    merchant.follow("#rule .primary");
    merchant.sees("main", "off Kitchen");
    merchant.needed("plan a sale for a category", 5, 3);
}

fn invite_a_packer(merchant: &mut Merchant) {
    merchant.follow(".side a[href='/settings']");
    merchant.follow("main a[href='/settings/staff']");
    merchant.fill("#name", "Pat");
    merchant.fill("#email", "pat@example.org");
    merchant.choose("#role", "packer");
    merchant.follow("form[action='/do/staff'] .primary");
    merchant.sees("#secret", "");
    merchant.needed("invite a packer", 3, 3);
}

fn type_refund(merchant: &mut Merchant, amount: &str) {
    merchant.click("details:has(#back) summary");
    merchant.fill("#back", amount);
}

/// Without scripts, and with a mistake first.
fn refund_for_a_late_parcel(merchant: &mut Merchant) {
    let scripts = "Emulation.setScriptExecutionDisabled";
    merchant.page.send(scripts, json!({"value": true}));
    merchant.find(&format!("030 12345{LATE}"));
    type_refund(merchant, "15");
    merchant.follow("details:has(#back) button");
    merchant.sees("h1", "15.00");
    merchant.follow("form .primary");
    merchant.sees("[data-work]", "15.00");
    merchant.needed("refund an amount", 4, 2);
    // Only the next page runs its script.
    merchant.page.send(scripts, json!({"value": false}));
    merchant.follow(STOP);
    merchant.sees("#done", "Stopped");
    type_refund(merchant, "1.50");
    merchant.click("details:has(#back) button");
    merchant.sees("[data-problem] .sums", "1.50");
    merchant.follow("[name=_confirmed]");
    merchant.follow("form[action$='/start'] button");
    merchant.sees(".timeline", "1.50 will be refunded");
    merchant.needed("stop it, and refund another one at once", 5, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_monday_with_thirty_orders_needs_few_clicks() {
    let running = Running::start(deploy::Spec::one_region().unwrap()).await;
    running.sell(PRODUCTS).await;
    let books = Books {
        api: Api::new(&running),
        staff: running.staff(ProcessKind::Orders),
    };
    let mut orders = Vec::new();
    for nth in 0..ORDERS {
        orders.push(books.paid_order(nth).await);
    }
    let dashboard = running.on_localhost(ProcessKind::Admin);
    let mut merchant = Merchant {
        page: Page::open(),
        effort: Effort::default(),
    };
    merchant.page.resize(1440, 900);
    merchant.page.visit(&owner_link(&running, &dashboard));
    merchant.follow("[data-secret]");
    merchant.needed("sign in", 1, 0);

    correct_an_address(&mut merchant, &orders[MOVED]);
    pack(&mut merchant);
    stop_and_ship_again(&mut merchant);
    // The parcels leave while the merchant does something else.
    add_a_dress(&mut merchant);
    count(&mut merchant);
    plan_a_sale(&mut merchant);
    invite_a_packer(&mut merchant);

    let mailbox = running.client(ProcessKind::Mailbox);
    for (nth, order) in orders.iter().enumerate() {
        let tracking = format!("JD{nth:02}");
        let parcel = eventually("the parcel", async || {
            books.order(order).await["parcels"].get(0).cloned()
        })
        .await;
        assert_eq!(parcel["tracking"], tracking);
        assert_eq!(parcel["carrier"], "DPD");
        if [MOVED, LATE].contains(&nth) {
            continue;
        }
        let told = eventually("the message about the parcel", async || {
            let found = inbox(&mailbox, &format!("buyer-{nth}@example.org")).await;
            let texts = found.iter().filter_map(|message| message["text"].as_str());
            let told = texts.filter(|text| text.contains(&tracking)).count();
            (told > 0).then_some(told)
        })
        .await;
        assert_eq!(told, 1);
    }

    merchant.page.run("window.isOld = true");
    merchant.page.visit(&dashboard);
    merchant.next_page();
    refund_for_a_late_parcel(&mut merchant);
    let refunds = books.order(&orders[LATE]).await["refunds"].take();
    assert_eq!(refunds.as_array().unwrap().len(), 1, "{refunds}");
    assert_eq!(refunds[0]["amount"]["amount"], 150);
}
