//! `search`: the catalog's search over HTTP, beside the full-text search of PostgreSQL with the
//! same products and queries.

mod catalog;
mod fill;

use std::{
    cell::RefCell,
    path::Path,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use deploy::{Programs, target_directory};
use local_servers::{Postgres, ensure_installed, free_port};
use sqlx::{Connection, Executor, PgConnection, Row};
use storefront_token::Permission;

use super::{
    Bench,
    drive::round,
    figures::Figure,
    table::Measured,
    wire::{Wire, get},
};
use catalog::Catalog;
use fill::Shop;

const PASSWORD: &str = "bench";
const NAME: &str = "search/mix";

/// Products whose words the queries have.
const SAMPLED: i64 = 4_000;

/// Callers beside a single one.
const CALLERS: usize = 16;

/// Searches of staff that are timed.
const STAFF_SEARCHES: usize = 1_000;

/// Price changes that are timed.
const CHANGES: u32 = 11;

/// One search, for the catalog and for PostgreSQL.
struct Query {
    request: Vec<u8>,
    /// The words, or an empty text.
    words: String,
    category: Option<String>,
    max_price: Option<i64>,
}

pub(super) fn run(
    programs: &Programs,
    runtime: &tokio::runtime::Runtime,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    ensure_installed(|text| eprintln!("{text}"))?;
    let folder = target_directory()
        .join("deploy")
        .join(format!("bench-search-{}", std::process::id()));
    std::fs::create_dir_all(&folder)?;
    let server =
        std::env::temp_dir().join(format!("storefront-bench-search-{}", std::process::id()));
    let mut postgres = Postgres::start(
        &server,
        free_port()?,
        PASSWORD,
        &folder.join("postgres.log"),
    )?;
    let measured = runtime.block_on(measure(
        programs,
        &folder,
        &postgres.url(PASSWORD, "postgres"),
        bench,
    ));
    postgres.child.kill()?;
    postgres.child.wait()?;
    std::fs::remove_dir_all(&server)?;
    std::fs::remove_dir_all(&folder)?;
    measured
}

async fn measure(
    programs: &Programs,
    folder: &Path,
    url: &str,
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    let count = bench.args.products;
    let shop = Shop {
        programs,
        folder,
        url,
    };
    let imported = bench.args.imported.filter(|imported| *imported < count);
    let catalog = match imported {
        Some(imported) => shop.copy(imported, bench).await?,
        None => shop.import(bench).await?,
    };

    bench
        .progress
        .set_message("copying the index to a second region");
    let began = Instant::now();
    let second = Catalog::start(programs, folder, url, "two")?;
    second.wait_for(count).await?;
    bench.figures.push(Figure::new(
        "search/import",
        "copy of the index to a second region",
        began.elapsed().as_secs_f64(),
        "s",
    ));
    changes(&[&catalog, &second], url, bench).await?;
    drop(second);

    let mut sql = PgConnection::connect(url).await?;
    let queries: Rc<Vec<Query>> = Rc::new(queries(&mut sql).await?);
    // Copies lack the words that PostgreSQL would search.
    let has_peer = imported.is_none();
    if has_peer {
        search_as_staff(&catalog, &queries, bench).await?;
        bench
            .progress
            .set_message("indexing the same products in PostgreSQL");
        peer(&mut sql).await?;
    }
    let time = Duration::from_secs(bench.args.seconds);
    for (name, callers) in [("search/mix-one-caller", 1), (NAME, CALLERS)] {
        let mut ours = Vec::new();
        let mut theirs = Vec::new();
        for nth in 1..=bench.rounds {
            bench
                .progress
                .set_message(format!("{name}, round {nth} of {}", bench.rounds));
            let next = Rc::new(RefCell::new(nth as usize * 7_919));
            let mut clients = Vec::new();
            for _ in 0..callers {
                clients.push(search(
                    Wire::open(&catalog.address).await?,
                    Rc::clone(&queries),
                    Rc::clone(&next),
                ));
            }
            ours.push(round(clients, time).await?);
            if !has_peer {
                continue;
            }
            let mut clients = Vec::new();
            for _ in 0..callers {
                clients.push(search_postgres(
                    PgConnection::connect(url).await?,
                    Rc::clone(&queries),
                    Rc::clone(&next),
                ));
            }
            theirs.push(round(clients, time).await?);
        }
        bench.measured.push(Measured::of(name, "ours", &ours)?);
        if has_peer {
            bench
                .measured
                .push(Measured::of(name, "postgresql", &theirs)?);
        }
    }
    bench.figures.push(
        Figure::new(
            NAME,
            "memory without page cache",
            catalog.memory_mib()?,
            "MiB",
        )
        .at_most(512.0),
    );
    bench
        .figures
        .push(Figure::new(NAME, "size of the index", catalog.disk_gb()?, "GB").at_most(8.0));
    Ok(())
}

/// The mix of searches: 20 % known products, 25 % broad words, 20 % incomplete words, 10 % typos,
/// 20 % categories and 5 % SKUs.
async fn queries(sql: &mut PgConnection) -> anyhow::Result<Vec<Query>> {
    // With equal steps, all samples could be copies of a few products.
    let sample =
        "select content ->> 'title' as title, content ->> 'category' as category, content -> 'variants' -> 0 ->> 'sku' as sku
         from product where number = any(array(
             select nth * step - nth * 7919 % step
             from (select greatest(1, max(number) / $1) as step from product) as steps, generate_series(1, $1) as nth))
         order by number";
    let rows = sqlx::query(sample).bind(SAMPLED).fetch_all(sql).await?;
    let mut queries = Vec::new();
    for (nth, row) in rows.iter().enumerate() {
        let title: String = row.try_get(0)?;
        let category: String = row.try_get(1)?;
        let sku: String = row.try_get(2)?;
        let words: Vec<String> = title.to_lowercase().split(' ').map(str::to_owned).collect();
        let last = words.last().context("a title without words")?;
        let slug = category
            .to_lowercase()
            .replace(" > ", "/")
            .replace(' ', "-");
        let mut text = String::new();
        let mut filter = String::new();
        let mut in_category = None;
        let mut max_price = None;
        match nth % 20 {
            0..4 => text = words.join(" "),
            4..9 => text = words[words.len().saturating_sub(2)..].join(" "),
            9..13 => {
                text = last.chars().take(3).collect();
                filter = "&typing=true".to_owned();
            }
            13..15 => {
                text = format!(
                    "{} {}",
                    words[0],
                    last.chars()
                        .enumerate()
                        .filter(|(at, _)| *at != 2)
                        .map(|(_, c)| c)
                        .collect::<String>()
                )
            }
            15..19 => {
                filter = format!("&category={slug}");
                in_category = Some(category);
                if nth % 2 == 0 {
                    max_price = Some(8_000);
                    filter += "&max_price=8000";
                }
            }
            _ => text = sku,
        }
        let q = text.replace(' ', "+");
        let request = get(&format!("/v1/products?limit=24&q={q}{filter}"));
        queries.push(Query {
            request,
            words: text,
            category: in_category,
            max_price,
        });
    }
    Ok(queries)
}

fn next(queries: &[Query], next: &RefCell<usize>) -> usize {
    let mut next = next.borrow_mut();
    *next += 1;
    // A prime step visits the kinds of queries in another order each time.
    (*next * 7) % queries.len()
}

fn search(
    mut wire: Wire,
    queries: Rc<Vec<Query>>,
    at: Rc<RefCell<usize>>,
) -> impl AsyncFnMut() -> Option<u64> + 'static {
    async move || {
        let nth = next(&queries, &at);
        let (status, _) = wire.exchange(&queries[nth].request).await.ok()?;
        (status == 200).then_some(1)
    }
}

/// Sends the words of the mix from the dashboard, which also finds products that are not on sale.
async fn search_as_staff(
    catalog: &Catalog,
    queries: &[Query],
    bench: &mut Bench<'_>,
) -> anyhow::Result<()> {
    bench.progress.set_message("searching as staff");
    let mut wire = Wire::open(&catalog.address).await?;
    let token = catalog.keys.staff_token(Permission::ALL);
    let mut took = Vec::new();
    for query in queries
        .iter()
        .filter(|query| !query.words.is_empty())
        .take(STAFF_SEARCHES)
    {
        let path = format!("/admin/v1/products?q={}", query.words.replace(' ', "+"));
        let request =
            format!("GET {path} HTTP/1.1\r\nHost: bench\r\nAuthorization: Bearer {token}\r\n\r\n");
        let began = Instant::now();
        let (status, _) = wire.exchange(request.as_bytes()).await?;
        ensure!(
            status == 200,
            "the search of staff for {:?} got the status {status}",
            query.words
        );
        took.push(began.elapsed().as_secs_f64() * 1e3);
    }
    took.sort_by(f64::total_cmp);
    let [median, p99] = [2, 100].map(|part| took[took.len() - 1 - took.len() / part]);
    bench
        .figures
        .push(Figure::new("search/staff", "median", median, "ms"));
    bench
        .figures
        .push(Figure::new("search/staff", "p99", p99, "ms").at_most(200.0));
    Ok(())
}

/// A table with an index over the words, as the documentation of PostgreSQL recommends.
async fn peer(sql: &mut PgConnection) -> anyhow::Result<()> {
    sql.execute(
        "create table peer as select number, content ->> 'category' as category, content ->> 'vendor' as vendor,
             (content -> 'variants' -> 0 -> 'price' ->> 'amount')::bigint as price,
             to_tsvector('english', concat_ws(' ', content ->> 'title', content ->> 'vendor', content ->> 'category', content ->> 'tags')) as words
         from product;
         create index peer_words on peer using gin (words); create index peer_category on peer (category); analyze peer; checkpoint",
    )
    .await?;
    Ok(())
}

/// The same page and the same counts, except for options and stock.
fn search_postgres(
    mut sql: PgConnection,
    queries: Rc<Vec<Query>>,
    at: Rc<RefCell<usize>>,
) -> impl AsyncFnMut() -> Option<u64> + 'static {
    async move || {
        let nth = next(&queries, &at);
        let query = &queries[nth];
        let search = "with hits as materialized (select number, category, vendor, price from peer
                 where ($1 = '' or words @@ plainto_tsquery('english', $1)) and ($2::text is null or category = $2)
                     and ($3::bigint is null or price <= $3))
             select (select json_agg(page) from (select content from product
                         where number in (select number from hits order by number desc limit 24)) as page)::text,
                 (select json_agg(counts) from (select category, count(*) from hits group by category order by 2 desc limit 50) as counts)::text,
                 (select json_agg(counts) from (select vendor, count(*) from hits group by vendor order by 2 desc limit 50) as counts)::text,
                 (select count(*) from hits), (select max(price) from hits)";
        let search = sqlx::query(search)
            .bind(&query.words)
            .bind(&query.category)
            .bind(query.max_price);
        search.fetch_one(&mut sql).await.ok().map(|_| 1)
    }
}

/// Changes prices, and measures the time until each region finds the new one.
async fn changes(regions: &[&Catalog], url: &str, bench: &mut Bench<'_>) -> anyhow::Result<()> {
    bench.progress.set_message("changing prices");
    let mut sql = PgConnection::connect(url).await?;
    let mut took = Vec::new();
    for nth in 0..CHANGES {
        let price = 1_000_000 + i64::from(nth);
        let change = "with changed as (
                 update product set content = jsonb_set(content, '{variants,0,price,amount}', to_jsonb($1::bigint)), version = version + 1
                 where number = (select max(number) from product) returning id),
             counter as (update change_counter set last = last + 1 returning last),
             noted as (insert into product_change (sequence, product_id) select last, id from counter, changed returning sequence)
             select handle from product where id = (select id from changed)";
        let handle: String = sqlx::query_scalar(change)
            .bind(price)
            .fetch_one(&mut sql)
            .await?;
        let began = Instant::now();
        sql.execute("notify catalog").await?;
        let wanted = format!("\"amount\":{price}");
        for region in regions {
            let mut wire = Wire::open(&region.address).await?;
            loop {
                let (_, body) = wire
                    .exchange(&get(&format!("/v1/products/{handle}")))
                    .await?;
                if String::from_utf8_lossy(body).contains(&wanted) {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        took.push(began.elapsed().as_secs_f64() * 1e3);
    }
    took.sort_by(f64::total_cmp);
    let median = took[took.len() / 2];
    bench.figures.push(
        Figure::new(
            "search/change",
            "a changed price in every region, median",
            median,
            "ms",
        )
        .at_most(1_000.0),
    );
    bench.figures.push(Figure::new(
        "search/change",
        "the slowest change",
        took[took.len() - 1],
        "ms",
    ));
    Ok(())
}
