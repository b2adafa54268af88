//! Orders that follow each other, and those of them that share a parcel.

use orders_api::order_number;
use orders_http::database_failed;
use orders_records::OrderAggregate;
use serde::Serialize;
use storefront_service::ProblemResponse;
use storefront_types::OrderId;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::app::App;

#[derive(Serialize, ToSchema)]
pub(crate) struct LinkedOrder {
    id: OrderId,
    number: String,
}

impl From<OrderId> for LinkedOrder {
    fn from(id: OrderId) -> Self {
        let number = order_number(id);
        Self { id, number }
    }
}

#[derive(Default, Serialize, ToSchema)]
pub(crate) struct LinkedOrders {
    /// The order to which this one adds items, or whose items it replaces. Only `GET` has this field and
    /// the next three.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(inline)]
    follows: Option<LinkedOrder>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(inline)]
    followed_by: Vec<LinkedOrder>,
    /// Drafts that follow this order, and that nobody has placed or paid yet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    open_drafts: Vec<Uuid>,
    /// The linked orders that can go into one parcel with this one now, the oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(inline)]
    ships_with: Vec<LinkedOrder>,
}

/// Sellers send parcels of their own.
fn waits_for_parcel(order: &OrderAggregate) -> bool {
    let quote = &order.priced.quote;
    order.state.may_pack() && quote.parts.is_empty() && quote.shipping.pick_up.is_none()
}

impl App {
    pub(crate) async fn linked_orders(
        &self,
        order: &OrderAggregate,
    ) -> Result<LinkedOrders, ProblemResponse> {
        let followers = self.drafts().followers(order.id).await;
        let followers = followers.map_err(database_failed)?;
        let mut linked = LinkedOrders::default();
        for follower in &followers {
            match follower.order {
                Some(id) if id == order.id => linked.follows = Some(follower.follows.into()),
                _ if follower.follows != order.id => {}
                Some(id) => linked.followed_by.push(id.into()),
                None => linked.open_drafts.push(follower.draft),
            }
        }
        if !waits_for_parcel(order) {
            return Ok(linked);
        }
        let root = followers.first().map(|first| first.follows);
        let placed = followers.iter().filter_map(|follower| follower.order);
        let mut others: Vec<OrderId> = root.into_iter().chain(placed).collect();
        others.retain(|id| *id != order.id);
        for id in others {
            let other = self.states.read(id).await.map_err(database_failed)?;
            if other.is_some_and(|other| waits_for_parcel(&other) && other.address == order.address)
            {
                linked.ships_with.push(id.into());
            }
        }
        Ok(linked)
    }
}
