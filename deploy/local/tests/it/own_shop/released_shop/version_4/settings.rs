//! Settings with other values than those of a new shop.

use deploy_api::ProcessKind::{Notifications, Orders};
use reqwest::Method;
use serde_json::json;

use crate::{own_shop::released_shop::requests::edit, running::Running};

/// In the admin API of `orders`.
pub(super) const PATHS: [&str; 4] = [
    "business",
    "checkout-settings",
    "markets/germany",
    "quote-hook",
];

pub(super) async fn fill(running: &Running) {
    let staff = running.staff(Orders);
    let business = json!({"country": "DE", "email": "hello@shop.example", "phone": "+49301234567"});
    let hook = json!({"on_failure": "refuse", "timeout_ms": 800});
    for (path, change) in [
        ("business", business),
        (
            "checkout-settings",
            json!({"requires_payment_method": true}),
        ),
        ("markets/germany", json!({"return_days": 30})),
        ("quote-hook", hook),
    ] {
        edit(&staff, Method::PATCH, path, change).await;
    }
    let wanted = json!({"new_order": false, "cancellation": true, "return_request": false});
    let messages = running.staff(Notifications);
    messages
        .put("merchant-notifications", wanted)
        .await
        .expect(200);
}
