//! A catalog without the other services.

use std::{
    path::{Path, PathBuf},
    process::Child,
    time::Duration,
};

use anyhow::Context;
use deploy::Programs;
use local_servers::{free_port, guarded};
use storefront_token::testing::TestKeys;

use crate::{
    nodes::{MIB, memory},
    wire::{Wire, get},
};

const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Catalog {
    process: Child,
    pub(super) address: String,
    admin: String,
    data: PathBuf,
    pub(super) keys: TestKeys,
}

impl Drop for Catalog {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Catalog {
    pub(super) fn start(
        programs: &Programs,
        folder: &Path,
        url: &str,
        name: &str,
    ) -> anyhow::Result<Self> {
        let address = format!("127.0.0.1:{}", free_port()?);
        let admin = format!("127.0.0.1:{}", free_port()?);
        let data = folder.join(name);
        std::fs::create_dir_all(&data)?;
        let keys = TestKeys::new();
        keys.write(&data);
        let log = std::fs::File::create(folder.join(format!("{name}.log")))?;
        let mut command = guarded(&programs.path("catalog"), None, "TERM");
        command.args([
            "serve",
            "--listen",
            &address,
            "--admin",
            &admin,
            "--region",
            name,
            "--database-url",
            url,
        ]);
        command
            .arg("--token-keys-file")
            .arg(data.join("token-keys"))
            .arg("--data-dir")
            .arg(&data);
        let process = command.stdout(log.try_clone()?).stderr(log).spawn()?;
        Ok(Self {
            process,
            address,
            admin,
            data,
            keys,
        })
    }

    /// Products in the index, or `None` while there is no index.
    async fn products(&self) -> Option<u64> {
        let mut wire = Wire::open(&self.admin).await.ok()?;
        let (status, body) = wire.exchange(&get("/metrics")).await.ok()?;
        let text = std::str::from_utf8(body).ok().filter(|_| status == 200)?;
        let line = text
            .lines()
            .find_map(|line| line.strip_prefix("catalog_products "))?;
        line.parse().ok()
    }

    /// Waits until shoppers find all products. Returns the most memory that it needed meanwhile.
    pub(super) async fn wait_for(&self, products: u32) -> anyhow::Result<f64> {
        let mut most: f64 = 0.0;
        while self.products().await != Some(products.into()) {
            tokio::time::sleep(PAUSE).await;
            most = most.max(self.memory_mib()?);
        }
        Ok(most)
    }

    /// Memory without the page cache.
    pub(super) fn memory_mib(&self) -> anyhow::Result<f64> {
        let bytes = memory(self.process.id(), "RssAnon").context("the catalog has ended")?;
        Ok(bytes as f64 / MIB)
    }

    pub(super) fn disk_gb(&self) -> anyhow::Result<f64> {
        let files = std::fs::read_dir(self.data.join("index"))?.flatten();
        let bytes: u64 = files
            .filter_map(|file| file.metadata().ok())
            .map(|file| file.len())
            .sum();
        Ok(bytes as f64 / 1e9)
    }
}
