//! Rows that belong to no order, orders that nobody was asked to pay, and gaps in the numbers of
//! documents. Each check is one statement.

use anyhow::Context;
use guarantees::Violation;
use sqlx::{AssertSqlSafe, PgConnection};

use super::report::{Guarantee, MAX_VIOLATIONS, SaleReport};

const PAYMENTS: &str = "
    select order_id::text, format('a payment of %s %s is %s, but PostgreSQL has no such order', amount, currency, state)
    from payment where not exists (select from shop_order where id = order_id)";

/// The shopper of an order by phone has a UUID of version 8. Staff end a finding when they record the
/// money, or cancel the order.
const UNCHARGED: &str = "
    select id::text, format('the shop takes payments through %s, but it has neither a payment nor another way to pay', name)
    from shop_provider, shop_order join awaited_payment on order_id = id
    where name <> 'none' and placed_at > since and way = 'none' and missing > 0 and not is_test and substr(shopper_id::text, 15, 1) <> '8'
        and not exists (select from payment where payment.order_id = id)";

const EFFECTS: &str = "
    select order_id::text, format('it has a %s, but PostgreSQL has no such order', kind)
    from order_effect where not exists (select from shop_order where id = order_id)";

/// Keys stay when their orders are archived. Those that `orders resume` has skipped have the nil id.
const KEYS: &str = "
    select order_id::text, format('it has a key of %s, but PostgreSQL has no such order', sku)
    from licence_key where order_id <> '00000000-0000-0000-0000-000000000000' and not exists (select from shop_order where id = order_id)
        and not exists (select from archive where order_id < first_id(before))";

/// `orders resume` skips numbers.
const NUMBERS: &str = "
    select kind, format('the last number is %s, but %s documents exist, up to number %s', last, issued, highest)
    from document_number, lateral (select count(*) as issued, coalesce(max(number), 0) as highest
                                   from document where kind = document_number.kind) sums
    where last <> issued + skipped or highest not between last - skipped and last";

const NUMBERS_OF_SELLERS: &str = "
    select seller || ' ' || kind, format('the last number is %s, but %s documents exist, up to number %s', last, issued, highest)
    from seller_document_number counter, lateral (values ('invoice', last_invoice), ('credit_note', last_credit_note)) series (kind, last),
        lateral (select count(number) as issued, coalesce(max(number), 0) as highest
                 from seller_document where seller = counter.seller and kind = series.kind) sums
    where last <> issued + skipped or highest not between last - skipped and last";

pub(super) async fn check(sql: &mut PgConnection, report: &mut SaleReport) -> anyhow::Result<()> {
    let money = Guarantee::Money;
    let checks = [
        (money, "payment_without_order", PAYMENTS),
        (money, "effect_without_order", EFFECTS),
        (money, "document_gap", NUMBERS),
        (money, "document_gap", NUMBERS_OF_SELLERS),
        (money, "payment_missing", UNCHARGED),
        (Guarantee::Limits, "licence_key_not_bought", KEYS),
    ];
    for (guarantee, kind, statement) in checks {
        let statement = AssertSqlSafe(format!("{statement} limit {MAX_VIOLATIONS}"));
        let rows = sqlx::query_as::<_, (String, String)>(statement).fetch_all(&mut *sql);
        let rows = rows
            .await
            .with_context(|| format!("cannot check for {kind}"))?;
        let found = rows.into_iter();
        report.add(
            guarantee,
            found.map(|(subject, what)| Violation::new(kind, subject, what)),
        );
    }
    Ok(())
}
