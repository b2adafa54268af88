//! A large folder reaches PostgreSQL and another catalog in small transactions.

use std::time::Duration;

use sqlx::{Connection, PgConnection};
use test_support::{eventually_within, saw};

use crate::{
    images::{cached, data_with, logo},
    setup::{Database, Server, black_png},
};

const IMAGES: usize = 10_000;

/// Each file is synced to disk.
const DEADLINE: Duration = Duration::from_secs(300);

#[tokio::test(flavor = "multi_thread")]
async fn ten_thousand_images_are_stored_in_small_transactions() {
    let database = Database::create().await;
    let png = black_png(40, 20);
    // The large files fill a batch by their size, and the others by their number.
    let large = [vec![0; 600_000], png.clone()].concat();
    let content = |nth: usize| match nth % 200 {
        0 => large.clone(),
        _ => png.clone(),
    };
    let files: Vec<_> = (0..IMAGES).map(|nth| (logo(nth), content(nth))).collect();
    let other = Server::start(&database).await;
    let _upgraded = Server::start_in(data_with(&files), &database.url).await;
    eventually_within(DEADLINE, "all images in the other folder", async || {
        other.run_job("image-cache").await;
        (saw(cached(&other).len()) == IMAGES).then_some(())
    })
    .await;

    let mut sql = PgConnection::connect(&database.url).await.unwrap();
    let largest = "select max(files), max(bytes) from (
        select count(*) as files, sum(octet_length(content)) as bytes from image_file group by xmin::text) as commits";
    let largest = sqlx::query_as::<_, (i64, i64)>(largest);
    let (most_files, most_bytes) = largest.fetch_one(&mut sql).await.unwrap();
    assert!(most_files <= 100, "{most_files}");
    assert!(most_bytes < 1_700_000, "{most_bytes}");
}
