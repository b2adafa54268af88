//! A real S3-compatible store, which checks signatures: SeaweedFS from conda-forge.

use std::fs;

use local_servers::{free_port, guarded};
use reqwest::Method;
use serde_json::json;
use tempfile::TempDir;

use crate::{Client, TestServer, tools::from_conda, until};

/// It has the bucket `shop`, for the key `shop`.
#[derive(Debug)]
pub struct S3 {
    pub server: TestServer,
    pub port: u16,
    /// The files of the bucket, without S3.
    pub files: Client,
    _folder: TempDir,
}

impl S3 {
    pub const SECRET: &str = "the/secret+of/the/shop";

    /// `tls` has a certificate and its key in PEM.
    ///
    /// # Panics
    /// If SeaweedFS cannot be installed or started.
    pub async fn start(tls: Option<(&str, &str)>) -> Self {
        let temporary = from_conda(&["seaweedfs"]);
        let folder = temporary.path();
        let keys = json!([{"accessKey": "shop", "secretKey": Self::SECRET}]);
        let actions = ["Read:shop", "Write:shop", "List:shop"];
        let shop = json!({"name": "shop", "credentials": keys, "actions": actions});
        let identities = json!({"identities": [shop]});
        fs::write(folder.join("s3.json"), identities.to_string()).unwrap();
        let mut command = guarded(&folder.join("env/bin/weed"), None, "KILL");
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
            "-master.volumeSizeLimitMB=64",
            "-volume.max=20",
        ]);
        if let Some((cert, key)) = tls {
            fs::write(folder.join("cert.pem"), cert).unwrap();
            fs::write(folder.join("key.pem"), key).unwrap();
            command.args(["-s3.cert.file=cert.pem", "-s3.key.file=key.pem"]);
        }
        let [_, _, filer, port] = ["master", "volume", "filer", "s3"].map(|part| {
            let port = free_port().unwrap();
            command.arg(format!("-{part}.port={port}"));
            command.arg(format!("-{part}.port.grpc={}", free_port().unwrap()));
            port
        });
        let server = TestServer::start(command, port, &folder.join("seaweedfs.log"));
        let files = Client::new(format!("127.0.0.1:{filer}/buckets/shop/"));
        let write = async || {
            let first = files.request(Method::PUT, "first").body("first");
            first.try_send().await.is_ok_and(|reply| reply.is_success())
        };
        until("the bucket", write).await;
        // A new SeaweedFS 4.18 takes one write, and then warms up. The second write waits for up to 20 s.
        until("the end of the warm-up", write).await;
        Self {
            server,
            port,
            files,
            _folder: temporary,
        }
    }
}
