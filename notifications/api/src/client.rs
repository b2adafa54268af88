//! A client for other services.

use std::time::Duration;

use serde::Serialize;
use storefront_failover::Peers;
use storefront_types::{CallContext, Problem};

use crate::{Addresses, AlertRequest, CodeRequest, NoticeRequest, PushKey, paths};

/// Time limit for each instance. It only writes one row before it responds.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The reason of a failed call, sorted by what the caller can do.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// Try later.
    #[error("no instance of notifications accepted the message: {0}")]
    Unavailable(String),
    /// Repeating the request does not help.
    #[error("notifications refused the message: {}", .0.detail.as_ref().unwrap_or(&.0.title))]
    Refused(Box<Problem>),
}

/// Sends each message to the first instance that accepts it. Cheap to clone.
#[derive(Clone, Debug)]
pub struct NotificationsClient(Peers);

impl NotificationsClient {
    /// `addresses`: `host:port` of each instance, the nearest first.
    pub fn new(addresses: &[String]) -> Self {
        Self(Peers::new(addresses, TIMEOUT))
    }

    /// Returns when the code is stored. Its delivery follows, and is repeated until the code
    /// expires.
    pub async fn send_code(
        &self,
        context: &CallContext,
        request: &CodeRequest,
    ) -> Result<(), ClientError> {
        self.post(context, paths::CODES, request).await
    }

    /// Returns when the notice is stored.
    pub async fn send_notice(
        &self,
        context: &CallContext,
        request: &NoticeRequest,
    ) -> Result<(), ClientError> {
        self.post(context, paths::NOTICES, request).await
    }

    /// Returns when the wish is stored.
    pub async fn add_alert(
        &self,
        context: &CallContext,
        request: &AlertRequest,
    ) -> Result<(), ClientError> {
        self.post(context, paths::ALERTS, request).await
    }

    /// Deletes everything that belongs to these addresses.
    pub async fn erase(
        &self,
        context: &CallContext,
        addresses: &Addresses,
    ) -> Result<(), ClientError> {
        self.post(context, paths::ERASURES, addresses).await
    }

    pub async fn push_key(&self, context: &CallContext) -> Result<PushKey, ClientError> {
        let response = self
            .0
            .get(context, paths::PUSH_KEY)
            .await
            .map_err(|error| ClientError::Unavailable(error.to_string()))?;
        serde_json::from_slice(response.body())
            .map_err(|error| ClientError::Unavailable(error.to_string()))
    }

    async fn post(
        &self,
        context: &CallContext,
        path: &str,
        body: &impl Serialize,
    ) -> Result<(), ClientError> {
        let unavailable =
            |error: &dyn std::fmt::Display| ClientError::Unavailable(error.to_string());
        let response = self
            .0
            .post(context, path, body)
            .await
            .map_err(|error| unavailable(&error))?;
        if response.status().is_success() {
            return Ok(());
        }
        let problem =
            serde_json::from_slice(response.body()).map_err(|error| unavailable(&error))?;
        Err(ClientError::Refused(Box::new(problem)))
    }
}
