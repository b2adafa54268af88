//! A new shop in the United States shows nothing of another country.

use std::{
    collections::{BTreeSet, VecDeque},
    fs,
    process::Command,
};

use deploy_api::ProcessKind;
use local_servers::{Packaged, ensure_packages};
use serde_json::json;
use test_support::{Client, eventually, saw, until};

use super::released_shop::initialized::Initialized;
use crate::{
    forms::{assert_has, with_session},
    mailbox::inbox,
    running::{Running, lamps},
    shop::Api,
    staff::{Dashboard, api_key},
};

const EMAIL: &str = "ada@example.org";

/// More than the pages of one product and one order.
const MAX_PAGES: usize = 200;

const PDF_TO_TEXT: Packaged = Packaged {
    program: "/usr/bin/pdftotext",
    name: "Poppler",
    package: "poppler-utils",
};

/// Each foreign word of a text, with its surroundings.
fn foreign_words(place: &str, text: &str) -> Vec<String> {
    // Staff can choose any time zone.
    let text = text.replace("<option>Europe&#x2f;Berlin", "");
    let text = text.replace("<option>Europe/Berlin", "");
    let is_foreign = |word: &&str| {
        ["VAT", "DHL", "Berlin"].contains(word)
            || word.contains('€')
            || word.to_lowercase().starts_with("withdraw")
    };
    let words: Vec<&str> = text
        .split(|c: char| !c.is_alphanumeric() && c != '€')
        .collect();
    let found = words
        .iter()
        .enumerate()
        .filter(|(_, word)| is_foreign(word));
    let around = |at: usize| words[at.saturating_sub(6)..words.len().min(at + 6)].join(" ");
    found
        .map(|(at, _)| format!("{place}: {}", around(at)))
        .collect()
}

/// Follows the links from these paths, without their queries. Returns the foreign words, and the paths
/// of the pages.
async fn crawl(client: &Client, start: &[&str]) -> (Vec<String>, BTreeSet<String>) {
    let mut open: VecDeque<String> = start.iter().map(|path| (*path).to_owned()).collect();
    let mut known: BTreeSet<String> = open.iter().cloned().collect();
    let mut pages = BTreeSet::new();
    let mut found = Vec::new();
    while let Some(path) = open.pop_front() {
        assert!(known.len() < MAX_PAGES, "{known:?}");
        let reply = client.get(&path).await;
        if reply.status == 500 {
            found.push(format!("{path}: {reply}"));
        }
        if reply.status != 200 || !reply.text.contains("<html") {
            continue;
        }
        found.extend(foreign_words(&path, &reply.text));
        for link in reply.text.replace("&#x2f;", "/").split(" href=\"").skip(1) {
            let link = link.split(['"', '?', '#']).next().unwrap();
            if link.starts_with('/') && !link.contains('.') && known.insert(link.to_owned()) {
                open.push_back(link.to_owned());
            }
        }
        pages.insert(path);
    }
    (found, pages)
}

async fn answer_the_checklist(running: &Running, dashboard: &Dashboard) {
    let home = dashboard.page("/").await;
    assert_has(
        &home,
        &["setup-country\" class=\"good", "setup-zone\" class=\"warn"],
    );
    let home = dashboard
        .submit_to(
            "/",
            "/business",
            &[("_method", "PATCH"), ("time_zone", "America/Chicago")],
        )
        .await;
    assert_has(&home, &["setup-zone\" class=\"good"]);
    let typed = [
        ("_method", "PATCH"),
        ("name", "Lamps LLC"),
        ("address", "1 Congress Ave, Austin, TX 78701"),
        ("email", "hello@shop.example"),
        ("phone", "(512) 555-0142"),
    ];
    let page = dashboard
        .submit_to("/settings/business", "/business", &typed)
        .await;
    assert!(!page.contains("id=\"conflicts\""), "{page}");
    let edge = running.client(ProcessKind::Edge);
    until("the language and the currency of the country", async || {
        let shop = saw(edge.get("/v1/shop").await.json());
        shop["languages"] == json!(["en"]) && shop["currencies"] == json!({"en": "USD"})
    })
    .await;
    until("pages in one language", async || {
        !saw(edge.get("/").await.text).contains("hreflang=\"de\"")
    })
    .await;
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_new_us_shop_shows_nothing_of_another_country() {
        ensure_packages(&[PDF_TO_TEXT], |text| eprintln!("{text}")).unwrap();
        let mut shop = Initialized::new();
        shop.user
            .fails("init --country Atlantis", 2, "must be a country");
        shop.user
            .succeeds("init --shop-name Lamps --domain shop.example --country us");
        shop.configure();
        let running = shop.up().await;
        let dashboard = Dashboard::open(&running).await;
        answer_the_checklist(&running, &dashboard).await;

        running.sell(&lamps("us")).await;
        let api = Api::new(&running);
        let shopper = api.guest(0, "CALM-us", 1).await;
        let browser = with_session(&shopper);
        let (mut found, pages) = crawl(
            &browser,
            &["/", "/products", "/cart", "/checkout", "/delivery"],
        )
        .await;
        assert!(pages.contains("/checkout"), "{pages:?}");

        let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Austin", "region": "TX",
            "postal_code": "78701", "country": "US"});
        let fields = json!({"contact": {"email": EMAIL}, "delivery_address": address, "payment_method": "pm_card_visa"});
        let order = shopper
            .checkout(fields)
            .new_key()
            .await
            .expect_success()
            .json();
        let order = format!("/orders/{}", order["id"].as_str().unwrap());
        running.settle().await;
        let page = dashboard.page(&order).await;
        assert_has(&page, &["value=\"USPS\""]);
        found.extend(foreign_words(&order, &page));
        let parcel = json!({"carrier": "USPS", "tracking": "9400100000000000000000"});
        let staff = running.staff(ProcessKind::Orders);
        staff
            .command(&format!("{}/ship", &order[1..]), parcel)
            .await;
        let page = browser.get(&order).await.expect(200).text;
        assert_has(&page, &["https://tools.usps.com/"]);
        found.extend(foreign_words(&order, &page));

        let mailbox = Client::new(&shop.mailbox);
        let messages = eventually("the e-mails about order and parcel", async || {
            Some(inbox(&mailbox, EMAIL).await).filter(|messages| messages.len() >= 2)
        })
        .await;
        for message in messages {
            found.extend(foreign_words("e-mail", &message.to_string()));
        }

        let cookie = format!("staff={}", api_key(&running).await);
        let admin = running
            .client(ProcessKind::Admin)
            .with_header("cookie", cookie);
        let (of_dashboard, pages) = crawl(&admin, &["/"]).await;
        found.extend(of_dashboard);
        for path in [
            "/settings/markets/default",
            "/settings/shipping/standard",
            "/accounting",
        ] {
            assert!(pages.contains(path), "{path}: {pages:?}");
        }

        let document = format!("/admin/v1{order}/documents/invoice");
        found.extend(foreign_words(&document, &dashboard.page(&document).await));
        let file = shop.user.home.path().join("receipt.pdf");
        let pdf = admin.get(&format!("{document}.pdf")).await.expect(200);
        fs::write(&file, &pdf.bytes).unwrap();
        let read = Command::new(PDF_TO_TEXT.program)
            .arg(&file)
            .arg("-")
            .output();
        let text = String::from_utf8(read.unwrap().stdout).unwrap();
        assert_has(&text, &["Lamps LLC"]);
        found.extend(foreign_words("PDF", &text));
        assert_eq!(found, [""; 0]);
    }
}
