//! The cards that orders have bought. Finding them needs no key, so they outlive a lost one.

use std::collections::HashSet;

use futures_util::TryStreamExt;
use orders_db::{Connections, DatabaseError, within};
use orders_pricing::Id;
use sqlx::PgConnection;
use storefront_types::{GIFT_CARD_PREFIX, Money, OrderId, Sku};
use uuid::Uuid;

use super::{code_of, code_of_card, id_of, issue, queue_spenders};

/// Names a sold card, so that each attempt issues the same one.
pub(crate) fn sale(order: OrderId, sku: &str, nth: u32) -> String {
    format!("order {order} {sku} {nth}")
}

fn derived_id(sale: &str, key: &[u8]) -> String {
    id_of(&code_of(sale, key)).as_str().to_owned()
}

/// The id of each sale's card. That card may not be issued yet.
pub(crate) async fn sold_ids(
    sql: &mut PgConnection,
    sales: &[String],
) -> sqlx::Result<Vec<Option<String>>> {
    let read = sqlx::query_as::<_, (Option<Vec<u8>>, Vec<Option<String>>)>(
        "select (select key from link_key),
             array(select (select id from gift_card where issued_for = sale)
                   from unnest($1::text[]) with ordinality as asked (sale, nth) order by nth)",
    );
    // Until the first key is sealed, a card may not know its sale.
    let (plain_key, ids) = read.bind(sales).fetch_one(sql).await?;
    let or_derived = |(id, sale): (Option<String>, &String)| {
        id.or_else(|| Some(derived_id(sale, plain_key.as_ref()?)))
    };
    Ok(ids.into_iter().zip(sales).map(or_derived).collect())
}

/// Tells each card that `key` has made its sale. It reads all orders, so it needs a connection without timeouts.
pub async fn name_sales(sql: &mut PgConnection, key: &[u8]) -> sqlx::Result<()> {
    let cards = sqlx::query_scalar::<_, String>(
        "select id from gift_card where credit_order is null and not is_from_staff",
    );
    let cards: HashSet<String> = cards.fetch(&mut *sql).try_collect().await?;
    if cards.is_empty() {
        return Ok(());
    }
    let mut sales = Vec::new();
    let items = sqlx::query_as::<_, (Uuid, String, i64)>(
        "select order_id, sku, quantity::bigint from order_item where position > 0",
    );
    let mut items = items.fetch(&mut *sql);
    while let Some((order, sku, quantity)) = items.try_next().await? {
        let sale = |nth| sale(OrderId::new(order), &sku, nth);
        // The cards of a line are issued from its first one on.
        let line = (0..u32::try_from(quantity).unwrap_or(0)).map(sale);
        sales.extend(line.take_while(|sale| cards.contains(&derived_id(sale, key))));
    }
    drop(items);
    let ids = Vec::from_iter(sales.iter().map(|sale| derived_id(sale, key)));
    let name = sqlx::query(
        "update gift_card set issued_for = sale from unnest($1::text[], $2::text[]) as sold (card, sale) where id = card and issued_for is null",
    );
    name.bind(ids).bind(sales).execute(sql).await.map(drop)
}

/// The codes of the first `units` cards of a line, without those whose key is lost.
pub async fn sold_codes(
    sql: &Connections,
    order: OrderId,
    sku: &Sku,
    units: u32,
) -> Result<Vec<String>, DatabaseError> {
    let sales = Vec::from_iter((0..units).map(|nth| sale(order, sku.as_str(), nth)));
    let keys = within(sql.keys()).await?;
    let ids = within(async { sold_ids(&mut *sql.acquire().await?, &sales).await }).await?;
    // A message must not leave without its code only because this instance lacks the secret.
    let current = keys.current()?;
    let code = |(id, sale): (Option<String>, &String)| match id {
        Some(id) => code_of_card(&id, &keys, |key| code_of(sale, key)),
        None => Some(code_of(sale, current)),
    };
    Ok(ids.into_iter().zip(&sales).filter_map(code).collect())
}

/// Counts the cards of a line up to the last one that has paid for an order. The shop takes cards
/// back from the end, so these stay with their buyer.
pub async fn used(
    sql: &mut PgConnection,
    order: OrderId,
    sku: &Sku,
    units: u32,
) -> Result<u32, sqlx::Error> {
    let sales = Vec::from_iter((0..units).map(|nth| sale(order, sku.as_str(), nth)));
    // The inventory counts the balance of a card as the stock of this SKU.
    let balance = |id: Option<String>| Some(format!("{GIFT_CARD_PREFIX}{}", id?));
    let balances = Vec::from_iter(sold_ids(sql, &sales).await?.into_iter().map(balance));
    let last = sqlx::query_scalar::<_, Option<i32>>(
        "select max(array_position($1::text[], sku)) from order_item join shop_order on id = order_id
         where sku = any($1) and status <> 'cancelled'",
    );
    let last = last.bind(balances).fetch_one(sql).await?;
    Ok(last.map_or(0, i32::unsigned_abs))
}

/// Issues the `nth` card of an order's line, and returns its id. `None` as for [`issue`].
pub async fn issue_sold(
    sql: &Connections,
    (order, sku, nth): (OrderId, &Sku, u32),
    balance: Money,
) -> Result<Option<Id>, DatabaseError> {
    let Some((id, _)) = issue(sql, &sale(order, sku.as_str(), nth), balance, false).await? else {
        return Ok(None);
    };
    within(async {
        let mut transaction = sql.begin().await?;
        let link =
            sqlx::query("update gift_card set sold_in = $2 where id = $1 and sold_in is null");
        let link = link.bind(id.as_str()).bind(order.uuid());
        if link.execute(&mut *transaction).await?.rows_affected() > 0 {
            queue_spenders(&mut transaction, &[id.as_str()]).await?;
        }
        transaction.commit().await
    })
    .await?;
    Ok(Some(id))
}
