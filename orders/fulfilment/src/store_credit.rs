//! The store credit and the exchanges of an order, as staff see them.

use orders_api::StoreCredit;
use orders_records::{OrderAggregate, drafts::StoredDraft};
use serde::Serialize;
use storefront_service::ProblemResponse;
use utoipa::ToSchema;
use uuid::Uuid;

use crate::{app::App, drafts::linked::LinkedOrder, redaction::may_see_secrets};

#[derive(Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum ExchangeState {
    /// The customer has the store credit, but the shop has not saved the draft. `finish` does.
    Unfinished,
    /// The draft waits for its payment link to be paid, or for stock.
    Open,
    Placed,
    /// Staff deleted the draft. The customer keeps the store credit.
    Deleted,
}

/// A refund whose store credit pays for a draft.
#[derive(Serialize, ToSchema)]
pub(crate) struct Exchange {
    /// Also the id of its draft.
    id: Uuid,
    #[schema(inline)]
    state: ExchangeState,
    /// The order of the replacement.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(inline)]
    order: Option<LinkedOrder>,
}

impl Exchange {
    pub(crate) fn of(id: Uuid, draft: Option<&StoredDraft>) -> Self {
        let state = match draft {
            None => ExchangeState::Unfinished,
            Some(draft) if draft.order.is_some() => ExchangeState::Placed,
            Some(draft) if draft.content.is_some() => ExchangeState::Open,
            Some(_) => ExchangeState::Deleted,
        };
        let order = draft.and_then(|draft| draft.order).map(LinkedOrder::from);
        Self { id, state, order }
    }
}

#[derive(Serialize, ToSchema)]
pub(crate) struct IssuedCredit {
    /// The gift cards that refunds have issued, the oldest first. Only `GET` has this field and the next.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(inline)]
    store_credit: Vec<StoreCredit>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(inline)]
    exchanges: Vec<Exchange>,
}

impl App {
    pub(crate) async fn issued_credit(
        &self,
        order: &OrderAggregate,
    ) -> Result<IssuedCredit, ProblemResponse> {
        let mut exchanges = Vec::new();
        for (_, replacement) in order.exchanges() {
            let draft = self.find_draft(replacement.draft_id).await?;
            exchanges.push(Exchange::of(replacement.draft_id, draft.as_ref()));
        }
        Ok(IssuedCredit {
            store_credit: order.store_credit(may_see_secrets().then_some(&self.links)),
            exchanges,
        })
    }
}
