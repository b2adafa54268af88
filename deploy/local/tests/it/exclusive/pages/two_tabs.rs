//! The order has what the checkout page showed, whatever another tab has done meanwhile.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::until;

use crate::{
    portugal,
    running::Running,
    screen::{DESKTOP, PHONE, Screen},
    shop::BETWEEN_GUESSES,
    sign_in::{code_for, without_leak},
    two_tabs::{BUY, TwoTabs, sell_shirts},
};

const CART_CHANGED: &str = "Your cart has changed";

struct Shop {
    running: Running,
    tag: String,
}

impl Shop {
    async fn open() -> Self {
        let running = Running::exclusive().await;
        portugal::offer(&running).await;
        let tag = sell_shirts(&running).await;
        Self { running, tag }
    }

    async fn shopper(&self, screen: Screen) -> TwoTabs {
        TwoTabs::start(screen, &self.running.edges()[0], &self.tag).await
    }

    async fn with_scripts(&self, width: u32) -> TwoTabs {
        self.shopper(Screen::open(&self.running, width, "")).await
    }

    async fn without_scripts(&self, width: u32) -> TwoTabs {
        let screen = Screen::open(&self.running, width, "").without_scripts();
        self.shopper(screen).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_or_failed_update_buys_nothing_else() {
    let shop = Shop::open().await;
    let mut shopper = shop.with_scripts(DESKTOP).await;
    // The first response arrives after the second one, and later requests fail.
    shopper.screen.page.run(
        "{ const send = fetch; let nth = 0;
           window.fetch = async (...request) => {
             if (++nth > 2) throw new TypeError('no connection');
             const isFirst = nth == 1, text = await (await send(...request)).text();
             if (isFirst) await new Promise((resolve) => { window.deliver = resolve });
             return {text: async () => text} } }",
    );
    shopper.pick("lisbon");
    shopper.screen.page.wait("the response", "!!window.deliver");
    shopper.pick("invoice");
    shopper.screen.sees("[name=way_to_pay][value=at_pick_up]");
    let form = shopper.form();
    let deliver = "deliver(); new Promise((resolve) => setTimeout(resolve))";
    shopper.screen.page.run(deliver);
    assert_eq!(shopper.form(), form);

    shopper.swap_for_blue().await;
    shopper.pick("at_pick_up");
    assert_eq!(shopper.colors(), "Red");
    shopper.is_asked_again(CART_CHANGED);
    assert_eq!(shopper.colors(), "Blue");
    shopper.screen.sees("[value=lisbon]:checked");
    shopper.buy();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_scripts_another_cart_needs_another_click() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(PHONE).await;
    shopper.swap_for_blue().await;
    shopper.pick("invoice");
    shopper.is_asked_again(CART_CHANGED);
    assert_eq!(shopper.colors(), "Blue");

    shopper.change_cart("update", "Blue", 2).await;
    shopper.is_asked_again(CART_CHANGED);
    shopper.screen.reads(BUY, "$40.00");

    shopper.pick("lisbon");
    shopper.is_asked_again("The price has changed");
    // This page came with a refusal, and still needs only one click for the same total.
    shopper.change_cart("update", "Blue", 3).await;
    shopper.is_asked_again(CART_CHANGED);
    shopper.pick("at_pick_up");
    shopper.buy();
    shopper.screen.reads("main", "Cash or card");
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_resent_form_leads_to_its_order() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(DESKTOP).await;
    shopper.pick("invoice");
    let form = shopper.form();
    let order = shopper.buy();
    shopper.screen.reads("main", "Within 14 days");
    // The field `seen` may have only the amounts.
    let bare = form
        .split('&')
        .map(|field| field.split("%7E").next().unwrap());
    let bare = Vec::from_iter(bare).join("&");
    assert_eq!(shopper.resend(&form).await, order);
    // That form names only the quote of the page's first payment method.
    assert!(shopper.resend(&bare).await.starts_with(&order));
    shopper.change_cart("add", "Red", 1).await;
    assert_eq!(shopper.resend(&form).await, order);
    assert!(shopper.resend(&bare).await.starts_with(&order));
    let too_late = format!("{order}?too-late");
    for (field, changed) in [
        ("line1=Rua+Augusta+1", "line1=Rua+Augusta+2"),
        ("way_to_pay=invoice", "way_to_pay=cash_on_delivery"),
        ("shipping_method=standard", "shipping_method=lisbon"),
        ("contact=ada%40example.org", "contact="),
        ("contact=ada%40example.org", "contact=ada"),
        ("&code=", "&code=UNKNOWN"),
    ] {
        assert!(form.contains(field), "{form}");
        let form = form.replace(field, changed);
        assert_eq!(shopper.resend(&form).await, too_late, "{changed}");
    }
    let page = shopper.other_tab.get(&too_late).await.expect(200);
    page.has("any change came too late");
    page.has("Rua Augusta 1");
    assert_eq!(shopper.other_tab.cookies()["items"], "1");
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sign_in_and_the_back_button_change_no_order() {
    let shop = Shop::open().await;
    let mut shopper = shop.without_scripts(DESKTOP).await;
    let contact = format!("contact={}@example.org", shop.tag);
    shopper.other_tab.encoded_form("/sign-in", &contact).await;
    let code = code_for(&shop.running, &contact["contact=".len()..]).await;
    let proof = format!("{contact}&code={code}");
    without_leak(shopper.other_tab.encoded_form("/sign-in/code", &proof))
        .await
        .expect(303);
    shopper.screen.share_cookies(&shopper.other_tab.cookies());
    shopper.pick("invoice");
    let form = shopper.form();
    let order = shopper.buy();

    shopper.change_cart("add", "Blue", 1).await;
    shopper.screen.page.run("history.back()");
    shopper.screen.page.wait_for_path("/checkout");
    // The browser loads the page again, or restores it together with its form.
    let is_restored = shopper.form() == form;
    assert_eq!(shopper.colors(), if is_restored { "Red" } else { "Blue" });
    assert_eq!(shopper.resend(&form).await, order);
    assert_eq!(shopper.orders(&shop.running).await, 1);
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_script_shows_a_new_price_only_with_its_lines() {
        let shop = Shop::open().await;
        for width in [DESKTOP, PHONE] {
            let mut shopper = shop.with_scripts(width).await;
            shopper.screen.page.run("window.isSamePage = true");
            shopper.pick("cash_on_delivery");
            shopper.screen.reads(BUY, "$22.46");
            assert_eq!(shopper.screen.page.run("window.isSamePage"), true);

            shopper.swap_for_blue().await;
            shopper.screen.click("[value=invoice]");
            shopper.screen.reads(BUY, "$20.00");
            assert_eq!(shopper.colors(), "Blue");
            shopper.screen.reads(".note[role=alert]", CART_CHANGED);
            shopper.screen.sees("[value=invoice]:checked");
            shopper.buy();
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_script_shows_the_code_of_another_tab() {
        let shop = Shop::open().await;
        let code = shop.tag.to_uppercase();
        let discount = json!({"id": code, "code": code, "effect": {"kind": "order", "off": {"ppm": 100_000}}, "currency": "USD"});
        shop.running
            .staff(ProcessKind::Orders)
            .post("discounts", &discount)
            .await
            .expect(201);
        let mut shopper = shop.with_scripts(DESKTOP).await;
        let form = format!("code={code}");
        until("the code in the cart", async || {
            tokio::time::sleep(BETWEEN_GUESSES).await;
            shopper
                .other_tab
                .encoded_form("/cart/codes", &form)
                .await
                .status
                == 303
        })
        .await;
        shopper.screen.click("[value=invoice]");
        shopper.screen.reads(BUY, "$18.00");
        let codes = shopper
            .screen
            .text("document.querySelector('#codes').innerText");
        assert!(codes.contains(&code), "{codes}");
        shopper.buy();
    }
}
