//! Arabic pages, and a card payment beside a second tab.

use std::{fs, process::Command};

use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{tools::succeed, until};

use crate::{
    launcher::Named,
    portugal,
    running::Running,
    screen::{DESKTOP, PHONE, Screen},
    tour,
    two_tabs::{BUY, TwoTabs, sell_shirts},
};

const ARABIC: &str = "language = ar
language-name = العربية
all-goods = كل المنتجات
add-to-cart = أضف إلى السلة
cart = السلة
checkout = إتمام الشراء
filter-and-sort = تصفية وترتيب
your-order = طلبك
order-is-placed = شكرًا لك، { $name }
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn arabic_pages_run_from_right_to_left() {
    let theme = tempfile::tempdir().unwrap();
    fs::create_dir(theme.path().join("locales")).unwrap();
    fs::write(theme.path().join("locales/ar.ftl"), ARABIC).unwrap();
    let named = Named(format!("arabic-{}", std::process::id()));
    succeed(
        Command::new(env!("CARGO_BIN_EXE_deploy"))
            .args(["up", "--detach", "--topology", "one-region", "--name"])
            .arg(&named.0)
            .env("THEME", theme.path())
            // The programs were built with the tests.
            .env("CARGO", "true"),
    );
    let dir = deploy::TopologyDir::of(&named.0).unwrap();
    let running = Running::at(dir.topology_file()).await;
    let catalog = running.staff(ProcessKind::Catalog);
    let known = catalog.get("shop").await;
    let change = catalog.patch("shop", json!({"languages": ["en", "de", "ar"]}));
    change
        .header("if-match", known.header("etag"))
        .await
        .expect_success();
    let edge = running.client(ProcessKind::Edge);
    until("the shop to offer Arabic", async || {
        let page = edge.follow(edge.get("/")).await.text;
        page.contains("العربية")
    })
    .await;
    let mut screen = Screen::open(&running, PHONE, "/ar").with_axe();
    tour::take(&running, &mut screen).await;
    let is_at_right =
        "document.querySelector('.brand').getBoundingClientRect().left > innerWidth / 3";
    assert_eq!(screen.page.run(is_at_right), true);
}

fn label(shopper: &mut TwoTabs) -> String {
    let script = format!("document.querySelector({BUY:?}).innerText.trim()");
    shopper.screen.text(&script)
}

fn pay(shopper: &mut TwoTabs, card: &str) {
    let choice = format!("document.querySelector('[name=choice][value={card}]')");
    let page = &mut shopper.screen.page;
    page.wait("the payment page", &format!("!!{choice}"));
    page.run(&format!("{choice}.click(); document.forms[0].submit()"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_card_pays_for_what_the_page_showed() {
    let spec = Spec::one_region().unwrap().with_payments(Payments::Sandbox);
    let running = Running::start(spec).await;
    portugal::offer(&running).await;
    let tag = sell_shirts(&running).await;
    // The provider leads back to this name.
    let screen = Screen::open(&running, DESKTOP, "").on_localhost();
    let edge = &running.edges()[0];
    let mut shopper = TwoTabs::start(screen.without_scripts(), edge, &tag).await;
    shopper.screen.click(BUY);
    pay(&mut shopper, "pm_card_chargeDeclined");
    shopper.screen.sees("[role=alert]");
    shopper.swap_for_blue().await;
    shopper.screen.click("body > a");
    shopper.screen.sees(BUY);
    assert_eq!(shopper.colors(), "Blue");

    // The page has the quote of an invoice, and the shopper pays by card.
    assert_eq!(label(&mut shopper), "Continue to payment");
    shopper.pick("invoice");
    assert_eq!(label(&mut shopper), "Buy now");
    shopper.screen.follow("#codes .button");
    shopper.pick("online");
    let form = shopper.form();
    shopper.screen.click(BUY);
    shopper.screen.sees("[name=choice]");
    shopper.change_cart("add", "Red", 1).await;
    pay(&mut shopper, "pm_card_visa");
    shopper.screen.reads("h1", "Thank you");
    assert_eq!(shopper.colors(), "Blue");
    let order = shopper.screen.text("location.pathname");
    assert_eq!(shopper.resend(&form).await, order);
    assert_eq!(shopper.orders(&running).await, 1);
}
