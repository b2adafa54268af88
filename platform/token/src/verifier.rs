//! Verifies tokens offline, against the list of public keys.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, Instant},
};

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use quick_cache::sync::Cache;
use ring::signature::{ED25519, UnparsedPublicKey};
use serde::Deserialize;
use time::OffsetDateTime;

use crate::{
    Audience, Claims, KeyError, Kind,
    keys::{self, PublicKey},
};

/// Size limit of a token. A guest's token has about 370 bytes.
const MAX_BYTES: usize = 2_048;

/// Verified tokens that are remembered. One takes about 200 bytes, so all of them take 10 MB.
const MAX_CACHED_TOKENS: usize = 50_000;

/// A verification takes about 60 us, so a busy shopper's token is verified only once a minute.
const REMEMBER_FOR: Duration = Duration::from_secs(60);

/// After a token with an unknown key, the list of keys is read again, but not more often than this.
const RELOAD_INTERVAL: Duration = Duration::from_secs(10);

/// Why a token is refused. The visitor continues as a new guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    #[error("this is not a session token of this shop")]
    Invalid,
    #[error("the session has expired")]
    Expired,
}

struct Keys {
    list: Vec<PublicKey>,
    read_at: Instant,
}

/// Claims by the BLAKE3 hash of their token, with the time of the verification.
type Verified = Cache<[u8; 32], (Arc<Claims>, Instant)>;

/// Cheap to clone.
#[derive(Clone)]
pub struct Verifier {
    path: Arc<PathBuf>,
    keys: Arc<RwLock<Keys>>,
    verified: Arc<Verified>,
}

#[derive(Deserialize)]
struct Header {
    kid: String,
}

fn decode<T: for<'a> Deserialize<'a>>(part: &str) -> Result<T, TokenError> {
    let json = BASE64.decode(part).map_err(|_| TokenError::Invalid)?;
    serde_json::from_slice(&json).map_err(|_| TokenError::Invalid)
}

impl Verifier {
    /// Reads the list of public keys.
    pub fn open(path: &Path) -> Result<Self, KeyError> {
        let keys = Keys {
            list: keys::read(path)?,
            read_at: Instant::now(),
        };
        let verified = Arc::new(Cache::new(MAX_CACHED_TOKENS));
        Ok(Self {
            path: Arc::new(path.to_owned()),
            keys: Arc::new(RwLock::new(keys)),
            verified,
        })
    }

    /// The claims of a valid token for the shop.
    pub fn verify(&self, token: &str, now: OffsetDateTime) -> Result<Arc<Claims>, TokenError> {
        Self::current(self.verify_signature(token, now)?, now)
    }

    /// The claims of a valid token for the admin APIs.
    pub fn verify_staff(
        &self,
        token: &str,
        now: OffsetDateTime,
    ) -> Result<Arc<Claims>, TokenError> {
        Self::current(self.verify_for(Audience::Admin, token, now)?, now)
    }

    fn current(claims: Arc<Claims>, now: OffsetDateTime) -> Result<Arc<Claims>, TokenError> {
        if claims.exp <= now.unix_timestamp() {
            Err(TokenError::Expired)
        } else {
            Ok(claims)
        }
    }

    /// The claims of a token that may have expired. `accounts` exchanges such a token if its
    /// session still exists.
    pub fn verify_signature(
        &self,
        token: &str,
        now: OffsetDateTime,
    ) -> Result<Arc<Claims>, TokenError> {
        self.verify_for(Audience::Shop, token, now)
    }

    fn verify_for(
        &self,
        audience: Audience,
        token: &str,
        now: OffsetDateTime,
    ) -> Result<Arc<Claims>, TokenError> {
        if token.len() > MAX_BYTES {
            return Err(TokenError::Invalid);
        }
        let hash = *blake3::hash(token.as_bytes()).as_bytes();
        let known = self
            .verified
            .get(&hash)
            .filter(|(_, since)| since.elapsed() < REMEMBER_FOR);
        let claims = match known {
            Some((claims, _)) => claims,
            None => {
                let claims = Arc::new(self.check_signature(token, now)?);
                self.verified.insert(hash, (claims.clone(), Instant::now()));
                claims
            }
        };
        if claims.aud == audience {
            Ok(claims)
        } else {
            Err(TokenError::Invalid)
        }
    }

    fn check_signature(&self, token: &str, now: OffsetDateTime) -> Result<Claims, TokenError> {
        let (signed, signature) = token.rsplit_once('.').ok_or(TokenError::Invalid)?;
        let (header, claims) = signed.split_once('.').ok_or(TokenError::Invalid)?;
        let signature = BASE64.decode(signature).map_err(|_| TokenError::Invalid)?;
        let key = self
            .key(&decode::<Header>(header)?.kid)
            .ok_or(TokenError::Invalid)?;
        let public = BASE64.decode(&key.key).map_err(|_| TokenError::Invalid)?;
        UnparsedPublicKey::new(&ED25519, public)
            .verify(signed.as_bytes(), &signature)
            .map_err(|_| TokenError::Invalid)?;
        let claims: Claims = decode(claims)?;
        let signed_as = claims.kind.signed_as();
        let for_staff = matches!(signed_as, Kind::Staff | Kind::Key);
        let for_seller = matches!(claims.kind, Kind::Seller | Kind::SellerKey);
        let is_allowed = key.kinds.contains(&signed_as)
            && claims.seller.is_some() == for_seller
            && (claims.aud == Audience::Admin) == for_staff
            && now < key.expires_at;
        if is_allowed {
            Ok(claims)
        } else {
            Err(TokenError::Invalid)
        }
    }

    fn key(&self, id: &str) -> Option<PublicKey> {
        let find = |keys: &Keys| keys.list.iter().find(|key| key.id == id).cloned();
        {
            let keys = self.keys.read().unwrap_or_else(PoisonError::into_inner);
            let found = find(&keys);
            if found.is_some() || keys.read_at.elapsed() < RELOAD_INTERVAL {
                return found;
            }
        }
        let mut keys = self.keys.write().unwrap_or_else(PoisonError::into_inner);
        if keys.read_at.elapsed() >= RELOAD_INTERVAL {
            keys.read_at = Instant::now();
            match keys::read(&self.path) {
                Ok(list) => keys.list = list,
                Err(error) => {
                    tracing::warn!(%error, "the list of token keys cannot be read; the old list stays in use")
                }
            }
        }
        find(&keys)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{SigningKeys, add_key, testing::TestKeys};

    const DAY: time::Duration = time::Duration::DAY;

    fn keys() -> (tempfile::TempDir, SigningKeys, Verifier) {
        let folder = tempfile::tempdir().unwrap();
        let keys = TestKeys::new();
        keys.write(folder.path());
        let verifier = Verifier::open(&folder.path().join("token-keys")).unwrap();
        (folder, keys.guest, verifier)
    }

    #[test]
    fn a_guests_token_is_valid_for_30_days_and_renewed_daily() {
        let (_folder, key, verifier) = keys();
        let now = OffsetDateTime::now_utc();
        let claims = Claims::new_guest(&"eu".parse().unwrap(), now).unwrap();
        let token = key.sign(&claims);
        assert_eq!(*verifier.verify(&token, now).unwrap(), claims);
        assert_eq!(*verifier.verify(&token, now + 29 * DAY).unwrap(), claims);
        assert_eq!(
            verifier.verify(&token, now + 30 * DAY),
            Err(TokenError::Expired)
        );
        assert_eq!(claims.renewed(now + DAY / 2), None);
        let renewed = claims.renewed(now + DAY).unwrap();
        assert_eq!(renewed.sub, claims.sub);
        assert_eq!(renewed.sid, claims.sid);
        assert!(verifier.verify(&key.sign(&renewed), now + 30 * DAY).is_ok());
    }

    #[test]
    fn a_new_key_signs_after_an_hour_and_the_old_one_stays_valid() {
        let (folder, key, _) = keys();
        let now = OffsetDateTime::now_utc();
        let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
        let files = add_key(
            Kind::Guest,
            Some(&read("guest-keys")),
            Some(&read("token-keys")),
        )
        .unwrap();
        std::fs::write(folder.path().join("guest-keys"), files.private).unwrap();
        std::fs::write(folder.path().join("token-keys"), files.public).unwrap();
        let rotated = SigningKeys::open(&folder.path().join("guest-keys")).unwrap();
        let verifier = Verifier::open(&folder.path().join("token-keys")).unwrap();
        let claims = Claims::new_guest(&"eu".parse().unwrap(), now).unwrap();
        assert_eq!(rotated.sign(&claims), key.sign(&claims));
        assert!(verifier.verify(&key.sign(&claims), now).is_ok());
    }

    #[test]
    fn staff_tokens_open_only_the_admin_apis() {
        let (folder, _, _) = keys();
        let files = add_key(Kind::Staff, None, None).unwrap();
        std::fs::write(folder.path().join("staff"), files.private).unwrap();
        std::fs::write(folder.path().join("token-keys"), files.public).unwrap();
        let key = SigningKeys::open(&folder.path().join("staff")).unwrap();
        let verifier = Verifier::open(&folder.path().join("token-keys")).unwrap();
        let now = OffsetDateTime::now_utc();
        let home = "eu".parse().unwrap();
        let permissions = [crate::Permission::Ship].into();
        let staff = Claims::of_staff(Kind::Key, uuid::Uuid::from_u128(7), permissions, &home, now);
        let token = key.sign(&staff);
        assert_eq!(*verifier.verify_staff(&token, now).unwrap(), staff);
        assert_eq!(verifier.verify(&token, now), Err(TokenError::Invalid));
        assert_eq!(
            verifier.verify_staff(&token, now + time::Duration::minutes(10)),
            Err(TokenError::Expired)
        );
        let guest = key.sign(&Claims::new_guest(&home, now).unwrap());
        assert_eq!(verifier.verify_staff(&guest, now), Err(TokenError::Invalid));
    }

    #[test]
    fn a_token_has_two_lists_of_permissions_and_names_its_seller() {
        let keys = TestKeys::new();
        let content = |token: &str| -> serde_json::Value {
            decode(token.split('.').nth(1).unwrap()).unwrap()
        };
        let owner = keys.staff_token(&[crate::Permission::Purge, crate::Permission::Sellers]);
        assert_eq!(content(&owner)["permissions"], serde_json::json!(["purge"]));
        let seller = keys.seller_token("oilmill");
        assert_eq!(content(&seller)["kind"], "seller");

        let folder = tempfile::tempdir().unwrap();
        keys.write(folder.path());
        let verifier = Verifier::open(&folder.path().join("token-keys")).unwrap();
        let now = OffsetDateTime::now_utc();
        let owner = verifier.verify_staff(&owner, now).unwrap();
        assert_eq!(owner.permissions.len(), 2);
        let seller = verifier.verify_staff(&seller, now).unwrap();
        assert_eq!(seller.scope().as_argument(), Some("oilmill"));
        let nameless = keys.staff.sign(&Claims {
            seller: None,
            ..(*seller).clone()
        });
        assert_eq!(
            verifier.verify_staff(&nameless, now),
            Err(TokenError::Invalid)
        );
    }

    #[test]
    fn forged_tokens_and_other_kinds_are_refused() {
        let (_folder, key, verifier) = keys();
        let (_other_folder, other_key, _) = keys();
        let now = OffsetDateTime::now_utc();
        let guest = Claims::new_guest(&"eu".parse().unwrap(), now).unwrap();
        let token = key.sign(&guest);
        let (signed, signature) = token.rsplit_once('.').unwrap();
        let (header, _) = signed.split_once('.').unwrap();
        let other = Claims::new_guest(&"eu".parse().unwrap(), now).unwrap();
        let other_claims = BASE64.encode(serde_json::to_vec(&other).unwrap());
        let unsigned = BASE64.encode(r#"{"alg":"none"}"#);
        let forged = [
            String::new(),
            "a.b.c".to_owned(),
            format!("{header}.{other_claims}.{signature}"),
            format!("{unsigned}.{other_claims}."),
            other_key.sign(&guest),
            "x".repeat(3_000),
            // A guests' key opens no account.
            key.sign(&Claims {
                kind: Kind::Shopper,
                ..guest.clone()
            }),
            key.sign(&Claims {
                aud: Audience::Admin,
                ..guest
            }),
        ];
        for token in forged {
            assert_eq!(
                verifier.verify(&token, now),
                Err(TokenError::Invalid),
                "{token}"
            );
        }
    }
}
