//! A merchant opens a real shop with the installed program.

mod kept_data;

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

use local_servers::free_port;

use super::released_shop::initialized::Initialized;
use crate::{
    installed::{User, installed_program},
    real_shop::{NAME, WEBHOOK_SECRET, opens_a_shop},
};

#[test]
fn mistakes_stop_the_start_and_doctor_says_what_to_do() {
    let user = User::new(&installed_program());
    user.fails("doctor", 1, "`storefront init`");
    let [https, closed] = [(); 2].map(|()| free_port().unwrap());
    user.succeeds(&format!(
        "init --shop-name Joe's --domain localhost:{https}"
    ));
    let file = user.file("shop.env");
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    user.fails("init", 1, "exists already");
    let written = fs::read_to_string(&file).unwrap();
    let line = 1 + written
        .lines()
        .position(|line| line == "SMTP_URL=")
        .unwrap();
    user.fails("up", 2, &format!("shop.env:{line}: SMTP_URL needs a value"));

    let taken = local_servers::free_listener().unwrap();
    user.set(&[
        ("SMTP_URL", &format!("smtp://127.0.0.1:{closed}")),
        ("HTTPS", "proxy"),
        ("SHOP_PORT", &taken.local_addr().unwrap().to_string()),
        ("PAYMENTS", "stripe"),
        ("STRIPE_SECRET_KEY", "sk_live_of_the_merchant"),
        ("STRIPE_WEBHOOK_SECRET", WEBHOOK_SECRET),
        ("PAYMENT_URL", &format!("http://127.0.0.1:{closed}")),
    ]);
    user.fails("up --wan", 1, "--wan is for the demo");
    user.fails("up", 1, "Stop the server that has it");
    let old = user.file("backups/2020-01-01T000000Z");
    fs::create_dir_all(&old).unwrap();
    fs::write(old.join("time"), "2020-01-01T00:00:00Z\n").unwrap();
    for advice in [
        "the firewall",
        "encryption in SMTP_URL",
        "Check STRIPE_SECRET_KEY",
        "h old. Run `storefront backup`",
        "no backup leaves the shop's machines",
    ] {
        user.fails("doctor", 4, advice);
    }
}

#[test]
fn containers_get_the_same_settings() {
    let user = User::new(&installed_program());
    user.succeeds("init --domain shop.example");
    user.set(&[
        ("SHOP_NAME", NAME),
        ("SMTP_URL", "'smtps://joe:pa$s@mail.example'"),
    ]);
    let settings = user.file("shop.env");
    user.succeeds(&format!("secrets out --settings {}", settings.display()));
    for (script, name, value) in [
        ("accounts/environment", "SHOP_NAME", NAME),
        (
            "notifications/environment",
            "SMTP_URL",
            "smtps://joe:pa$s@mail.example",
        ),
        ("edge/environment", "SMTP_URL", ""),
        (
            "edge/https",
            "ACME_DOMAINS",
            "shop.example,admin.shop.example",
        ),
        ("edge/https", "TLS_LISTEN", "0.0.0.0:8443"),
    ] {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &format!(". out/{script}; printf %s \"${name}\"")]);
        let seen = shell.env_clear().current_dir(user.home.path()).output();
        assert_eq!(String::from_utf8_lossy(&seen.unwrap().stdout), value);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_tools_work_although_the_services_refuse_other_users() {
    let mut shop = Initialized::new();
    shop.user
        .succeeds("init --shop-name Lamps --domain shop.example");
    shop.configure();
    let running = shop.up().await;
    running.sell_worldwide().await;
    let journeys = shop.user.succeeds("chaos journeys");
    assert!(journeys.contains("refund"), "{journeys}");
    shop.user
        .succeeds("api-key create --label erp --permissions orders");
    shop.user.succeeds("region status");
    shop.user.succeeds("backup");
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_merchant_opens_a_shop_ships_an_order_and_restores_it() {
        opens_a_shop(&installed_program()).await;
    }
}
