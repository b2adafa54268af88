//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use storefront_service::Instance;

use crate::{Config, run};

#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let instance = Instance {
        service: "storefront-edge",
        name: config.region.as_str(),
        region: config.region.as_str(),
    };
    let (listeners, shutdown) = config.service.listen.start_shared(instance).await?;
    run(config, listeners, shutdown).await
}
