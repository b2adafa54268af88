//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use storefront_service::{Instance, TraceArgs, init_logging, shutdown_on_signal};

use crate::{Args, run};

pub fn main() -> anyhow::Result<()> {
    let args = Args::parse();
    let instance = Instance {
        service: "fault-proxy",
        name: "links",
        region: "local",
    };
    init_logging(instance, &TraceArgs::default());
    // Each connection needs two file descriptors, and the usual soft limit is 1,024.
    let limit = getrlimit(Resource::Nofile);
    setrlimit(
        Resource::Nofile,
        Rlimit {
            current: limit.maximum,
            ..limit
        },
    )?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let stop = shutdown_on_signal();
        run(args, async move { stop.cancelled().await }).await
    })
}
