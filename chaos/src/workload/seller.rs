//! The seller of some test products. A shop cannot delete a seller, so all runs use the same one, and
//! pause it at their end.

use deploy_api::{ProcessKind, Topology};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use storefront_types::Currency;

use super::staff::{Staff, send};

pub(super) const ID: &str = "chaos-drill";

/// A seller with the same id and another name belongs to the merchant.
const NAME: &str = "Chaos drill test seller";

/// In minor units. A cart does not show it, so a checkout without a quote must be refused.
const SHIPPING_PRICE: i64 = 500;

const SHIPPING: &str = "/admin/v1/shipping";

fn path() -> String {
    catalog_api::paths::admin::SELLER.replace("{id}", ID)
}

fn shipping_method() -> String {
    format!("{ID}_post")
}

async fn find(staff: &Staff, path: &str) -> anyhow::Result<Option<Value>> {
    let response = staff.request(Method::GET, path)?.send().await?;
    match response.status() {
        StatusCode::NOT_FOUND => Ok(None),
        _ => Ok(Some(response.error_for_status()?.json().await?)),
    }
}

async fn decide(catalog: &Staff, decision: &Value) -> anyhow::Result<()> {
    let decisions = format!("{}/decisions", path());
    send(catalog.post(&decisions, decision)?).await.map(drop)
}

/// Adds the seller, or ends its pause.
pub(super) async fn admit(topology: &Topology) -> anyhow::Result<()> {
    let catalog = Staff::of(topology, ProcessKind::Catalog)?;
    match find(&catalog, &path()).await? {
        None => {
            let details = json!({
                "name": NAME, "address": "1 Test Lane", "country": "DE", "email": "seller@shopper.example",
                "phone": "030 123456", "tax_number": "DE123456789", "register_number": "HRB 1",
                "promises_lawful_goods": true,
            });
            let seller = json!({"id": ID, "details": details});
            send(catalog.post(catalog_api::paths::admin::SELLERS, &seller)?).await?;
        }
        Some(seller) if seller["details"]["name"] != NAME => {
            anyhow::bail!("the shop has another seller named {ID}; run without `seller = true`")
        }
        Some(seller) if seller["state"] == "active" => {}
        Some(_) => decide(&catalog, &json!({"state": "active"})).await?,
    }
    let check = format!("{}/identity-check", path());
    send(catalog.request(Method::PUT, &check)?).await?;
    Ok(())
}

/// Gives the seller a shipping method of its own, unless a killed run left it.
pub(super) async fn offer_shipping(topology: &Topology, currency: Currency) -> anyhow::Result<()> {
    let orders = Staff::of(topology, ProcessKind::Orders)?;
    let id = shipping_method();
    if find(&orders, &format!("{SHIPPING}/{id}")).await?.is_none() {
        let rates = [json!({"price": SHIPPING_PRICE})];
        let method = json!({"id": id, "seller": ID, "currency": currency, "rates": rates});
        send(orders.post(SHIPPING, &method)?).await?;
    }
    Ok(())
}

/// Does nothing in a shop without the seller.
pub(super) async fn pause(topology: &Topology) -> anyhow::Result<()> {
    let catalog = Staff::of(topology, ProcessKind::Catalog)?;
    let is_active =
        |seller: Value| seller["details"]["name"] == NAME && seller["state"] == "active";
    if !find(&catalog, &path()).await?.is_some_and(is_active) {
        return Ok(());
    }
    let orders = Staff::of(topology, ProcessKind::Orders)?;
    let method = format!("{SHIPPING}/{}", shipping_method());
    if find(&orders, &method).await?.is_some() {
        send(orders.change(Method::DELETE, &method).await?).await?;
    }
    let decision = json!({"state": "paused", "reason": "The drill has ended."});
    decide(&catalog, &decision).await
}
