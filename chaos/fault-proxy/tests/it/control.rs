//! The control API rejects wrong tokens and invalid faults.

use serde_json::json;
use test_support::Client;

use super::proxy::{Proxy, TOKEN};

#[tokio::test]
async fn wrong_tokens_and_invalid_faults_are_rejected() {
    let proxy = Proxy::start().await;
    let control = Client::new(&proxy.control).with_token(TOKEN);
    control.get("/v1/links").token("guess").await.expect(403);
    control.get("/readyz").token("guess").await.expect(200);
    let good =
        json!({"links": ["a>b"], "condition": {"forward": {"latency_us": 5}}, "lease_ms": 5000});
    for (field, bad, names) in [
        ("links", json!(["a>c"]), "links"),
        ("links", json!([]), "links"),
        ("lease_ms", json!(0), "lease_ms"),
        ("lease_ms", json!(60_001), "lease_ms"),
        ("condition", json!({}), "condition"),
        (
            "condition",
            json!({"forward": {"latency_us": 60_000_001}}),
            "condition",
        ),
        (
            "condition",
            json!({"forward": {"speed": 1}}),
            "condition.forward.speed",
        ),
        (
            "condition",
            json!({"forward": {"bytes_per_s": 0}}),
            "condition.forward.bytes_per_s",
        ),
    ] {
        let mut fault = good.clone();
        fault[field] = bad.clone();
        let (status, said) = control.put("/v1/faults/x", fault).await.parts();
        assert_eq!(status, 400, "{bad}: {said}");
        assert_eq!(
            said["invalid_params"][0]["name"].as_str(),
            Some(names),
            "{bad}: {said}"
        );
    }
    assert!(proxy.view().await.faults.is_empty());
    control.put("/v1/faults/x", good).await.expect(204);
    assert_eq!(proxy.view().await.now.forward.latency_us, 5);
    control.delete("/v1/faults/x").await.expect(204);
    control.delete("/v1/faults/x").await.expect(404);
    let lease = json!({"lease_ms": 5});
    control.post("/v1/faults/x/renew", lease).await.expect(404);
}
