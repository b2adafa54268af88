//! The texts of the layer's refusals.

storefront_types::declare_messages! {
    read_only() = "this field is read-only; send it as you read it, or leave it out";
    key_reused() as idempotency_key_reused =
        "this Idempotency-Key belongs to another request; use a new one";
    response_lost() as idempotency_key_reused =
        "the first request with this Idempotency-Key changed something, but its response is lost; look at the result before you use a new key";
    still_running() as deadline_exceeded =
        "the first request with this Idempotency-Key has not ended; repeat this one in a few seconds";
}
