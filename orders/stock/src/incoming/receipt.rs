//! Adds the units of received deliveries to the inventory. PostgreSQL has each command first, and
//! the inventory executes it once, so any instance can repeat it.

use std::time::Duration;

use inventory_api::{
    BatchRequest, ClientError, CommandRequest, InventoryClient, OutcomeCode, ReceiveRequest,
};
use orders_db::{Connections, DatabaseError, Wakeup, within};
use sqlx::{PgConnection, Row, postgres::PgRow};
use storefront_service::{
    background_context,
    jobs::{Job, finish_item, skip_failed},
};
use storefront_types::{CommandId, Quantity, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::shelf::ShelfReader;

/// Pause between two looks for receipts that a crash or an outage has left.
const PAUSE: Duration = Duration::from_secs(2);

/// Receipts of one look.
const BATCH_SIZE: i64 = 100;

const WAITING: &str =
    "select * from incoming_receipt where answered_at is null order by command limit $1";

/// The units of a refused receipt are expected again, so that staff see them.
const ANSWERED: &str = "
    with answered as (
        update incoming_receipt set answered_at = now(), is_refused = $2 where command = $1 and answered_at is null returning *)
    update incoming_delivery
    set state = 'expected', quantity = quantity + settled, received = received - units, is_unconfirmed = true, version = version + 1
    from answered where id = delivery_id and is_refused";

/// Whether the stock has the units of a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Booking {
    Done,
    /// The inventory has not decided. `orders` repeats the command.
    Waiting,
    Refused,
}

fn command(row: &PgRow) -> Result<ReceiveRequest, sqlx::Error> {
    fn unreadable(error: impl std::error::Error + Send + Sync + 'static) -> sqlx::Error {
        sqlx::Error::Decode(Box::new(error))
    }
    let location: &str = row.try_get("location")?;
    let units = u32::try_from(row.try_get::<i64, _>("units")?).map_err(unreadable)?;
    Ok(ReceiveRequest {
        id: CommandId::new(row.try_get("command")?),
        sku: Sku::parse(row.try_get("sku")?).map_err(unreadable)?,
        location: location.parse().map_err(unreadable)?,
        quantity: Quantity::new(units).map_err(unreadable)?,
    })
}

async fn send(
    inventory: &InventoryClient,
    request: &ReceiveRequest,
) -> Result<Booking, ClientError> {
    let batch = BatchRequest {
        commands: vec![CommandRequest::Receive(request.clone())],
    };
    let outcomes = inventory.batch(&background_context(), &batch).await?;
    orders_db::fault::after("booking");
    Ok(match outcomes.first().map(|first| first.outcome) {
        Some(OutcomeCode::Ok) => Booking::Done,
        // The clock of the inventory reaches the time in the id later.
        Some(OutcomeCode::IdFromFuture) | None => Booking::Waiting,
        Some(outcome) => {
            let sku = request.sku.as_str();
            tracing::warn!(%outcome, sku, "the inventory refused the units of a delivery");
            Booking::Refused
        }
    })
}

/// After a restore, the inventory lacks what it received since its snapshot. Repeats these
/// commands.
pub async fn book_again_since(
    sql: &mut PgConnection,
    inventory: &InventoryClient,
    since: OffsetDateTime,
) -> anyhow::Result<()> {
    let again =
        "update incoming_receipt set answered_at = null where answered_at >= $1 and not is_refused";
    sqlx::query(again).bind(since).execute(&mut *sql).await?;
    loop {
        let waiting = sqlx::query(WAITING).bind(BATCH_SIZE);
        let rows = waiting.fetch_all(&mut *sql).await?;
        if rows.is_empty() {
            return Ok(());
        }
        for row in &rows {
            let request = command(row)?;
            let booking = send(inventory, &request).await?;
            anyhow::ensure!(
                booking != Booking::Waiting,
                "the clock of the inventory is behind; correct it, and repeat the command"
            );
            let answered = sqlx::query(ANSWERED).bind(request.id.uuid());
            let answered = answered.bind(booking == Booking::Refused);
            answered.execute(&mut *sql).await?;
        }
    }
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Receipts {
    pub sql: Connections,
    pub inventory: InventoryClient,
}

impl Receipts {
    /// Sends a receipt to the inventory, unless that has answered before.
    pub(crate) async fn book(&self, id: Uuid) -> Result<Booking, DatabaseError> {
        let find = sqlx::query("select * from incoming_receipt where command = $1").bind(id);
        let row = within(find.fetch_one(&self.sql)).await?;
        let answered_at: Option<OffsetDateTime> = row.try_get("answered_at")?;
        let is_refused: bool = row.try_get("is_refused")?;
        match answered_at {
            Some(_) if is_refused => Ok(Booking::Refused),
            Some(_) => Ok(Booking::Done),
            None => self.attempt(&command(&row)?).await,
        }
    }

    async fn attempt(&self, request: &ReceiveRequest) -> Result<Booking, DatabaseError> {
        let shelves = ShelfReader {
            sql: self.sql.clone(),
            inventory: self.inventory.clone(),
        };
        let before = shelves
            .before_receipt(&request.sku, &request.location)
            .await;
        let booking = send(&self.inventory, request).await;
        let booking = skip_failed(&request.sku, booking).unwrap_or(Booking::Waiting);
        if let Some(before) = before.filter(|_| booking == Booking::Done) {
            shelves
                .follow_goods(&before, request.id, &request.location)
                .await;
        }
        if booking != Booking::Waiting {
            let answered = sqlx::query(ANSWERED).bind(request.id.uuid());
            let answered = answered.bind(booking == Booking::Refused);
            within(answered.execute(&self.sql)).await?;
        }
        Ok(booking)
    }

    async fn book_waiting(&self) -> Result<(), DatabaseError> {
        let waiting = sqlx::query(WAITING).bind(BATCH_SIZE);
        for row in within(waiting.fetch_all(&self.sql)).await? {
            if let Some(request) = skip_failed("a receipt", command(&row)) {
                finish_item(&request.sku, self.attempt(&request).await);
            }
        }
        Ok(())
    }

    /// Finishes the receipts whose requests failed halfway. Never ends.
    pub async fn run(self, job: Job) {
        let due =
            "select true from incoming_receipt where answered_at is null order by command limit 1";
        Wakeup::on_row(due, PAUSE)
            .run(&job, || self.book_waiting())
            .await;
    }
}
