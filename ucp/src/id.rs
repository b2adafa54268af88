//! Ids of carts and checkouts. Nothing is stored for them, every edge can read them, and nobody can
//! guess them.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use storefront_types::Region;
use uuid::{Builder, Uuid};

use crate::call::Kind;

/// A guest, and a keyed hash, have this many bytes each.
const HALF: usize = 16;

/// A cart and its checkout have the same guest, so they are one session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionId {
    pub kind: Kind,
    /// The region that keeps the session.
    pub home: Region,
    pub guest: Uuid,
}

/// Writes and reads ids with a key that only the edges have.
#[derive(Clone)]
pub struct Ids([u8; 32]);

const fn prefix(kind: Kind) -> &'static str {
    match kind {
        Kind::Cart => "ct_",
        Kind::Checkout => "co_",
    }
}

impl Ids {
    pub fn new(secret: &[u8; 32]) -> Self {
        Self(blake3::derive_key("ucp 2026 ids of sessions", secret))
    }

    fn hash(&self, parts: &[&[u8]]) -> [u8; HALF] {
        let mut hasher = blake3::Hasher::new_keyed(&self.0);
        for part in parts {
            hasher.update(blake3::hash(part).as_bytes());
        }
        let mut hash = [0; HALF];
        hasher.finalize_xof().fill(&mut hash);
        hash
    }

    /// The guest of a request that creates a session. A repetition in the same region finds the
    /// same one. Somebody who only claims a platform's name finds another one.
    pub fn guest_of_key(
        &self,
        platform: &str,
        is_proved: bool,
        kind: Kind,
        home: &Region,
        key: &str,
    ) -> Uuid {
        let hash = self.hash(&[
            platform.as_bytes(),
            &[u8::from(is_proved)],
            prefix(kind).as_bytes(),
            home.as_str().as_bytes(),
            key.as_bytes(),
        ]);
        Builder::from_custom_bytes(hash).into_uuid()
    }

    pub fn write(&self, id: &SessionId) -> String {
        let prefix = prefix(id.kind);
        let home = id.home.as_str();
        let proof = self.hash(&[prefix.as_bytes(), home.as_bytes(), id.guest.as_bytes()]);
        let bytes = [*id.guest.as_bytes(), proof].concat();
        format!("{prefix}{home}_{}", URL_SAFE_NO_PAD.encode(bytes))
    }

    /// `None` if no edge has written this text.
    pub fn read(&self, text: &str) -> Option<SessionId> {
        let mut kinds = [Kind::Cart, Kind::Checkout].into_iter();
        let (kind, rest) = kinds.find_map(|kind| Some((kind, text.strip_prefix(prefix(kind))?)))?;
        let (home, bytes) = rest.split_once('_')?;
        let bytes = URL_SAFE_NO_PAD.decode(bytes).ok()?;
        let id = SessionId {
            kind,
            home: home.parse().ok()?,
            guest: Uuid::from_slice(bytes.get(..HALF)?).ok()?,
        };
        // Hashes are compared in constant time.
        let is_ours = blake3::hash(self.write(&id).as_bytes()) == blake3::hash(text.as_bytes());
        is_ours.then_some(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_can_change_a_part_of_an_id() {
        let ids = Ids::new(&[1; 32]);
        let home: Region = "eu".parse().unwrap();
        let id = SessionId {
            kind: Kind::Cart,
            guest: ids.guest_of_key("https://a.example", false, Kind::Cart, &home, "1"),
            home,
        };
        let text = ids.write(&id);
        assert_eq!(ids.read(&text), Some(id));
        assert_eq!(Ids::new(&[2; 32]).read(&text), None);
        for changed in [
            text.replacen("ct_", "co_", 1),
            text.replacen("eu_", "us_", 1),
            text[..text.len() - 4].to_owned(),
        ] {
            assert_eq!(ids.read(&changed), None, "{changed}");
        }
    }
}
