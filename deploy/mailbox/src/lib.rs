//! A mailbox for a shop on the local machine: it receives e-mails by SMTP and SMS by Twilio's API,
//! and shows them on a page.
//!
//! It never forwards a message, and keeps the last 500 in memory. Some addresses refuse messages as
//! real mail servers do, so tests can see how the shop handles that: an address that starts with
//! `bounce` does not exist here.

mod http;
mod messages;
pub mod program;
mod refusals;
mod smtp;

use std::net::SocketAddr;

use anyhow::Context;
use storefront_service::{ListenArgs, Listeners, PortAccess, Readiness, serve};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

pub use messages::Message;
use messages::Messages;
use refusals::Refusals;

/// Receives the e-mails and SMS of a shop on the local machine, and shows them on a page
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "mailbox", version)]
pub struct Config {
    #[command(flatten)]
    pub listen: ListenArgs,
    /// Address for SMTP
    #[arg(long, env = "SMTP_LISTEN", default_value = "127.0.0.1:0")]
    pub smtp_listen: SocketAddr,
    /// Region of this process, for its log
    #[arg(long, env = "REGION", default_value = "local")]
    pub region: String,
}

impl Config {
    pub async fn bind_smtp(&self) -> anyhow::Result<TcpListener> {
        let address = self.smtp_listen;
        TcpListener::bind(address)
            .await
            .with_context(|| format!("cannot listen on {address}; is the port taken?"))
    }
}

/// Receives messages until `shutdown`.
pub async fn run(
    listeners: Listeners,
    smtp: TcpListener,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    tracing::info!(smtp = %smtp.local_addr()?, "listening");
    let messages = Messages::default();
    let refusals = Refusals::default();
    let routes = http::router(messages.clone(), refusals.clone());
    let readiness = Readiness::new(&[]);
    tokio::select! {
        served = serve(PortAccess::Public, listeners, routes, readiness, shutdown) => served,
        () = smtp::serve(smtp, messages, refusals) => Ok(()),
    }
}
