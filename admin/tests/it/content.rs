//! Staff write pages, and arrange menus and collections.

use serde_json::{Value, json};

use crate::{example::UUID_PREFIX, shop::Shop};

fn business(country: &str) -> Value {
    json!({"name": "Oak & <Ash>", "address": "1 Main St\nAustin", "email": "hi@shop.example", "country": country, "zone": "UTC"})
}

#[tokio::test]
async fn legal_pages_follow_the_country_and_begin_with_its_business() {
    let profile = json!({"name": "Lamps", "languages": ["en", "de"]});
    let shop = Shop::start(&[
        ("GET shop", 200, profile),
        ("GET business", 200, business("US")),
    ])
    .await;
    let missing = "Still missing: Terms, Privacy policy, Return policy, Shipping policy.";
    shop.open("/").await.has(missing);
    for path in ["", "/terms", "/privacy", "/returns", "/shipping"] {
        let page = shop.open(&format!("/content/pages{path}")).await;
        assert!(!page.text.contains("ithdraw"), "{page}");
    }
    let returns = shop.open("/content/pages/returns").await;
    returns.has("within [NUMBER] days");
    returns.has("1 Main St, Austin");
    assert!(!returns.text.contains("<Ash"), "{returns}");
    let foreign = shop.open("/content/pages/withdrawal").await;
    assert!(!foreign.text.contains("14 days"), "{foreign}");

    shop.services().set("GET business", 200, business("AT"));
    let list = shop.open("/content/pages").await;
    list.has("/content/pages/imprint");
    let notice = shop.open("/content/pages/withdrawal").await;
    for part in [
        "You have the right to withdraw from this contract within 14 days",
        "Sie haben das Recht, binnen vierzehn Tagen",
        "hi@shop.example, [PHONE NUMBER]",
    ] {
        notice.has(part);
    }
}

#[tokio::test]
async fn a_page_keeps_its_paragraphs_and_its_html_and_can_be_deleted() {
    let html = "<h3>Sizes</h3>\n\n<table><tbody><tr><td>S &amp; *M*</td></tr></tbody></table>";
    let sizes = json!({"title": {"en": "Sizes"}, "text": {"en": html}});
    let profile = json!({"name": "Lamps", "languages": ["en"], "pages": {"sizes": sizes}});
    let shop = Shop::start(&[
        ("GET shop", 200, profile),
        ("POST shop/pages", 201, json!({"id": "care"})),
    ])
    .await;
    let typed = [
        ("title/en", "Care"),
        ("text/en:rich", "Wash cold.\r\n\r\n- Wool\r\n- Silk"),
    ];
    let created = shop
        .submit("/content/new-page", "/do/shop/pages", &typed)
        .await;
    assert_eq!(created.location(), "/content/pages/care?done=created");
    let text = "<p>Wash cold.</p>\n<ul><li>Wool</li>\n<li>Silk</li>\n</ul>";
    let care = json!({"title": {"en": "Care"}, "text": {"en": text}});
    assert_eq!(shop.got("POST shop/pages"), Some(care));

    let page = shop.open("/content/pages/sizes").await;
    shop.submit_on(&page, "/do/shop", &[]).await;
    let unchanged = json!({"pages": {"sizes": sizes}});
    assert_eq!(shop.got("PATCH shop"), Some(unchanged));
    shop.submit_on(&page, "/do/shop?delete", &[]).await;
    let deleted = json!({"pages": {"sizes": null}});
    assert_eq!(shop.got("PATCH shop"), Some(deleted));
}

#[tokio::test]
async fn staff_add_move_and_remove_the_links_of_menus() {
    let link = |title: &str, link: &str| json!({"title": {"en": title}, "link": link});
    let blog = json!({"title": {"en": "Blog", "fr": "Journal"}, "link": "https://blog.example"});
    let help = json!({"title": {"en": "Help"}, "links": [link("Old", "/pages/old"), link("Rates", "/delivery")]});
    let menus = json!({"header": [blog, help], "footer": [link("Home", "/")]});
    let sale = json!({"id": "sale", "version": 1, "title": {"en": "Summer sale"}});
    let shop = Shop::start(&[
        ("GET shop", 200, json!({"languages": ["en"]})),
        ("GET shop/menus", 200, menus),
        ("GET collections", 200, json!({"items": [sale]})),
    ])
    .await;
    let page = shop.open("/content/menus").await;
    page.has("<option value=\"/collections/sale\">Summer sale</option>");
    let typed = [
        ("_header1", "#1"),
        ("header/$header1/links/$header1x0/remove:text!", ""),
        ("header/$header2/link", "/collections/sale"),
        ("header/$header2/title/en", "Sale"),
        ("footer/$footer0/remove:text!", ""),
    ];
    shop.submit_on(&page, "/do/shop/menus", &typed).await;
    let help = json!({"title": {"en": "Help"}, "links": [link("Rates", "/delivery")]});
    let header = json!([help, blog, link("Sale", "/collections/sale")]);
    let expected = json!({"header": header, "footer": []});
    assert_eq!(shop.got("PUT shop/menus"), Some(expected));

    let typed = [("newsletter_in_footer:flag", "true")];
    shop.submit_on(&page, "/do/shop", &typed).await;
    let expected = json!({"newsletter_in_footer": true});
    assert_eq!(shop.got("PATCH shop"), Some(expected));
}

#[tokio::test]
async fn the_buttons_of_a_collection_pin_and_remove_its_products() {
    let product = |nth: u8| json!({"id": format!("{UUID_PREFIX}{nth}"), "title": "Lamp"});
    let sale = json!({"id": "sale", "version": 3, "tag": "sale, summer"});
    let members = json!({"pinned": [product(1), product(2)], "items": [product(3)]});
    let shop = Shop::start(&[
        ("GET collections/sale", 200, sale),
        ("GET collections/sale/products", 200, members),
    ])
    .await;
    let page = shop.open("/collections/sale").await;
    let press = async |target: &str, name: &str, value: &str| {
        page.has(&format!("name=\"{name}\" value=\"{value}\">"));
        shop.submit_on(&page, target, &[(name, value)]).await;
    };
    for (name, value, expected) in [
        ("pinned/#9999", "3", json!(["1", "2", "3"])),
        ("pinned/#5", "2", json!(["2", "1", "2"])),
        ("pinned/#10:text!", "", json!(["2"])),
    ] {
        press("/do/collections/sale?pins", name, value).await;
        let got = shop.got("PATCH collections/sale");
        assert_eq!(got, Some(json!({"pinned": expected})), "{name}");
    }
    press("/do/products/batch?untag", "items/#0/id", "3").await;
    let expected =
        json!({"action": "untag", "items": [{"id": "3"}], "values": {"tags": ["sale, summer"]}});
    assert_eq!(shop.got("POST products/batch"), Some(expected));
}
