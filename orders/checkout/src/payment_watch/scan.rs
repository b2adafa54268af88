//! Reads the reservations of one state again and again, a page at a time.

use std::time::Duration;

use inventory_api::{ClientError, Reservation, ReservationState};
use storefront_service::background_context;

use crate::ports::Inventory;

/// Pause between two pages, and while a read of the provider can become due. A page covers 10,000
/// reservations of all states, so most shops have one.
pub(super) const SHORT_PAUSE: Duration = Duration::from_secs(1);

const LONG_PAUSE: Duration = Duration::from_secs(10);

/// The recovery ignores what is younger than `min_age`, so a few scans in that time are enough.
pub(super) fn idle_pause(min_age: Duration) -> Duration {
    (min_age / 3).clamp(SHORT_PAUSE, LONG_PAUSE)
}

pub(super) struct Scan {
    state: ReservationState,
    cursor: Option<String>,
    /// It has read the last page at least once.
    pub(super) has_finished: bool,
}

impl Scan {
    pub(super) fn of(state: ReservationState) -> Self {
        Self {
            state,
            cursor: None,
            has_finished: false,
        }
    }

    /// Begins again after the last page.
    pub(super) async fn next_page(
        &mut self,
        inventory: &dyn Inventory,
    ) -> Result<Vec<Reservation>, ClientError> {
        let context = background_context();
        let page = inventory.reservation_page(&context, self.state, self.cursor.as_deref());
        let page = page.await?;
        self.cursor = page.next_cursor;
        self.has_finished |= self.cursor.is_none();
        Ok(page.items)
    }

    pub(super) fn has_more(&self) -> bool {
        self.cursor.is_some()
    }
}
