//! What migrations promise to a shop that has products.

use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection};

/// The keys of some odd products in the indexes for staff, sorted.
const KEYS: &str = r#"select array(select distinct key from unnest(product_skus(content)) key order by key),
        with_initials(to_tsvector('simple', content ->> 'title'))::text
    from unnest(array[
        '{"title": "", "variants": []}',
        '{"title": "Öl 5 ข้าว 𠮷野家", "variants": [{"sku": "007", "original_sku": "0 7"}, {"sku": "7"}]}',
        '{"title": "a Mug mugs", "variants": [{"sku": "000", "original_sku": ""}, {"sku": "A\"0", "original_sku": null}]}'
    ]::jsonb[]) content"#;

/// Otherwise, the indexes that exist would lack products.
#[tokio::test]
async fn faster_functions_return_the_same_keys() {
    let url = test_support::database("catalog").await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    let mut versions: Vec<Vec<(Vec<String>, String)>> = Vec::new();
    for migration in sqlx::migrate!().iter() {
        let text = migration.sql.as_str().replace(" compression lz4", "");
        sql.execute(sqlx::raw_sql(AssertSqlSafe(text)))
            .await
            .unwrap();
        if migration.version >= 18 {
            let keys = sqlx::query_as(KEYS).persistent(false);
            versions.push(keys.fetch_all(&mut sql).await.unwrap());
        }
    }
    assert_eq!(versions[0][1].0, [" 7", "0 7", "007", "7"]);
    assert_eq!(versions.first(), versions.last());
}
