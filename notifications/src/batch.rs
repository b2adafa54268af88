//! Reads once what the messages of a batch need: their orders, and the texts.

use std::{collections::HashMap, sync::Arc, time::Duration};

use orders_api::{ContractText, OrderToNotify, OrdersToTell, OrdersToTellRequest};
use serde::Deserialize;
use storefront_service::database::Pool;
use storefront_types::OrderId;
use tokio::{
    sync::{Mutex, OnceCell},
    time::timeout,
};

use crate::{
    business::CurrentBusiness,
    kind::MerchantNews,
    orders::Orders,
    queue::{Claimed, Party},
    template,
    texts::Texts,
};

/// `orders` reads that many orders in a fraction of its time limit.
pub(crate) const BATCH_SIZE: usize = 50;

/// Lives as long as its batch, so a change of a text counts from the next batch on.
pub(crate) struct Batch<'a> {
    sql: &'a Pool,
    service: &'a Orders,
    business: &'a CurrentBusiness,
    request: OrdersToTellRequest,
    read_timeout: Duration,
    read: OnceCell<OrdersToTell>,
    /// By the kind of message and the language.
    texts: Mutex<HashMap<(String, String), Arc<Texts>>>,
    /// By language.
    contracts: Mutex<HashMap<&'static str, Arc<OnceCell<Contract>>>>,
}

/// The messages of a batch share a failure too. Otherwise, each would wait for its own.
type Contract = Result<Vec<ContractText>, String>;

impl<'a> Batch<'a> {
    pub(crate) fn new(
        sql: &'a Pool,
        service: &'a Orders,
        business: &'a CurrentBusiness,
        messages: &[Claimed],
        read_timeout: Duration,
    ) -> Self {
        let mut request = OrdersToTellRequest::default();
        for message in messages.iter().filter(|message| !message.is_expired) {
            let field = match MerchantNews::parse(&message.kind) {
                Some(_) => "order",
                None => "order_id",
            };
            let id = OrderId::deserialize(&message.data[field]).ok();
            if message.party == Party::Push {
                request.if_with_browsers.extend(id);
            } else {
                request.ids.extend(id);
            }
        }
        Self {
            sql,
            service,
            business,
            request,
            read_timeout,
            read: OnceCell::new(),
            texts: Mutex::default(),
            contracts: Mutex::default(),
        }
    }

    /// Reads the orders with one request, so a message that needs none does not wait for it. If that
    /// fails, each message reads its own.
    async fn read(&self) -> &OrdersToTell {
        let read = async || {
            let read = timeout(self.read_timeout, self.service.orders(&self.request)).await;
            read.ok().flatten().unwrap_or_default()
        };
        self.read.get_or_init(read).await
    }

    pub(crate) async fn has_no_browser(&self, order: OrderId) -> bool {
        self.read().await.without_browsers.contains(&order)
    }

    /// Returns `None` if `orders` no longer has the order.
    pub(crate) async fn order(&self, id: OrderId) -> Result<Option<OrderToNotify>, String> {
        let mut orders = self.read().await.orders.iter();
        match orders.find(|order| order.detail.order.id == id) {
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
        let mut texts = template::texts_of(self.sql, kind, language).await;
        texts.country = self.business.country().await;
        let texts = Arc::new(texts);
        known.insert(key, texts.clone());
        texts
    }

    pub(crate) async fn contract_texts(&self, language: &'static str) -> Contract {
        let cell = Arc::clone(self.contracts.lock().await.entry(language).or_default());
        let read = || self.service.contract_texts(language);
        cell.get_or_init(read).await.clone()
    }
}
