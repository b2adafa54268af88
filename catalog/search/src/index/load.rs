//! Reads products for the search index from PostgreSQL.

use std::collections::{BTreeMap, HashMap};

use catalog_api::{
    Boosts, BrandImages, FrontEndSettings, ProductState, Rating, Redirect, ShopProfile,
    StoredLayout, Synonyms, ThemeSettings,
};
use catalog_products::{
    collections::{self, CollectionFields},
    extras,
    extras::Extras,
    record::{ProductRecord, category_path, slug},
    redirects, rules,
    store::{BOOSTS, BRAND_IMAGES, FRONT_END, LAYOUT, PRICE_RULES, SHOP, THEME},
};
use orders_api::PriceRules;
use sqlx::{Row, postgres::PgRow, types::Json};
use storefront_service::database::Pool;
use storefront_types::ProductId;
use uuid::Uuid;

use crate::documents::{CommitState, IndexedProduct};

const COLUMNS: &str = "id, number, updated_at, content, popularity, stars, reviews,
    owner is null or (select is_listed from seller where seller.id = owner) as is_listed";

/// A product on sale with its popularity.
pub(super) struct Loaded {
    pub(super) product: IndexedProduct,
    pub(super) popularity: u16,
    /// `None` if nobody has reviewed the product or bought others with it.
    pub(super) extras: Option<Extras>,
}

/// The changes that PostgreSQL has.
pub(super) struct Log {
    pub(super) database: Uuid,
    pub(super) newest: i64,
    oldest: i64,
}

impl Log {
    /// Returns whether an index with this state can continue.
    pub(super) fn continues(&self, state: &CommitState) -> bool {
        let has_all = |sequence: i64| (self.oldest - 1..=self.newest).contains(&sequence);
        state.database == self.database && state.sequence.is_some_and(has_all)
    }
}

pub(super) async fn log(pool: &Pool) -> Result<Log, sqlx::Error> {
    let row = sqlx::query("select last, database from change_counter")
        .fetch_one(pool)
        .await?;
    let newest = row.try_get("last")?;
    let oldest: Option<i64> = sqlx::query_scalar("select min(sequence) from product_change")
        .fetch_one(pool)
        .await?;
    Ok(Log {
        database: row.try_get("database")?,
        newest,
        oldest: oldest.unwrap_or(newest + 1),
    })
}

/// The settings of the search and the shop.
#[derive(Default)]
pub(super) struct Settings {
    /// By language.
    pub(super) synonyms: HashMap<String, Vec<String>>,
    pub(super) shop: ShopProfile,
    pub(super) brand_images: BrandImages,
    pub(super) front_end: FrontEndSettings,
    pub(super) price_rules: PriceRules,
    pub(super) theme: ThemeSettings,
    pub(super) layout: StoredLayout,
    /// By id.
    pub(super) collections: BTreeMap<String, CollectionFields>,
    boosts: Boosts,
}

pub(super) async fn settings(pool: &Pool) -> Result<Settings, sqlx::Error> {
    let mut settings = Settings::default();
    for row in sqlx::query("select name, content from search_setting")
        .fetch_all(pool)
        .await?
    {
        let name: &str = row.try_get("name")?;
        if name == BOOSTS {
            settings.boosts = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == SHOP {
            settings.shop = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == BRAND_IMAGES {
            settings.brand_images = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == FRONT_END {
            settings.front_end = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == THEME {
            settings.theme = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == PRICE_RULES {
            settings.price_rules = row.try_get::<Json<_>, _>("content")?.0;
        } else if name == LAYOUT {
            settings.layout = row.try_get::<Json<_>, _>("content")?.0;
        } else if let Some(id) = name.strip_prefix(collections::PREFIX) {
            let fields = row.try_get::<Json<CollectionFields>, _>("content")?.0;
            settings.collections.insert(id.to_owned(), fields);
        } else if let Some(language) = name.strip_prefix("synonyms:") {
            let Json(Synonyms { rules, .. }) = row.try_get("content")?;
            settings.synonyms.insert(language.to_owned(), rules);
        }
    }
    Ok(settings)
}

/// A product with average sales and without boosts. It leaves room for negative boosts.
const NEUTRAL: i32 = 1_000;

/// `catalog-recommendations` adds this when the orders double.
const BOOST_STEP: i32 = 6;

/// The popularity with the merchant's boosts.
fn boosted(settings: &Settings, id: Uuid, content: &ProductRecord, popularity: i16) -> u16 {
    let boosts = &settings.boosts;
    let steps =
        |list: &BTreeMap<String, i8>, name: &str| list.get(name).copied().map_or(0, i32::from);
    let mut sum = 0;
    if !boosts.products.is_empty() {
        sum += steps(&boosts.products, &id.to_string());
    }
    sum += content
        .vendor
        .as_deref()
        .map_or(0, |brand| steps(&boosts.brands, brand));
    if !boosts.categories.is_empty() {
        let path = category_path(content.category.as_deref());
        sum += (1..=path.len())
            .map(|depth| steps(&boosts.categories, &slug(&path[..depth])))
            .sum::<i32>();
    }
    u16::try_from(NEUTRAL + i32::from(popularity) + BOOST_STEP * sum).unwrap_or_default()
}

/// Loads published products with a higher number, and returns the highest number.
pub(super) async fn after_number(
    pool: &Pool,
    settings: &Settings,
    number: i64,
    limit: i64,
) -> Result<(Vec<Loaded>, Option<i64>), sqlx::Error> {
    let query = format!("select {COLUMNS} from product where number > $1 order by number limit $2");
    let rows = sqlx::query(sqlx::AssertSqlSafe(query))
        .bind(number)
        .bind(limit)
        .fetch_all(pool)
        .await?;
    let last = rows.last().map(|row| row.try_get("number")).transpose()?;
    Ok((on_sale(pool, &rows, settings).await?, last))
}

/// The products on sale, with their extras.
async fn on_sale(
    pool: &Pool,
    rows: &[PgRow],
    settings: &Settings,
) -> Result<Vec<Loaded>, sqlx::Error> {
    let products = rows
        .iter()
        .map(|row| loaded(row, settings))
        .collect::<Result<Vec<_>, _>>()?;
    let mut products: Vec<Loaded> = products.into_iter().flatten().collect();
    let ids: Vec<Uuid> = products
        .iter()
        .map(|loaded| loaded.product.id.uuid())
        .collect();
    let mut extras = extras::load(pool, &ids).await?;
    for loaded in &mut products {
        loaded.extras = extras.remove(&loaded.product.id.uuid());
    }
    Ok(products)
}

/// Products and redirects of at most `limit` changes after `sequence`, and the sequence of the newest one.
pub(super) struct Changes {
    pub(super) ids: Vec<Uuid>,
    pub(super) on_sale: Vec<Loaded>,
    pub(super) redirects: Vec<Redirect>,
    pub(super) sequence: i64,
}

pub(super) async fn changes(
    pool: &Pool,
    settings: &Settings,
    sequence: i64,
    limit: i64,
) -> Result<Changes, sqlx::Error> {
    let (mut ids, sequence) = changed_ids(pool, sequence, limit).await?;
    ids.sort_unstable();
    ids.dedup();
    let query = format!("select {COLUMNS} from product where id = any($1)");
    let rows = sqlx::query(sqlx::AssertSqlSafe(query))
        .bind(&ids)
        .fetch_all(pool)
        .await?;
    let redirects = match rows.len() < ids.len() {
        true => redirects::by_ids(&mut *pool.acquire().await?, &ids).await?,
        false => Vec::new(),
    };
    Ok(Changes {
        ids,
        redirects,
        on_sale: on_sale(pool, &rows, settings).await?,
        sequence,
    })
}

pub(super) async fn changed_ids(
    pool: &Pool,
    after: i64,
    limit: i64,
) -> Result<(Vec<Uuid>, i64), sqlx::Error> {
    let changed = sqlx::query(
        "select sequence, product_id from product_change where sequence > $1 order by sequence limit $2",
    );
    let mut ids = Vec::new();
    let mut newest = after;
    for row in changed.bind(after).bind(limit).fetch_all(pool).await? {
        newest = row.try_get("sequence")?;
        ids.push(row.try_get("product_id")?);
    }
    Ok((ids, newest))
}

/// `None` if shoppers cannot buy any variant.
fn loaded(row: &PgRow, settings: &Settings) -> Result<Option<Loaded>, sqlx::Error> {
    let Json(mut content): Json<ProductRecord> = row.try_get("content")?;
    // One huge text would be a part of each list with the product.
    rules::repair(&mut content);
    content.variants.retain(|variant| variant.price.is_some());
    let is_listed: bool = row.try_get("is_listed")?;
    if !is_listed || content.state != ProductState::Published || content.variants.is_empty() {
        return Ok(None);
    }
    let stars: i64 = row.try_get("stars")?;
    let reviews: i32 = row.try_get("reviews")?;
    let product = IndexedProduct {
        id: ProductId::new(row.try_get("id")?),
        number: row.try_get::<i64, _>("number")?.unsigned_abs(),
        rating: Rating::of(stars.unsigned_abs(), reviews.unsigned_abs().into()),
        updated_at: Some(row.try_get("updated_at")?),
        content,
    };
    let popularity = boosted(
        settings,
        product.id.uuid(),
        &product.content,
        row.try_get("popularity")?,
    );
    Ok(Some(Loaded {
        product,
        popularity,
        extras: None,
    }))
}
