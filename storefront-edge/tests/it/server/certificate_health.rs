//! DNS must not send shoppers to an edge whose certificate their browsers refuse.

use test_support::{Client, free_address, until};
use time::{Duration, OffsetDateTime};

use super::{
    Edge, Origin,
    tls::{Files, NAME},
};

/// Waits for `200 sells`, or for `503 cannot_sell` with this reason.
pub(super) async fn health_becomes(edge: &Edge, refusal: Option<&str>) {
    until(refusal.unwrap_or("an edge that sells"), async || {
        let response = Client::new(edge.address).get("/health/region").await;
        let (code, body) = response.parts();
        let reason = body["reason"].as_str().unwrap_or_default();
        match refusal {
            None => code == 200 && body["status"] == "sells" && reason.is_empty(),
            Some(text) => code == 503 && body["status"] == "cannot_sell" && reason.contains(text),
        }
    })
    .await;
}

/// Both times count from now.
fn store(files: &Files, from: Duration, until: Duration) {
    let mut params = rcgen::CertificateParams::new([NAME.to_owned()]).unwrap();
    params.not_before = OffsetDateTime::now_utc() + from;
    params.not_after = OffsetDateTime::now_utc() + until;
    let key = rcgen::KeyPair::generate().unwrap();
    std::fs::write(files.key(), key.serialize_pem()).unwrap();
    std::fs::write(files.cert(), params.self_signed(&key).unwrap().pem()).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edge_sells_only_while_its_certificate_is_valid() {
    let (files, _) = Files::new();
    store(&files, Duration::DAY, Duration::WEEK);
    let https = format!("--tls-listen={}", free_address());
    let edge = files.edge_with(&Origin::start().await, &[&https]).await;
    health_becomes(&edge, Some("is not valid before")).await;
    until("the reason at /readyz", async || {
        let response = edge.admin.get("/readyz").await.expect(200);
        response.text.contains("certificate is not valid before")
    })
    .await;

    store(&files, -Duration::DAY, Duration::DAY);
    health_becomes(&edge, None).await;

    // The edge loads it within 4 s, and then no file changes.
    store(&files, -Duration::DAY, Duration::seconds(7));
    health_becomes(&edge, Some("expired on")).await;
}
