//! Numbers the invoices and credit notes that migration 0019 has queued for existing orders.

use orders_db::{Connections, DatabaseError, within};

/// Old documents that get their numbers in one transaction. It reads as many addresses, and writes as
/// many rows to two tables with five indexes, which takes about 0.1 s. So two million documents need
/// a thousand transactions and some minutes.
const OLD_BATCH: i64 = 2_000;

/// Gives the next numbers to documents that have waited for more than a day, in the order of payments
/// and refunds. They get their content later, because it needs several queries for each order, and
/// new invoices would wait for hours after an upgrade. Returns the number of documents.
pub(crate) async fn number_old(sql: &Connections, seller: &str) -> Result<i64, DatabaseError> {
    within(async {
        let waits = sqlx::query_scalar::<_, bool>(
            "select exists (select from document_due
                            where not only_content and taxed_at < now() - interval '1 day' and try_after <= now())",
        );
        if !waits.fetch_one(sql).await? {
            return Ok(0);
        }
        let mut transaction = sql.begin().await?;
        // Instances wait for each other here, as in `issue`.
        sqlx::query("select last from document_number order by kind for update")
            .execute(&mut *transaction)
            .await?;
        let number = sqlx::query_scalar::<_, i64>(
            "with next as (
                 select order_id, kind, version, taxed_at from document_due
                 where not only_content and taxed_at < now() - interval '1 day' and try_after <= now()
                 order by taxed_at, order_id, version limit $1
             ), later as (
                 update document_due due set only_content = true from next
                 where due.order_id = next.order_id and due.kind = next.kind and due.version = next.version
             ), new as (
                 select next.*, delivery_address,
                     row_number() over (partition by next.kind order by next.taxed_at, next.order_id, next.version) as nth
                 from next join shop_order on shop_order.id = next.order_id
                 -- The shop may have no part in an order with sellers, so `issue` numbers these.
                 where not price -> 'quote' ? 'parts' and not exists (select from document known where known.order_id = next.order_id
                                   and known.kind = next.kind and known.version = next.version)
                     -- A breakdown is compared with its refund first.
                     and not exists (select from order_transition refund where refund.order_id = next.order_id
                                     and refund.version = next.version and refund.change ? 'breakdown')
             ), numbered as (
                 insert into document (kind, number, order_id, version, seller, address, taxed_at)
                 select new.kind, last + nth, order_id, new.version, $2, delivery_address, taxed_at
                 from new join document_number on document_number.kind = new.kind
                 returning kind, number
             ), counted as (
                 update document_number set last = done.last
                 from (select kind, max(number) as last from numbered group by kind) done
                 where document_number.kind = done.kind
             )
             select count(*) from next",
        );
        let number = number.bind(OLD_BATCH).bind(seller);
        let count = number.fetch_one(&mut *transaction).await?;
        transaction.commit().await?;
        Ok(count)
    })
    .await
}
