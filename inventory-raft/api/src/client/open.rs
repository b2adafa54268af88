//! Lists the recent reservations that their owner has not finished.

use storefront_types::{CallContext, MAX_PAGE_LIMIT};
use uuid::Uuid;

use super::{Called, InventoryClient};
use crate::{Reservation, ReservationState};

/// Pages that one call reads for each state.
const MAX_PAGES: usize = 5;

impl InventoryClient {
    /// At least the holds and unacknowledged sales whose ids begin with the Unix time `since_ms` or a later
    /// one. `None` if there are too many.
    pub async fn open_reservations(
        &self,
        context: &CallContext,
        since_ms: u64,
    ) -> Called<Option<Vec<Reservation>>> {
        let first_id = Uuid::from_u128(u128::from(since_ms) << 80);
        let mut open = Vec::new();
        // In this order, a hold that is confirmed meanwhile is in one of the lists.
        for (state, start) in [
            (ReservationState::Reserved, first_id.to_string()),
            (
                ReservationState::Confirmed,
                format!("{since_ms}.{first_id}"),
            ),
        ] {
            let mut cursor = Some(start);
            for _ in 0..MAX_PAGES {
                let Some(after) = &cursor else { break };
                let page = self
                    .reservations(context, state, MAX_PAGE_LIMIT, Some(after))
                    .await?;
                open.extend(page.items);
                cursor = page.next_cursor;
            }
            if cursor.is_some() {
                return Ok(None);
            }
        }
        Ok(Some(open))
    }
}
