//! Writes accepted orders to PostgreSQL, many in one transaction.
//!
//! One statement writes orders, items, sub-orders, payments and events, so PostgreSQL has all of an order or
//! nothing. An order that PostgreSQL refuses does not keep the others out.

use std::time::Duration;

use orders_db::{Batched, Connections, Timing, bisecting};
use orders_outbox::ORDER_PLACED;
use sqlx::{AssertSqlSafe, PgConnection, PgExecutor, types::Json};
use storefront_types::OrderId;
use uuid::Uuid;

use crate::{
    by_key::IDS_PARAMETER,
    columns::{Columns, NewOrder, columns},
    effect::{SECOND_SALE, undo_sale},
    provision, sub_order_store,
    transitions::write_effects,
    unpaid,
};

/// The checkout itself captures a payment right away. The recovery tries it after this time.
const CAPTURE_AFTER: Duration = Duration::from_secs(10);

/// Orders of one transaction. 256 orders are about half a megabyte and take PostgreSQL some
/// milliseconds.
pub(crate) const MAX_BATCH: usize = 256;

/// Batches that run at once.
pub(crate) const LANES: usize = 4;

/// A statement costs PostgreSQL as much as several orders in it do. So batches overlap only if they
/// wait for a primary or a standby on another continent. They need no spacing, because their orders
/// arrive together, from one batch of the inventory.
pub(crate) const TIMING: Timing = Timing {
    overlap_after: Duration::from_millis(60),
    spacing: Duration::ZERO,
};

/// Records each order once. A repetition changes nothing, except that it adds a missing payment
/// reference.
pub(crate) async fn record(sql: &Connections, batch: &[NewOrder]) -> Batched<()> {
    bisecting(batch, |orders| async move {
        let mut held = sql.acquire_warm().await?;
        insert(&mut held, orders).await?;
        sql.keep_warm(held);
        Ok(vec![(); orders.len()])
    })
    .await
}

/// Returns those of the orders that PostgreSQL has committed. This does not rely on the driver or
/// the pool: a transaction without an id has written nothing, so all that it sees is committed.
///
/// A stored order can lack its awaited payment, which format 4 wrote in a second transaction.
pub(crate) async fn committed(sql: impl PgExecutor<'_>, ids: &[Uuid]) -> sqlx::Result<Vec<Uuid>> {
    let committed = sqlx::query_scalar(AssertSqlSafe(format!(
        "select id from unnest({IDS_PARAMETER}) as asked (id),
             lateral (select version, price from shop_order where id = asked.id limit 1) known
         where pg_current_xact_id_if_assigned() is null
             and (version > 1 or price #>> '{{quote,pay_later}}' is null
                  or (select true from awaited_payment where order_id = asked.id))"
    )));
    committed.bind(ids).fetch_all(sql).await
}

/// Inserts what is missing. PostgreSQL may have another sale under an order's id, after a restore
/// of the inventory from a backup or a jump of its clock by two days. The first sale counts, and
/// this returns the units of the second one to stock. The payment of the second one is voided by
/// `Settlement`.
///
/// Each change of an order writes its awaited payment again, so a repetition adds only that of an unchanged
/// order. Its lock waits for a change that is under way.
///
/// The statement writes to PostgreSQL's log even if it inserts nothing. Only then does the commit
/// wait for the synchronous standby, which may still lack an order that the primary already has.
pub(crate) async fn insert(sql: &mut PgConnection, batch: &[NewOrder]) -> Result<(), sqlx::Error> {
    // Nobody pays for these orders any more. Their digital goods are due before the order is there,
    // so that a crash loses none.
    let settled = batch.iter().filter(|order| {
        let priced = &order.content.priced;
        priced.to_pay().amount() == 0 && priced.has_digital_goods()
    });
    let settled: Vec<OrderId> = settled.map(|order| order.id).collect();
    if !settled.is_empty() {
        provision::want(sql, &settled).await?;
    }
    let Columns {
        orders,
        items,
        payments,
    } = columns(batch)?;
    // `other` looks up each id alone. For a list of ids, PostgreSQL reads all orders of the month
    // as long as it has no statistics about them. Its subqueries keep the plan, as in `by_key`.
    let others = sqlx::query!(
        r#"with placed as (
             insert into shop_order
                 (id, shopper_id, idempotency_key, total_amount, currency, contact, delivery_address, price, placed_at)
             select id, shopper_id, idempotency_key, total_amount, currency, contact::jsonb, address::jsonb, price::jsonb, placed_at
             from unnest($1::uuid[], $2::uuid[], $3::text[], $4::bigint[], $5::text[], $6::text[], $7::text[], $23::text[], $8::timestamptz[])
                 as line (id, shopper_id, idempotency_key, total_amount, currency, contact, address, price, placed_at)
             where (select pg_logical_emit_message(true, 'orders', 'recorded')) is not null
             on conflict do nothing
             returning id
         ), other as (
             select distinct id, known.placed_at from unnest((select $1::uuid[]), (select $8::timestamptz[])) as line (id, placed_at),
                 lateral (select placed_at from shop_order where id = line.id limit 1) known
             where id not in (select id from placed) and known.placed_at <> line.placed_at
         ), items as (
             insert into order_item (order_id, position, sku, title, quantity, unit_amount)
             select placed.id, position, sku, title, quantity, unit_amount
             from unnest($9::uuid[], $10::integer[], $11::text[], $12::text[], $13::bigint[], $14::bigint[])
                 as line (order_id, position, sku, title, quantity, unit_amount)
             join placed on placed.id = line.order_id
         ), sub_orders as (
             insert into seller_part (order_id, seller, name, number, placed_at, status, total, units, title, due_at, expects_return, shop_ships)
             select order_id, seller, name, number, placed_at, status, total, units, title, due_at, expects_return, shop_ships
             from jsonb_populate_recordset(null::seller_part, $25)
             where order_id not in (select id from other)
             on conflict do nothing
         ), awaited as (
             insert into awaited_payment (order_id, way, missing, until, cancel_at)
             select order_id, way, missing, until, cancel_at
             from jsonb_populate_recordset(null::awaited_payment, $26)
             where order_id in (select id from placed)
                 or order_id not in (select id from other) and (select true from shop_order where id = order_id and version = 1 for share)
             on conflict do nothing
         ), events as (
             insert into outbox (topic, key, payload)
             select $15, placed.id::text, payload::jsonb
             from unnest($1::uuid[], $16::text[]) as line (id, payload) join placed using (id)
         ), payments as (
             insert into payment (order_id, provider, reference, state, amount, currency, due_at)
             select order_id, provider, reference, 'authorised', amount, currency,
                    case when not is_waiting then now() + make_interval(secs => $22) end
             from unnest($17::uuid[], $18::text[], $19::text[], $20::bigint[], $21::text[], $24::boolean[])
                 as line (order_id, provider, reference, amount, currency, is_waiting)
             where order_id not in (select id from other)
             on conflict (order_id) do update set reference = excluded.reference
             where payment.reference is null and excluded.reference is not null
         )
         select id as "id!", placed_at as "placed_at!" from other"#,
        &orders.ids,
        &orders.shoppers,
        &orders.keys as &[Option<String>],
        &orders.totals,
        &orders.currencies,
        &orders.contacts as &[Option<String>],
        &orders.addresses,
        &orders.placed,
        &items.orders,
        &items.positions,
        &items.skus,
        &items.titles,
        &items.quantities,
        &items.amounts,
        ORDER_PLACED,
        &orders.events,
        &payments.orders,
        &payments.providers,
        &payments.references as &[Option<String>],
        &payments.amounts,
        &payments.currencies,
        CAPTURE_AFTER.as_secs_f64(),
        &orders.prices,
        &payments.waiting,
        Json(sub_order_store::placed(batch)) as _,
        Json(unpaid::placed(batch)) as _,
    )
    .fetch_all(&mut *sql)
    .await?;
    for first in others {
        let is_second = |sale: &&NewOrder| {
            sale.id.uuid() == first.id && sale.content.placed_at() != first.placed_at
        };
        let Some(second) = batch.iter().find(is_second) else {
            continue;
        };
        let effects = undo_sale(second.id, &second.content);
        write_effects(sql, second.id, SECOND_SALE, &effects).await?;
        tracing::error!(order = %second.id, "the inventory sold other units under the id of a recorded order; the shop undoes the second sale");
        metrics::counter!("orders_sold_twice_total").increment(1);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::PaymentChoice;
    use crate::columns::tests::new_order;

    async fn fresh() -> Connections {
        let url = test_support::database("recorder").await;
        orders_db::migrate(&url).await.unwrap();
        orders_db::pool(&url).unwrap()
    }

    /// Counts the orders that have all of their items and their event.
    async fn whole(sql: &Connections) -> i64 {
        let whole = "select count(*) from shop_order where (select count(*) from order_item where order_id = id) = 2
                     and exists (select from outbox where key = shop_order.id::text)";
        sqlx::query_scalar(whole).fetch_one(sql).await.unwrap()
    }

    #[tokio::test]
    async fn a_batch_without_orders_prepares_the_statement() {
        let sql = fresh().await;
        let mut held = sql.acquire().await.unwrap();
        insert(&mut held, &[]).await.unwrap();
        let prepared = "select from pg_prepared_statements where statement like 'with placed as%'";
        let prepared = sqlx::query(prepared).fetch_all(&mut *held).await;
        assert_eq!(prepared.unwrap().len(), 1);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn an_order_that_postgresql_refuses_does_not_keep_others_out() {
        let sql = fresh().await;
        let mut batch: Vec<NewOrder> = (0..MAX_BATCH).map(|nth| new_order(nth as u128)).collect();
        // A quantity that the table refuses, and texts that PostgreSQL cannot store.
        batch[3].content.priced.quote.lines[1].quantity = 0;
        batch[100].content.address.name = "a\0b".to_owned();
        batch[255].content.titles[0] = "a\0b".to_owned();
        let done = record(&sql, &batch).await;
        let refused: Vec<usize> = (0..MAX_BATCH).filter(|nth| done[*nth].is_err()).collect();
        assert_eq!(refused, [3, 100, 255]);
        for error in done.into_iter().filter_map(Result::err) {
            assert!(!error.is_temporary(), "a retry would fail again: {error}");
        }
        assert_eq!(whole(&sql).await, 253);
        // Repaired orders are recorded. The others do not change.
        let mended: Vec<NewOrder> = (0..MAX_BATCH).map(|nth| new_order(nth as u128)).collect();
        assert!(record(&sql, &mended).await.iter().all(Result::is_ok));
        assert_eq!(whole(&sql).await, 256);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn an_order_in_an_open_transaction_does_not_count_as_committed() {
        let sql = fresh().await;
        let order = new_order(1);
        let ids = [order.id.uuid()];
        let mut leaked = sql.acquire().await.unwrap();
        sqlx::raw_sql("begin").execute(&mut *leaked).await.unwrap();
        insert(&mut leaked, &[order]).await.unwrap();
        assert!(committed(&mut *leaked, &ids).await.unwrap().is_empty());
        assert!(committed(&sql, &ids).await.unwrap().is_empty());
        sqlx::raw_sql("commit").execute(&mut *leaked).await.unwrap();
        assert_eq!(committed(&sql, &ids).await.unwrap(), ids);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_second_sale_under_the_id_of_an_order_goes_back_once() {
        let sql = fresh().await;
        let first = new_order(1);
        let mut second = first.clone();
        second.content.placed_at_ms += 1;
        second.content.payment = Some(PaymentChoice {
            describes_buyer: false,
            provider: "stripe".to_owned(),
            is_test: false,
            method: None,
            waits_for_shipment: false,
            ..PaymentChoice::default()
        });
        for sale in [&first, &second, &first, &second] {
            assert!(record(&sql, std::slice::from_ref(sale)).await[0].is_ok());
        }
        assert_eq!(whole(&sql).await, 1);
        let count = async |table: &str| -> i64 {
            let count = AssertSqlSafe(format!("select count(*) from {table}"));
            sqlx::query_scalar(count).fetch_one(&sql).await.unwrap()
        };
        assert_eq!(count("order_effect").await, 2, "each line goes back once");
        assert_eq!(count("payment").await, 0, "each line goes back once");
    }
}
