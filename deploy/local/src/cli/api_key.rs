//! `api-key`: runs `accounts create-api-key` with the database of the shop.

use std::ffi::OsString;

use clap::{Subcommand, builder::PossibleValuesParser};
use storefront_token::Permission;

use crate::cli::tools;

#[derive(Debug, Subcommand)]
pub(crate) enum ApiKey {
    /// Create a key for the admin API, and print only its secret
    ///
    /// The dashboard lists and removes keys under Settings, Staff.
    Create {
        /// Name of the topology; default: the database in DATABASE_URL, or else default
        #[arg(long)]
        name: Option<String>,
        /// Name of the key in the dashboard
        #[arg(long)]
        label: String,
        /// Permissions, separated by commas
        #[arg(long, required = true, value_delimiter = ',', value_parser = permission_names())]
        permissions: Vec<String>,
        /// Days until the key expires; default: 365, at most 730
        #[arg(long)]
        days: Option<u16>,
    },
}

fn permission_names() -> PossibleValuesParser {
    let names = Permission::ALL.iter().map(|permission| permission.name());
    PossibleValuesParser::new(names.chain(["all"]))
}

impl ApiKey {
    pub(crate) fn run(self) -> anyhow::Result<u8> {
        let Self::Create {
            name,
            label,
            permissions,
            days,
        } = self;
        let mut arguments = vec![
            "create-api-key".to_owned(),
            format!("--label={label}"),
            format!("--permissions={}", permissions.join(",")),
        ];
        arguments.extend(days.map(|days| format!("--days={days}")));
        tools::run_for_shop(
            "accounts",
            arguments.into_iter().map(OsString::from).collect(),
            name,
        )
    }
}
