//! The parts of orders: which ones are late, what messages to their sellers say, and where their goods
//! go back to.

use std::sync::Arc;

use axum::extract::{Path, State};
use http::StatusCode;
use orders_api::{LatePart, Order, PartForSeller, ReturnState, paths::admin};
use storefront_service::{ProblemResponse, Staff, background_context, private};
use storefront_types::{MAX_PAGE_LIMIT, OrderId, Page, SellerId};

use crate::{
    database::{after_sale, give_way},
    state::{Answer, Desk, Shop, database_unavailable, no_such_order, unavailable},
};

/// Lists up to 200 parts of orders that their sellers have not shipped in the promised time, the
/// latest one last.
#[utoipa::path(get, path = admin::LATE_PARTS, extensions(("x-permission" = json!("orders")), ("x-seller" = json!(true))),
    responses((status = 200, body = Page<LatePart>)))]
pub(super) async fn late(State(desk): State<Arc<Desk>>, staff: Staff) -> Answer {
    let scope = staff.scope();
    let items = desk.life.late_parts(scope.as_argument(), MAX_PAGE_LIMIT);
    let page = Page {
        items: items.await.map_err(database_unavailable)?,
        next_cursor: None,
    };
    Ok(private(StatusCode::OK, &page))
}

/// The part of a seller for `notifications`, which has no staff token.
pub(super) async fn for_message(
    State(shop): State<Arc<Shop>>,
    Path((id, seller)): Path<(OrderId, SellerId)>,
) -> Answer {
    give_way().await;
    let desk = &shop.desk;
    let found = after_sale(desk.life.read(id)).await;
    let found = found.map_err(database_unavailable)?;
    let detail = found.and_then(|order| order.for_seller(&seller));
    let detail = detail.ok_or_else(no_such_order)?;
    let details = desk.seller_details(&seller).await?;
    let part = PartForSeller {
        detail,
        email: details.email,
        language: details.language,
        time_zone: desk.business.zone().to_string(),
    };
    Ok(private(StatusCode::OK, &part))
}

impl Desk {
    /// The details of a seller that the catalog does not know are empty.
    async fn seller_details(
        &self,
        seller: &SellerId,
    ) -> Result<catalog_api::SellerDetails, ProblemResponse> {
        let context = background_context();
        let found = self.documents.catalog.seller(&context, seller).await;
        let found = found.map_err(|error| {
            tracing::warn!(%error, %seller, "no catalog says who a seller is");
            unavailable("the shop cannot read the address of a seller now; try again")
        })?;
        Ok(found.map(|record| record.details).unwrap_or_default())
    }

    /// Says for each part with an open return where its goods go.
    pub(super) async fn add_return_addresses(
        &self,
        order: &mut Order,
    ) -> Result<(), ProblemResponse> {
        for part in &mut order.cost.parts {
            let is_expected = order.returns.iter().any(|request| {
                let mut units = request.lines.iter();
                request.state == ReturnState::Requested
                    && units.any(|units| part.goods.skus.contains(&units.sku))
            });
            if is_expected {
                part.return_address = match &part.goods.seller {
                    Some(seller) => self.seller_details(seller).await?.address_for_returns(),
                    None => self.business.return_address(),
                };
            }
        }
        Ok(())
    }
}
