//! A request that writes runs to its end, whatever its client does.

use axum::{Router, routing};
use storefront_service::{DEADLINE_HEADER, Listeners, PortAccess, Readiness, serve};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    sync::{mpsc, oneshot},
};
use tokio_util::sync::CancellationToken;

#[tokio::test]
async fn a_write_outlives_its_client_and_its_deadline_and_a_read_does_not() {
    let (begun, mut handlers) = mpsc::unbounded_channel();
    let handler = async move || {
        let (go_on, waiting) = oneshot::channel::<oneshot::Sender<()>>();
        begun.send(go_on).unwrap();
        waiting.await.unwrap().send(()).unwrap();
    };
    let listeners = Listeners::loopback().await.unwrap();
    let address = listeners.http_addr().unwrap();
    let routes = Router::new().route("/", routing::any(handler));
    tokio::spawn(serve(
        PortAccess::Public,
        listeners,
        routes,
        Readiness::new(&[]),
        CancellationToken::new(),
    ));
    for method in ["GET", "POST", "DELETE"] {
        for (deadline_ms, disconnects) in [(60_000, true), (20, false)] {
            let mut client = TcpStream::connect(address).await.unwrap();
            let request = format!(
                "{method} / HTTP/1.1\r\nhost: shop\r\n{DEADLINE_HEADER}: {deadline_ms}\r\n\r\n"
            );
            client.write_all(request.as_bytes()).await.unwrap();
            let go_on = handlers.recv().await.unwrap();
            if disconnects {
                client.shutdown().await.unwrap();
            }
            // The server closes the connection, or responds with `504`.
            assert_eq!(client.read_u8().await.is_err(), disconnects);
            let (end, ended) = oneshot::channel();
            drop(go_on.send(end));
            assert_eq!(
                ended.await.is_ok(),
                method != "GET",
                "{method} {deadline_ms}"
            );
        }
    }
}
