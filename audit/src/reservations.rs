//! Streams all reservations of the inventory. It requests the next pages while the audit reads the
//! current one.

use anyhow::Context;
use futures_util::{Stream, TryStreamExt, stream};
use inventory_api::{
    ChangeKind, InventoryClient, MAX_WITHOUT_MEMOS, Reservation, ReservationState,
};
use storefront_types::{CallContext, ReservationId};
use time::OffsetDateTime;
use tokio::sync::mpsc;
use uuid::Uuid;

use crate::comparison::{ReservationSummary, lines};

/// Pages in the queue. Four pages of 2,000 reservations need two megabytes.
const MAX_QUEUED_PAGES: usize = 4;

/// The time on the clock that stamps reservations, in milliseconds since 1970. If the leader does
/// not tell it, this machine's clock stands in.
pub(super) async fn log_time_ms(
    client: &InventoryClient,
    context: &CallContext,
) -> anyhow::Result<u64> {
    let placement = client.placement(context).await;
    let placement = placement.context("cannot reach the inventory")?;
    let clock = placement.log_clock;
    Ok(clock.map_or_else(|| ms(OffsetDateTime::now_utc()), |clock| clock.now_ms))
}

pub(super) fn ms(at: OffsetDateTime) -> u64 {
    u64::try_from(at.unix_timestamp_nanos() / 1_000_000).unwrap_or_default()
}

/// Sorted by id.
pub(super) fn reservations(
    client: InventoryClient,
    context: CallContext,
) -> impl Stream<Item = anyhow::Result<ReservationSummary>> + Send {
    let (pages, read) = mpsc::channel(MAX_QUEUED_PAGES);
    tokio::spawn(async move {
        let mut cursor = None;
        loop {
            let page = client
                .all_reservations(&context, MAX_WITHOUT_MEMOS, cursor.as_deref())
                .await;
            cursor = page.as_ref().ok().and_then(|page| page.next_cursor.clone());
            // The audit ended early.
            if pages.send(page).await.is_err() || cursor.is_none() {
                return;
            }
        }
    });
    let pages = stream::unfold(
        read,
        |mut read| async move { Some((read.recv().await?, read)) },
    );
    pages
        .map_ok(|page| {
            stream::iter(
                page.items
                    .into_iter()
                    .map(|found| Ok(of_reservation(found))),
            )
        })
        .try_flatten()
        .map_err(|error: inventory_api::ClientError| {
            anyhow::Error::from(error).context("cannot reach the inventory")
        })
}

/// Reads the current state of one reservation.
pub(super) async fn reservation(
    client: &InventoryClient,
    context: &CallContext,
    id: Uuid,
) -> anyhow::Result<Option<ReservationSummary>> {
    let found = client
        .reservation(context, ReservationId::new(id))
        .await
        .context("cannot reach the inventory")?;
    Ok(found.map(of_reservation))
}

fn of_reservation(found: Reservation) -> ReservationSummary {
    let confirmed = found
        .changes
        .iter()
        .find(|of| matches!(of.change, ChangeKind::Confirmed | ChangeKind::Purchased));
    ReservationSummary {
        id: found.id.uuid(),
        state: found.state,
        confirmed_at_ms: confirmed.map(|change| ms(change.at)),
        expires_at_ms: found
            .expires_at
            .filter(|_| found.state == ReservationState::Reserved)
            .map(ms),
        lines: lines(
            found
                .lines
                .into_iter()
                .map(|line| (line.sku.to_string(), line.quantity)),
        ),
    }
}
