//! The inventory for tests of other services.

use std::{net::SocketAddr, path::Path};

/// The command line of a node that is a cluster of its own, without TLS. `client` is its address for
/// services, and `raft` the one for other nodes.
pub fn single_node(
    cluster: &str,
    data: &Path,
    client: SocketAddr,
    raft: SocketAddr,
) -> Vec<String> {
    let line = format!(
        "inventory-raft --node-id 1 --region eu --cluster-id {cluster} --bootstrap --plaintext \
         --min-free-bytes 0 --peers 1=eu@{client}@{raft} --listen {client} --raft-listen {raft} \
         --data-dir"
    );
    let folder = data.display().to_string();
    line.split(' ').map(str::to_owned).chain([folder]).collect()
}
