//! Opens thousands of connections to one edge. For that, it raises the limit of open files, and
//! uses several source addresses.

use std::{io, net::Ipv4Addr};

use anyhow::{Context, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use uuid::Uuid;

use crate::wire::Wire;

/// File descriptors for everything else: files, the origin, and the load generator.
const OTHER_DESCRIPTORS: u64 = 600;

/// Connections from one source address. Linux has 28,000 ports for outgoing connections
/// (`ip_local_port_range` in ip(7)), and reuses a port only after a minute.
const FROM_ONE_ADDRESS: usize = 2_000;

/// Connections that open at the same time. This is less than the backlog of any listener.
const CONCURRENT_CONNECTS: usize = 256;

/// Raises the limit of open files for this process and its children. Returns the number of
/// connections that the limit allows, at most `wanted`. Root can exceed the hard limit.
pub(crate) fn allow(wanted: usize) -> anyhow::Result<usize> {
    let limit = getrlimit(Resource::Nofile);
    let need = u64::try_from(wanted)? + OTHER_DESCRIPTORS;
    let most = limit.maximum.map_or(need, |most| need.min(most));
    let raised = [need, most].into_iter().find(|to| {
        let maximum = limit.maximum.map(|most| most.max(*to));
        limit.current.is_none_or(|now| now >= *to)
            || setrlimit(
                Resource::Nofile,
                Rlimit {
                    current: Some(*to),
                    maximum,
                },
            )
            .is_ok()
    });
    let descriptors = raised.context("cannot raise the limit of open files; see ulimit -n")?;
    ensure!(
        descriptors > OTHER_DESCRIPTORS,
        "{descriptors} open files are too few to measure anything; raise ulimit -n"
    );
    Ok(usize::try_from(descriptors - OTHER_DESCRIPTORS)?.min(wanted))
}

/// The source address of a connection. All addresses in 127.0.0.0/8 belong to this machine. Each
/// call of `open` uses another network.
fn source(network: u8, nth: usize) -> Ipv4Addr {
    let host = u8::try_from(nth / FROM_ONE_ADDRESS).unwrap_or(u8::MAX - 1);
    Ipv4Addr::new(127, network.max(1), host, 1)
}

/// Opens `connections`. If `first` is given, each connection sends it and expects status 200. This
/// shows that the server really keeps the connection.
pub(crate) async fn open(
    address: &str,
    connections: usize,
    first: Option<&[u8]>,
) -> anyhow::Result<Vec<Wire>> {
    let [network, ..] = Uuid::new_v4().into_bytes();
    let one = async |nth: usize| {
        let mut wire = Wire::open_from(source(network, nth), address).await?;
        if let Some(request) = first {
            ask(&mut wire, request).await?;
        }
        io::Result::Ok(wire)
    };
    let opened = stream::iter(0..connections)
        .map(one)
        .buffer_unordered(CONCURRENT_CONNECTS)
        .try_collect()
        .await;
    opened.with_context(|| format!("cannot open {connections} connections to {address}"))
}

async fn ask(wire: &mut Wire, request: &[u8]) -> io::Result<()> {
    let (status, _) = wire.exchange(request).await?;
    wire.forget();
    if status == 200 {
        Ok(())
    } else {
        Err(io::Error::other(format!("status {status}")))
    }
}

/// The number of connections that still answer `request` with status 200.
pub(crate) async fn alive(wires: &mut [Wire], request: &[u8]) -> usize {
    let asked = stream::iter(wires).map(async |wire| ask(wire, request).await.is_ok());
    asked
        .buffer_unordered(CONCURRENT_CONNECTS)
        .filter(|answered| std::future::ready(*answered))
        .count()
        .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_source_address_has_more_connections_than_ports() {
        assert_eq!(source(7, 0), Ipv4Addr::new(127, 7, 0, 1));
        assert_eq!(source(7, 1_999), Ipv4Addr::new(127, 7, 0, 1));
        assert_eq!(source(7, 2_000), Ipv4Addr::new(127, 7, 1, 1));
        assert_eq!(source(0, 99_999), Ipv4Addr::new(127, 1, 49, 1));
    }

    #[test]
    fn allows_at_most_the_wanted_connections() {
        assert_eq!(allow(10).unwrap(), 10);
    }
}
