//! The whole shop on other versions of PostgreSQL than that of the machine. The builds of 14 and 16
//! lack lz4.

use deploy::TopologyDir;
use test_support::tools::{from_conda, succeed};

use crate::{
    launcher::Named,
    orders::a_new_order_causes_an_event,
    running::{Running, lamps, program},
    stores::{sql, stores_agree},
};

async fn sells_with(version: u32) {
    let postgres = from_conda(&[&format!("postgresql={version}")]);
    let named = Named(format!("postgres-{version}-{}", std::process::id()));
    succeed(
        program("deploy")
            .args(["up", "--detach", "--topology", "one-region"])
            .args(["--name", &named.0])
            .env("STOREFRONT_POSTGRES_BIN", postgres.path().join("env/bin")),
    );
    let running = Running::at(TopologyDir::of(&named.0).unwrap().topology_file()).await;
    running.sell(&lamps("1")).await;
    a_new_order_causes_an_event(&running).await;
    stores_agree(&running).await;
    let facts = "select current_setting('server_version_num')::int / 10000, bool_and(success)
        from _sqlx_migrations";
    for name in running.topology().databases.keys() {
        assert_eq!(sql(&running, name, facts), format!("{version}|t"), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_sells_with_postgresql_14() {
    sells_with(14).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_sells_with_postgresql_16() {
    sells_with(16).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_sells_with_postgresql_18() {
    sells_with(18).await;
}
