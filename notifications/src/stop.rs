//! Addresses that get no messages, and the signed links with which their owners stop them.

use std::sync::{Arc, OnceLock};

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use notifications_api::paths;
use serde::Deserialize;
use sha2::Sha256;
use storefront_service::database::Pool;
use storefront_types::enum_names;
use url::Url;
use utoipa::ToSchema;

use crate::recipient::Target;

/// 128 bits. Nobody can guess them, and the link stays short.
const TAG_BYTES: usize = 16;

/// The purpose of the links that confirm an address for the newsletter.
const CONFIRM: &str = "confirm-newsletter";

/// Some mail servers reply with a page of advice. Its beginning names the reason.
const MAX_REPLY_CHARS: i32 = 500;

/// Messages that the owner of an address can stop. Codes are not among them, because the owner needs
/// them to sign in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Topic {
    #[default]
    Orders,
    Products,
    Newsletter,
}

impl Topic {
    /// The value of `blocked_address.reason` after the owner stopped these messages. `None` for the
    /// newsletter, which has a list of those who want it.
    pub(crate) const fn block(self) -> Option<&'static str> {
        match self {
            Self::Orders => Some("stopped"),
            Self::Products => Some("no-alerts"),
            Self::Newsletter => None,
        }
    }
}

enum_names!(
    Topic,
    Orders = "orders",
    Products = "products",
    Newsletter = "newsletter"
);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct StopList {
    sql: Pool,
    public_url: Url,
    /// PostgreSQL has the key, so that all instances accept the same links. Empty until the first
    /// connection.
    key: Arc<OnceLock<Vec<u8>>>,
}

impl StopList {
    pub(crate) fn new(sql: Pool, public_url: &str) -> Result<Self, url::ParseError> {
        let public_url = Url::parse(public_url)?.join(paths::STOP)?;
        Ok(Self {
            sql,
            public_url,
            key: Arc::default(),
        })
    }

    /// Call this once the schema is there.
    pub(crate) async fn load(&self) -> Result<(), sqlx::Error> {
        let key = sqlx::query_scalar("select key from link_key")
            .fetch_one(&self.sql)
            .await?;
        self.key.get_or_init(|| key);
        Ok(())
    }

    /// `purpose`: the name of a topic, or [`CONFIRM`].
    fn mac(&self, address: &str, purpose: &str) -> Option<Hmac<Sha256>> {
        let mac = Hmac::<Sha256>::new_from_slice(self.key.get()?).ok()?;
        Some(
            mac.chain_update(purpose.as_bytes())
                .chain_update(b" ")
                .chain_update(address.as_bytes()),
        )
    }

    fn token(&self, address: &str, purpose: &str) -> Option<String> {
        let tag = self.mac(address, purpose)?.finalize().into_bytes();
        Some(URL_SAFE_NO_PAD.encode(&tag[..TAG_BYTES]))
    }

    /// Compares in constant time.
    fn has_token(&self, address: &str, purpose: &str, token: &str) -> bool {
        let tag = URL_SAFE_NO_PAD
            .decode(token)
            .ok()
            .filter(|tag| tag.len() == TAG_BYTES);
        tag.zip(self.mac(address, purpose))
            .is_some_and(|(tag, mac)| mac.verify_truncated_left(&tag).is_ok())
    }

    /// The link with which the owner of an address says that they want the newsletter.
    pub(crate) fn confirmation_link(&self, to: &Target, language: &str) -> Option<String> {
        let token = self.token(to.as_str(), CONFIRM)?;
        let mut url = self.public_url.join(paths::CONFIRM_NEWSLETTER).ok()?;
        let pairs = [
            ("address", to.as_str()),
            ("token", &token),
            ("language", language),
        ];
        url.query_pairs_mut().extend_pairs(pairs);
        Some(url.into())
    }

    /// Returns whether a token is that of [`Self::confirmation_link`].
    pub(crate) fn confirms(&self, address: &str, token: &str) -> bool {
        self.has_token(address, CONFIRM, token)
    }

    pub(crate) fn link(&self, to: &Target, about: Topic, language: &str) -> Option<String> {
        let token = self.token(to.as_str(), about.as_str())?;
        let mut url = self.public_url.clone();
        let pairs = [
            ("address", to.as_str()),
            ("token", &token),
            ("language", language),
            ("about", about.as_str()),
        ];
        url.query_pairs_mut().extend_pairs(pairs);
        Some(url.into())
    }

    /// Returns whether a token is that of [`Self::link`].
    pub(crate) fn is_valid(&self, address: &str, about: Topic, token: &str) -> bool {
        self.has_token(address, about.as_str(), token)
    }

    /// Keeps messages about a topic from an address whose owner does not want them.
    pub(crate) async fn stop(&self, address: &str, about: Topic) -> Result<(), sqlx::Error> {
        let Some(reason) = about.block() else {
            return self.end_newsletter(address).await;
        };
        let insert = sqlx::query(
            "insert into blocked_address (address, reason) values ($1, $2) on conflict do nothing",
        );
        insert
            .bind(address)
            .bind(reason)
            .execute(&self.sql)
            .await
            .map(drop)
    }

    /// Somebody who ended the newsletter and was asked again did not ask for it, like somebody who
    /// never confirmed it.
    async fn end_newsletter(&self, address: &str) -> Result<(), sqlx::Error> {
        let end = sqlx::query(
            "with ended as (
                 update newsletter set confirmed_at = case when asked_at > ended_at then null else confirmed_at end, ended_at = now()
                 where address = $1)
             select note_opt_out($1, now())",
        );
        end.bind(address).execute(&self.sql).await.map(drop)
    }

    /// Keeps messages from an address that does not exist. `reply` is the provider's proof.
    pub(crate) async fn block_missing(&self, to: &Target, reply: &str) -> Result<(), sqlx::Error> {
        let insert = sqlx::query(
            "insert into blocked_address (address, reason, reply) values ($1, 'bounced', left($2, $3))
             on conflict (address, reason) do update set reply = excluded.reply, at = now()",
        );
        insert
            .bind(to.as_str())
            .bind(reply)
            .bind(MAX_REPLY_CHARS)
            .execute(&self.sql)
            .await
            .map(drop)
    }

    /// Lets an address get messages again, because a provider has just accepted one.
    pub(crate) async fn release(&self, to: &Target) -> Result<(), sqlx::Error> {
        sqlx::query("delete from blocked_address where address = $1 and reason = 'bounced'")
            .bind(to.as_str())
            .execute(&self.sql)
            .await
            .map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database;

    #[tokio::test]
    async fn a_link_stops_one_address() {
        let list = StopList::new(
            database::pool("postgres://localhost/none").unwrap(),
            "https://shop.example",
        )
        .unwrap();
        let to = Target::stored("ada+1@example.org").unwrap();
        assert_eq!(
            list.link(&to, Topic::Orders, "en"),
            None,
            "there is no key yet"
        );
        list.key.set(b"key".to_vec()).unwrap();
        let link = list.link(&to, Topic::Orders, "en").unwrap();
        assert!(
            link.starts_with(
                "https://shop.example/notifications/stop?address=ada%2B1%40example.org&token="
            ),
            "{link}"
        );
        let token = link
            .split_once("&token=")
            .unwrap()
            .1
            .split('&')
            .next()
            .unwrap();
        let checks = [
            ("ada+1@example.org", token),
            ("eve@example.org", token),
            ("ada+1@example.org", &token[1..]),
        ];
        assert_eq!(
            checks.map(|(address, token)| list.is_valid(address, Topic::Orders, token)),
            [true, false, false]
        );
        assert!(
            !list.is_valid("ada+1@example.org", Topic::Products, token),
            "the link is for messages about orders"
        );
        let link = list.link(&to, Topic::Newsletter, "en").unwrap();
        let token = link.split("&token=").nth(1).unwrap();
        let token = token.split('&').next().unwrap();
        assert!(
            !list.confirms("ada+1@example.org", token),
            "the merchant has this link, and cannot confirm the address with it"
        );
    }
}
