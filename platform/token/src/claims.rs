//! The content of a token.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use storefront_types::{Region, SellerId, ShopperId};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::{Permission, Scope, permission_lists};

/// Lifetime of a guest's token. The edge renews a token that is older than a day, so an active
/// guest is never signed out.
const GUEST_LIFETIME: Duration = Duration::days(30);

/// Age at which the edge renews a guest's token.
const RENEW_GUEST_AFTER: Duration = Duration::days(1);

/// Lifetime of a signed-in shopper's token. Shoppers can buy for this time while `accounts` is
/// down.
const SHOPPER_LIFETIME: Duration = Duration::days(1);

/// A removed colleague has access for at most this time.
const STAFF_LIFETIME: Duration = Duration::minutes(10);

/// Age at which the edge asks `accounts` for a new token of the same session.
const RENEW_SHOPPER_AFTER: Duration = Duration::hours(1);

/// How long a shopper's token names the guest who signed in: as long as a checkout can be retried.
const RECENT_GUEST_LIFETIME: Duration = Duration::hours(48);

/// The kind of person who owns a token. Each key signs only some kinds, so a stolen edge key opens
/// no account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Guest,
    Shopper,
    Staff,
    /// An API key of the merchant.
    Key,
    /// A seller's colleague, or one of the shop who acts for a seller. Services that know no
    /// sellers refuse this kind, instead of giving it the rights of the shop's staff.
    Seller,
    /// An API key of a seller.
    SellerKey,
}

impl Kind {
    /// The kind for which the signing key must be listed. Lists of keys never name the kinds of
    /// sellers, so every version can read them.
    pub(crate) fn signed_as(self) -> Self {
        match self {
            Self::Seller => Self::Staff,
            Self::SellerKey => Self::Key,
            Self::Guest | Self::Shopper | Self::Staff | Self::Key => self,
        }
    }
}

/// The part of the product that accepts the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Audience {
    Shop,
    Admin,
}

/// The guest who signed in. Read it with [`Claims::recent_guest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestClaim {
    sub: ShopperId,
    /// In seconds since the Unix epoch. Renewals do not move it.
    exp: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// The shopper. A guest's id never becomes the id of an account.
    pub sub: ShopperId,
    /// The session: 128 random bits.
    pub sid: Uuid,
    pub kind: Kind,
    pub aud: Audience,
    /// The region that keeps the shopper's cart. Only a hint for routing.
    pub home: Region,
    /// Time of issue, in seconds since the Unix epoch.
    pub iat: i64,
    /// End of validity, in seconds since the Unix epoch.
    pub exp: i64,
    /// Only staff and API keys have permissions.
    #[serde(flatten, with = "permission_lists")]
    pub permissions: BTreeSet<Permission>,
    /// Only the kinds `Seller` and `SellerKey` name one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<SellerId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest: Option<GuestClaim>,
}

/// A new session id. Fails only if the operating system has no randomness.
pub fn new_session_id() -> Result<Uuid, getrandom::Error> {
    let mut sid = [0; 16];
    getrandom::fill(&mut sid)?;
    Ok(Uuid::from_bytes(sid))
}

impl Claims {
    /// A new guest. Fails only if the operating system has no randomness.
    pub fn new_guest(home: &Region, now: OffsetDateTime) -> Result<Self, getrandom::Error> {
        let sub = ShopperId::new(Uuid::now_v7());
        let sid = new_session_id()?;
        let iat = now.unix_timestamp();
        let exp = (now + GUEST_LIFETIME).unix_timestamp();
        let permissions = BTreeSet::new();
        Ok(Self {
            sub,
            sid,
            kind: Kind::Guest,
            aud: Audience::Shop,
            home: home.clone(),
            iat,
            exp,
            permissions,
            seller: None,
            guest: None,
        })
    }

    /// A token for a session of an account.
    pub fn of_shopper(account: ShopperId, sid: Uuid, home: &Region, now: OffsetDateTime) -> Self {
        let iat = now.unix_timestamp();
        let exp = (now + SHOPPER_LIFETIME).unix_timestamp();
        let permissions = BTreeSet::new();
        Self {
            sub: account,
            sid,
            kind: Kind::Shopper,
            aud: Audience::Shop,
            home: home.clone(),
            iat,
            exp,
            permissions,
            seller: None,
            guest: None,
        }
    }

    /// Names the guest who signs in at `now`, so that `orders` finds the guest's idempotency keys.
    #[must_use]
    pub fn with_guest(mut self, guest: ShopperId, now: OffsetDateTime) -> Self {
        let exp = (now + RECENT_GUEST_LIFETIME).unix_timestamp();
        self.guest = Some(GuestClaim { sub: guest, exp });
        self
    }

    /// The guest who signed in, for 48 hours after the sign-in.
    pub fn recent_guest(&self, now: OffsetDateTime) -> Option<ShopperId> {
        let guest = self.guest?;
        (now.unix_timestamp() < guest.exp).then_some(guest.sub)
    }

    /// A token for the admin APIs. `kind` is `Staff` or `Key`, and `id` is the person or the API
    /// key.
    pub fn of_staff(
        kind: Kind,
        id: Uuid,
        permissions: BTreeSet<Permission>,
        home: &Region,
        now: OffsetDateTime,
    ) -> Self {
        let iat = now.unix_timestamp();
        let exp = (now + STAFF_LIFETIME).unix_timestamp();
        Self {
            sub: ShopperId::new(id),
            sid: id,
            kind,
            aud: Audience::Admin,
            home: home.clone(),
            iat,
            exp,
            permissions,
            seller: None,
            guest: None,
        }
    }

    /// Limits a token of the admin APIs to the objects of one seller.
    #[must_use]
    pub fn for_seller(mut self, seller: SellerId) -> Self {
        self.kind = match self.kind.signed_as() {
            Kind::Key => Kind::SellerKey,
            _ => Kind::Seller,
        };
        self.permissions
            .retain(|permission| Permission::OF_SELLERS.contains(permission));
        self.seller = Some(seller);
        self
    }

    pub fn scope(&self) -> Scope {
        self.seller.clone().into()
    }

    /// Returns whether the edge should ask `accounts` for a new token.
    pub fn needs_exchange(&self, now: OffsetDateTime) -> bool {
        self.kind == Kind::Shopper
            && now.unix_timestamp() - self.iat >= RENEW_SHOPPER_AFTER.whole_seconds()
    }

    /// The same session with a new lifetime, if the token is a guest's and old enough.
    pub fn renewed(&self, now: OffsetDateTime) -> Option<Self> {
        let is_due = self.kind == Kind::Guest
            && now.unix_timestamp() - self.iat >= RENEW_GUEST_AFTER.whole_seconds();
        let iat = now.unix_timestamp();
        let exp = (now + GUEST_LIFETIME).unix_timestamp();
        is_due.then(|| Self {
            iat,
            exp,
            ..self.clone()
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_guest_is_one_more_claim_and_ends_after_48_hours() {
        let now = OffsetDateTime::UNIX_EPOCH;
        let account = ShopperId::new(Uuid::from_u128(1));
        let guest = ShopperId::new(Uuid::from_u128(2));
        let claims = Claims::of_shopper(account, Uuid::nil(), &"eu".parse().unwrap(), now);
        let mut content = json!({
            "sub": account, "sid": Uuid::nil(), "kind": "shopper", "aud": "shop", "home": "eu",
            "iat": 0, "exp": 86_400,
        });
        assert_eq!(json!(claims), content);
        assert_eq!(claims.recent_guest(now), None);

        content["guest"] = json!({"sub": guest, "exp": 172_800});
        assert_eq!(json!(claims.with_guest(guest, now)), content);
        let claims: Claims = serde_json::from_value(content).unwrap();
        let end = now + Duration::hours(48);
        assert_eq!(claims.recent_guest(end - Duration::SECOND), Some(guest));
        assert_eq!(claims.recent_guest(end), None);
    }
}
