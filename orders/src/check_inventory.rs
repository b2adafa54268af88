//! `orders check-inventory`: guards the order of an upgrade.

use std::{process::ExitCode, time::Duration};

use inventory_api::{ClientError, InventoryClient};
use storefront_service::background_context;
use storefront_tls::InventoryTlsArgs;

const INVENTORY_IS_OLDER: u8 = 4;

#[derive(Clone, Debug, clap::Args)]
#[non_exhaustive]
pub struct CheckInventoryArgs {
    /// host:port of the inventory nodes, separated by commas
    #[arg(long, env = "INVENTORY", value_delimiter = ',', required = true)]
    inventory: Vec<String>,
    #[command(flatten)]
    inventory_tls: InventoryTlsArgs,
    /// How long to wait for a leader
    #[arg(long, default_value = "5s", value_parser = humantime::parse_duration)]
    timeout: Duration,
}

pub(crate) async fn check_inventory(args: CheckInventoryArgs) -> anyhow::Result<ExitCode> {
    let inventory = InventoryClient::new(args.inventory)
        .with_tls(args.inventory_tls.open()?.as_ref())
        .with_deadline(args.timeout);
    match inventory.check_version(&background_context()).await {
        Ok(()) => eprintln!("The inventory is ready for this version of `orders`."),
        Err(ClientError::Outdated) => {
            eprintln!(
                "Upgrade the inventory before `orders`: a node is too old for this version, or is down. \
                 If `inventoryctl status` shows all nodes, stop the shop in all regions, upgrade it, and start it again. \
                 See docs/operate/upgrades.md."
            );
            return Ok(ExitCode::from(INVENTORY_IS_OLDER));
        }
        Err(ClientError::NotExecuted { .. } | ClientError::OutcomeUnknown { .. }) => eprintln!(
            "No leader of the inventory answers, so its version is unknown. `orders` may start, and serves carts meanwhile."
        ),
        Err(error @ (ClientError::Untrusted { .. } | ClientError::Refused(_))) => {
            return Err(error.into());
        }
    }
    Ok(ExitCode::SUCCESS)
}
