//! Large customer and order files pass every hop, and no process keeps one in memory.

use std::{fs, time::Duration};

use deploy_api::ProcessKind::{Accounts, Admin, Orders};
use reqwest::Method;
use test_support::{Staff, eventually_within, saw};
use uuid::Uuid;

use crate::{
    forms::assert_has,
    running::Running,
    staff::{Dashboard, hire},
};

const ROWS_PER_MIB: usize = 128;

/// What a process may grow by, for a file of any size.
const MAX_GROWTH_MIB: u64 = 64;

/// Long notes make a file large without much work for PostgreSQL.
fn export(header: &str, mib: usize, row: fn(&str) -> String) -> String {
    let tag = Uuid::new_v4().simple();
    let note = "x".repeat(1024 * 1024 / ROWS_PER_MIB);
    let rows =
        (0..mib * ROWS_PER_MIB).map(|nth| format!("{},{note}\n", row(&format!("{tag}-{nth}"))));
    format!("{header},Note\n{}", String::from_iter(rows))
}

fn orders(mib: usize) -> String {
    let header =
        "Name,Email,Currency,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price";
    export(header, mib, |name| {
        format!("#{name},{name}@example.org,EUR,30.00,2020-03-01 10:00:00 +0100,1,Lamp,30.00")
    })
}

fn peak_mib(pid: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib: u64 = line.unwrap().trim_end_matches("kB").trim().parse().unwrap();
    kib / 1024
}

async fn assert_flat_memory(running: &Running, work: impl Future<Output = ()>) {
    let mut before = Vec::new();
    for process in &running.topology().processes {
        if [Accounts, Admin, Orders].contains(&process.kind) {
            let pid = process.pid.unwrap();
            // This resets the peak.
            fs::write(format!("/proc/{pid}/clear_refs"), "5").unwrap();
            before.push((process.name.clone(), pid, peak_mib(pid)));
        }
    }
    work.await;
    for (name, pid, before) in before {
        let growth = peak_mib(pid).saturating_sub(before);
        println!("{name} grew by {growth} MiB");
        assert!(growth < MAX_GROWTH_MIB, "{name} grew by {growth} MiB");
    }
}

mod nightly {
    use super::*;

    const MIB: usize = 160;
    const DEADLINE: Duration = Duration::from_secs(20 * 60);

    async fn import(staff: &Staff, path: &str, file: String) {
        let answer = staff
            .request(Method::POST, path)
            .body(file)
            .await
            .expect_success();
        let report = eventually_within(DEADLINE, "the end of the import", async || {
            let report = staff.pages.read(answer.location()).await;
            (saw(report["state"].clone()) != "applying").then_some(report)
        })
        .await;
        assert_eq!(report["imported"], MIB * ROWS_PER_MIB, "{report}");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn programs_import_files_of_160_mib() {
        let running = Running::exclusive().await;
        let staff = hire(&running, "manager");
        let customers = export("First Name,Last Name,Email", MIB, |name| {
            format!("Ada,Byron,{name}@example.org")
        });
        assert_flat_memory(&running, async {
            import(&staff, "customers/import", customers).await;
            import(&staff, "imported-orders/import", orders(MIB)).await;
        })
        .await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_dashboard_takes_a_file_of_several_parts() {
        let running = Running::exclusive().await;
        let dashboard = Dashboard::open(&running).await;
        let file = orders(17);
        assert_flat_memory(&running, async {
            let (path, _) = dashboard
                .preview_export("/imported-orders/import", &file)
                .await;
            let result = dashboard.apply_export(&path, &[]).await;
            assert_has(&result, &["2,176 orders imported"]);
        })
        .await;
    }
}
