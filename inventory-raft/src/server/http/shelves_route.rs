//! The read before a count of the shelf.

use std::{collections::BTreeSet, sync::Arc};

use axum::extract::State;
use inventory_api::{MAX_SHELVES, ShelfStock, Shelves, ShelvesRequest};
use storefront_service::StrictJson;
use storefront_types::Sku;

use super::{
    api::Api,
    convert, error,
    query_routes::{Answer, invalid},
};
use crate::{clock, storage::limits::MAX_BATCH_BODY_BYTES};

/// The stock of many SKUs at one moment, with their shortfalls and their unacknowledged sales. Changes
/// nothing. Linearizable.
#[utoipa::path(post, path = inventory_api::paths::SHELVES, request_body = ShelvesRequest, responses((status = 200, body = Shelves)))]
pub(super) async fn shelves(
    State(api): State<Arc<Api>>,
    StrictJson(request): StrictJson<ShelvesRequest, MAX_BATCH_BODY_BYTES>,
) -> Answer {
    if request.skus.len() > MAX_SHELVES {
        return Err(invalid("skus", &format!("name at most {MAX_SHELVES} SKUs")));
    }
    let skus: BTreeSet<&Sku> = request.skus.iter().collect();
    api.linearize().await?;
    let as_of = clock::date(api.node.as_of());
    let shelves = {
        let applied = api.node.shared.read();
        let item = |sku: &&Sku| {
            let stock = applied.inventory.stock(sku)?;
            Some(ShelfStock {
                stock: convert::stock(sku, stock, applied.index(), as_of),
                shortfall: stock.at.shortfall.clone(),
            })
        };
        let sales = applied.inventory.unacknowledged_of(&skus);
        let sale = |(id, sale)| convert::reservation(id, sale, false);
        Shelves {
            items: skus.iter().filter_map(item).collect(),
            unacknowledged: sales.map(|sales| sales.into_iter().map(sale).collect()),
            can_correct: true,
        }
    };
    Ok(error::found(shelves, &api.node.view()))
}
