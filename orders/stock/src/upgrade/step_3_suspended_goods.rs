//! Releases up to `2eb37e8e` suspended no digital goods when the money of their order left.

use orders_db::{Connections, within};

/// Makes the digital goods of every order due again that lacks money or has a suspended card.
pub(crate) async fn compare_with_orders(sql: &Connections) {
    let want = sqlx::query(
        "update provision set done_at = null, due_at = now() where done_at is not null and order_id in (
             select order_id from awaited_payment where missing > 0
             union all select suspended_by from gift_card where suspended_by is not null)",
    );
    if let Err(error) = within(want.execute(sql)).await {
        tracing::info!(%error, "the next start compares suspended gift cards with their orders");
    }
}
