//! What the shop still owes on gift cards.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use axum::extract::State;
use http::StatusCode;
use inventory_api::{MAX_SHELVES, Stock};
use orders_api::messages;
use orders_db::within;
use orders_http::{Answer, database_failed, unavailable};
use orders_pricing::gift_card_of;
use orders_records::gift_cards::withheld;
use serde::Serialize;
use storefront_service::{ProblemResponse, background_context, private};
use storefront_types::{Currency, GIFT_CARD_PREFIX, Money, Problem, Sku};
use tokio::time::Instant;
use utoipa::ToSchema;

use crate::app::App;

/// After this time, the response has the sums of the cards that were read so far. The dashboard waits
/// for 1.5 s.
const READ_BUDGET: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize, ToSchema)]
pub(super) struct GiftCardTotals {
    /// The sum of today's balances in each currency, with those of blocked cards.
    balances: Vec<Money>,
    /// `false` if the shop has more cards than it could read in time, so that it owes more.
    is_complete: bool,
}

/// A blocked card gets back what is withheld of it, except for the `refunded` part.
pub(super) fn balance(stock: &Stock, refunded: i64) -> i64 {
    (stock.on_hand().cast_signed() + withheld(stock) - refunded).max(0)
}

impl App {
    /// The stock of up to [`MAX_SHELVES`] cards by id. The inventory lacks a new card for a second.
    async fn stock_of_cards<'a>(
        &self,
        ids: impl Iterator<Item = &'a String>,
    ) -> Result<HashMap<String, Stock>, ProblemResponse> {
        let skus: Vec<Sku> = ids
            .filter_map(|id| Sku::parse(&format!("{GIFT_CARD_PREFIX}{id}")).ok())
            .collect();
        if skus.is_empty() {
            return Ok(HashMap::new());
        }
        let read = self.inventory.shelves(&background_context(), &skus).await;
        let read = read.map_err(|_| unavailable(messages::inventory_unavailable()))?;
        let stocks = read.items.into_iter().map(|item| item.stock);
        Ok(stocks
            .filter_map(|stock| Some((gift_card_of(&stock.sku)?.to_owned(), stock)))
            .collect())
    }
}

/// Returns what is left on all gift cards.
#[utoipa::path(get, path = "/admin/v1/gift-card-totals", operation_id = "gift_card_totals", extensions(("x-permission" = json!("gift-cards"))),
    responses((status = 200, body = GiftCardTotals), (status = 503, body = Problem)))]
pub(super) async fn show(State(app): State<Arc<App>>) -> Answer {
    let until = Instant::now() + READ_BUDGET;
    let mut sums = BTreeMap::<Currency, i64>::new();
    let mut last = String::new();
    let is_complete = loop {
        let page = sqlx::query_as::<_, (String, String, i64, i64)>(
            "select id, currency::text, amount, refunded from gift_card where id > $1 order by id limit $2",
        );
        let page = page.bind(&last).bind(MAX_SHELVES as i64);
        let cards = within(page.fetch_all(&app.sql))
            .await
            .map_err(database_failed)?;
        let stocks = app.stock_of_cards(cards.iter().map(|(id, ..)| id)).await?;
        let is_last = cards.len() < MAX_SHELVES;
        for (id, currency, amount, refunded) in cards {
            let left = stocks
                .get(&id)
                .map_or(amount - refunded, |stock| balance(stock, refunded));
            if let Ok(currency) = currency.parse() {
                *sums.entry(currency).or_default() += left;
            }
            last = id;
        }
        if is_last || Instant::now() > until {
            break is_last;
        }
    };
    let balances = sums
        .into_iter()
        .map(|(currency, sum)| Money::new(sum, currency))
        .collect();
    Ok(private(
        StatusCode::OK,
        &GiftCardTotals {
            balances,
            is_complete,
        },
    ))
}
