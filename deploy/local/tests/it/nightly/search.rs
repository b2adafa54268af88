//! `chaos search` finds a failure, and shrinks its schedule.

use std::{collections::BTreeMap, fs};

use chaos::experiment::read;
use deploy_api::ProcessKind;

use crate::{
    running::Running,
    site::{DRIVER, Site},
};

/// One of its faults pauses the whole inventory, which no single fault may. The other does nothing.
const TREACHEROUS: &str = r#"
[driver.faults."link.refuse"]
inject = 'kill -STOP NODES'
verify = ':'
heal = 'kill -CONT NODES'

[driver.faults."link.reset"]
inject = ':'
verify = ':'
heal = ':'
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_search_leaves_the_one_step_that_stops_the_shop() {
    let running = Running::exclusive().await;
    let site = Site::of(&running, &BTreeMap::new(), "");
    let processes = running.topology().processes.into_iter();
    let nodes = processes.filter(|process| process.kind == ProcessKind::Inventory);
    let nodes = Vec::from_iter(nodes.map(|node| node.pid.unwrap().to_string())).join(" ");
    let file = site.folder.path().join("site.toml");
    let described = fs::read_to_string(&file).unwrap();
    let driver = TREACHEROUS.replace("NODES", &nodes);
    fs::write(&file, described.replace(DRIVER, &driver)).unwrap();

    let printed = site
        .run("search --for 1s --seed 1 --rate 1 --out .", 4)
        .await;

    assert!(printed.contains("FAIL: recovered_in_time"), "{printed}");
    let smallest = site.folder.path().join("search-1/smallest.toml");
    let steps = read(&smallest, &BTreeMap::new()).unwrap().steps;
    let faults = Vec::from_iter(steps.iter().map(|step| step.pick.entry.name));
    assert_eq!(faults, ["link.refuse"], "{printed}");
}
