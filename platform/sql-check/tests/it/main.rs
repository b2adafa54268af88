//! Has PostgreSQL prepare every fixed SQL statement of each service against its migrated schema.
//!
//! The statements come from the source files, so this test links no service. It fails on SQL whose
//! text it cannot evaluate, unless a `// Dynamic SQL: reason` comment stands above the statement.

#![allow(clippy::unwrap_used, reason = "a failed expectation ends the test")]

mod queries;
mod schema;
mod source;
mod text;

use std::{
    fs,
    path::{Path, PathBuf},
};

use sqlx::{
    AssertSqlSafe, Connection, Executor, PgConnection, SqlSafeStr, Statement, migrate::Migrator,
};

use queries::Query;
use source::Source;

fn repository() -> &'static Path {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.ancestors().nth(2).unwrap()
}

/// The folders of the services that have a database.
fn services() -> Vec<PathBuf> {
    let folders = fs::read_dir(repository())
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let services: Vec<_> = folders
        .filter(|folder| folder.join("migrations").is_dir())
        .collect();
    assert!(services.len() >= 4, "found only {services:?}");
    services
}

async fn connect() -> PgConnection {
    let url = test_support::database("sql_check").await;
    PgConnection::connect(&url).await.expect("a test database")
}

async fn check(sql: &mut PgConnection, query: &Query) -> Result<(), String> {
    let texts = match (&query.texts, query.is_declared_dynamic) {
        (Some(texts), false) => texts,
        (None, true) => return Ok(()),
        (Some(_), true) => return Err("fixed SQL is declared dynamic".into()),
        (None, false) => {
            return Err("unknown SQL: make it fixed, or add `// Dynamic SQL: reason`".into());
        }
    };
    for text in texts {
        let prepared = sql
            .prepare(AssertSqlSafe(text.clone()).into_sql_str())
            .await;
        let prepared = prepared.map_err(|error| format!("{error}\n    {text}"))?;
        let parameters = prepared
            .parameters()
            .map_or(0, |all| all.either(<[_]>::len, |count| count));
        if let Some(binds) = query.binds.iter().find(|binds| **binds != parameters) {
            return Err(format!(
                "{binds} binds for {parameters} parameters\n    {text}"
            ));
        }
        let columns = prepared.columns().len();
        if let Some(fields) = query.tuple_fields.filter(|fields| *fields != columns) {
            return Err(format!("{fields} fields for {columns} columns\n    {text}"));
        }
    }
    Ok(())
}

#[tokio::test]
async fn all_fixed_sql_matches_the_schema() {
    let queries_of = |name: &str| {
        let found = queries::find(&source::read(&repository().join(name)));
        let fixed = found.iter().filter(|query| query.texts.is_some()).count();
        let binds = found.iter().filter(|query| !query.binds.is_empty()).count();
        let tuples = found.iter().filter_map(|query| query.tuple_fields).count();
        let dynamic = found.len() - fixed;
        println!("{name}: {fixed} fixed, {dynamic} dynamic; {binds} bind counts, {tuples} tuples");
        assert!(fixed > 0, "found no SQL in {name}");
        found
    };
    // Each service runs these in its own database.
    let shared = queries_of("platform");
    let imports = queries_of("shopify");
    let mut errors = Vec::new();
    for service in services() {
        let name = service.file_name().unwrap().to_str().unwrap();
        let mut sql = connect().await;
        for migration in Migrator::new(service.join("migrations"))
            .await
            .unwrap()
            .iter()
        {
            // Some builds of PostgreSQL lack LZ4.
            let text = migration
                .sql
                .as_str()
                .replace("compression lz4", "compression pglz");
            sql.execute(AssertSqlSafe(text)).await.unwrap();
        }
        let imports = imports
            .iter()
            .filter(|_| ["accounts", "orders"].contains(&name));
        let has_holds = ["accounts", "notifications"].contains(&name);
        let shared = shared
            .iter()
            .filter(|query| has_holds || !query.location.contains("restore.rs"));
        for query in queries_of(name).iter().chain(shared).chain(imports) {
            if let Err(error) = check(&mut sql, query).await {
                errors.push(format!("{name}: {}: {error}", query.location));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[tokio::test]
async fn wrong_and_unknown_sql_is_reported() {
    let mut sql = connect().await;
    sql.execute("create table t (a int, b int)").await.unwrap();
    let column = "column \"c\" does not exist";
    let unknown = "unknown SQL";
    for (body, expected) in [
        (r#"sqlx::query("select c from t");"#, column),
        (r#"db.execute("select c from t");"#, column),
        (
            r#"try_join!(sqlx::query(concat!("select c", " from t")));"#,
            column,
        ),
        (
            r#"const C: &str = "c"; sqlx::query(format!("select {C} from {}", "t"));"#,
            column,
        ),
        (
            r#"sqlx::query(if x { "select 1" } else { "select c" });"#,
            column,
        ),
        (
            r#"for q in ["select 1", "select c"] { sqlx::query(q); }"#,
            column,
        ),
        (
            r#"fn g(q: &str) { sqlx::query(q); } g("select 1"); g("select c");"#,
            column,
        ),
        (
            r#"let q = sqlx::query("select $1").bind(1); q.bind(2).execute(db);"#,
            "2 binds",
        ),
        (
            r#"sqlx::query_as::<_, (i32,)>("select * from t");"#,
            "1 fields",
        ),
        (
            r#"let r: Vec<(A, B)> = sqlx::query_as("select 1").fetch_all(db).await?;"#,
            "2 fields",
        ),
        (
            r#"let q = "select 1"; all.map(|q| sqlx::query(q));"#,
            unknown,
        ),
        (r#"let mut q = "select 1"; sqlx::query(q);"#, unknown),
        (r#"select! { _ = sqlx::query("select 1") => {} }"#, unknown),
        ("QueryBuilder::<Postgres>::new(q);", unknown),
        ("use sqlx::{Row, query};", unknown),
        (
            "\n// Dynamic SQL: no.\nsqlx::query(\"select 1\");",
            "declared dynamic",
        ),
    ] {
        let source = Source::parse("example.rs".into(), format!("fn f() {{ {body} }}"));
        let found = queries::find(&[source]);
        assert_eq!(found.len(), 1, "{body}");
        let error = check(&mut sql, &found[0]).await.expect_err(body);
        assert!(error.contains(expected), "{body}: {error}");
    }
}
