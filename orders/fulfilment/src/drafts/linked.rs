//! Orders that follow each other, and those of them that share a parcel.

use orders_api::OrderDetail;
use orders_http::database_failed;
use orders_records::OrderAggregate;
use storefront_service::ProblemResponse;
use storefront_types::OrderId;

use crate::app::App;

/// Sellers send parcels of their own.
fn waits_for_parcel(order: &OrderAggregate) -> bool {
    let quote = &order.priced.quote;
    order.state.may_pack() && quote.parts.is_empty() && quote.shipping.pick_up.is_none()
}

impl App {
    pub(crate) async fn add_linked_orders(
        &self,
        order: &OrderAggregate,
        detail: &mut OrderDetail,
    ) -> Result<(), ProblemResponse> {
        let followers = self.drafts().followers(order.id).await;
        let followers = followers.map_err(database_failed)?;
        for follower in &followers {
            match follower.order {
                Some(id) if id == order.id => detail.follows = Some(follower.follows.into()),
                _ if follower.follows != order.id => {}
                Some(id) => detail.followed_by.push(id.into()),
                None => detail.open_drafts.push(follower.draft),
            }
        }
        if !waits_for_parcel(order) {
            return Ok(());
        }
        let root = followers.first().map(|first| first.follows);
        let placed = followers.iter().filter_map(|follower| follower.order);
        let mut others: Vec<OrderId> = root.into_iter().chain(placed).collect();
        others.retain(|id| *id != order.id);
        for id in others {
            let other = self.states.read(id).await.map_err(database_failed)?;
            if other.is_some_and(|other| waits_for_parcel(&other) && other.address == order.address)
            {
                detail.ships_with.push(id.into());
            }
        }
        Ok(())
    }
}
