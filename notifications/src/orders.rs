//! Reads orders and stock from `orders`, because events contain no addresses.

use std::time::Duration;

use http::StatusCode;
use orders_api::{
    BankAccountNotice, ContractText, ContractTexts, OrderToNotify, OrdersToTell,
    OrdersToTellRequest, PartForSeller, PaymentLinkNotice, PublicBusiness, SkuOnSale, SkusOnSale,
    StockRequest, VoidedPayment, paths,
};
use serde::de::DeserializeOwned;
use storefront_failover::{Peers, Primary};
use storefront_service::background_context;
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

    /// Returns the new IBANs of which their sellers have not heard.
    pub(crate) async fn bank_account_notices(&self) -> Result<Vec<BankAccountNotice>, String> {
        self.read(paths::BANK_ACCOUNT_NOTICES).await
    }

    pub(crate) async fn business(&self) -> Result<PublicBusiness, String> {
        self.read(paths::PUBLIC_BUSINESS).await
    }

    pub(crate) async fn voided_payments(&self) -> Result<Vec<VoidedPayment>, String> {
        self.read(paths::VOIDED_PAYMENTS).await
    }

    pub(crate) async fn bank_account_told(&self, notice: Uuid) -> Result<(), String> {
        let path = paths::BANK_ACCOUNT_TOLD.replace("{id}", &notice.to_string());
        let response = self.0.post(&background_context(), &path, &()).await;
        match response.map_err(|error| error.to_string())?.status() {
            status if status.is_success() => Ok(()),
            status => Err(format!("`orders` returned {status}")),
        }
    }

    async fn read<T: DeserializeOwned>(&self, path: &str) -> Result<T, String> {
        let found = self.find(path).await?;
        found.ok_or_else(|| format!("`orders` returned 404 for {path}"))
    }

    async fn find<T: DeserializeOwned>(&self, path: &str) -> Result<Option<T>, String> {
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

    /// Returns `None` after any failure.
    pub(crate) async fn orders(&self, request: &OrdersToTellRequest) -> Option<OrdersToTell> {
        let context = background_context();
        let response = self.0.post(&context, paths::ORDERS_TO_TELL, request).await;
        let response = response.ok().filter(|found| found.status().is_success())?;
        serde_json::from_slice(response.body()).ok()
    }

    /// Returns the merchant's terms and the information about withdrawal.
    pub(crate) async fn contract_texts(&self, language: &str) -> Result<Vec<ContractText>, String> {
        let path = paths::CONTRACT_TEXTS.replace("{language}", language);
        Ok(self.read::<ContractTexts>(&path).await?.texts)
    }
}
