//! The unit that each version of a draft has in the inventory. A purchase takes it with the goods, and
//! an edit takes it away first, so the inventory decides who was faster.

use inventory_api::{AdjustRequest, Consistency, ReceiveRequest, Stock};
use orders_api::{DraftRefusal, messages};
use orders_http::{database_failed, inventory_refused};
use orders_pricing::virtual_location;
use orders_records::drafts::{DraftContent, StoredDraft};
use storefront_service::ProblemResponse;
use storefront_types::{CallContext, CommandId, LocationId, Problem, ProblemType, Quantity, Sku};
use uuid::Uuid;

use super::content::refused;
use crate::{app::App, staff_checkout::id_of};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    Free,
    /// A customer is on the payment page.
    Held,
    Sold,
    /// An edit or a deletion has begun.
    Withdrawn,
}

impl Unit {
    /// `None` if the inventory has not got it yet.
    fn of(stock: &Stock) -> Option<Self> {
        if stock.totals.sold > 0 {
            Some(Self::Sold)
        } else if stock.reserved() > 0 {
            Some(Self::Held)
        } else if stock.on_hand() > 0 {
            Some(Self::Free)
        } else {
            (stock.totals.received > 0).then_some(Self::Withdrawn)
        }
    }

    /// Why nobody else can have it.
    pub(super) fn refusal(self) -> Option<DraftRefusal> {
        match self {
            Self::Held => Some(DraftRefusal::Taken),
            Self::Sold => Some(DraftRefusal::Used),
            Self::Free | Self::Withdrawn => None,
        }
    }
}

pub(super) fn outdated() -> ProblemResponse {
    let problem = Problem::new(ProblemType::VersionConflict);
    problem.detail(messages::draft_outdated()).into()
}

fn location() -> Result<LocationId, ProblemResponse> {
    Ok(virtual_location().ok_or(ProblemType::Internal)?)
}

impl App {
    async fn read_unit(
        &self,
        context: &CallContext,
        sku: &Sku,
    ) -> Result<Option<Unit>, ProblemResponse> {
        let stock = self
            .inventory
            .stock(context, sku, Consistency::Linearizable);
        let stock = stock.await.map_err(inventory_refused)?;
        Ok(stock.as_ref().and_then(Unit::of))
    }

    /// The first caller creates the unit. All send the same command, so there is never a second one.
    async fn unit(&self, context: &CallContext, sku: &Sku) -> Result<Unit, ProblemResponse> {
        if let Some(known) = self.read_unit(context, sku).await? {
            return Ok(known);
        }
        let request = ReceiveRequest {
            id: CommandId::new(id_of(sku.as_str())),
            sku: sku.clone(),
            location: location()?,
            quantity: Quantity::new(1).map_err(|_| ProblemType::Internal)?,
        };
        let received = self.inventory.receive(context, &request).await;
        received.map_err(inventory_refused)?;
        let unit = self.read_unit(context, sku).await?;
        unit.ok_or_else(|| orders_http::unavailable(messages::inventory_unavailable()))
    }

    /// Also closes an open draft whose unit is sold.
    async fn unit_of(
        &self,
        context: &CallContext,
        draft: &StoredDraft,
    ) -> Result<Unit, ProblemResponse> {
        let unit = self.unit(context, &draft.unit()).await?;
        if unit == Unit::Sold {
            self.drafts().close(draft).await.map_err(database_failed)?;
        }
        Ok(unit)
    }

    /// Lets the inventory sell an open draft. After an edit that broke off, this takes a new version.
    pub(super) async fn offer(
        &self,
        context: &CallContext,
        draft: StoredDraft,
    ) -> Result<(StoredDraft, Unit), ProblemResponse> {
        let content = draft.open().map_err(refused)?;
        let unit = self.unit_of(context, &draft).await?;
        if unit != Unit::Withdrawn {
            return Ok((draft, unit));
        }
        let renewed = self.drafts().replace(&draft, Some(content)).await;
        let renewed = renewed.map_err(database_failed)?.ok_or_else(outdated)?;
        let unit = self.unit_of(context, &renewed).await?;
        Ok((renewed, unit))
    }

    /// Edits an open draft, or deletes it. Before that, nobody can buy its old terms any more.
    pub(super) async fn replace_draft(
        &self,
        context: &CallContext,
        draft: &StoredDraft,
        content: Option<&DraftContent>,
    ) -> Result<StoredDraft, ProblemResponse> {
        let sku = draft.unit();
        // It is created first, because the command of somebody who opens the link may still be on its way.
        let mut unit = self.unit_of(context, draft).await?;
        if unit == Unit::Free {
            let request = AdjustRequest {
                id: CommandId::new(Uuid::now_v7()),
                sku: sku.clone(),
                location: location()?,
                quantity: -1,
            };
            let adjusted = self.inventory.adjust(context, &request).await;
            adjusted.map_err(inventory_refused)?;
            unit = self.unit(context, &sku).await?;
        }
        if unit != Unit::Withdrawn {
            return Err(refused(unit.refusal().unwrap_or(DraftRefusal::Taken)));
        }
        let replaced = self.drafts().replace(draft, content).await;
        replaced.map_err(database_failed)?.ok_or_else(outdated)
    }
}
