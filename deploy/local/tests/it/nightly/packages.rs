//! The ways to install the shop without a checkout.

use std::{fs, path::Path, process::Command};

use super::machine::{Machine, create};
use crate::running::{program, text};

const ARCHIVE: &str = r#"
as_merchant mkdir /home/merchant/shop
as_merchant tar -C /home/merchant/shop -xf /brought/storefront-*.tar.gz
keep_data_in /home/merchant/.local/share/storefront/deploy
deploy() { as_merchant /home/merchant/shop/storefront "$@"; }
"#;

const DEB: &str = r#"
apt-get update
apt-get install --yes --no-install-recommends /brought/storefront_*.deb
id storefront
inventoryctl --version
zgrep -q 'DATABASE.*URL' /usr/share/man/man1/storefront-orders-serve.1.gz
bash -c '. /usr/share/bash-completion/completions/storefront && complete -p storefront'
test -f /usr/lib/systemd/system/storefront@.service
keep_data_in /home/merchant/.local/share/storefront/deploy
deploy() { as_merchant storefront "$@"; }
"#;

/// The Debian package continues the shop of the archive.
async fn the_archive_and_the_package_sell_on(release: &str) {
    if !rustix::process::geteuid().is_root() {
        return eprintln!("NOT TESTED: an empty Debian. Only root can create one");
    }
    let packages = tempfile::tempdir().unwrap();
    let packed = program("deploy")
        .args(["package", "archive", "deb", "--unoptimised", "--out"])
        .arg(packages.path())
        .output()
        .unwrap();
    assert!(packed.status.success(), "{}", text(&packed));
    let root = create(release);
    let data = tempfile::tempdir().unwrap();

    let machine = Machine::start(root.path(), data.path(), packages.path(), ARCHIVE);
    let shopper = machine.buyer.shopper().await;
    let order = machine.buyer.buy(&shopper).await;
    machine.buyer.has_order(&shopper, &order).await;
    machine.stop();
    fs::remove_dir_all(root.path().join("home/merchant/shop")).unwrap();

    let machine = Machine::start(root.path(), data.path(), packages.path(), DEB);
    machine.buyer.has_order(&shopper, &order).await;
    machine.buyer.buy_once().await;
    machine.stop();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archive_and_the_package_sell_on_debian_12() {
    the_archive_and_the_package_sell_on("bookworm").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archive_and_the_package_sell_on_debian_13() {
    the_archive_and_the_package_sell_on("trixie").await;
}

/// Installs the last commit, not the files of the work tree.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cargo_installs_a_whole_shop_from_git() {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let url = format!("file://{}", repository.canonicalize().unwrap().display());
    let root = tempfile::tempdir().unwrap();
    let installed = Command::new(env!("CARGO"))
        .args([
            "install",
            "--locked",
            "--debug",
            "--git",
            &url,
            "storefront",
        ])
        .arg("--root")
        .arg(root.path())
        // Neither the settings of the checkout nor its build may help.
        .current_dir(root.path())
        .env_remove("SQLX_OFFLINE")
        .env_remove("CARGO_TARGET_DIR")
        .output()
        .unwrap();
    assert!(installed.status.success(), "{}", text(&installed));
    crate::topologies::installed::runs_a_whole_shop(&root.path().join("bin/storefront")).await;
}
