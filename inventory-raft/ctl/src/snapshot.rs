//! Saves, inspects and restores snapshots.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use clap::Subcommand;
use futures_util::StreamExt;
use http_body_util::BodyExt;
use hyper::body::Body;
use indicatif::ProgressBar;
use inventory_api::{Leader, NodeStatus, paths::admin as paths};
use inventory_raft::{Inspected, PeerArg, Restore, inspect, restore};
use tokio::{
    fs::File,
    io::{AsyncWrite, AsyncWriteExt, stdout},
    signal::ctrl_c,
    time::timeout,
};

use crate::{
    cluster::Cluster,
    output::{Output, bytes, print},
};

#[derive(Debug, Subcommand)]
pub(crate) enum Snapshot {
    /// Take a snapshot on the leader, and save it to a file. `-` is standard output
    Save { file: PathBuf },
    /// Check a snapshot file and show a summary
    Inspect { file: PathBuf },
    /// Make the data directory of a new cluster's node from a snapshot. Run this for each first
    /// member. The cluster sells nothing until it is reconciled
    Restore {
        file: PathBuf,
        /// Directory to create. It must be empty or missing
        #[arg(long)]
        data_dir: PathBuf,
        /// Name of the new cluster. If nodes of the old cluster may still run, choose another name, so
        /// that both refuse each other
        #[arg(long)]
        cluster_id: String,
        #[arg(long)]
        node_id: u64,
        /// Members of the new cluster: ID=REGION@CLIENT_HOST:PORT@RAFT_HOST:PORT, separated by
        /// commas
        #[arg(long, value_delimiter = ',', required = true)]
        peers: Vec<PeerArg>,
    },
}

/// Time limit for the download of a snapshot: 6 GiB at 10 MB/s.
const FETCH_LIMIT: Duration = Duration::from_secs(600);

/// Only `Save` needs a connection to the cluster.
pub(crate) async fn run(
    open: impl FnOnce() -> anyhow::Result<Cluster>,
    output: Output,
    command: Snapshot,
) -> anyhow::Result<u8> {
    match command {
        Snapshot::Save { file } => {
            let cluster = open()?;
            tokio::select! {
                saved = save(&cluster, &file) => saved?,
                _ = ctrl_c() => bail!("interrupted. Nothing is saved"),
            }
        }
        Snapshot::Inspect { file } => show(output, &inspect(&file)?)?,
        Snapshot::Restore {
            file,
            data_dir,
            cluster_id,
            node_id,
            peers,
        } => {
            let found = restore(&Restore {
                file,
                data_dir,
                cluster_id,
                node_id,
                peers,
            })
            .await?;
            eprintln!(
                "the directory is ready. Start the node with it, and without --bootstrap. It sells nothing until `orders reconcile` has run"
            );
            show(output, &found)?;
        }
    }
    Ok(0)
}

fn show(output: Output, found: &Inspected) -> anyhow::Result<()> {
    let members = found
        .members
        .iter()
        .map(u64::to_string)
        .collect::<Vec<_>>()
        .join(", ");
    let rows = [
        ["log index".to_owned(), found.log_index.to_string()],
        ["term".to_owned(), found.term.to_string()],
        ["members".to_owned(), members],
        ["records".to_owned(), found.records.to_string()],
        ["bytes".to_owned(), bytes(found.bytes)],
        ["state hash".to_owned(), found.state_hash.clone()],
    ];
    print(output, found, ["", ""], rows)
}

/// Takes a new snapshot on the leader, and downloads it. The file appears only when it is complete.
async fn save(cluster: &Cluster, file: &Path) -> anyhow::Result<()> {
    if file == Path::new("-") {
        take(cluster).await?;
        return fetch(cluster, &leader(cluster).await?.address, &mut stdout()).await;
    }
    ensure!(
        !file.is_dir(),
        "{} is a folder. Name a file in it",
        file.display()
    );
    let folder = match file.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    };
    // Each command writes to a file of its own, so two cannot disturb each other. Only this user can
    // read it, because orders contain names and addresses. Dropping it deletes it.
    let unfinished = tempfile::Builder::new()
        .prefix(".snapshot-")
        .suffix(".part")
        .tempfile_in(folder)
        .with_context(|| format!("cannot write to the folder {}", folder.display()))?;
    take(cluster).await?;
    let mut out = File::from_std(unfinished.reopen()?);
    fetch(cluster, &leader(cluster).await?.address, &mut out).await?;
    out.sync_all().await?;
    inspect(unfinished.path()).context("the downloaded snapshot is damaged")?;
    unfinished
        .persist(file)
        .map_err(|failed| failed.error)
        .with_context(|| format!("cannot write {}", file.display()))?;
    eprintln!("saved to {}", file.display());
    Ok(())
}

/// Takes a new snapshot on the leader.
async fn take(cluster: &Cluster) -> anyhow::Result<()> {
    let before: NodeStatus = leader_status(cluster).await?;
    cluster
        .admin
        .post_to_leader::<serde_json::Value>(paths::SNAPSHOT, &serde_json::json!({}))
        .await?;
    for attempt in 0.. {
        let now = leader_status(cluster).await?;
        if now.snapshot_index >= before.applied_index {
            break;
        }
        ensure!(
            attempt < 300,
            "the leader has no new snapshot after a minute. See its log for the reason"
        );
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

async fn fetch(
    cluster: &Cluster,
    leader: &str,
    out: &mut (impl AsyncWrite + Unpin),
) -> anyhow::Result<()> {
    let copy = async {
        let answer = cluster.admin.send(leader, paths::SNAPSHOT, None).await?;
        ensure!(
            answer.status().is_success(),
            "the leader answered {}",
            answer.status()
        );
        let progress = ProgressBar::new(answer.body().size_hint().exact().unwrap_or_default());
        let mut body = answer.into_body().into_data_stream();
        while let Some(chunk) = body.next().await {
            let chunk = chunk?;
            out.write_all(&chunk).await?;
            progress.inc(chunk.len() as u64);
        }
        out.flush().await?;
        progress.finish_and_clear();
        anyhow::Ok(())
    };
    timeout(FETCH_LIMIT, copy)
        .await
        .with_context(|| format!("the download took longer than {FETCH_LIMIT:?}"))?
}

async fn leader(cluster: &Cluster) -> anyhow::Result<Leader> {
    let view = cluster.admin.settled_view().await?;
    match &view.leader {
        Some(leader) => Ok(leader.clone()),
        None => Err(cluster.admin.no_leader(&view).await.into()),
    }
}

async fn leader_status(cluster: &Cluster) -> anyhow::Result<NodeStatus> {
    let leader = leader(cluster).await?;
    Ok(cluster.admin.get(&leader.address, paths::STATUS).await?)
}
