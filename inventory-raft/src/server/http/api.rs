//! The state that the routes share.

use std::sync::Arc;

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use inventory_api::{Accepted, OutcomeCode};
use storefront_service::ProblemResponse;
use storefront_types::{Problem, ProblemType};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{convert, error, loss_guard::LossGuard};
use crate::{
    ledger::{Command, LogTime, Outcome, Setting},
    raft::{RaftNode, SubmitError, View},
    server::{Batcher, ReadIndexBatcher, monitor::Monitor},
};

pub(crate) struct Api {
    pub(crate) node: Arc<RaftNode>,
    pub(crate) batcher: Batcher,
    pub(crate) reads: ReadIndexBatcher,
    pub(crate) monitor: Arc<Monitor>,
    pub(crate) region: String,
    pub(crate) keep_memos_ms: u64,
    pub(crate) guard: LossGuard,
    /// Ends the change streams when the node stops.
    pub(crate) stopping: CancellationToken,
}

fn takes_stock(command: &Command) -> bool {
    matches!(
        command,
        Command::Reserve { .. } | Command::Purchase { .. } | Command::Sell { .. }
    )
}

impl Api {
    pub(super) async fn run_command(&self, status: StatusCode, command: Command) -> Response {
        let id = command.id().unwrap_or_default();
        let view = self.node.view();
        match self
            .submit(vec![command], None, &view)
            .await
            .map(|mut outcomes| outcomes.pop())
        {
            Ok(Some(outcome)) => error::outcome(status, convert::outcome(id, outcome), &view),
            Ok(None) => error::submit_error(&SubmitError::OutcomeUnknown(String::new()), &view),
            Err(refusal) => refusal,
        }
    }

    /// Returns one outcome for each command, or refuses all of them.
    pub(super) async fn submit(
        &self,
        commands: Vec<Command>,
        attempt: Option<Uuid>,
        view: &View,
    ) -> Result<Vec<Outcome>, Response> {
        let sells = |command| {
            takes_stock(command)
                || matches!(command, &Command::Confirm { .. } | &Command::Checkout(_))
        };
        if self.node.is_leader() && commands.iter().any(sells) && self.holds_sales() {
            return Err(error::sales_held(view));
        }
        self.submit_even_if_restored(commands, attempt, view).await
    }

    /// Until `orders reconcile` has run.
    pub(super) fn holds_sales(&self) -> bool {
        self.is_restored() || self.guard.is_holding()
    }

    pub(super) fn is_restored(&self) -> bool {
        let applied = self.node.shared.read();
        applied.inventory.settings().restored_at.is_some()
    }

    pub(super) async fn submit_even_if_restored(
        &self,
        commands: Vec<Command>,
        attempt: Option<Uuid>,
        view: &View,
    ) -> Result<Vec<Outcome>, Response> {
        if !self.node.is_leader() {
            return Err(error::not_leader(view));
        }
        if self.monitor.status().is_full && commands.iter().any(takes_stock) {
            return Err(error::no_space(view));
        }
        self.batcher
            .submit_attempt(commands, attempt)
            .await
            .map_err(|failed| error::submit_error(&failed, &self.node.view()))
    }

    pub(super) async fn configure(&self, setting: Setting) -> Result<Response, Response> {
        let view = self.node.view();
        let outcomes = self
            .submit(vec![Command::Configure(setting)], None, &view)
            .await?;
        if outcomes.iter().any(|done| done.code != OutcomeCode::Ok) {
            let problem = Problem::new(ProblemType::CommandRefused)
                .detail("too many regions are drained. Return or forget some");
            return Err(ProblemResponse(problem).into_response());
        }
        let accepted = Accepted {
            accepted: true,
            unchanged: false,
        };
        Ok(error::found(accepted, &view))
    }

    pub(super) async fn linearize(&self) -> Result<(), Response> {
        self.reads
            .wait()
            .await
            .map_err(|failed| error::read_error(failed, &self.node.view()))
    }

    /// This node's state has all changes up to this time.
    ///
    /// # Errors
    /// The time is longer ago than the client accepts.
    pub(super) fn as_of(&self, max_staleness_ms: Option<u64>) -> Result<LogTime, Response> {
        let age = self.node.state_age();
        let is_fresh = |max_ms| age.is_some_and(|age| age.as_millis() <= u128::from(max_ms));
        if !max_staleness_ms.is_none_or(is_fresh) {
            let detail = match age {
                Some(age) => format!("this node's state is {} ms old", age.as_millis()),
                None => "this node does not know the age of its state".to_owned(),
            };
            let problem = Problem::new(ProblemType::TooStale).detail(detail);
            return Err(ProblemResponse(problem).into_response());
        }
        Ok(self.node.as_of())
    }
}
