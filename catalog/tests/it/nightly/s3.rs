//! Images in SeaweedFS, which checks the signatures of S3.

use std::{fs, path::Path, process::Command};

use local_servers::{free_port, guarded};
use reqwest::Method;
use serde_json::json;
use test_support::{Client, ServiceProcess, Staff, TestServer, tools::from_conda, until};

use crate::setup::{Database, KEYS, black_png, colleague_token, upload};

const SECRET: &str = "the secret of the shop";

struct Store {
    server: TestServer,
    s3: String,
    /// The files of the bucket `shop`, without S3.
    files: Client,
}

fn seaweedfs(program: &Path, folder: &Path) -> Store {
    let keys = json!([{"accessKey": "shop", "secretKey": SECRET}]);
    let shop = json!({"name": "shop", "credentials": keys, "actions": ["Read:shop", "Write:shop"]});
    let identities = json!({"identities": [shop]});
    fs::write(folder.join("s3.json"), identities.to_string()).unwrap();
    let mut command = guarded(program, None, "KILL");
    command.current_dir(folder).args([
        "server",
        "-ip=127.0.0.1",
        "-dir=.",
        "-s3",
        "-s3.config=s3.json",
        "-s3.port.iceberg=0",
        "-s3.localSocket=s3.sock",
        "-filer.localSocket=filer.sock",
        "-master.telemetry=false",
        "-master.volumeSizeLimitMB=16",
        "-volume.max=20",
    ]);
    let [_, _, filer, s3] = ["master", "volume", "filer", "s3"].map(|part| {
        let port = free_port().unwrap();
        command.arg(format!("-{part}.port={port}"));
        command.arg(format!("-{part}.port.grpc={}", free_port().unwrap()));
        port
    });
    Store {
        server: TestServer::start(command, s3, &folder.join("seaweedfs.log")),
        s3: format!("http://127.0.0.1:{s3}"),
        files: Client::new(format!("127.0.0.1:{filer}/buckets/shop/")),
    }
}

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
    let programs = from_conda(&["seaweedfs"]);
    let folder = tempfile::tempdir().unwrap();
    let store = seaweedfs(&programs.path().join("env/bin/weed"), folder.path());
    // Older images are at the root of the bucket.
    let store_old_image = async || {
        let old = store.files.request(Method::PUT, "old-1600.jpg").body("old");
        old.try_send().await.is_ok_and(|old| old.is_success())
    };
    until("the bucket", store_old_image).await;
    // A new SeaweedFS 4.18 takes one write, and then warms up. The second write waits for up to 20 s,
    // which is longer than the catalog's timeout.
    until("the end of the warm-up", store_old_image).await;
    let database = Database::create().await;
    let shop = catalog(&folder.path().join("a"), &database, &store.s3, SECRET).await;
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

    let stranger = catalog(&folder.path().join("b"), &database, &store.s3, "wrong").await;
    upload_to(&stranger).await.expect(503);

    // Caches would keep a 404 in place of the image.
    drop(store.server);
    images.get(&name).await.expect(503);
    upload_to(&shop).await.expect(503);
}
