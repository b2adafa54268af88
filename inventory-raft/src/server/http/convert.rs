//! Converts the ledger's types to those of the API.

use inventory_api::{
    Memo, ReservationChange, ReservationLine, ReservationState, SoldInAdvance, Stock, StockAt,
};
use storefront_types::{LocationId, ReservationId, Sku};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{
    clock,
    ledger::{Level, Outcome, Reservation, SkuStock},
};

pub(super) fn outcome(id: Uuid, of: Outcome) -> inventory_api::Outcome {
    inventory_api::Outcome {
        outcome: of.code,
        id,
        lines: of.lines.iter().map(Into::into).collect(),
        expires_at: of.expires_at.map(clock::date),
        replayed: of.replayed,
    }
}

pub(super) fn level(location: &LocationId, of: Level) -> StockAt {
    StockAt {
        location: location.clone(),
        on_hand: of.present(),
        reserved: of.reserved,
        available: of.available(),
        missing: of.missing(),
    }
}

pub(super) fn stock(sku: &Sku, of: &SkuStock, log_index: u64, as_of: OffsetDateTime) -> Stock {
    let mut kept_back = of.at.total_shortfall();
    let at = of.at.iter().map(|(location, of)| {
        let mut level = level(location, *of);
        let here = kept_back.min(level.available);
        kept_back -= here;
        level.available -= here;
        level
    });
    let units = of.at.backorder_limit;
    let in_advance = SoldInAdvance {
        units,
        available: of.at.backorderable(&[]),
    };
    Stock {
        sku: sku.clone(),
        version: of.version,
        locations: at.collect(),
        totals: of.totals,
        in_advance: (units > 0).then_some(in_advance),
        log_index,
        as_of,
    }
}

pub(super) fn reservation(
    id: ReservationId,
    of: &Reservation,
    has_memo: bool,
) -> inventory_api::Reservation {
    let line = |line: &crate::ledger::ReservedLine| ReservationLine {
        sku: line.sku.clone(),
        quantity: line.quantity(),
        allocations: line.allocations.to_vec(),
    };
    let changes = of
        .changes
        .iter()
        .map(|(kind, at, versions)| ReservationChange {
            change: *kind,
            versions: of
                .lines
                .iter()
                .map(|line| line.sku.clone())
                .zip(versions.iter().copied())
                .collect(),
            at: clock::date(*at),
        });
    inventory_api::Reservation {
        id,
        state: of.state,
        lines: of.lines.iter().map(line).collect(),
        changes: changes.collect(),
        expires_at: (of.state == ReservationState::Reserved).then(|| clock::date(of.expires_at)),
        memo: of
            .memo
            .as_deref()
            .filter(|_| has_memo && !of.is_settled())
            .cloned()
            .map(Memo),
    }
}
