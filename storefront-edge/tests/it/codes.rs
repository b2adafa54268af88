//! The field for discount codes and gift cards, in the checkout and in the cart at the side.

use serde_json::json;

use crate::buying::{CART, Guest, order};

const FORM: &str = "contact=ann%40b.example&name=Ann&line1=Street+1&city=Oslo&postal_code=1&country=NO&billing_company=Ann+AS";

fn will_refuse(guest: &Guest) {
    let reason = json!({"reason": {"kind": "first_order_only"}});
    guest.will_say(409, "coupon-refused", &reason);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_code_stays_in_the_checkout_with_all_that_was_typed() {
    let guest = Guest::start(&[]).await;
    will_refuse(&guest);
    let form = format!("{FORM}&code=+FIRST");
    let refused = guest.encoded_form("/checkout/update", &form).await;
    assert_eq!(refused.status, 409);
    assert_eq!(guest.last(), json!({"code": "FIRST"}));
    for part in [
        "name=\"code\" value=\"FIRST\"",
        "name=\"refused_code\" value=\"FIRST\"",
        "only for your first order",
        "value=\"Street 1\"",
        "value=\"Ann AS\"",
        "name=\"remove\" value=\"winter-code\"",
    ] {
        refused.has(part);
    }
    assert!(
        !refused.text.contains("save_address"),
        "a guest has no account"
    );
    let form = format!("{form}&refused_code=FIRST&next=sign-in");
    let left = guest.encoded_form("/checkout/update", &form).await;
    assert_eq!(left.location(), "/sign-in?next=/checkout");
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_buys_before_the_code_in_the_field_was_checked() {
    let guest = Guest::start(&[]).await;
    guest.will_answer(order());
    let form = format!("cart_id={CART}&{FORM}&code=GIFT");
    let page = guest.encoded_form("/checkout", &form).await;
    assert_eq!(guest.asked(), 1);
    assert_eq!(guest.last(), json!({"code": "GIFT"}));
    for part in ["We checked your code first", "name=\"code\" value=\"\""] {
        page.has(part);
    }
    let form = format!("{form}&refused_code=GIFT");
    let bought = guest.encoded_form("/checkout", &form).await;
    assert_eq!(bought.status, 303);
    assert_eq!(guest.last()["cart_id"], CART);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_checkout_says_why_a_code_in_the_cart_saves_nothing() {
    let guest = Guest::start(&[]).await;
    let form = FORM.replace("country=NO", "country=IS");
    let page = guest.encoded_form("/checkout/update", &form).await;
    page.has("Code &lt;SHIP&gt;: This code does not lower the price of this shipping method.");
    page.has("Code BIG: Spend $12.00 more");
    page.has("Buy now for");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cart_at_the_side_takes_a_code() {
    let guest = Guest::start(&[]).await;
    will_refuse(&guest);
    let refused = guest.encoded_form("/cart/codes", "code=FIRST&side=1").await;
    for part in ["data-side-cart", "value=\"FIRST\"", "id=\"wrong-code\""] {
        refused.has(part);
    }
    guest.will_answer(json!({}));
    let taken = guest
        .encoded_form("/cart/codes", "code=WINTER&side=1")
        .await;
    taken.has("data-side-cart");
    assert!(!taken.text.contains("wrong-code"), "{taken}");
}
