//! `orders serve`.

use axum::Router;
use orders_checkout::{Carts, Sessions};
use orders_db::low_priority;
use storefront_service::{Listeners, PortAccess, Readiness, jobs::Jobs};
use storefront_token::Verifier;
use tokio_util::sync::CancellationToken;

use crate::{config::ServeArgs, features::Features, keys::KeyKeeper, routes, schema::SchemaKeeper};

/// Serves one region until `shutdown`. Starts and serves also while PostgreSQL or Redis is
/// unavailable.
pub(crate) async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let readiness = Readiness::new(&["database"]);
    let (routes, _jobs, carts) = start(&args, &readiness)?;
    let served = storefront_service::serve(
        PortAccess::of_services(),
        listeners,
        storefront_service::batch::with_batches(routes, Vec::new()),
        readiness,
        shutdown,
    )
    .await;
    carts.flush().await;
    served
}

/// Starts the jobs, and returns them with the routes. Tests poll the routes without a server.
pub fn assemble(args: &ServeArgs, readiness: &Readiness) -> anyhow::Result<(Router, Jobs)> {
    start(args, readiness).map(|(routes, jobs, _)| (routes, jobs))
}

fn start(args: &ServeArgs, readiness: &Readiness) -> anyhow::Result<(Router, Jobs, Carts)> {
    args.service.install()?;
    let readiness = &readiness.clone().in_region(args.region.as_str());
    begin_counters();
    let relays = orders_outbox::relays(
        &args.events,
        &args.region,
        &args.database.url,
        &args.redis_url,
    )?;
    let mut jobs = Jobs::new(readiness).with_restart_counter("orders_background_restarts_total");
    let sql = args.secret.give_to(orders_db::pool(&args.database.url)?)?;

    let verifier = Verifier::open(&args.token_keys_file)?;
    let features = Features::new(args, sql.clone(), Sessions(verifier.clone()), &mut jobs)?;
    let named = args.shop_country.as_deref().filter(|name| !name.is_empty());
    let first_country = named.map(texts::term::country).transpose();
    let first_country =
        first_country.map_err(|error| anyhow::anyhow!("SHOP_COUNTRY: {}", error.message()))?;
    let keeper = SchemaKeeper {
        url: args.database.url.clone(),
        sql: sql.clone(),
        links: features.checkout.links.clone(),
        settings: features.settings.current.clone(),
        business: features.settings.business.clone(),
        inventory: features.records.inventory.clone(),
        first_country,
        require_country: args.require_country,
        readiness: readiness.clone(),
        is_migrated: CancellationToken::new(),
    };
    // An instance that starts during an outage sells before it has migrated the schema.
    jobs.start(
        "schema",
        "the schema or its partitions are not current",
        &keeper,
        SchemaKeeper::run,
    );
    jobs.start(
        "database-watch",
        "PostgreSQL commits nothing",
        &sql,
        orders_db::watch,
    );
    features.start_early_jobs(&mut jobs, args, readiness);
    jobs.wait_for(keeper.is_migrated.cancelled_owned());
    jobs.start(
        "wakeups",
        "each job polls PostgreSQL by itself",
        &sql,
        orders_db::wake_jobs,
    );
    let keys = KeyKeeper {
        url: args.database.url.clone(),
        sql: sql.clone(),
        links: features.checkout.links.clone(),
        requires_secret: args.require_shop_secret,
    };
    jobs.start(
        "keys",
        "order links and gift card codes are missing, or a dump reveals them",
        &keys,
        low_priority(KeyKeeper::run),
    );
    orders_outbox::start_jobs(&mut jobs, relays);
    features.start_jobs(&mut jobs);
    let carts = features.checkout.checkouts.carts.clone();
    Ok((
        routes::router(features.into_routes(), sql.for_requests(), verifier),
        jobs,
        carts,
    ))
}

/// Shows the counters of failed orders before their first event. Otherwise Prometheus would see no
/// increase, and its alert would stay silent.
fn begin_counters() {
    metrics::counter!("orders_poisoned_total").increment(0);
    metrics::counter!("orders_sold_twice_total").increment(0);
    metrics::counter!("orders_payment_authorisations_total", "outcome" => "refused").increment(0);
    for reason in ["never", "given_up", "without_order"] {
        metrics::counter!("orders_payments_failed_total", "reason" => reason).increment(0);
    }
}
