//! The messages between nodes, each in a [`Format`] that all releases share.

use openraft::{
    async_runtime::WatchReceiver,
    error::RPCError,
    raft::{
        AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderError,
        TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::state_machine::Raft;
use crate::storage::{Coded, Format, LogEntry, LogId, TypeConfig, Vote};

pub(super) type Request = AppendEntriesRequest<TypeConfig>;

/// A request, and when openraft made it.
pub(crate) type TimedRequest = (Request, Instant);

/// The result of an append request.
pub(crate) type Answer = Result<AppendResult<TypeConfig>, RPCError<TypeConfig>>;

/// Asks for a vote or a pre-vote.
#[derive(Serialize, Deserialize)]
pub(crate) struct Candidacy {
    pub(super) vote: Coded<Vote>,
    last_log_id: Coded<Option<LogId>>,
    /// The leader has asked for this election, so its lease does not prevent it.
    is_transfer: bool,
}

impl Candidacy {
    pub(crate) fn of(request: &VoteRequest<TypeConfig>) -> Self {
        Self {
            vote: Coded(request.vote),
            last_log_id: Coded(request.last_log_id),
            is_transfer: request.leadership_transfer_from.is_some(),
        }
    }

    /// openraft wants to know which leader has asked for the election, and overrides only that one's
    /// lease. The message names none, so it counts for the leader that `voter` follows. That is safe
    /// because no read relies on a lease.
    pub(crate) fn into_request(self, voter: &Raft) -> VoteRequest<TypeConfig> {
        let followed = voter.server_metrics().borrow_watched().vote;
        VoteRequest {
            vote: self.vote.0,
            last_log_id: self.last_log_id.0,
            leadership_transfer_from: self.is_transfer.then_some(followed),
        }
    }
}

impl Format for VoteResponse<TypeConfig> {
    type Fields = (Coded<Vote>, bool, Coded<Option<LogId>>);

    fn to_fields(&self) -> Self::Fields {
        (Coded(self.vote), self.vote_granted, Coded(self.last_log_id))
    }

    fn from_fields((Coded(vote), vote_granted, Coded(last_log_id)): Self::Fields) -> Self {
        Self {
            vote,
            vote_granted,
            last_log_id,
        }
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct AppendFields {
    vote: Coded<Vote>,
    prev_log_id: Coded<Option<LogId>>,
    entries: Coded<Vec<LogEntry>>,
    leader_commit: Coded<Option<LogId>>,
}

impl Format for AppendEntriesRequest<TypeConfig> {
    type Fields = AppendFields;

    fn to_fields(&self) -> Self::Fields {
        AppendFields {
            vote: Coded(self.vote),
            prev_log_id: Coded(self.prev_log_id),
            entries: Coded(self.entries.clone()),
            leader_commit: Coded(self.leader_commit),
        }
    }

    fn from_fields(fields: Self::Fields) -> Self {
        Self {
            vote: fields.vote.0,
            prev_log_id: fields.prev_log_id.0,
            entries: fields.entries.0,
            leader_commit: fields.leader_commit.0,
        }
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum AppendRefusal {
    Conflict(Coded<LogId>),
    HigherVote(Coded<Vote>),
}

/// Without the hint of a conflict, which [`super::append_stream`] sends after these fields.
impl Format for AppendResult<TypeConfig> {
    type Fields = Result<Coded<Option<LogId>>, AppendRefusal>;

    fn to_fields(&self) -> Self::Fields {
        match self {
            Ok(matching) => Ok(Coded(*matching)),
            Err(AppendError::Conflict { log_id, .. }) => {
                Err(AppendRefusal::Conflict(Coded(*log_id)))
            }
            Err(AppendError::HigherVote(vote)) => Err(AppendRefusal::HigherVote(Coded(*vote))),
        }
    }

    fn from_fields(fields: Self::Fields) -> Self {
        match fields {
            Ok(Coded(matching)) => Ok(matching),
            Err(AppendRefusal::Conflict(Coded(log_id))) => {
                Err(AppendError::Conflict { log_id, hint: None })
            }
            Err(AppendRefusal::HigherVote(Coded(vote))) => Err(AppendError::HigherVote(vote)),
        }
    }
}

impl Format for TransferLeaderRequest<TypeConfig> {
    type Fields = (Coded<Vote>, u64, Coded<Option<LogId>>);

    fn to_fields(&self) -> Self::Fields {
        let last_log_id = Coded(self.last_log_id().copied());
        (Coded(*self.from_leader()), *self.to_node_id(), last_log_id)
    }

    fn from_fields((Coded(from), to, Coded(last_log_id)): Self::Fields) -> Self {
        Self::new(from, to, last_log_id)
    }
}

/// Each variant has what the leader expected, and then what the node has.
#[derive(Serialize, Deserialize)]
pub(crate) enum TransferRefusal {
    VoteChanged(Coded<Vote>, Coded<Vote>),
    LogNotFlushed(Coded<Option<LogId>>, Coded<Option<LogId>>),
}

impl Format for TransferLeaderResponse<TypeConfig> {
    type Fields = Result<(), TransferRefusal>;

    fn to_fields(&self) -> Self::Fields {
        self.clone().map_err(|error| match error {
            TransferLeaderError::VoteChanged { expected, actual } => {
                TransferRefusal::VoteChanged(Coded(expected), Coded(actual))
            }
            TransferLeaderError::LogNotFlushed { expected, actual } => {
                TransferRefusal::LogNotFlushed(Coded(expected), Coded(actual))
            }
        })
    }

    fn from_fields(fields: Self::Fields) -> Self {
        fields.map_err(|refusal| match refusal {
            TransferRefusal::VoteChanged(Coded(expected), Coded(actual)) => {
                TransferLeaderError::VoteChanged { expected, actual }
            }
            TransferRefusal::LogNotFlushed(Coded(expected), Coded(actual)) => {
                TransferLeaderError::LogNotFlushed { expected, actual }
            }
        })
    }
}

impl Format for SnapshotResponse<TypeConfig> {
    type Fields = Coded<Vote>;

    fn to_fields(&self) -> Self::Fields {
        Coded(self.vote)
    }

    fn from_fields(Coded(vote): Self::Fields) -> Self {
        Self::new(vote)
    }
}

/// Golden bytes, which all versions of a node share.
#[cfg(test)]
mod tests {
    use openraft::EntryPayload;

    use super::*;
    use crate::storage::assert_bytes;

    fn vote() -> Vote {
        Vote::new(5, 2)
    }

    fn id(index: u64) -> LogId {
        LogId {
            leader_id: Vote::new(4, 1).leader_id,
            index,
        }
    }

    #[test]
    fn elections_keep_their_bytes() {
        let mut request = VoteRequest::<TypeConfig>::new(vote(), Some(id(9)));
        assert_bytes(Candidacy::of(&request), &[5, 2, 0, 1, 4, 1, 9, 0]);
        request.leadership_transfer_from = Some(Vote::new_committed(4, 1));
        assert_bytes(Candidacy::of(&request), &[5, 2, 0, 1, 4, 1, 9, 1]);
        let refused = VoteResponse::<TypeConfig>::new(vote(), Some(id(9)), false);
        assert_bytes(Coded(refused), &[5, 2, 0, 0, 1, 4, 1, 9]);
        let granted = VoteResponse::<TypeConfig>::new(vote(), None, true);
        assert_bytes(Coded(granted), &[5, 2, 0, 1, 0]);
    }

    #[test]
    fn replication_keeps_its_bytes() {
        let request = AppendEntriesRequest::<TypeConfig> {
            vote: vote(),
            prev_log_id: Some(id(8)),
            entries: vec![LogEntry {
                log_id: id(9),
                payload: EntryPayload::Blank,
            }],
            leader_commit: Some(id(7)),
        };
        let golden = [5, 2, 0, 1, 4, 1, 8, 1, 4, 1, 9, 0, 1, 4, 1, 7];
        assert_bytes(Coded(request), &golden);
        let result = Coded::<AppendResult<TypeConfig>>;
        assert_bytes(result(Ok(None)), &[0, 0]);
        assert_bytes(result(Ok(Some(id(9)))), &[0, 1, 4, 1, 9]);
        let conflict = AppendError::Conflict {
            log_id: id(9),
            hint: None,
        };
        assert_bytes(result(Err(conflict)), &[1, 0, 4, 1, 9]);
        let higher = AppendError::HigherVote(vote());
        assert_bytes(result(Err(higher)), &[1, 1, 5, 2, 0]);
        let installed = SnapshotResponse::<TypeConfig>::new(vote());
        assert_bytes(Coded(installed), &[5, 2, 0]);
    }

    #[test]
    fn leadership_transfers_keep_their_bytes() {
        let request = TransferLeaderRequest::<TypeConfig>::new(vote(), 3, Some(id(9)));
        assert_bytes(Coded(request), &[5, 2, 0, 3, 1, 4, 1, 9]);
        let response = Coded::<TransferLeaderResponse<TypeConfig>>;
        assert_bytes(response(Ok(())), &[0]);
        let changed = TransferLeaderError::VoteChanged {
            expected: vote(),
            actual: Vote::new_committed(6, 3),
        };
        assert_bytes(response(Err(changed)), &[1, 0, 5, 2, 0, 6, 3, 1]);
        let behind = TransferLeaderError::LogNotFlushed {
            expected: Some(id(9)),
            actual: None,
        };
        assert_bytes(response(Err(behind)), &[1, 1, 1, 4, 1, 9, 0]);
    }
}
