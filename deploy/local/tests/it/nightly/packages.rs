//! The ways to install the shop without a checkout.

use std::{fs, path::Path, process::Command};

use test_support::tools::succeed;

use super::{
    images::Images,
    machine::{Machine, create},
};
use crate::{installed::runs_a_whole_shop, real_shop::opens_a_shop, running::program};

const ARCHIVE: &str = r#"
as_merchant mkdir /home/merchant/shop
as_merchant tar -C /home/merchant/shop -xf /brought/storefront-*.tar.gz
keep_data_in /home/merchant/.local/share/storefront/deploy
deploy() { as_merchant /home/merchant/shop/storefront "$@"; }
"#;

const DEB: &str = r#"
apt-get update
apt-get install --yes --no-install-recommends /brought/storefront_*.deb systemd man-db
id storefront
inventoryctl --version
man --where inventoryctl inventory-raft storefront-edge
zgrep -q 'DATABASE.*URL' /usr/share/man/man1/storefront-orders-serve.1.gz
bash -c '. /usr/share/bash-completion/completions/storefront && complete -p storefront'
# It only warns about most mistakes.
mistakes=$(systemd-analyze verify storefront.service storefront@orders.service 2>&1) || mistakes="failed: $mistakes"
echo "$mistakes"
test -z "$mistakes"
keep_data_in /home/merchant/.local/share/storefront/deploy
deploy() { as_merchant storefront "$@"; }
"#;

/// The image has neither PostgreSQL nor Redis, so the person installs them into its files.
const IMAGE: &str = r#"
test "$(stat -c %u /secrets/orders)" = 10001
keep_data_in /home/merchant/.local/share/storefront/deploy
deploy() { as_merchant /usr/local/bin/deploy "$@"; }
"#;

/// Each package continues the shop of the one before.
async fn all_packages_sell_on(release: &str) {
    let root = create(release);
    let images = Images::new();
    let base = images.add(root.path());
    let packages = tempfile::tempdir().unwrap();
    let mut package = program("deploy");
    package
        .args(["package", "archive", "deb", "image", "--unoptimised"])
        .args(["--builder", "buildah", "--base-image", base, "--out"])
        .arg(packages.path());
    let listed = images.run(&mut package);
    let image = listed.lines().last().unwrap();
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

    let unpacked = images.unpack(image);
    let machine = Machine::start(&unpacked, data.path(), packages.path(), IMAGE);
    machine.buyer.has_order(&shopper, &order).await;
    machine.buyer.buy_once().await;
    machine.stop();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to create an empty Debian"]
async fn all_packages_sell_on_debian_12() {
    all_packages_sell_on("bookworm").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to create an empty Debian"]
async fn all_packages_sell_on_debian_13() {
    all_packages_sell_on("trixie").await;
}

/// Installs the last commit, not the files of the work tree.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cargo_installs_a_whole_shop_from_git() {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let url = format!("file://{}", repository.canonicalize().unwrap().display());
    let root = tempfile::tempdir().unwrap();
    succeed(
        Command::new(env!("CARGO"))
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
            // The shell of an operator often has this variable.
            .env("DATABASE_URL", "postgres://127.0.0.1:1/orders")
            .env_remove("CARGO_TARGET_DIR"),
    );
    let program = root.path().join("bin/storefront");
    runs_a_whole_shop(&program).await;
    opens_a_shop(&program).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_debian_package_opens_a_shop() {
    let folder = tempfile::tempdir().unwrap();
    let mut package = program("deploy");
    package.args(["package", "deb", "--unoptimised", "--out"]);
    let file = succeed(package.arg(folder.path()));
    let mut unpack = Command::new("dpkg-deb");
    succeed(unpack.args(["--extract", file.trim()]).arg(folder.path()));
    opens_a_shop(&folder.path().join("usr/bin/storefront")).await;
}
