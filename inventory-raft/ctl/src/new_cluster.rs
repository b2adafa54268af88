//! Makes a new cluster from the last node of one that has lost its quorum for good.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use inventory_raft::{PeerArg, Restore, export, restore};

use crate::output::{Output, print, timestamp};

#[derive(Debug, clap::Args)]
pub(crate) struct NewCluster {
    /// Data directory of the surviving node, which must be stopped. It keeps its data
    #[arg(long)]
    from: PathBuf,
    /// Directory to create. It must be empty or missing
    #[arg(long)]
    data_dir: PathBuf,
    /// Name of the new cluster. It must differ from the old one, whose other members may only be cut
    /// off
    #[arg(long)]
    cluster_id: String,
    #[arg(long)]
    node_id: u64,
    /// Members of the new cluster: ID=REGION@CLIENT_HOST:PORT@RAFT_HOST:PORT, separated by commas.
    /// Run the command for each of them, or name one and add the others later
    #[arg(long, value_delimiter = ',', required = true)]
    peers: Vec<PeerArg>,
}

pub(crate) async fn run(output: Output, wanted: NewCluster) -> anyhow::Result<u8> {
    let from = &wanted.from;
    // Only the node's user can read this folder, and orders contain names and addresses.
    let file = tempfile::NamedTempFile::new_in(from)
        .with_context(|| format!("cannot write to {}", from.display()))?;
    let old = export(from, file.path())
        .await
        .with_context(|| format!("cannot read the node in {}", from.display()))?;
    ensure!(
        old.cluster_id != wanted.cluster_id,
        "the old cluster has the id {:?}, too. Choose another --cluster-id, so that both refuse each other",
        old.cluster_id
    );
    let found = restore(&Restore {
        file: file.path().to_owned(),
        data_dir: wanted.data_dir,
        cluster_id: wanted.cluster_id,
        node_id: wanted.node_id,
        peers: wanted.peers,
    })
    .await?;
    let rows = [
        ["old cluster".to_owned(), old.cluster_id.clone()],
        ["log index".to_owned(), found.log_index.to_string()],
        ["last entry".to_owned(), timestamp(old.last_entry_at)],
        [
            "orders to record".to_owned(),
            old.unrecorded_orders.to_string(),
        ],
    ];
    print(output, &old, ["", ""], rows)?;
    eprintln!(
        "The directory is ready. Start the node with it, without --bootstrap. With TLS, give it and all \
         services certificates for the new cluster. Then run `orders reconcile`: until then, nothing sells.\n\
         What may be lost: stock changes after the last entry, and later orders that PostgreSQL does not have."
    );
    Ok(0)
}
