//! A simulated shop with a known capacity: a catalog that queues requests above its limit, and an
//! `orders` that is never busy.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use catalog_api::{CatalogChange, paths as catalog};
use futures_util::{StreamExt, stream};
use http::{Method, Request, Response, StatusCode};
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Frame, Incoming};
use local_servers::write_private;
use orders_api::paths as orders;
use storefront_token::{Claims, Kind, SigningKeys, add_key};
use time::OffsetDateTime;
use tokio::sync::Semaphore;

use super::{
    background_server::{Answer, BackgroundServer},
    origin::{KEPT, object},
    server::private_directory,
};

/// The catalog's capacity: concurrent responses, and the duration of each.
pub(super) const CATALOG_CONCURRENCY: usize = 8;
pub(super) const CATALOG_TAKES: Duration = Duration::from_millis(20);

/// `orders` must not be the bottleneck.
const ORDERS_TAKES: Duration = Duration::from_millis(5);

/// Heartbeat interval of the catalog's feed. Without it, the edge would consider the catalog
/// unavailable.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// Number of shoppers with a session. Consecutive checkouts come from different shoppers.
const SHOPPERS: usize = 10_000;

/// The running services. They stop on drop.
#[derive(Debug)]
pub(super) struct Shop {
    catalog: BackgroundServer,
    orders: BackgroundServer,
    /// Files with the private and the public keys for session tokens.
    keys: [PathBuf; 2],
    /// Session tokens.
    pub(super) shoppers: Vec<String>,
}

impl Shop {
    pub(super) fn start(body_bytes: usize, directory: &Path) -> anyhow::Result<Self> {
        let body = Bytes::from(vec![b'x'; body_bytes]);
        let places = Arc::new(Semaphore::new(CATALOG_CONCURRENCY));
        let catalog = BackgroundServer::start(move |request: Request<Incoming>| {
            browse(request, body.clone(), places.clone())
        })?;
        let orders = BackgroundServer::start(sell)?;
        let directory = private_directory("keys", directory)?;
        let keys = ["guest.key", "token-keys.json"].map(|name| directory.join(name));
        let files = add_key(Kind::Guest, None, None)?;
        write_private(&keys[0], files.private.as_bytes())?;
        write_private(&keys[1], files.public.as_bytes())?;
        let key = SigningKeys::open(&keys[0])?;
        let home = "eu".parse()?;
        let now = OffsetDateTime::now_utc();
        let shoppers = (0..SHOPPERS).map(|_| Ok(key.sign(&Claims::new_guest(&home, now)?)));
        Ok(Self {
            catalog,
            orders,
            keys,
            shoppers: shoppers.collect::<anyhow::Result<_>>()?,
        })
    }

    /// Arguments for an edge in front of this shop. There is no inventory, so pages show no stock.
    pub(super) fn arguments(&self) -> Vec<String> {
        let [key, public_keys] = self.keys.each_ref().map(|path| path.display().to_string());
        let catalog = self.catalog.address.to_string();
        let orders = format!("eu={}", self.orders.address);
        let mut arguments = [
            "--region",
            "eu",
            "--inventory",
            "eu=127.0.0.1:9",
            "--inventory-plaintext",
        ]
        .map(str::to_owned)
        .to_vec();
        for (flag, value) in [
            ("--catalog", catalog),
            ("--orders", orders),
            ("--guest-key-file", key),
            ("--token-keys-file", public_keys),
        ] {
            arguments.extend([flag.to_owned(), value]);
        }
        arguments
    }
}

async fn browse(request: Request<Incoming>, body: Bytes, places: Arc<Semaphore>) -> Answer {
    if request.uri().path() == catalog::CHANGES {
        return feed();
    }
    let _place = places.acquire().await;
    tokio::time::sleep(CATALOG_TAKES).await;
    object(body, KEPT)
}

async fn sell(request: Request<Incoming>) -> Answer {
    let method = request.method().clone();
    let path = request.uri().path().to_owned();
    // hyper would close the connection if the body remained unread.
    let _ = request.into_body().collect().await;
    tokio::time::sleep(ORDERS_TAKES).await;
    match (method, path.as_str()) {
        (Method::POST, orders::CHECKOUT) => empty(StatusCode::CREATED),
        _ => empty(StatusCode::NOT_FOUND),
    }
}

/// A feed that never ends and has no changes.
fn feed() -> Answer {
    let epoch = || "bench".to_owned();
    let first = stream::once(async move {
        CatalogChange::Reset {
            epoch: epoch(),
            sequence: 0,
        }
    });
    let later = stream::unfold((), move |()| async move {
        tokio::time::sleep(HEARTBEAT).await;
        Some((
            CatalogChange::Heartbeat {
                epoch: epoch(),
                sequence: 0,
            },
            (),
        ))
    });
    let lines = first.chain(later).map(|change| {
        let mut line = serde_json::to_vec(&change).unwrap_or_default();
        line.push(b'\n');
        Ok(Frame::data(Bytes::from(line)))
    });
    Response::new(StreamBody::new(lines).boxed_unsync())
}

fn empty(status: StatusCode) -> Answer {
    let mut response = Response::new(Full::default().boxed_unsync());
    *response.status_mut() = status;
    response
}
