//! Images in SeaweedFS, which checks the signatures of S3.

use std::{fs, io::Cursor, path::Path, process::Command};

use local_servers::{free_port, guarded};
use reqwest::Client;
use serde_json::{Value, json};
use test_support::{ServiceProcess, TestServer, tools::from_conda};

use crate::setup::{Database, KEYS, colleague_token, eventually};

const SECRET: &str = "the secret of the shop";

struct Store {
    server: TestServer,
    s3: String,
    /// The files of the bucket `shop`, without S3.
    files: String,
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
        files: format!("http://127.0.0.1:{filer}/buckets/shop"),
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
async fn pictures_are_in_the_folder_of_the_bucket_and_an_outage_is_no_missing_picture() {
    let programs = from_conda(&["seaweedfs"]);
    let folder = tempfile::tempdir().unwrap();
    let store = seaweedfs(&programs.path().join("env/bin/weed"), folder.path());
    let http = Client::new();
    // The first release stored its images at the top of the bucket.
    eventually("the bucket", async || {
        let old = http.put(format!("{}/old-1600.jpg", store.files));
        old.body("old").send().await.ok()?.error_for_status().ok()
    })
    .await;
    let database = Database::create().await;
    let shop = catalog(&folder.path().join("a"), &database, &store.s3, SECRET).await;
    let mut png = Cursor::new(Vec::new());
    let picture = image::DynamicImage::new_rgb8(40, 20);
    picture.write_to(&mut png, image::ImageFormat::Png).unwrap();
    let upload = async |to: &ServiceProcess| {
        let request = http.post(format!("{}/admin/v1/shop/pictures", to.url()));
        let request = request.bearer_auth(colleague_token(1));
        request.body(png.get_ref().clone()).send().await.unwrap()
    };
    let status = async |url: String| http.get(url).send().await.unwrap().status();

    let stored = upload(&shop).await;
    assert_eq!(stored.status(), 201);
    let stored: Value = stored.json().await.unwrap();
    let name = stored["src"].as_str().unwrap().replace("/images/", "");
    let shown = |name: &str| format!("{}/images/{name}", shop.url());
    assert_eq!(status(shown(&name)).await, 200);
    assert_eq!(
        status(format!("{}/pictures/{name}", store.files)).await,
        200
    );
    assert_eq!(status(format!("{}/{name}", store.files)).await, 404);
    assert_eq!(status(shown("old-1600.jpg")).await, 200);
    assert_eq!(status(shown("none-1600.jpg")).await, 404);

    let stranger = catalog(&folder.path().join("b"), &database, &store.s3, "wrong").await;
    assert_eq!(upload(&stranger).await.status(), 503);

    // Caches would keep a 404 in place of the image.
    drop(store.server);
    assert_eq!(status(shown(&name)).await, 503);
    assert_eq!(upload(&shop).await.status(), 503);
}
