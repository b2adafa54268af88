//! Reads the command line and runs it, alone or as a part of the program `storefront`.

use clap::Parser;
use storefront_service::Instance;

use crate::{Config, run};

#[tokio::main]
pub async fn main() -> anyhow::Result<()> {
    let config = Config::parse();
    let instance = Instance {
        service: "mailbox",
        name: "mailbox",
        region: &config.region,
    };
    let (listeners, shutdown) = config.listen.start(instance).await?;
    let smtp = config.bind_smtp().await?;
    run(listeners, smtp, shutdown).await
}
