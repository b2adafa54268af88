//! Who may see an order: its shopper, or a guest with the signed link and the postcode.

use http::HeaderMap;
use orders_api::{Order, messages};
use orders_http::{client, failed};
use orders_records::{OrderAggregate, Postcode};
use serde::Deserialize;
use storefront_service::{ProblemResponse, invalid, invalid_field};
use storefront_token::Viewer;
use storefront_types::{CallContext, OrderId, Problem, ProblemType};
use utoipa::IntoParams;

use crate::{app::App, transition::recorded};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct LinkQuery {
    /// From the order's `link`. Without it, the request needs the shopper's session.
    pub(crate) token: Option<String>,
    /// The postcode of the delivery address. A request with `token` needs it.
    pub(crate) postal_code: Option<String>,
}

pub(crate) fn unreadable(error: &(dyn std::error::Error + 'static)) -> ProblemResponse {
    failed(error, messages::orders_unavailable())
}

/// What a limited token signs. It opens the order without its digital goods.
fn limited(id: OrderId) -> String {
    format!("order {id} without digital goods")
}

impl App {
    /// Records an accepted order first, if PostgreSQL lacks it.
    pub(crate) async fn aggregate(
        &self,
        context: &CallContext,
        id: OrderId,
    ) -> Result<Option<OrderAggregate>, ProblemResponse> {
        match self
            .states
            .read(id)
            .await
            .map_err(|error| unreadable(&error))?
        {
            None if recorded(self, context, id).await? => self
                .states
                .read(id)
                .await
                .map_err(|error| unreadable(&error)),
            found => Ok(found),
        }
    }

    /// The token for someone who knows the number, the postcode and the contact. Staff know these too,
    /// so only the link in the shopper's messages leads to codes and files.
    pub(crate) fn token_of_found(&self, order: &OrderAggregate) -> Option<String> {
        if order.priced.has_digital_goods() {
            return self.links.sign(&limited(order.id));
        }
        // The link ends with its token.
        let link = self.links.link(order.id)?;
        Some(link.split_once("token=")?.1.to_owned())
    }

    /// The order as the holder of this token sees it. Without a token, the caller is its shopper.
    pub(crate) async fn shown_to(&self, aggregate: &OrderAggregate, token: Option<&str>) -> Order {
        let is_current = |token| {
            self.links.recipient_of_link(aggregate.id, token) == Some(aggregate.contact_version)
        };
        let viewer = match token.is_none_or(is_current) {
            true => Viewer::Buyer,
            false => Viewer::Other,
        };
        self.shown(aggregate, viewer).await
    }

    /// An unknown order and a wrong token get the same response.
    pub(crate) async fn linked(
        &self,
        context: &CallContext,
        id: OrderId,
        token: &str,
    ) -> Result<Option<OrderAggregate>, ProblemResponse> {
        if self.links.recipient_of_link(id, token).is_none()
            && !self.links.has_signed(&limited(id), token)
        {
            return Err(ProblemType::NotFound.into());
        }
        self.aggregate(context, id).await
    }

    /// The order of the shopper who sends the request, or of a guest who has the order's link and
    /// knows the postcode.
    pub(crate) async fn authorized(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        id: &str,
        link: &LinkQuery,
    ) -> Result<OrderAggregate, ProblemResponse> {
        let id: OrderId = id
            .parse()
            .map_err(|_| invalid_field("id", messages::invalid_order_id()))?;
        let missing = || ProblemResponse::from(ProblemType::NotFound);
        let Some(token) = &link.token else {
            let shopper = self.sessions.needed(headers)?.sub;
            let order = self.aggregate(context, id).await?.ok_or_else(missing)?;
            let owns = self
                .orders
                .owns(shopper, order.shopper, order.contact.as_ref());
            let owns = owns.await.map_err(|error| unreadable(&error))?;
            return owns.then_some(order).ok_or_else(missing);
        };
        let guess = link.postal_code.as_deref();
        let guess = guess
            .ok_or_else(|| invalid("postal_code", "send the postcode of the delivery address"))?;
        let aggregate = self.linked(context, id, token).await?.ok_or_else(missing)?;
        self.check_postcode(&aggregate, client(headers).as_deref(), guess)
            .await?;
        Ok(aggregate)
    }

    pub(crate) async fn check_postcode(
        &self,
        order: &OrderAggregate,
        client: Option<&str>,
        guess: &str,
    ) -> Result<(), ProblemResponse> {
        let is_right = order.address.is_known_by(guess);
        let client = client.unwrap_or_default();
        if self.count_attempt(order.id, client, is_right).await? {
            return Ok(());
        }
        let detail = "this is not the postcode of the delivery address; correct it and try again";
        Err(Problem::new(ProblemType::Forbidden)
            .detail(detail)
            .invalid_param("postal_code", detail)
            .into())
    }

    /// Returns whether the guess is right. Fails after too many wrong ones.
    pub(crate) async fn count_attempt(
        &self,
        order: OrderId,
        client: &str,
        is_right: bool,
    ) -> Result<bool, ProblemResponse> {
        let checked = self.links.check_postcode(order, client, is_right).await;
        match checked.map_err(|error| unreadable(&error))? {
            Postcode::Right => Ok(true),
            Postcode::Wrong => Ok(false),
            Postcode::TooManyAttempts { wait } => {
                let minutes = wait.as_secs().div_ceil(60);
                let detail = format!("too many wrong answers; try again in {minutes} minutes");
                Err(Problem::new(ProblemType::TooManyRequests)
                    .detail(detail)
                    .retry_after(wait)
                    .into())
            }
        }
    }
}
