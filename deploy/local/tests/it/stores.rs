//! Changes and checks the stock in both stores.

use chaos::{audit, check::conservation};
use inventory_api::ReceiveRequest;
use storefront_types::{CallContext, CommandId, Quantity, Sku};
use uuid::Uuid;

use super::running::{Running, eventually};

/// Adds units to a location.
pub(crate) async fn receive(running: &Running, sku: &str, units: u32) {
    let client = audit::inventory(&running.topology()).unwrap();
    let id = CommandId::new(Uuid::now_v7());
    let location = "eu-1".parse().unwrap();
    let request = ReceiveRequest {
        id,
        sku: Sku::parse(sku).unwrap(),
        location,
        quantity: Quantity::new(units).unwrap(),
    };
    client
        .receive(&CallContext::background(Uuid::new_v4()), &request)
        .await
        .unwrap();
}

/// Waits until both stores agree, and no order or reservation is open.
pub(crate) async fn stores_agree(running: &Running) {
    eventually("both stores to agree", async || {
        let totals = audit::read(&running.topology()).await.ok()?;
        let rest = totals.held.is_empty() && totals.unrecorded.is_empty();
        (rest && conservation(&totals).is_empty()).then_some(())
    })
    .await;
}
