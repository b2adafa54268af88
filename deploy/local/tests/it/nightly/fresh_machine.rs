//! The first start of a checkout on a new machine.
//!
//! The programs are already built. So this does not show that a new machine can build them.

use std::path::Path;

use super::machine::{Machine, create};

/// `true` stands for cargo, because the programs are already built.
const CHECKOUT: &str = r#"
mkdir -p /shop/target/debug /shop/target/deploy
mount --bind /brought /shop/target/debug
keep_data_in /shop/target/deploy
deploy() { as_merchant CARGO=/bin/true CARGO_TARGET_DIR=/shop/target /shop/target/debug/deploy "$@"; }
"#;

fn start(root: &Path, data: &Path) -> Machine {
    let programs = Path::new(env!("CARGO_BIN_EXE_deploy")).parent().unwrap();
    Machine::start(root, data, programs, CHECKOUT)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root, to create an empty Debian"]
async fn a_shop_starts_on_an_empty_debian_and_survives_its_upgrade() {
    let new = create("trixie");
    let data = tempfile::tempdir().unwrap();
    let machine = start(new.path(), data.path());
    machine.buyer.buy_once().await;
    machine.stop();

    // Debian 12 has PostgreSQL 15, which Debian 13 lacks.
    let old = create("bookworm");
    let data = tempfile::tempdir().unwrap();
    let machine = start(old.path(), data.path());
    let shopper = machine.buyer.shopper().await;
    let order = machine.buyer.buy(&shopper).await;
    machine.buyer.has_order(&shopper, &order).await;
    machine.stop();

    let machine = start(new.path(), data.path());
    machine.buyer.has_order(&shopper, &order).await;
    let later = machine.buyer.buy(&shopper).await;
    machine.buyer.has_order(&shopper, &later).await;
    machine.stop();
}
