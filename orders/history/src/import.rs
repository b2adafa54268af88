//! Adds and corrects orders from a file.

use std::collections::BTreeSet;

use futures_util::future::BoxFuture;
use orders_db::after_sale;
use shopify::{Export, ImportReport, history::ImportedOrder, messages, orders::OrderRecord};
use shopify_import::{Destination, Mode, StoredFile, run_imports};
use sqlx::{PgConnection, types::Json};
use storefront_service::{database::Held, jobs::Jobs};
use storefront_types::Message;
use tokio::sync::Notify;

use crate::store::History;

pub fn start_jobs(jobs: &mut Jobs, history: &History) {
    jobs.start(
        "order-imports",
        "uploaded order files are not imported",
        history,
        run_imports::<History>,
    );
}

impl Destination for History {
    type Record = OrderRecord;

    const NAME: &'static str = "orders";
    const PATH: &'static str = "/admin/v1/order-imports";

    fn queued() -> &'static Notify {
        static QUEUED: Notify = Notify::const_new();
        &QUEUED
    }

    fn open(file: StoredFile) -> Result<Export<StoredFile, OrderRecord>, Message> {
        shopify::orders::open(file)
    }

    /// It bypasses the circuit breaker, so that a slow import cannot take PostgreSQL from checkouts.
    fn connection(&self) -> BoxFuture<'_, Result<Held, sqlx::Error>> {
        Box::pin(after_sale(self.sql.acquire()))
    }

    fn store<'a>(
        &'a self,
        records: &'a [OrderRecord],
        mode: Mode,
    ) -> BoxFuture<'a, Result<ImportReport, sqlx::Error>> {
        Box::pin(async move {
            let mut sql = self.connection().await?;
            let known = look_up(&mut sql, records).await?;
            let (orders, report) = changes(records, known);
            if !mode.is_preview && !orders.is_empty() {
                save(&mut sql, &orders).await?;
            }
            Ok(report)
        })
    }
}

/// What the shop knows about an order in a file.
#[derive(sqlx::FromRow)]
struct Known {
    #[sqlx(json(nullable))]
    stored: Option<ImportedOrder>,
    is_number_taken: bool,
    is_contact_erased: bool,
}

/// One result for each record.
async fn look_up(
    sql: &mut PgConnection,
    records: &[OrderRecord],
) -> Result<Vec<Known>, sqlx::Error> {
    let mut ids = Vec::new();
    let mut numbers = Vec::new();
    let mut contacts = Vec::new();
    let mut phone_numbers = Vec::new();
    for OrderRecord { order, .. } in records {
        ids.push(order.id);
        numbers.push(order.number.as_str());
        let customer = order.customer.as_ref();
        contacts.push(customer.and_then(|one| one.contact.as_deref()));
        phone_numbers.push(customer.and_then(|one| one.phone_number.as_deref()));
    }
    let read = sqlx::query_as(
        "select (select content from imported_order where id = new.id) as stored,
                (select id from imported_order where number = lower(ltrim(new.number, '#')) limit 1) is not null as is_number_taken,
                (is_erased(new.contact) or is_erased(new.phone_number)) as is_contact_erased
         from unnest($1::uuid[], $2::text[], $3::text[], $4::text[]) with ordinality as new (id, number, contact, phone_number, nth) order by nth",
    );
    read.bind(ids)
        .bind(numbers)
        .bind(contacts)
        .bind(phone_numbers)
        .fetch_all(sql)
        .await
}

/// The new and the changed orders.
fn changes(records: &[OrderRecord], known: Vec<Known>) -> (Vec<ImportedOrder>, ImportReport) {
    let mut orders = Vec::new();
    let mut report = ImportReport::default();
    let mut ids = BTreeSet::new();
    for (record, known) in records.iter().zip(known) {
        // A number can have several spellings, and one statement cannot write a row twice.
        if !ids.insert(record.order.id) {
            report.existing += 1;
            continue;
        }
        let mut order = match &known.stored {
            Some(stored) => record.correcting(stored),
            None => record.order.clone(),
        };
        if known.is_contact_erased || order.customer.is_none() {
            // The file may name the erased person by mistake, and a removal is final.
            order.customer = known
                .stored
                .as_ref()
                .and_then(|stored| stored.customer.clone());
            report.erased += 1;
            report.remark(record.row, messages::export_person_erased());
        }
        match known.stored {
            Some(stored) if stored == order => {
                report.existing += 1;
                continue;
            }
            Some(_) => report.updated += 1,
            None => {
                report.imported += 1;
                if known.is_number_taken {
                    report.remark(record.row, messages::export_number_known());
                }
            }
        }
        orders.push(order);
    }
    (orders, report)
}

/// Checks for erasures again, because one may have come since [`look_up`].
async fn save(sql: &mut PgConnection, orders: &[ImportedOrder]) -> Result<(), sqlx::Error> {
    let save = sqlx::query(
        "insert into imported_order (id, number, placed_at, contact, content)
         select (one ->> 'id')::uuid, lower(ltrim(one ->> 'number', '#')), (one ->> 'placed_at')::timestamptz,
                one #>> '{customer,contact}', one
         from (select case when is_erased(given #>> '{customer,contact}') or is_erased(given #>> '{customer,phone_number}')
                           then given - 'customer' else given end as one
               from jsonb_array_elements($1) given offset 0) new
         on conflict (id) do update
         set contact = case when imported_order.content ? 'customer' then excluded.contact end,
             content = case when imported_order.content ? 'customer' then excluded.content else excluded.content - 'customer' end",
    );
    save.bind(Json(orders)).execute(sql).await.map(drop)
}
