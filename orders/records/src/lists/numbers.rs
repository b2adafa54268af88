//! Finds many orders by their numbers.

use orders_api::order_number;
use orders_db::{DatabaseError, within};
use storefront_types::OrderId;
use uuid::Uuid;

use super::search::{is_same_number, order_digits};
use crate::StateStore;

impl StateStore {
    /// Returns the order that each text names by its id or its number. It does not check that an id
    /// exists.
    pub async fn ids_of(&self, texts: &[String]) -> Result<Vec<Option<OrderId>>, DatabaseError> {
        let digits: Vec<String> = texts.iter().filter_map(|text| order_digits(text)).collect();
        // The index also has the words of names, which anybody can choose.
        let find = sqlx::query_scalar::<_, Uuid>(
            "select id from shop_order
             where order_words(id, contact, delivery_address) @@ any($1::text[]::tsquery[])
                 and right(id::text, 12) = any($1::text[]) and not is_test",
        );
        let found = match digits.is_empty() {
            true => Vec::new(),
            false => within(find.bind(&digits).persistent(false).fetch_all(&self.sql)).await?,
        };
        let found = found.into_iter().map(OrderId::new);
        let found: Vec<(OrderId, String)> = found.map(|id| (id, order_number(id))).collect();
        let id_of = |text: &String| {
            text.parse::<OrderId>().ok().or_else(|| {
                let mut named = found
                    .iter()
                    .filter(|(_, number)| is_same_number(text, number));
                // Two orders can share a number, and a guess would ship the wrong one.
                let (id, _) = named.next()?;
                named.next().is_none().then_some(*id)
            })
        };
        Ok(texts.iter().map(id_of).collect())
    }
}
