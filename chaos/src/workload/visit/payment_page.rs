//! Pays on the page of the test provider.

use super::visitor::{Visitor, with_fields};
use crate::workload::shopper::TIMEOUT;

/// The test provider approves the first card, and declines the second.
pub(in crate::workload) const GOOD_CARD: &str = "pm_card_visa";
pub(super) const BAD_CARD: &str = "pm_card_chargeDeclined";

impl Visitor<'_> {
    /// Returns whether the provider answered. It shows its page again after a bad card.
    pub(super) async fn pay(&mut self, path: &str, card: &str) -> bool {
        let Some(provider) = &self.shop.provider else {
            return false;
        };
        let request = self.shop.http.post(format!("http://{provider}{path}"));
        let request = with_fields(request.timeout(TIMEOUT), &[("choice", card)]);
        self.ask("pay", request).await.is_success()
    }
}
