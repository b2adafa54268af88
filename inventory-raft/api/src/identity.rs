//! The file that says which node of which cluster a data directory belongs to.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

pub const IDENTITY_FILE: &str = "identity.json";

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub cluster_id: String,
    pub node_id: u64,
    pub format_version: u32,
    /// A random id. A node that lost its directory gets another one, so the other nodes notice the
    /// loss.
    pub directory: Uuid,
    /// Absent in older directories. A directory that has it also has a sync mark.
    pub checksum: Option<u32>,
}

impl Identity {
    pub fn expected_checksum(&self) -> u32 {
        let fields = format!("{} {} {}", self.cluster_id, self.node_id, self.directory);
        crc32fast::hash(fields.as_bytes())
    }

    pub fn is_damaged(&self) -> bool {
        self.checksum
            .is_some_and(|checksum| checksum != self.expected_checksum())
    }
}
