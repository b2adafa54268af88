//! Routes for drained regions, the leader's region, and the reports of `orders`.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use inventory_api::{InstanceReport, LeaderStatus, LogClock, Placement, PlacementChange};
use storefront_service::StrictJson;

use super::{api::Api, error};
use crate::{clock, ledger::Setting};

type Answer = Result<Response, Response>;

/// A report has some hundred bytes, and 100 more for each standby.
const MAX_REPORT_BYTES: usize = 16 * 1024;

pub(super) async fn placement(State(api): State<Arc<Api>>) -> Answer {
    api.linearize().await?;
    let view = api.node.view();
    let settings = api.node.shared.read().inventory.settings().clone();
    let applied_ms = api.node.shared.read().inventory.clock().0;
    let now_ms = api.node.log_time().0;
    let placement = Placement {
        drained: settings.drained,
        pinned_leader: settings.pinned_leader,
        restored_at: settings.restored_at.map(clock::date),
        reports: api.node.region_reports.all(),
        is_behind: api.guard.is_holding(),
        log_clock: Some(LogClock { applied_ms, now_ms }),
        term: view.term,
        leader_region: Some(api.region.clone()),
    };
    let status = LeaderStatus::new(placement, api.monitor.problems());
    Ok(error::found(status, &view))
}

pub(super) async fn report(
    State(api): State<Arc<Api>>,
    StrictJson(report): StrictJson<InstanceReport, MAX_REPORT_BYTES>,
) -> Answer {
    api.node.region_reports.record(report);
    placement(State(api)).await
}

pub(super) async fn change(
    State(api): State<Arc<Api>>,
    StrictJson(change): StrictJson<PlacementChange>,
) -> Answer {
    api.configure(match change {
        PlacementChange::Drain(region) => Setting::Drain(region.to_string()),
        PlacementChange::Undrain(region) => Setting::Undrain(region.to_string()),
        PlacementChange::PinLeader(region) => {
            Setting::PinLeader(region.map(|region| region.to_string()))
        }
    })
    .await
}
