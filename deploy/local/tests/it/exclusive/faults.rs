//! `chaos inject`, `status` and `heal` against a running topology: each fault takes effect and
//! heals.

use crate::{
    faults::{Row, take_effect_and_heal},
    running::Running,
};

/// One fault of each kind; the nightly set has all of them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn faults_take_effect_and_heal() {
    let running = Running::exclusive().await;
    let faults: [Row; 4] = [
        ("process.pause", "postgres", &[]),
        ("partition.isolate", "random(follower)", &[]),
        ("clock.skew", "random(follower)", &["offset=-2m"]),
        ("disk.full", "random(follower)", &[]),
    ];
    take_effect_and_heal(&running, &faults).await;
}
