//! Tells staff whether the mail server accepts the shop: `/admin/v1/mail-server`.

use std::{
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use axum::{Json, extract::State};
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::provider::MailServer;

/// Each view of the dashboard's home asks, and mail servers ban clients that fail to sign in often.
const CACHE_TTL: Duration = Duration::from_secs(300);

/// The dashboard waits 1.5 s. A slower check ends in the background.
const RESULT_TIMEOUT: Duration = Duration::from_secs(1);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct MailCheck {
    server: MailServer,
    began: Arc<Mutex<Option<Instant>>>,
    result: Arc<watch::Sender<Option<bool>>>,
}

#[derive(Serialize, ToSchema)]
struct MailServerStatus {
    /// Whether the mail server accepted the connection and the password at the last check, which
    /// is repeated after five minutes. `null` until the first one has ended.
    is_connected: Option<bool>,
}

impl MailCheck {
    pub(crate) fn new(server: MailServer) -> Self {
        Self {
            server,
            began: Arc::default(),
            result: Arc::new(watch::Sender::new(None)),
        }
    }

    /// Returns whether the caller has to check now.
    fn claim(&self) -> bool {
        let mut began = self.began.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = began.is_none_or(|began| began.elapsed() >= CACHE_TTL);
        if is_due {
            *began = Some(Instant::now());
        }
        is_due
    }
}

pub(crate) fn routes() -> OpenApiRouter<MailCheck> {
    OpenApiRouter::new().routes(routes!(show))
}

/// Says whether the shop can connect to its mail server. It sends no e-mail.
#[utoipa::path(get, path = "/admin/v1/mail-server", extensions(("x-permission" = json!("settings"))), responses((status = 200, body = MailServerStatus)))]
async fn show(State(check): State<MailCheck>) -> Json<MailServerStatus> {
    if check.claim() {
        let check = check.clone();
        let running = tokio::spawn(async move {
            let is_connected = check.server.is_connected().await;
            check.result.send_replace(Some(is_connected));
        });
        let _ = tokio::time::timeout(RESULT_TIMEOUT, running).await;
    }
    let is_connected = *check.result.borrow();
    Json(MailServerStatus { is_connected })
}
