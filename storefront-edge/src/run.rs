//! Starts the edge of a shop.

use std::{collections::BTreeSet, net::SocketAddr, sync::Arc, time::Duration};

use anyhow::Context;
use http::uri::Scheme;
use http_cache::{Cache, CacheConfig, Profile};
use storefront_edge_gateway::{
    self as gateway, AdmissionControl, BODY_TIMEOUT,
    accounts::Accounts,
    assistants::{Assistants, Profiles},
    checkout,
    origin::{CATALOG_TIMEOUT, Catalog, Servers},
    prefetch_store::PrefetchStore,
    region_health,
    session::Sessions,
    stock::{self, LiveStock, StreamLimits},
    storefront::Storefront,
    visit_report::{self, LAST_REPORT},
    visits::Visits,
};
use storefront_edge_pages::{self as pages, PageCache, Shop, Site, Theme};
use storefront_edge_server::{self as server, acme::Acme};
use storefront_edge_traffic::{
    attempt_limiter::AttemptLimiter,
    service::Service,
    upstream::{INTERNAL_HEADERS, Protection, Upstream},
    waiting_room::WaitingRoom,
};
use storefront_service::{
    Listeners, Readiness, jobs::Jobs, serve_with_admin_routes, shared_listener,
};
use storefront_token::Verifier;
use tokio::net::TcpListener;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{config::Config, dashboard::Dashboard, proxy, purge, routes::Front};

/// Rendered pages get a quarter of the size of the cache, in addition to it.
const PAGES_SHARE: u64 = 4;

/// Timeout for a shutdown: for the body of a request, for a whole checkout, and 2 s for the
/// client to read the response. Checkouts in the waiting room go to another edge. The launcher must
/// wait longer before it kills this process.
const DRAIN_LIMIT: Duration =
    Duration::from_secs(BODY_TIMEOUT.as_secs() + checkout::DEADLINE.as_secs() + 2);

/// Serves until `shutdown`.
pub async fn run(
    config: Config,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    if let Some(origin) = &config.origin {
        return proxy::run(&config, origin, listeners, shutdown).await;
    }
    config.service.install()?;
    // Prometheus misses the first failures of a counter that appears with them.
    for status in ["500", "503", "504"] {
        metrics::counter!("edge_checkouts_total", "status" => status).increment(0);
    }
    let tls = config.inventory_tls.clone().open()?;
    let (Some(guest_key), Some(token_keys)) = (&config.guest_key_file, &config.token_keys_file)
    else {
        anyhow::bail!(
            "the shop needs --guest-key-file and --token-keys-file; create the files with accounts create-key --kind guest"
        );
    };
    let waiting_room = WaitingRoom::new(
        config.protect.max_checkouts.into(),
        config.protect.max_waiting(),
        guest_key,
    )?;
    let work = TaskTracker::new();
    let acme = Acme::open_by_name(&config.acme, guest_key, config.shop_url.as_deref())?;
    let mut settings =
        config.server(work.clone(), acme.as_ref().map(|acme| acme.file.as_path()))?;
    if let Some(acme) = &acme {
        acme.select_by_name(&mut settings, config.shop_url.as_deref());
    }
    let https = config
        .tls_listen
        .map(|address| own_port_for_tls(address, &mut settings));
    let https = https.transpose()?;
    let dashboard = config.dashboard.clone().zip(config.admin_url.as_deref());
    let dashboard = dashboard
        .map(|(address, url)| Dashboard::new(address, url, config.shop_url.as_deref()))
        .transpose()?;
    let upstream = Upstream::new(Protection::default());
    let orders = config.orders.iter().map(|instance| &instance.address);
    upstream.queue_for(orders.chain(&config.accounts).chain(&config.notifications));
    let regions: BTreeSet<&str> = config.orders.iter().map(|at| at.region.as_str()).collect();
    let verifier = Verifier::open(token_keys)?;
    let attempt_limiter = Arc::new(AttemptLimiter::new(
        &config.protect,
        regions.len(),
        verifier,
    )?);
    let accounts = Accounts::new(
        upstream.clone(),
        config.accounts.clone(),
        attempt_limiter.clone(),
    );
    let accounts = Arc::new(accounts.seen_from(&config.region, &config.beside_database));
    let sessions = Arc::new(Sessions::open(
        guest_key,
        token_keys,
        config.region.clone(),
        accounts.clone(),
    )?);
    let notifications = Service::new(
        upstream.clone(),
        config.notifications.clone(),
        "Please open the link again in a few seconds.",
    )
    .with_database_at(&config.beside_database);
    let personal_catalog = Service::new(
        upstream.clone(),
        config.catalog.clone(),
        "Reviews are not available now. Try again in a minute.",
    )
    .with_database_at(&config.beside_database);
    let stream_limits = StreamLimits {
        max: config.max_stock_streams,
        per_client: config.max_stock_streams_per_client,
        stall: config.stall_limit(),
    };
    let stock = LiveStock::new(stream_limits, shutdown.clone());
    let servers = Servers::new(upstream.clone(), Scheme::HTTP, config.catalog.clone());
    let cache = Cache::new(
        cache_config(&config),
        servers.clone(),
        purge::second_tier(&config)?,
    );
    let pages_bytes = config.cache_bytes / PAGES_SHARE;
    let site = Site::new(
        Theme::open(config.theme.as_deref())?,
        config.shop_url.as_deref(),
        config.shop_name.as_deref(),
    );
    let profiles = Profiles::open(&config.profiles)?;
    let assistants = Arc::new(Assistants::new(profiles, sessions.secret()));
    let services = Storefront {
        region: config.region.clone(),
        upstream,
        catalog: Catalog {
            cache: cache.clone(),
            servers,
        },
        orders: config.orders.clone(),
        database_region: config.database_region.clone(),
        sessions,
        accounts: accounts.clone(),
        assistants,
        front_ends: Arc::default(),
        attempt_limiter,
        notifications,
        personal_catalog,
        work,
        waiting_room: waiting_room.clone(),
        stock: stock.clone(),
        visits: Visits::default(),
        certificate: settings.certificate.clone(),
    };
    let pages = PageCache::new(
        pages_bytes,
        cache.clone(),
        stock.clone(),
        config.region.clone(),
        site,
    );
    let shop = Shop {
        services: Arc::new(services),
        pages: Arc::new(pages),
    };
    let readiness = Readiness::new(&["catalog"]);
    let admission = AdmissionControl::new(&config.region, &config.protect)
        .of_shop(shop.sessions.clone(), shop.assistants.clone())
        .with_front_ends(shop.front_ends.clone())
        .with_connections(settings.clients.clone());
    let mut jobs = Jobs::new(&readiness);
    let others = [&config.accounts, &config.notifications, &config.catalog];
    jobs.start(
        "probes",
        "instances that failed get no requests",
        &(shop.services.clone(), others.map(Vec::clone).concat()),
        |(shop, others), _| {
            let upstream = shop.upstream.clone();
            upstream.probe(shop.region.clone(), shop.orders.clone(), others)
        },
    );
    jobs.start(
        "region-health",
        "the metrics of the region's health are old",
        &(shop.services.clone(), readiness.clone()),
        region_health::publish,
    );
    jobs.start(
        "catalog-feed",
        "cached pages may be stale",
        &(shop.clone(), readiness.clone()),
        pages::follow_purges,
    );
    jobs.start(
        "shop-profile",
        "pages use the last known name and look of the shop",
        &shop,
        pages::follow_profile,
    );
    jobs.start(
        "stock",
        "pages show the last known stock",
        &(
            stock.clone(),
            config.region.clone(),
            config.inventory.clone(),
            tls,
        ),
        |(stock, region, nodes, tls), job| stock::follow(stock, region, nodes, tls, job),
    );
    jobs.start(
        "stock-streams",
        "open pages do not update their stock",
        &stock,
        |stock, _| stock.publish_changes(),
    );
    jobs.start(
        "cache-metrics",
        "the metrics of the cache are old",
        &cache,
        |cache, _| cache.report_metrics(),
    );
    if !config.accounts.is_empty() {
        jobs.start(
            "ended-sessions",
            "sessions that ended elsewhere stay valid here",
            &accounts,
            |accounts, job| async move { accounts.follow(job).await },
        );
    }
    let mut background = Vec::new();
    if let Some(acme) = acme.clone() {
        let consequence = "cannot get a certificate; check the domain's DNS record, and that its port 80 is public. The edge retries by itself";
        jobs.start("certificate", consequence, &acme, |acme, job| {
            acme.renew(job)
        });
        let plaintext = acme.serve_plaintext(settings.clients.clone(), shutdown.clone())?;
        background.push(tokio::spawn(async move {
            if let Err(error) = plaintext.await {
                tracing::error!(%error, "the port for plaintext HTTP has failed");
            }
        }));
    }
    let admin = purge::start(&config, &cache, &mut jobs)?;
    let is_drained = CancellationToken::new();
    let has_reported = CancellationToken::new();
    jobs.start(
        "visits",
        "visits are counted later",
        &(
            shop.services.clone(),
            is_drained.clone(),
            has_reported.clone(),
        ),
        |(shop, is_drained, has_reported), job| async move {
            visit_report::run(shop, is_drained, job).await;
            has_reported.cancel();
            std::future::pending().await
        },
    );
    let prefetched = PrefetchStore::new(config.protect.redis.as_deref(), shop.sessions.clone())?;
    let front = Front::new(shop, admission.clone(), prefetched);
    // Each server thread calls this within its runtime.
    let make = move || {
        tokio::spawn(gateway::measure_lag(admission.clone()));
        let dashboard = dashboard.as_ref().map(Dashboard::for_thread);
        Acme::redirect_twin(acme.as_deref(), front.clone().with_dashboard(dashboard))
    };
    tracing::info!(http = %listeners.http_addr()?, "listening");
    let closing = shutdown.clone();
    let server = async move {
        // Until then, new connections wait in the kernel's queue.
        stock.started().await;
        let ports = https.into_iter().chain([(settings, listeners.http)]);
        let serve = |(settings, port)| server::serve(settings, port, make.clone(), closing.clone());
        futures_util::future::try_join_all(ports.map(serve)).await?;
        anyhow::Ok(())
    };
    let stopping = shutdown.clone();
    background.push(tokio::spawn(async move {
        stopping.cancelled().await;
        waiting_room.close();
    }));
    let served = serve_with_admin_routes(
        admin,
        DRAIN_LIMIT,
        listeners.admin,
        readiness,
        shutdown,
        server,
    )
    .await;
    is_drained.cancel();
    let _ = tokio::time::timeout(LAST_REPORT, has_reported.cancelled()).await;
    background.iter().for_each(tokio::task::JoinHandle::abort);
    served
}

/// Takes the certificate out of `settings`, for a second port.
fn own_port_for_tls(
    address: SocketAddr,
    settings: &mut server::Settings,
) -> anyhow::Result<(server::Settings, TcpListener)> {
    let tls = settings.tls.take();
    let https = server::Settings {
        name: "https",
        tls: Some(tls.context("--tls-listen needs --tls-cert or --acme-domains")?),
        ..settings.clone()
    };
    let listener = shared_listener(address)
        .with_context(|| format!("cannot listen on {address}; choose another --tls-listen"))?;
    Ok((https, listener))
}

/// All shoppers get the same responses of the catalog, under any host name.
fn cache_config(config: &Config) -> CacheConfig {
    CacheConfig {
        profile: Profile::STOREFRONT,
        by_host: false,
        ignores_client_headers: true,
        internal_headers: &INTERNAL_HEADERS,
        bytes: config.cache_bytes,
        timeout: CATALOG_TIMEOUT,
    }
}
