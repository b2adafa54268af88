//! A small client for other services.

use std::time::Duration;

use futures_util::{Stream, StreamExt, TryStreamExt};
use http_body_util::BodyExt;
use storefront_failover::Peers;
use storefront_types::{CallContext, Problem, ProblemType, SellerId, Sku};

use crate::{
    Branding, CatalogChange, FrontEndSettings, Goods, GoodsRequest, PriceQuotes, PricesRequest,
    ProductNames, SellerHold, SellerHoldReason, SellerNotice, SellerPause, SellerRecord,
    ShopProfile, paths,
};

/// Longest wait for prices. Each catalog gets an equal share of it.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Longest line of the change feed: 1,000 tags of 50 bytes.
const MAX_LINE_BYTES: usize = 256 * 1024;

/// A failed call. The variants say what the caller can do.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// Try later.
    #[error("the catalog did not answer: {0}")]
    Unavailable(String),
    /// Repeating the request does not help.
    #[error("the catalog refused the request: {}", .0.title)]
    Refused(Box<Problem>),
}

fn away(error: impl std::fmt::Display) -> ClientError {
    ClientError::Unavailable(error.to_string())
}

/// Asks the nearest catalog that works. Cheap to clone.
#[derive(Clone, Debug)]
pub struct CatalogClient(Peers);

impl CatalogClient {
    /// `addresses`: `host:port` of each catalog, the nearest first.
    pub fn new(addresses: &[String]) -> Self {
        let shares = u32::try_from(addresses.len().max(1)).unwrap_or(u32::MAX);
        Self(Peers::new(addresses, TIMEOUT / shares))
    }

    /// Returns the current prices, without unknown SKUs.
    pub async fn prices(
        &self,
        context: &CallContext,
        skus: &[Sku],
    ) -> Result<PriceQuotes, ClientError> {
        let request = PricesRequest {
            skus: skus.to_vec(),
        };
        let answer = self.0.post(context, paths::PRICES, &request).await;
        let answer = answer.map_err(away)?;
        if answer.status().is_success() {
            return serde_json::from_slice(answer.body()).map_err(away);
        }
        let problem = serde_json::from_slice(answer.body()).map_err(away)?;
        Err(ClientError::Refused(Box::new(problem)))
    }

    /// Returns the merchant's own pages, with the name and look of the shop.
    pub async fn shop(&self, context: &CallContext) -> Result<ShopProfile, ClientError> {
        self.get(context, paths::SHOP).await
    }

    pub async fn brand(&self, context: &CallContext) -> Result<Branding, ClientError> {
        self.get(context, paths::BRAND).await
    }

    pub async fn front_end(&self, context: &CallContext) -> Result<FrontEndSettings, ClientError> {
        self.get(context, paths::FRONT_END).await
    }

    /// Returns the file of an uploaded image, or `None` if `src` names none.
    pub async fn image(
        &self,
        context: &CallContext,
        src: &str,
    ) -> Result<Option<Vec<u8>>, ClientError> {
        let is_plain = |name: &str| {
            name.bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte))
        };
        if !src.strip_prefix("/images/").is_some_and(is_plain) {
            return Ok(None);
        }
        let answer = self.0.get(context, src).await.map_err(away)?;
        Ok(answer.status().is_success().then(|| answer.body().to_vec()))
    }

    async fn get<T: serde::de::DeserializeOwned>(
        &self,
        context: &CallContext,
        path: &str,
    ) -> Result<T, ClientError> {
        let answer = self.0.get(context, path).await.map_err(away)?;
        if answer.status().is_success() {
            return serde_json::from_slice(answer.body()).map_err(away);
        }
        let problem = serde_json::from_slice(answer.body()).map_err(away)?;
        Err(ClientError::Refused(Box::new(problem)))
    }

    /// Returns a seller in any state, or `None` if the shop has no such seller.
    pub async fn seller(
        &self,
        context: &CallContext,
        id: &SellerId,
    ) -> Result<Option<SellerRecord>, ClientError> {
        let path = paths::SELLER_RECORD.replace("{id}", id.as_str());
        match self.get(context, &path).await {
            Err(ClientError::Refused(problem)) if problem.kind() == Some(ProblemType::NotFound) => {
                Ok(None)
            }
            answer => answer.map(Some),
        }
    }

    /// Returns the current holds of one seller, or of all.
    pub async fn seller_holds(
        &self,
        context: &CallContext,
        seller: Option<&SellerId>,
    ) -> Result<Vec<SellerHold>, ClientError> {
        let Some(seller) = seller else {
            return self.get(context, paths::SELLER_HOLDS).await;
        };
        let path = format!("{}?seller={seller}", paths::SELLER_HOLDS);
        self.get(context, &path).await
    }

    /// Returns whether the shop has blocked a seller, and not lifted the block.
    pub async fn is_blocked(
        &self,
        context: &CallContext,
        id: &SellerId,
    ) -> Result<bool, ClientError> {
        let holds = self.seller_holds(context, Some(id)).await?;
        Ok(holds
            .iter()
            .any(|hold| hold.reason == SellerHoldReason::Blocked))
    }

    /// Pauses a seller in the name of the shop, unless the shop has stopped it already. The seller
    /// receives the reason.
    pub async fn pause_seller(
        &self,
        context: &CallContext,
        id: &SellerId,
        reason: &str,
    ) -> Result<(), ClientError> {
        let path = paths::SELLER_PAUSE.replace("{id}", id.as_str());
        let request = SellerPause {
            reason: reason.to_owned(),
        };
        let answer = self.0.post(context, &path, &request).await.map_err(away)?;
        if answer.status().is_success() {
            return Ok(());
        }
        let problem = serde_json::from_slice(answer.body()).map_err(away)?;
        Err(ClientError::Refused(Box::new(problem)))
    }

    /// Returns the recent decisions about sellers.
    pub async fn seller_notices(
        &self,
        context: &CallContext,
    ) -> Result<Vec<SellerNotice>, ClientError> {
        self.get(context, paths::SELLER_NOTICES).await
    }

    /// Returns the titles and links of goods in a language, without unknown SKUs.
    pub async fn goods(
        &self,
        context: &CallContext,
        request: &GoodsRequest,
    ) -> Result<Goods, ClientError> {
        let answer = self.0.post(context, paths::GOODS, request).await;
        let answer = answer.map_err(away)?;
        if answer.status().is_success() {
            return serde_json::from_slice(answer.body()).map_err(away);
        }
        let problem = serde_json::from_slice(answer.body()).map_err(away)?;
        Err(ClientError::Refused(Box::new(problem)))
    }

    /// Returns those of the names that no product on sale has.
    pub async fn unknown_names(
        &self,
        context: &CallContext,
        names: &ProductNames,
    ) -> Result<ProductNames, ClientError> {
        let answer = self.0.post(context, paths::UNKNOWN_NAMES, names).await;
        let answer = answer.map_err(away)?;
        if answer.status().is_success() {
            return serde_json::from_slice(answer.body()).map_err(away);
        }
        let problem = serde_json::from_slice(answer.body()).map_err(away)?;
        Err(ClientError::Refused(Box::new(problem)))
    }

    /// Purges of the first catalog after a sequence of an epoch. Each catalog numbers its purges
    /// itself, so follow one at a time. The stream ends when the connection does.
    pub async fn changes(
        &self,
        context: &CallContext,
        after: Option<(&str, u64)>,
    ) -> Result<impl Stream<Item = Result<CatalogChange, ClientError>> + Send + use<>, ClientError>
    {
        let query = after
            .map(|(epoch, sequence)| format!("?epoch={epoch}&after={sequence}"))
            .unwrap_or_default();
        let path = format!("{}{query}", paths::CHANGES);
        let answer = self.0.stream(context, &path).await.map_err(away)?;
        let bytes = tokio_util::io::StreamReader::new(
            answer
                .into_body()
                .into_data_stream()
                .map_err(std::io::Error::other),
        );
        let codec = tokio_util::codec::LinesCodec::new_with_max_length(MAX_LINE_BYTES);
        Ok(
            tokio_util::codec::FramedRead::new(bytes, codec).map(|line| {
                let line = line.map_err(away)?;
                serde_json::from_str(&line).map_err(away)
            }),
        )
    }
}
