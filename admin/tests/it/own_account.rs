//! The owner's own details, and where the business's address appears.

use serde_json::json;

use crate::shop::Shop;

#[tokio::test]
async fn the_first_owner_enters_an_address_and_adds_a_spare_passkey() {
    let first = json!({"name": "Owner", "passkeys": []});
    let answers = [
        ("GET me", 200, first),
        ("POST me/invitation", 200, json!({"invitation": "abc"})),
    ];
    let shop = Shop::start(&answers).await;
    shop.open("/sign-in").await.has("storefront invite-owner");
    shop.open("/").await.has("id=\"no-email\"");
    let typed = [("name", "Ada"), ("email", "ada@example.org")];
    let saved = shop.submit("/account", "/do/me/details", &typed).await;
    assert_eq!(saved.location(), "/account?done=saved");
    let details = json!({"name": "Ada", "email": "ada@example.org"});
    assert_eq!(shop.got("POST me/details"), Some(details.clone()));
    shop.services().set("GET me", 200, details);
    assert!(!shop.open("/").await.text.contains("id=\"no-email\""));
    let link = shop.submit("/account", "/do/me/invitation", &[]).await;
    link.has("/invitation?secret=abc");
}

#[tokio::test]
async fn the_address_of_the_business_gets_notices_and_is_on_packing_slips() {
    let business = json!({"name": "Mugs <LLC>", "address": "1 Congress Ave", "email": "hello@mugs.example", "phone": "512 555 0142"});
    let chosen = json!({"new_order": true, "cancellation": false, "return_request": true});
    let answers = [
        ("GET business", 200, business),
        ("GET merchant-notifications", 200, chosen.clone()),
        ("GET orders/1", 200, json!({"order": {"id": "1"}})),
    ];
    let shop = Shop::start(&answers).await;
    let page = shop.open("/settings/messages").await;
    page.has("They go to hello@mugs.example");
    let target = "/do/merchant-notifications";
    shop.submit_on(&page, target, &[]).await.expect(303);
    assert_eq!(shop.got("PUT merchant-notifications"), Some(chosen));
    let slip = shop.open("/orders/packing-slips?items=1").await;
    slip.has("Mugs &lt;LLC&gt;\n1 Congress Ave\nhello@mugs.example · 512 555 0142");
}
