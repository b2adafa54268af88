//! A PostgreSQL server returns after the primary has removed the WAL that it missed.

use std::{fs, path::PathBuf, process::Child, time::Duration};

use local_servers::{
    Etcd, Passwords, Patroni, Postgres, ensure_installed, ensure_replication_installed, free_port,
    postmaster, readiness,
};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use test_support::{eventually_within, saw, tools::open_folder};

const PASSWORD: &str = "test";

/// Covers a failed copy, the pause after it, and a second one.
const DEADLINE: Duration = Duration::from_secs(150);

/// Of 16 MB each, and more than the primary keeps.
const MISSED_SEGMENTS: usize = 40;

async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    eventually_within(DEADLINE, what, async || holds().then_some(())).await;
}

fn signal(pid: u32, signal: Signal) {
    let pid = Pid::from_raw(pid.try_into().unwrap()).unwrap();
    kill_process(pid, signal).unwrap();
}

struct Member {
    patroni: Patroni,
    process: Option<Child>,
}

impl Member {
    fn log_file(&self) -> PathBuf {
        self.patroni.directory.with_extension("log")
    }

    fn log(&self) -> String {
        fs::read_to_string(self.log_file()).unwrap_or_default()
    }

    fn start(&mut self) {
        self.process = Some(self.patroni.start(&self.log_file()).unwrap());
    }

    fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            signal(process.id(), Signal::TERM);
            process.wait().unwrap();
        }
    }

    fn crash(&mut self) {
        let mut process = self.process.take().unwrap();
        process.kill().unwrap();
        process.wait().unwrap();
        signal(postmaster(&self.patroni.directory).unwrap(), Signal::QUIT);
    }

    fn rest(&self) -> String {
        format!("127.0.0.1:{}", self.patroni.rest)
    }

    fn is(&self, role: &str) -> bool {
        saw(readiness::ask(&self.rest(), role)).is_ok()
    }

    fn try_sql(&self, sql: &str) -> Option<String> {
        saw(Postgres::query(self.patroni.port, PASSWORD, sql)).ok()
    }

    fn sql(&self, sql: &str) -> String {
        Postgres::query(self.patroni.port, PASSWORD, sql).unwrap()
    }

    async fn becomes_primary(&self) {
        until("a primary", || {
            self.is("/primary") && self.try_sql("select pg_is_in_recovery()") == Some("f".into())
        })
        .await;
    }

    async fn becomes_standby_with(&self, orders: &str) {
        until("a synchronous standby with all orders", || {
            self.is("/sync") && self.try_sql("select count(*) from orders") == Some(orders.into())
        })
        .await;
        assert_eq!(Patroni::readiness(&self.rest()), Ok(()));
    }

    /// Stores an order, and writes more WAL than this primary keeps.
    fn sell_for_long(&self) {
        // Patroni 4 keeps the slot of an absent member for 30 minutes.
        self.sql("alter system set max_slot_wal_keep_size = '64MB'; select pg_reload_conf()");
        self.sql("insert into orders default values");
        let switch = "select pg_logical_emit_message(true, 'filler', ''), pg_switch_wal();";
        self.sql(&(switch.repeat(MISSED_SEGMENTS) + "checkpoint"));
    }

    fn copies(&self) -> usize {
        self.log().matches("renew-standby: copying").count()
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("── {}\n{}", self.patroni.name, self.log());
        }
        self.stop();
    }
}

/// etcd ends with the test's thread.
struct Cluster {
    eu: Member,
    us: Member,
    _etcd: Child,
    _folder: TempDir,
}

/// `eu` is the primary, and both have one order.
async fn cluster() -> Cluster {
    ensure_installed(|text| eprintln!("{text}")).unwrap();
    ensure_replication_installed(|text| eprintln!("{text}")).unwrap();
    let folder = open_folder();
    let peer = free_port().unwrap();
    let etcd = Etcd {
        name: "etcd".to_owned(),
        cluster: "shop".to_owned(),
        directory: folder.path().join("etcd"),
        client: free_port().unwrap(),
        peer,
        members: vec![("etcd".to_owned(), peer)],
    };
    let process = etcd.start(&folder.path().join("etcd.log")).unwrap();
    until("etcd", || {
        let version = readiness::get(&format!("127.0.0.1:{}", etcd.client), "/version");
        version.is_ok_and(|version| !version.contains("not_decided"))
    })
    .await;
    let [mut eu, mut us] = ["postgres-eu", "postgres-us"].map(|name| Member {
        patroni: Patroni {
            name: name.to_owned(),
            cluster: etcd.cluster.clone(),
            // Patroni, PostgreSQL and the shell each parse this path.
            directory: folder.path().join(format!("data of {name}")),
            port: free_port().unwrap(),
            rest: free_port().unwrap(),
            etcd: vec![etcd.client],
            lease_s: Patroni::real_lease_s(10),
            passwords: Passwords {
                superuser: PASSWORD.to_owned(),
                replication: "replication".to_owned(),
                rewind: "rewind".to_owned(),
                rest: "rest".to_owned(),
            },
        },
        process: None,
    });
    eu.start();
    eu.becomes_primary().await;
    eu.sql("create table orders (); insert into orders default values");
    us.start();
    us.becomes_standby_with("1").await;
    Cluster {
        eu,
        us,
        _etcd: process,
        _folder: folder,
    }
}

#[tokio::test]
#[ignore = "needs root, to install Patroni and etcd"]
async fn a_standby_keeps_its_data_until_its_new_copy_is_complete() {
    let Cluster { eu, us, .. } = &mut cluster().await;
    us.stop();
    eu.sell_for_long();

    // A copy begins with a checkpoint, so it waits for this process.
    let checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
    let checkpointer = eu.sql(checkpointer).parse().unwrap();
    signal(checkpointer, Signal::STOP);
    us.start();
    until("a copy", || {
        eu.sql("select count(*) from pg_stat_progress_basebackup") == "1"
    })
    .await;
    let reason = Patroni::readiness(&us.rest()).unwrap_err();
    assert!(reason.contains("new copy"), "{reason}");
    assert_eq!(eu.sql("show synchronous_standby_names"), "");

    eu.crash();
    signal(checkpointer, Signal::KILL);
    until("the end of the copy", || us.log().contains("no new copy")).await;
    assert_eq!(us.sql("select count(*) from orders"), "1");
    assert!(!us.is("/primary"));

    eu.start();
    us.becomes_standby_with("2").await;
    assert_eq!(us.copies(), 2);
}

#[tokio::test]
#[ignore = "needs root, to install Patroni and etcd"]
async fn a_former_primary_gets_a_new_copy_and_can_take_over_again() {
    let Cluster { eu, us, .. } = &mut cluster().await;
    eu.crash();
    us.becomes_primary().await;
    us.sell_for_long();
    eu.start();
    eu.becomes_standby_with("2").await;
    assert_eq!(eu.copies(), 1);

    us.stop();
    eu.becomes_primary().await;
    eu.sql("insert into orders default values");
    us.start();
    us.becomes_standby_with("3").await;
    assert_eq!(us.copies(), 0, "a short absence needs no copy");
}
