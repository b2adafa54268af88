//! `invite-owner`: runs `accounts create-owner --again` with the database and the URL of the shop.

use std::ffi::OsString;

use clap::Args;

use crate::cli::tools;

#[derive(Debug, Args)]
pub(crate) struct InviteOwner {
    /// Name of the topology; default: the database in DATABASE_URL, or else default
    #[arg(long)]
    name: Option<String>,
    /// The owner's e-mail address, if the shop has several owners
    #[arg(long)]
    email: Option<String>,
}

impl InviteOwner {
    pub(crate) fn run(self) -> anyhow::Result<u8> {
        // The empty default matches no owner, so that the command never guesses among several.
        let email = format!("--email={}", self.email.unwrap_or_default());
        let arguments = ["create-owner", "--again", email.as_str()].map(OsString::from);
        tools::run_for_shop("accounts", arguments.into(), self.name)
    }
}
