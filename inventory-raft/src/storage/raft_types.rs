//! openraft's types with our commands and outcomes. [`super::format`] defines their bytes.

use std::{collections::BTreeMap, fmt, str::FromStr};

use openraft::alias;
use serde::{Deserialize, Serialize};

use crate::ledger::{Entry, Outcome};

openraft::declare_raft_types!(
    /// One log entry has several commands. The response has one outcome for each.
    pub(crate) TypeConfig:
        D = Entry,
        R = Vec<Outcome>,
        Node = Peer,
);

/// Addresses of a member, as the membership in the log has them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Peer {
    /// `host:port` of the client API.
    pub client: String,
    /// `host:port` of the Raft RPCs.
    pub raft: String,
    pub region: String,
}

pub(crate) type LogId = alias::LogIdOf<TypeConfig>;
pub(crate) type Vote = alias::VoteOf<TypeConfig>;
pub(crate) type LogEntry = alias::EntryOf<TypeConfig>;
pub(crate) type Membership = alias::StoredMembershipOf<TypeConfig>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<TypeConfig>;
pub(crate) type Payload = openraft::EntryPayload<Entry, openraft::Membership<u64, Peer>>;

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes of commands at {}", self.len(), self.time.0)
    }
}

/// A first member of a cluster, as operators write it: `ID=REGION@CLIENT_HOST:PORT@RAFT_HOST:PORT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerArg {
    id: u64,
    peer: Peer,
}

impl FromStr for PeerArg {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let malformed = || format!("{text:?} is not ID=REGION@CLIENT_HOST:PORT@RAFT_HOST:PORT");
        let (id, rest) = text.split_once('=').ok_or_else(malformed)?;
        let mut parts = rest.split('@').map(str::to_owned);
        let (Some(region), Some(client), Some(raft), None) =
            (parts.next(), parts.next(), parts.next(), parts.next())
        else {
            return Err(malformed());
        };
        Ok(Self {
            id: id.parse().map_err(|_| malformed())?,
            peer: Peer {
                client,
                raft,
                region,
            },
        })
    }
}

pub(crate) fn members(peers: &[PeerArg]) -> BTreeMap<u64, Peer> {
    peers.iter().map(|arg| (arg.id, arg.peer.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_has_an_id_a_region_and_two_addresses() {
        let PeerArg { id, peer } = "1=eu@127.0.0.1:1@127.0.0.1:2".parse().unwrap();
        assert_eq!(id, 1);
        assert_eq!(peer.region.as_str(), "eu");
        assert_eq!(peer.raft.as_str(), "127.0.0.1:2");
        for bad in ["", "1", "x=eu@a@b", "1=eu@a", "1=eu@a@b@c"] {
            assert!(bad.parse::<PeerArg>().is_err(), "{bad:?}");
        }
    }
}
