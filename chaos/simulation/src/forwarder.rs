//! Forwards the home region's purchases to the other region, over a network that loses answers.

use std::time::Duration;

use async_trait::async_trait;
use orders_checkout::{Checkouts, ForwardedPurchase, ForwardedResult, Forwarder, NotForwarded};
use serde_json::{from_value, json};
use storefront_types::CallContext;
use tokio::time::{sleep, timeout};

use crate::{faults::Region, process::Process};

pub(crate) struct Peer {
    /// The current process of the other region.
    pub(crate) target: Box<dyn Fn() -> (Process, Checkouts) + Send + Sync>,
    pub(crate) sender: Process,
}

#[async_trait]
impl Forwarder for Peer {
    fn has_target(&self) -> bool {
        let world = &self.sender.world;
        self.sender.region() == Region::Home && world.percent(world.forwarded)
    }

    async fn forward(
        &self,
        context: &CallContext,
        purchase: ForwardedPurchase,
    ) -> Result<ForwardedResult, NotForwarded> {
        self.sender.runs().await;
        let world = &self.sender.world;
        let (peer, checkouts) = (self.target)();
        let checkouts = checkouts.with_context(context.clone());
        if peer.is_dead() {
            return Err(NotForwarded::Unsent);
        }
        let way = Duration::from_millis(world.distance_ms);
        let is_lost = world.elapsed() < world.faults.end() && world.percent(2 * world.loss);
        let delay = Duration::from_millis(if is_lost { world.random(0..4_000) } else { 0 });
        // The peer goes on without its client.
        let work = tokio::spawn(async move {
            sleep(way + delay).await;
            peer.runs().await;
            let result = checkouts
                .run_forwarded(from_value(json!(purchase)).unwrap())
                .await;
            peer.runs().await;
            sleep(way).await;
            from_value(json!(result)).unwrap()
        });
        let answer = timeout(Duration::from_millis(world.random(700..2_000)), work).await;
        self.sender.runs().await;
        let answer = answer.ok().filter(|_| !is_lost).map(Result::unwrap);
        world.note(format_args!("  forwarded, answered: {}", answer.is_some()));
        answer.ok_or(NotForwarded::Unanswered)
    }
}
