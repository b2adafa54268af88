//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use storefront_service::Instance;
use tokio::runtime::Builder;

use crate::{Config, RaftListener, run};

pub fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let workers = config.worker_threads();
    // A single thread needs no work stealing. This runtime also runs tasks in the order in which
    // they became ready, so more requests share a log entry or a ReadIndex round.
    let mut runtime = if workers == 1 {
        Builder::new_current_thread()
    } else {
        Builder::new_multi_thread()
    };
    let runtime = runtime.worker_threads(workers).enable_all().build()?;
    runtime.block_on(async {
        let instance = Instance {
            service: "inventory-raft",
            name: &config.node_id.to_string(),
            region: &config.region,
        };
        let (listeners, shutdown) = config.listen.start(instance).await?;
        let raft = RaftListener::bind(&config).await?;
        run(config, listeners, raft, shutdown).await
    })
}
