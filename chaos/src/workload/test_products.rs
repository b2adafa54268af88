//! Creates and deletes the products of a run. Its shoppers buy no others, so the merchant's stock
//! stays as it is.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use catalog_api::{AdminListItem, ProductPage, ShopProfile, paths};
use deploy_api::{ProcessKind, Topology};
use inventory_api::{AdjustRequest, Consistency, InventoryClient, OutcomeCode, ReceiveRequest};
use reqwest::{Client, Method, RequestBuilder, Response};
use serde_json::json;
use storefront_types::{
    CallContext, CommandId, Currency, MAX_PAGE_LIMIT, Money, Page, Quantity, Sku,
};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::{
    catalogue::{Offer, product},
    staff::{Staff, instances},
};
use crate::audit;

/// Begins the handle, which is also the SKU. Only a product with this prefix and [`TITLE`] is ever
/// deleted.
const PREFIX: &str = "chaos-drill-";
const TITLE: &str = "Chaos drill test product (do not order)";

/// In minor units.
const PRICE: i64 = 2_000;

const PRODUCTS: usize = 16;

/// More than shoppers buy in the longest run: 10 a second for 3 hours, with 6 units each, buy
/// 648,000.
pub(super) const PLENTY: u32 = 1_000_000;

/// The stock of the products that sell out, so that shoppers compete for the last unit.
const SCARCE: [u32; 2] = [20, 100];

/// Timeout for new products to reach the search index of every region.
const INDEX_TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(50);

fn context() -> CallContext {
    CallContext::background(Uuid::new_v4())
}

async fn send(request: RequestBuilder) -> anyhow::Result<Response> {
    let response = request.send().await?;
    let status = response.status();
    if !status.is_success() {
        bail!("the catalog answers {status}: {}", response.text().await?);
    }
    Ok(response)
}

/// Creates the products that shoppers buy outside of a flash sale.
pub(crate) async fn assortment(topology: &Topology) -> anyhow::Result<Vec<Offer>> {
    let mut stock = SCARCE.to_vec();
    stock.resize(PRODUCTS, PLENTY);
    create(topology, &stock)
        .await
        .context("cannot create the test products")
}

/// Creates a product for each number of units, and waits until every catalog sells them.
pub(super) async fn create(topology: &Topology, stock: &[u32]) -> anyhow::Result<Vec<Offer>> {
    let staff = Staff::of(topology, ProcessKind::Catalog)?;
    let inventory = audit::inventory(topology)?;
    let mut processes = topology.processes.iter();
    let node = processes.find(|process| process.kind == ProcessKind::Inventory);
    let region = &node.context("the topology has no inventory")?.region;
    let price = Money::new(PRICE, currency(&staff).await?);
    let run = &Uuid::new_v4().simple().to_string()[..8];
    let mut offers = Vec::new();
    for (nth, units) in stock.iter().enumerate() {
        let handle = format!("{PREFIX}{run}-{nth}");
        let sku = Sku::parse(&handle)?;
        let fields = json!({
            "state": "published", "handle": handle, "title": TITLE, "discountable": false,
            "variants": {sku.as_str(): {"price": price}},
        });
        send(
            staff
                .request(Method::POST, paths::admin::PRODUCTS)?
                .json(&fields),
        )
        .await?;
        let receipt = ReceiveRequest {
            id: CommandId::new(Uuid::now_v7()),
            sku: sku.clone(),
            location: format!("{region}-1").parse()?,
            quantity: Quantity::new(*units)?,
        };
        let outcome = inventory.receive(&context(), &receipt).await?.outcome;
        ensure!(
            outcome == OutcomeCode::Ok,
            "cannot add units of {sku}: {outcome:?}"
        );
        offers.push(Offer { handle, sku });
    }
    let http = Client::new();
    for catalog in instances(topology, ProcessKind::Catalog) {
        let indexed = async {
            for offer in &offers {
                while product(&http, catalog, &offer.handle).await.is_err() {
                    sleep(POLL).await;
                }
            }
        };
        let indexed = timeout(INDEX_TIMEOUT, indexed).await;
        indexed.with_context(|| format!("the catalog {catalog} does not show new products"))?;
    }
    Ok(offers)
}

/// A currency in which the shop sells, so that its shipping rates apply.
async fn currency(staff: &Staff) -> anyhow::Result<Currency> {
    let shop: ShopProfile = send(staff.request(Method::GET, paths::SHOP)?)
        .await?
        .json()
        .await?;
    let language = shop.languages.first();
    if let Some(chosen) = language.and_then(|language| shop.currencies.get(language)) {
        return Ok(*chosen);
    }
    let page: ProductPage = send(staff.request(Method::GET, paths::PRODUCTS)?)
        .await?
        .json()
        .await?;
    Ok(page
        .items
        .first()
        .map_or(Currency::USD, |item| item.price.currency()))
}

/// Deletes all test products, including those of a killed run. A failure is only a warning, because
/// it must not hide the verdict.
pub(crate) async fn clean_up(topology: &Topology) {
    if let Err(error) = delete_all(topology).await {
        eprintln!(
            "Products named {TITLE:?} may still be on sale. Delete them in the dashboard, or run a drill again: {error:#}"
        );
    }
}

async fn delete_all(topology: &Topology) -> anyhow::Result<()> {
    let staff = Staff::of(topology, ProcessKind::Catalog)?;
    let search = format!(
        "{}?q=chaos+drill+test&limit={MAX_PAGE_LIMIT}",
        paths::admin::PRODUCTS
    );
    let mut skus = Vec::new();
    let mut next = Some(search.clone());
    while let Some(path) = next {
        let page: Page<AdminListItem> = send(staff.request(Method::GET, &path)?)
            .await?
            .json()
            .await?;
        next = page
            .next_cursor
            .map(|cursor| format!("{search}&cursor={cursor}"));
        let is_test = |item: &&AdminListItem| {
            item.title == TITLE && item.handle.starts_with(PREFIX) && item.owner.is_none()
        };
        for item in page.items.iter().filter(is_test) {
            let path = paths::admin::PRODUCT.replace("{id}", &item.revision.id.to_string());
            let version = format!("\"{}\"", item.revision.version);
            send(
                staff
                    .request(Method::DELETE, &path)?
                    .header("if-match", version),
            )
            .await?;
            skus.extend(Sku::parse(&item.handle).ok());
        }
    }
    let inventory = audit::inventory(topology)?;
    for sku in &skus {
        set_available(&inventory, sku, 0).await?;
    }
    Ok(())
}

/// A test product has one location, or none if a run was killed before it added the stock.
pub(super) async fn set_available(
    inventory: &InventoryClient,
    sku: &Sku,
    units: u64,
) -> anyhow::Result<()> {
    let stock = inventory
        .stock(&context(), sku, Consistency::Linearizable)
        .await?;
    let at = stock.and_then(|stock| stock.locations.into_iter().next());
    let Some(at) = at.filter(|at| at.available != units) else {
        return Ok(());
    };
    let adjustment = AdjustRequest {
        id: CommandId::new(Uuid::now_v7()),
        sku: sku.clone(),
        location: at.location,
        quantity: i64::try_from(units)? - i64::try_from(at.available)?,
    };
    let outcome = inventory.adjust(&context(), &adjustment).await?.outcome;
    ensure!(
        outcome == OutcomeCode::Ok,
        "cannot set the stock of {sku}: {outcome:?}"
    );
    Ok(())
}
