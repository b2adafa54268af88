//! The dashboard for staff. It keeps their session in a cookie, and forwards `/admin/v1` to the
//! services.
//!
//! A service never sees the cookie or an API key. `admin` exchanges both for a staff token, which
//! every service verifies on its own.

mod accounting;
mod action;
mod api_document;
mod assets;
mod chart;
mod config;
mod cookie;
mod country;
mod description;
mod discount;
mod drill_report;
mod error_page;
mod export;
mod form;
mod forward;
mod openapi;
mod resource;
mod sales_export;
mod stock_counts;
mod stock_file;
mod strict;
mod supply;

mod availability;
mod bulk_edit;
mod client_ip;
mod i18n;
mod input;
mod jobs;
mod label;
mod labels;
mod language;
mod ledger;
mod legacy;
mod messages;
mod names;
mod newsletter;
mod operations;
mod owners;
mod pages;
mod period;
mod picking;
pub mod program;
mod quote;
mod reader;
mod reason;
mod refusal;
mod relay;
mod runbooks;
mod sales;
mod session;
mod session_sharing;
mod shopify_upload;
mod states;
mod templates;
mod variants;
mod view;
mod weight;

use std::sync::Arc;

use anyhow::Context;
use axum::{
    Router,
    extract::DefaultBodyLimit,
    middleware,
    routing::{any, get, post},
};
use storefront_service::{Listeners, PortAccess, Readiness, serve, serve_peers};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

pub use config::Config;

use forward::Services;
use relay::Relay;
use session_sharing::SessionSharing;

/// Serves until `shutdown`.
pub async fn run(
    config: Config,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let proxies: Arc<[_]> = config.trusted_proxies.clone().into();
    let services = Arc::new(Services::new(config.clone())?);
    let relay = Arc::new(Relay::new(&config, services.clone()));
    let sharing = Arc::new(SessionSharing::new(services.clone(), relay.peers.clone()));
    let app = routes().with_state(services.clone());
    let for_peers = Router::new()
        .route("/", any(relay::from_peer))
        .route("/{*path}", any(relay::from_peer))
        .with_state(for_browsers(app.clone()))
        .merge(session_sharing::routes().with_state(services));
    let peers = async {
        if let Some(address) = config.peer_listen {
            let port = TcpListener::bind(address).await;
            let port = port.with_context(|| format!("cannot listen at --peer-listen {address}"))?;
            let readiness = Readiness::new(&[]).in_region(&config.region);
            serve_peers(port, for_peers, &readiness, shutdown.clone()).await;
        }
        anyhow::Ok(())
    };
    let app = app
        .route_layer(middleware::from_fn_with_state(relay, relay::to_peer))
        .route_layer(middleware::from_fn_with_state(
            sharing,
            session_sharing::to_peers,
        ));
    let app = for_browsers(app).layer(middleware::from_fn_with_state(
        proxies,
        client_ip::set_header,
    ));
    let readiness = Readiness::new(&[]);
    let public = serve(
        PortAccess::Public,
        listeners,
        app,
        readiness,
        shutdown.clone(),
    );
    tokio::try_join!(public, peers).map(drop)
}

fn for_browsers(app: Router) -> Router {
    app.layer(middleware::from_fn(error_page::as_page))
        .layer(middleware::from_fn(language::choose))
}

fn routes() -> Router<Arc<Services>> {
    let app = pages::routes::ALL.iter().fold(Router::new(), |app, page| {
        app.route(page.path, get(pages::show))
    });
    app.route("/do/{*path}", post(action::act))
        .merge(shopify_upload::routes())
        .route(
            "/do/stock/{sku}/file",
            post(action::act).layer(DefaultBodyLimit::max(forward::MAX_FILE_BYTES)),
        )
        .route(pages::routes::PACKING_SLIPS, post(pages::show_selected))
        .route(pages::routes::TRACKING, post(pages::show_selected))
        .route(pages::routes::LABELS, post(pages::show_selected))
        .route(labels::FILE, post(labels::download))
        .route(
            pages::routes::TRACKING_IMPORT,
            post(pages::tracking_import::preview),
        )
        .route("/orders.csv", get(export::orders))
        .route(sales_export::FILE, get(sales_export::file))
        .route("/newsletter.csv", get(newsletter::subscribers))
        .route(accounting::TABLE, get(accounting::file))
        .route(accounting::INVOICES, get(accounting::file))
        .route(accounting::TAX, get(accounting::file))
        .route(ledger::BANK_FILE, get(ledger::bank_file))
        .route(ledger::OF_MONTH, get(ledger::of_month))
        .route(ledger::INCOME, get(ledger::income))
        .route(ledger::PRODUCTS, get(ledger::products))
        .route("/operations/drills/{name}", get(drill_report::drill))
        .route("/operations/runbooks/{name}", get(runbooks::show))
        .route("/images/{name}", get(assets::image))
        .route("/sign-in", get(session::sign_in_page))
        .route("/invitation", get(session::invitation_page))
        .route(session::SIGN_OUT, post(session::sign_out))
        .route("/language", post(session::switch_language))
        .route("/as", post(session::see_as))
        .route("/session/{*step}", post(session::sign_in))
        .route("/assets/{name}", get(assets::asset))
        .route("/admin/v1/openapi.json", get(api_document::show))
        .route("/admin/v1/{*path}", any(forward::forward))
        .route("/{*path}", any(error_page::no_page))
        .layer(DefaultBodyLimit::max(4 * forward::MAX_UPLOAD_BYTES))
}
