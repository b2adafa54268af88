//! The owner, two sellers and a shopper, each with a Chromium: from the invitation to the statement.

use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{Page, until};

use crate::{
    accessibility::check, mailbox::message, running::Running, sign_in::owner_link, stores::sql,
};

const OIL: &str = "seller:oilmill:OIL";

/// The browser of one person, at the shop or at the dashboard.
struct Person {
    page: Page,
    site: String,
}

impl Person {
    fn at(site: &str) -> Self {
        Self {
            page: Page::open(),
            site: site.to_owned(),
        }
    }

    /// Makes a passkey with the link of an invitation.
    fn invited(site: &str, link: &str) -> Self {
        let mut person = Self::at(site);
        person.open(&link[link.find("/invitation").unwrap()..]);
        person.press("[data-secret]");
        person
    }

    fn open(&mut self, path: &str) {
        self.page
            .leave(&format!("location.assign('{}{path}')", self.site));
    }

    fn fill(&mut self, fields: &[(&str, &str)]) {
        for (selector, text) in fields {
            let field = self.page.wait_for(selector);
            self.page.run(&format!(
                "Object.assign({field}, {{value: {text:?}}}).dispatchEvent(new Event('input', {{bubbles: true}}))"
            ));
        }
    }

    /// Presses a button that leads to another page.
    fn press(&mut self, selector: &str) {
        let element = self.page.wait_for(selector);
        self.page.leave(&format!("{element}.click()"));
    }

    fn save(&mut self, form: &str) {
        let form = self.page.wait_for(form);
        self.page.leave(&format!("{form}.requestSubmit()"));
    }

    fn read(&mut self, selector: &str) -> String {
        let element = self.page.wait_for(selector);
        let text = self.page.run(&format!("{element}.innerText"));
        let text = text.as_str().unwrap();
        text.replace(['\u{2068}', '\u{2069}'], "")
    }

    /// Loads a page until it has a text.
    async fn sees(&mut self, path: &str, text: &str) {
        until(&format!("{text} on {path}"), async || {
            self.open(path);
            self.read("main").contains(text)
        })
        .await;
    }

    /// Checks that the page fits on a phone, and that everybody can use it.
    fn look(&mut self) {
        let page = &mut self.page;
        page.resize(360, 740);
        let is_wider = page.run("document.documentElement.scrollWidth > 360 && location.href");
        assert_eq!(is_wider, false);
        page.send("Emulation.clearDeviceMetricsOverride", json!({}));
        check(page);
    }

    fn enter_bank_account(&mut self, page: &str) {
        self.open(page);
        self.fill(&[
            ("#iban", "DE02 1203 0000 0000 2020 51"),
            ("#holder", "A company"),
        ]);
        self.press("form[action$='/bank-account'] button");
    }

    /// Publishes a product with five units. Sellers must name its manufacturer.
    fn sell(&mut self, title: &str, price: &str, manufacturer: Option<&str>) {
        self.open("/products/new");
        let sku = title.to_uppercase();
        self.fill(&[
            ("#title", title),
            ("#sku", &sku),
            ("#price", price),
            ("#currency", "EUR"),
            ("#units", "5"),
        ]);
        if let Some(name) = manufacturer {
            self.fill(&[("#manufacturer", name), ("#warnings", "None")]);
        }
        self.press("main form .primary");
        self.page.click("[name=state][value=published]");
        self.save("#product");
    }
}

/// The owner invites a seller, who enters its details. Then the owner confirms them.
fn admit(owner: &mut Person, id: &str, name: &str) -> Person {
    let email = format!("{id}@example.org");
    let page = format!("/sellers/{id}");
    owner.open("/sellers");
    owner.fill(&[
        ("#name", name),
        ("#id", id),
        ("#email", &email),
        ("#country", "DE"),
    ]);
    owner.press("form[action='/do/sellers'] .primary");
    owner.fill(&[("#person", name)]);
    owner.press("form[action='/do/staff'] button");
    let link = owner.read("#secret");
    let mut seller = Person::invited(&owner.site, &link);
    seller.open(&page);
    seller.fill(&[
        ("#address", &format!("{name} Lane 1\n10115 Berlin")),
        ("#phone", "+49 30 123456"),
        ("#tax-number", "DE123456789"),
        ("#register", "HRB 1"),
    ]);
    seller.page.click("#details [type=checkbox]");
    seller.save("#details");
    owner.open(&page);
    owner.press("form[action$='/identity-check'] button");
    seller
}

/// Buys the goods of all three with one payment. Returns the page of the order.
async fn buy(shopper: &mut Person) -> String {
    for (path, text) in [
        ("/products/oil-oilmill", "Your contract is with Oil Mill"),
        ("/de/sellers/potter", "The Potter Lane 1"),
        ("/ranking", "Who sells here"),
    ] {
        shopper.sees(path, text).await;
        shopper.look();
    }
    for handle in ["lamp", "oil-oilmill", "cup-potter"] {
        shopper
            .sees(&format!("/products/{handle}"), "Add to cart")
            .await;
        shopper.page.click(".buy button");
        shopper.page.wait_for("dialog[open]");
    }
    shopper
        .sees("/cart", "Your contract is with The Potter.")
        .await;
    shopper.look();
    shopper.open("/checkout");
    shopper.fill(&[
        ("[name=contact]", "ada@example.org"),
        ("[name=name]", "Ada Moreno"),
        ("[name=line1]", "1 Main St"),
        ("[name=postal_code]", "10115"),
        ("[name=city]", "Berlin"),
        ("[name=country]", "DE"),
    ]);
    shopper.press("[formaction$='#delivery']");
    shopper
        .page
        .click("[name='method.oilmill'][value=oilmill_post]");
    let is_priced = "document.querySelector('#sum .total').innerText.includes('€130.99')";
    shopper
        .page
        .wait("the price with the oil by post", is_priced);
    shopper.look();
    shopper.press("#sum .button");
    shopper.page.wait_for("[name=choice]");
    shopper.page.click("button");
    shopper.page.wait_for("#goods");
    shopper.look();
    let path = shopper.page.run("location.pathname");
    path.as_str().unwrap().to_owned()
}

/// The rows of a seller's statement for this month, after the opening balance.
fn statement(seller: &mut Person, id: &str) -> Vec<String> {
    seller.open(&format!("/balances/{id}"));
    seller.look();
    let table = seller.read("table.sums");
    let rows = table.lines().skip(1);
    rows.map(|row| row.replace('\t', " ").replace('\u{2212}', "-"))
        .collect()
}

/// The owner blocks the oil mill, and then acts for it.
async fn block(running: &Running, owner: &mut Person, oilmill: &mut Person, shopper: &mut Person) {
    let reason = "The bottles leak";
    owner.open("/sellers/oilmill");
    owner.look();
    owner.fill(&[("#reason", reason)]);
    owner.page.click("[value=blocked]");
    owner.press("form[action$=decisions] button");
    shopper.sees("/sellers/oilmill", "does not sell here").await;
    oilmill.sees("/", reason).await;
    let mail = message(running, "oilmill@example.org", "blocked").await;
    assert!(mail["text"].to_string().contains(reason), "{mail}");

    owner.press("button[name=seller]");
    owner.open("/products");
    let products = owner.read("#list");
    assert!(products.contains("Oil"), "{products}");
    assert!(!products.contains("Cup"), "{products}");
    owner.press("form[action='/as'].notice button");
    owner.page.wait_for("a[href='/operations']");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_sellers_sell_in_one_cart_ship_get_paid_and_take_back_a_return() {
    let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
    let running = Running::start(spec).await;
    let [dashboard, shop] =
        [ProcessKind::Admin, ProcessKind::Edge].map(|kind| running.on_localhost(kind));
    let mut owner = Person::invited(&dashboard, &owner_link(&running, &dashboard));
    let mut oilmill = admit(&mut owner, "oilmill", "Oil Mill");
    let mut potter = admit(&mut owner, "potter", "The Potter");
    owner.open("/payouts");
    owner.fill(&[
        ("#commission", "10"),
        ("#commission-tax", "19"),
        ("#return-days", "0"),
    ]);
    owner.press("form[action='/do/seller-terms'] .primary");
    owner.open("/balances/potter");
    owner.fill(&[("#commission", "12.5")]);
    owner.press("form[action='/do/seller-terms/potter'] .primary");
    owner.enter_bank_account("/payouts");
    oilmill.enter_bank_account("/balances/oilmill");
    potter.enter_bank_account("/balances/potter");

    for (name, price) in [("economy", "3"), ("post", "5")] {
        oilmill.open("/settings/shipping/new");
        oilmill.fill(&[
            ("#name", name),
            ("#currency", "EUR"),
            ("#days", "2-4"),
            ("tbody input", price),
        ]);
        oilmill.press("main form .primary");
    }
    oilmill.sell("Oil", "45", Some("Oil Mill, Berlin, oilmill@example.org"));
    potter.sell(
        "Cup",
        "20.99",
        Some("The Potter, Berlin, potter@example.org"),
    );
    owner.sell("Lamp", "60", None);
    let mut shopper = Person::at(&shop);
    let order = buy(&mut shopper).await;

    for (seller, own, others) in [
        (&mut oilmill, "€50.00", "Cup"),
        (&mut potter, "€20.99", "Oil"),
    ] {
        seller
            .sees("/orders?status=paid&status=allocated", own)
            .await;
        seller.press("#list tbody a");
        seller.look();
        let seen = seller.read("main");
        for hidden in [others, "Lamp", "ada@example.org", "130.99"] {
            assert!(!seen.contains(hidden), "{hidden}: {seen}");
        }
        seller.fill(&[("#tracking", "JD01")]);
        seller.press("form[action$='/ship'] .primary");
    }
    shopper.sees(&order, "Package 2").await;
    owner.sees(&order, "Fulfilled by").await;
    owner.look();

    // A new IBAN counts three days after its seller got a message about it.
    until("the messages about the IBANs", async || {
        let untold = "select count(*) from bank_account where counts_at is null";
        sql(&running, "orders", untold) == "0"
    })
    .await;
    sql(
        &running,
        "orders",
        "update bank_account set counts_at = counts_at - interval '3 days'",
    );
    owner.open("/payouts");
    crate::screenshots::take(&mut owner.page, "payouts");
    owner.press("form[action='/do/bank-files'] .primary");

    shopper.open(&format!("{order}/withdrawal"));
    let units = "document.querySelectorAll('select').forEach((units) => units.value = 0)";
    shopper.page.run(units);
    shopper.fill(&[
        (&format!("[name='units.{OIL}']"), "1"),
        ("[name=name]", "Ada Moreno"),
        ("[name=contact]", "ada@example.org"),
    ]);
    shopper.press("main form .button");
    shopper.sees(&order, "Oil Mill Lane 1").await;
    oilmill.open(&order);
    oilmill.page.click("#refund .primary");
    let preview = "!!document.querySelector('#refund .sums')";
    oilmill.page.wait("the preview", preview);
    oilmill.press("#refund [name=_confirmed]");

    // The oil mill got 50.00 less 10 % with 19 % tax. The commission went back with the oil.
    assert_eq!(
        statement(&mut oilmill, "oilmill"),
        [
            "Paid by customers €50.00",
            "Refunds -€50.00",
            "Payouts -€44.05",
            "Closing balance -€44.05"
        ]
    );
    assert_eq!(
        statement(&mut potter, "potter"),
        [
            "Paid by customers €20.99",
            "Commission -€2.62",
            "Commission tax -€0.50",
            "Payouts -€17.87",
            "Closing balance €0.00"
        ]
    );
    block(&running, &mut owner, &mut oilmill, &mut shopper).await;
}
