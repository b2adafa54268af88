//! The event feed: whoever follows its cursors gets every event, or learns that the cursor has expired.
//!
//! Events are sorted by their places, and a page ends below the oldest open transaction, so no event
//! appears behind a cursor. A cursor always stands on an event and remembers it. If PostgreSQL still
//! has that event, it has not gone back before it, and gives all new events later places.

mod cursor;

use sqlx::{AssertSqlSafe, FromRow, PgConnection};
use storefront_service::events::Place;
use time::OffsetDateTime;

pub use self::cursor::FeedCursor;
use crate::envelope::{PendingEvent, envelope};

/// A page with a filter looks at this many events, so that a rare type cannot make it slow.
const MAX_SCAN: i64 = 5_000;

/// A page ends after this many bytes. The dashboard forwards several times as much.
const MAX_PAGE_BYTES: usize = 1024 * 1024;

// Each statement reads all tables, so that no row escapes while the relay moves it. The sinks and
// their parked events do not matter. Each table has its own limit, or PostgreSQL would sort all rows.
const COLUMNS: &str = "transaction_id, id, topic, key, sequence, payload, created_at";
const AT: &str = "transaction_id = $2 and id = $3";
const LAST: &str = "transaction_id < $2 order by transaction_id desc, id desc limit 1";
const NEXT: &str = "(transaction_id, id) > ($2, $3) order by transaction_id, id limit $4";

/// All transactions with a lower id have ended.
const OLDEST_OPEN: &str = "(select pg_snapshot_xmin(pg_current_snapshot())::text::bigint)";

/// Where a page begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FeedStart {
    Oldest,
    Now,
    After(FeedCursor),
}

#[derive(Clone, Copy, Debug)]
pub struct FeedRequest<'a> {
    pub start: FeedStart,
    /// Empty: all types.
    pub types: &'a [String],
    pub limit: u32,
    pub with_test_orders: bool,
}

#[derive(Clone, Debug)]
pub struct FeedPage {
    /// As the sinks get them.
    pub envelopes: Vec<String>,
    pub next: FeedCursor,
    pub has_more: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FeedRefusal {
    /// Events after the cursor were deleted.
    Forgotten,
    /// PostgreSQL lost the event of the cursor, or was restored with other transaction ids.
    Lost,
    /// Try again: this server is a standby, or the relay has not adopted it yet.
    NotReady,
}

/// What decides whether a cursor is valid.
#[derive(FromRow)]
struct Bounds {
    /// The same for a primary and its standbys. Each other server has its own transaction ids.
    server: i64,
    is_standby: bool,
    oldest_open: i64,
    forgotten_transaction: Option<i64>,
    forgotten_row: Option<i64>,
    /// The event at the place of the cursor.
    key: Option<String>,
    sequence: Option<i32>,
    created_at: Option<OffsetDateTime>,
}

impl Bounds {
    async fn read(
        sql: &mut PgConnection,
        request: &FeedRequest<'_>,
        at: Place,
    ) -> sqlx::Result<Self> {
        let read = sqlx::query_as(AssertSqlSafe(format!(
            "select system_identifier as server, pg_is_in_recovery() as is_standby, {OLDEST_OPEN} as oldest_open,
                 forgotten.transaction_id as forgotten_transaction, forgotten.row_id as forgotten_row, key, sequence, created_at
             from pg_control_system() left join outbox_forgotten forgotten on true
                 left join ((select {COLUMNS} from outbox_delivered where {AT})
                            union all (select {COLUMNS} from outbox where {AT})
                            union all (select {COLUMNS} from test_event where $1::boolean and {AT})) known on true"
        )));
        let read = read.bind(request.with_test_orders);
        let read = read.bind(at.transaction_id).bind(at.row_id);
        read.fetch_one(sql).await
    }

    /// The last of the deleted events.
    fn forgotten(&self) -> Option<Place> {
        Some(Place {
            transaction_id: self.forgotten_transaction?,
            row_id: self.forgotten_row?,
        })
    }

    /// The cursor before the oldest kept event.
    fn oldest(&self) -> Result<FeedCursor, FeedRefusal> {
        match self.forgotten() {
            None => Ok(FeedCursor::BEGINNING),
            Some(place) if place.transaction_id >= self.oldest_open => Err(FeedRefusal::NotReady),
            Some(place) => Ok(FeedCursor::after_deleted(self.server, place)),
        }
    }

    fn has_event_of(&self, cursor: FeedCursor) -> bool {
        let (Some(key), Some(sequence), Some(at)) = (&self.key, self.sequence, self.created_at)
        else {
            return false;
        };
        cursor == FeedCursor::after_event(self.server, cursor.place, (key, sequence, at))
    }

    fn check(&self, cursor: FeedCursor) -> Result<(), FeedRefusal> {
        let forgotten = self.forgotten();
        if self.is_standby {
            // It may lack the event only for a moment.
            return Err(FeedRefusal::NotReady);
        }
        if forgotten > Some(cursor.place) {
            return Err(FeedRefusal::Forgotten);
        }
        let is_last_deleted = forgotten == Some(cursor.place) && cursor.server == self.server;
        let is_known =
            cursor == FeedCursor::BEGINNING || is_last_deleted || self.has_event_of(cursor);
        is_known.then_some(()).ok_or(FeedRefusal::Lost)
    }
}

#[derive(FromRow)]
struct FeedRow {
    #[sqlx(flatten)]
    event: PendingEvent,
    /// The filter does not want it, but it is the last of [`MAX_SCAN`] events, or the last of all.
    is_skipped: bool,
    /// Counts the events after the cursor from 1.
    nth: i64,
}

fn cursor_after(server: i64, event: &PendingEvent) -> FeedCursor {
    let identity = (event.key.as_str(), event.sequence, event.created_at);
    FeedCursor::after_event(server, event.place(), identity)
}

async fn newest(
    sql: &mut PgConnection,
    request: &FeedRequest<'_>,
    oldest_open: i64,
) -> sqlx::Result<Option<PendingEvent>> {
    let read = sqlx::query_as(AssertSqlSafe(format!(
        "select id as row_id, transaction_id, topic, key, sequence, '' as payload, created_at
         from ((select {COLUMNS} from outbox_delivered where {LAST})
               union all (select {COLUMNS} from outbox where {LAST})
               union all (select {COLUMNS} from test_event where $1::boolean and {LAST})) event
         where {LAST}"
    )));
    let read = read.persistent(false).bind(request.with_test_orders);
    read.bind(oldest_open).fetch_optional(sql).await
}

/// Returns one row more than the page has, if there is one.
async fn following(
    sql: &mut PgConnection,
    request: &FeedRequest<'_>,
    after: Place,
) -> sqlx::Result<Vec<FeedRow>> {
    let read = sqlx::query_as(AssertSqlSafe(format!(
        "select id as row_id, transaction_id, topic, key, sequence, payload::text as payload, created_at, is_skipped, nth
         from (select *, cardinality($5::text[]) > 0 and topic <> all($5) as is_skipped,
                   row_number() over in_order as nth, lead(id) over in_order is null as is_last
               from (select * from ((select {COLUMNS} from outbox_delivered where {NEXT})
                                    union all (select {COLUMNS} from outbox where {NEXT})
                                    union all (select {COLUMNS} from test_event where $1::boolean and {NEXT})) event
                     where transaction_id < {OLDEST_OPEN} and {NEXT}) scanned
               window in_order as (order by transaction_id, id)) numbered
         where is_last or not is_skipped order by transaction_id, id limit $6"
    )));
    let rows = i64::from(request.limit) + 1;
    // A stored plan from the time of an empty table would read all of it.
    read.persistent(false)
        .bind(request.with_test_orders)
        .bind(after.transaction_id)
        .bind(after.row_id)
        .bind(if request.types.is_empty() {
            rows
        } else {
            MAX_SCAN
        })
        .bind(request.types)
        .bind(rows)
        .fetch_all(sql)
        .await
}

fn page(after: FeedCursor, server: i64, rows: &[FeedRow], limit: u32) -> sqlx::Result<FeedPage> {
    let mut page = FeedPage {
        envelopes: Vec::new(),
        next: after,
        has_more: rows.last().is_some_and(|last| last.nth == MAX_SCAN),
    };
    let mut bytes = 0;
    for row in rows {
        if !row.is_skipped {
            if page.envelopes.len() >= limit as usize || bytes > MAX_PAGE_BYTES {
                page.has_more = true;
                break;
            }
            let text = envelope(&row.event).map_err(|why| sqlx::Error::Decode(why.into()))?;
            bytes += text.len();
            page.envelopes.push(text);
        }
        page.next = cursor_after(server, &row.event);
    }
    Ok(page)
}

/// Reads one page of the feed.
pub async fn read_feed(
    sql: &mut PgConnection,
    request: &FeedRequest<'_>,
) -> sqlx::Result<Result<FeedPage, FeedRefusal>> {
    let after = match request.start {
        FeedStart::After(cursor) => cursor,
        start => {
            let bounds = Bounds::read(sql, request, Place::default()).await?;
            let oldest = match bounds.oldest() {
                Ok(oldest) => oldest,
                Err(refusal) => return Ok(Err(refusal)),
            };
            if start == FeedStart::Now {
                let newest = newest(sql, request, bounds.oldest_open).await?;
                let newest = newest.filter(|event| event.place() > oldest.place);
                let end = newest.map_or(oldest, |event| cursor_after(bounds.server, &event));
                return page(end, bounds.server, &[], request.limit).map(Ok);
            }
            oldest
        }
    };
    let rows = following(sql, request, after.place).await?;
    // Afterwards, so that it also notices what was deleted during the read.
    let bounds = Bounds::read(sql, request, after.place).await?;
    match bounds.check(after) {
        Ok(()) => page(after, bounds.server, &rows, request.limit).map(Ok),
        // A caller without a cursor has nothing that could expire.
        Err(_) if request.start == FeedStart::Oldest => Ok(Err(FeedRefusal::NotReady)),
        Err(refusal) => Ok(Err(refusal)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLACE: Place = Place {
        transaction_id: 700,
        row_id: 3,
    };

    fn bounds() -> Bounds {
        Bounds {
            server: 1,
            is_standby: false,
            oldest_open: 800,
            forgotten_transaction: None,
            forgotten_row: None,
            key: Some("order".to_owned()),
            sequence: Some(2),
            created_at: Some(OffsetDateTime::UNIX_EPOCH),
        }
    }

    #[test]
    fn a_cursor_needs_its_own_event_on_its_own_server() {
        let cursor = FeedCursor::after_event(1, PLACE, ("order", 2, OffsetDateTime::UNIX_EPOCH));
        assert_eq!(bounds().check(cursor), Ok(()));
        let restored = Bounds {
            server: 2,
            ..bounds()
        };
        let rewound = Bounds {
            key: None,
            ..bounds()
        };
        // A database that went back in time uses places and versions again.
        let later = OffsetDateTime::UNIX_EPOCH + time::Duration::MICROSECOND;
        let rewritten = Bounds {
            created_at: Some(later),
            ..bounds()
        };
        for bounds in [restored, rewound, rewritten] {
            assert_eq!(bounds.check(cursor), Err(FeedRefusal::Lost));
            assert_eq!(bounds.check(FeedCursor::BEGINNING), Ok(()));
        }
        let standby = Bounds {
            is_standby: true,
            key: None,
            ..bounds()
        };
        assert_eq!(standby.check(cursor), Err(FeedRefusal::NotReady));
    }

    #[test]
    fn the_feed_has_no_start_while_a_new_event_could_sort_before_a_deleted_one() {
        let deleted = |transaction| Bounds {
            forgotten_transaction: Some(transaction),
            forgotten_row: Some(3),
            ..bounds()
        };
        assert_eq!(
            deleted(700).oldest(),
            Ok(FeedCursor::after_deleted(1, PLACE))
        );
        assert_eq!(deleted(800).oldest(), Err(FeedRefusal::NotReady));
    }
}
