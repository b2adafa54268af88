//! Syncs a small file every second. So a node knows that its disk hangs, and that it works again, also
//! while the log has nothing to write.

use std::{fs::File, io, os::unix::fs::FileExt, path::Path, time::Duration};

use tokio::{
    task::spawn_blocking,
    time::{sleep, timeout},
};

use crate::raft::OwnCondition;

const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// Half of a proposal's time limit. A busy disk needs some hundred milliseconds.
const MAX_SYNC: Duration = Duration::from_secs(2);

fn sync(path: &Path) -> io::Result<()> {
    let mut options = File::options();
    let file = options
        .create(true)
        .write(true)
        .truncate(false)
        .open(path)?;
    file.write_all_at(b"\n", 0)?;
    file.sync_data()
}

/// Never returns.
pub(super) async fn run(data_dir: &Path, own: &OwnCondition) {
    loop {
        let path = data_dir.join("probe");
        // Only the time counts. A full disk has its own alarm, and a failing one stops the log.
        let mut probe = spawn_blocking(move || drop(sync(&path)));
        let is_slow = timeout(MAX_SYNC, &mut probe).await.is_err();
        own.set_slow_disk(is_slow);
        if is_slow {
            let _ = probe.await;
        }
        sleep(PROBE_INTERVAL).await;
    }
}
