//! The bytes of openraft's types, on the disk and between nodes.
//!
//! postcard has no field names, and openraft changes its fields between versions. So each type has a
//! [`Format`] of our own, which all releases share.

use std::collections::{BTreeMap, BTreeSet};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, DeserializeOwned},
};

use super::raft_types::{LogEntry, LogId, Membership, Payload, Peer, SnapshotMeta, Vote};
use crate::ledger::Entry;

pub(crate) trait Format {
    /// Released nodes read these, so their order and their types never change.
    type Fields: Serialize + DeserializeOwned;

    fn to_fields(&self) -> Self::Fields;

    fn from_fields(fields: Self::Fields) -> Self;
}

/// Serializes a value in its [`Format`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Coded<T>(pub(crate) T);

impl<T: Format> Serialize for Coded<T> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        self.0.to_fields().serialize(out)
    }
}

impl<'de, T: Format> Deserialize<'de> for Coded<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let fields: T::Fields = Deserialize::deserialize(input)?;
        Ok(Self(T::from_fields(fields)))
    }
}

impl<T: Format> Format for Option<T> {
    type Fields = Option<T::Fields>;

    fn to_fields(&self) -> Self::Fields {
        self.as_ref().map(T::to_fields)
    }

    fn from_fields(fields: Self::Fields) -> Self {
        fields.map(T::from_fields)
    }
}

impl<T: Format> Format for Vec<T> {
    type Fields = Vec<T::Fields>;

    fn to_fields(&self) -> Self::Fields {
        self.iter().map(T::to_fields).collect()
    }

    fn from_fields(fields: Self::Fields) -> Self {
        fields.into_iter().map(T::from_fields).collect()
    }
}

impl Format for Vote {
    type Fields = (u64, u64, bool);

    fn to_fields(&self) -> Self::Fields {
        (self.leader_id.term, self.leader_id.node_id, self.committed)
    }

    fn from_fields((term, node_id, committed): Self::Fields) -> Self {
        Vote {
            committed,
            ..Vote::new(term, node_id)
        }
    }
}

impl Format for LogId {
    type Fields = (u64, u64, u64);

    fn to_fields(&self) -> Self::Fields {
        (self.leader_id.term, self.leader_id.node_id, self.index)
    }

    fn from_fields((term, node_id, index): Self::Fields) -> Self {
        LogId {
            leader_id: Vote::new(term, node_id).leader_id,
            index,
        }
    }
}

/// The sets of voters, and then the addresses of all members. Every voter must have addresses.
pub(crate) struct Members(openraft::Membership<u64, Peer>);

impl Serialize for Members {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        let peers: BTreeMap<&u64, &Peer> = self.0.nodes().collect();
        (self.0.get_joint_config(), peers).serialize(out)
    }
}

impl<'de> Deserialize<'de> for Members {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let (voters, peers): (Vec<BTreeSet<u64>>, BTreeMap<u64, Peer>) =
            Deserialize::deserialize(input)?;
        openraft::Membership::new(voters, peers)
            .map(Self)
            .map_err(de::Error::custom)
    }
}

impl Format for Membership {
    type Fields = (Coded<Option<LogId>>, Members);

    fn to_fields(&self) -> Self::Fields {
        (Coded(*self.log_id()), Members(self.membership().clone()))
    }

    fn from_fields((Coded(log_id), Members(members)): Self::Fields) -> Self {
        Membership::new(log_id, members)
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum PayloadFields {
    Blank,
    Commands(Entry),
    Members(Members),
}

impl Format for Payload {
    type Fields = PayloadFields;

    fn to_fields(&self) -> Self::Fields {
        match self {
            Payload::Blank => PayloadFields::Blank,
            Payload::Normal(entry) => PayloadFields::Commands(entry.clone()),
            Payload::Membership(members) => PayloadFields::Members(Members(members.clone())),
        }
    }

    fn from_fields(fields: Self::Fields) -> Self {
        match fields {
            PayloadFields::Blank => Payload::Blank,
            PayloadFields::Commands(entry) => Payload::Normal(entry),
            PayloadFields::Members(Members(members)) => Payload::Membership(members),
        }
    }
}

impl Format for LogEntry {
    type Fields = (Coded<LogId>, PayloadFields);

    fn to_fields(&self) -> Self::Fields {
        (Coded(self.log_id), self.payload.to_fields())
    }

    fn from_fields((Coded(log_id), payload): Self::Fields) -> Self {
        LogEntry {
            log_id,
            payload: Payload::from_fields(payload),
        }
    }
}

impl Format for SnapshotMeta {
    /// The string is the snapshot's id, which is always empty.
    type Fields = (Coded<Option<LogId>>, Coded<Membership>, String);

    fn to_fields(&self) -> Self::Fields {
        let membership = Coded(self.last_membership.clone());
        (Coded(self.last_log_id), membership, String::new())
    }

    fn from_fields((Coded(last_log_id), Coded(last_membership), _): Self::Fields) -> Self {
        SnapshotMeta {
            last_log_id,
            last_membership,
        }
    }
}

/// Checks that `value` is written as `golden`, and that reading `golden` loses nothing.
#[cfg(test)]
#[track_caller]
pub(crate) fn assert_bytes<T: Serialize + DeserializeOwned>(value: T, golden: &[u8]) {
    assert_eq!(postcard::to_vec(&value).unwrap(), golden);
    let (read, rest) = postcard::take_from_bytes::<T>(golden).unwrap();
    assert!(rest.is_empty(), "{rest:?} was not read");
    assert_eq!(postcard::to_vec(&read).unwrap(), golden);
}

/// Golden bytes, from the definitions of openraft 0.10.0-alpha.37, which released nodes serialize.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::Applied;

    const LAST: &[u8] = &[5, 2, 0xac, 2];

    /// The voters change from node 1 to nodes 1 and 2. The addresses of both follow.
    const MEMBERS: &[u8] = &[
        2, 1, 1, 2, 1, 2, 2, 1, 1, b'a', 1, b'b', 2, b'e', b'u', 2, 1, b'a', 1, b'b', 2, b'e', b'u',
    ];

    fn last() -> LogId {
        LogId {
            leader_id: Vote::new(5, 2).leader_id,
            index: 300,
        }
    }

    fn members() -> openraft::Membership<u64, Peer> {
        let peer = Peer {
            client: "a".to_owned(),
            raft: "b".to_owned(),
            region: "eu".to_owned(),
        };
        let voters = vec![BTreeSet::from([1]), BTreeSet::from([1, 2])];
        let peers = BTreeMap::from([(1, peer.clone()), (2, peer)]);
        openraft::Membership::new(voters, peers).unwrap()
    }

    #[test]
    fn votes_and_log_entries_keep_their_bytes() {
        assert_bytes(Coded(Vote::new(5, 2)), &[5, 2, 0]);
        assert_bytes(Coded(Vote::new_committed(5, 2)), &[5, 2, 1]);
        assert_bytes(Coded(last()), LAST);
        for (payload, golden) in [
            (Payload::Blank, vec![0]),
            (Payload::Normal(Entry::default()), vec![1, 0, 0]),
            (Payload::Membership(members()), [&[2], MEMBERS].concat()),
        ] {
            assert_bytes(Coded(payload.clone()), &golden);
            let entry = LogEntry {
                log_id: last(),
                payload,
            };
            assert_bytes(Coded(entry), &[LAST, golden.as_slice()].concat());
        }
    }

    #[test]
    fn the_positions_of_snapshots_and_checkpoints_keep_their_bytes() {
        assert_bytes(Coded(SnapshotMeta::default()), &[0, 0, 0, 0, 0]);
        let changed = LogId { index: 7, ..last() };
        let applied = Applied {
            last_applied: Some(last()),
            membership: Membership::new(Some(changed), members()),
            used_node_ids: BTreeSet::from([1, 2]),
            ..Applied::default()
        };
        let position = [&[1], LAST, &[1, 5, 2, 7], MEMBERS].concat();
        assert_bytes(
            Coded(applied.snapshot_meta()),
            &[position.as_slice(), &[0]].concat(),
        );
        assert_eq!(
            applied.encode_meta().unwrap(),
            [position.as_slice(), &[2, 1, 2]].concat()
        );
    }

    #[test]
    fn a_voter_without_addresses_is_refused() {
        assert!(postcard::from_bytes::<Members>(&[1, 1, 1, 0]).is_err());
    }
}
