//! Texts and links of the pages, read as a browser reads them.

use axum::{
    Json, Router,
    extract::Path,
    http::StatusCode,
    response::IntoResponse,
    routing::{get, post},
};
use serde_json::{Value, json};
use test_support::{eventually, until};

use super::{scripted::serve, shop::Shop};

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
        let status = shop.page(&link).await.status;
        assert!(status < 400 || status == 503, "{link} leads to {status}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_home_page_leads_to_categories_and_goods() {
    let shop = Shop::start(NOBODY, &[]).await;
    let page = shop.page("/").await.text;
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
    no_link_is_dead(&shop, &shop.page("/products/nothing").await.text).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn opened_products_are_counted() {
    let shop = Shop::start(NOBODY, &[]).await;
    let count = async || {
        let metrics = shop.admin.get("/metrics").await.text;
        let series = "edge_page_views_total{page=\"product\"} ";
        let counts = metrics.lines().filter_map(|line| line.strip_prefix(series));
        counts
            .map(|count| count.parse::<u64>().unwrap())
            .sum::<u64>()
    };
    let before = count().await;
    // The first page is rendered, and the others come from the cache.
    for _ in 0..5 {
        shop.page("/products/lamp").await;
    }
    // Other tests of this process open products, too.
    until("five more views", async || count().await >= before + 5).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn links_of_a_list_keep_the_words_and_the_order_and_begin_at_the_first_page() {
    let shop = Shop::start(NOBODY, &[]).await;
    let page = shop
        .page("/products?q=salt+%26+C%2B%2B&sort=title&cursor=x")
        .await
        .text;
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
    let all = shop.page("/products").await.text;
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
    let page = shop.page("/products?max_price=cheap").await;
    page.has("value=\"cheap\"");
    page.has("enter prices such as 25");
    let page = shop.page("/products?max_price=50").await.text;
    assert!(
        page.contains("Up to $50") && !page.contains("enter prices such as 25"),
        "{page}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_to_a_variant_chooses_it_and_one_that_is_gone_leads_to_the_product() {
    let shop = Shop::start(NOBODY, &[]).await;
    let chosen = async |path: &str| {
        let page = shop.page(path).await.text;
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
    let gone = shop.page("/products/lamp?variant=LAMP-XL").await;
    assert_eq!(gone.status, 200);
    assert_eq!(gone.url.path(), "/products/lamp");
    assert_eq!(gone.url.query(), None);
    no_link_is_dead(&shop, &gone.text).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn browsers_get_a_page_about_an_error_and_programs_a_problem_document() {
    let shop = Shop::start(NOBODY, &["--limit-personal", "1:1"]).await;
    let ask = |path: &str, accept: &str| shop.get(path).header("accept", accept);
    let page = ask("/nothing/here", BROWSER).await.expect(404);
    assert!(page.header("content-type").starts_with("text/html"));
    page.has("Page not found");
    for (path, accept) in [("/nothing/here", "*/*"), ("/v1/nothing", BROWSER)] {
        let problem = ask(path, accept).await.expect(404);
        let kind = problem.header("content-type");
        assert_eq!(kind, "application/problem+json", "{path} {accept}");
    }
    let refused = async || Some(ask("/cart", BROWSER).await).filter(|page| page.status == 429);
    let page = eventually("a refusal", refused).await;
    assert!(page.header("content-type").starts_with("text/html"));
    assert!(page.headers.contains_key("retry-after"));
    page.has("wait a few seconds");
}

/// A price reduction, a return with a deduction whose shipping the shop keeps, and a return of
/// which it keeps everything.
fn breakdowns() -> Vec<Value> {
    let row = |item: &str, quantity: u32, amount: i64, retained: i64| {
        let sku = (item == "line").then_some("LAMP-S");
        json!({"item": item, "sku": sku, "quantity": quantity, "tax_ppm": 250_000, "amount": amount, "tax": amount / 5, "retained": retained})
    };
    let refund = |rows: Vec<Value>| {
        let breakdown = json!({"rows": rows, "offset": 0, "to_gift_cards": 0, "to_payment": 0, "not_charged": 0});
        json!({"at": "2026-01-03T00:00:00Z", "breakdown": breakdown})
    };
    vec![
        refund(vec![row("line", 0, 300, 0), row("shipping", 0, 50, 0)]),
        refund(vec![
            row("line", 1, 1_500, 500),
            row("shipping", 0, 0, 600),
            row("shipping", 0, 0, 200),
            row("fee", 0, 100, 0),
        ]),
        refund(vec![row("line", 1, 0, 2_000)]),
    ]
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
            "refund_breakdowns": if status == "shipped" { breakdowns() } else { vec![] },
            "store_credit": if status == "shipped" { vec![json!({"id": "card", "amount": price, "code": "20010-ABCDE"})] } else { vec![] },
            "return_window": {"days": 30, "until": "2099-01-09T12:00:00Z", "is_open": true},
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
    format!("eu={}", serve(routes).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_says_where_it_stands_and_can_be_canceled_while_that_is_possible() {
    const ID: &str = "/orders/8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3";
    let shop = Shop::start(NOBODY, &["--orders", &orders().await]).await;
    let placed = shop.page(&format!("{ID}0")).await;
    placed.has("Thank you, Ann");
    placed.has("Cancel order");
    placed.has("Norway");
    assert!(
        placed.text.contains(">Lamp</a>"),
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
        placed.has(part);
    }
    let canceled = shop.page(&format!("{ID}1")).await;
    canceled.has("This order was canceled");
    canceled.has("Refunded");
    assert!(
        !canceled.text.contains("Thank you") && !canceled.text.contains("Cancel order"),
        "{canceled}"
    );
    let shipped = shop.page(&format!("{ID}2")).await.text;
    assert!(
        shipped.contains("is on its way")
            && shipped.contains("T-77")
            && !shipped.contains("Cancel order"),
        "{shipped}"
    );
    let cancel = |nth: u8| shop.follow(shop.encoded_form(&format!("{ID}{nth}/cancel"), ""));
    assert_eq!(cancel(0).await.status, 200);
    let page = cancel(2).await;
    page.expect(409).has("can no longer be canceled");
    let all = shop.page("/orders").await.text;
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
async fn an_order_says_what_each_refund_gave_back_and_what_the_shop_retained() {
    const ID: &str = "/orders/8a0c6a39-0d5e-8c5e-9d5e-3f9a5b1c2d3";
    let shop = Shop::start(NOBODY, &["--orders", &orders().await]).await;
    let page = shop.page(&format!("{ID}2")).await;
    let (_, credits) = page.text.split_once("Credit of").unwrap();
    let rows: Vec<&str> = credits.split("<dt>").skip(1).collect();
    let expected = [
        ("Price reduction: Lamp", "$3.00"),
        ("Shipping", "$0.50"),
        ("Credit", "$3.50"),
        ("Included tax", "$0.70"),
        ("1 × Lamp", "$15.00"),
        ("Payment fee", "$1.00"),
        ("Credit", "$16.00"),
        ("Included tax", "$3.20"),
        ("Not refunded: Lamp", "$5.00"),
        ("Not refunded: Shipping", "$8.00"),
        ("1 × Lamp", "$0.00"),
        ("Credit", "$0.00"),
        ("Not refunded: Lamp", "$20.00"),
    ];
    assert_eq!(rows.len(), expected.len(), "{page}");
    for (row, (name, amount)) in rows.iter().zip(expected) {
        let has_amount = row.contains(&format!("<dd>{amount}</dd>"));
        assert!(row.starts_with(name) && has_amount, "{name}: {row}");
    }
    page.has("<code>20010-ABCDE</code>");
    page.has("You can request a return until");
    let placed = shop.page(&format!("{ID}0")).await;
    assert!(!placed.text.contains("Credit of"), "{placed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn chosen_options_keep_their_colons() {
    let shop = Shop::start(NOBODY, &[]).await;
    for (option, label) in [("Size:S", "Size: S"), ("Ratio:16:9", "Ratio: 16:9")] {
        let query = option.replace(':', "%3A");
        let page = shop.page(&format!("/products?option={query}")).await;
        page.has(&format!("</span>{label}</a>"));
    }
}
