//! A client for the admin API.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use http::{Method, Request, Response, StatusCode, header::CONTENT_TYPE};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use serde::{Serialize, de::DeserializeOwned};
use storefront_tls::{Connector, ExpectedPeer, HttpClient, RequestError, Tls, TlsError, TlsPaths};
use storefront_types::Problem;
use tokio::time::timeout;

use crate::{
    ClusterView, ComputeHashesResponse, Leader, MemberRequest, MemberRole, TransferLeaderRequest,
    paths,
};

/// Time limit for a node's view of the cluster, and the default for all other responses.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Time limit for a connection, and for the handshake on it.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Largest response, except for snapshots.
const MAX_ANSWER_BYTES: usize = 16 * 1024 * 1024;

/// Attempts to find the leader, and the pause between them.
const LEADER_ATTEMPTS: usize = 5;
const LEADER_PAUSE: Duration = Duration::from_millis(400);

#[derive(Debug, thiserror::Error)]
pub enum AdminError {
    #[error("{address} does not respond: {reason}")]
    Unreachable { address: String, reason: String },
    #[error(
        "no node responds at {0}. Check that the cluster runs, that the addresses are correct, and that both sides use certificates or neither"
    )]
    NoNode(String),
    #[error("{address} and this program do not trust each other: {reason}")]
    Untrusted { address: String, reason: String },
    #[error("there is no leader. Too few nodes run, or an election is in progress")]
    NoLeader,
    #[error(
        "the inventory has no leader: {responding} of {voters} voters respond, and a majority must reach each other. Start the others, or see \
         their logs"
    )]
    NoQuorum { responding: usize, voters: usize },
    #[error("{address} answers {status}: {reason}")]
    Refused {
        address: String,
        status: StatusCode,
        reason: String,
    },
    #[error("{0} is not a member of the inventory cluster")]
    NotAMember(String),
    #[error(
        "only {left} voters would remain, and the least is {least}. Promote another member first"
    )]
    TooFewVoters { left: usize, least: usize },
}

/// Sends requests to nodes.
#[derive(Clone, Debug)]
pub struct AdminClient {
    http: HttpClient,
    nodes: Vec<String>,
    timeout: Duration,
}

impl AdminClient {
    /// `nodes` has the `host:port` of client ports. Uses plaintext without certificates.
    pub fn connect(nodes: Vec<String>, certificates: Option<TlsPaths>) -> Result<Self, TlsError> {
        let tls = certificates.map(Tls::open).transpose()?;
        Ok(Self::new(nodes, tls.as_ref(), ANSWER_TIMEOUT))
    }

    pub fn new(nodes: Vec<String>, tls: Option<&Tls>, timeout: Duration) -> Self {
        Self {
            http: HttpClient::new(
                Connector::of(tls, ExpectedPeer::AnyNode).within(CONNECT_TIMEOUT),
            ),
            nodes,
            timeout,
        }
    }

    /// Returns the head of the response. Has no time limit.
    pub async fn send(
        &self,
        address: &str,
        path: &str,
        body: Option<Bytes>,
    ) -> Result<Response<Incoming>, AdminError> {
        let method = if body.is_some() {
            Method::POST
        } else {
            Method::GET
        };
        let request = Request::builder()
            .method(method)
            .uri(format!("http://{address}{path}"));
        let request = request
            .header(CONTENT_TYPE, "application/json")
            .body(body.unwrap_or_default().into());
        let request = request.map_err(|error| unreachable(address, error))?;
        self.http.send(request).await.map_err(|error| match error {
            RequestError::Untrusted(reason) => AdminError::Untrusted {
                address: address.to_owned(),
                reason,
            },
            error => unreachable(address, error),
        })
    }

    async fn call<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &str,
        body: Option<Bytes>,
    ) -> Result<T, AdminError> {
        let response = self.send(address, path, body).await?;
        let status = response.status();
        let body = Limited::new(response.into_body(), MAX_ANSWER_BYTES)
            .collect()
            .await;
        let body = body
            .map_err(|error| unreachable(address, error))?
            .to_bytes();
        if status.is_success() {
            return serde_json::from_slice(&body).map_err(|error| unreachable(address, error));
        }
        let reason = match serde_json::from_slice::<Problem>(&body) {
            Ok(problem) => format!("{}: {}", problem.title, problem.detail.unwrap_or_default()),
            Err(_) => String::from_utf8_lossy(&body).into_owned(),
        };
        Err(AdminError::Refused {
            address: address.to_owned(),
            status,
            reason,
        })
    }

    pub async fn get<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &str,
    ) -> Result<T, AdminError> {
        limited(self.timeout, address, self.call(address, path, None)).await
    }

    async fn post<T: DeserializeOwned>(
        &self,
        address: &str,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, AdminError> {
        let body = serde_json::to_vec(body).map_err(|error| unreachable(address, error))?;
        limited(
            self.timeout,
            address,
            self.call(address, path, Some(body.into())),
        )
        .await
    }

    /// Sends a request to the leader. Looks for a new leader if that node no longer leads. Every
    /// request of this API can be repeated.
    pub async fn post_to_leader<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, AdminError> {
        let mut last = AdminError::NoLeader;
        for _ in 0..LEADER_ATTEMPTS {
            if let Some(leader) = self.view().await?.leader {
                match self.post(&leader.address, path, body).await {
                    // The node does not lead. Or it does not respond, and the others still have to
                    // notice it.
                    Err(
                        error @ (AdminError::Unreachable { .. }
                        | AdminError::Refused {
                            status:
                                StatusCode::MISDIRECTED_REQUEST | StatusCode::SERVICE_UNAVAILABLE,
                            ..
                        }),
                    ) => last = error,
                    answered => return answered,
                }
            }
            tokio::time::sleep(LEADER_PAUSE).await;
        }
        let (responding, voters) = self.responding_voters(&self.view().await?).await;
        if responding * 2 > voters && !matches!(last, AdminError::NoLeader) {
            return Err(last);
        }
        Err(AdminError::NoQuorum { responding, voters })
    }

    /// The number of voters that respond, and of all voters in this view.
    async fn responding_voters(&self, view: &ClusterView) -> (usize, usize) {
        let asked = view.voters().map(|voter| self.view_of(&voter.address));
        let answers = join_all(asked).await;
        let responding = answers.iter().filter(|answer| answer.is_ok()).count();
        (responding, answers.len())
    }

    /// Why the cluster in this view has no leader.
    pub async fn no_leader(&self, view: &ClusterView) -> AdminError {
        let (responding, voters) = self.responding_voters(view).await;
        AdminError::NoQuorum { responding, voters }
    }

    /// The newest view of all nodes. Without a leader, first waits for the end of an election.
    pub async fn settled_view(&self) -> Result<ClusterView, AdminError> {
        let mut view = self.view().await?;
        for _ in 1..LEADER_ATTEMPTS {
            if view.leader.is_some() {
                break;
            }
            tokio::time::sleep(LEADER_PAUSE).await;
            view = self.view().await?;
        }
        Ok(view)
    }

    /// The view of the node at `address`.
    pub async fn view_of(&self, address: &str) -> Result<ClusterView, AdminError> {
        limited(
            ANSWER_TIMEOUT,
            address,
            self.call(address, paths::CLUSTER, None),
        )
        .await
    }

    /// The newest view of all nodes. A removed node, or one without a connection to the others, has
    /// an old view.
    pub async fn view(&self) -> Result<ClusterView, AdminError> {
        let age = |view: &ClusterView| (view.leader.is_some(), view.term, view.applied_index);
        let mut newest = None;
        let mut untrusted = None;
        for view in join_all(self.nodes.iter().map(|node| self.view_of(node))).await {
            match view {
                Ok(view) if newest.as_ref().is_none_or(|known| age(known) < age(&view)) => {
                    newest = Some(view)
                }
                Err(error @ AdminError::Untrusted { .. }) => untrusted = Some(error),
                _ => {}
            }
        }
        newest.ok_or_else(|| untrusted.unwrap_or_else(|| AdminError::NoNode(self.nodes.join(", "))))
    }

    /// Transfers the leadership to the member at `address`.
    pub async fn transfer_leader(&self, address: &str) -> Result<(), AdminError> {
        let view = self.view().await?;
        let to = view
            .members
            .iter()
            .find(|member| member.address == address)
            .map(|member| member.id);
        let request = TransferLeaderRequest {
            to: to.ok_or_else(|| AdminError::NotAMember(address.to_owned()))?,
        };
        self.post_to_leader(paths::admin::TRANSFER_LEADER, &request)
            .await
            .map(|_: serde_json::Value| ())
    }

    /// Makes every node hash its state at the same log index. Returns the index. The log entry for
    /// this changes no state.
    pub async fn compute_hashes(&self, view: &ClusterView) -> Result<u64, AdminError> {
        let response = self
            .post(
                &leader(view)?.address,
                paths::admin::STATE_HASH,
                &serde_json::json!({}),
            )
            .await;
        response.map(|computed: ComputeHashesResponse| computed.index)
    }

    /// Makes the member at `address` a voter. Does nothing if no member has this address.
    pub async fn promote(&self, address: &str) -> Result<(), AdminError> {
        self.change_role(address, paths::admin::PROMOTE, &self.view().await?)
            .await
    }

    /// Makes the member at `address` a learner, unless fewer than `least_voters` voters would
    /// remain. Does nothing if no member has this address.
    pub async fn demote(&self, address: &str, least_voters: usize) -> Result<(), AdminError> {
        let view = self.view().await?;
        let left = view
            .voters()
            .filter(|member| member.address != address)
            .count();
        let votes = view
            .members
            .iter()
            .any(|member| member.address == address && member.role == MemberRole::Voter);
        if votes && left < least_voters {
            return Err(AdminError::TooFewVoters {
                left,
                least: least_voters,
            });
        }
        self.change_role(address, paths::admin::DEMOTE, &view).await
    }

    async fn change_role(
        &self,
        address: &str,
        path: &str,
        view: &ClusterView,
    ) -> Result<(), AdminError> {
        let Some(member) = view.members.iter().find(|member| member.address == address) else {
            return Ok(());
        };
        self.post_to_leader(path, &MemberRequest { id: member.id })
            .await
            .map(|_: serde_json::Value| ())
    }
}

fn unreachable(address: &str, reason: impl ToString) -> AdminError {
    AdminError::Unreachable {
        address: address.to_owned(),
        reason: reason.to_string(),
    }
}

async fn limited<T>(
    limit: Duration,
    address: &str,
    call: impl Future<Output = Result<T, AdminError>>,
) -> Result<T, AdminError> {
    timeout(limit, call).await.unwrap_or_else(|_| {
        Err(unreachable(
            address,
            format!("no response within {limit:?}"),
        ))
    })
}

fn leader(view: &ClusterView) -> Result<&Leader, AdminError> {
    view.leader.as_ref().ok_or(AdminError::NoLeader)
}
