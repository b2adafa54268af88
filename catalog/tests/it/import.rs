//! `catalog import` as a merchant runs it.

use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use reqwest::Method;
use serde_json::{Value, json};
use storefront_token::Permission;
use test_support::{Request, Staff, eventually, serve_mock, until};

use super::setup::{Database, Server, colleague_token, fixture, report, upload};

const IMPORT: &str = "products/import";

fn apply(staff: &Staff, preview: &Value, choices: &Value) -> Request {
    let request = staff.post("products/import/apply", choices);
    request.if_match(&preview["version"])
}

#[tokio::test]
async fn staff_see_what_a_file_changes_before_they_apply_it() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    upload(&staff, IMPORT, "a,b\n1,2\n").await.expect(400);
    let file = std::fs::read_to_string(fixture())
        .unwrap()
        .replace("59.99", "61")
        + "mug,Mug,,,,,true,Title,Default Title,MUG,1,9,,,\n";
    let preview = upload(&staff, IMPORT, file).await.expect(202).json();
    let report = &preview["report"];
    assert_eq!(preview["state"], json!("preview"));
    assert_eq!(preview["currency"], json!("USD"));
    assert_eq!(
        [
            &report["new"],
            &report["changed"],
            &report["unchanged"],
            &report["refused"][0]["line"]
        ],
        [1, 1, 2, 7],
        "{report}"
    );
    assert_eq!(
        report["examples"][0]["changes"][0],
        "price of LAMP-1: 61.00 USD, was 59.99 USD"
    );
    assert_eq!(report["encoding"], "UTF-8");
    let change = &report["examples"][0]["change_messages"][0];
    assert_eq!(change["code"], "price_changed");
    assert_eq!(change["params"]["now"]["amount"], 6_100);
    assert_eq!(
        server.read("/v1/products/lamp").await["variants"][0]["price"]["amount"],
        5999
    );

    let euros = json!({"currency": "EUR"});
    let without_prices = server.staff(&[Permission::Import, Permission::Products]);
    let problem = apply(&without_prices, &preview, &euros).await.json();
    assert_eq!(problem["permission"], "prices");
    let outdated = json!({"version": 0});
    apply(&staff, &outdated, &euros).await.expect(412);
    let done = apply(&staff, &preview, &euros).await.json();
    assert_eq!(done["state"], json!("done"), "{done}");
    assert_eq!(done["report"]["new"], json!(1), "{done}");
    let importer = server.staff(&[Permission::Import]);
    let stock = importer.read("products/import/stock").await;
    let expected = json!({"ocean-shirt": 4, "varsity-top:small": 2, "varsity-top:medium": 0, "LAMP-1": 3, "MUG": 1});
    assert_eq!(stock, expected);
    assert_eq!(done["report"]["stock_counts"], json!(5));
    let auditor = server.staff(&[Permission::Audit]);
    let log = auditor.read("audit?object=import:products").await;
    let entry = |nth: usize| {
        (
            &log["items"][nth]["actor"]["kind"],
            log["items"][nth]["changes"].as_array().unwrap().len(),
        )
    };
    assert_eq!(entry(0), (&json!("staff"), 2), "{log}");
    assert_eq!(entry(1), (&json!("system"), 3), "{log}");
    let price = json!({"amount": 6100, "currency": "EUR"});
    until("the new price", async || {
        server.read("/v1/products/lamp").await["variants"][0]["price"] == price
    })
    .await;
}

/// Waits until the shop has a result for its import.
async fn finished(server: &Server) -> Value {
    let staff = server.staff(&[Permission::Import]);
    eventually("the result of the import", async || {
        let import = staff.get(IMPORT).await.json();
        (import["state"] == "done").then_some(import)
    })
    .await
}

#[tokio::test]
async fn prices_without_a_currency_have_that_of_the_shop() {
    let database = Database::create().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("products.csv");
    let import = |handle: &str, more: &[&str]| {
        let rows = format!("Handle,Title,Variant SKU,Variant Price\n{handle},Lamp,{handle},9\n");
        std::fs::write(&file, rows).unwrap();
        report(&database.import(&file, more))["currency"].clone()
    };
    assert_eq!(import("a", &[]), "USD");
    assert_eq!(import("b", &["--currency", "USD"]), Value::Null);
    assert_eq!(import("c", &["--currency", "CHF"]), Value::Null);
    assert_eq!(import("d", &[]), "USD", "one product is no rule");
    let shop = folder.path().join("shop.json");
    std::fs::write(
        &shop,
        r#"{"languages": ["de"], "currencies": {"de": "EUR"}}"#,
    )
    .unwrap();
    database.set_shop(&shop);
    assert_eq!(import("e", &[]), "EUR");
}

/// Stores an unfinished import as an older row.
async fn store_stuck_import(database: &Database, currency: &str, file: &str) {
    let mut sql = <sqlx::PgConnection as sqlx::Connection>::connect(&database.url)
        .await
        .unwrap();
    let insert =
        "insert into product_import (state, currency, file, version) values ('applying', $1, $2, 3)
         on conflict (only_row) do update set state = 'applying', currency = $1, file = $2";
    sqlx::query(insert)
        .bind(currency)
        .bind(file.as_bytes())
        .execute(&mut sql)
        .await
        .unwrap();
}

#[tokio::test]
async fn no_file_blocks_the_next_import() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let file = "Handle,Title,Vendor,Variant Price\nvase,Vase,Ac\0me,9\nbowl,,Acme,9\n";
    store_stuck_import(&database, "USD", file).await;
    let done = finished(&server).await;
    assert_eq!(done["report"]["new"], json!(1), "{done}");
    assert_eq!(done["report"]["refused"][0]["line"], json!(3), "{done}");
    assert_eq!(done["report"]["refused"][0]["column"], "Handle", "{done}");

    store_stuck_import(&database, "a currency", file).await;
    let done = finished(&server).await;
    let failed = done["report"]["failed"].as_str().unwrap();
    assert!(failed.starts_with("the import ended early"), "{done}");
    assert_eq!(done["report"]["refused_total"], json!(1), "{done}");

    let staff = server.staff(&[Permission::Import]);
    let file = "Handle,Title,Variant Price\ncup,Cup,9\n";
    let next = upload(&staff, IMPORT, file).await.json();
    assert_eq!(next["state"], "preview", "{next}");
}

#[tokio::test]
async fn a_stored_product_beyond_the_limits_neither_closes_lists_nor_resists_changes() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("rack.csv");
    std::fs::write(
        &file,
        "Handle,Title,Vendor,Variant Price\nrack,Rack,Acme,10\n",
    )
    .unwrap();
    database.import(&file, &[]);
    let mut sql = <sqlx::PgConnection as sqlx::Connection>::connect(&database.url)
        .await
        .unwrap();
    // Older rows have such texts if a quotation mark was missing.
    let swallow = "with changed as (
             update product set content = content || jsonb_build_object('title', text, 'vendor', text, 'description', text)
             from (select repeat(E'lamp,Lamp,10.00\\n', 100000) as text) as rows returning id),
         counter as (update change_counter set last = last + 1 returning last)
         insert into product_change select last, id from counter, changed";
    sqlx::query(swallow).execute(&mut sql).await.unwrap();
    let page = eventually("the long title", async || {
        let page = server.read("/v1/products").await;
        let title = page["items"][0]["title"].as_str()?;
        title.starts_with("lamp,Lamp").then_some(page)
    });
    assert!(page.await.to_string().len() < 10_000);
    let product = server.read("/v1/products/rack").await;
    assert!(product.to_string().len() < 200_000);

    let staff = server.staff(Permission::ALL);
    let path = format!("products/{}", product["id"].as_str().unwrap());
    let seen = staff.read(&path).await;
    let change = staff.patch(&path, json!({"title": "Rack"}));
    change.if_match(&seen["version"]).await.expect(200);
    let list = staff.read("products").await;
    assert_eq!(list["items"][0]["title"], "Rack");
}

#[tokio::test]
async fn importing_twice_changes_nothing_and_a_dry_run_writes_nothing() {
    let database = Database::create().await;
    let dry = report(&database.import(fixture(), &["--dry-run"]));
    assert_eq!(dry["new"].as_u64(), Some(3));
    assert_eq!(dry["refused"][0]["line"].as_u64(), Some(7));
    let output = database.import(fixture(), &[]);
    assert_eq!(
        output.status.code(),
        Some(4),
        "a refused row must show in the exit code"
    );
    let first = report(&output);
    assert_eq!(first["new"].as_u64(), Some(3));
    assert_eq!(first["variants"].as_u64(), Some(4));
    assert_eq!(first["refused"][0]["column"], "Handle");
    let second = report(&database.import(fixture(), &[]));
    assert_eq!(second["new"].as_u64(), Some(0));
    assert_eq!(second["changed"].as_u64(), Some(0));
    assert_eq!(second["unchanged"].as_u64(), Some(3));
}

#[tokio::test]
#[ignore = "needs a folder with Shopify's sample exports in SHOPIFY_SAMPLES"]
async fn real_exports_are_taken_whole() {
    for name in ["apparel.csv", "home-and-garden.csv"] {
        let file = Path::new(&std::env::var_os("SHOPIFY_SAMPLES").unwrap()).join(name);
        let database = Database::create().await;
        let output = database.import(&file, &[]);
        let taken = report(&output);
        assert_eq!(output.status.code(), Some(0), "{taken}");
        assert!(
            taken["new"].as_u64().unwrap() >= 10
                && !taken["unknown_columns"].to_string().contains("SEO"),
            "{taken}"
        );
    }
}

#[tokio::test]
async fn what_is_no_export_is_refused_as_a_whole() {
    let database = Database::create().await;
    let output = database.import(
        Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")),
        &[],
    );
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("no product export"));
}

/// Imports a text as a file of its own.
pub(super) fn import(database: &Database, text: &str, more: &[&str]) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("products.csv");
    std::fs::write(&file, text).unwrap();
    report(&database.import(&file, more))
}

#[tokio::test]
async fn a_preview_finds_the_mistakes_of_the_import() {
    let database = Database::create().await;
    import(&database, "Handle,Title,SKU,Price\ncup,Cup,C1,5\n", &[]);
    let file = "Handle,Title,SKU,Price\nmug,Mug,X1,9\nbowl,Bowl,X1,8\nplate,Plate,C1,7\nvase,Vase,V1,x\npot,Pot,P1,6\n";
    let preview = import(&database, file, &["--dry-run"]);
    let done = import(&database, file, &[]);
    for report in [&preview, &done] {
        assert_eq!(report["new"], json!(5), "{report}");
        assert_eq!(report["refused_total"], json!(0), "{report}");
        assert_eq!(report["off_sale"], json!(2), "{report}");
        let lines: Vec<_> = report["remarks"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| (row["line"].as_u64().unwrap(), row["sku"].clone()))
            .collect();
        for row in [(3, json!("X1")), (4, json!("C1")), (5, json!("V1"))] {
            assert!(lines.contains(&row), "{report}");
        }
    }

    // The cup gives its SKU away in the same file, so the jug can have it.
    let file = "Handle,Title,SKU,Price\njug,Jug,C1,7\ncup,Cup,C2,5\n";
    for more in [&["--dry-run"][..], &[]] {
        let report = import(&database, file, more);
        assert_eq!(report["refused_total"], json!(0), "{report}");
        assert_eq!(report["new"], json!(1), "{report}");
        assert_eq!(report["changed"], json!(1), "{report}");
    }
}

#[tokio::test]
async fn a_price_list_changes_prices_only() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let list = "SKU;Preis\nLAMP-1;61,50\nvarsity-top:medium;65\nNEW-1;3\n";
    let report = import(&database, list, &[]);
    assert_eq!(report["changed"], json!(2), "{report}");
    assert_eq!(report["refused"][0]["line"], json!(4), "{report}");
    let server = Server::start(&database).await;
    let top = server.read("/v1/products/varsity-top").await;
    assert_eq!(top["variants"][0]["price"]["amount"], json!(6_000), "{top}");
    assert_eq!(top["variants"][1]["price"]["amount"], json!(6_500), "{top}");
    assert_eq!(top["images"].as_array().unwrap().len(), 2, "{top}");
    assert_eq!(top["tags"], json!(["women"]), "{top}");
}

#[tokio::test]
async fn counted_variants_stay_counted_until_the_merchant_agrees() {
    let database = Database::create().await;
    let file = |tracker: &str| {
        format!(
            "Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Policy,Variant Price\ncup,Cup,C-1,{tracker},deny,9\n"
        )
    };
    import(&database, &file("shopify"), &[]);
    let kept = import(&database, &file(""), &[]);
    assert_eq!(kept["kept_counted"], json!(1), "{kept}");
    assert_eq!(kept["uncounted"], json!(0), "{kept}");

    // In the dashboard, staff agree after they have seen the preview.
    let server = Server::start(&database).await;
    let staff = server.staff(Permission::ALL);
    let preview = upload(&staff, IMPORT, file("")).await.json();
    assert_eq!(preview["report"]["kept_counted"], json!(1), "{preview}");
    let agreed = json!({"currency": "USD", "uncount": true});
    let done = apply(&staff, &preview, &agreed).await.json();
    assert_eq!(done["report"]["kept_counted"], json!(0), "{done}");
    assert_eq!(done["report"]["uncounted"], json!(1), "{done}");
}

#[tokio::test]
async fn colleagues_never_apply_the_files_of_others() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let ada = server.staff(Permission::ALL);
    let ben = Staff::new(&server.base, colleague_token(8));
    let offer = |query: &str, file: &str| upload(&ada, &format!("{IMPORT}{query}"), file);
    let assign = async |preview: &Value, columns: Value| {
        let request = ada.post("products/import/columns", json!({"columns": columns}));
        let assigned = request.if_match(&preview["version"]).await;
        assigned.expect(202).json()
    };
    let file = "Handle,Title,Price\ncup,Cup,9\n";
    let preview = offer("?file_name=cups.csv", file).await.expect(202).json();
    assert_eq!(preview["file_name"], "cups.csv");
    assert_eq!(preview["of_colleague"], json!(false));
    assert_eq!(ben.read(IMPORT).await["of_colleague"], json!(true));
    let plain = json!({"currency": "USD"});
    apply(&ben, &preview, &plain).await.expect(409);
    let confirmed = json!({"currency": "USD", "of_colleague": true});
    let done = apply(&ben, &preview, &confirmed).await.expect(202).json();
    assert_eq!(done["report"]["new"], json!(1), "{done}");

    // Staff can say what the columns of an unknown file mean.
    let unknown = "Ware,Betrag\nMug,7\n";
    offer("", unknown).await.expect(400);
    let asked = offer("?assign=true", unknown).await.expect(202).json();
    assert_eq!(asked["report"]["columns"][1]["name"], "Betrag", "{asked}");
    assert_eq!(
        asked["report"]["columns"][1]["examples"],
        json!(["7"]),
        "{asked}"
    );
    apply(&ada, &asked, &plain).await.expect(400);
    let preview = assign(&asked, json!({"Ware": "title", "Betrag": "price"})).await;
    assert_eq!(preview["report"]["new"], json!(1), "{preview}");
    // After a look at the changes, they can correct it.
    let price = &preview["report"]["assigned"][1];
    assert_eq!(price["meaning"], "price", "{preview}");
    assert_eq!(price["examples"], json!(["7"]), "{preview}");
    let corrected = assign(&preview, json!({"Ware": "title"})).await;
    let price = &corrected["report"]["assigned"][1];
    assert_eq!(price["meaning"], Value::Null, "{corrected}");

    let orders = "Name,Financial Status,Lineitem name\n#1,paid,Mug\n";
    let refused = offer("?assign=true", orders).await.json();
    let report = &refused["report"];
    assert!(report["failed"].as_str().unwrap().contains("orders"));
    assert_eq!(report["dry_run"], json!(true), "{refused}");
    assert_eq!(report["columns"], Value::Null, "{refused}");
}

#[tokio::test]
async fn former_addresses_lead_to_the_product() {
    let database = Database::create().await;
    database.import(fixture(), &[]);
    let server = Server::start(&database).await;
    let lamp = server.read("/v1/products/lamp").await;
    let staff = server.staff(Permission::ALL);
    let path = format!("products/{}", lamp["id"].as_str().unwrap());
    let seen = staff.read(&path).await;
    let change = staff.patch(&path, json!({"handle": "desk-lamp"}));
    change.if_match(&seen["version"]).await.expect(200);
    let moved = async || {
        let problem = server.get("/v1/products/lamp").await.json();
        (problem["moved_to"] == "desk-lamp").then_some(problem)
    };
    let problem = eventually("the new address", moved).await;
    assert_eq!(problem["status"], json!(404));
    // An older file changes the same product.
    let report = import(&database, "Handle,Title,Price\nlamp,Lamp,1\n", &[]);
    assert_eq!(report["changed"], json!(1), "{report}");
    assert_eq!(report["new"], json!(0), "{report}");
}

/// A shop on this machine that has one image, a redirect to it, and a page. Also returns the
/// number of its requests.
async fn old_shop() -> (String, Arc<AtomicUsize>) {
    let mut image = std::io::Cursor::new(Vec::new());
    let pixels = image::RgbImage::from_pixel(8, 8, image::Rgb([200, 30, 30]));
    pixels
        .write_to(&mut image, image::ImageFormat::Png)
        .unwrap();
    let mut image = image.into_inner();
    // Cameras add more data after the image. An upload may be as large.
    image.resize(10 * 1024 * 1024, 0);
    let image = axum::body::Bytes::from(image);
    let app = axum::Router::new()
        .route("/lamp.png", axum::routing::get(async move || image))
        .route(
            "/old.png",
            axum::routing::get(async || axum::response::Redirect::permanent("/lamp.png")),
        )
        .route("/page.png", axum::routing::get(async || "<p>closed</p>"));
    let requests = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&requests);
    let count = axum::middleware::map_request(move |request: axum::extract::Request| {
        counter.fetch_add(1, Ordering::Relaxed);
        std::future::ready(request)
    });
    let app = app.layer(count);
    let address = serve_mock(app).await;
    (format!("http://{address}"), requests)
}

#[tokio::test]
async fn images_move_into_the_shop() {
    let (old, requests) = old_shop().await;
    let file = format!(
        "Handle,Title,Price,Image Src,Image Alt Text\nlamp,Lamp,9,{old}/lamp.png,Red\nlamp,,,{old}/old.png,\nmug,Mug,5,{old}/page.png,\n"
    );
    let start = "products/import/pictures";
    for (more, failed) in [(&[][..], 3), (&["--allow-private-pictures"], 1)] {
        let database = Database::create().await;
        import(&database, &file, &[]);
        let folder = Arc::new(tempfile::tempdir().unwrap());
        let server = Server::start_with(folder, &database.url, more).await;
        server.ready().await;
        let staff = server.staff(&[Permission::Import]);
        staff.request(Method::POST, start).await.expect(202);
        let tried = async || {
            let progress = staff.read(start).await;
            let failures = progress["failures"].as_array()?.len();
            (progress["copied"] == 3 - failed && failures == failed).then_some(progress)
        };
        let progress = eventually("all attempts", tried).await;
        for failure in progress["failures"].as_array().unwrap() {
            assert_eq!(failure["message"]["text"], failure["reason"]);
        }
        if failed == 3 {
            // Without the setting for tests, the shop asks only public addresses.
            assert_eq!(requests.load(Ordering::Relaxed), 0, "{progress}");
            continue;
        }
        let copied = async || {
            let lamp = server.read("/v1/products/lamp").await;
            let src = lamp["images"][0]["src"].as_str()?.to_owned();
            (src.starts_with("/images/") && lamp["images"][0]["alt"] == "Red").then_some(src)
        };
        let src = eventually("the copy", copied).await;
        server.get(&src).await.expect(200);
        // The same file keeps the copies.
        let again = import(&database, &file, &[]);
        assert_eq!(again["changed"], json!(0), "{again}");

        // So a catalog leaves the database that stops between a copy and the change of the product.
        let mut sql = <sqlx::PgConnection as sqlx::Connection>::connect(&database.url)
            .await
            .unwrap();
        let stop = "with again as (update picture_copy set due_at = now() where source = $1 returning product_id)
             update product set content = jsonb_set(content, '{images,0,src}', to_jsonb($1::text)) from again where id = product_id";
        let old_address = format!("{old}/lamp.png");
        let stopped = sqlx::query(stop).bind(&old_address).execute(&mut sql).await;
        assert_eq!(stopped.unwrap().rows_affected(), 1);
        let asked = requests.load(Ordering::Relaxed);
        let find =
            "select content #>> '{images,0,src}' from product where content ->> 'handle' = 'lamp'";
        eventually("the copy again", async || {
            let now: String = sqlx::query_scalar(find).fetch_one(&mut sql).await.ok()?;
            (now == src).then_some(())
        })
        .await;
        assert_eq!(requests.load(Ordering::Relaxed), asked);
    }
}

#[tokio::test]
async fn a_price_list_finds_skus_without_their_zeros() {
    let database = Database::create().await;
    let file = "Handle,Title,SKU,Price\ncup,Cup,0042,5\nmug,Mug,043,6\nbowl,Bowl,0043,7\n";
    import(&database, file, &[]);
    let report = import(&database, "SKU;Preis\n42;5,50\n43;8\n", &[]);
    assert_eq!(report["changed"], json!(1), "{report}");
    // Two products can be meant.
    assert_eq!(report["refused"][0]["sku"], "43", "{report}");
    assert_eq!(report["refused_total"], json!(1), "{report}");
}

#[tokio::test]
async fn lists_find_their_products_and_take_nothing_from_others() {
    let database = Database::create().await;
    let file = "Handle,Title,Size,SKU,Price\ntee,Tee,S,TEE-S,9\ntee,,M,TEE-M,9\nmug,Mug,,MUG-1,5\n";
    import(&database, file, &[]);
    let prices = "SKU;Preis\ntee\u{2013}s;8\nTEE-M;8\nmug-1;4\n";
    let report = import(&database, prices, &["--archive-missing"]);
    assert_eq!(report["refused_total"], 0, "{report}");
    assert_eq!(report["changed"], 2, "{report}");
    assert_eq!(report["deleted"], 0, "{report}");
    assert_eq!(report["remarks_total"], 0, "{report}");

    // Another mug has the same name.
    let report = import(&database, "Name,SKU,Price\nMug,MUG-2,7\nMug,MUG-1,4\n", &[]);
    assert_eq!(report["new"], 1, "{report}");
    assert_eq!(report["unchanged"], 1, "{report}");

    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("stock.jsonl");
    let counts = "SKU,Location,On hand\nTEE-S,Harbour,3\nTEE-S,Market,4\n";
    let report = import(&database, counts, &["--stock-out", out.to_str().unwrap()]);
    assert_eq!(report["unchanged"], 1, "{report}");
    let units = std::fs::read_to_string(out).unwrap();
    assert_eq!(
        units,
        "{\"locations\":{\"Harbour\":3,\"Market\":4},\"quantity\":7,\"sku\":\"TEE-S\"}\n"
    );
}

#[tokio::test]
async fn the_preview_says_once_that_images_come_from_the_old_shop() {
    let database = Database::create().await;
    let file = "Name,Price,Image\nCup,5,https://x.example/1.jpg\nMug,5,https://x.example/2.jpg\n";
    let report = import(&database, file, &["--dry-run"]);
    assert_eq!(report["remarks_total"], 1, "{report}");
    let text = report["remarks"][0]["text"].as_str().unwrap();
    assert!(text.contains("copy them"), "{text}");
}
