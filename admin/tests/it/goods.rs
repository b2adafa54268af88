use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::shop::Shop;

fn stock(sku: &str, on_hand: u32) -> Value {
    let level = json!({"location": "eu-1", "shelf": on_hand, "on_hand": on_hand, "reserved": 0, "available": on_hand});
    json!({"sku": sku, "locations": [level]})
}

fn listed(sku: &str, title: &str) -> Value {
    json!({
        "sku": sku, "variant": "", "product_id": "7", "title": title, "state": "draft", "supply": "counted",
        "price": {"amount": 1_990, "currency": "EUR"},
    })
}

#[tokio::test]
async fn stock_is_found_by_words_changed_in_the_list_and_undone() {
    let levels = json!({"items": [stock("LAMP", 5), stock("MUG", 2)], "locations": ["eu-1"]});
    let names = json!({"items": [listed("LAMP", "Desk lamp")]});
    let shop = Shop::start(&[
        ("GET stock", 200, levels),
        ("GET products/variants", 200, names),
    ])
    .await;
    let form = "/do/stock/counts";
    let page = shop.open("/stock?q=desk").await;
    page.has("Desk lamp");
    assert!(!page.text.contains("_units/MUG"), "{page}");
    let typed = [("_units/LAMP/eu-1/5", "7")];
    let counted = shop.submit_on(&page, form, &typed).await;
    assert_eq!(counted.status, 303, "{counted}");
    let got = shop.got("POST stock/counts").unwrap();
    assert_eq!(got["location"], "eu-1");
    assert_eq!(got["shelf"], json!({"LAMP": 7}));
    assert_eq!(got["expected"], json!({"LAMP": 5}));

    let page = shop.open(counted.location()).await;
    let undone = shop.submit_on(&page, form, &[]).await;
    assert!(
        !undone.location().contains("undo="),
        "{}",
        undone.location()
    );
    let got = shop.got("POST stock/counts").unwrap();
    assert_eq!(got["shelf"], json!({"LAMP": 5}));
    assert_eq!(got["expected"], json!({"LAMP": 7}));
    assert_eq!(got["reason"], "Undo");

    let page = shop.open("/stock").await;
    for part in ["Desk lamp", "_units/MUG/eu-1/2"] {
        page.has(part);
    }
    let wrong = shop
        .submit_on(&page, form, &[("_units/MUG/eu-1/2", "many")])
        .await;
    assert_eq!(wrong.status, 400);
    wrong.has("Quantity of MUG");
}

#[tokio::test]
async fn low_stock_is_highlighted_unless_backorders_are_allowed() {
    let mut spread = stock("SPREAD", 6);
    let oversold = json!({"location": "us-1", "on_hand": 0, "reserved": 2, "available": 0});
    spread["locations"].as_array_mut().unwrap().push(oversold);
    let mut backordered = stock("BACKORDERED", 1);
    backordered["in_advance"] = json!({"units": 9, "available": 9});
    let levels = json!({"items": [stock("ENOUGH", 5), spread, backordered]});
    let names = json!({"items": [listed("NEW", "Without stock")]});
    let shop = Shop::start(&[
        ("GET stock", 200, levels),
        ("GET products/variants", 200, names),
    ])
    .await;
    for (path, part) in [
        ("/stock", "<b>5</b>"),
        ("/stock", "<b class=\"warn\">4</b>"),
        ("/stock", "<b>1</b>"),
        ("/stock?q=without", "<b class=\"warn\">0</b>"),
    ] {
        let html = shop.open(path).await;
        html.has(part);
    }
}

#[tokio::test]
async fn stock_that_cannot_be_read_does_not_look_sold_out() {
    let names = json!({"items": [listed("LAMP", "Desk lamp")]});
    let shop = Shop::start(&[
        ("GET stock", 503, json!({})),
        ("GET products/variants", 200, names),
    ])
    .await;
    for path in ["/stock?q=desk", "/products/table"] {
        let page = shop.open(path).await;
        page.has("Desk lamp");
        page.has("The stock is not available now.");
        assert!(!page.text.contains(">0</b>"), "{page}");
    }
}

#[tokio::test]
async fn only_a_backorder_limit_of_the_merchant_is_shown_as_a_number() {
    for (units, is_shown) in [(987, true), (catalog_api::UNLIMITED_BACKORDERS, false)] {
        let mut lamp = stock("LAMP", 4);
        lamp["in_advance"] = json!({"units": units, "available": units});
        let shop = Shop::start(&[("GET stock/LAMP", 200, lamp)]).await;
        let html = shop.open("/stock/LAMP").await;
        html.has("<b class=\"warn\">4</b>");
        assert_eq!(
            !html.text.contains("Backorders are unlimited"),
            is_shown,
            "{html}"
        );
    }
}

#[tokio::test]
async fn each_variant_has_its_number_and_a_refused_one_is_not_lost() {
    let skus: Vec<String> = (0..250).map(|nth| format!("SHIRT-{nth}")).collect();
    let variants: BTreeMap<&String, Value> = skus
        .iter()
        .map(|sku| (sku, json!({"options": [sku]})))
        .collect();
    let product = json!({"id": "7", "version": 3, "state": "draft", "handle": "shirt", "title": "Shirt",
        "options": ["Size"], "images": [], "variants": variants});
    let levels: Vec<Value> = skus.iter().map(|sku| stock(sku, 5)).collect();
    let refused = json!({"status": 422, "title": "Refused", "detail": "the inventory refused 1 of 1 counts",
        "invalid_params": [{"name": "shelf.SHIRT-249", "reason": "units were sold"}]});
    let shop = Shop::start(&[
        ("GET products/7", 200, product),
        ("GET stock", 200, json!({"items": levels})),
        ("POST stock/counts", 422, refused),
    ])
    .await;
    let page = shop.open("/products/7").await;
    for sku in &skus {
        let name = format!("_units/{sku}/eu-1/5");
        page.has(&name);
    }
    let typed = [("_units/SHIRT-249/eu-1/5", "4")];
    let answer = shop.submit_on(&page, "/do/products/7", &typed).await;
    assert_eq!(answer.status, 422);
    assert!(shop.got("PATCH products/7").is_some());
    for part in ["Quantity of SHIRT-249", "units were sold", "value=\"4\""] {
        answer.has(part);
    }
}

#[tokio::test]
async fn a_dress_gets_all_variants_with_their_stock_at_once() {
    let shop = Shop::start(&[]).await;
    let typed = [
        ("title", "Dress"),
        ("description:rich", "Light linen.\n\n## Care\n- Wash cold"),
        ("_sku", "DRESS"),
        ("variants/$sku/price:price.$currency", "49"),
        ("_options", "Size: S, M, L\nColour: Blue, Sand"),
        ("_units/$sku/$place/", "3"),
    ];
    let saved = shop.submit("/products/new", "/do/products", &typed).await;
    assert_eq!(saved.location(), "/products/7?done=created", "{saved}");
    let got = shop.got("POST products").unwrap();
    assert_eq!(got["options"], json!(["Size", "Colour"]));
    let variants = got["variants"].as_object().unwrap();
    assert_eq!(variants.len(), 6);
    let sand = &variants["DRESS-M-SAND"];
    assert_eq!(sand["options"], json!(["M", "Sand"]));
    assert_eq!(sand["price"]["amount"], 4_900);
    let text = got["description"].as_str().unwrap();
    assert!(text.contains("<h2>Care</h2>"), "{text}");
    let counts = shop.got("POST stock/counts").unwrap();
    assert_eq!(counts["location"], "main");
    assert_eq!(counts["shelf"]["DRESS-L-BLUE"], 3);
    assert_eq!(counts["shelf"].as_object().unwrap().len(), 6);
}

#[tokio::test]
async fn a_product_gets_more_variants_and_keeps_those_it_has() {
    let product = json!({"id": "7", "version": 3, "state": "published", "handle": "dress", "title": "Dress",
        "options": [], "images": [],
        "variants": {"OLD": {"options": [], "price": {"amount": 4_900, "currency": "EUR"}}}});
    let shop = Shop::start(&[("GET products/7", 200, product)]).await;
    let typed = [("_options", "Size: S, M"), ("_sku", "DRESS")];
    let saved = shop
        .submit("/products/7", "/do/products/7?variants", &typed)
        .await;
    assert_eq!(saved.location(), "/products/7?done=saved", "{saved}");
    let got = shop.got("PATCH products/7").unwrap();
    assert_eq!(
        got["variants"]["OLD"],
        json!({"options": ["S"], "position": 0})
    );
    assert_eq!(got["variants"]["DRESS-M"]["options"], json!(["M"]));
    assert_eq!(got["variants"]["DRESS-M"]["price"]["amount"], 4_900);
}

#[tokio::test]
async fn a_table_changes_prices_stock_and_states() {
    let price = |amount: u32| json!({"price": {"amount": amount, "currency": "EUR"}});
    let product =
        json!({"id": "7", "version": 3, "state": "draft", "variants": {"LAMP": price(1_990)}});
    let names = json!({"items": [listed("LAMP", "Desk lamp")]});
    let shop = Shop::start(&[
        ("GET products/variants", 200, names),
        ("GET products/7", 200, product),
        ("GET stock", 200, json!({"items": [stock("LAMP", 5)]})),
    ])
    .await;
    let form = "/do/products/table";
    let page = shop.open("/products/table").await;
    let unchanged = shop.submit_on(&page, form, &[]).await;
    assert_eq!(unchanged.status, 303, "{unchanged}");
    assert_eq!(shop.got("PATCH products/7"), None);
    let typed = [
        ("_price/7/LAMP/EUR/1990", "21,50"),
        ("_state/7/draft", "published"),
        ("_units/LAMP/eu-1/5", "6"),
    ];
    let saved = shop.submit_on(&page, form, &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    assert!(
        saved.location().contains("&undo=LAMP"),
        "{}",
        saved.location()
    );
    assert_eq!(
        shop.got("PATCH products/7").unwrap(),
        json!({"state": "published", "variants": {"LAMP": price(2_150)}})
    );
    let counts = shop.got("POST stock/counts").unwrap();
    assert_eq!(counts["shelf"], json!({"LAMP": 6}));
}

#[tokio::test]
async fn a_variant_gets_an_image_a_barcode_and_contents_or_is_deleted() {
    let red = json!({"src": "/images/red.jpg", "alt": "Red oil"});
    let variants = json!({
        "OIL-G": {"options": ["Green"], "image": {"src": "/images/old.jpg", "alt": "Old"}},
        "OIL-R": {"options": ["Red"], "contents": {"amount": 1_500, "unit": "g"}},
        "OIL-B": {"options": ["Blue"]},
    });
    let product = json!({"id": "7", "version": 3, "state": "published", "handle": "oil", "title": "Oil",
        "options": ["Color"], "images": [red], "variants": variants});
    let business = json!({"zone": "UTC", "shop_url": "https://shop.example"});
    let shop = Shop::start(&[
        ("GET products/7", 200, product),
        ("GET business", 200, business),
    ])
    .await;
    let page = shop.open("/products/7").await;
    let choice = "/images/red.jpg\tRed oil";
    for part in ["href=\"https://shop.example/products/oil\"", choice] {
        page.has(part);
    }
    let form = "/do/products/7";
    let typed = [
        ("variants/OIL-R/image:image", choice),
        ("variants/OIL-G/barcode", "4006381333931"),
        ("variants/OIL-G/contents:contents", "0.75 L"),
        ("variants/OIL-B:delete", "on"),
    ];
    let saved = shop.submit_on(&page, form, &typed).await;
    assert_eq!(saved.status, 303, "{saved}");
    let got = &shop.got("PATCH products/7").unwrap()["variants"];
    assert_eq!(got.get("OIL-B"), Some(&Value::Null));
    for (sku, field, expected) in [
        ("OIL-R", "image", &red),
        ("OIL-R", "contents", &variants["OIL-R"]["contents"]),
        ("OIL-G", "image", &variants["OIL-G"]["image"]),
        ("OIL-G", "barcode", &json!("4006381333931")),
        ("OIL-G", "contents", &json!({"amount": 750, "unit": "ml"})),
    ] {
        assert_eq!(got[sku][field], *expected, "{field} of {sku}");
    }

    for wrong in ["750", "0 g", "1.5 g", "2 oz"] {
        let typed = [("variants/OIL-G/contents:contents", wrong)];
        let refused = shop.submit_on(&page, form, &typed).await;
        assert_eq!(refused.status, 400, "{wrong}");
        let reason = "Net contents of OIL-G";
        refused.has(reason);
    }
}
