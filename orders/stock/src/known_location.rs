//! Checks the location that a command names, and asks before a misspelt one becomes a new one. The
//! inventory accepts every name.

use inventory_api::Consistency;
use orders_api::messages;
use orders_http::calling_seller;
use orders_pricing::{is_redemption, virtual_location};
use orders_records::places::PLACEHOLDER;
use storefront_service::{ProblemResponse, background_context, invalid_field};
use storefront_types::{LocationId, Message, Sku};
use texts::lookup::{self, Found};

use crate::{debts::is_virtual, history::StockHistory};

/// SKUs that show where a new shop has its stock.
const FIRST: u32 = 50;

/// The letters and digits of a name. People confuse `eu1` with `eu-1`.
fn letters(name: &str) -> String {
    name.chars().filter(|c| *c != '-').collect()
}

/// Returns a question, with names that are like it, if a location is unknown. Programs may add a
/// location without saying so (`None`), unless it only lacks a hyphen.
fn question(
    location: &str,
    known: &[String],
    is_new: Option<bool>,
) -> Option<(Message, Vec<String>)> {
    let is_known = known.iter().any(|name| name == location);
    if is_known || known.is_empty() || is_new == Some(true) {
        return None;
    }
    let same = known.iter().find(|name| letters(name) == letters(location));
    let like = match (
        same,
        lookup::find(location, known.iter().map(String::as_str)),
    ) {
        (Some(same), _) => vec![same.as_str()],
        (None, _) if is_new.is_none() => return None,
        (None, Found::Known(name)) => vec![name],
        (None, Found::Like(like)) => like,
    };

    let reason = match like[..] {
        [] => messages::unlisted_location(location, known.join(", ")),
        _ => lookup::suggest(messages::new_location(location), &like),
    };
    Some((reason, like.into_iter().map(str::to_owned).collect()))
}

impl StockHistory {
    /// Refuses an unknown location with a question. `is_new` in the same request answers it.
    pub(crate) async fn check_location(
        &self,
        field: &str,
        sku: Option<&Sku>,
        location: &LocationId,
        is_new: Option<bool>,
    ) -> Result<(), ProblemResponse> {
        let Some((reason, like)) = self.question_about(field, sku, location, is_new).await? else {
            return Ok(());
        };
        let ProblemResponse(problem) = invalid_field(field, reason);
        Err(problem
            .member("like", like)
            .member("confirm", "is_new")
            .into())
    }

    /// Refuses an unknown location, for a command that cannot add one.
    pub async fn check_known_location(
        &self,
        field: &str,
        sku: &Sku,
        location: &LocationId,
    ) -> Result<(), ProblemResponse> {
        match self
            .question_about(field, Some(sku), location, Some(false))
            .await?
        {
            Some((reason, _)) => Err(invalid_field(field, reason)),
            None => Ok(()),
        }
    }

    async fn question_about(
        &self,
        field: &str,
        sku: Option<&Sku>,
        location: &LocationId,
        is_new: Option<bool>,
    ) -> Result<Option<(Message, Vec<String>)>, ProblemResponse> {
        if Some(location) == virtual_location().as_ref() {
            return Err(invalid_field(field, messages::virtual_location()));
        }
        if let Some(seller) = calling_seller() {
            let known = self.locations_of(&seller).await;
            return Ok(question(location.as_str(), &known, is_new));
        }
        let mut known = self.locations().await.unwrap_or_default();
        if known.iter().any(|name| name == location.as_str()) || is_new == Some(true) {
            return Ok(None);
        }
        // The list follows the inventory with some seconds' delay.
        let context = background_context();
        let now = match sku {
            Some(sku) => {
                self.inventory
                    .stock(&context, sku, Consistency::Local)
                    .await
            }
            None => Ok(None),
        };
        let first = self.inventory.stock_page(&context, FIRST, None).await;
        let stocks = now.ok().flatten().into_iter();
        let stocks = stocks.chain(first.map(|page| page.items).unwrap_or_default());
        let goods = stocks.filter(|stock| !is_redemption(&stock.sku));
        known.extend(goods.flat_map(|stock| {
            let places = stock.locations.into_iter().filter(|at| !is_virtual(at));
            places.map(|at| at.location.as_str().to_owned())
        }));
        known.sort_unstable();
        known.dedup();
        // The placeholder of goods without stock does not make the first location a second one.
        known.retain(|name| name != PLACEHOLDER || name == location.as_str());
        Ok(question(location.as_str(), &known, is_new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_add_locations_and_people_are_asked() {
        let known = ["eu-1", "main-street"].map(str::to_owned);
        for (location, is_new, like) in [
            ("eu-1", Some(false), None),
            ("eu1", Some(false), Some(vec!["eu-1"])),
            ("eu1", None, Some(vec!["eu-1"])),
            ("mainstreet", None, Some(vec!["main-street"])),
            ("eu1", Some(true), None),
            ("eu-2", None, None),
            ("eu-2", Some(false), Some(vec!["eu-1"])),
            ("warehouse", None, None),
            ("warehouse", Some(false), Some(vec![])),
        ] {
            let asked = question(location, &known, is_new).map(|(_, like)| like);
            let like = like.map(|like| like.into_iter().map(str::to_owned).collect());
            assert_eq!(asked, like, "{location} {is_new:?}");
        }
        assert_eq!(
            question("eu1", &[], Some(false)),
            None,
            "the first location"
        );
        let (reason, _) = question("warehouse", &known, Some(false)).unwrap();
        assert!(reason.text.ends_with("eu-1, main-street"), "{reason}");
    }
}
