//! Cancels orders for which no money came in time, so that their units return to stock.

use std::time::Duration;

use orders_api::TIME_LIMIT;
use orders_db::DatabaseError;
use storefront_service::jobs::{Job, skip_failed};
use storefront_types::OrderId;

use crate::{LifeCommand, LifeStore, TransitionError, Wish};

/// Pause between two passes. The merchant sets the time in days.
const EVERY: Duration = Duration::from_secs(5);

/// Orders of one pass. Each takes some milliseconds.
const PAGE: i64 = 100;

/// Staff and other programs read it. The message to the shopper has a text of its own.
const REASON: &str = "No money came in time.";

/// Never ends.
pub(crate) async fn run(life: LifeStore, job: Job) {
    job.every(EVERY, || pass(&life)).await;
}

async fn pass(life: &LifeStore) -> Result<(), DatabaseError> {
    for order in life.unpaid(PAGE).await? {
        skip_failed(order, expire(life, order).await);
    }
    Ok(())
}

async fn expire(life: &LifeStore, order: OrderId) -> Result<(), DatabaseError> {
    match life.transition(&expiry(order)).await {
        Ok(found) if found.life.balance() == 0 => {
            tracing::info!(%order, "an order has ended for which no money came in time");
            // Former versions of `orders` end an order without a look at this list.
            life.forget_unpaid(order).await
        }
        // Some money came at the last moment, or a parcel left.
        Ok(_) => life.keep_unpaid(order).await,
        Err(TransitionError::Database(error)) => Err(error),
        Err(error) => {
            tracing::error!(%error, %order, "an order stays, although no money came in time; staff must look at it");
            life.keep_unpaid(order).await
        }
    }
}

fn expiry(order: OrderId) -> Wish {
    Wish {
        order,
        command: LifeCommand::Expire,
        actor: TIME_LIMIT.to_owned(),
        reason: Some(REASON.to_owned()),
        key: None,
        seen: None,
    }
}
