//! A request that crosses the server's close of an idle connection has an unknown outcome.

use std::time::Duration;

use axum::{Extension, Router, routing};
use http::Request;
use http_body_util::BodyExt;
use storefront_service::{PortAccess, RemoteAddress, serve_routes};
use storefront_tls::{Connector, HttpClient, RequestBody};
use tokio::{net::TcpListener, time};
use tokio_util::sync::CancellationToken;

#[tokio::test]
async fn a_client_leaves_an_idle_connection_seconds_before_the_service_closes_it() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let caller = async |Extension(RemoteAddress(caller))| caller.to_string();
    let routes = Router::new().route("/", routing::get(caller));
    let stop = CancellationToken::new();
    tokio::spawn(serve_routes(listener, PortAccess::Public, routes, stop));
    let client = HttpClient::new(Connector::plaintext());
    let connection_after = async |idle_seconds| {
        time::pause();
        time::advance(Duration::from_secs(idle_seconds)).await;
        time::resume();
        let request = Request::get(&url).body(RequestBody::empty()).unwrap();
        let body = client.send(request).await.unwrap().into_body();
        body.collect().await.unwrap().to_bytes()
    };
    let first = connection_after(0).await;
    assert_eq!(connection_after(20).await, first);
    // A service may close it after 30 s.
    assert_ne!(connection_after(26).await, first);
}
