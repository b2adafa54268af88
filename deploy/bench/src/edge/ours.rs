//! Starts our edge, either as a plain cache or in front of a shop.

use std::path::Path;

use deploy::Programs;
use local_servers::{free_port, guarded};

use super::{
    origin::Origin,
    server::{Certificate, Server, private_directory},
    shop::Shop,
};

/// Arguments for a plain cache in front of any origin.
fn in_front_of(origin: &str) -> Vec<String> {
    ["--origin", origin, "--profile", "rfc"]
        .map(str::to_owned)
        .into()
}

pub(super) fn start(
    programs: &Programs,
    origin: Origin,
    otherwise: &Path,
) -> anyhow::Result<Server> {
    spawn(
        programs,
        &in_front_of(&origin.url()),
        Some(origin),
        otherwise,
    )
}

/// Starts a plain cache that supports only TLS.
pub(super) fn start_with_tls(
    programs: &Programs,
    origin: Origin,
    otherwise: &Path,
    certificate: &Certificate,
) -> anyhow::Result<Server> {
    let mut arguments = in_front_of(&origin.url());
    for (flag, file) in [
        ("--tls-cert", &certificate.cert),
        ("--tls-key", &certificate.key),
    ] {
        arguments.extend([flag.to_owned(), file.display().to_string()]);
    }
    spawn(programs, &arguments, Some(origin), otherwise)
}

/// Starts the edge of a shop.
pub(super) fn start_before(
    programs: &Programs,
    shop: &Shop,
    otherwise: &Path,
) -> anyhow::Result<Server> {
    spawn(programs, &shop.arguments(), None, otherwise)
}

fn spawn(
    programs: &Programs,
    place: &[String],
    origin: Option<Origin>,
    otherwise: &Path,
) -> anyhow::Result<Server> {
    let port = free_port()?;
    let admin = free_port()?;
    let directory = private_directory("ours", otherwise)?;
    let mut command = guarded(&programs.path("storefront-edge"), None, "KILL");
    command.args(place).args([
        "--listen",
        &format!("127.0.0.1:{port}"),
        "--admin",
        &format!("127.0.0.1:{admin}"),
    ]);
    Server::start("ours", command, port, origin, directory)
}
