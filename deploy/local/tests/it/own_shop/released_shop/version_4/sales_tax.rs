//! Local tax rates in Texas, and an order of an integration that paid one.

use deploy_api::ProcessKind::Orders;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::until;
use time::OffsetDateTime;

use crate::{
    own_shop::released_shop::requests::{edit, get, id, once, post, publish},
    running::Running,
    stores::receive,
};

const BOOTS: &str = "BOOTS";
const PRICE: i64 = 4_000;

const RATES: &str = "State,ZipCode,TaxRegionName,EstimatedCombinedRate\n\
    TX,78701,AUSTIN,0.082500\nTX,79901,EL PASO,0.080000\n";
const AUSTIN: &str = "78701";
const AUSTIN_TAX: i64 = 330;

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct SalesTax {
    /// Paid boots for Austin.
    order: String,
    /// The date of the order.
    day: String,
}

fn boots_to(zip: &str) -> Value {
    let address = json!({"name": "Ada", "line1": "1 Main St", "city": "Town", "region": "TX", "postal_code": zip, "country": "US"});
    json!({"delivery_address": address, "currency": "USD", "lines": [{"sku": BOOTS, "quantity": 1}]})
}

async fn tax_is(running: &Running, zip: &str, tax: i64) {
    let mut order = boots_to(zip);
    order["only_price"] = true.into();
    until(&format!("a tax of {tax} in {zip}"), async || {
        let quote = running.staff(Orders).post("orders", &order).new_key();
        quote.await.json()["tax"]["amount"] == tax
    })
    .await;
}

impl SalesTax {
    pub(super) async fn fill(running: &Running) -> Self {
        let staff = running.staff(Orders);
        let variant = json!({"price": {"amount": PRICE, "currency": "USD"}});
        publish(
            running,
            json!({"title": "Boots", "variants": {BOOTS: variant}}),
        )
        .await;
        receive(running, BOOTS, 5).await;
        let texas =
            json!({"id": "US-TX", "country": "US", "region": "TX", "rates": {"standard": 62_500}});
        post(running, "taxes", texas).await;
        let upload = || staff.request(Method::PUT, "local-tax-rates/TX");
        once(|| upload().header("content-type", "text/csv").body(RATES)).await;
        tax_is(running, AUSTIN, AUSTIN_TAX).await;

        let order = id(&post(running, "orders", boots_to(AUSTIN)).await);
        post(running, &format!("orders/{order}/pay"), json!({})).await;
        let fields =
            json!({"external_id": "SO-1", "metadata": {"channel": "fax"}, "tags": ["erp"]});
        edit(&staff, Method::PATCH, &format!("orders/{order}"), fields).await;
        let day = OffsetDateTime::now_utc().date().to_string();
        let filled = Self { order, day };
        until("Austin in the tax report", async || {
            let report = get(running, &filled.report()).await;
            report.to_string().contains("AUSTIN")
        })
        .await;
        filled
    }

    fn report(&self) -> String {
        format!("accounting/tax?from={0}&to={0}", self.day)
    }

    pub(super) fn paths(&self) -> Vec<String> {
        vec![
            "local-tax-rates".to_owned(),
            "orders?external_id=SO-1".to_owned(),
            format!("orders/{}", self.order),
            self.report(),
        ]
    }

    pub(super) async fn sell_on(&self, running: &Running) {
        // Dallas has the rate of the state.
        for (zip, tax) in [(AUSTIN, AUSTIN_TAX), ("79901", 320), ("75201", 250)] {
            tax_is(running, zip, tax).await;
        }
        let cancel = format!("orders/{}/cancel", self.order);
        let cancelled = post(running, &cancel, json!({})).await;
        assert_eq!(
            cancelled["balance"]["owed"]["amount"],
            -(PRICE + AUSTIN_TAX)
        );
    }
}
