//! The services behind a real PgBouncer.

use std::{fs, path::Path, time::Duration};

use local_servers::{Packaged, ensure_packages, free_port, guarded};
use reqwest::Url;
use storefront_service::database::{PoolLimits, pool};
use test_support::{TestServer, tools::open_folder, until};

use crate::running::{Running, new_guest};

const PGBOUNCER: Packaged = Packaged {
    program: "/usr/sbin/pgbouncer",
    name: "PgBouncer",
    package: "pgbouncer",
};

const WARNING: &str = "set pool_mode = session";

/// Starts PgBouncer with the settings of `docs/operate/database.md`. Returns the URL of the same
/// database through it.
fn pgbouncer(folder: &Path, direct: &str, mode: &str) -> (TestServer, String) {
    ensure_packages(&[PGBOUNCER], |text| eprintln!("{text}")).unwrap();
    let mut url = Url::parse(direct).unwrap();
    let port = free_port().unwrap();
    let users = folder.join("users");
    let user = format!("\"{}\" \"{}\"\n", url.username(), url.password().unwrap());
    fs::write(&users, user).unwrap();
    let settings = [
        "[databases]".to_owned(),
        format!(
            "* = host={} port={}",
            url.host_str().unwrap(),
            url.port().unwrap_or(5432)
        ),
        "[pgbouncer]".to_owned(),
        "listen_addr = 127.0.0.1".to_owned(),
        format!("listen_port = {port}"),
        "unix_socket_dir =".to_owned(),
        "auth_type = md5".to_owned(),
        format!("auth_file = {}", users.display()),
        format!("pool_mode = {mode}"),
        "default_pool_size = 30".to_owned(),
        "ignore_startup_parameters = extra_float_digits\n".to_owned(),
    ];
    let file = folder.join("pgbouncer.ini");
    fs::write(&file, settings.join("\n")).unwrap();
    let mut command = guarded(Path::new(PGBOUNCER.program), Some("daemon"), "KILL");
    command.arg(file);
    let server = TestServer::start(command, port, &folder.join("log"));
    url.set_host(Some("127.0.0.1")).unwrap();
    url.set_port(Some(port)).unwrap();
    (server, url.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_sells_and_keeps_its_time_limits_in_session_mode() {
    let folder = open_folder();
    let mut running = Running::start().await;
    let (_pooler, url) = pgbouncer(folder.path(), &running.database_url, "session");
    running.database_url.clone_from(&url);
    running.receive("MUG", "eu-1", 100).await;
    // The second process gets the sessions of the first one.
    for units in [1, 2] {
        let orders = running.orders(None, &[]).await;
        let shopper = new_guest(&orders);
        let order = shopper.buy(&[("MUG", units)]).await;
        running.until_event_of(&order).await;
    }
    assert!(!running.log().await.contains(WARNING));

    let limits = PoolLimits {
        connections: 1,
        patience: Duration::from_secs(30),
        statement: Some(Duration::from_millis(1_234)),
    };
    let others = pool(&url, "test", limits).unwrap();
    let shown = sqlx::query_scalar("show statement_timeout");
    let limit: String = shown.fetch_one(&others).await.unwrap();
    assert_eq!(limit, "1234ms");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_says_that_transaction_mode_does_not_work() {
    let folder = open_folder();
    let mut running = Running::start().await;
    let (_pooler, url) = pgbouncer(folder.path(), &running.database_url, "transaction");
    running.database_url = url;
    let warned = until("the error in the log", async || {
        running.log().await.contains(WARNING)
    });
    // The process may never be ready.
    let serve = async {
        let _orders = running.orders(None, &[]).await;
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = warned => {}
        () = serve => {}
    }
}
