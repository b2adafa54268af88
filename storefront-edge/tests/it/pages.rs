//! Texts and links of the pages, read as a browser reads them.

use axum::{
    Json, Router,
    extract::Path,
    http::StatusCode,
    response::IntoResponse,
    routing::{get, post},
};
use serde_json::json;

use super::{eventually, shop::Shop};

const NOBODY: &str = "eu=127.0.0.1:9";

/// The `Accept` header of a browser.
const BROWSER: &str = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

/// The links of a page, as a browser reads them.
fn links(page: &str) -> Vec<String> {
    let links = page
        .split(" href=\"")
        .skip(1)
        .filter_map(|rest| rest.split('"').next());
    links
        .map(|link| link.replace("&#x2f;", "/").replace("&amp;", "&"))
        .collect()
}

/// Follows every link of a page that stays in the shop.
async fn no_link_is_dead(shop: &Shop, page: &str) {
    for link in links(page).into_iter().filter(|link| link.starts_with('/')) {
        // Some of these tests run without `orders`, and its pages then answer 503.
        let status = shop.get(&link).await.status().as_u16();
        assert!(status < 400 || status == 503, "{link} leads to {status}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_home_page_leads_to_categories_and_goods() {
    let shop = Shop::start(NOBODY, &[]).await;
    let page = shop.text("/").await;
    let links = links(&page);
    for link in [
        "/products?category=home",
        "/products?sort=newest",
        "/products/lamp",
        "/cart",
        "/orders",
    ] {
        assert!(
            links.iter().any(|known| known == link),
            "no link to {link}: {links:?}"
        );
    }
    assert!(page.contains("$42.00") && page.len() < 40 * 1024);
    no_link_is_dead(&shop, &page).await;
    no_link_is_dead(&shop, &shop.text("/products/nothing").await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn opened_products_are_counted() {
    let shop = Shop::start(NOBODY, &[]).await;
    let count = async || {
        let metrics = shop.http.get(format!("{}/metrics", shop.admin));
        let metrics = metrics.send().await.unwrap().text().await.unwrap();
        let series = "edge_page_views_total{page=\"product\"} ";
        let counts = metrics.lines().filter_map(|line| line.strip_prefix(series));
        counts
            .map(|count| count.parse::<u64>().unwrap())
            .sum::<u64>()
    };
    let before = count().await;
    // The first page is rendered, and the others come from the cache.
    for _ in 0..5 {
        shop.text("/products/lamp").await;
    }
    // Other tests of this process open products, too.
    let is_counted = async || (count().await >= before + 5).then_some(());
    eventually("five more views", is_counted).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn links_of_a_list_keep_the_words_and_the_order_and_begin_at_the_first_page() {
    let shop = Shop::start(NOBODY, &[]).await;
    let page = shop
        .text("/products?q=salt+%26+C%2B%2B&sort=title&cursor=x")
        .await;
    let found = links(&page);
    let kept = "/products?q=salt%20%26%20C%2B%2B&category=home&sort=title";
    assert!(
        found.iter().any(|link| link == kept),
        "no {kept} in {found:?}"
    );
    assert!(
        found
            .iter()
            .any(|link| link == "/products?q=salt%20%26%20C%2B%2B&sort=title&cursor=next"),
        "no next page in {found:?}"
    );
    assert!(
        page.contains("“salt &amp; C++”")
            && page.contains("Sort: Name")
            && page.contains("Relevance")
    );
    let all = shop.text("/products").await;
    assert!(
        !all.contains("Relevance"),
        "without words nothing matches better"
    );
    assert!(all.contains("Sort: Best selling"), "the catalog's order");
    no_link_is_dead(&shop, &page).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_that_cannot_be_read_stays_in_its_field_with_a_hint() {
    let shop = Shop::start(NOBODY, &[]).await;
    let page = shop.text("/products?max_price=cheap").await;
    assert!(
        page.contains("value=\"cheap\"") && page.contains("enter prices such as 25"),
        "{page}"
    );
    let page = shop.text("/products?max_price=50").await;
    assert!(
        page.contains("Up to $50") && !page.contains("enter prices such as 25"),
        "{page}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_to_a_variant_chooses_it_and_one_that_is_gone_leads_to_the_product() {
    let shop = Shop::start(NOBODY, &[]).await;
    let chosen = async |path: &str| {
        let page = shop.text(path).await;
        let mut inputs = page.split("<input").skip(1);
        let checked = inputs.find(|input| input.split('>').next().unwrap().contains(" checked"))?;
        let value = checked.split("value=\"").nth(1).unwrap();
        value.split('"').next().map(str::to_owned)
    };
    let large = Some("LAMP-L".to_owned());
    assert_eq!(chosen("/products/lamp").await, None);
    assert_eq!(
        chosen("/products/lamp?utm_source=x&variant=LAMP-L").await,
        large
    );
    assert_eq!(
        chosen("/products/lamp").await,
        None,
        "one shopper's choice became everybody's"
    );
    let gone = shop.get("/products/lamp?variant=LAMP-XL").await;
    assert_eq!(gone.status().as_u16(), 200);
    assert_eq!(gone.url().path(), "/products/lamp");
    assert_eq!(gone.url().query(), None);
    no_link_is_dead(&shop, &gone.text().await.unwrap()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn browsers_get_a_page_about_an_error_and_programs_a_problem_document() {
    let shop = Shop::start(NOBODY, &["--limit-personal", "1:1"]).await;
    let ask = async |path: &str, accept: &str| {
        let answer = shop
            .http
            .get(format!("{}{path}", shop.base))
            .header("accept", accept)
            .send()
            .await
            .unwrap();
        let kind = answer.headers()["content-type"]
            .to_str()
            .unwrap()
            .to_owned();
        (
            answer.status().as_u16(),
            kind,
            answer.headers().contains_key("retry-after"),
            answer.text().await.unwrap(),
        )
    };
    let (status, kind, _, page) = ask("/nothing/here", BROWSER).await;
    assert!(
        status == 404 && kind.starts_with("text/html") && page.contains("Page not found"),
        "{status} {kind}: {page}"
    );
    for (path, accept) in [("/nothing/here", "*/*"), ("/v1/nothing", BROWSER)] {
        let (status, kind, ..) = ask(path, accept).await;
        assert_eq!(status, 404, "{path} {accept}");
        assert_eq!(kind.as_str(), "application/problem+json", "{path} {accept}");
    }
    let refused = super::eventually("a refusal", async || {
        let answer = ask("/cart", BROWSER).await;
        (answer.0 == 429).then_some(answer)
    });
    let (_, kind, has_retry, page) = refused.await;
    assert!(
        kind.starts_with("text/html") && has_retry && page.contains("wait a few seconds"),
        "{kind}: {page}"
    );
}

/// An `orders` that has one order in each status, named by the last digits of its id, and cancels
/// none that was sent.
async fn orders() -> String {
    let address = json!({"name": "Ann", "line1": "Street 1", "city": "Oslo", "postal_code": "1", "country": "NO"});
    let order = move |id: &str| {
        let status = ["placed", "cancelled", "shipped"][usize::from(id.as_bytes()[35] - b'0')];
        let parcel = json!({"number": 1, "carrier": "Post", "tracking": "T-77", "lines": [{"sku": "LAMP-S", "quantity": 1}], "shipped_at": "2026-01-02T00:00:00Z"});
        let price = json!({"amount": 4200, "currency": "USD"});
        json!({
            "id": id, "number": "7K2M9-4XQ0D", "status": status, "total": {"amount": 4360, "currency": "USD"}, "delivery_address": address, "placed_at": "2026-01-01T00:00:00Z",
            "lines": [{"sku": "LAMP-S", "quantity": 1, "unit_price": price}],
            "discounts": [{"id": "WINTER10", "amount": {"amount": 420, "currency": "USD"}}], "shipping_method": "next-day",
            "shipping": {"amount": 350, "currency": "USD"}, "tax": {"amount": 230, "currency": "USD"}, "tax_included": false,
            "gift_cards": [{"id": "0191000000007000800000000000000a", "amount": {"amount": 1000, "currency": "USD"}}],
            "parcels": if status == "shipped" { vec![parcel] } else { vec![] },
            "refunds": if status == "cancelled" { vec![json!({"amount": price, "state": "done"})] } else { vec![] },
        })
    };
    let one = order.clone();
    let cancel = |Path(id): Path<String>| async move {
        match id.ends_with('2') {
            true => StatusCode::CONFLICT.into_response(),
            false => Json(json!({})).into_response(),
        }
    };
    let all = move || async move {
        let items =
            [0, 1, 2].map(|nth| order(&format!("8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3{nth}")));
        Json(json!({"items": items, "next_cursor": "older"}))
    };
    let routes = Router::new()
        .route(orders_api::paths::ORDERS, get(all))
        .route(
            orders_api::paths::ORDER,
            get(move |Path(id): Path<String>| async move { Json(one(&id)) }),
        )
        .route(orders_api::paths::CANCEL, post::<_, _, ()>(cancel))
        .route(
            orders_api::paths::CART,
            get(|| async { Json(json!({"lines": [], "discounts": [], "total": null})) }),
        );
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { axum::serve(listener, routes).await });
    format!("eu={address}")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_says_where_it_stands_and_can_be_canceled_while_that_is_possible() {
    const ID: &str = "/orders/8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3";
    let shop = Shop::start(NOBODY, &["--orders", &orders().await]).await;
    let placed = shop.text(&format!("{ID}0")).await;
    assert!(
        placed.contains("Thank you, Ann")
            && placed.contains("Cancel order")
            && placed.contains("Norway"),
        "{placed}"
    );
    assert!(
        placed.contains(">Lamp</a>"),
        "the line shows its SKU in place of the title: {placed}"
    );
    for part in [
        "7K2M9-4XQ0D",
        "WINTER10",
        "−$4.20",
        "Next day",
        "$3.50",
        "$2.30",
        "$43.60",
        "−$10.00",
        "$33.60",
    ] {
        assert!(placed.contains(part), "no {part}: {placed}");
    }
    let canceled = shop.text(&format!("{ID}1")).await;
    assert!(
        canceled.contains("This order was canceled") && canceled.contains("Refunded"),
        "{canceled}"
    );
    assert!(
        !canceled.contains("Thank you") && !canceled.contains("Cancel order"),
        "{canceled}"
    );
    let shipped = shop.text(&format!("{ID}2")).await;
    assert!(
        shipped.contains("is on its way")
            && shipped.contains("T-77")
            && !shipped.contains("Cancel order"),
        "{shipped}"
    );
    let cancel = async |nth: u8| {
        let request = shop
            .http
            .post(format!("{}{ID}{nth}/cancel", shop.base))
            .header("origin", &shop.base);
        let answer = request
            .header("content-type", "application/x-www-form-urlencoded")
            .send()
            .await
            .unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    };
    assert_eq!(cancel(0).await.0, 200);
    let (status, page) = cancel(2).await;
    assert!(
        status == 409 && page.contains("can no longer be canceled"),
        "{status}: {page}"
    );
    let all = shop.text("/orders").await;
    assert!(
        all.contains("Canceled")
            && all.contains("Order 7K2M9-4XQ0D")
            && links(&all)
                .iter()
                .any(|link| link == "/orders?cursor=older"),
        "{all}"
    );
    no_link_is_dead(&shop, &all).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn chosen_options_keep_their_colons() {
    let shop = Shop::start(NOBODY, &[]).await;
    for (option, label) in [("Size:S", "Size: S"), ("Ratio:16:9", "Ratio: 16:9")] {
        let query = option.replace(':', "%3A");
        let page = shop.text(&format!("/products?option={query}")).await;
        assert!(page.contains(&format!("</span>{label}</a>")), "{page}");
    }
}
