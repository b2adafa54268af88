//! Stripe Connect: accounts of sellers, and transfers from the shop's balance to them.
//! <https://docs.stripe.com/connect/separate-charges-and-transfers>
//!
//! The id of a payout is the idempotency key and the `transfer_group` of its transfer.

use std::collections::BTreeMap;

use orders_api::messages;
use serde::Deserialize;
use storefront_types::{Country, Currency, Money, SellerId};
use uuid::Uuid;

use super::{Stripe, path, read, units};
use crate::{
    messages::PaymentError,
    port::{Called, bounded},
};

const ACCOUNTS: &str = "/v1/accounts";
const LINKS: &str = "/v1/account_links";
const TRANSFERS: &str = "/v1/transfers";

/// Cheap to clone.
#[derive(Clone)]
pub struct Connect(pub Stripe);

pub struct NewTransfer<'a> {
    pub payout: Uuid,
    pub seller: &'a SellerId,
    pub account: &'a str,
    pub amount: Money,
}

#[derive(Clone, Debug)]
pub struct Transfer {
    pub id: String,
    pub payout: Uuid,
    pub account: String,
    pub amount: Money,
    /// The part that the owner has taken back on Stripe's pages.
    pub reversed: Money,
    /// Whether it has this shop's mark, which changes with the shop's address.
    pub is_marked: bool,
}

pub enum Transferred {
    /// Now or earlier.
    Done(Transfer),
    /// No money has moved, for this reason.
    Refused(String),
}

type Metadata = BTreeMap<String, String>;

#[derive(Deserialize)]
struct Account {
    id: String,
    #[serde(default)]
    capabilities: BTreeMap<String, String>,
    #[serde(default)]
    metadata: Metadata,
}

#[derive(Deserialize)]
struct Link {
    url: String,
}

#[derive(Deserialize)]
struct Sent {
    id: String,
    amount: i64,
    amount_reversed: i64,
    currency: String,
    destination: String,
    transfer_group: Option<String>,
    #[serde(default)]
    metadata: Metadata,
}

#[derive(Deserialize)]
struct SentPage {
    data: Vec<Sent>,
    has_more: bool,
}

impl Sent {
    /// `None`: it belongs to no payout.
    fn of_payout(self, shop: &str) -> Option<Transfer> {
        let is_marked = self.metadata.get("shop").is_some_and(|mark| mark == shop);
        let currency: Currency = self.currency.to_ascii_uppercase().parse().ok()?;
        Some(Transfer {
            id: self.id,
            payout: self.transfer_group?.parse().ok()?,
            account: self.destination,
            amount: units::from_stripe(self.amount, currency),
            reversed: units::from_stripe(self.amount_reversed, currency),
            is_marked,
        })
    }
}

/// Says a refusal in words for the owner and the seller.
fn reason(code: Option<&str>, otherwise: String) -> String {
    match code {
        Some("balance_insufficient") => messages::stripe_balance_insufficient().text,
        Some("insufficient_capabilities_for_transfer") => {
            messages::stripe_account_restricted().text
        }
        _ => otherwise,
    }
}

impl Connect {
    fn shop(&self) -> Called<String> {
        (self.0.shop)().ok_or_else(|| PaymentError::Away("the shop is still starting".to_owned()))
    }

    /// The part of an amount that Stripe's units can express.
    pub fn transferable(&self, amount: Money) -> Money {
        units::from_stripe(units::to_stripe(amount), amount.currency())
    }

    /// Returns the id of a new account. A repetition on the same day returns the same one.
    pub async fn create_account(&self, seller: &SellerId, country: Country) -> Called<String> {
        let shop = self.shop()?;
        let key = format!("account-{shop}-{seller}-{}", country.as_str());
        let form = [
            ("type", "express"),
            ("country", country.as_str()),
            ("capabilities[transfers][requested]", "true"),
            ("metadata[seller]", seller.as_str()),
            ("metadata[shop]", shop.as_str()),
        ];
        let account =
            bounded(async { read::<Account>(self.0.post(ACCOUNTS, Some(&key), &form).await?) });
        Ok(account.await?.id)
    }

    /// The address works once, and only for some minutes.
    pub async fn sign_up_page(&self, account: &str, return_url: &str) -> Called<String> {
        let form = [
            ("account", account),
            ("type", "account_onboarding"),
            ("refresh_url", return_url),
            ("return_url", return_url),
        ];
        let link = bounded(async { read::<Link>(self.0.post(LINKS, None, &form).await?) });
        Ok(link.await?.url)
    }

    /// Returns whether the account accepts transfers. `None`: it is gone, or this shop did not make
    /// it for this seller.
    pub async fn is_ready(&self, account: &str, seller: &SellerId) -> Called<Option<bool>> {
        let shop = self.shop()?;
        let account = match bounded(self.0.get::<Account>(&path(ACCOUNTS, account, ""), &[])).await
        {
            Err(PaymentError::Refused(_)) => return Ok(None),
            // Stripe answers 403 for an account that was deleted or disconnected.
            Err(PaymentError::Away(said)) if said.ends_with("account_invalid") => return Ok(None),
            found => found?,
        };
        let has = |name: &str, value: &str| {
            account
                .metadata
                .get(name)
                .is_some_and(|found| found == value)
        };
        let is_active = account
            .capabilities
            .get("transfers")
            .is_some_and(|state| state == "active");
        Ok((has("seller", seller.as_str()) && has("shop", &shop)).then_some(is_active))
    }

    /// Returns the transfers of a payout. It should have one at most.
    pub async fn transfers(&self, payout: Uuid) -> Called<Vec<Transfer>> {
        let group = payout.to_string();
        Ok(self.list(&[("transfer_group", group.as_str())]).await?.0)
    }

    /// Returns the next transfers for payouts, the newest first, and the cursor for more.
    pub async fn all_transfers(
        &self,
        after: Option<&str>,
    ) -> Called<(Vec<Transfer>, Option<String>)> {
        let mut query = vec![("limit", "100")];
        query.extend(after.map(|after| ("starting_after", after)));
        self.list(&query).await
    }

    async fn list(&self, query: &[(&str, &str)]) -> Called<(Vec<Transfer>, Option<String>)> {
        let shop = self.shop()?;
        let page: SentPage = bounded(self.0.get(TRANSFERS, query)).await?;
        let next = page
            .data
            .last()
            .filter(|_| page.has_more)
            .map(|last| last.id.clone());
        let transfers = page
            .data
            .into_iter()
            .filter_map(|sent| sent.of_payout(&shop));
        Ok((transfers.collect(), next))
    }

    /// Transfers once for each payout. Stripe forgets a key after a day, and a restored shop forgets
    /// its attempts, so each attempt first looks for an earlier transfer.
    pub async fn transfer(&self, wanted: &NewTransfer<'_>) -> Called<Transferred> {
        if let Some(earlier) = self.transfers(wanted.payout).await?.pop() {
            return Ok(Transferred::Done(earlier));
        }
        let shop = self.shop()?;
        let payout = wanted.payout.to_string();
        let amount = units::to_stripe(wanted.amount).to_string();
        let currency = wanted.amount.currency().as_str().to_ascii_lowercase();
        let form = [
            ("amount", amount.as_str()),
            ("currency", currency.as_str()),
            ("destination", wanted.account),
            ("transfer_group", payout.as_str()),
            ("metadata[seller]", wanted.seller.as_str()),
            ("metadata[shop]", shop.as_str()),
        ];
        let answer =
            bounded(async { Ok(self.0.post(TRANSFERS, Some(&payout), &form).await?) }).await?;
        let error = answer.body()["error"].clone();
        match read::<Sent>(answer) {
            Ok(sent) => {
                let unreadable =
                    || PaymentError::Unknown("the transfer is not this payout's".to_owned());
                sent.of_payout(&shop)
                    .map(Transferred::Done)
                    .ok_or_else(unreadable)
            }
            // Another error leaves open what became of an earlier attempt.
            Err(PaymentError::Refused(said)) if error["type"] == "invalid_request_error" => {
                Ok(Transferred::Refused(reason(error["code"].as_str(), said)))
            }
            Err(error) => Err(error),
        }
    }
}
