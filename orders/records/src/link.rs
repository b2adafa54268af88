//! Signed links to orders, for guests without a session.
//!
//! Whoever has the link sees the status and the parcels. The rest of the order also needs the
//! postcode of the delivery address, so a forwarded or leaked link does not reveal the address.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use orders_db::{Connections, DatabaseError, Keys, within};
use orders_payments::ShopMark;
use sha2::Sha256;
use storefront_types::{OrderId, Sku};

/// 128 bits. Nobody can guess them, and the link stays short.
const TAG_BYTES: usize = 16;

/// A client's guesses of an order's postcode in an hour. A German city has up to 200 postcodes, so a thief of
/// a link needs a day for one.
const MAX_ATTEMPTS: i32 = 10;

/// Cheap to clone.
#[derive(Clone)]
pub struct OrderLinks {
    sql: Connections,
    shop_url: Arc<str>,
    /// Marks what belongs to this shop at another company, such as a payment. Empty until the first
    /// connection.
    mark: Arc<OnceLock<String>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Postcode {
    Right,
    Wrong,
    /// Further guesses count after `wait`.
    TooManyAttempts {
        wait: Duration,
    },
}

/// Tells the successive contacts of an order with digital goods apart. The default is that of the
/// checkout, whose tokens name no version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ContactVersion(pub(crate) Option<i32>);

fn whole_order(order: OrderId) -> String {
    format!("order {order}")
}

fn for_contact(version: i32, statement: &str) -> String {
    format!("contact {version}\n{statement}")
}

fn is_tag(token: &str, mac: Option<Hmac<Sha256>>) -> bool {
    let tag = URL_SAFE_NO_PAD
        .decode(token)
        .ok()
        .filter(|tag| tag.len() == TAG_BYTES);
    tag.zip(mac)
        .is_some_and(|(tag, mac)| mac.verify_truncated_left(&tag).is_ok())
}

impl OrderLinks {
    pub fn new(sql: Connections, shop_url: &str) -> Self {
        Self {
            sql,
            shop_url: shop_url.trim_end_matches('/').into(),
            mark: Arc::default(),
        }
    }

    /// Reads the keys. Call this once the schema is there, and then regularly.
    pub async fn load(&self) -> Result<(), DatabaseError> {
        let keys = within(self.sql.read_keys()).await?;
        if self.mark.get().is_none()
            && let Some(mark) = within(self.shop_mark(&keys)).await?
        {
            self.mark.get_or_init(|| mark);
        }
        Ok(())
    }

    fn signer(&self) -> Option<Hmac<Sha256>> {
        Hmac::new_from_slice(self.keys()?.current().ok()?).ok()
    }

    fn mac(&self, order: OrderId) -> Option<Hmac<Sha256>> {
        let mac = self.signer()?.chain_update(b"order link");
        Some(mac.chain_update(order.as_bytes()))
    }

    pub fn mark_source(&self) -> ShopMark {
        let mark = self.mark.clone();
        Arc::new(move || mark.get().cloned())
    }

    /// A copy of the database behind another address is another shop.
    async fn shop_mark(&self, keys: &Keys) -> sqlx::Result<Option<String>> {
        let address = url::Url::parse(&self.shop_url).ok();
        let host = address.as_ref().and_then(url::Url::host_str);
        let host = host.unwrap_or_default();
        let stored = sqlx::query_scalar("select mark from shop_mark where host = $1").bind(host);
        let stored = stored.fetch_optional(&self.sql).await?;
        let first = keys.oldest().filter(|_| stored.is_none());
        let Some(mac) = first.and_then(|key| Hmac::<Sha256>::new_from_slice(key).ok()) else {
            return Ok(stored);
        };
        let mac = mac.chain_update(b"shop").chain_update(host);
        let mark = hex::encode(&mac.finalize().into_bytes()[..TAG_BYTES]);
        let store = sqlx::query("insert into shop_mark values ($1, $2) on conflict do nothing");
        store.bind(host).bind(&mark).execute(&self.sql).await?;
        Ok(Some(mark))
    }

    /// The page of an order. `None` while PostgreSQL has not answered since the start of this
    /// process.
    pub fn link(&self, order: OrderId) -> Option<String> {
        self.link_for(ContactVersion::default(), order)
    }

    /// Like [`Self::link`], for this contact of the order.
    pub fn link_for(&self, contact: ContactVersion, order: OrderId) -> Option<String> {
        let token = match contact.0 {
            None => URL_SAFE_NO_PAD.encode(&self.mac(order)?.finalize().into_bytes()[..TAG_BYTES]),
            Some(_) => self.sign_for(contact, &whole_order(order))?,
        };
        Some(format!(
            "{}/orders/{order}/track?token={token}",
            self.shop_url
        ))
    }

    /// The contact that got the link with this token. `None`: the shop has not signed it.
    pub fn recipient_of_link(&self, order: OrderId, token: &str) -> Option<ContactVersion> {
        let first = self.is_valid(order, token).then(ContactVersion::default);
        first.or_else(|| self.recipient(&whole_order(order), token))
    }

    /// Like [`Self::sign`]. The token also names the contact that gets it.
    pub fn sign_for(&self, contact: ContactVersion, statement: &str) -> Option<String> {
        let Some(version) = contact.0 else {
            return self.sign(statement);
        };
        let tag = self.sign(&for_contact(version, statement))?;
        Some(format!("{version}-{tag}"))
    }

    /// The contact in a token of [`Self::sign_for`]. `None`: the shop has not signed it.
    pub fn recipient(&self, statement: &str, token: &str) -> Option<ContactVersion> {
        if self.has_signed(statement, token) {
            return Some(ContactVersion::default());
        }
        let (version, tag) = token.split_once('-')?;
        let version = version.parse().ok()?;
        self.has_signed(&for_contact(version, statement), tag)
            .then_some(ContactVersion(Some(version)))
    }

    /// `None` while PostgreSQL has not answered since the start of this process.
    pub fn keys(&self) -> Option<Arc<Keys>> {
        self.sql.known_keys()
    }

    pub fn shop_url(&self) -> &str {
        &self.shop_url
    }

    fn mac_of(&self, statement: &str) -> Option<Hmac<Sha256>> {
        let mac = self.signer()?.chain_update(b"signed\n");
        Some(mac.chain_update(statement))
    }

    /// Proves that the shop made this statement, in another link than that of an order.
    pub fn sign(&self, statement: &str) -> Option<String> {
        let tag = self.mac_of(statement)?.finalize().into_bytes();
        Some(URL_SAFE_NO_PAD.encode(&tag[..TAG_BYTES]))
    }

    /// Compares in constant time.
    pub fn has_signed(&self, statement: &str, token: &str) -> bool {
        is_tag(token, self.mac_of(statement))
    }

    /// The page of a product.
    pub fn product(&self, handle: &str, sku: &Sku) -> String {
        let query: String = form_urlencoded::Serializer::new(String::new())
            .append_pair("variant", sku.as_str())
            .finish();
        format!(
            "{}/products/{}?{query}",
            self.shop_url,
            form_urlencoded::byte_serialize(handle.as_bytes()).collect::<String>()
        )
    }

    /// Compares in constant time.
    pub fn is_valid(&self, order: OrderId, token: &str) -> bool {
        is_tag(token, self.mac(order))
    }

    /// Counts a guess before it says whether it is right, so that simultaneous guesses do not exceed
    /// the limit.
    /// Each `client` has guesses of its own, so that a stranger who got the link locks out nobody.
    pub async fn check_postcode(
        &self,
        order: OrderId,
        client: &str,
        is_right: bool,
    ) -> Result<Postcode, DatabaseError> {
        let known = within(async {
            let count = sqlx::query!(
                r#"with old as (delete from link_guess where order_id = $1 and client <> $2 and since < now() - interval '1 hour')
                   insert into link_guess as known (order_id, client) values ($1, $2)
                   on conflict (order_id, client) do update set
                       guesses = case when known.since < now() - interval '1 hour' then 1 else known.guesses + 1 end,
                       since = case when known.since < now() - interval '1 hour' then now() else known.since end
                   returning guesses, extract(epoch from since + interval '1 hour' - now())::float8 as "wait_s!""#,
                order.uuid(),
                client,
            );
            count.fetch_one(&self.sql).await
        });
        let known = known.await?;
        if known.guesses > MAX_ATTEMPTS {
            let wait = Duration::from_secs_f64(known.wait_s.clamp(1.0, 3_600.0));
            return Ok(Postcode::TooManyAttempts { wait });
        }
        if !is_right {
            return Ok(Postcode::Wrong);
        }
        within(async {
            sqlx::query!(
                "delete from link_guess where order_id = $1 and client = $2",
                order.uuid(),
                client
            )
            .execute(&self.sql)
            .await
        })
        .await?;
        Ok(Postcode::Right)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn no_link_works_before_the_first_connection() {
        let links = OrderLinks::new(
            orders_db::pool("postgres://localhost/none").unwrap(),
            "https://shop.example/",
        );
        let one = OrderId::new(uuid::Uuid::from_u128(1));
        assert_eq!(links.link(one), None);
        assert!(!links.is_valid(one, ""));
    }
}
