//! Keeps the stock of a limited discount at its limit minus its uses.
//!
//! The inventory cannot take back a use that an order or a hold has. If the merchant lowers the
//! limit below these, PostgreSQL keeps the difference as a surplus. Later raises, cancelled orders
//! and released holds first count against it.
//!
//! PostgreSQL has each change of the stock before the inventory does it. After a crash, any
//! instance repeats the same command, and the inventory does it once.

use std::time::Duration;

use anyhow::{Context, ensure};
use inventory_api::{
    AdjustRequest, Consistency, InventoryClient, OutcomeCode, ReceiveRequest, Stock,
};
use orders_db::{Connections, Wakeup, within};
use orders_pricing::{Discount, Id, coupon_sku, virtual_location};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::{AssertSqlSafe, types::Json};
use storefront_service::{
    background_context,
    jobs::{Job, finish_item},
};
use storefront_types::{CommandId, Quantity, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

/// A new, changed or deleted coupon counts after this time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Coupons of one pass.
const BATCH_SIZE: i64 = 50;

const DUE: &str = "
    from (select id, version, value from setting where kind = 'discount' and value ? 'max_redemptions') limited
        full join coupon_stock on discount_id = limited.id
    where plan is not null or is_deleted
        or (limited.id is not null and (setting_version is distinct from version or due_at <= now()))";

/// The next change of a coupon's stock. Older versions of `orders` also carry it out.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct ChangePlan {
    command: Uuid,
    /// The merchant's limit.
    limit: i32,
    units: i64,
}

#[derive(sqlx::FromRow)]
struct Coupon {
    id: String,
    /// `None` if no limited discount has this id any more.
    discount: Option<Value>,
    version: Option<i64>,
    /// Changes with each write, so a decision from an outdated row is never stored. `None` for a new
    /// coupon.
    row_version: Option<String>,
    plan: Option<Json<ChangePlan>>,
    /// The uses that the inventory has got, if it had taken back all that it was asked to. `None`
    /// for a new coupon, also one with the id of a deleted one.
    granted: Option<i64>,
    short: i64,
}

/// Never ends.
pub(crate) async fn run_coupon_stock((sql, inventory): (Connections, InventoryClient), job: Job) {
    Wakeup::on_row(format!("select true {DUE} limit 1"), POLL_INTERVAL)
        .run(&job, || stock_coupons(&sql, &inventory))
        .await;
}

async fn stock_coupons(sql: &Connections, inventory: &InventoryClient) -> anyhow::Result<()> {
    // A coupon stays due while shoppers hold too many of its uses, so changed ones come first.
    let due = sqlx::query_as::<_, Coupon>(AssertSqlSafe(format!(
        "select coalesce(limited.id, discount_id) as id, value as discount, version, coupon_stock.xmin::text as row_version, plan,
             case when not is_deleted then units + surplus end as granted, coalesce(short, 0) as short
         {DUE}
         order by setting_version is not distinct from version, due_at limit $1",
    )));
    for coupon in within(due.bind(BATCH_SIZE).fetch_all(sql)).await? {
        finish_item(&coupon.id, stock_coupon(sql, inventory, &coupon).await);
    }
    Ok(())
}

async fn stock_coupon(
    sql: &Connections,
    inventory: &InventoryClient,
    coupon: &Coupon,
) -> anyhow::Result<()> {
    let sku = coupon_sku(&Id::try_from(coupon.id.clone())?).context("no SKU")?;
    let plan = match &coupon.plan {
        Some(Json(plan)) => Some(plan.clone()),
        None => {
            let context = background_context();
            let stock = inventory.stock(&context, &sku, Consistency::Linearizable);
            let stock = stock.await?.unwrap_or_else(|| Stock::none(sku.clone()));
            plan(sql, coupon, &stock).await?
        }
    };
    let Some(plan) = plan else {
        return Ok(());
    };
    change(inventory, &sku, plan.command, plan.units).await?;
    let done = sqlx::query!(
        "update coupon_stock set units = $2, plan = null where discount_id = $1 and plan ->> 'command' = $3",
        coupon.id,
        plan.limit,
        plan.command.to_string(),
    );
    within(done.execute(sql)).await?;
    Ok(())
}

/// Stores the next change in PostgreSQL. `None`: none is due, or another instance was faster.
async fn plan(
    sql: &Connections,
    coupon: &Coupon,
    stock: &Stock,
) -> anyhow::Result<Option<ChangePlan>> {
    let discount = coupon.discount.clone();
    let discount: Option<Discount> = discount.map(serde_json::from_value).transpose()?;
    if discount.is_none() && stock.on_hand() == 0 {
        let forget =
            sqlx::query("delete from coupon_stock where discount_id = $1 and xmin::text = $2");
        let forget = forget.bind(&coupon.id).bind(&coupon.row_version);
        within(forget.execute(sql)).await?;
        return Ok(None);
    }
    let now = OffsetDateTime::now_utc();
    let limit = discount.as_ref().and_then(|known| known.max_redemptions);
    let limit = i32::try_from(limit.unwrap_or(0))?;
    let until = discount.as_ref().and_then(|known| known.conditions.until);
    // A region without PostgreSQL does not hear that a discount was ended or deleted.
    let wanted = match until {
        Some(until) if until <= now => 0,
        _ => i64::from(limit),
    };
    let granted = match coupon.granted {
        Some(granted) => granted + (stock.totals.short.cast_signed() - coupon.short).max(0),
        // A former discount with this id may have left some. Its holds count as uses.
        None => stock.on_hand().cast_signed(),
    };
    let units = (wanted - granted).max(-stock.available().cast_signed());
    let plan = (units != 0).then(|| ChangePlan {
        command: Uuid::new_v4(),
        limit,
        units,
    });
    // A checkout may take a use before the change does, and a hold may give one back.
    let due_at = match units != 0 || (granted > wanted && stock.reserved() > 0) {
        true => Some(now),
        false => until.filter(|until| *until > now),
    };
    let is_reused_id = coupon.granted.is_none() && stock.totals.sold > 0;
    let store = sqlx::query(
        "insert into coupon_stock as known (discount_id, units, surplus, short, plan, setting_version, due_at, began_at, is_deleted)
         values ($1, $3, $4, $5, $6, $7::bigint, $8, case when $9 then now() end, $7 is null)
         on conflict (discount_id) do update set units = $3, surplus = $4, short = $5, plan = $6, setting_version = $7, due_at = $8,
             began_at = coalesce(excluded.began_at, known.began_at), is_deleted = excluded.is_deleted
         where known.xmin::text = $2",
    );
    let store = store
        .bind(&coupon.id)
        .bind(&coupon.row_version)
        .bind(limit)
        .bind(granted + units - i64::from(limit))
        .bind(stock.totals.short.cast_signed())
        .bind(plan.as_ref().map(Json))
        .bind(coupon.version)
        .bind(due_at)
        .bind(is_reused_id);
    let is_stored = within(store.execute(sql)).await?.rows_affected() == 1;
    Ok(plan.filter(|_| is_stored))
}

/// Adds units to the stock of a SKU, or removes some.
async fn change(
    inventory: &InventoryClient,
    sku: &Sku,
    command: Uuid,
    units: i64,
) -> anyhow::Result<()> {
    let context = background_context();
    let id = CommandId::new(command);
    let sku = sku.clone();
    let location = virtual_location().context("no location")?;
    let done = match u32::try_from(units)
        .ok()
        .and_then(|units| Quantity::new(units).ok())
    {
        _ if units == 0 => return Ok(()),
        Some(quantity) => {
            inventory
                .receive(
                    &context,
                    &ReceiveRequest {
                        id,
                        sku,
                        location,
                        quantity,
                    },
                )
                .await?
        }
        None => {
            inventory
                .adjust(
                    &context,
                    &AdjustRequest {
                        id,
                        sku,
                        location,
                        quantity: units,
                    },
                )
                .await?
        }
    };
    ensure!(
        done.outcome == OutcomeCode::Ok,
        "the inventory refused: {:?}",
        done.outcome
    );
    Ok(())
}
