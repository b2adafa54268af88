//! Reads once what the messages of a batch need: their orders, and the texts.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use orders_api::{ContractText, OrderWithBrowsers, OrdersToTellRequest};
use serde::Deserialize;
use storefront_service::database::Pool;
use storefront_types::OrderId;
use tokio::{sync::Mutex, time::timeout};

use crate::{orders::Orders, queue::Claimed, template, texts::Texts};

/// Lives as long as its batch, so a change of a text counts from the next batch on.
pub(crate) struct Batch<'a> {
    sql: &'a Pool,
    service: &'a Orders,
    orders: HashMap<OrderId, OrderWithBrowsers>,
    without_browsers: HashSet<OrderId>,
    /// By the kind of message and the language.
    texts: Mutex<HashMap<(String, String), Arc<Texts>>>,
    /// By language.
    contracts: Mutex<HashMap<&'static str, Vec<ContractText>>>,
}

impl<'a> Batch<'a> {
    /// Reads the orders with one request. If that fails, each message reads its own.
    pub(crate) async fn prepare(
        sql: &'a Pool,
        service: &'a Orders,
        messages: &[Claimed],
        patience: Duration,
    ) -> Self {
        let mut request = OrdersToTellRequest::default();
        for message in messages.iter().filter(|message| !message.is_expired) {
            let id = OrderId::deserialize(&message.data["order_id"]).ok();
            if message.is_push {
                request.if_with_browsers.extend(id);
            } else {
                request.ids.extend(id);
            }
        }
        let read = if request == OrdersToTellRequest::default() {
            None
        } else {
            let read = timeout(patience, service.orders(&request)).await;
            read.ok().flatten()
        };
        let read = read.unwrap_or_default();
        let by_id = |order: OrderWithBrowsers| (order.detail.order.id, order);
        Self {
            sql,
            service,
            orders: read.orders.into_iter().map(by_id).collect(),
            without_browsers: read.without_browsers.into_iter().collect(),
            texts: Mutex::default(),
            contracts: Mutex::default(),
        }
    }

    pub(crate) fn has_no_browser(&self, order: OrderId) -> bool {
        self.without_browsers.contains(&order)
    }

    /// Returns `None` if `orders` no longer has the order.
    pub(crate) async fn order(&self, id: OrderId) -> Result<Option<OrderWithBrowsers>, String> {
        match self.orders.get(&id) {
            Some(order) => Ok(Some(order.clone())),
            None => self.service.order(id).await,
        }
    }

    pub(crate) async fn texts(&self, kind: &str, language: &str) -> Arc<Texts> {
        let mut known = self.texts.lock().await;
        let key = (kind.to_owned(), language.to_owned());
        if let Some(texts) = known.get(&key) {
            return texts.clone();
        }
        let texts = Arc::new(template::texts_of(self.sql, kind, language).await);
        known.insert(key, texts.clone());
        texts
    }

    pub(crate) async fn contract_texts(
        &self,
        language: &'static str,
    ) -> Result<Vec<ContractText>, String> {
        let known = self.contracts.lock().await.get(language).cloned();
        if let Some(texts) = known {
            return Ok(texts);
        }
        let texts = self.service.contract_texts(language).await?;
        self.contracts.lock().await.insert(language, texts.clone());
        Ok(texts)
    }
}
