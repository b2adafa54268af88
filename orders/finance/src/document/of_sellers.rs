//! The invoices and credit notes that the shop issues on behalf of sellers, in PostgreSQL.
//!
//! Each seller has numbers without gaps. A document is stored when it is due, and gets its number and
//! the seller's name as soon as the seller has a tax number. A credit note names the issuer of its
//! invoice, even if the seller has become another company since.

use catalog_api::SellerDetails;
use orders_api::Address;
use orders_db::{Connections, DatabaseError, within};
use sqlx::{AssertSqlSafe, Connection, Row, types::Json};
use storefront_types::{OrderId, SellerId};
use time::OffsetDateTime;

use super::{
    content::{Content, Seller},
    numbers::{Due, Issued, Kind, Place, issued},
    style::Style,
};

/// Documents of one transaction, and sellers of one query.
pub(super) const BATCH_SIZE: usize = 100;

const READ: &str = "
    select kind, number, order_id, issued_at, taxed_at, address, content, invoice, invoice_issued_at, invoice_taxed_at
    from seller_document document left join lateral (
        select number as invoice, issued_at as invoice_issued_at, taxed_at as invoice_taxed_at from seller_document
        where order_id = document.order_id and kind = 'invoice' and seller = document.seller limit 1
    ) corrected on true where number is not null and ";

const NUMBER: &str = "
    with next as (
        select order_id, kind, version, row_number() over (partition by kind order by taxed_at, order_id, version) as nth
        from (select * from seller_document where seller = $1 and number is null order by taxed_at, order_id, version limit $3) waiting
    ), numbered as (
        update seller_document document set issued_at = now(),
            content = jsonb_set(content, '{seller}', coalesce((
                select invoice.content -> 'seller' from seller_document invoice
                where invoice.order_id = document.order_id and invoice.kind = 'invoice' and invoice.seller = $1 and invoice.number is not null), $2)),
            number = nth + case next.kind when 'invoice' then last_invoice else last_credit_note end
        from next, seller_document_number last
        where last.seller = $1 and document.seller = $1 and (document.order_id, document.kind, document.version) = (next.order_id, next.kind, next.version)
        returning document.kind
    )
    update seller_document_number set last_invoice = last_invoice + (select count(*) from numbered where kind = 'invoice'),
        last_credit_note = last_credit_note + (select count(*) from numbered where kind = 'credit_note')
    where seller = $1 returning (select count(*) from numbered)";

/// Stores a document once.
pub(super) async fn add(
    sql: &Connections,
    seller: &SellerId,
    due: &Due,
    address: &Address,
    content: &Content,
) -> Result<(), DatabaseError> {
    let add = sqlx::query(
        "insert into seller_document (order_id, kind, version, seller, taxed_at, address, content)
         values ($1, $2, $3, $4, $5, $6, $7) on conflict do nothing",
    );
    let add = add
        .bind(due.order.uuid())
        .bind(due.kind.as_str())
        .bind(due.version);
    let add = add
        .bind(seller.as_str())
        .bind(due.taxed_at)
        .bind(Json(address))
        .bind(Json(content));
    within(add.execute(sql)).await.map(drop)
}

fn sellers(names: &[String]) -> Vec<SellerId> {
    names.iter().filter_map(|name| name.parse().ok()).collect()
}

/// Returns the next sellers who have documents without a number.
pub(super) async fn waiting(
    sql: &Connections,
    after: Option<&SellerId>,
) -> Result<Vec<SellerId>, DatabaseError> {
    let next = sqlx::query_scalar::<_, String>(
        "select distinct seller from seller_document where number is null and seller > $1 order by seller limit $2",
    );
    let next = next
        .bind(after.map_or("", SellerId::as_str))
        .bind(BATCH_SIZE as i64);
    Ok(sellers(&within(next.fetch_all(sql)).await?))
}

/// Returns the sellers whose document of an order has no number.
pub(super) async fn waiting_in(
    sql: &Connections,
    (order, kind, version): (OrderId, Kind, i32),
) -> Result<Vec<SellerId>, DatabaseError> {
    let read = sqlx::query_scalar::<_, String>(
        "select seller from seller_document where order_id = $1 and kind = $2 and version = $3 and number is null order by seller",
    );
    let read = read.bind(order.uuid()).bind(kind.as_str()).bind(version);
    Ok(sellers(&within(read.fetch_all(sql)).await?))
}

pub(super) async fn count_waiting(
    sql: &Connections,
    seller: &SellerId,
) -> Result<i64, DatabaseError> {
    let count = sqlx::query_scalar(
        "select count(*) from seller_document where seller = $1 and number is null",
    );
    within(count.bind(seller.as_str()).fetch_one(sql)).await
}

/// Gives the next numbers to a seller's oldest documents. Returns whether more may wait.
pub(super) async fn number(
    sql: &Connections,
    seller: &SellerId,
    details: &SellerDetails,
    style: Option<Style>,
) -> Result<bool, DatabaseError> {
    let country = details
        .country
        .as_ref()
        .map_or("", |country| country.as_str());
    let named = Seller {
        name: details.name.clone(),
        address: format!("{}\n{country}", details.address).trim().to_owned(),
        country: country.to_owned(),
        tax_number: details.tax_number.clone(),
        contact: format!("{}\n{}", details.email, details.phone)
            .trim()
            .to_owned(),
        logo: None,
        color: None,
        style,
    };
    within(async {
        let mut connection = sql.acquire().await?;
        let mut transaction = connection.begin().await?;
        // Instances wait for each other here.
        let lock = sqlx::query(
            "insert into seller_document_number (seller) values ($1) on conflict (seller) do update set seller = excluded.seller",
        );
        lock.bind(seller.as_str()).execute(&mut *transaction).await?;
        let number = sqlx::query(NUMBER).bind(seller.as_str()).bind(Json(&named)).bind(BATCH_SIZE as i64);
        let count: i64 = number.fetch_one(&mut *transaction).await?.try_get(0)?;
        transaction.commit().await?;
        Ok(count == BATCH_SIZE as i64)
    })
    .await
}

/// Returns the documents of all sellers of an order, or that of one.
pub(super) async fn find(
    sql: &Connections,
    (order, kind, version): (OrderId, Kind, i32),
    seller: Option<&SellerId>,
) -> Result<Vec<Issued>, DatabaseError> {
    let read = AssertSqlSafe(format!(
        "{READ} order_id = $1 and kind = $2 and version = $3 and ($4::text is null or seller = $4) order by seller"
    ));
    let read = sqlx::query(read)
        .bind(order.uuid())
        .bind(kind.as_str())
        .bind(version);
    let rows = within(read.bind(seller.map(SellerId::as_str)).fetch_all(sql)).await?;
    Ok(rows.iter().map(issued).collect::<sqlx::Result<_>>()?)
}

/// Returns up to `limit` documents of a seller whose tax belongs to a period, after one of them.
pub(super) async fn of_period(
    sql: &Connections,
    seller: &SellerId,
    (from, to): (OffsetDateTime, OffsetDateTime),
    after: Option<&Place>,
    limit: i64,
) -> Result<Vec<Issued>, DatabaseError> {
    let read = AssertSqlSafe(format!(
        "{READ} seller = $1 and taxed_at < $2 and (taxed_at, kind, number) > ($3, $4, $5) order by taxed_at, kind, number limit $6"
    ));
    let (at, kind, number) = after.cloned().unwrap_or((from, String::new(), 0));
    let read = sqlx::query(read).bind(seller.as_str()).bind(to);
    let rows = within(
        read.bind(at)
            .bind(kind)
            .bind(number)
            .bind(limit)
            .fetch_all(sql),
    )
    .await?;
    Ok(rows.iter().map(issued).collect::<sqlx::Result<_>>()?)
}
