//! The staff's part of a journey, through the admin API of a dashboard.

use anyhow::{Context, ensure};
use catalog_api::paths::admin::{APPLY_IMPORT, IMPORT};
use deploy_api::Topology;
use orders_api::paths::admin::{REFUND, SHIP};
use reqwest::{Client, Method, RequestBuilder};
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};
use storefront_types::OrderId;
use tokio::time::timeout;
use uuid::Uuid;

use super::eventually;
use crate::workload::{
    catalogue::Offer,
    shopper::TIMEOUT,
    staff::send,
    test_products::{PREFIX, TITLE},
};

const KEY_NAME: &str = "Chaos drill";
const FILE_NAME: &str = "chaos-drill.csv";
const PERMISSIONS: [&str; 7] = [
    "orders", "ship", "refunds", "stock", "import", "products", "prices",
];

/// Only a person with a passkey can create a key through the API, so this one is written to the
/// database.
#[derive(Debug)]
pub(super) struct ApiKey {
    id: Uuid,
    secret: String,
}

impl Default for ApiKey {
    fn default() -> Self {
        Self {
            id: Uuid::now_v7(),
            secret: format!(
                "shopkey_{}{}",
                Uuid::new_v4().simple(),
                Uuid::new_v4().simple()
            ),
        }
    }
}

async fn execute(
    topology: &Topology,
    statement: sqlx::query::Query<'_, sqlx::Postgres, sqlx::postgres::PgArguments>,
) -> anyhow::Result<()> {
    let url = topology
        .databases
        .get("accounts")
        .context("the shop has no accounts")?;
    let executed = async {
        statement
            .execute(&mut PgConnection::connect(url).await?)
            .await
    };
    timeout(TIMEOUT, executed)
        .await
        .context("PostgreSQL does not answer")??;
    Ok(())
}

impl ApiKey {
    /// Makes it work for longer than any run.
    pub(super) async fn save(&self, topology: &Topology) -> anyhow::Result<()> {
        let save = sqlx::query(
            "insert into api_key (id, hash, name, permissions, expires_at) values ($1, sha256($2), $3, $4, now() + interval '4 hours')
             on conflict (id) do update set expires_at = excluded.expires_at",
        );
        let save = save.bind(self.id).bind(self.secret.as_bytes());
        execute(topology, save.bind(KEY_NAME).bind(PERMISSIONS)).await
    }

    /// Keys of staff last a day or more.
    pub(super) async fn delete_all(topology: &Topology) -> anyhow::Result<()> {
        // A site without a dashboard needs no key.
        if !topology.databases.contains_key("accounts") {
            return Ok(());
        }
        let delete = sqlx::query(
            "delete from api_key where name = $1 and expires_at < created_at + interval '12 hours'",
        );
        execute(topology, delete.bind(KEY_NAME)).await
    }
}

pub(super) struct Dashboard<'a> {
    http: &'a Client,
    address: &'a str,
    key: &'a ApiKey,
}

impl<'a> Dashboard<'a> {
    pub(super) fn new(http: &'a Client, address: &'a str, key: &'a ApiKey) -> Self {
        Self { http, address, key }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self
            .http
            .request(method, format!("http://{}{path}", self.address));
        request.bearer_auth(&self.key.secret)
    }

    async fn command(
        &self,
        path: &str,
        order: OrderId,
        key: Uuid,
        body: &Value,
    ) -> anyhow::Result<()> {
        let request = self.request(Method::POST, &path.replace("{id}", &order.to_string()));
        let request = request.header("idempotency-key", key.to_string());
        send(request.json(body)).await.map(drop)
    }

    pub(super) async fn ship(
        &self,
        order: OrderId,
        offer: &Offer,
        key: Uuid,
    ) -> anyhow::Result<()> {
        let parcel = json!({"carrier": "DHL", "lines": [{"sku": offer.sku, "quantity": 1}]});
        self.command(SHIP, order, key, &parcel).await
    }

    pub(super) async fn refund(&self, order: OrderId, offer: &Offer) -> anyhow::Result<()> {
        let refund = json!({"goods": "restock", "lines": [{"sku": offer.sku, "quantity": 1}]});
        self.command(REFUND, order, Uuid::new_v4(), &refund).await
    }

    /// Waits until the catalog has finished with the current file.
    async fn current_import(&self) -> anyhow::Result<Value> {
        eventually("the import", || async {
            let import: Value = send(self.request(Method::GET, IMPORT))
                .await?
                .json()
                .await?;
            let is_busy = import["state"] == "checking" || import["state"] == "applying";
            Ok((!is_busy).then_some(import))
        })
        .await
    }

    /// An upload would replace the preview or the report of the merchant's own import.
    pub(super) async fn may_import(&self) -> anyhow::Result<bool> {
        let last = self.current_import().await?;
        Ok(last["state"] == "" || last["file_name"] == FILE_NAME)
    }

    /// Imports a draft, which the clean-up deletes like the other test products.
    pub(super) async fn import(&self) -> anyhow::Result<()> {
        let handle = format!("{PREFIX}{}", Uuid::new_v4().simple());
        let file = format!(
            "Handle,Title,Status,Option1 Name,Option1 Value,Variant SKU,Variant Price\n\
             {handle},{TITLE},draft,Title,Default Title,{handle},20.00\n"
        );
        let upload = self.request(Method::POST, &format!("{IMPORT}?file_name={FILE_NAME}"));
        send(upload.header("content-type", "text/csv").body(file)).await?;
        let preview = self.current_import().await?;
        ensure!(
            preview["file_name"] == FILE_NAME,
            "a colleague has uploaded another file"
        );
        let apply = self.request(Method::POST, APPLY_IMPORT);
        let apply = apply.header("if-match", format!("\"{}\"", preview["version"]));
        send(apply.json(&json!({"currency": preview["currency"]}))).await?;
        let done = self.current_import().await?;
        ensure!(
            done["state"] == "done" && done["report"]["failed"].is_null(),
            "the import failed: {}",
            done["report"]
        );
        Ok(())
    }
}
