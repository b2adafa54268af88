mod closed;

use std::{fs, os::unix::fs::symlink, path::Path, process::Command};

use deploy_api::ProcessKind;
use serde_json::Value;
use test_support::{eventually, tools::succeed};

use super::{START, backups, without};
use crate::{
    installed::{User, installed_program},
    running::ONE_AT_A_TIME,
};

/// A stopped shop with products, and the command that restores its backup.
fn stopped_shop() -> (User, String) {
    let user = User::merchant();
    user.succeeds(START);
    user.add_products();
    let restore = user.back_up();
    user.succeeds("down");
    (user, restore)
}

fn find(folder: &Path, arguments: &[&str]) -> String {
    let output = Command::new("find").arg(folder).args(arguments).output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

/// Older stores have no ids.
fn remove_ids(user: &User) {
    let names = [
        "(",
        "-name",
        "shop-id",
        "-o",
        "-name",
        "last-data",
        ")",
        "-delete",
    ];
    find(&user.file("deploy"), &names);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_stores_of_two_shops_do_not_open_together() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let (user, _) = stopped_shop();
    let (other, restore_other) = stopped_shop();
    let with_other = |name: &str, work: &dyn Fn()| {
        without(&user.data(name), || {
            fs::rename(other.data(name), user.data(name)).unwrap();
            work();
            fs::rename(user.data(name), other.data(name)).unwrap();
        });
    };
    for name in ["postgres", "postgres/data", "inventory-eu", "secrets.json"] {
        with_other(name, &|| user.is_refused(1, "belong to different shops"));
    }
    without(&user.data("postgres"), || {
        user.fails(
            &format!("{restore_other} --only-databases"),
            1,
            "another shop",
        );
    });
    remove_ids(&user);
    remove_ids(&other);
    with_other("postgres", &|| {
        user.fails(START, 1, "the data of another shop")
    });
    without(&user.data("postgres"), || {
        user.is_refused(1, "data is missing")
    });
    user.succeeds(START);
    user.assert_has_products();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_continues_after_an_interruption_and_deletes_nothing() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let (user, restore) = stopped_shop();
    let only_databases = format!("{restore} --only-databases");
    user.fails(&restore, 1, "overwrites nothing");
    user.fails(&only_databases, 1, "overwrites nothing");
    let kept = user.file("deploy/default/data.kept");
    fs::rename(user.data(""), &kept).unwrap();
    let database = user.data("postgres/data/PG_VERSION");
    user.interrupt(&restore, &database).await;
    user.fails(START, 1, "a restore did not finish");
    user.fails(&only_databases, 1, "without --only-databases");
    fs::write(user.data("notes"), "mine").unwrap();
    user.succeeds(&restore);
    assert_ne!(find(&user.data(""), &["-name", "notes"]), "");
    assert!(kept.join("postgres/data/PG_VERSION").exists());

    fs::remove_dir_all(user.data("postgres")).unwrap();
    user.is_refused(1, "restore --only-databases");
    user.interrupt(&only_databases, &database).await;
    user.fails(START, 1, "restore --only-databases` again");
    user.fails(&restore, 1, "overwrites nothing");
    user.succeeds(&only_databases);
    user.set(&[("BACKUP_KEEP", "1")]);
    user.succeeds(START);
    user.assert_has_products();
    user.back_up();
    assert_eq!(backups(&user).len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni"]
async fn a_shop_gets_standbys_through_a_restore_and_survives_lost_replicas() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let (user, restore) = stopped_shop();
    user.set(&[("TOPOLOGY", "ha")]);
    fs::rename(user.data(""), user.file("kept")).unwrap();
    user.succeeds(&restore);
    user.succeeds(START);
    user.assert_has_products();
    assert_eq!(user.topology().http_of(ProcessKind::Etcd).len(), 3);
    eventually("three voters", async || {
        let ids: Value =
            serde_json::from_slice(&fs::read(user.data("inventory-nodes.json")).ok()?).ok()?;
        ids["joining"].as_array()?.is_empty().then_some(())
    })
    .await;
    user.succeeds("down");
    user.set(&[("TOPOLOGY", "three-regions")]);
    user.is_refused(2, "TOPOLOGY must have PostgreSQL standbys");

    user.set(&[("TOPOLOGY", "ha")]);
    for lost in ["postgres-us", "inventory-ap"] {
        fs::remove_dir_all(user.data(lost)).unwrap();
    }
    let started = user.succeeds(START);
    assert!(started.contains("replace inventory-ap"), "{started}");
    assert!(!user.data("inventory-ap").exists());
    user.succeeds("replace inventory-ap");
    user.assert_has_products();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to install Patroni"]
async fn an_interrupted_first_start_with_standbys_continues() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::merchant();
    user.set(&[("TOPOLOGY", "ha")]);
    user.interrupt("up", &user.data("postgres-eu/data/PG_VERSION"))
        .await;
    user.succeeds(START);
    user.add_products();
    user.assert_has_products();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, whose older databases are in /var/tmp"]
async fn a_database_moves_out_of_var_tmp() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let (user, _) = stopped_shop();
    remove_ids(&user);
    let secrets: Value =
        serde_json::from_slice(&fs::read(user.data("secrets.json")).unwrap()).unwrap();
    let old = tempfile::Builder::new()
        .prefix(&format!(
            "storefront-{}",
            secrets["topology_id"].as_str().unwrap()
        ))
        .rand_bytes(0)
        .tempdir_in("/var/tmp")
        .unwrap();
    symlink(user.data("secrets.json"), old.path().join("secrets.json")).unwrap();
    let mut copy = Command::new("cp");
    succeed(copy.arg("-a").arg(user.data("postgres")).arg(old.path()));
    user.is_refused(1, "two databases");

    fs::remove_dir_all(user.data("postgres")).unwrap();
    user.fails("doctor", 4, "where the system may delete it");
    user.succeeds(START);
    user.assert_has_products();
    assert!(!old.path().exists());
    assert!(user.data("postgres/data/PG_VERSION").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fresh_deletes_a_demo_and_nothing_beside_it() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::new(&installed_program());
    let start = format!("{START} --topology one-region");
    user.succeeds(&start);
    user.succeeds("down");
    user.fails(
        &format!("{START} --topology ha"),
        1,
        "`storefront up --fresh`",
    );
    let kept = user.file("deploy/default/postgres.kept");
    fs::rename(user.data("postgres"), &kept).unwrap();
    user.fails(&start, 1, "`storefront up --fresh`");
    user.succeeds(&format!("{start} --fresh"));
    assert!(kept.join("data/PG_VERSION").exists());
}
