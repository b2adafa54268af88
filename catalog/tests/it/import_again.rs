//! An import skips the products that have not changed, and computes the words of new ones itself.
//! Neither may change its result.

use std::{fmt::Write, path::Path};

use serde_json::Value;
use sqlx::{Connection, Executor, PgConnection};

use super::setup::{Database, report};

const HEADER: &str = "Handle,Title,Published,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty\n";
const MUG: &str = "mug,Mug,true,Size,S,MUG-S,5,3\nmug,,,,L,MUG-L,6,0\n";
const CUP: &str = "cup,Cup,true,Title,Default Title,CUP,7,\n";
const DRAFTS: &str =
    "old,Old,false,Title,Default Title,OLD,7,2\ncopy,Copy,false,Title,Default Title,OLD,7,9\n";

/// The report, the stock and the products after an import.
async fn import(
    database: &Database,
    folder: &Path,
    files: &[String],
    flag: &str,
) -> (Value, String, Value) {
    let path = |name: String| folder.join(name).to_str().unwrap().to_owned();
    let mut arguments = Vec::new();
    for (nth, text) in files.iter().enumerate() {
        arguments.push(path(format!("{nth}.csv")));
        std::fs::write(&arguments[nth], text).unwrap();
    }
    let stock = path("stock".to_owned());
    let rest = arguments[1..].iter().map(String::as_str);
    let rest = rest.chain(["--stock-out", &stock, flag]);
    let rest: Vec<&str> = rest.filter(|argument| !argument.is_empty()).collect();
    let report = report(&database.import(Path::new(&arguments[0]), &rest));
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let all = "select jsonb_agg(jsonb_build_array(version, content) order by number) from product";
    let products = sqlx::query_scalar(all).fetch_one(&mut sql).await.unwrap();
    (report, std::fs::read_to_string(stock).unwrap(), products)
}

#[tokio::test]
async fn an_unchanged_product_is_not_read() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let files = [format!("{HEADER}{MUG}{CUP}")];
    import(&database, folder.path(), &files, "").await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    // No import could decode these. Without a new version, none tries.
    let damage = "update product set content = content - 'variants'";
    sql.execute(damage).await.unwrap();
    let (report, stock, _) = import(&database, folder.path(), &files, "").await;
    assert_eq!(report["unchanged"], 2, "{report}");
    assert_eq!(report["sold_out"], 1, "{report}");
    assert_eq!(stock, "{\"quantity\":3,\"sku\":\"MUG-S\"}\n");
}

#[tokio::test]
async fn new_products_have_the_words_that_postgresql_finds() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let mut file = "Handle,Title,Vendor,Variant SKU,Variant Price\n".to_owned();
    let signs = (' '..='~')
        .map(String::from)
        .chain(["ä", "–", "e", "://", "&amp;"].map(String::from));
    for (nth, sign) in signs.enumerate() {
        let text = "~Ab~cd 12~34 x1~2Y ~5 q~~r z~"
            .replace('~', &sign)
            .replace('"', "\"\"");
        writeln!(
            file,
            "p-{nth},\"Mug {text}\",\"1{}5x\",A.{nth}-0b,5",
            sign.replace('"', "")
        )
        .unwrap();
    }
    let (report, ..) = import(&database, folder.path(), &[file], "").await;
    assert_eq!(report["new"], 100, "{report}");
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    // Without the trigger, only the import's own words satisfy `not null`.
    let drop_trigger = "drop trigger words_of_new_product on product";
    sql.execute(drop_trigger).await.unwrap();
    let plain = [format!("{HEADER}{MUG}")];
    let (report, ..) = import(&database, folder.path(), &plain, "").await;
    assert_eq!(report["new"], 1, "{report}");
    let words = "select words::text from product order by number";
    let sent: Vec<String> = sqlx::query_scalar(words).fetch_all(&mut sql).await.unwrap();
    sql.execute("update product set content = content")
        .await
        .unwrap();
    let found: Vec<String> = sqlx::query_scalar(words).fetch_all(&mut sql).await.unwrap();
    for (sent, found) in sent.iter().zip(&found) {
        assert_eq!(sent, found);
    }
}

mod nightly {
    use super::*;

    #[tokio::test]
    async fn an_import_has_the_same_result_with_and_without_memos() {
        let file = |rows: &[&str]| format!("{HEADER}{}", rows.concat());
        let all = file(&[MUG, CUP, DRAFTS]);
        let longer =
            file(&["mug,Mug,true,Size,XS,MUG-XS,4,1\nmug,,,,S,MUG-S,5,3\nmug,,,,L,MUG-L,6,0\n"]);
        let prices = "SKU,Price\nMUG-S,8\n".to_owned();
        let edit = "update product set version = version + 1, content = content || '{\"title\": \"Edited\"}' where handle = 'mug'";
        let steps = [
            (vec![all.clone()], "", ""),
            (vec![all.clone()], "", ""),
            // The rows have other numbers, and one of two drafts with the same SKU has changed.
            (
                vec![file(&[CUP, &DRAFTS.replace("Copy", "Second"), MUG])],
                "",
                "",
            ),
            (vec![all.clone()], "", edit),
            (vec![prices.clone(), all.clone()], "", ""),
            (vec![all.clone(), prices], "", ""),
            (vec![all.clone(), all.clone()], "", ""),
            (
                vec![file(&[
                    "jug,Jug,true,Title,Default Title,CUP,9,1\n",
                    CUP,
                    MUG,
                ])],
                "",
                "",
            ),
            (vec![all.clone()], "--currency=EUR", ""),
            (
                vec![all.replace("Variant Price", "Cost per item")],
                "--dry-run",
                "",
            ),
            (vec![all.clone()], "", ""),
            (vec![file(&[MUG])], "--archive-missing", ""),
            (vec![all], "", ""),
            (vec![longer.clone()], "", ""),
            (vec![longer], "", ""),
        ];
        let (with, without) = tokio::join!(Database::create(), Database::create());
        let folder = tempfile::tempdir().unwrap();
        for (nth, (files, flag, statement)) in steps.into_iter().enumerate() {
            let mut results = Vec::new();
            for database in [&with, &without] {
                let mut sql = PgConnection::connect(&database.url).await.unwrap();
                sql.execute(statement).await.unwrap();
                results.push(import(database, folder.path(), &files, flag).await);
            }
            assert_eq!(results[0], results[1], "step {nth}");
            let mut sql = PgConnection::connect(&without.url).await.unwrap();
            sql.execute("delete from import_memo").await.unwrap();
        }
    }
}
