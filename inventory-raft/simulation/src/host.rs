//! A simulated host, which runs a node and answers clients.

use std::{io, sync::Arc, time::Duration};

use inventory_raft::simulation::{AppliedEntry, Failure, Node, Settings, StartFailure};
use turmoil::net::UdpSocket;

use crate::{
    disk::Disk,
    network::NodeNetwork,
    plan::Bug,
    protocol::{CLIENT_PORT, Change, DATAGRAM_BYTES, Reply, Request},
    world::{World, put_clock_ahead},
};

/// The defaults of a node.
const HEARTBEAT: Duration = Duration::from_millis(100);
const ELECTION_TIMEOUT: Duration = Duration::from_millis(400);

/// Runs until the host crashes. A node must not stop by itself while its disk works.
pub(crate) async fn run(world: World, id: u64, disk: Disk) -> turmoil::Result {
    if id == 1 && world.plan.clock_ahead > 0 {
        put_clock_ahead(world.plan.clock_ahead);
    }
    let (start, is_nearly_full) = {
        let mut state = world.state();
        state.starts += 1;
        (
            state.starts,
            state.rng.percent(world.plan.nearly_full_percent),
        )
    };
    let network = NodeNetwork::bind(world.clone(), id, start).await?;
    let settings = Settings {
        node_id: id,
        data_dir: world.directory(id),
        heartbeat: HEARTBEAT,
        election_timeout: ELECTION_TIMEOUT,
        snapshot_every: world.plan.snapshot_every,
        is_nearly_full,
        members: if id <= world.plan.nodes {
            (1..=world.plan.nodes).collect()
        } else {
            Vec::new()
        },
    };
    let journal = disk.open();
    world.note(&format_args!(
        "n{id} boots, disk nearly full: {is_nearly_full}"
    ));
    let observed = world.clone();
    let observe = Box::new(move |entry: &AppliedEntry<'_>| observed.applied(id, entry));
    let stopped = match Node::start(settings, journal, Arc::new(network.clone()), observe).await {
        Ok(node) => {
            world.state().nodes.insert(id, node.clone());
            tokio::select! {
                biased;
                reason = node.run() => reason,
                failed = network.serve(node.clone()) => format!("the port for peers failed: {failed:?}"),
                failed = serve_clients(world.clone(), node.clone()) => format!("the port for clients failed: {failed:?}"),
            }
        }
        Err(StartFailure::Damaged(reason)) => {
            world.refused(id, &reason);
            drop(network);
            return std::future::pending().await;
        }
        Err(StartFailure::Other(error)) => error,
    };
    if disk.is_failing() {
        world.note(&format_args!("n{id} stops, because its disk fails"));
        world.remove_node(id);
        // The fault injector restarts the host.
        std::future::pending::<()>().await;
    }
    world
        .state()
        .violated(format!("node {id} stopped by itself: {stopped}"));
    Ok(())
}

async fn serve_clients(world: World, node: Node) -> io::Result<()> {
    let socket = Arc::new(UdpSocket::bind(("0.0.0.0", CLIENT_PORT)).await?);
    let mut buffer = vec![0; DATAGRAM_BYTES];
    loop {
        let (length, from) = socket.recv_from(&mut buffer).await?;
        let Ok((number, request)) = postcard::from_bytes::<(u64, Request)>(&buffer[..length])
        else {
            continue;
        };
        let socket = socket.clone();
        let node = node.clone();
        let bug = world.plan.bug;
        tokio::spawn(async move {
            let reply = answer(&node, request, bug).await;
            if let Ok(bytes) = postcard::to_vec(&(number, reply)) {
                // The network may lose the reply.
                let _ = socket.send_to(&bytes, from).await;
            }
        });
    }
}

async fn answer(node: &Node, request: Request, bug: Option<Bug>) -> Reply {
    let refused = || Reply::Refused {
        leader: node.status().leader,
    };
    match request {
        Request::Submit(commands) => match node.submit(commands).await {
            Ok(outcomes) => Reply::Outcomes(outcomes),
            Err(Failure::NotExecuted) => refused(),
            Err(Failure::Unknown) => Reply::Unknown,
        },
        Request::Read(sku) => {
            if bug != Some(Bug::StaleRead) && node.linearize().await.is_err() {
                return refused();
            }
            node.read(|index, inventory| Reply::Stock(index, inventory.stock(&sku).cloned()))
        }
        Request::Change(change) => Reply::Changed(match change {
            Change::AddLearner(id) => node.add_learner(id).await,
            Change::Promote(id) => node.promote(id).await,
            Change::Demote(id) => node.demote(id).await,
            Change::Remove(id) => node.remove(id).await,
            Change::TransferLeader(to) => node.transfer_leader(to).await,
        }),
    }
}
