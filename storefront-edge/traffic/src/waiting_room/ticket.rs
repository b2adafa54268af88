//! Tickets: signed arrival times. All edges of a region accept them, because they derive the same
//! key from the key of guests' tokens.

use std::{fs, io, path::Path};

use uuid::Uuid;

/// An older ticket is worth nothing. Otherwise, shoppers could collect tickets for the next rush.
const VALID_MS: u64 = 3_600_000;

pub(super) struct TicketKey([u8; 32]);

impl TicketKey {
    pub(super) fn derive(guest_key: &Path) -> io::Result<Self> {
        Ok(Self(blake3::derive_key(
            "storefront-edge 2026 tickets of the waiting line",
            &fs::read(guest_key)?,
        )))
    }

    fn sign(&self, session: Uuid, arrived_ms: u64) -> blake3::Hash {
        blake3::keyed_hash(
            &self.0,
            &[&session.as_bytes()[..], &arrived_ms.to_le_bytes()].concat(),
        )
    }

    /// A ticket is valid only for its session, so shoppers cannot sell it.
    pub(super) fn issue(&self, session: Uuid, arrived_ms: u64) -> String {
        format!("{arrived_ms}-{}", self.sign(session, arrived_ms).to_hex())
    }

    /// The arrival time of a valid ticket.
    pub(super) fn check(&self, ticket: &str, session: Uuid, now_ms: u64) -> Option<u64> {
        let (arrived, signature) = ticket.split_once('-')?;
        let arrived_ms: u64 = arrived.parse().ok()?;
        // Comparing hashes takes constant time.
        let is_valid = blake3::Hash::from_hex(signature).ok()? == self.sign(session, arrived_ms);
        // The clock of another edge may be ahead.
        (is_valid && now_ms.saturating_sub(arrived_ms) < VALID_MS).then_some(arrived_ms.min(now_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticket_is_valid_for_its_session_and_an_hour() {
        let key = TicketKey([7; 32]);
        let session = Uuid::from_u128(1);
        let now = 1_000_000_000;
        let ticket = key.issue(session, now);
        assert_eq!(key.check(&ticket, session, now + 5), Some(now));
        assert_eq!(key.check(&ticket, session, now - 5), Some(now - 5));
        assert_eq!(key.check(&ticket, session, now + VALID_MS), None);
        assert_eq!(key.check(&ticket, Uuid::from_u128(2), now), None);
        assert_eq!(TicketKey([8; 32]).check(&ticket, session, now), None);
        for forged in [
            "",
            "-",
            "1",
            &ticket.replacen("1000000000", "0999999999", 1),
            &ticket[..ticket.len() - 1],
        ] {
            assert_eq!(key.check(forged, session, now), None, "{forged}");
        }
    }
}
