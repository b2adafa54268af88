//! Checks that a shop takes orders.

use serde_json::json;

use crate::{
    mailbox::{message, new_email},
    running::Running,
    shop::Api,
};

/// Orders something, and waits for the confirmation. The event of the order causes it.
pub(crate) async fn a_new_order_causes_an_event(running: &Running) {
    let api = Api::new(running);
    let shopper = api.register().await;
    shopper.add("CALM-1", 1).await.expect(200);
    let buyer = new_email();
    let request = shopper
        .checkout(json!({"contact": {"email": buyer}}))
        .new_key();
    request.await.expect_success();
    message(running, &buyer, "").await;
}
