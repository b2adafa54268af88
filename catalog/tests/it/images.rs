//! PostgreSQL has the images, and the folder of each catalog is a cache.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    time::Instant,
};

use serde_json::json;
use sqlx::{Connection, Executor, PgConnection};
use tempfile::TempDir;
use test_support::{Proxy, Staff, saw, until};
use uuid::Uuid;

use super::setup::{Database, Server, black_png, colleague_token, upload};

const BACKFILL: &str = "image-backfill";

fn cache_in(data: &Path) -> PathBuf {
    data.join("pictures")
}

/// The paths of the files in a catalog's folder, sorted.
pub(crate) fn cached(server: &Server) -> Vec<String> {
    let entries = fs::read_dir(cache_in(server.data.path())).unwrap();
    let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    // Files have a `#` in their name while they are written.
    let complete = names.filter(|name| !name.contains('#'));
    let mut paths: Vec<String> = complete.map(|name| format!("/images/{name}")).collect();
    paths.sort();
    paths
}

/// A data directory whose image folder has these files, by their paths.
pub(crate) fn data_with(files: &[(String, Vec<u8>)]) -> Arc<TempDir> {
    let data = tempfile::tempdir().unwrap();
    let folder = cache_in(data.path());
    fs::create_dir(&folder).unwrap();
    for (src, content) in files {
        let name = src.strip_prefix("/images/").unwrap();
        fs::write(folder.join(name), content).unwrap();
    }
    Arc::new(data)
}

/// A path as that of an uploaded logo.
pub(crate) fn logo(nth: usize) -> String {
    format!("/images/{nth:032x}.png")
}

async fn start_with_files(database_url: &str, files: &[(String, Vec<u8>)]) -> Server {
    let server = Server::start_in(data_with(files), database_url).await;
    server.ready().await;
    server
}

async fn stored_files(sql: &mut PgConnection) -> i64 {
    let count = sqlx::query_scalar("select count(content) from image_file");
    count.fetch_one(sql).await.unwrap()
}

fn staff_of(server: &Server) -> Staff {
    Staff::new(&server.base, colleague_token(1))
}

async fn add_as_staff(server: &Server, path: &str) -> String {
    let stored = upload(&staff_of(server), path, black_png(400, 200)).await;
    let stored = stored.expect(201).json();
    stored["src"].as_str().unwrap().to_owned()
}

async fn add_as_shopper(server: &Server, shopper: u128) -> String {
    let shopper = server.shopper(shopper);
    let stored = upload(&shopper, "/v1/review-pictures", black_png(40, 20)).await;
    let stored = stored.expect(201).json();
    stored["src"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn an_accepted_image_is_served_by_other_catalogs_and_outlives_its_folder() {
    let database = Database::create().await;
    let first = Server::start(&database).await;
    let second = Server::start(&database).await;
    for path in ["shop/pictures", "shop/images/logo"] {
        let src = add_as_staff(&first, path).await;
        assert!(cached(&first).contains(&src));
        let served = second.get(&src).await.expect(200);
        assert_eq!(served.bytes, first.get(&src).await.bytes);
        assert_eq!(add_as_staff(&second, path).await, src);
    }
    let all = cached(&first);
    assert_eq!(all.len(), 4);

    first.stop().await;
    second.stop().await;
    let replacement = Server::start(&database).await;
    until("a full cache", async || saw(cached(&replacement)) == all).await;
}

#[tokio::test]
async fn without_postgresql_a_catalog_serves_its_images_and_accepts_none() {
    let database = Database::create().await;
    let near = Server::start(&database).await;
    let proxy = Proxy::to(&database.url).await;
    let far = start_with_files(&proxy.url(&database.url), &[]).await;
    let src = add_as_staff(&near, "shop/pictures").await;
    until("all sizes", async || saw(cached(&far)).len() == 3).await;

    proxy.cut();
    far.get(&src).await.expect(200);
    far.get("/images/invented.jpg").await.expect(404);
    let later = add_as_staff(&near, "shop/images/logo").await;
    far.get(&later).await.expect(503);
    let refused = upload(&staff_of(&far), "shop/pictures", black_png(8, 8)).await;
    refused.expect(503);
    assert_eq!(cached(&far).len(), 3);

    proxy.heal();
    until("the later image", async || {
        far.get(&later).await.status == 200
    })
    .await;
}

#[tokio::test]
async fn invented_names_cause_few_queries() {
    let database = Database::create().await;
    let server = Server::start(&database).await;
    let began = Instant::now();
    let mut looked_up = 0;
    for nth in 0..200 {
        let answer = server.get(&logo(nth)).await;
        if answer.status == 404 {
            looked_up += 1;
        } else {
            answer.expect(503);
        }
    }
    let windows = began.elapsed().as_secs() + 2;
    assert!((1..=20 * windows).contains(&looked_up), "{looked_up}");
}

#[tokio::test]
async fn the_complete_files_of_one_folder_reach_all_catalogs() {
    let database = Database::create().await;
    let png = black_png(40, 20);
    let files = [(logo(1), png.clone()), (logo(2), png[..40].to_vec())];
    let upgraded = start_with_files(&database.url, &files).await;
    let other = Server::start(&database).await;
    until("the image", async || saw(cached(&other)) == [logo(1)]).await;
    assert_eq!(other.get(&logo(1)).await.bytes, png);
    other.get(&logo(2)).await.expect(404);

    upgraded.run_job(BACKFILL).await;
    let status = upgraded.run_job(BACKFILL).await;
    assert_eq!(status["state"], "failing");
    let error = status["error"].as_str().unwrap();
    assert!(error.contains("02.png: the file is no complete"), "{error}");
}

#[tokio::test]
async fn only_uploads_go_on_while_a_standby_lags() {
    let database = Database::create().await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    // A real slot would pause the catalogs of all other tests.
    let lagging = "create table public.pg_replication_slots as
            select 'physical'::text as slot_type, true as active, false as temporary, '0/0'::pg_lsn as restart_lsn;
        do $$ begin
            execute format('alter database %I set search_path = public, pg_catalog', current_database());
        end $$";
    sql.execute(lagging).await.unwrap();
    let server = start_with_files(&database.url, &[(logo(1), black_png(40, 20))]).await;
    add_as_staff(&server, "shop/pictures").await;
    assert_eq!(server.run_job(BACKFILL).await["state"], "running");
    assert_eq!(stored_files(&mut sql).await, 3);

    let caught_up = "delete from public.pg_replication_slots";
    sql.execute(caught_up).await.unwrap();
    until("the backfill", async || {
        server.run_job(BACKFILL).await;
        stored_files(&mut sql).await == 4
    })
    .await;
}

#[tokio::test]
async fn an_erased_image_leaves_all_caches_and_no_old_folder_brings_it_back() {
    let database = Database::create().await;
    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let first = Server::start(&database).await;
    let second = Server::start(&database).await;
    let src = add_as_shopper(&first, 1).await;
    add_as_shopper(&first, 2).await;
    until("both images", async || saw(cached(&second)).len() == 6).await;
    let mut backup = Vec::new();
    for path in cached(&second) {
        let content = second.get(&path).await.bytes;
        backup.push((path, content));
    }

    let erase = json!({"shopper_id": Uuid::from_u128(1), "home": "eu"});
    first.post("/internal/v1/erasures", erase).await.expect(204);
    first.get(&src).await.expect(404);
    assert_eq!(stored_files(&mut sql).await, 3);
    until("one image", async || saw(cached(&second)).len() == 3).await;
    second.get(&src).await.expect(404);

    // An erasure of the other account that leaves its files.
    sql.execute("delete from review_picture").await.unwrap();
    let restored = start_with_files(&database.url, &backup).await;
    restored.run_job(BACKFILL).await;
    for server in [&first, &second, &restored] {
        until("an empty cache", async || saw(cached(server)).is_empty()).await;
    }
    assert_eq!(stored_files(&mut sql).await, 0);

    assert_eq!(add_as_shopper(&first, 1).await, src);
    second.get(&src).await.expect(200);
}
