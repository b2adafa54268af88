//! A market with each payment method. It changes how the whole shop shows prices in dollars.

use deploy_api::ProcessKind;
use serde_json::json;

use crate::running::Running;

pub(crate) const ADDRESS: [(&str, &str); 5] = [
    ("name", "Ada Moreno"),
    ("line1", "Rua Augusta 1"),
    ("city", "Lisboa"),
    ("postal_code", "1100-048"),
    ("country", "PT"),
];

/// Takes money from Portugal in each way, and adds a place where shoppers pick up their orders.
pub(crate) async fn offer(running: &Running) {
    let ways = json!({
        "bank_transfer": {"is_on": true, "text": "IBAN PT50 0002 0123", "days": 7},
        "invoice": {"is_on": true, "text": "Within 14 days", "days": 14},
        "cash_on_delivery": {"is_on": true, "fee": 246},
        "at_pick_up": {"is_on": true, "text": "Cash or card"},
    });
    let market = json!({"id": "portugal", "currency": "USD", "countries": ["PT"], "default_country": "PT",
        "language": "en", "tax_included": true, "ways_to_pay": ways});
    let address = json!({"name": "Lisbon Lamps", "line1": "Rua do Carmo 2", "city": "Lisboa", "postal_code": "1200-093", "country": "PT"});
    let place = json!({"address": address, "hours": "Mon to Fri 9:00 to 18:00"});
    let method =
        json!({"id": "lisbon", "currency": "USD", "rates": [{"price": 0}], "pick_up": place});
    for (path, setting) in [("markets", market), ("shipping", method)] {
        let (status, answer) = running
            .staff(ProcessKind::Orders)
            .post(path, &setting)
            .await
            .parts();
        // Another test may have created it.
        assert!([201, 409].contains(&status), "{status}: {answer}");
    }
}
