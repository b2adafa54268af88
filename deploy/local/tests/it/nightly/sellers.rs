//! The owner and two sellers, each with a browser: from the invitation to the parcels of one order.

use deploy_api::ProcessKind;
use serde_json::json;
use test_servers::Page;
use uuid::Uuid;

use super::merchant::submit;
use crate::{
    accessibility::check,
    running::{Running, lamps, program},
    topologies::consumer_law::message,
};

/// Waits for an element of a page that has loaded.
fn until(page: &mut Page, selector: &str) {
    let is_there = format!("!!document.querySelector({selector:?})");
    page.wait(
        selector,
        &format!("{is_there} && document.readyState == 'complete' && !window.isOld"),
    );
}

fn open(page: &mut Page, url: &str, selector: &str) {
    page.run("window.isOld = true");
    page.visit(url);
    until(page, selector);
}

/// Submits a form, and waits for an element of the next page.
fn send(page: &mut Page, fields: &[(&str, &str)], button: &str, selector: &str) {
    page.run("window.isOld = true");
    submit(page, fields, button);
    until(page, selector);
}

fn text(page: &mut Page, selector: &str) -> String {
    let text = page.run(&format!("document.querySelector({selector:?}).innerText"));
    text.as_str().unwrap().to_owned()
}

/// Loads a page of the shop again until it has a text.
fn shows(page: &mut Page, url: &str, wanted: &str) {
    open(page, url, "main");
    let has_text = format!("document.body?.innerText.includes({wanted:?})");
    let reload = "(window.again ??= setTimeout(() => location.reload(), 300), false)";
    page.wait(
        wanted,
        &format!("document.readyState == 'complete' && ({has_text} || {reload})"),
    );
}

/// Checks the page on a phone, too.
fn look(page: &mut Page) {
    let phone = json!({"width": 360, "height": 740, "deviceScaleFactor": 1, "mobile": false});
    page.send("Emulation.setDeviceMetricsOverride", phone);
    let is_wider = page.run("document.documentElement.scrollWidth > 360 && location.href");
    assert_eq!(is_wider, false);
    page.send("Emulation.clearDeviceMetricsOverride", json!({}));
    check(page);
}

/// Another test on the same shop may have made the first owner.
fn new_owner_link(running: &Running, dashboard: &str) -> String {
    let link = |again: &[&str]| {
        let mut invite = program("accounts");
        invite
            .args(["create-owner", "--admin-url", dashboard])
            .args(again);
        invite.env("DATABASE_URL", &running.topology().databases["accounts"]);
        String::from_utf8(invite.output().unwrap().stdout).unwrap()
    };
    let first = Some(link(&[])).filter(|link| !link.is_empty());
    first
        .unwrap_or_else(|| link(&["--again"]))
        .trim()
        .to_owned()
}

fn accept(link: &str) -> Page {
    let mut page = Page::open();
    open(&mut page, link, "[data-secret]");
    send(&mut page, &[], "[data-secret]", "nav.side");
    page
}

/// Returns the browser of a seller that has a product on sale.
fn admit(owner: &mut Page, dashboard: &str, id: &str, name: &str) -> Page {
    let email = format!("{id}@example.org");
    open(owner, &format!("{dashboard}/sellers"), "#id");
    let company = [
        ("#name", name),
        ("#id", id),
        ("#email", &email),
        ("#country", "DE"),
    ];
    send(
        owner,
        &company,
        "form[action='/do/sellers'] .primary",
        "#person",
    );
    look(owner);
    send(
        owner,
        &[("#person", "Ada")],
        "form[action='/do/staff'] button",
        "#secret",
    );
    let mut seller = accept(&text(owner, "#secret"));
    look(&mut seller);

    send(&mut seller, &[], "main .notice.warn a", "#details");
    submit(
        &mut seller,
        &[],
        "[name^='details/promises'][type=checkbox]",
    );
    let details = [
        ("#address", "Mill Lane 1\n10115 Berlin"),
        ("#phone", "030 123456"),
        ("#register", "HRB 1"),
    ];
    send(&mut seller, &details, ".save .primary", "#done");
    look(&mut seller);
    open(&mut seller, &format!("{dashboard}/products/new"), "#sku");
    let title = format!("Cup of {name}");
    let product = [
        ("#title", title.as_str()),
        ("#sku", "CUP-1"),
        ("#price", "12"),
        ("#currency", "USD"),
        ("#units", "5"),
        ("#manufacturer", "Kiln, Berlin"),
        ("#warnings", "It can break"),
    ];
    send(&mut seller, &product, "main form .primary", "#drop");
    assert_eq!(text(&mut seller, "td .mono"), "CUP-1");
    submit(&mut seller, &[], "[name=state][value=published]");
    send(&mut seller, &[], ".save .primary", ".head .badge.good");
    look(&mut seller);

    open(
        owner,
        &format!("{dashboard}/"),
        "main .notice a[href^='/sellers/']",
    );
    send(
        owner,
        &[],
        "main .notice a[href^='/sellers/']",
        "#check-title",
    );
    send(
        owner,
        &[],
        "form[action$=identity-check] button",
        ".head .badge.good",
    );
    seller
}

/// Buys one unit of each product, and returns the path of the order.
fn buy(shopper: &mut Page, shop: &str, handles: &[&str]) -> String {
    for (nth, handle) in handles.iter().enumerate() {
        shows(shopper, &format!("{shop}/products/{handle}"), " left");
        submit(shopper, &[], ".buy button");
        shopper.wait(
            "the cart",
            &format!("document.cookie.includes('items={}')", nth + 1),
        );
    }
    open(shopper, &format!("{shop}/checkout"), "#sum .button");
    let typed = [
        ("[name=contact]", "bob@example.com"),
        ("[name=name]", "Bob Moreno"),
        ("[name=line1]", "1 Main St"),
        ("[name=city]", "Berlin"),
        ("[name=postal_code]", "10115"),
        ("[name=country]", "DE"),
    ];
    submit(shopper, &typed, "[name=contact]");
    shopper.run("document.querySelector('[name=country]').dispatchEvent(new Event('change', {bubbles: true}))");
    let address = "document.querySelector('#address').innerText";
    shopper.wait(
        "the form of German addresses",
        &format!("{address}.indexOf('Postal') < {address}.indexOf('City')"),
    );
    // The first press can only show the total for this address.
    for _ in 0..2 {
        if shopper.run("!!document.querySelector('#sum')") == true {
            send(shopper, &[], "#sum .button", "main");
        }
    }
    let path = shopper.run("location.pathname");
    assert!(
        path.to_string().contains("/orders/"),
        "{}",
        text(shopper, "main")
    );
    path.as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_invited_sellers_sell_in_one_cart_and_ship_their_own_parcels() {
    let running = Running::shared().await;
    running.sell(&lamps("market")).await;
    let [dashboard, shop] = [ProcessKind::Admin, ProcessKind::Edge]
        .map(|kind| running.topology().http_of(kind)[0].replace("127.0.0.1", "http://localhost"));
    let mut owner = accept(&new_owner_link(&running, &dashboard));
    let tag = &Uuid::new_v4().simple().to_string()[..6];
    let [mill, pottery] = ["mill", "pottery"].map(|name| format!("{name}-{tag}"));
    let mut miller = admit(&mut owner, &dashboard, &mill, "Mill");
    let mut potter = admit(&mut owner, &dashboard, &pottery, "Pottery");

    let mut shopper = Page::open();
    let cups = [
        format!("cup-of-mill-{mill}"),
        format!("cup-of-pottery-{pottery}"),
    ];
    for (path, wanted) in [
        (
            format!("/products/{}", cups[0]),
            "Your contract is with Mill",
        ),
        (format!("/de/sellers/{pottery}"), "Cup of Pottery"),
        (format!("/products?seller={mill}"), "Cup of Mill"),
        ("/ranking".to_owned(), "Who sells here"),
    ] {
        shows(&mut shopper, &format!("{shop}{path}"), wanted);
        look(&mut shopper);
    }
    let order = buy(&mut shopper, &shop, &[&cups[0], &cups[1], "calm-market"]);

    for (seller, own, other) in [
        (&mut miller, "Mill", "Pottery"),
        (&mut potter, "Pottery", "Mill"),
    ] {
        open(seller, &format!("{dashboard}{order}"), "#tracking");
        let seen = text(seller, "main");
        assert!(seen.contains(&format!("Cup of {own}")), "{seen}");
        for hidden in [other, "Calm Lamp", "bob@example.com"] {
            assert!(!seen.contains(hidden), "{seen}");
        }
        send(
            seller,
            &[("#tracking", &format!("JD{own}"))],
            "form[action$='/ship'] .primary",
            "main",
        );
    }
    for number in ["JDMill", "JDPottery"] {
        shows(&mut shopper, &format!("{shop}{order}"), number);
    }

    let page = format!("{dashboard}/sellers/{mill}");
    open(&mut owner, &page, "#reason");
    submit(
        &mut owner,
        &[("#reason", "The cups leak")],
        "[value=blocked]",
    );
    send(&mut owner, &[], "form[action$=decisions] button", "#done");
    shows(
        &mut shopper,
        &format!("{shop}/sellers/{mill}"),
        "does not sell here",
    );
    shows(&mut miller, &format!("{dashboard}/"), "The cups leak");
    let mail = message(&running, &format!("{mill}@example.org"), "blocked").await;
    assert!(mail["text"].to_string().contains("The cups leak"), "{mail}");

    send(
        &mut owner,
        &[],
        "button[name=seller]",
        "form[action='/as'].notice",
    );
    open(&mut owner, &format!("{dashboard}/products"), "#list");
    assert!(!text(&mut owner, "#list").contains("Pottery"));
    send(
        &mut owner,
        &[],
        "form[action='/as'] button",
        "a[href='/operations']",
    );
}
