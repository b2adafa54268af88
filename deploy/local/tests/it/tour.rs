//! A shopper's way through each kind of page. It works in every language.

use deploy_api::ProcessKind;
use serde_json::json;
use test_support::{eventually, until};

use crate::{
    mailbox::message,
    running::{Running, new_tag},
    screen::{DESKTOP, Screen, TABLET},
    shop::if_success,
    sign_in::code_for,
};

/// Fields of the checkout, in the order of a German address.
const ADDRESS: [(&str, &str); 4] = [
    ("name", "نورة Moreno"),
    ("line1", "Straße des 17. Juni 135"),
    ("postal_code", "10623"),
    ("city", "Berlin"),
];

/// An export with a jacket in two colors and two sizes. Its title has a word that is too long for a
/// phone.
fn jacket(tag: &str) -> String {
    let mut export =
        "Handle,Title,Type,Vendor,Option1 Name,Option1 Value,Option2 Name,Option2 Value,\
        Variant SKU,Variant Inventory Qty,Variant Price,Variant Image\n"
            .to_owned();
    for color in ["moss", "clay"] {
        for size in ["S", "L"] {
            export += &format!(
                "{tag},Donaudampfschifffahrtskapitänsjacke {tag},Clothing > Outerwear,Halden,Color,{color},Size,{size},\
                {tag}-{color}-{size},3,42.00,/images/jacket-{color}.svg\n"
            );
        }
    }
    export
}

pub(crate) async fn take(running: &Running, screen: &mut Screen) {
    let tag = format!("tour{}", new_tag());
    let email = format!("{tag}@example.org");
    running.sell(&jacket(&tag)).await;
    let edge = running.client(ProcessKind::Edge);
    until("the stock of the jacket", async || {
        let text = edge.get(&format!("/v1/products/{tag}")).await.text;
        text.matches("\"available\":3").count() == 4
    })
    .await;
    for path in [
        "/",
        "/products?q=xyzzyplugh",
        "/cart",
        "/delivery",
        "/newsletter",
        "/withdrawal",
        "/offline",
        "/pay/incomplete",
        "/nothing",
    ] {
        screen.visit(path);
    }
    browse(running, screen, &tag).await;
    find(screen, &tag);
    choose(screen, &tag);
    buy(screen, &email);
    follow_order(running, screen, &email).await;
    use_account(running, screen, &tag, &email).await;
}

/// A collection, and the menu.
async fn browse(running: &Running, screen: &mut Screen, tag: &str) {
    let new = json!({"id": tag, "title": {"en": "Coats"}, "text": {"en": "For cold days."},
        "image": "/images/jacket-moss.svg", "category": "clothing/outerwear"});
    let catalog = running.staff(ProcessKind::Catalog);
    catalog.post("collections", new).await.expect(201);
    let path = format!("/collections/{tag}");
    let edge = running.client(ProcessKind::Edge);
    until("the collection", async || {
        edge.get(&path).await.status == 200
    })
    .await;
    screen.visit(&path);
    screen.sees(".card");
    if screen.width < TABLET {
        screen.press(".phone-menu > summary", ".phone-menu a");
    }
}

fn find(screen: &mut Screen, tag: &str) {
    screen.visit(&format!("/products?q={tag}"));
    screen.sees(".card .dots svg + svg");
    if screen.width < TABLET {
        screen.press(".sheet-open", "#filters");
    }
    // Another order keeps a filter that the shopper has only ticked.
    screen.press(".drop summary", "[name=available]");
    screen.press("[name=available]", "[name=available]:checked");
    screen.press(".drop.last summary", "[value=price_asc]");
    screen.follow("[value=price_asc]");
    screen.sees(".chips a[href*='available=true'][href*='sort=price_asc']");
    screen.follow(".card a");
}

fn choose(screen: &mut Screen, tag: &str) {
    let large = |color: &str| format!("[value='{tag}-{color}-L']");
    screen.press(&large("moss"), "[name=sku]:checked");
    let clay = format!("{}:checked", large("clay"));
    screen.press("[name=look]:not([aria-current])", &clay);
    screen.press("[data-done]", "main a[href$='/wish-list']");
    screen.write("quantity", "4");
    // The cart at the side offers the three that there are.
    screen.press(".buy .button", "dialog .amount .link[value='3']");
    screen.press("dialog .amount .link[value='3']", "dialog [value='4']");
    screen.press("dialog .stepper button", "dialog [value='1']:focus");
    screen.reads("dialog output", "2");
    screen.follow("dialog a[href$='/cart']");
    screen.write("code", "NOTHING");
    screen.follow("form[action$='/cart/codes'].join button");
    screen.sees("#wrong-code");
    screen.follow("main a[href$='/checkout']");
}

fn buy(screen: &mut Screen, email: &str) {
    screen.write("contact", email);
    // The shopper does not wait for the fields of the new country.
    screen.choose("country", "DE");
    for (name, text) in ADDRESS {
        screen.write(name, text);
    }
    screen.sees("#address:has([name=region_of][value=DE])");
    assert_eq!(screen.is_visible("#total-above"), screen.width < DESKTOP);
    let above = screen.text("document.querySelector('#total-above').textContent");
    assert!(above.contains("84"), "{above}");
    screen.reads("#sum .button", &above);
    screen.follow("header [value=cart]");
    screen.follow("main a[href$='/checkout']");
    screen.follow("#sum .button");
    for (_, text) in ADDRESS {
        screen.reads("aside address", text);
    }
    screen.reads("main", email);
}

async fn follow_order(running: &Running, screen: &mut Screen, email: &str) {
    let id = screen.text("location.pathname.split('/').pop()");
    // Cancelling asks once.
    let cancel = "form[action$='/cancel'] button";
    assert!(!screen.is_visible(cancel));
    screen.press("aside summary", cancel);
    let confirmation = message(running, email, "").await;
    let subject = confirmation["subject"].as_str().unwrap();
    // Messages exist only in English and German.
    let is_german = screen.text("document.documentElement.lang") == "de";
    assert_eq!(subject.contains("Ihre Bestellung"), is_german, "{subject}");
    let number = subject.split(' ').find(|word| word.contains('-')).unwrap();
    let staff = running.staff(ProcessKind::Orders);
    eventually("the parcel", async || {
        let parcel = json!({"carrier": "DHL", "tracking": "JD014600003"});
        if_success(staff.post(&format!("orders/{id}/ship"), parcel).new_key()).await
    })
    .await;
    screen.visit("/orders");
    screen.follow(".lines a");
    screen.reads("main", "JD014600003");
    screen.follow("aside a[href$='/withdrawal']");
    screen.visit(&format!("/orders/{id}/track"));
    screen.visit("/track");
    screen.write("number", number);
    screen.write("postal_code", ADDRESS[2].1);
    screen.follow("main form .button");
    screen.reads("main", "JD014600003");
}

async fn use_account(running: &Running, screen: &mut Screen, tag: &str, buyer: &str) {
    // The newest message to this address is the code.
    let email = format!("account-{buyer}");
    screen.visit("/sign-in");
    screen.write("contact", &email);
    screen.follow("main form .button");
    screen.write("code", &code_for(running, &email).await);
    screen.follow("main form .button");
    screen.reads("main", &email);
    screen.follow("main a[href$='/addresses']");
    screen.visit("/wish-list");
    screen.reads(".card", tag);
    screen.visit(&format!("/products/{tag}/review"));
    screen.visit(&format!("/products/{tag}/reviews"));
}
