//! Writes the rows of a large shop into PostgreSQL, while its services do not run.

use std::{
    cell::Cell,
    ops::RangeInclusive,
    time::{Duration, Instant},
};

use anyhow::anyhow;
use deploy_api::Topology;
use futures_util::future::try_join_all;
use indicatif::ProgressBar;
use sqlx::{AssertSqlSafe, Executor, PgConnection};
use time::OffsetDateTime;
use uuid::Uuid;

use super::samples;
use crate::colleague::database;

const SESSION: &str = include_str!("session.sql");
const PEOPLE: &str = include_str!("people.sql");
const PRODUCTS: &str = include_str!("products.sql");
const REVIEWS: &str = include_str!("reviews.sql");
const ORDERS: &str = include_str!("orders.sql");
const GIFT_CARDS: &str = include_str!("gift_cards.sql");
const ACCOUNTS: &str = include_str!("accounts.sql");
const MESSAGES: &str = include_str!("messages.sql");

/// Orders of one transaction.
const BATCH_SIZE: i64 = 10_000;

/// Connections that copy orders at the same time. More would wait for the disk.
const MAX_WRITERS: usize = 4;

/// SKUs that the orders have. The best of 100,000 is in every tenth order.
const MAX_SOLD_SKUS: i64 = 100_000;

const ORDERS_PER_PERSON: i64 = 3;
const ORDERS_PER_ACCOUNT: i64 = 2;
const ORDERS_PER_REVIEW: i64 = 10;
const ORDERS_PER_GIFT_CARD: i64 = 100;

/// The SKU and the title of what the copies buy, the best-selling one first.
type Goods = Vec<(String, String)>;

pub(super) struct Copies<'a> {
    topology: &'a Topology,
    samples: Vec<(&'static str, Uuid)>,
    /// What the samples have bought.
    skus: [String; 2],
    products: i64,
    orders: i64,
    people: i64,
    until: OffsetDateTime,
    /// Orders that a connection has begun to write.
    begun: Cell<i64>,
}

/// Creates the functions that the statements of this module call.
pub(crate) async fn prepare_session(sql: &mut PgConnection) -> sqlx::Result<()> {
    sql.execute(SESSION).await?;
    sql.execute(PEOPLE).await.map(drop)
}

/// Copies the imported products. The numbers of the copies begin with 1.
pub(crate) async fn copy_products(
    sql: &mut PgConnection,
    imported: i64,
    copies: RangeInclusive<i64>,
    reserves_skus: bool,
) -> sqlx::Result<()> {
    sqlx::query(PRODUCTS)
        .bind(imported)
        .bind(copies.start())
        .bind(copies.end())
        .bind(reserves_skus)
        .execute(sql)
        .await
        .map(drop)
}

/// Returns the statements that make the indexes again.
async fn drop_indexes(sql: &mut PgConnection, tables: &[&str]) -> sqlx::Result<Vec<String>> {
    let dropped = sqlx::query_scalar("select pg_temp.drop_indexes($1)");
    dropped.bind(tables).fetch_all(sql).await
}

/// Makes indexes. In a shop that grew slowly, PostgreSQL has also gathered statistics by itself.
async fn finish(sql: &mut PgConnection, indexes: Vec<String>) -> sqlx::Result<()> {
    sql.execute("vacuum").await?;
    for index in indexes {
        sqlx::raw_sql(AssertSqlSafe(index))
            .execute(&mut *sql)
            .await?;
    }
    sql.execute("analyze").await.map(drop)
}

impl<'a> Copies<'a> {
    /// Makes the orders that are copied. The services must still run.
    pub(super) async fn plan(
        topology: &'a Topology,
        products: u32,
        orders: u64,
    ) -> anyhow::Result<Self> {
        let skus = sqlx::query_scalar::<_, String>(
            "select sku from sku_for_sale order by md5(sku) limit 2",
        );
        let skus = skus
            .fetch_all(&mut database(topology, "catalog").await?)
            .await?;
        let skus =
            <[String; 2]>::try_from(skus).map_err(|_| anyhow!("too few products are on sale"))?;
        let orders = i64::try_from(orders)?;
        Ok(Self {
            topology,
            samples: samples::make(topology, &skus).await?,
            skus,
            products: products.into(),
            orders,
            people: orders / ORDERS_PER_PERSON,
            until: OffsetDateTime::now_utc(),
            begun: Cell::new(0),
        })
    }

    /// Returns how long each part took.
    pub(super) async fn write(
        &self,
        progress: &ProgressBar,
    ) -> anyhow::Result<[(&'static str, Duration); 3]> {
        let began = Instant::now();
        progress.set_message("adding products and reviews");
        let goods = self.catalog().await?;
        let catalog = began.elapsed();
        self.all_orders(&goods, progress).await?;
        let orders = began.elapsed();
        progress.set_message("adding accounts and messages");
        self.accounts().await?;
        self.messages().await?;
        Ok([
            ("products and reviews", catalog),
            ("orders", orders - catalog),
            ("accounts and messages", began.elapsed() - orders),
        ])
    }

    async fn connect(&self, name: &str) -> anyhow::Result<PgConnection> {
        let mut sql = database(self.topology, name).await?;
        prepare_session(&mut sql).await?;
        Ok(sql)
    }

    async fn catalog(&self) -> anyhow::Result<Goods> {
        let mut sql = self.connect("catalog").await?;
        let mut indexes = drop_indexes(&mut sql, &["product", "review"]).await?;
        sql.execute("alter table sku_for_sale drop constraint sku_for_sale_pkey")
            .await?;
        indexes.push("alter table sku_for_sale add primary key (sku)".to_owned());
        let imported = sqlx::query_scalar("select count(*) from product");
        let imported: i64 = imported.fetch_one(&mut sql).await?;
        copy_products(&mut sql, imported, 1..=self.products - imported, true).await?;
        let reviews = sqlx::query(REVIEWS).bind(self.orders / ORDERS_PER_REVIEW);
        reviews.execute(&mut sql).await?;
        finish(&mut sql, indexes).await?;
        let goods = sqlx::query_as(
            "select sku, (select content ->> 'title' from product where id = product_id)
             from (select * from sku_for_sale where sku <> all($2) order by hashtext(sku), sku limit $1) sold",
        );
        let goods = goods.bind(MAX_SOLD_SKUS).bind(&self.skus[..]);
        Ok(goods.fetch_all(&mut sql).await?)
    }

    async fn all_orders(&self, goods: &Goods, progress: &ProgressBar) -> anyhow::Result<()> {
        let mut sql = self.connect("orders").await?;
        // The copies come with their invoices and their open returns.
        sql.execute(
            "select make_months('shop_order', 'id', now() - interval '14 months', 16), make_months('order_item', 'order_id', now() - interval '14 months', 16);
             alter table shop_order disable trigger user;
             alter table order_transition disable trigger user",
        )
        .await?;
        let tables = [
            "shop_order",
            "order_item",
            "order_transition",
            "document",
            "sold_goods",
            "sales_of_sku",
            "payment",
        ];
        let indexes = drop_indexes(&mut sql, &tables).await?;
        let writers = std::thread::available_parallelism().map_or(1, usize::from);
        let writers = (0..writers.min(MAX_WRITERS)).map(|_| self.some_orders(goods, progress));
        try_join_all(writers).await?;
        sql.execute(
            "alter table shop_order enable trigger user;
             alter table order_transition enable trigger user;
             update document_number set last = coalesce((select max(number) from document where kind = document_number.kind), 0)",
        )
        .await?;
        let cards = sqlx::query(GIFT_CARDS).bind(self.orders / ORDERS_PER_GIFT_CARD);
        cards.execute(&mut sql).await?;
        progress.set_message("indexing the orders");
        Ok(finish(&mut sql, indexes).await?)
    }

    async fn prepare(&self, sql: &mut PgConnection, goods: &Goods) -> anyhow::Result<()> {
        sql.execute(ORDERS).await?;
        for (story, id) in &self.samples {
            // An order has its lines in its own order.
            let add = "insert into sample select $1, $2, min(sku) filter (where position = 1), min(sku) filter (where position = 2)
                 from order_item where order_id = $2 and sku = any($3)";
            let add = sqlx::query(add).bind(*story).bind(*id).bind(&self.skus[..]);
            add.execute(&mut *sql).await?;
        }
        let (skus, titles): (Vec<_>, Vec<_>) = goods.iter().cloned().unzip();
        let add = "insert into goods select nth - 1, sku, title from unnest($1::text[], $2::text[]) with ordinality goods (sku, title, nth)";
        let add = sqlx::query(add).bind(skus).bind(titles);
        add.execute(&mut *sql).await?;
        sql.execute("analyze sample, goods").await?;
        Ok(())
    }

    async fn some_orders(&self, goods: &Goods, progress: &ProgressBar) -> anyhow::Result<()> {
        let mut sql = self.connect("orders").await?;
        self.prepare(&mut sql, goods).await?;
        while self.begun.get() < self.orders {
            let before = self.begun.get();
            self.begun.set(self.orders.min(before + BATCH_SIZE));
            progress.set_message(format!("writing order {before} of {}", self.orders));
            sqlx::query("select pg_temp.copy_orders($1, $2, $3, $4, $5)")
                .bind(before + 1)
                .bind(self.begun.get())
                .bind(self.orders)
                .bind(self.people)
                .bind(self.until)
                .execute(&mut sql)
                .await?;
        }
        Ok(())
    }

    async fn accounts(&self) -> anyhow::Result<()> {
        let mut sql = self.connect("accounts").await?;
        let indexes = drop_indexes(&mut sql, &["account", "contact"]).await?;
        let add = sqlx::query(ACCOUNTS).bind(self.orders / ORDERS_PER_ACCOUNT);
        add.execute(&mut sql).await?;
        Ok(finish(&mut sql, indexes).await?)
    }

    async fn messages(&self) -> anyhow::Result<()> {
        let mut sql = self.connect("notifications").await?;
        let add = sqlx::query(MESSAGES).bind(self.orders).bind(self.people);
        add.bind(self.until).execute(&mut sql).await?;
        Ok(finish(&mut sql, Vec::new()).await?)
    }
}
