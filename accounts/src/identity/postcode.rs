//! A phone number that nobody used for weeks may have a new owner. The old one knows the postcode of
//! an order.

use orders_api::{Address, paths};
use serde_json::Value;
use storefront_service::ProblemResponse;
use storefront_types::{CallContext, Problem, ProblemType, ShopperId};

use super::contact::Contact;
use crate::{
    lists,
    state::{Accounts, database_error},
};

/// Wrong postcodes until the number opens only a new account. The new owner of a number often lives
/// in the same town, and could try its postcodes.
const MAX_WRONG: i32 = 5;

pub(super) fn needed(reason: &str) -> ProblemResponse {
    let detail = "this phone number was not used for a long time; send the code again, with the postcode of an earlier order, or as a new customer";
    Problem::new(ProblemType::Forbidden)
        .detail(detail)
        .invalid_param("postal_code", reason)
        .member("needs", "postal_code")
        .into()
}

impl Accounts {
    /// Fails unless the shopper knows a postcode of the account. An account without an address or an
    /// order has none to ask for.
    pub(super) async fn check_postcode(
        &self,
        context: &CallContext,
        account: ShopperId,
        contact: &Contact,
        entered: Option<&str>,
    ) -> Result<(), ProblemResponse> {
        let mut known = lists::read_addresses(self, account).await?;
        known.extend(self.ordered_to(context, account).await?);
        let Some(entered) = entered.filter(|_| !known.is_empty()) else {
            return if known.is_empty() {
                Ok(())
            } else {
                Err(needed("enter the postcode of an earlier order"))
            };
        };
        // Each attempt counts before the comparison.
        let count = sqlx::query_scalar::<_, i32>(
            "update contact set wrong_postcodes = wrong_postcodes + 1 where address = $1 returning wrong_postcodes",
        );
        let wrong = count
            .bind(contact.as_str())
            .fetch_optional(&self.sql)
            .await
            .map_err(|error| database_error(&error))?;
        if wrong.is_some_and(|wrong| wrong > MAX_WRONG) {
            return Err(needed(
                "too many postcodes were wrong; continue as a new customer",
            ));
        }
        if known.iter().any(|address| address.is_known_by(entered)) {
            Ok(())
        } else {
            Err(needed("no order went to this postcode; correct it"))
        }
    }

    async fn ordered_to(
        &self,
        context: &CallContext,
        account: ShopperId,
    ) -> Result<Vec<Address>, ProblemResponse> {
        let path = paths::CUSTOMER_DATA.replace("{id}", &account.to_string());
        let answer = self.others.orders.get(context, &path).await;
        let data = answer
            .ok()
            .filter(|answer| answer.status().is_success())
            .and_then(|answer| serde_json::from_slice::<Value>(answer.body()).ok())
            .ok_or_else(|| {
                Problem::new(ProblemType::Unavailable).detail(
                    "the shop cannot check this phone number now; try again in a few seconds",
                )
            })?;
        let orders = data["orders"].as_array().into_iter().flatten();
        Ok(orders
            .filter_map(|order| serde_json::from_value(order["delivery_address"].clone()).ok())
            .collect())
    }
}
