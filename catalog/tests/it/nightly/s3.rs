//! Images in SeaweedFS, which checks the signatures of S3.

use std::{fs, path::Path, process::Command};

use reqwest::Method;
use test_support::{Client, S3, ServiceProcess, Staff};

use crate::setup::{Database, KEYS, black_png, colleague_token, upload};

async fn catalog(folder: &Path, database: &Database, s3: &str, secret: &str) -> ServiceProcess {
    fs::create_dir(folder).unwrap();
    KEYS.write(folder);
    let mut command = Command::new(env!("CARGO_BIN_EXE_catalog"));
    command.args(["serve", "--pictures", "s3://shop/pictures"]);
    command.arg("--data-dir").arg(folder);
    command.arg("--token-keys-file");
    command.arg(folder.join("token-keys")).envs([
        ("DATABASE_URL", database.url.as_str()),
        ("AWS_ACCESS_KEY_ID", "shop"),
        ("AWS_SECRET_ACCESS_KEY", secret),
        ("AWS_REGION", "eu-central-1"),
        ("AWS_ENDPOINT_URL", s3),
    ]);
    ServiceProcess::start(command, &folder.join("catalog.log")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn images_are_in_the_folder_of_the_bucket_and_an_outage_is_no_missing_image() {
    let folder = tempfile::tempdir().unwrap();
    let store = S3::start(None).await;
    let s3 = format!("http://127.0.0.1:{}", store.port);
    // Older images are at the root of the bucket.
    let old = store.files.request(Method::PUT, "old-1600.jpg").body("old");
    old.await.expect_success();
    let database = Database::create().await;
    let shop = catalog(&folder.path().join("a"), &database, &s3, S3::SECRET).await;
    let upload_to = |catalog: &ServiceProcess| {
        let staff = Staff::new(catalog.http, colleague_token(1));
        upload(&staff, "shop/pictures", black_png(40, 20))
    };

    let stored = upload_to(&shop).await.expect(201).json();
    let name = stored["src"].as_str().unwrap().replace("/images/", "");
    let images = Client::new(format!("{}/images/", shop.http));
    images.get(&name).await.expect(200);
    let in_folder = format!("pictures/{name}");
    store.files.get(&in_folder).await.expect(200);
    store.files.get(&name).await.expect(404);
    images.get("old-1600.jpg").await.expect(200);
    images.get("none-1600.jpg").await.expect(404);

    let stranger = catalog(&folder.path().join("b"), &database, &s3, "wrong").await;
    upload_to(&stranger).await.expect(503);

    // Caches would keep a 404 in place of the image.
    drop(store.server);
    images.get(&name).await.expect(503);
    upload_to(&shop).await.expect(503);
}
