//! Gives the inventory the uses of limited discounts and the balances of gift cards.
//!
//! PostgreSQL has each change of the stock before the inventory does it. After a crash, any
//! instance repeats the same command, and the inventory does it once.

use std::time::Duration;

use anyhow::{Context, ensure};
use inventory_api::{AdjustRequest, Consistency, InventoryClient, OutcomeCode, ReceiveRequest};
use orders_db::{Connections, within};
use orders_pricing::{Id, coupon_sku, gift_card_sku, virtual_location};
use serde::{Deserialize, Serialize};
use sqlx::types::Json;
use storefront_service::{
    background_context,
    jobs::{Job, skip_failed},
};
use storefront_types::{CommandId, Quantity, Sku};
use uuid::Uuid;

/// A new coupon or gift card works after this time.
const EVERY: Duration = Duration::from_secs(1);

/// Changes of one pass.
const AT_ONCE: i64 = 50;

/// The next change of a coupon's stock.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct ChangePlan {
    command: Uuid,
    /// The merchant's limit.
    limit: i32,
    units: i64,
}

/// Never ends.
pub(crate) async fn run_coupon_stock((sql, inventory): (Connections, InventoryClient), job: Job) {
    job.every(EVERY, || stock_coupons(&sql, &inventory)).await;
}

/// Never ends.
pub(crate) async fn run_gift_cards((sql, inventory): (Connections, InventoryClient), job: Job) {
    job.every(EVERY, || activate_gift_cards(&sql, &inventory))
        .await;
}

async fn stock_coupons(sql: &Connections, inventory: &InventoryClient) -> anyhow::Result<()> {
    let changed = within(async {
        let changed = sqlx::query!(
            r#"select id, (value ->> 'max_redemptions')::integer as "limit!", units as "units?", plan as "plan?: Json<ChangePlan>"
               from setting left join coupon_stock on discount_id = id
               where kind = 'discount' and value ? 'max_redemptions'
                 and (plan is not null or units is distinct from (value ->> 'max_redemptions')::integer)
               limit $1"#,
            AT_ONCE,
        );
        changed.fetch_all(sql).await
    });
    for row in changed.await? {
        let planned = row.plan.map(|plan| plan.0);
        let stocked = stock_coupon(sql, inventory, &row.id, planned, (row.limit, row.units));
        skip_failed(&row.id, stocked.await);
    }
    Ok(())
}

async fn stock_coupon(
    sql: &Connections,
    inventory: &InventoryClient,
    discount: &str,
    planned: Option<ChangePlan>,
    limits: (i32, Option<i32>),
) -> anyhow::Result<()> {
    let id = Id::try_from(discount.to_owned()).ok();
    let sku = id.as_ref().and_then(coupon_sku).context("no SKU")?;
    let plan = match planned {
        Some(plan) => plan,
        None => match plan(sql, inventory, discount, &sku, limits).await? {
            Some(plan) => plan,
            // Another instance was faster.
            None => return Ok(()),
        },
    };
    change(inventory, &sku, plan.command, plan.units).await?;
    let done = sqlx::query!(
        "update coupon_stock set units = $2, plan = null where discount_id = $1 and plan ->> 'command' = $3",
        discount,
        plan.limit,
        plan.command.to_string(),
    );
    within(done.execute(sql)).await?;
    Ok(())
}

/// Stores the next change in PostgreSQL.
async fn plan(
    sql: &Connections,
    inventory: &InventoryClient,
    discount: &str,
    sku: &Sku,
    (limit, units): (i32, Option<i32>),
) -> anyhow::Result<Option<ChangePlan>> {
    let before = match units {
        Some(units) => i64::from(units),
        // An earlier discount with this id may have left some.
        None => {
            let stock = inventory
                .stock(&background_context(), sku, Consistency::Linearizable)
                .await?;
            stock.map_or(0, |stock| {
                i64::try_from(stock.available()).unwrap_or(i64::MAX)
            })
        }
    };
    let plan = ChangePlan {
        command: Uuid::new_v4(),
        limit,
        units: i64::from(limit) - before,
    };
    let planned = within(async {
        let planned = sqlx::query!(
            "insert into coupon_stock (discount_id, plan) values ($1, $2)
             on conflict (discount_id) do update set plan = excluded.plan where coupon_stock.plan is null and coupon_stock.units = $3",
            discount,
            serde_json::to_value(&plan).unwrap_or_default(),
            units,
        );
        planned.execute(sql).await
    });
    Ok((planned.await?.rows_affected() == 1).then_some(plan))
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

async fn activate_gift_cards(sql: &Connections, inventory: &InventoryClient) -> anyhow::Result<()> {
    let issued = within(async {
        let issued = sqlx::query!(
            "select id, command, amount from gift_card where not is_active order by created_at limit $1",
            AT_ONCE
        );
        issued.fetch_all(sql).await
    });
    for card in issued.await? {
        let activated = async {
            let sku = Id::try_from(card.id.clone())
                .ok()
                .as_ref()
                .and_then(gift_card_sku)
                .context("no SKU")?;
            change(inventory, &sku, card.command, card.amount).await?;
            let done = sqlx::query!(
                "update gift_card set is_active = true where id = $1",
                card.id
            );
            anyhow::Ok(within(done.execute(sql)).await?)
        };
        skip_failed(&card.id, activated.await);
    }
    Ok(())
}
