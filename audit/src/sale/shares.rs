//! Each seller has its share of an order, and the status of its sub-order. Only `orders` can calculate
//! these, so this check uses its code.

use guarantees::Violation;
use orders_records::{read_aggregate, unbooked};
use sqlx::PgConnection;
use storefront_types::OrderId;

use super::record::Record;

/// `snapshot` has read the record.
pub(super) async fn check(
    snapshot: &mut PgConnection,
    record: &Record,
) -> sqlx::Result<Vec<Violation>> {
    let id = record.order.id;
    if record.quote.parts.is_empty() {
        return Ok(Vec::new());
    }
    let order = match read_aggregate(snapshot, OrderId::new(id)).await {
        Ok(Some(order)) => order,
        Ok(None) => return Ok(Vec::new()),
        Err(error @ (sqlx::Error::Decode(_) | sqlx::Error::ColumnDecode { .. })) => {
            return Ok(vec![
                record.violation("unreadable_order", error.to_string()),
            ]);
        }
        Err(error) => return Err(error),
    };
    let mut found = Vec::new();
    // An order that gift cards have paid is booked with its invoice.
    let is_unbooked = record.order.version == 1 && (record.is_test || !record.queued.is_empty());
    if !is_unbooked {
        for share in unbooked(snapshot, &order).await? {
            let owner = share.seller.as_ref().map_or("the shop", |id| id.as_str());
            let what = format!("the ledger lacks {:?} for {owner}", share.amounts);
            found.push(record.violation("wrong_shares", what));
        }
    }
    let listed = sqlx::query_as::<_, (String, String, bool)>(
        "select seller, status, due_at is not null from seller_part where order_id = $1",
    );
    let parts = order.order().cost.parts;
    for (seller, status, is_due) in listed.bind(id).fetch_all(snapshot).await? {
        let part = parts.iter().find(|part| {
            let of = part.goods.seller.as_ref();
            of.is_some_and(|of| of.as_str() == seller)
        });
        let due = part.and_then(|part| Some((part.status?.as_str(), part.due_at.is_some())));
        if due.is_some_and(|due| due != (status.as_str(), is_due)) {
            let what = format!("the list of {seller} has it as {status}, against its history");
            found.push(record.violation("wrong_derived_row", what));
        }
    }
    Ok(found)
}
