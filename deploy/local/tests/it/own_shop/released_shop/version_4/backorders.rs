//! A SKU that owes units at two locations.

use deploy_api::ProcessKind::Orders;
use serde_json::{Value, json};
use test_support::until;

use crate::{
    own_shop::released_shop::requests::{buy_by_card, euros, get, post, publish},
    running::Running,
    shop::Api,
};

const SKU: &str = "TRESTLE";
const LIMIT: u64 = 6;

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Backorders {
    /// Three units from `depot`, which had one, and then two from `eu-1`, which had none.
    orders: [String; 2],
}

async fn stock(running: &Running) -> Value {
    get(running, &format!("stock/{SKU}")).await
}

/// The locations that lack units, and how many.
async fn missing(running: &Running) -> Value {
    let stock = stock(running).await;
    let levels = stock["locations"].as_array().unwrap().iter();
    let lacking = levels.filter(|level| level["missing"].as_u64() > Some(0));
    Value::from_iter(lacking.map(|level| json!([level["location"], level["missing"]])))
}

async fn receive(running: &Running, location: &str, quantity: u32) {
    let receipt = json!({"sku": SKU, "location": location, "quantity": quantity});
    post(running, "stock/receive", receipt).await;
}

impl Backorders {
    pub(super) async fn fill(running: &Running) -> Self {
        receive(running, "depot", 1).await;
        let variant = json!({"price": euros(2_000), "supply": "on_order", "in_advance": LIMIT, "backorder_days": 10});
        publish(
            running,
            json!({"title": "Trestle", "variants": {SKU: variant}}),
        )
        .await;
        until("the backorder limit", async || {
            stock(running).await["in_advance"]["units"] == LIMIT
        })
        .await;
        let buyer = Api::new(running).register().await;
        buyer.fill(&[(SKU, 3)]).await;
        let first = buy_by_card(running, &buyer).await;
        let count = json!({"sku": SKU, "location": "eu-1", "shelf": 0});
        post(running, "stock/count", count).await;
        buyer.fill(&[(SKU, 2)]).await;
        let second = buy_by_card(running, &buyer).await;
        assert_eq!(missing(running).await, json!([["depot", 2], ["eu-1", 2]]));
        Self {
            orders: [first, second],
        }
    }

    pub(super) fn paths(&self) -> Vec<String> {
        let orders = self.orders.iter();
        let orders = orders.flat_map(|id| [format!("orders/{id}"), format!("orders/{id}/places")]);
        orders.chain([format!("stock/{SKU}")]).collect()
    }

    /// One delivery serves both locations.
    pub(super) async fn sell_on(&self, running: &Running) {
        let parcel = json!({"carrier": "DHL"});
        let ship = |order: &str| format!("orders/{order}/ship");
        let early = running.staff(Orders).post(&ship(&self.orders[1]), &parcel);
        early.new_key().await.expect(409).has("sold in advance");
        receive(running, "depot", 4).await;
        assert_eq!(missing(running).await, json!([]));
        for order in &self.orders {
            let places = get(running, &format!("orders/{order}/places")).await;
            assert_eq!(places[0]["location"], "depot", "{places}");
            let shipped = post(running, &ship(order), parcel.clone()).await;
            assert_eq!(shipped["order"]["status"], "shipped");
        }
        assert_eq!(stock(running).await["in_advance"]["available"], LIMIT);
    }
}
