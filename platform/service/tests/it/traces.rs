//! Requests that belong together reach an OpenTelemetry collector as one trace.

use std::sync::{Arc, Mutex};

use axum::{Router, body::Bytes, routing::post};
use storefront_service::{Instance, TraceArgs, init_logging};
use test_support::serve_mock;

use super::start;

#[tokio::test(flavor = "multi_thread")]
async fn spans_of_sampled_requests_name_their_caller() {
    let received = Arc::new(Mutex::new(Vec::<u8>::new()));
    let collected = received.clone();
    let collector = Router::new().route(
        "/v1/traces",
        post(async move |body: Bytes| collected.lock().unwrap().extend(body)),
    );
    let otlp_endpoint = Some(format!("http://{}", serve_mock(collector).await));
    let instance = Instance {
        service: "shop",
        name: "one",
        region: "eu",
    };
    let traces = TraceArgs {
        otlp_endpoint,
        otlp_sample_ratio: 1.0,
    };
    init_logging(instance, &traces);

    let running = start().await;
    // Returns the header that the request would send to another service.
    let call = async |caller: &str| {
        let request = running.http.get("/context");
        request.header("traceparent", caller).await.text
    };
    let first = call("").await;
    let second = call(&first).await;
    let skipped = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00";
    assert_eq!(call(skipped).await, skipped);
    running.shutdown.cancel();
    running.done.await.unwrap().unwrap();

    // OTLP contains ids as they are, so no decoder is necessary.
    let received = received.lock().unwrap();
    let count = |header: &str, part: usize| {
        let hex = header.split('-').nth(part).unwrap();
        let id = u128::from_str_radix(hex, 16).unwrap().to_be_bytes();
        let id = &id[id.len() - hex.len() / 2..];
        received
            .windows(id.len())
            .filter(|bytes| *bytes == id)
            .count()
    };
    assert_eq!(count(&first, 1), 2, "{first} {second}");
    assert_eq!(count(&second, 1), 2, "{first} {second}");
    assert_eq!(count(skipped, 1), 0, "{first} {second}");
    assert_eq!(count(&first, 2), 2, "the second span names the first one");
    assert_eq!(count(&second, 2), 1, "the second span names the first one");
}
