//! Pages in Chromium: what their scripts add, and what a slow catalog must not take away.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::header;
use serde_json::{Value, json};
use test_support::{Page, eventually_blocking};

use crate::scripted::{Asked, Edge, Scripted, catalog, plain};

/// Products of a list.
const GOODS: usize = 24;

const IMAGE: &str = "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 4 4' width='4' height='4'><path d='M0 0h4v4H0z'/></svg>";

fn price(amount: i64) -> Value {
    json!({"amount": amount, "currency": "USD"})
}

fn image(name: &str) -> Value {
    json!({"src": format!("/images/{name}.svg"), "alt": null})
}

/// A shirt in three colors. The large one in Ink is sold out.
fn shirt() -> Value {
    let mut variants = Vec::new();
    for color in ["Moss", "Clay", "Ink"] {
        for size in ["S", "L"] {
            let options =
                json!([{"name": "Color", "value": color}, {"name": "Size", "value": size}]);
            let units = u8::from((color, size) != ("Ink", "L"));
            variants.push(json!({
                "sku": format!("{color}-{size}"), "title": format!("{color} / {size}"), "options": options, "price": price(4_200),
                "image": image(color), "stock": {"available": units, "as_of": "2026-01-01T00:00:00Z"},
            }));
        }
    }
    let option = |name: &str| json!({"name": name, "values": []});
    json!({
        "id": "01910000-0000-7000-8000-000000000001", "handle": "shirt", "title": "Shirt", "description": "<p>It lasts.</p>",
        "vendor": null, "category": null, "tags": [], "options": [option("Color"), option("Size")], "images": [], "variants": variants,
    })
}

fn goods() -> Value {
    let item = |nth: usize| {
        let id = format!("01910000-0000-7000-8000-{nth:012}");
        json!({
            "id": id, "handle": format!("shirt-{nth}"), "title": format!("Shirt {nth}"), "category": null, "vendor": null,
            "price": price(4_200), "image": image(&nth.to_string()), "available": 9,
        })
    };
    let items: Vec<Value> = (0..GOODS).map(item).collect();
    json!({"items": items, "next_cursor": null, "facets": {"total": GOODS, "categories": [], "price": null}})
}

fn stored(body: impl IntoResponse) -> Response {
    ([(header::CACHE_CONTROL, "public, s-maxage=60")], body).into_response()
}

fn answer(asked: &Asked) -> Response {
    let path = asked.path.split('?').next().unwrap();
    match path {
        "/v1/products" => stored(Json(goods())),
        "/v1/products/shirt" => stored(Json(shirt())),
        "/v1/shop" => stored(Json(json!({"name": "Common Goods"}))),
        "/v1/categories" => stored(Json(json!([]))),
        _ if path.starts_with("/images/") => {
            stored(([(header::CONTENT_TYPE, "image/svg+xml")], IMAGE))
        }
        _ => plain(404, ""),
    }
}

/// An `orders` with one shirt in each cart.
async fn orders() -> Scripted {
    let line =
        json!({"sku": "Clay-L", "title": "Shirt", "quantity": 2, "unit_price": price(4_200)});
    let cart = json!({"lines": [line], "discounts": [], "total": price(8_400)});
    Scripted::start(move |_| {
        let cart = cart.clone();
        async move { Json(cart).into_response() }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_image_comes_back_or_leaves_an_empty_shelf() {
    let is_first = Arc::new(AtomicBool::new(true));
    let broken = catalog(move |asked: Asked| {
        let fails = match asked.path.as_str() {
            "/images/1.svg" => is_first.swap(false, Ordering::SeqCst),
            path => path == "/images/2.svg",
        };
        async move {
            match fails {
                true => plain(503, ""),
                false => answer(&asked),
            }
        }
    })
    .await;
    let edge = Edge::start(&broken, &[], &[], &[]).await;
    let base = edge.base.clone();
    tokio::task::block_in_place(|| {
        let mut page = Page::open();
        page.visit(&format!("{base}/products"));
        eventually_blocking("a second request", || {
            (broken.times("/images/2.svg") >= 2).then_some(())
        });
        let shelves = "document.querySelectorAll('.shelf span.pic').length";
        page.wait("the other picture", &format!("{shelves} == 1"));
        // The browser had time to ask a third time.
        std::thread::sleep(Duration::from_secs(2));
    });
    assert_eq!(broken.times("/images/2.svg"), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_script_another_color_keeps_size_and_quantity() {
    let catalog = catalog(|asked: Asked| async move { answer(&asked) }).await;
    let edge = Edge::start(&catalog, &[], &[], &[]).await;
    let form = "currency=USD&sku=Moss-L&quantity=3&look=Clay";
    let page = edge.page(&format!("/products/shirt?{form}")).await;
    assert_eq!(page.status, 200);
    page.has("value=\"Clay-L\" required checked");
    page.has("max=\"10000\" value=\"3\"");
    let page = edge.page("/products/shirt?look=Ink&sku=Moss-L").await;
    assert!(!page.text.contains(" checked"), "{page}");
    page.has("L is sold out here");
    // A color that the merchant no longer has leads to the product.
    let page = edge.page("/products/shirt?look=Red").await.expect(200);
    page.has("Choose a size");
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_shopper_chooses_and_adds_on_the_same_page() {
        let catalog = catalog(|asked: Asked| async move { answer(&asked) }).await;
        let orders = orders().await;
        let edge = Edge::start(&catalog, &[&orders], &[], &[]).await;
        let base = edge.base.clone();
        tokio::task::block_in_place(|| {
            let mut page = Page::open();
            page.send(
                "Emulation.setDeviceMetricsOverride",
                json!({"width": 360, "height": 740, "deviceScaleFactor": 1, "mobile": true}),
            );
            page.visit(&format!("{base}/products/shirt"));
            page.wait_for(".hint");
            assert_eq!(
                page.run("document.querySelectorAll('[name=sku]:checked').length"),
                0
            );
            // Without a size, nothing is added.
            page.run("document.querySelector('.buy .button').click()");
            assert_eq!(
                page.run("document.querySelector('[name=sku]').validationMessage"),
                "Choose a size"
            );
            page.run("window.isSamePage = true; document.querySelector('[value=Moss-L]').click(); document.querySelector('#quantity').value = 2; scrollTo(0, 300)");
            page.run("document.querySelector('[name=look][value=Clay]').click()");
            page.wait("the other color", "location.search == '?variant=Clay-L'");
            assert_eq!(
                page.run("document.querySelector('[name=sku]:checked').value"),
                "Clay-L"
            );
            assert_eq!(page.run("document.querySelector('#quantity').value"), "2");
            assert_eq!(page.run("document.activeElement.value"), "Clay");
            assert_eq!(page.run("scrollY"), 300, "the page jumped");
            page.run("document.querySelector('[name=look][value=Ink]').click()");
            page.wait(
                "the sold-out size",
                "document.body.innerText.includes('L is sold out here')",
            );
            assert_eq!(
                page.run("document.querySelectorAll('[name=sku]:checked').length"),
                0
            );
            page.run("history.back()");
            page.wait(
                "the color before",
                "document.querySelector('[name=sku]:checked')?.value == 'Clay-L'",
            );
            page.run("document.querySelector('.buy .button').click()");
            page.wait(
                "the cart at the side",
                "!!document.querySelector('dialog[open]')",
            );
            let said = page.run("document.querySelector('dialog').innerText");
            assert!(said.as_str().unwrap().contains("$84.00"), "{said}");
            assert_eq!(page.run("isSamePage"), true);
            assert_eq!(
                page.run("scrollWidth = document.documentElement.scrollWidth"),
                360
            );
        });
        let added = orders.asked("/v1/cart/add");
        assert_eq!(added.len(), 1);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn the_first_visitor_of_a_slow_shop_sees_every_image() {
        let slow = |asked: Asked| async move {
            tokio::time::sleep(Duration::from_secs(1)).await;
            answer(&asked)
        };
        let eu = catalog(slow).await;
        let us = catalog(slow).await;
        let ap = catalog(slow).await;
        let catalogs = format!("{},{},{}", eu.address, us.address, ap.address);
        let edge = Edge::in_front_of(&catalogs, &[]).await;
        let base = edge.base.clone();
        tokio::task::block_in_place(|| {
            let mut page = Page::open();
            page.visit(&format!("{base}/products"));
            page.wait(
                "the list",
                "document.querySelectorAll('.shelf li').length == 24",
            );
            // The browser loads images below the screen only when the shopper comes near.
            let loaded = "scrollBy(0, innerHeight), [...document.querySelectorAll('.shelf img')].filter((picture) => picture.naturalWidth).length";
            page.wait("all pictures", &format!("({loaded}) == {GOODS}"));
            let refused = page.run("performance.getEntriesByType('resource').filter(({responseStatus}) => responseStatus >= 400).map(({name}) => name)");
            assert_eq!(refused, json!([]));
        });
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_product_without_images_of_variants_has_a_row_for_each_option() {
        let mut product = shirt();
        let mut variants = Vec::new();
        for cloth in ["Wool", "Silk"] {
            for mut variant in product["variants"].as_array().unwrap().clone() {
                variant["sku"] = json!(format!("{}-{cloth}", variant["sku"].as_str().unwrap()));
                variant["image"] = Value::Null;
                let options = variant["options"].as_array_mut().unwrap();
                options.push(json!({"name": "Cloth", "value": cloth}));
                variants.push(variant);
            }
        }
        product["variants"] = json!(variants);
        let options = product["options"].as_array_mut().unwrap();
        options.push(json!({"name": "Cloth", "values": []}));
        let catalog = catalog(move |asked: Asked| {
            let is_product = asked.path.split('?').next() == Some("/v1/products/shirt");
            let response = match is_product {
                true => Json(product.clone()).into_response(),
                false => answer(&asked),
            };
            async move { response }
        })
        .await;
        let edge = Edge::start(&catalog, &[], &[], &[]).await;
        tokio::task::block_in_place(|| {
            let mut page = Page::open();
            page.visit(&format!("{}/products/shirt", edge.base));
            page.wait_for(".hint");
            let rows =
                "[...document.querySelectorAll('#choice .legend')].map((row) => row.innerText)";
            assert_eq!(
                page.run(rows),
                json!(["Color: Moss", "Cloth: Wool", "Size"])
            );
            page.run("document.querySelector('[value=Moss-L-Wool]').click()");
            for (name, sku) in [("Silk", "Moss-L-Silk"), ("Clay", "Clay-L-Silk")] {
                page.run(&format!(
                    "[...document.querySelectorAll('[name=look]')].find((button) => button.innerText == '{name}').click()"
                ));
                page.wait(name, &format!("location.search == '?variant={sku}'"));
                assert_eq!(page.run("document.activeElement.innerText"), name);
            }
        });
    }
}
