//! `orders serve`.

use std::time::Duration;

use axum::Router;
use catalog_api::CatalogClient;
use inventory_api::InventoryClient;
use storefront_service::{
    Listeners, PortAccess, Readiness, StaffGuard, background_context, connect_redis, jobs::Jobs,
};
use storefront_token::Verifier;
use tokio_util::sync::CancellationToken;

use crate::{
    accounting::Sales,
    assistants::AssistantStore,
    business::BusinessStore,
    cart::{Carts, Holds},
    checkout::{Acknowledger, Checkouts, Commands, LiveServices, OwnUnits, Quotes},
    config::ServeArgs,
    database::{self, Connections},
    digital::Digital,
    document::Documents,
    http::{self, admin_router},
    incoming::{Deliveries, Receipts},
    ledger::Ledger,
    order::{LifeStore, OrderLinks, OrderStore},
    outbox,
    payment::{PaymentStore, References, Till},
    prices::Catalog,
    recovery::PaymentRecovery,
    session::Sessions,
    settings::{CurrentSettings, SettingStore},
    state::{Desk, Shop},
    stock_history::StockHistory,
};

/// Redis normally answers within a millisecond. After this time, a command has failed.
const REDIS_TIMEOUT: Duration = Duration::from_millis(250);

/// Serves one region until `shutdown`. Starts and serves also while PostgreSQL or Redis is
/// unavailable.
pub async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let readiness = Readiness::new(&["database"]);
    let (routes, _jobs) = assemble(&args, &readiness)?;
    storefront_service::serve(
        PortAccess::of_services(),
        listeners,
        routes,
        readiness,
        shutdown,
    )
    .await
}

/// Starts the jobs, and returns them with the routes. Tests poll the routes without a server.
pub fn assemble(args: &ServeArgs, readiness: &Readiness) -> anyhow::Result<(Router, Jobs)> {
    args.service.install()?;
    begin_counters();
    let relays = outbox::relays(
        &args.events,
        &args.region,
        &args.database.url,
        &args.redis_url,
    )?;
    let mut jobs = Jobs::new(readiness).with_restart_counter("orders_background_restarts_total");
    let sql = database::pool(&args.database.url)?;
    let life = LifeStore::new(sql.clone());
    let links = OrderLinks::new(sql.clone(), &args.shop_url);
    let checkouts = checkouts(args, &sql, &life, &links, &mut jobs)?;
    let orders = checkouts.orders.clone();
    let inventory = checkouts.services.inventory.clone();
    let payments = PaymentRecovery {
        checkouts: checkouts.clone(),
        older_than: args.payment.reconcile_after(),
    };
    let digital = Digital {
        sql: sql.clone(),
        links: links.clone(),
    };
    let business = BusinessStore::new(sql.clone(), &args.seller);
    let documents = Documents {
        sql: sql.clone(),
        life: life.clone(),
        business: business.clone(),
        settings: checkouts.quotes.settings.clone(),
        catalog: CatalogClient::new(&args.catalog),
    };
    let desk = Desk {
        life: life.clone(),
        orders: orders.clone(),
        inventory: inventory.clone(),
        payments: checkouts.till.store.clone(),
        settings: SettingStore::new(sql.clone()),
        documents: documents.clone(),
        sales: Sales { sql: sql.clone() },
        ledger: Ledger {
            sql: sql.clone(),
            catalog: documents.catalog.clone(),
            connect: args.payment.connect(&links)?,
        },
        assistants: AssistantStore::new(sql.clone(), &args.shop_url),
        business: business.clone(),
        links: links.clone(),
        digital: digital.clone(),
        sql: sql.clone(),
        checkouts: checkouts.clone(),
        incoming: Deliveries { sql: sql.clone() },
        receipts: Receipts {
            sql: sql.clone(),
            inventory: inventory.clone(),
        },
        stock: StockHistory {
            sql: sql.clone(),
            inventory: inventory.clone(),
        },
    };
    let verifier = Verifier::open(&args.token_keys_file)?;
    let guard = StaffGuard::new(verifier.clone(), &http::admin_openapi());
    let admin = admin_router(desk.clone(), guard);
    crate::jobs::start(&mut jobs, args, readiness, &desk, &payments, relays);
    let sessions = Sessions(verifier);
    let routes = http::router(Shop {
        sessions,
        checkouts,
        payments,
        desk,
        links,
        catalog: CatalogClient::new(&args.catalog),
    });
    Ok((routes.merge(admin), jobs))
}

/// Shows the counters of failed orders before their first event. Otherwise Prometheus would see no
/// increase, and its alert would stay silent.
fn begin_counters() {
    metrics::counter!("orders_poisoned_total").increment(0);
    metrics::counter!("orders_sold_twice_total").increment(0);
    for reason in ["never", "given_up"] {
        metrics::counter!("orders_payments_failed_total", "reason" => reason).increment(0);
    }
}

fn checkouts(
    args: &ServeArgs,
    sql: &Connections,
    life: &LifeStore,
    links: &OrderLinks,
    jobs: &mut Jobs,
) -> anyhow::Result<Checkouts> {
    let inventory = InventoryClient::new(args.inventory.clone())
        .with_tls(args.inventory_tls.clone().open()?.as_ref());
    let redis = connect_redis(&args.redis_url, REDIS_TIMEOUT)?;
    let payments = args.payment.open(links, References::new(redis.clone()))?;
    let carts = Carts::new(sql.clone(), redis.clone(), args.region.clone());
    let holds = Holds::new(&carts, inventory.clone(), args.payment.hold_shares());
    let orders = OrderStore::new(sql.clone());
    Ok(Checkouts {
        quotes: Quotes {
            settings: CurrentSettings::new(SettingStore::new(sql.clone()), redis),
            inventory: inventory.clone(),
            payments: payments.clone(),
            orders: orders.clone(),
            customer: None,
            own: OwnUnits::default(),
        },
        gift_cards: sql.clone(),
        carts,
        acknowledger: Acknowledger::start(orders.clone(), inventory.clone(), jobs),
        orders,
        catalog: Catalog::new(CatalogClient::new(&args.catalog)),

        till: Till {
            payments: payments.clone(),
            store: PaymentStore::new(sql.clone()),
            life: life.clone(),
        },
        services: LiveServices {
            commands: Commands::new(inventory.clone()),
            inventory,
            payments,
            hold: args.payment.hold(),
            shop_url: args.shop_url.trim_end_matches('/').into(),
            context: background_context(),
            holds,
            network: None,
        },
        price_valid: args.price_valid(),
        has_order_limits: true,
        needs_way_to_pay: true,
        language: None,
    })
}
