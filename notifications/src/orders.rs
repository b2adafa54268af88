//! Reads orders and stock from `orders`, because events contain no addresses.

use std::time::Duration;

use http::StatusCode;
use orders_api::{
    BankAccountNotice, ContractText, ContractTexts, OrderToNotify, OrdersToTell,
    OrdersToTellRequest, PartForSeller, PaymentLinkNotice, PublicBusiness, SkuOnSale, SkusOnSale,
    StockRequest, VoidedPayment, paths,
};
use storefront_service::background_context;
use storefront_tls::{Peers, failover::Primary};
use storefront_types::{OrderId, SellerId, Sku};
use uuid::Uuid;

/// Time limit for each instance of `orders`.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Orders(Peers);

impl Orders {
    pub(crate) fn new(addresses: &[String]) -> Self {
        let peers = Peers::new(addresses, TIMEOUT);
        let primary = peers.find_primary();
        Self(peers.beside(&primary))
    }

    pub(crate) fn primary(&self) -> Primary {
        self.0.find_primary()
    }

    /// Returns the stock of the SKUs that the shop sells.
    pub(crate) async fn stock(&self, skus: Vec<Sku>) -> Result<Vec<SkuOnSale>, String> {
        let response = self
            .0
            .post(&background_context(), paths::STOCK, &StockRequest { skus })
            .await;
        let response = response.map_err(|error| error.to_string())?;
        let found: SkusOnSale =
            serde_json::from_slice(response.body()).map_err(|error| error.to_string())?;
        Ok(found.items)
    }

    /// Returns `None` if `orders` no longer has the order. An error says why no instance responded.
    pub(crate) async fn order(&self, id: OrderId) -> Result<Option<OrderToNotify>, String> {
        let path = paths::INTERNAL_ORDER.replace("{id}", &id.to_string());
        self.find(&path).await
    }

    /// Like [`Self::order`], for the part of a seller.
    pub(crate) async fn part(
        &self,
        id: OrderId,
        seller: &SellerId,
    ) -> Result<Option<PartForSeller>, String> {
        let path = paths::INTERNAL_PART.replace("{id}", &id.to_string());
        self.find(&path.replace("{seller}", seller.as_str())).await
    }

    /// Returns `None` unless the draft is open.
    pub(crate) async fn payment_link(
        &self,
        draft: Uuid,
    ) -> Result<Option<PaymentLinkNotice>, String> {
        let path = paths::PAYMENT_LINK_NOTICE.replace("{id}", &draft.to_string());
        self.find(&path).await
    }

    /// Returns the new IBANs of which their sellers have not heard. An older version knows none.
    pub(crate) async fn bank_account_notices(&self) -> Result<Vec<BankAccountNotice>, String> {
        Ok(self
            .find(paths::BANK_ACCOUNT_NOTICES)
            .await?
            .unwrap_or_default())
    }

    /// An older version does not say.
    pub(crate) async fn business(&self) -> Result<PublicBusiness, String> {
        Ok(self.find(paths::PUBLIC_BUSINESS).await?.unwrap_or_default())
    }

    /// An older version knows none.
    pub(crate) async fn voided_payments(&self) -> Result<Vec<VoidedPayment>, String> {
        Ok(self.find(paths::VOIDED_PAYMENTS).await?.unwrap_or_default())
    }

    pub(crate) async fn bank_account_told(&self, notice: Uuid) -> Result<(), String> {
        let path = paths::BANK_ACCOUNT_TOLD.replace("{id}", &notice.to_string());
        let response = self.0.post(&background_context(), &path, &()).await;
        match response.map_err(|error| error.to_string())?.status() {
            status if status.is_success() => Ok(()),
            status => Err(format!("`orders` returned {status}")),
        }
    }

    async fn find<T: serde::de::DeserializeOwned>(&self, path: &str) -> Result<Option<T>, String> {
        let response = self
            .0
            .get(&background_context(), path)
            .await
            .map_err(|error| error.to_string())?;
        match response.status() {
            StatusCode::NOT_FOUND => Ok(None),
            status if status.is_success() => serde_json::from_slice(response.body())
                .map(Some)
                .map_err(|error| error.to_string()),
            status => Err(format!("`orders` returned {status}")),
        }
    }

    /// Returns `None` after any failure, and from an older version without this route.
    pub(crate) async fn orders(&self, request: &OrdersToTellRequest) -> Option<OrdersToTell> {
        let context = background_context();
        let response = self.0.post(&context, paths::ORDERS_TO_TELL, request).await;
        let response = response.ok().filter(|found| found.status().is_success())?;
        serde_json::from_slice(response.body()).ok()
    }

    /// Returns the merchant's terms and the information about withdrawal.
    pub(crate) async fn contract_texts(&self, language: &str) -> Result<Vec<ContractText>, String> {
        let path = paths::CONTRACT_TEXTS.replace("{language}", language);
        let response = self
            .0
            .get(&background_context(), &path)
            .await
            .map_err(|error| error.to_string())?;
        match response.status() {
            // An older version has no such texts.
            StatusCode::NOT_FOUND => Ok(Vec::new()),
            status if status.is_success() => {
                serde_json::from_slice::<ContractTexts>(response.body())
                    .map(|found| found.texts)
                    .map_err(|error| error.to_string())
            }
            status => Err(format!(
                "`orders` returned {status} for the texts of the shop"
            )),
        }
    }
}
