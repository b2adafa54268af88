//! The documents in PostgreSQL, and the queue of those that need a number.
//!
//! Triggers put an invoice into the queue when the money arrives or the first goods leave, and a
//! credit note when money goes back. So a sale of thousands of orders a second does not wait for
//! numbers without gaps.

use orders_api::Address;
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::Jurisdiction;
use sqlx::{AssertSqlSafe, Row, postgres::PgRow, types::Json};
use storefront_types::{OrderId, enum_names};
use time::OffsetDateTime;
use uuid::Uuid;

use super::content::Content;

/// Documents of one transaction. It takes some milliseconds, because events wait for the oldest
/// transaction.
pub(super) const BATCH_SIZE: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Invoice,
    CreditNote,
}

enum_names!(Kind, Invoice = "invoice", CreditNote = "credit_note");

impl Kind {
    /// How its amounts count in a sum.
    pub(crate) const fn sign(self) -> i64 {
        match self {
            Self::Invoice => 1,
            Self::CreditNote => -1,
        }
    }
}

/// Names one document of an order: the version is 1 for an invoice, and that of the refund for a
/// credit note.
pub(super) type Key = (Uuid, &'static str, i32);

/// A document that needs a number.
#[derive(Clone, Copy, Debug)]
pub(super) struct Due {
    pub(super) order: OrderId,
    pub(super) kind: Kind,
    pub(super) version: i32,
    pub(super) taxed_at: OffsetDateTime,
}

impl Due {
    /// Whether it has waited so long that it gets its number before its content.
    pub(super) fn is_old(&self) -> bool {
        OffsetDateTime::now_utc() - self.taxed_at > time::Duration::DAY
    }
}

/// A document that gets its number next.
#[derive(Debug)]
pub(super) struct Ready {
    pub(super) due: Due,
    pub(super) address: Address,
    pub(super) content: Content,
}

/// A document that has its number.
#[derive(Clone, Debug)]
pub(crate) struct Issued {
    pub(crate) kind: Kind,
    pub(crate) number: i64,
    pub(crate) order: OrderId,
    pub(crate) issued_at: OffsetDateTime,
    /// Decides about the month of the tax.
    pub(crate) taxed_at: OffsetDateTime,
    /// The delivery address at that time. It is the buyer's, unless the content has another one.
    pub(crate) address: Address,
    /// The number of the order's invoice.
    pub(crate) invoice: Option<i64>,
    pub(crate) invoice_issued_at: Option<OffsetDateTime>,
    pub(crate) invoice_taxed_at: Option<OffsetDateTime>,
    /// `None` for an older document whose order is in the archive.
    pub(crate) content: Option<Content>,
}

impl Issued {
    /// The number of this document as people read it.
    pub(crate) fn name(&self) -> String {
        self.name_of(self.kind, self.number)
    }

    /// The buyer's company, or else the name.
    pub(crate) fn buyer(&self) -> &str {
        let billing = self
            .content
            .as_ref()
            .and_then(|content| content.particulars.billing.as_ref());
        let named = billing.and_then(|billing| {
            let name = billing.address.as_ref().map(|address| &address.name);
            billing.company.as_ref().or(name)
        });
        named.unwrap_or(&self.address.name)
    }

    /// Where the tax belongs. An older document names only its address, or the country of its pickup.
    pub(crate) fn jurisdiction(&self) -> Option<Jurisdiction> {
        let content = self.content.as_ref()?;
        let (country, region) = match &content.picked_up_in {
            Some(country) => (country, None),
            None => (&self.address.country, self.address.region.as_deref()),
        };
        let stored = content.particulars.jurisdiction.clone();
        stored.or_else(|| Some(Jurisdiction::of_address(country.parse().ok()?, region)))
    }

    /// The number of the invoice that a credit note corrects.
    pub(crate) fn corrected(&self) -> Option<String> {
        let invoice = self.invoice.filter(|_| self.kind == Kind::CreditNote)?;
        Some(self.name_of(Kind::Invoice, invoice))
    }

    /// Each seller and each kind is counted separately, so their numbers begin differently.
    fn name_of(&self, kind: Kind, number: i64) -> String {
        let on_behalf = self
            .content
            .as_ref()
            .and_then(|content| content.on_behalf.as_ref());
        let seller =
            on_behalf.map(|on_behalf| format!("{}-", on_behalf.of.as_str().to_uppercase()));
        let letters = match kind {
            Kind::Invoice => "INV",
            Kind::CreditNote => "CN",
        };
        format!("{}{letters}-{number:06}", seller.unwrap_or_default())
    }
}

const READ: &str = "
    select kind, number, order_id, issued_at, coalesce(taxed_at, issued_at) as taxed_at, address, content,
        invoice, invoice_issued_at, invoice_taxed_at
    from document left join lateral (
        select number as invoice, issued_at as invoice_issued_at, coalesce(taxed_at, issued_at) as invoice_taxed_at from document sale
        where sale.order_id = document.order_id and sale.kind = 'invoice' limit 1
    ) corrected on true where ";

fn unreadable(error: impl std::error::Error + Send + Sync + 'static) -> sqlx::Error {
    sqlx::Error::Decode(Box::new(error))
}

fn kind(row: &PgRow) -> Result<Kind, sqlx::Error> {
    let name: &str = row.try_get("kind")?;
    Kind::parse(name)
        .ok_or_else(|| sqlx::Error::Decode(format!("there is no document {name:?}").into()))
}

pub(super) fn issued(row: &PgRow) -> Result<Issued, sqlx::Error> {
    let content: Option<serde_json::Value> = row.try_get("content")?;
    Ok(Issued {
        kind: kind(row)?,
        number: row.try_get("number")?,
        order: OrderId::new(row.try_get("order_id")?),
        issued_at: row.try_get("issued_at")?,
        taxed_at: row.try_get("taxed_at")?,
        address: row.try_get::<Json<Address>, _>("address")?.0,
        invoice: row.try_get("invoice")?,
        invoice_issued_at: row.try_get("invoice_issued_at")?,
        invoice_taxed_at: row.try_get("invoice_taxed_at")?,
        content: content
            .map(serde_json::from_value)
            .transpose()
            .map_err(unreadable)?,
    })
}

pub(super) async fn find(
    sql: &Connections,
    order: OrderId,
    kind: Kind,
    version: i32,
) -> Result<Option<Issued>, DatabaseError> {
    let read = AssertSqlSafe(format!(
        "{READ} order_id = $1 and kind = $2 and version = $3"
    ));
    let found = within(async {
        let find = sqlx::query(read).bind(order.uuid()).bind(kind.as_str());
        find.bind(version).fetch_optional(sql).await
    });
    Ok(found.await?.as_ref().map(issued).transpose()?)
}

/// The place of a document among those of a period.
pub(crate) type Place = (OffsetDateTime, String, i64);

/// Returns up to `limit` documents whose tax belongs to a period, after one of them.
pub(super) async fn of_period(
    sql: &Connections,
    (from, to): (OffsetDateTime, OffsetDateTime),
    after: Option<&Place>,
    limit: i64,
) -> Result<Vec<Issued>, DatabaseError> {
    let read = AssertSqlSafe(format!(
        "{READ} taxed_at >= $1 and taxed_at < $2 and ($3::timestamptz is null or (taxed_at, kind, number) > ($3, $4, $5))
         order by taxed_at, kind, number limit $6"
    ));
    let (at, name, number) = match after {
        Some((at, name, number)) => (Some(*at), name.as_str(), *number),
        None => (None, "", 0),
    };
    let rows = within(async {
        let page = sqlx::query(read).bind(from).bind(to).bind(at);
        page.bind(name)
            .bind(number)
            .bind(limit)
            .fetch_all(sql)
            .await
    });
    Ok(rows
        .await?
        .iter()
        .map(issued)
        .collect::<Result<_, sqlx::Error>>()?)
}

/// Returns the next documents that need a number, in the order of payments and refunds, and then
/// those that need only their content.
pub(super) async fn next(sql: &Connections) -> Result<Vec<Due>, DatabaseError> {
    let next = sqlx::query(AssertSqlSafe(format!(
        "select order_id, kind, version, taxed_at from document_due where try_after <= now()
         order by only_content, taxed_at, order_id, version limit {BATCH_SIZE}"
    )));
    let rows = within(next.fetch_all(sql)).await?;
    let due = |row: &PgRow| {
        Ok(Due {
            order: OrderId::new(row.try_get("order_id")?),
            kind: kind(row)?,
            version: row.try_get("version")?,
            taxed_at: row.try_get("taxed_at")?,
        })
    };
    Ok(rows.iter().map(due).collect::<Result<_, sqlx::Error>>()?)
}

/// Returns whether the order has documents in the queue.
pub(super) async fn is_due(sql: &Connections, order: OrderId) -> Result<bool, DatabaseError> {
    let waits = sqlx::query_scalar("select exists (select from document_due where order_id = $1)");
    within(waits.bind(order.uuid()).fetch_one(sql)).await
}

/// Tries a document again later, so that it does not keep the others waiting.
pub(super) async fn postpone(sql: &Connections, due: Due) -> Result<(), DatabaseError> {
    let later = sqlx::query(
        "update document_due set try_after = now() + interval '5 minutes'
         where order_id = $1 and kind = $2 and version = $3",
    );
    let later = later.bind(due.order.uuid()).bind(due.kind.as_str());
    within(later.bind(due.version).execute(sql)).await.map(drop)
}

/// Removes a document whose order does not exist.
pub(super) async fn forget(sql: &Connections, due: Due) -> Result<(), DatabaseError> {
    let forget =
        sqlx::query("delete from document_due where order_id = $1 and kind = $2 and version = $3");
    let forget = forget.bind(due.order.uuid()).bind(due.kind.as_str());
    within(forget.bind(due.version).execute(sql))
        .await
        .map(drop)
}

/// The columns of some documents.
#[derive(Default)]
struct Columns {
    orders: Vec<Uuid>,
    kinds: Vec<&'static str>,
    versions: Vec<i32>,
    numbers: Vec<i64>,
    sellers: Vec<String>,
    addresses: Vec<Json<Address>>,
    contents: Vec<Json<Content>>,
    taxed: Vec<OffsetDateTime>,
    currencies: Vec<String>,
    /// What counts as sales.
    totals: Vec<i64>,
    taxes: Vec<i64>,
}

impl Columns {
    fn add(&mut self, ready: &Ready, number: i64) {
        let Ready {
            due,
            address,
            content,
        } = ready;
        self.orders.push(due.order.uuid());
        self.kinds.push(due.kind.as_str());
        self.versions.push(due.version);
        self.numbers.push(number);
        self.sellers.push(content.seller.in_lines());
        self.addresses.push(Json(address.clone()));
        self.taxed.push(due.taxed_at);
        self.currencies.push(content.currency.to_string());
        self.totals.push(content.total - content.for_gift_cards);
        self.taxes.push(content.tax());
        self.contents.push(Json(content.clone()));
    }
}

fn key(due: &Due) -> Key {
    (due.order.uuid(), due.kind.as_str(), due.version)
}

/// Gives the next numbers to these documents, in their order. Instances wait for each other here,
/// and a transaction that fails gives its numbers back. A document that has only a number keeps
/// it, and gets its content.
pub(super) async fn issue(sql: &Connections, ready: &[Ready]) -> Result<(), DatabaseError> {
    within(async {
        let mut transaction = sql.begin().await?;
        let last = sqlx::query_as::<_, (String, i64)>(
            "select kind, last from document_number order by kind for update",
        );
        let mut last = last.fetch_all(&mut *transaction).await?;
        let orders: Vec<Uuid> = ready.iter().map(|one| one.due.order.uuid()).collect();
        let kinds: Vec<&str> = ready.iter().map(|one| one.due.kind.as_str()).collect();
        let versions: Vec<i32> = ready.iter().map(|one| one.due.version).collect();
        // Another instance may have been faster.
        let taken = sqlx::query_as::<_, (Uuid, String, i32, bool)>(
            "delete from document_due due using unnest($1::uuid[], $2::text[], $3::integer[]) as ready (order_id, kind, version)
             where due.order_id = ready.order_id and due.kind = ready.kind and due.version = ready.version
             returning due.order_id, due.kind, due.version,
                 (select true from document known
                  where known.order_id = due.order_id and known.kind = due.kind and known.version = due.version limit 1) is not null",
        );
        let taken = taken.bind(orders).bind(kinds).bind(versions);
        let taken = taken.fetch_all(&mut *transaction).await?;
        let mut new = Columns::default();
        let mut old = Columns::default();
        for ready in ready {
            let is_own = |row: &&(Uuid, String, i32, bool)| {
                (row.0, row.1.as_str(), row.2) == key(&ready.due)
            };
            let Some((.., has_number)) = taken.iter().find(is_own) else {
                continue;
            };
            if *has_number {
                old.add(ready, 0);
                continue;
            }
            let kind = ready.due.kind.as_str();
            if let Some((_, last)) = last.iter_mut().find(|(name, _)| name == kind) {
                *last += 1;
                new.add(ready, *last);
            }
        }
        let (kinds, numbers): (Vec<String>, Vec<i64>) = last.into_iter().unzip();
        sqlx::query(
            "with counted as (
                 update document_number set last = new.last from unnest($12::text[], $13::bigint[]) as new (kind, last)
                 where document_number.kind = new.kind
             )
             insert into document (kind, number, order_id, version, seller, address, content, taxed_at, currency, total, tax)
             select * from unnest($1::text[], $2::bigint[], $3::uuid[], $4::integer[], $5::text[], $6::jsonb[], $7::jsonb[],
                 $8::timestamptz[], $9::text[], $10::bigint[], $11::bigint[])",
        )
        .bind(&new.kinds)
        .bind(&new.numbers)
        .bind(&new.orders)
        .bind(&new.versions)
        .bind(&new.sellers)
        .bind(&new.addresses)
        .bind(&new.contents)
        .bind(&new.taxed)
        .bind(&new.currencies)
        .bind(&new.totals)
        .bind(&new.taxes)
        .bind(kinds)
        .bind(numbers)
        .execute(&mut *transaction)
        .await?;
        if old.orders.is_empty() {
            return transaction.commit().await;
        }
        sqlx::query(
            "update document set content = ready.content, taxed_at = ready.taxed_at, currency = ready.currency, total = ready.total, tax = ready.tax
             from unnest($1::uuid[], $2::text[], $3::integer[], $4::jsonb[], $5::timestamptz[], $6::text[], $7::bigint[], $8::bigint[])
                 as ready (order_id, kind, version, content, taxed_at, currency, total, tax)
             where document.order_id = ready.order_id and document.kind = ready.kind and document.version = ready.version
                 and document.content is null",
        )
        .bind(&old.orders)
        .bind(&old.kinds)
        .bind(&old.versions)
        .bind(&old.contents)
        .bind(&old.taxed)
        .bind(&old.currencies)
        .bind(&old.totals)
        .bind(&old.taxes)
        .execute(&mut *transaction)
        .await?;
        transaction.commit().await
    })
    .await
}
