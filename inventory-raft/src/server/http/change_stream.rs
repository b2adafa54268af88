//! A stream of stock changes. Clients can resume it from a token.

use std::{sync::Arc, time::Duration};

use axum::{
    body::{Body, Bytes},
    extract::State,
    response::{IntoResponse, Response},
};
use http::header;
use inventory_api::StockChange;
use serde::Deserialize;
use storefront_service::{ProblemResponse, StrictQuery};
use storefront_types::{Problem, ProblemType};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout, timeout_at},
};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use utoipa::IntoParams;

use super::api::Api;
use crate::{
    clock,
    ledger::LogTime,
    raft::{RaftNode, SharedState},
};

/// Pause between two heartbeats. Readers show stock that is at most a second old, so they need one
/// before that.
const HEARTBEAT: Duration = Duration::from_millis(500);

/// Pause after a change. It merges the changes of a busy SKU, and limits the work for a reader to
/// 100 reads a second.
const MERGE: Duration = Duration::from_millis(10);

/// The node disconnects a reader that accepts nothing for this time. The reader resumes with its
/// last token.
const SLOW_READER: Duration = Duration::from_secs(10);

/// After this time, the node has every change that the reader's last node had. The leader's messages
/// need less, also to another continent.
const CATCH_UP: Duration = Duration::from_secs(2);

/// Chunks that may wait for a reader.
const CHUNKS: usize = 8;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct ChangesQuery {
    /// The token of the last line that the client has read. By default, the stream begins now.
    after: Option<String>,
}

/// Stock changes as newline-delimited JSON.
#[utoipa::path(get, path = inventory_api::paths::CHANGES, params(ChangesQuery), responses((status = 200, body = StockChange, content_type = "application/x-ndjson")))]
pub(super) async fn changes(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<ChangesQuery>,
) -> Result<Response, ProblemResponse> {
    let position = match query.after {
        None => api.node.shared.read().index(),
        Some(text) => text.parse().map_err(|_| {
            let reason = "must be a `token` from this stream";
            Problem::new(ProblemType::InvalidRequest)
                .detail(reason)
                .invalid_param("after", reason)
        })?,
    };
    let (sender, chunks) = mpsc::channel(CHUNKS);
    tokio::spawn(follow(
        api.node.clone(),
        position,
        sender,
        api.stopping.clone(),
    ));
    let headers = [
        (header::CONTENT_TYPE, "application/x-ndjson"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, Body::from_stream(ReceiverStream::new(chunks))).into_response())
}

type Chunk = Result<Bytes, std::convert::Infallible>;

async fn follow(
    node: Arc<RaftNode>,
    mut position: u64,
    reader: mpsc::Sender<Chunk>,
    stop: CancellationToken,
) {
    let began = Instant::now();
    let mut applied = node.shared.feed.subscribe();
    // A new reader gets a heartbeat at once, because it needs the age of its stock.
    let mut last_heartbeat: Option<Instant> = None;
    loop {
        // After a restore, an old token can be ahead of the whole log. The reader would wait for
        // changes that it has already missed.
        if node.is_complete_until(began + CATCH_UP) && position > node.shared.read().index() {
            let oldest = node.shared.read().index().to_string();
            let gap = chunk(&[StockChange::Compacted { oldest }]);
            let _ = timeout(SLOW_READER, reader.send(Ok(gap))).await;
            return;
        }
        // Check this in every round, because entries may arrive all the time.
        let is_due = last_heartbeat.is_none_or(|last| last.elapsed() >= HEARTBEAT);
        // Read the age first, so that the lines have all changes up to it.
        let now = node.agreed_time();
        let stream_age = began.elapsed();
        let age = is_due.then(|| node.state_age()).flatten();
        let newest = *applied.borrow();
        let (mut lines, next) = changes_after(&node.shared, position, now);
        let ended = matches!(lines.last(), Some(StockChange::Compacted { .. }));
        if is_due && !ended && next >= newest {
            lines.push(StockChange::Heartbeat {
                token: next.to_string(),
                as_of: age.map(|age| clock::date(now.minus(age))),
                age_ms: age.and_then(|age| age.as_millis().try_into().ok()),
                stream_ms: stream_age.as_millis().try_into().ok(),
            });
            last_heartbeat = Some(Instant::now());
        }
        if !lines.is_empty() {
            let sent = timeout(SLOW_READER, reader.send(Ok(chunk(&lines)))).await;
            if ended || !matches!(sent, Ok(Ok(()))) {
                return;
            }
        }
        position = next;
        // There may be more changes than one round reads.
        if position < *applied.borrow() {
            applied.mark_changed();
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = reader.closed() => return,
            changed = timeout_at(last_heartbeat.unwrap_or_else(Instant::now) + HEARTBEAT, applied.changed()) => match changed {
                Ok(Ok(())) => tokio::time::sleep(MERGE).await,
                Ok(Err(_)) => return,
                Err(_) => {}
            },
        }
    }
}

/// The changes after a log index, and the index after them. A reader that loses its connection
/// resumes with the token of its last line, so only the last line has the new index. The reader
/// then gets the other lines again.
fn changes_after(shared: &SharedState, after: u64, now: LogTime) -> (Vec<StockChange>, u64) {
    let applied = shared.read();
    let (changed, next) = match shared.feed.since(after) {
        Ok(found) => found,
        Err(compacted) => {
            return (
                vec![StockChange::Compacted {
                    oldest: compacted.oldest.to_string(),
                }],
                after,
            );
        }
    };
    let as_of = clock::date(applied.inventory.clock().min(now));
    let last = changed.len();
    let line = |(nth, sku): (usize, storefront_types::Sku)| {
        let stock = applied.inventory.stock(&sku)?;
        let on_hand = stock.on_hand();
        let reserved = stock.reserved();
        let available = stock.available();
        let token = if nth == last { next } else { after }.to_string();
        Some(StockChange::Stock {
            token,
            sku,
            version: stock.version,
            on_hand,
            reserved,
            available,
            as_of,
        })
    };
    ((1..).zip(changed).filter_map(line).collect(), next)
}

fn chunk(lines: &[StockChange]) -> Bytes {
    let mut bytes = Vec::with_capacity(160 * lines.len());
    for line in lines {
        // Plain data always serializes to a `Vec`.
        if serde_json::to_writer(&mut bytes, line).is_err() {
            bytes.extend_from_slice(b"{}");
        }
        bytes.push(b'\n');
    }
    bytes.into()
}
