//! `dashboard`: how long staff wait for the lists and searches of a large shop. Each time is that
//! of a whole page from `admin`, with all its requests to the services.

use std::time::Instant;

use deploy::Programs;
use deploy_api::Topology;
use serde_json::json;
use sqlx::Row;
use storefront_types::OrderId;
use time::{Duration, OffsetDateTime};

use super::{
    Bench,
    colleague::{Colleague, database},
    figures::Figure,
    large_shop,
    table::median,
};

const NAME: &str = "dashboard";

/// Staff notice no delay below this time.
const GOAL_MS: f64 = 200.0;

/// Links that only a page with results has.
const AN_ORDER: &str = "/orders/0";
const A_PRODUCT: &str = "/products/0";

/// No order, product or customer has this word.
const NOWHERE: &str = "xylophon";

/// A page, and a text that proves that it has its results.
struct Page {
    name: &'static str,
    path: String,
    proof: String,
}

fn page(name: &'static str, path: impl Into<String>, proof: &str) -> Page {
    Page {
        name,
        path: path.into(),
        proof: proof.to_owned(),
    }
}

/// Writes a text as a part of a query. The generated ones need no more than this.
fn typed(text: &str) -> String {
    text.replace('+', "%2B").replace(' ', "+")
}

/// Searches look for an old order, because that takes longest.
async fn order_pages(topology: &Topology) -> anyhow::Result<Vec<Page>> {
    let mut sql = database(topology, "orders").await?;
    let old =
        "select id, placed_at, contact ->> $1 as contact, delivery_address ->> 'name' as name,
             (select sku from order_item where order_id = id and position = 2) as sku
         from shop_order where contact ? $1 order by placed_at limit 1";
    let by_email = sqlx::query(old).bind("email").fetch_one(&mut sql).await?;
    let by_phone = sqlx::query(old).bind("phone_number");
    let by_phone = by_phone.fetch_one(&mut sql).await?;
    let best = "select sku from (select sku from order_item limit 10000) items group by sku order by count(*) desc limit 1";
    let best: String = sqlx::query_scalar(best).fetch_one(&mut sql).await?;

    let id = OrderId::new(by_email.try_get("id")?);
    let number = orders_api::order_number(id);
    let email: &str = by_email.try_get("contact")?;
    let name: &str = by_email.try_get("name")?;
    let family = name.rsplit(' ').next().unwrap_or_default();
    let phone = by_phone.try_get::<&str, _>("contact")?.replace("+49", "0");
    let placed_at: OffsetDateTime = by_email.try_get("placed_at")?;
    let half_a_year = (placed_at + Duration::days(200)).unix_timestamp_nanos();
    let late_page = format!("/orders?cursor={half_a_year}.{id}");
    let today = OffsetDateTime::now_utc().date();
    let year = format!(
        "/sales?from={}&to={today}&by=month",
        today - Duration::days(365)
    );
    let to_ship =
        "/orders?status=paid&status=allocated&status=partly_shipped&status=placed&sort=placed_at";
    let search = |text: &str| format!("/orders?q={}", typed(text));
    let guests = |text: &str| format!("/customers/guests?q={}", typed(text));
    let everywhere = |text: &str| format!("/search?q={}", typed(text));
    Ok(vec![
        page("home", "/", AN_ORDER),
        page("orders", "/orders", AN_ORDER),
        page("orders: a late page", late_page, AN_ORDER),
        page("orders: to ship", to_ship, AN_ORDER),
        page("orders: cancelled", "/orders?status=cancelled", AN_ORDER),
        page("orders: returns", "/orders?returns=requested", AN_ORDER),
        page("orders: a tag", "/orders?tag=gift", AN_ORDER),
        page("orders: an unknown tag", "/orders?tag=none", ""),
        page("orders: a number", search(&number), &id.to_string()),
        page("orders: an e-mail address", search(email), &number),
        page("orders: a phone number", search(&phone), AN_ORDER),
        page("orders: a whole name", search(name), AN_ORDER),
        page("orders: a family name", search(family), AN_ORDER),
        page("orders: a common name", search("anna"), AN_ORDER),
        page("orders: one letter", search("s"), AN_ORDER),
        page("orders: a name, to ship", format!("{to_ship}&q=anna"), ""),
        page("orders: an SKU", search(by_email.try_get("sku")?), AN_ORDER),
        page("orders: the best-selling SKU", search(&best), AN_ORDER),
        page("orders: no result", search(NOWHERE), ""),
        page("an order", format!("/orders/{id}"), &number),
        page("an order by phone", "/orders/new", "<option value"),
        page("payments", "/payments", AN_ORDER),
        page("messages that did not arrive", "/messages", AN_ORDER),
        page("customers", "/customers", "@example.org"),
        page(
            "customers: an e-mail address",
            format!("/customers?q={email}"),
            email,
        ),
        page("guests", "/customers/guests", AN_ORDER),
        page("guests: a family name", guests(family), ""),
        page("guests: a common name", guests("anna"), AN_ORDER),
        page("search: an order", everywhere(&number), &id.to_string()),
        page("search: no result", everywhere(NOWHERE), ""),
        page("sales of eight weeks", "/sales", &best),
        page("sales of a year", year, &best),
        page("accounting of a month", "/accounting", ""),
    ])
}

async fn product_pages(topology: &Topology) -> anyhow::Result<Vec<Page>> {
    let mut sql = database(topology, "catalog").await?;
    let old = "select id::text, content ->> 'title', content #>> '{variants,0,sku}', (select max(number) / 2 from product)
         from product order by number limit 1";
    let (id, title, sku, middle): (String, String, String, i64) =
        sqlx::query_as(old).fetch_one(&mut sql).await?;
    let word = title.rsplit(' ').next().unwrap_or_default();
    let letter: String = title.chars().take(1).collect();
    let search = |list: &str, text: &str| format!("/{list}?q={}", typed(text));
    Ok(vec![
        page("products", "/products", A_PRODUCT),
        page(
            "products: a late page",
            format!("/products?cursor={middle}"),
            A_PRODUCT,
        ),
        page("products: drafts", "/products?state=draft", ""),
        page("products: a title", search("products", &title), A_PRODUCT),
        page("products: a word", search("products", word), A_PRODUCT),
        page(
            "products: one letter",
            search("products", &letter),
            A_PRODUCT,
        ),
        page("products: two letters", search("products", "u y"), ""),
        page(
            "products: a word and a letter",
            search("products", &format!("{word} q")),
            "",
        ),
        page("products: an SKU", search("products", &sku), &id),
        page("products: no result", search("products", NOWHERE), ""),
        page("products in a table", "/products/table", "_units/"),
        page("a product", format!("/products/{id}"), "_units/"),
        page("categories", "/categories", ""),
        page("stock", "/stock", A_PRODUCT),
        page("stock: a word", search("stock", word), "_units/"),
        page("stock: an SKU", search("stock", &sku), &id),
        page("stock: to reorder", "/stock?low=true", ""),
        page("search: a product", search("search", word), A_PRODUCT),
        page("reviews", "/reviews", "As described"),
        page("reviews that wait", "/reviews?state=pending", ""),
        page("discounts", "/discounts", ""),
        page("a new discount", "/discounts/new", ""),
        page("gift cards", "/gift-cards", "/gift-cards/"),
        page("log of changes", "/settings/changes", ""),
    ])
}

async fn measure(topology: &Topology, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    let mut pages = order_pages(topology).await?;
    pages.extend(product_pages(topology).await?);
    let owner = Colleague::sign_in(topology).await?;
    let mut times = vec![Vec::new(); pages.len()];
    let mut checks = Vec::new();
    let mut failures = 0;
    for nth in 1..=bench.rounds {
        let message = format!("{NAME}, round {nth} of {}", bench.rounds);
        bench.progress.set_message(message);
        // Before it saves a discount, the dashboard asks the catalog about its names.
        let names = json!({"tags": [NOWHERE], "skus": [format!("oak-{NOWHERE}")]});
        let began = Instant::now();
        owner.send("products/names", &names).await?;
        checks.push(began.elapsed().as_secs_f64() * 1e3);
        for (page, times) in pages.iter().zip(&mut times) {
            let began = Instant::now();
            let (status, html) = owner.open(&page.path).await?;
            times.push(began.elapsed().as_secs_f64() * 1e3);
            if !status.is_success() || !html.contains(&page.proof) {
                failures += 1;
                let Page { path, proof, .. } = page;
                let note = format!("{path} has the status {status}, or lacks {proof:?}");
                bench.notes.push(note);
            }
        }
    }
    for (page, times) in pages.iter().zip(times) {
        let figure = Figure::new(NAME, page.name, median(times), "ms");
        bench.figures.push(figure.at_most(GOAL_MS));
    }
    let checked = Figure::new(NAME, "a discount: unknown names", median(checks), "ms");
    bench.figures.push(checked.at_most(GOAL_MS));
    let failed = Figure::new(NAME, "without their results", f64::from(failures), "pages");
    bench.figures.push(failed.exactly(0.0));
    Ok(())
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let shop = large_shop::start(NAME, programs, runtime, bench)?;
    runtime.block_on(measure(&shop.supervisor.topology(), bench))
}
