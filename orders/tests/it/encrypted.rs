//! Managed databases accept only encrypted connections.

use std::{fs, process::Command};

use local_servers::{Postgres, free_port};

use super::running::{Running, new_guest};

#[tokio::test(flavor = "multi_thread")]
async fn carts_work_with_a_postgres_and_a_redis_that_require_tls() {
    let mut running = Running::start().await;
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let folder = running.folder.path().to_owned();
    let path = |name: &str| folder.join(name);
    let [certificate, key] = ["ca.pem", "server.key"].map(path);
    fs::write(&certificate, made.cert.pem()).unwrap();
    fs::write(&key, made.signing_key.serialize_pem()).unwrap();

    let port = free_port().unwrap();
    let redis_port = free_port().unwrap();
    let mut postgres = Postgres::start(
        &path("tls-postgres"),
        port,
        "secret",
        &path("tls-postgres.log"),
    )
    .unwrap();
    // PostgreSQL reads only a key that belongs to its own user.
    let data = path("tls-postgres").join("data");
    for (from, name) in [(&certificate, "server.crt"), (&key, "server.key")] {
        let copied = Command::new("install")
            .args(["-m", "600"])
            .arg(from)
            .arg(data.join(name))
            .status()
            .unwrap();
        let _ = Command::new("chown")
            .arg("postgres")
            .arg(data.join(name))
            .output();
        assert!(copied.success());
    }
    for sql in ["alter system set ssl = on", "select pg_reload_conf()"] {
        Postgres::query(port, "secret", sql).unwrap();
    }
    let mut redis = Command::new("redis-server")
        .args([
            "--port",
            "0",
            "--tls-port",
            &redis_port.to_string(),
            "--tls-auth-clients",
            "no",
            "--save",
            "",
            "--tls-cert-file",
        ])
        .arg(&certificate)
        .arg("--tls-key-file")
        .arg(&key)
        .arg("--tls-ca-cert-file")
        .arg(&certificate)
        .spawn()
        .unwrap();

    let ca = certificate.display().to_string();
    running.database_url = format!(
        "postgres://postgres:secret@localhost:{port}/postgres?sslmode=verify-full&sslrootcert={ca}"
    );
    let orders = running
        .orders_in("eu", &format!("rediss://localhost:{redis_port}"), None, &[])
        .await;
    new_guest(&orders).fill(&[("LAMP", 1)]).await;
    let encrypted = "select count(*) from pg_stat_ssl join pg_stat_activity using (pid) where ssl and application_name like 'orders%'";
    assert_ne!(Postgres::query(port, "secret", encrypted).unwrap(), "0");
    let _ = (
        redis.kill(),
        redis.wait(),
        postgres.child.kill(),
        postgres.child.wait(),
    );
}
