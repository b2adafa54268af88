//! No built-in drill changes the merchant's stock, documents, reports or messages.

use std::collections::BTreeMap;

use chaos::drill::DRILLS;
use deploy::Spec;

use crate::{
    books::{self, Books, test_orders},
    running::text,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_kind_of_drill_changes_what_the_merchant_sees() {
    let spec = Spec::read(None).unwrap().with_links().with_fault_points();
    let running = books::open(spec.with_orders_instances(2)).await;
    let folder = tempfile::tempdir().unwrap();
    let books = Books::read(&running).await;
    let mut verdicts = BTreeMap::new();
    for drill in DRILLS {
        let before = test_orders(&running);
        let mut command = running.chaos(&["run", drill.name]);
        // By default, it takes an hour.
        if drill.name == "bad-luck" {
            command.args(["--for", "200s"]);
        }
        let ran = command.arg("--out").arg(folder.path()).output().unwrap();
        // The verdict depends on the speed of the machine. The books must stay the same with each one.
        verdicts.insert(drill.name, ran.status.code());
        assert!(
            test_orders(&running) > before,
            "{}: {}",
            drill.name,
            text(&ran)
        );
        let when = format!("after {}", drill.name);
        books.assert_unchanged(&running, &when).await;
    }
    println!("exit codes: {verdicts:?}");
}
