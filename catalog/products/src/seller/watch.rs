//! Tracks which sellers may sell, and lists or delists their products. Runs on the leader.

use std::sync::Arc;

use sqlx::PgConnection;
use storefront_service::database::Pool;
use storefront_types::SellerId;
use time::{Date, OffsetDateTime};
use uuid::Uuid;

use super::{directory::Sellers, store};
use crate::store::publish;

#[derive(Default)]
pub struct Watch {
    /// The sum of all versions, which each change raises, and the day, because contracts end.
    seen: Option<(i64, Date)>,
    sellers: Arc<Sellers>,
}

impl Watch {
    /// Returns the sellers as they are now. If one begins or stops to sell, its products change.
    pub async fn current(&mut self, pool: &Pool) -> Result<Arc<Sellers>, sqlx::Error> {
        let versions = "select coalesce(sum(version), 0)::bigint + coalesce((select version from search_setting where name = $1), 0) from seller";
        let versions = sqlx::query_scalar(versions).bind(store::RULES);
        let versions: i64 = versions.fetch_one(pool).await?;
        let today = OffsetDateTime::now_utc().date();
        if self.seen != Some((versions, today)) {
            let mut sql = pool.begin().await?;
            let rules = store::rules(&mut sql).await?;
            let mut sellers = Sellers::default();
            for seller in store::list(&mut sql, None, None).await? {
                let record = seller.record(rules, today);
                if record.is_selling != seller.is_listed {
                    set_listed(&mut sql, &seller.id, record.is_selling).await?;
                }
                let is_public = seller.has_sold || record.is_selling;
                sellers.add(record, is_public);
            }
            sql.commit().await?;
            self.sellers = Arc::new(sellers);
            self.seen = Some((versions, today));
        }
        Ok(Arc::clone(&self.sellers))
    }
}

async fn set_listed(
    sql: &mut PgConnection,
    seller: &SellerId,
    is_listed: bool,
) -> Result<(), sqlx::Error> {
    sqlx::query("update seller set is_listed = $2, has_sold = has_sold or $2 where id = $1")
        .bind(seller.as_str())
        .bind(is_listed)
        .execute(&mut *sql)
        .await?;
    let products = "select id from product where owner = $1 and state = 'published'";
    let products = sqlx::query_scalar(products).bind(seller.as_str());
    let products: Vec<Uuid> = products.fetch_all(&mut *sql).await?;
    publish(sql, &products).await
}
