//! Follows docs/operate/bucket.md on one machine, with SeaweedFS as the bucket.

use std::{
    fs,
    io::Write,
    os::unix::fs::PermissionsExt,
    process::Command,
    time::{Duration, SystemTime},
};

use local_servers::{free_port, postgres_client};
use rustix::process::{Signal, kill_process};
use serde_json::Value;
use test_support::{S3, eventually_within, saw, tools::succeed, until};

use crate::{
    installed::{User, installed_program},
    real_shop::Providers,
    running::{ONE_AT_A_TIME, Running, text},
    stores::receive,
};

/// The shop looks into the bucket once a minute, and a backup follows a look.
const ARCHIVE_DEADLINE: Duration = Duration::from_secs(400);

/// Segments of 16 MiB that may wait for the bucket.
const MAX_WAITING: usize = 64;

const SKU: &str = "LAMP";

async fn doctor_says(user: &User, part: &str) {
    eventually_within(ARCHIVE_DEADLINE, part, async || {
        saw(text(&user.run("doctor"))).contains(part).then_some(())
    })
    .await;
}

async fn is_archived(user: &User) {
    doctor_says(user, "ok      bucket: the loss of all machines").await;
}

fn as_superuser(user: &User, statement: &str) -> String {
    let secrets = fs::read(user.file("deploy/default/data/secrets.json")).unwrap();
    let secrets: Value = serde_json::from_slice(&secrets).unwrap();
    let server = user.topology().process("postgres").unwrap().http.clone();
    let password = secrets["postgres"].as_str().unwrap();
    let mut psql = Command::new(postgres_client("psql"));
    psql.arg(format!("postgres://postgres:{password}@{server}/orders"));
    succeed(psql.args(["-XAtc", statement]))
}

fn end_segment(user: &User) {
    let statement = "select pg_logical_emit_message(true, 'test', ''), pg_switch_wal()";
    as_superuser(user, statement);
}

fn count(user: &User, query: &str) -> usize {
    as_superuser(user, query).trim().parse().unwrap()
}

/// Only PostgreSQL's copy of the history has it, until the next snapshot.
async fn receive_and_record(user: &User, units: u32) {
    let copied = || count(user, "select count(*) from stock_movement");
    let before = copied();
    let running = Running::open(user.file("deploy/default/topology.json"), None);
    receive(&running, SKU, units).await;
    until("the receipt in PostgreSQL", async || copied() > before).await;
}

/// Loses the machine, and returns the units that the restored shop has.
async fn restore(user: &User, flags: &str) -> u64 {
    user.succeeds("down");
    fs::remove_dir_all(user.file("")).unwrap();
    user.succeeds("init --from shop.recovery");
    user.succeeds(format!("restore shop.recovery {flags}").trim());
    user.succeeds("up --detach");
    let stock = user.run(&format!("inventoryctl --output json stock {SKU}"));
    let stock: Value = serde_json::from_slice(&stock.stdout).unwrap();
    stock[0]["locations"][0]["on_hand"].as_u64().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_outlasts_its_bucket_and_returns_from_it() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::new(&installed_program());
    let https = free_port().unwrap();
    user.succeeds(&format!(
        "init --shop-name Joe --country DE --domain localhost:{https}"
    ));
    let _providers = Providers::start(&user, &format!("https://localhost:{https}"), https).await;
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let s3 = S3::start(Some((&made.cert.pem(), &made.signing_key.serialize_pem()))).await;
    let mut roots = fs::File::options().append(true).open(user.roots()).unwrap();
    roots.write_all(made.cert.pem().as_bytes()).unwrap();
    // PostgreSQL's user reads the roots.
    fs::set_permissions(user.home.path(), fs::Permissions::from_mode(0o711)).unwrap();

    let url = format!("https://shop:{}@localhost:{}/shop", S3::SECRET, s3.port);
    user.set(&[("BACKUP_BUCKET", &url)]);
    user.fails("up --detach", 2, "recovery-file");
    let recovery = user.run("recovery-file").stdout;
    assert_eq!(user.run("recovery-file").stdout, recovery);
    fs::write(user.home.path().join("shop.recovery"), recovery).unwrap();
    user.succeeds("up --detach");
    is_archived(&user).await;

    let store = s3.server.pid();
    kill_process(store, Signal::STOP).unwrap();
    user.fails("doctor", 4, "cannot read the bucket");
    (0..MAX_WAITING + 10).for_each(|_| end_segment(&user));
    receive_and_record(&user, 5).await;
    let waiting = "select count(*) from pg_ls_archive_statusdir() where name like '%.ready'";
    eventually_within(ARCHIVE_DEADLINE, "WAL to be dropped", async || {
        (saw(count(&user, waiting)) <= MAX_WAITING + 1).then_some(())
    })
    .await;
    kill_process(store, Signal::CONT).unwrap();
    end_segment(&user);
    doctor_says(&user, "the archive has a gap").await;
    is_archived(&user).await;

    receive_and_record(&user, 20).await;
    // `--time` has whole seconds here.
    let between = SystemTime::now() + Duration::from_secs(1);
    until("the next second", async || SystemTime::now() > between).await;
    receive_and_record(&user, 100).await;
    end_segment(&user);
    until("the last segment", async || count(&user, waiting) == 0).await;

    assert_eq!(restore(&user, "").await, 125);
    is_archived(&user).await;
    let between = humantime::format_rfc3339_seconds(between);
    assert_eq!(restore(&user, &format!("--time {between}")).await, 25);
    user.succeeds("down");
    user.fails(
        "restore shop.recovery --time 2020-01-01T00:00:00Z",
        1,
        "the archive begins at",
    );
    user.fails(
        "restore shop.recovery --time 2120-01-01T00:00:00Z",
        1,
        "the archive ends before",
    );
}
