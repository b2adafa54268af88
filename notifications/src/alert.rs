//! Tells shoppers that a product is back in stock.

use std::time::Duration;

use orders_api::{MAX_STOCK_SKUS, SkuOnSale};
use serde::{Deserialize, Serialize};
use sqlx::types::Json;
use storefront_service::jobs::{Job, finish_item};
use storefront_types::Sku;

use crate::{kind::BACK_IN_STOCK, orders::Orders, queue::Queue, recipient::Target};

/// Interval between two looks at the stock of products that shoppers wait for.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Products that one address can wait for. A shopper with more gets a refusal, not a promise.
pub(crate) const MAX_OF_ADDRESS: i64 = 100;

/// The `data` of a message.
#[derive(Serialize, Deserialize)]
pub(crate) struct ProductData {
    pub(crate) title: String,
    pub(crate) url: String,
}

impl Queue {
    /// Stores the wish of a shopper who waits for a product. Returns `false` if the address waits
    /// for too many others.
    pub(crate) async fn add_alert(
        &self,
        to: &Target,
        sku: &Sku,
        language: &str,
    ) -> Result<bool, sqlx::Error> {
        let add = sqlx::query_scalar(
            "with known as (select count(*) < $4 as has_room, coalesce(bool_or(sku = $2), false) as is_known from stock_alert where recipient = $1),
                 added as (insert into stock_alert (recipient, sku, language) select $1, $2, $3 from known where has_room on conflict do nothing)
             select has_room or is_known from known",
        );
        add.bind(to.as_str())
            .bind(sku.as_str())
            .bind(language)
            .bind(MAX_OF_ADDRESS)
            .fetch_one(&self.sql)
            .await
    }

    /// Creates a message for each address that waits for the product. The same transaction deletes
    /// the wishes, so each address gets one message.
    async fn product_is_back(&self, product: SkuOnSale) -> Result<(), sqlx::Error> {
        let data = ProductData {
            title: product.title,
            url: product.url,
        };
        // A shop with German texts has them for `de-AT` too.
        let create = sqlx::query(
            "with waiting as (delete from stock_alert where sku = $1 and created_at > (select closed_until('subscribers')) returning recipient, language),
                 named as (select *, coalesce($4::jsonb ->> language, $4::jsonb ->> split_part(language, '-', 1)) as title from waiting)
             insert into message (event_id, kind, channel, recipient, language, data, expires_at)
             select gen_random_uuid()::text, $2, case when recipient like '%@%' then 'email' else 'sms' end, recipient, language,
                    case when title is null then $3::jsonb else $3::jsonb || jsonb_build_object('title', title) end,
                    now() + interval '1 day' from named",
        );
        create
            .bind(product.sku.as_str())
            .bind(BACK_IN_STOCK)
            .bind(Json(data))
            .bind(Json(product.titles))
            .execute(&self.sql)
            .await?;
        self.bell.notify_waiters();
        Ok(())
    }

    /// The products whose stock was not compared for the longest time.
    async fn wanted(&self) -> Result<Vec<String>, sqlx::Error> {
        let wanted = sqlx::query_scalar(
            "update stock_alert set looked_at = now()
             where sku in (select sku from stock_alert where created_at > (select closed_until('subscribers'))
                           group by sku order by min(looked_at) limit $1) returning sku",
        );
        let mut skus: Vec<String> = wanted
            .bind(MAX_STOCK_SKUS as i64)
            .fetch_all(&self.sql)
            .await?;
        skus.sort();
        skus.dedup();
        Ok(skus)
    }
}

/// Never returns.
pub(crate) async fn watch_stock(queue: &Queue, orders: &Orders, job: Job) {
    job.every(POLL_INTERVAL, || look(queue, orders)).await;
}

async fn look(queue: &Queue, orders: &Orders) -> Result<(), String> {
    let wanted = queue.wanted().await.map_err(|error| error.to_string())?;
    let skus: Vec<Sku> = wanted
        .iter()
        .filter_map(|sku| Sku::parse(sku).ok())
        .collect();
    if skus.is_empty() {
        return Ok(());
    }
    for product in orders
        .stock(skus)
        .await?
        .into_iter()
        .filter(|product| product.available > 0)
    {
        finish_item(product.sku.clone(), queue.product_is_back(product).await);
    }
    Ok(())
}
