//! The port through which a purchase reaches another instance of `orders`.

use std::time::Duration;

use async_trait::async_trait;
use inventory_api::InAdvanceRequest;
use orders_records::AcceptedOrder;
use serde::{Deserialize, Serialize};
use storefront_types::{CallContext, LocationId};

use super::purchase::{Step, Task};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ForwardedPurchase {
    pub(crate) task: Task,
    pub(crate) order: AcceptedOrder,
    pub(crate) preferred: Vec<LocationId>,
    pub(crate) allowances: Vec<InAdvanceRequest>,
    /// The provider compares a repeated request with the first, so the home region's settings count.
    pub(crate) shop_url: String,
    pub(crate) hold: Duration,
    pub(crate) responds_async: bool,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct ForwardedResult(pub(crate) Step);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotForwarded {
    /// The other instance did nothing.
    Unsent,
    /// It may do the work, now or later.
    Unanswered,
}

/// The instance of `orders` beside the inventory's leader and PostgreSQL's primary.
#[async_trait]
pub trait Forwarder: Send + Sync {
    /// Returns whether there is one in a distant region.
    fn has_target(&self) -> bool;

    async fn forward(
        &self,
        context: &CallContext,
        purchase: ForwardedPurchase,
    ) -> Result<ForwardedResult, NotForwarded>;
}
