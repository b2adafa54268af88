//! Authenticates peers: they must be members of this cluster, mean this node, and use their own
//! data directory.

use std::{io, sync::Arc};

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode, request::Builder};
use storefront_tls::PeerName;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    condition::Condition,
    peer_reports::{PeerReports, Report},
};
use crate::{
    clock,
    ledger::{COMMAND_SET, LogTime},
    storage::{KnownPeers, RegisterError, Vote, WrongDirectory},
};

const CLUSTER_HEADER: &str = "raft-cluster";
const FROM_HEADER: &str = "raft-from";
const TO_HEADER: &str = "raft-to";
/// The id of the data directory of the node that sends the request or response.
const DIRECTORY_HEADER: &str = "raft-directory";
/// In requests: the receiver's data directory, if the sender knows it.
const TO_DIRECTORY_HEADER: &str = "raft-to-directory";
/// In responses: the node's wall clock, in milliseconds since the Unix epoch.
const CLOCK_HEADER: &str = "raft-clock";
/// In responses: the newest command set that the node knows.
const COMMAND_SET_HEADER: &str = "raft-command-set";
/// In responses: 1 if the disk or the memory of the node is nearly full, or 0.
const FULL_HEADER: &str = "raft-full";
/// In responses: 1 if the syncs of the node hang, or 0.
const SLOW_DISK_HEADER: &str = "raft-slow-disk";
/// In responses: 1 if the node has lately failed to replicate as the leader, or 0.
const STARVED_HEADER: &str = "raft-starved";
/// In responses, once for each member that the node cannot connect to.
const UNREACHABLE_HEADER: &str = "raft-unreachable";

const OUTDATED: &str = "the versions of these nodes are too far apart to run together; stop all inventory nodes, upgrade them, and start them again";

#[derive(Clone)]
pub(super) struct PeerAuth {
    pub(super) cluster_id: Arc<str>,
    pub(super) known_peers: Arc<KnownPeers>,
    pub(super) reports: PeerReports,
}

pub(super) fn refuse(status: StatusCode, reason: impl ToString) -> Response {
    (status, reason.to_string()).into_response()
}

fn parse<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

impl PeerAuth {
    /// Adds the identities of this node and of the receiver to a request.
    pub(super) fn sign(&self, request: Builder, to: u64) -> Builder {
        let (id, directory) = self.known_peers.ours;
        let request = request
            .header(CLUSTER_HEADER, &*self.cluster_id)
            .header(TO_HEADER, to);
        let request = request
            .header(FROM_HEADER, id)
            .header(DIRECTORY_HEADER, directory.to_string());
        match self.known_peers.directory_of(to) {
            Some(known) => request.header(TO_DIRECTORY_HEADER, known.to_string()),
            None => request,
        }
    }

    /// Verifies the identity of a peer that has responded, and records its report. `asked` is the
    /// time of the request.
    pub(super) async fn verify_response(
        &self,
        from: u64,
        asked: Instant,
        headers: &HeaderMap,
    ) -> io::Result<()> {
        let missing = || io::Error::other("the response names no data directory");
        self.known_peers
            .register(from, parse(headers, DIRECTORY_HEADER).ok_or_else(missing)?)
            .await
            .map_err(io::Error::other)?;
        let was_outdated = self.reports.is_outdated(from);
        if let Some(clock) = parse(headers, CLOCK_HEADER) {
            let command_set = parse(headers, COMMAND_SET_HEADER).unwrap_or(1);
            let unreachable = headers.get_all(UNREACHABLE_HEADER).iter();
            let condition = Condition {
                is_full: parse(headers, FULL_HEADER) == Some(1),
                has_slow_disk: parse(headers, SLOW_DISK_HEADER) == Some(1),
                is_starved: parse(headers, STARVED_HEADER) == Some(1),
                unreachable: unreachable
                    .filter_map(|id| id.to_str().ok()?.parse().ok())
                    .collect(),
            };
            self.reports.record(
                from,
                Report {
                    clock: LogTime(clock),
                    command_set,
                    condition,
                },
                asked,
            );
        }
        if self.reports.is_outdated(from) {
            count("outdated");
            if !was_outdated {
                tracing::error!(peer = from, "{OUTDATED}");
            }
            return Err(io::Error::other(OUTDATED));
        }
        Ok(())
    }

    async fn check(&self, sender: Sender, headers: &HeaderMap) -> Result<(), Response> {
        let (ours, our_directory) = self.known_peers.ours;
        let cluster_id = parse::<String>(headers, CLUSTER_HEADER);
        if cluster_id.as_deref() != Some(&*self.cluster_id) {
            count("other_cluster");
            tracing::warn!(cluster_id, "refused a node of another cluster");
            return Err(refuse(StatusCode::FORBIDDEN, "wrong cluster id"));
        }
        let to = parse::<u64>(headers, TO_HEADER);
        if to != Some(ours) {
            tracing::warn!(to, node_id = ours, "refused a request for another node");
            return Err(refuse(StatusCode::FORBIDDEN, "this is another node"));
        }
        if self.known_peers.is_rejected() {
            return Err(refuse(StatusCode::SERVICE_UNAVAILABLE, "this node stops"));
        }
        let (from, given) = parse::<u64>(headers, FROM_HEADER)
            .zip(parse::<Uuid>(headers, DIRECTORY_HEADER))
            .ok_or_else(|| {
                refuse(
                    StatusCode::BAD_REQUEST,
                    "the request names no node, or no data directory",
                )
            })?;
        sender.check(from)?;
        // Only responses name a command set, so this relies on the pings.
        if self.reports.is_outdated(from) {
            return Err(refuse(StatusCode::FORBIDDEN, OUTDATED));
        }
        self.known_peers
            .register(from, given)
            .await
            .map_err(|refused| match refused {
                RegisterError::Wrong(wrong) => {
                    count("other_directory");
                    tracing::warn!(%wrong, "refused a peer");
                    refuse(StatusCode::CONFLICT, wrong)
                }
                error => refuse(StatusCode::INTERNAL_SERVER_ERROR, error),
            })?;
        // Check this last, because only a known peer may reject this node.
        if let Some(known) =
            parse::<Uuid>(headers, TO_DIRECTORY_HEADER).filter(|known| *known != our_directory)
        {
            let wrong = WrongDirectory {
                id: ours,
                known,
                given: our_directory,
            };
            self.known_peers
                .reject_self(format!("node {from} refuses this node: {wrong}"));
            // Not CONFLICT, because that would reject the sender.
            return Err(refuse(StatusCode::MISDIRECTED_REQUEST, wrong));
        }
        Ok(())
    }
}

fn count(reason: &'static str) {
    metrics::counter!("inventory_peers_refused_total", "reason" => reason).increment(1);
}

/// Checks the sender before the RPC handlers run. Every response, including a refusal, has this
/// node's identity and report.
pub(super) async fn authenticate(
    State(auth): State<PeerAuth>,
    request: Request,
    next: Next,
) -> Response {
    // Read the clock first. A handler may wait for the disk, and the sender would then overestimate
    // this node's time.
    let clock = clock::now();
    // The body is not `Sync`, so the request must not live across the `await`.
    let sender = Sender::of(&request);
    let headers = request.headers().clone();
    let mut response = match auth.check(sender, &headers).await {
        Ok(()) => next.run(request).await,
        Err(refused) => refused,
    };
    let headers = response.headers_mut();
    headers.insert(CLOCK_HEADER, clock.0.into());
    headers.insert(COMMAND_SET_HEADER, COMMAND_SET.into());
    let Condition {
        is_full,
        has_slow_disk,
        is_starved,
        unreachable,
    } = auth.reports.own.now();
    headers.insert(FULL_HEADER, u16::from(is_full).into());
    headers.insert(SLOW_DISK_HEADER, u16::from(has_slow_disk).into());
    headers.insert(STARVED_HEADER, u16::from(is_starved).into());
    for member in unreachable {
        headers.append(UNREACHABLE_HEADER, member.into());
    }
    if let Ok(ours) = HeaderValue::from_str(&auth.known_peers.ours.1.to_string()) {
        headers.insert(DIRECTORY_HEADER, ours);
    }
    response
}

/// The node in the sender's certificate, or `None` in plaintext.
#[derive(Clone, Copy)]
pub(crate) struct Sender(Option<u64>);

impl Sender {
    #[cfg(any(test, feature = "simulation"))]
    pub(crate) const PLAINTEXT: Self = Self(None);

    pub(super) fn of(request: &Request) -> Self {
        Self(request.extensions().get().and_then(PeerName::node_id))
    }

    fn is(self, claimed: u64) -> bool {
        let is_same = self.0.is_none_or(|id| id == claimed);
        if !is_same {
            count("wrong_certificate");
            tracing::warn!(
                certificate = self.0,
                claimed,
                "refused a peer that uses the id of another node"
            );
        }
        is_same
    }

    fn check(self, claimed: u64) -> Result<(), Response> {
        if self.is(claimed) {
            Ok(())
        } else {
            Err(refuse(
                StatusCode::FORBIDDEN,
                "the certificate is another node's",
            ))
        }
    }

    /// Only the leader itself may send its vote.
    pub(super) fn may_lead(self, vote: &Vote) -> bool {
        self.is(vote.leader_id.node_id)
    }

    pub(super) fn check_vote(self, vote: &Vote) -> Result<(), Response> {
        self.check(vote.leader_id.node_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::OLDEST_PEER_SET;

    #[tokio::test]
    async fn an_outdated_peer_is_refused_until_it_is_upgraded() {
        let folder = tempfile::tempdir().unwrap();
        let auth = PeerAuth {
            cluster_id: "test".into(),
            known_peers: Arc::new(KnownPeers::open(folder.path(), 1, Uuid::new_v4()).unwrap()),
            reports: PeerReports::default(),
        };
        let mut headers = HeaderMap::new();
        let directory = Uuid::new_v4().to_string();
        headers.insert(DIRECTORY_HEADER, directory.parse().unwrap());
        headers.insert(CLUSTER_HEADER, HeaderValue::from_static("test"));
        headers.insert(FROM_HEADER, 2_u64.into());
        headers.insert(TO_HEADER, 1_u64.into());
        headers.insert(CLOCK_HEADER, clock::now().0.into());

        headers.insert(COMMAND_SET_HEADER, (OLDEST_PEER_SET - 1).into());
        let response = auth.verify_response(2, Instant::now(), &headers).await;
        assert_eq!(response.unwrap_err().to_string(), OUTDATED);
        let request = auth.check(Sender::PLAINTEXT, &headers).await;
        assert_eq!(request.unwrap_err().status(), StatusCode::FORBIDDEN);

        headers.insert(COMMAND_SET_HEADER, OLDEST_PEER_SET.into());
        let response = auth.verify_response(2, Instant::now(), &headers).await;
        response.unwrap();
        auth.check(Sender::PLAINTEXT, &headers).await.unwrap();
    }
}
