//! Checks the queries of `orders` in `.sqlx/`: the metadata is current, and every query uses an
//! index.

use std::{collections::BTreeMap, path::Path};

use serde_json::Value;
use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection, Row, SqlSafeStr};

use crate::database::{filled, migrated};

/// With this many rows, an index is always faster than a sequential scan.
const ORDERS: u32 = 200_000;

/// Queries may scan tables with fewer rows than this.
const SMALL: f32 = 1_000.0;

/// Queries that need all rows of a large table, each with the reason.
const WHOLE: [(&str, &str); 1] = [(
    "update outbox set transaction_id = 0",
    "changes every event, once after a restore into a new server",
)];

pub(crate) struct Query {
    file: String,
    pub(crate) sql: String,
    pub(crate) described: Value,
}

pub(crate) fn queries() -> Vec<Query> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.sqlx");
    let files = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let read = |path: std::path::PathBuf| {
        let json: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        let sql = json["query"].as_str().unwrap().to_owned();
        Query {
            file: path.file_name().unwrap().to_string_lossy().into_owned(),
            sql,
            described: json["describe"].clone(),
        }
    };
    files.map(read).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_metadata_matches_the_schema() {
    let mut sql = PgConnection::connect(&migrated().await).await.unwrap();
    let queries = queries();
    assert!(queries.len() >= 12, "{} queries", queries.len());
    for Query {
        file,
        sql: text,
        described,
    } in queries
    {
        let now = (&mut sql)
            .describe(AssertSqlSafe(text.clone()).into_sql_str())
            .await;
        let now =
            now.unwrap_or_else(|error| panic!("{file} does not match the schema: {error}\n{text}"));
        let now = serde_json::to_value(&now).unwrap();
        assert_eq!(
            now, described,
            "{file} is not current; run `cargo deploy sqlx-prepare` and commit .sqlx/\n{text}"
        );
    }
}

/// Returns the text of all source files in a folder.
fn source(folder: &Path) -> String {
    let entries = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    entries
        .map(|path| {
            if path.is_dir() {
                source(&path)
            } else {
                std::fs::read_to_string(&path).unwrap()
            }
        })
        .collect()
}

/// The compiler reports missing metadata, so this test only looks for obsolete files.
#[test]
fn every_query_in_the_metadata_is_used() {
    let source = std::fs::read_dir(env!("CARGO_MANIFEST_DIR"))
        .unwrap()
        .map(|feature| feature.unwrap().path().join("src"))
        .chain([Path::new(env!("CARGO_MANIFEST_DIR")).join("src")])
        .filter(|folder| folder.is_dir())
        .map(|folder| source(&folder))
        .collect::<String>();
    for Query { file, sql, .. } in queries() {
        let is_used = source.contains(&sql) || source.contains(&sql.replace('"', "\\\""));
        assert!(
            is_used,
            "{file} belongs to no query; run `cargo deploy sqlx-prepare` and commit .sqlx/\n{sql}"
        );
    }
}

/// Returns a typical value for a parameter of this type, as SQL.
fn value(kind: &str) -> String {
    let one = match kind.trim_end_matches("Array") {
        "Uuid" => "md5('order 1000')::uuid",
        "Date" => "current_date - 100",
        "Timestamptz" => "now() - interval '100 days'",
        "Int4" | "Int8" | "Int2" => "24",
        "Bytea" => "sha256('1')",
        "Json" | "Jsonb" => "'{}'::jsonb",
        "Bool" => "true",
        "Float8" => "60.0",
        "Bpchar" => "'EUR'",
        // This is valid text and valid JSON.
        _ => "'7'",
    };
    if kind.ends_with("Array") {
        format!("array[{one}]")
    } else {
        one.to_owned()
    }
}

/// Collects the relation and the node type of each plan node that reads a table.
fn reads(plan: &Value, found: &mut Vec<(String, String)>) {
    if let (Some(relation), Some(node)) =
        (plan["Relation Name"].as_str(), plan["Node Type"].as_str())
    {
        found.push((relation.to_owned(), node.to_owned()));
    }
    plan["Plans"]
        .as_array()
        .into_iter()
        .flatten()
        .for_each(|child| reads(child, found));
}

/// After five executions, PostgreSQL may switch a prepared statement to a generic plan (see
/// `plan_cache_mode` in its manual).
const UNTIL_GENERIC: usize = 6;

/// Returns the tables that a prepared query reads with its first plan, and with its final plan.
async fn plans(sql: &mut PgConnection, query: &Query) -> [Vec<(String, String)>; 2] {
    let kinds = query.described["parameters"]["Left"].as_array().unwrap();
    let values = kinds
        .iter()
        .map(|kind| value(kind.as_str().unwrap()))
        .collect::<Vec<_>>()
        .join(", ");
    let arguments = if kinds.is_empty() {
        String::new()
    } else {
        format!("({values})")
    };
    sql.execute(AssertSqlSafe(format!("prepare asked as {}", query.sql)))
        .await
        .unwrap();
    let mut plans = Vec::new();
    for _ in 0..=UNTIL_GENERIC {
        let explain = AssertSqlSafe(format!("explain (format json) execute asked{arguments}"));
        let explained = sqlx::query(explain).fetch_one(&mut *sql).await;
        let explained: Value = explained
            .unwrap_or_else(|error| panic!("{}: {error}", query.sql))
            .get(0);
        let mut found = Vec::new();
        reads(&explained[0]["Plan"], &mut found);
        plans.push(found);
    }
    sql.execute("deallocate asked").await.unwrap();
    [plans.swap_remove(0), plans.pop().unwrap()]
}

#[tokio::test(flavor = "multi_thread")]
async fn no_query_scans_a_large_table_and_queries_by_id_read_one_partition() {
    let mut sql = PgConnection::connect(&filled(ORDERS).await).await.unwrap();
    let rows = sqlx::query("select relname::text, reltuples from pg_class where relkind = 'r'")
        .fetch_all(&mut sql)
        .await
        .unwrap();
    let rows: BTreeMap<String, f32> = rows.iter().map(|row| (row.get(0), row.get(1))).collect();
    let months = rows
        .iter()
        .filter(|(name, rows)| name.starts_with("shop_order_2") && **rows > 0.0)
        .count();
    assert!(months >= 13, "the orders are in only {months} partitions");
    let mut read = 0;
    let mut pruned = 0;
    for query in queries() {
        let whole = WHOLE.iter().any(|(part, _)| query.sql.contains(part));
        for found in plans(&mut sql, &query).await {
            for (relation, node) in &found {
                let large = rows.get(relation).is_none_or(|rows| *rows > SMALL);
                assert!(
                    !large || node != "Seq Scan" || whole,
                    "sequential scan of {relation} by\n{}",
                    query.sql
                );
                read += usize::from(large);
            }
            // The id contains the month, so PostgreSQL needs to read only one partition.
            if query.sql.contains("from shop_order where id = $1")
                || query
                    .sql
                    .contains("from shop_order where id = nullif(concat($1")
                || query.sql.contains("from order_item where order_id = $1")
            {
                let part =
                    |name: &str| name.starts_with("shop_order_") || name.starts_with("order_item_");
                let parts = found.iter().filter(|(relation, _)| part(relation)).count();
                assert!(
                    parts <= 2,
                    "too many partitions, {found:?}, are read by\n{}",
                    query.sql
                );
                pruned += 1;
            }
        }
    }
    assert!(
        read > 0 && pruned > 0,
        "the test saw {read} reads of large tables and {pruned} queries by id"
    );
}

/// A new shop and the first day of a month have no statistics.
#[tokio::test(flavor = "multi_thread")]
async fn recording_reads_orders_only_by_their_ids_in_a_new_month() {
    let url = migrated().await;
    let mut sql = PgConnection::connect(&url).await.unwrap();
    let is_recorder = |query: &Query| query.sql.contains("insert into shop_order");
    let recorder = queries().into_iter().find(is_recorder).unwrap();
    let kinds = recorder.described["parameters"]["Left"].as_array().unwrap();
    let mut values: Vec<String> = kinds
        .iter()
        .map(|kind| value(kind.as_str().unwrap()))
        .collect();
    values[0] = format!("array[{}]", ["first_id(now())"; 40].join(", "));
    let prepare = format!(
        "select make_months('shop_order', 'id', now(), 1);
         set enable_seqscan = off;
         prepare record as {}",
        recorder.sql
    );
    sql.execute(AssertSqlSafe(prepare)).await.unwrap();
    let explain = AssertSqlSafe(format!("explain execute record({})", values.join(", ")));
    let plan = sqlx::query_scalar(explain).fetch_all(&mut sql).await;
    let plan: Vec<String> = plan.unwrap();
    let is_scan = |line: &&String| line.contains("Index") && line.contains(" shop_order_");
    let scans: Vec<&String> = plan.iter().filter(is_scan).collect();
    assert!(!scans.is_empty(), "{plan:#?}");
    assert!(
        scans.iter().all(|scan| scan.contains("_pkey")),
        "{scans:#?}"
    );
}
