//! The lines of a refusal, as the bytes of their encoding.
//!
//! A line then takes about 20 bytes of memory instead of 110. The ledger stores millions of
//! refusals, and reads one only if a client repeats its command.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{codec, outcome::OutcomeLine};

/// Files have the lines as a list, like those of any other outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PackedLines(Box<[u8]>);

impl PackedLines {
    pub(crate) fn unpack(&self) -> Vec<OutcomeLine> {
        // Only the empty list, which has no bytes, fails.
        codec::decode(&self.0).unwrap_or_default()
    }
}

impl FromIterator<OutcomeLine> for PackedLines {
    fn from_iter<I: IntoIterator<Item = OutcomeLine>>(lines: I) -> Self {
        let lines: Vec<OutcomeLine> = lines.into_iter().collect();
        if lines.is_empty() {
            return Self::default();
        }
        // A copy has exactly the size that it needs.
        Self(codec::encode(&lines).as_slice().into())
    }
}

impl Serialize for PackedLines {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.unpack().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for PackedLines {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<OutcomeLine>::deserialize(deserializer).map(Self::from_iter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::few::Few;

    #[test]
    fn five_lines_take_a_hundred_bytes_and_keep_their_format() {
        let line = |nth| OutcomeLine {
            sku: format!("LAMP-BLUE-{nth}").parse().unwrap(),
            version: 1_000,
            allocations: Few::new(),
            shortage: Some(Box::new((2, 1))),
        };
        let lines: Box<[OutcomeLine]> = (0..5).map(line).collect();
        let stored = codec::encode(&lines);
        let packed: PackedLines = codec::decode(&stored).unwrap();
        assert!(packed.0.len() <= 100, "{}", packed.0.len());
        assert_eq!(packed.unpack(), lines.to_vec());
        assert_eq!(codec::encode(&packed), stored);
    }
}
