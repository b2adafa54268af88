//! The first minutes of a developer, with the installed program.

mod subcommands;

use std::{fs, os::unix::fs::symlink};

use local_servers::free_port;

use crate::{
    installed::{User, installed_program},
    printed,
    running::ONE_AT_A_TIME,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_is_shipped_as_printed_and_every_subcommand_finds_the_shop() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::new(&installed_program());
    // So the user stops the page's shop, even if the test fails.
    fs::create_dir_all(user.file("deploy")).unwrap();
    symlink("quickstart", user.file("deploy/default")).unwrap();
    printed::follow(&user, &printed::page("develop/quickstart.md"), &[]);
    subcommands::find_the_shop_of(&user).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_inventory_works_on_its_own_as_printed() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let mut page = printed::page("develop/inventory-quickstart.md");
    // Another server may have the page's ports.
    let addresses = [7000, 7001, 7010, 7011, 7020, 7021].map(|port| {
        let free = format!("127.0.0.1:{}", free_port().unwrap());
        page = page.replace(&format!("127.0.0.1:{port}"), &free);
        free
    });
    let defaults = [
        ("LISTEN", addresses[0].as_str()),
        ("RAFT_LISTEN", addresses[1].as_str()),
        ("INVENTORY_ENDPOINTS", addresses[0].as_str()),
    ];
    printed::follow(&User::new(&installed_program()), &page, &defaults);
}
