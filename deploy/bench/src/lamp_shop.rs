//! A shop for [`crate::browser`]: a lamp of its own and one of a seller, a coupon, a first-order
//! discount, cards and bank transfers.

use std::time::Duration;

use deploy::{Payments, Programs, Spec};
use deploy_api::Topology;
use reqwest::Method;
use serde_json::json;
use storefront_types::{Money, SELLER_PREFIX};
use tokio::{runtime::Runtime, time::sleep};

use crate::{bench_topology::BenchTopology, colleague::Colleague, purchases::receive_with};

pub(super) const SKU: &str = "LAMP";
pub(super) const COUPON: &str = "BENCH";

/// By then, every region has the settings and the products.
const PROPAGATION_TIME: Duration = Duration::from_secs(6);

pub(super) fn sellers_sku() -> String {
    format!("{SELLER_PREFIX}potter:{SKU}")
}

pub(super) fn start(
    spec: Spec,
    programs: &Programs,
    runtime: &Runtime,
) -> anyhow::Result<BenchTopology> {
    let products = tempfile::Builder::new().suffix(".csv").tempfile()?;
    let export = format!(
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty\nlamp,Lamp,Title,Default Title,{SKU},20.00,1000000\n"
    );
    std::fs::write(&products, export)?;
    let name = format!("bench-lamps-{}", std::process::id());
    let shop = BenchTopology::open(
        name,
        false,
        &spec.with_payments(Payments::Sandbox),
        programs,
    )?;
    shop.import(&[products.path().to_owned()])?;
    runtime.block_on(prepare(&shop.supervisor.topology()))?;
    Ok(shop)
}

async fn prepare(topology: &Topology) -> anyhow::Result<()> {
    let owner = Colleague::sign_in(topology).await?;
    let ways = json!({"bank_transfer": {"is_on": true, "text": "IBAN PT50 0002 0123", "days": 7}});
    let market = json!({"id": "portugal", "currency": "USD", "countries": ["PT"], "default_country": "PT",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    owner.send("markets", &market).await?;
    let effect = json!({"kind": "order", "off": {"ppm": 100_000}});
    let coupon =
        json!({"id": "bench", "code": COUPON, "max_redemptions": 10_000, "effect": effect});
    owner.send("discounts", &coupon).await?;
    let welcome = json!({"id": "welcome", "conditions": {"first_order": true}, "effect": effect});
    owner.send("discounts", &welcome).await?;

    let details = json!({"name": "Potter", "address": "1 Test Lane", "country": "DE", "phone": "030 123456",
        "email": "seller@shopper.example", "tax_number": "DE123456789", "register_number": "HRB 1",
        "promises_lawful_goods": true});
    owner
        .send("sellers", &json!({"id": "potter", "details": details}))
        .await?;
    let check = owner.request(Method::PUT, "sellers/potter/identity-check");
    check.send().await?.error_for_status()?;
    let post = json!({"id": "potter_post", "seller": "potter", "currency": "USD", "rates": [{"price": 500}]});
    owner.send("shipping", &post).await?;
    let price = Money::new(2_000, "USD".parse()?);
    let lamp = json!({"state": "published", "handle": "lamp-potter", "title": "Clay lamp", "owner": "potter",
        "manufacturer": "Potter", "warnings": "Gets hot.", "variants": {sellers_sku(): {"price": price}}});
    owner.send("products", &lamp).await?;
    receive_with(&topology.inventory()?, &[sellers_sku().parse()?]).await?;
    sleep(PROPAGATION_TIME).await;
    Ok(())
}
