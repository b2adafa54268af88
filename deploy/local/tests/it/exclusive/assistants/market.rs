//! A shop that sells flowers to Norway, where no other test sells, and that serves assistants.

use deploy_api::{ProcessKind, assistant::PROFILE};
use serde_json::{Value, json};
use test_support::eventually;

use super::platform::{Platform, line_items, text};
use crate::running::Running;

const FLOWERS: &str = "\
Handle,Title,Body (HTML),Type,Tags,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Inventory Qty,Variant Price
ucp-tulips,Zanthe Tulips,<p>Fresh &amp; <b>bright</b></p>,Zanthe > Cut,,Color,Red,Size,Small,TULIP-red-s,50,12.00
ucp-tulips,,,,,,Red,,Large,TULIP-red-l,0,20.00
ucp-tulips,,,,,,White,,Small,TULIP-white-s,50,14.00
ucp-gardenia,Zanthe Gardenia,,Zanthe > Cut,,Title,Default Title,,,GARDENIA,0,20.00
ucp-shears,Zanthe Shears,,Zanthe > Tools,Blades,Title,Default Title,,,SHEARS,50,30.00
ucp-vase,Zanthe Vase,,Zanthe > Tools,,Title,Default Title,,,VASE,50,8.00
ucp-can,Quorle Can,,Quorle,,Title,Default Title,,,\"CAN-1,5l\",50,9.00
ucp-house,Quorle Greenhouse,,Quorle,,Color,Green,,,GREENHOUSE-aluminium-frame-polycarbonate-panels-250x190-green,50,300.00
ucp-house,,,,,,Grey,,,GREENHOUSE-aluminium-frame-polycarbonate-panels-250x190-grey,50,310.00
";

pub(super) struct Market {
    pub(super) running: Running,
    /// It has an API key, and its edge is the one farthest from PostgreSQL.
    pub(super) platform: Platform,
    pub(super) first_edge: String,
}

fn settings() -> [(&'static str, Value); 6] {
    let all = ["product", "order", "shipping"];
    let discount = |id: &str, code: &str, effect: Value| json!({"id": id, "code": code, "combines_with": all, "effect": effect});
    [
        (
            "markets",
            json!({"id": "norway", "currency": "USD", "countries": ["NO"], "default_country": "NO", "language": "en", "tax_included": false, "shipping_tax": "like_goods"}),
        ),
        (
            "taxes",
            json!({"id": "norway", "country": "NO", "rates": {"standard": 250_000}}),
        ),
        (
            "shipping",
            json!({"id": "fjord-express", "currency": "USD", "zones": [{"country": "NO"}], "rates": [{"price": 1_000}], "days": {"from": 1, "to": 2}}),
        ),
        (
            "discounts",
            discount("free-fjord", "FJORD", json!({"kind": "free_shipping"})),
        ),
        (
            "discounts",
            discount(
                "twenty-off",
                "TULIP20",
                json!({"kind": "products", "off": {"ppm": 200_000}}),
            ),
        ),
        (
            "discounts",
            discount(
                "ten-off",
                "TULIP10",
                json!({"kind": "order", "off": {"ppm": 100_000}}),
            ),
        ),
    ]
}

/// A whole checkout for this option of delivery.
pub(super) fn checkout(lines: &[(&str, u32)], option: &str, codes: &[&str]) -> Value {
    let to = json!({"street_address": "Storgata 1", "address_locality": "Oslo", "postal_code": "0155", "address_country": "NO"});
    let method = json!({"type": "shipping", "destinations": [to], "groups": [{"id": "parcel", "selected_option_id": option}]});
    json!({
        "line_items": line_items(lines),
        "buyer": {"first_name": "Ada", "last_name": "Berg", "email": "ada.berg@example.org"},
        "fulfillment": {"methods": [method]},
        "discounts": {"codes": codes},
    })
}

impl Market {
    /// Changes the settings for assistants, and returns the answer.
    pub(super) async fn set(running: &Running, patch: &Value) -> Value {
        let staff = running.staff(ProcessKind::Orders);
        let before = staff.get("assistants").await;
        let change = staff.patch("assistants", patch);
        change
            .header("if-match", before.header("etag"))
            .await
            .json()
    }

    /// `name` is the platform's. Wrong codes count for it, so each test has its own.
    pub(super) async fn open(name: &str) -> Self {
        let running = Running::exclusive().await;
        running.sell(FLOWERS).await;
        for (path, setting) in settings() {
            let (status, answer) = running
                .staff(ProcessKind::Orders)
                .post(path, &setting)
                .await
                .parts();
            // Another test may have created it.
            assert!([201, 409].contains(&status), "{status}: {answer}");
        }
        Self::set(&running, &json!({"platforms": null})).await;
        let patch = json!({
            "is_on": true, "checkouts_without_proof": false, "hidden_tags": ["blades"], "has_feed": false,
            "platforms": {name: {"profile": PROFILE}},
        });
        assert_eq!(Self::set(&running, &patch).await["is_on"], true);
        let path = format!("assistants/platforms/{name}/key");
        let (_, key) = running
            .staff(ProcessKind::Orders)
            .post(&path, json!({}))
            .await
            .parts();
        let edges = running.edges();
        let platform = Platform {
            edge: edges[edges.len() - 1].clone(),
            profile: PROFILE.to_owned(),
            key: Some(text(&key["secret"]).to_owned()),
        };
        let market = Self {
            running,
            platform,
            first_edge: edges[0].clone(),
        };
        market.until_known(&market.first_edge).await;
        market.until_known(&market.platform.edge).await;
        market
    }

    /// Waits until the region of an edge has the key, the stock and the settings.
    async fn until_known(&self, edge: &str) {
        let platform = Platform {
            edge: edge.to_owned(),
            ..self.platform.clone()
        };
        // A code that is not known yet would count as a guess. The method was created just before them.
        for codes in [&[][..], &["TULIP10"]] {
            let wish = checkout(&[("VASE", 1)], "fjord-express", codes);
            eventually("the edge to know the market", async || {
                let (_, answer) = platform.post("/checkout-sessions", &wish).await;
                let applied = answer["discounts"]["applied"].as_array()?.len();
                (answer["status"] == "requires_escalation" && applied == codes.len()).then_some(())
            })
            .await;
        }
    }
}
