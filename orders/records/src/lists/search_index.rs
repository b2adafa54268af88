//! Finds a page of the orders that have a word or a tag, whether ten of them have it or a million.
//!
//! The indexes of words and tags do not know the times of orders. So there are two ways to a page:
//! sort all orders that such an index finds, or read the orders by time until enough of them fit.
//! The first one is slow for a common word, and the second one for a rare word. PostgreSQL cannot
//! estimate the beginnings of words, and takes seconds when it guesses wrongly, so this module counts.

use std::time::Duration;

use orders_db::{Connections, DatabaseError, within};
use sqlx::{Postgres, QueryBuilder};
use storefront_service::jobs::Job;
use texts::clean;
use uuid::Uuid;

use super::search;

/// A word of this many orders is common. Among two million orders, a page of it is among the next
/// 10,000, so both ways take about the same time here.
const COMMON: i64 = 10_000;

/// Orders that are read by time. If they lack a common word, it is common in another time, such as
/// the tag of last year's sale.
const MAX_READ: i64 = 20_000;

/// Orders that a search reads first, for each one of its page. They have enough of a first name or a
/// letter, and take a tenth of the time of counting [`COMMON`] orders.
const GLANCE_AT_WORDS: u32 = 20;

/// The same for a tag, which is quicker to compare than words.
const GLANCE_AT_TAGS: u32 = 80;

/// A search for an SKU finds this many of its latest orders.
const MAX_ORDERS_OF_SKU: i64 = 1_000;

/// The last 30 days have enough orders of a bestseller, and then PostgreSQL skips the older ones.
/// Without `offset 0`, it would read all items from the newest one when no item has the SKU.
const ORDERS_OF_SKU: &str = "
    (select order_id from (select order_id from order_item
        where upper(sku) = any(upper($1) || $2::text[]) and order_id >= first_id(now() - interval '30 days') offset 0) item order by order_id desc limit $3)
    union all
    (select order_id from (select order_id from order_item
        where upper(sku) = any(upper($1) || $2::text[]) and order_id < first_id(now() - interval '30 days') offset 0) item order by order_id desc limit $3)
    limit $3";

/// Pause between two runs of [`index_new_words`]. It must come before 4 MB of words wait, because
/// the statement that records orders would otherwise index them, while its checkouts wait.
const INDEX_INTERVAL: Duration = Duration::from_secs(5);

/// PostgreSQL keeps the words of new orders in an unsorted list of up to 4 MB, which each search
/// reads. For a phone number without a country, 10,000 such orders take half a second. So this task
/// moves them into the index, before the recording of an order has to. Never ends.
pub(crate) async fn index_new_words(sql: Connections, job: Job) {
    let index = "select gin_clean_pending_list(inhrelid) from pg_inherits where inhparent = 'shop_order_by_word'::regclass";
    let pass = || async { within(sqlx::query(index).execute(&sql)).await.map(drop) };
    job.every(INDEX_INTERVAL, pass).await;
}

/// A condition on rows of `shop_order` that has an index without their times.
#[derive(Clone, Debug)]
pub(crate) enum SearchIndex {
    /// Orders with the words of one of these queries, and further ones.
    Words(Vec<String>, Vec<Uuid>),
    Tag(String),
}

/// The page that a list wants.
pub(crate) struct Wanted<F> {
    /// Adds the other conditions of the list, each after `and`.
    pub(crate) conditions: F,
    pub(crate) is_newest_first: bool,
    pub(crate) orders: u32,
}

impl<F> Wanted<F> {
    fn order(&self) -> &'static str {
        match self.is_newest_first {
            true => "order by placed_at desc, id desc",
            false => "order by placed_at, id",
        }
    }
}

/// Adds that an order has a tag. The index has only orders with tags.
pub(crate) fn push_tag(query: &mut QueryBuilder<Postgres>, tag: &str) {
    query.push("tags <> '{}' and tags @> array[");
    query.push_bind(tag.to_owned()).push("]");
}

impl SearchIndex {
    /// Orders of the people, or with the number, that a text names. `None` if it has no word.
    pub(crate) fn of_people(text: &str) -> Option<Self> {
        let words = search::queries(text);
        (!words.is_empty()).then(|| Self::Words(words, Vec::new()))
    }

    /// Like [`Self::of_people`], and also the orders of an SKU.
    pub(crate) async fn of_search(sql: &Connections, text: &str) -> Result<Self, DatabaseError> {
        let words = search::queries(text);
        let sku = clean::line(text);
        let of_sku = sqlx::query_scalar::<_, Uuid>(ORDERS_OF_SKU)
            .persistent(false)
            .bind(&sku)
            .bind(search::sku_spellings(&sku))
            .bind(MAX_ORDERS_OF_SKU);
        let of_sku = within(of_sku.fetch_all(sql)).await?;
        Ok(Self::Words(words, of_sku))
    }

    fn push(&self, query: &mut QueryBuilder<Postgres>) {
        match self {
            Self::Words(words, others) => {
                query.push("order_words(id, contact, delivery_address) @@ any(");
                query.push_bind(words.clone()).push("::tsquery[])");
                if !others.is_empty() {
                    query.push(" or id = any(");
                    query.push_bind(others.clone()).push(")");
                }
            }
            Self::Tag(tag) => push_tag(query, tag),
        }
    }

    /// Returns the ids of the orders on a page.
    pub(crate) async fn sift(
        &self,
        sql: &Connections,
        wanted: &Wanted<impl Fn(&mut QueryBuilder<Postgres>)>,
    ) -> Result<Vec<Uuid>, DatabaseError> {
        let page = self.glance(sql, wanted).await?;
        if page.len() == wanted.orders as usize {
            return Ok(page);
        }
        let (count, page) = self.sorted(sql, wanted, Some(COMMON)).await?;
        if count < COMMON {
            return Ok(page);
        }
        let (has_ended, page) = self.by_time(sql, wanted).await?;
        if has_ended {
            return Ok(page);
        }
        Ok(self.sorted(sql, wanted, None).await?.1)
    }

    /// Returns what the first few of all orders have of the page. It applies the conditions to them
    /// afterwards, so that a rare one does not make it read more.
    async fn glance(
        &self,
        sql: &Connections,
        wanted: &Wanted<impl Fn(&mut QueryBuilder<Postgres>)>,
    ) -> Result<Vec<Uuid>, DatabaseError> {
        let for_each = match self {
            // Only a phone number needs several queries, and few orders have it.
            Self::Words(queries, _) if queries.len() > 1 => return Ok(Vec::new()),
            Self::Words(..) => GLANCE_AT_WORDS,
            Self::Tag(_) => GLANCE_AT_TAGS,
        };
        let order = wanted.order();
        let orders = wanted.orders;
        let read = orders * for_each;
        // Dynamic SQL: each filter adds its own condition.
        let mut query = QueryBuilder::<Postgres>::new("select id from (select * from shop_order ");
        query.push(format_args!("{order} limit {read}) shop_order where ("));
        self.push(&mut query);
        query.push(")");
        (wanted.conditions)(&mut query);
        query.push(format_args!(" {order} limit {orders}"));
        within(async {
            let found = query.build_query_scalar::<Uuid>();
            found.persistent(false).fetch_all(sql).await
        })
        .await
    }

    /// Sorts what the index finds, up to `most` orders. Returns their number, and the page.
    async fn sorted(
        &self,
        sql: &Connections,
        wanted: &Wanted<impl Fn(&mut QueryBuilder<Postgres>)>,
        most: Option<i64>,
    ) -> Result<(i64, Vec<Uuid>), DatabaseError> {
        // Dynamic SQL: each filter adds its own condition.
        let mut query = QueryBuilder::<Postgres>::new("select count(*), coalesce((array_agg(id ");
        query.push(wanted.order()).push(") filter (where true");
        (wanted.conditions)(&mut query);
        query.push(format_args!("))[:{}], '{{}}')", wanted.orders));
        query.push(" from (select * from shop_order where ");
        self.push(&mut query);
        query.push(" limit ").push_bind(most).push(") shop_order");
        within(async {
            let found = query.build_query_as::<(i64, Vec<Uuid>)>();
            found.persistent(false).fetch_one(sql).await
        })
        .await
    }

    /// Reads the next orders of the list. Returns whether the page is complete, and the page.
    async fn by_time(
        &self,
        sql: &Connections,
        wanted: &Wanted<impl Fn(&mut QueryBuilder<Postgres>)>,
    ) -> Result<(bool, Vec<Uuid>), DatabaseError> {
        // PostgreSQL reads only as many rows of `next` as the page needs.
        // Dynamic SQL: each filter adds its own condition.
        let mut query = QueryBuilder::<Postgres>::new(
            "with next as materialized (select id, contact, delivery_address, tags from shop_order where true",
        );
        (wanted.conditions)(&mut query);
        query.push(format_args!(" {} limit {MAX_READ}),", wanted.order()));
        query.push(" page as (select id from next where ");
        self.push(&mut query);
        let orders = wanted.orders;
        query.push(format_args!(
            " limit {orders})
             select (select count(*) from page) = {orders} or (select count(*) from next) < {MAX_READ}, array(select id from page)"
        ));
        within(async {
            let found = query.build_query_as::<(bool, Vec<Uuid>)>();
            found.persistent(false).fetch_one(sql).await
        })
        .await
    }
}
