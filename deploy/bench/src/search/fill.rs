//! Fills a catalog with generated products, and measures the time and the memory for that.

use std::{
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::ensure;
use deploy::Programs;
use futures_util::future::try_join_all;
use sqlx::{Connection, Executor, PgConnection};

use super::catalog::Catalog;
use crate::{
    Bench,
    figures::Figure,
    large_shop::{copy_products, prepare_session},
    nodes::{MIB, memory},
};

const PAUSE: Duration = Duration::from_millis(50);

/// Copies of one transaction.
const BATCH_SIZE: u32 = 500_000;

/// Connections that copy products at the same time.
const WRITERS: usize = 2;

/// Removes what only staff and imports need. It would take most of the time of the copies.
const ONLY_FOR_SHOPPERS: &str =
    "alter table product drop words cascade, drop constraint product_handle_key;
     drop function if exists set_product_words cascade;
     drop index product_by_sku, product_by_tag, product_by_state";

/// What a subcommand of the catalog has needed.
struct Effort {
    seconds: f64,
    most_mib: f64,
}

pub(super) struct Shop<'a> {
    pub(super) programs: &'a Programs,
    pub(super) folder: &'a Path,
    /// Of an empty database.
    pub(super) url: &'a str,
}

impl Shop<'_> {
    /// Runs a subcommand of the catalog.
    async fn run(&self, arguments: &[&str]) -> anyhow::Result<Effort> {
        let began = Instant::now();
        let mut command = Command::new(self.programs.path("catalog"));
        let mut child = command.args(arguments).stdout(Stdio::null()).spawn()?;
        let mut most = 0;
        let status = loop {
            match child.try_wait()? {
                Some(status) => break status,
                None => most = memory(child.id(), "VmHWM").unwrap_or(most),
            }
            tokio::time::sleep(PAUSE).await;
        };
        ensure!(status.success(), "catalog {} has failed", arguments[0]);
        Ok(Effort {
            seconds: began.elapsed().as_secs_f64(),
            most_mib: most as f64 / MIB,
        })
    }

    /// Returns the path of the file.
    async fn generate(&self, count: u32, bench: &Bench<'_>) -> anyhow::Result<String> {
        bench
            .progress
            .set_message(format!("generating {count} products"));
        let file = self.folder.join("products.csv").display().to_string();
        let count = count.to_string();
        self.run(&["generate", "--products", &count, "--out", &file])
            .await?;
        Ok(file)
    }

    async fn import_file(&self, file: &str) -> anyhow::Result<Effort> {
        self.run(&["import", file, "--database-url", self.url])
            .await
    }

    fn start(&self) -> anyhow::Result<Catalog> {
        Catalog::start(self.programs, self.folder, self.url, "one")
    }

    /// Imports all products while a catalog runs, and then the same file again.
    pub(super) async fn import(&self, bench: &mut Bench<'_>) -> anyhow::Result<Catalog> {
        let count = bench.args.products;
        let file = self.generate(count, bench).await?;
        let catalog = self.start()?;
        catalog.wait_for(0).await?;
        bench
            .progress
            .set_message(format!("importing {count} products"));
        let began = Instant::now();
        let (first, indexing) = tokio::try_join!(self.import_file(&file), catalog.wait_for(count))?;
        let searchable = began.elapsed().as_secs_f64();
        bench.progress.set_message("importing the same file again");
        let again = self.import_file(&file).await?;
        std::fs::remove_file(&file)?;
        let millions = (f64::from(count) / 1e6).max(1.0);
        let figure = |name, value, unit| Figure::new("search/import", name, value, unit);
        bench.figures.extend([
            figure("products", count.into(), "products"),
            figure("import into PostgreSQL", first.seconds, "s"),
            figure("import until all products are searchable", searchable, "s")
                .at_most(120.0 * millions),
            figure("import of the same file again", again.seconds, "s").at_most(60.0 * millions),
            figure("most memory of the import", first.most_mib, "MiB"),
            figure("most memory of the catalog", indexing, "MiB"),
        ]);
        Ok(catalog)
    }

    /// Imports some products, and copies them in PostgreSQL. Then a catalog creates its index.
    pub(super) async fn copy(
        &self,
        imported: u32,
        bench: &mut Bench<'_>,
    ) -> anyhow::Result<Catalog> {
        let count = bench.args.products;
        self.import_file(&self.generate(imported, bench).await?)
            .await?;
        bench
            .progress
            .set_message(format!("copying until there are {count} products"));
        let mut sql = PgConnection::connect(self.url).await?;
        sql.execute(ONLY_FOR_SHOPPERS).await?;
        let writers = (0..WRITERS).map(|nth| self.some_copies(nth, imported, count - imported));
        try_join_all(writers).await?;
        sql.execute("analyze product").await?;

        bench.progress.set_message("creating the search index");
        let began = Instant::now();
        let catalog = self.start()?;
        let most = catalog.wait_for(count).await?;
        let figure = |name, value, unit| Figure::new("search/index", name, value, unit);
        bench.figures.extend([
            figure("products", count.into(), "products"),
            figure("time to create it", began.elapsed().as_secs_f64(), "s"),
            figure("most memory of the catalog", most, "MiB"),
        ]);
        Ok(catalog)
    }

    /// The share of one writer.
    async fn some_copies(&self, writer: usize, imported: u32, copies: u32) -> anyhow::Result<()> {
        let mut sql = PgConnection::connect(self.url).await?;
        prepare_session(&mut sql).await?;
        for part in (0..copies.div_ceil(BATCH_SIZE))
            .skip(writer)
            .step_by(WRITERS)
        {
            let first = part * BATCH_SIZE + 1;
            let last = copies.min((part + 1) * BATCH_SIZE);
            copy_products(&mut sql, imported.into(), first.into()..=last.into(), false).await?;
        }
        Ok(())
    }
}
