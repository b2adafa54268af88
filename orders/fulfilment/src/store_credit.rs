//! The store credit and the exchanges of an order, as staff see them.

use orders_api::{Exchange, ExchangeState, LinkedOrder, OrderDetail};
use orders_records::{OrderAggregate, drafts::StoredDraft};
use storefront_service::ProblemResponse;
use uuid::Uuid;

use crate::{app::App, redaction::may_see_secrets};

pub(crate) fn exchange_of(id: Uuid, draft: Option<&StoredDraft>) -> Exchange {
    let state = match draft {
        None => ExchangeState::Unfinished,
        Some(draft) if draft.order.is_some() => ExchangeState::Placed,
        Some(draft) if draft.content.is_some() => ExchangeState::Open,
        Some(_) => ExchangeState::Deleted,
    };
    let order = draft.and_then(|draft| draft.order).map(LinkedOrder::from);
    Exchange { id, state, order }
}

impl App {
    pub(crate) async fn add_store_credit(
        &self,
        order: &OrderAggregate,
        detail: &mut OrderDetail,
    ) -> Result<(), ProblemResponse> {
        for (_, replacement) in order.exchanges() {
            let draft = self.find_draft(replacement.draft_id).await?;
            let exchange = exchange_of(replacement.draft_id, draft.as_ref());
            detail.exchanges.push(exchange);
        }
        detail.store_credit = order.store_credit(may_see_secrets().then_some(&self.links));
        Ok(())
    }
}
