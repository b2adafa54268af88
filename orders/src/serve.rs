//! `orders serve`.

use std::{sync::Arc, time::Duration};

use catalog_api::CatalogClient;
use inventory_api::InventoryClient;
use storefront_service::{
    Listeners, PortAccess, Readiness, StaffGuard, background_context, connect_redis,
};
use storefront_token::Verifier;
use time::OffsetDateTime;
use tokio::sync::{Mutex, watch};
use tokio_util::sync::CancellationToken;

use crate::{
    accounting::Sales,
    assistants::AssistantStore,
    business::BusinessStore,
    cart::{self, Carts, Holds},
    checkout::{Acknowledger, Checkouts, Commands, LiveServices, Quotes},
    config::ServeArgs,
    database::{self, Connections, DatabaseError},
    digital::{Digital, Provider},
    document::Documents,
    http::{self, admin_router},
    incoming::{Deliveries, Receipts},
    ledger::Ledger,
    order::{self, LifeStore, OrderLinks, OrderStore},
    outbox::{self, Relay},
    payment::{PaymentStore, References, Till},
    prices::Catalog,
    recovery::{
        Claims, Effects, OrderRecovery, PaymentRecovery, Refunds, run_coupon_stock,
        run_payment_recovery, run_time_limit,
    },
    session::Sessions,
    settings::{CurrentSettings, SettingStore},
    state::{Desk, Shop},
    stock_history::StockHistory,
    supervise::Background,
};

/// Redis normally answers within a millisecond. After this time, a command has failed.
const REDIS_TIMEOUT: Duration = Duration::from_millis(250);

/// Pause between two attempts to migrate the schema.
const RETRY: Duration = Duration::from_millis(500);

/// Pause between two deletions of idle carts. 500 carts in 10 s are four million a day.
const SWEEP: Duration = Duration::from_secs(10);

/// Serves one region until `shutdown`. Starts and serves also while PostgreSQL or Redis is
/// unavailable.
pub async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    args.service.install()?;
    begin_counters();
    let relays = outbox::relays(
        &args.events,
        &args.region,
        &args.database.url,
        &args.redis_url,
    )?;
    let readiness = Readiness::new(&["database"]);
    let mut background = Background::new(readiness.clone());
    let sql = database::pool(&args.database.url)?;
    let life = LifeStore::new(sql.clone());
    let links = OrderLinks::new(sql.clone(), &args.shop_url);
    let checkouts = checkouts(&args, &sql, &life, &links, &mut background)?;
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
    background.start(
        "assistants",
        desk.assistants.clone(),
        AssistantStore::follow,
    );

    let (schema, is_migrated) = watch::channel(false);
    for relay in relays {
        let state = (Arc::new(Mutex::new(relay)), is_migrated.clone());
        background.start(
            format!("events-{}", state.0.lock().await.name()),
            state,
            send_events,
        );
    }
    let url = args.database.url.clone();
    let recovery = OrderRecovery {
        store: orders,
        inventory: inventory.clone(),
        claims: Some(Claims::new(&url)),
    };
    let older_than_ms = args.reconcile_after_ms;
    background.start("unpaid", life.clone(), run_time_limit);
    let inventory_for_coupons = inventory.clone();
    let provider = Provider {
        digital,
        life: life.clone(),
        inventory: inventory.clone(),
    };
    let effects = Effects {
        life,
        inventory,
        refunds: Refunds {
            till: checkouts.till.clone(),
        },
    };
    background.start("database-watch", sql.clone(), database::watch);
    background.start("business", business, BusinessStore::follow);
    background.start_after_sale("ledger", desk.ledger.clone(), Ledger::run);
    background.start_after_sale(
        "seller-documents",
        documents.clone(),
        Documents::run_for_sellers,
    );
    background.start_after_sale("documents", documents, Documents::run);
    let keeper = SchemaKeeper {
        url,
        sql: sql.clone(),
        links: links.clone(),
        settings: checkouts.quotes.settings.clone(),
        readiness: readiness.clone(),
        is_migrated: schema,
    };
    background.start("schema", keeper, SchemaKeeper::run);
    background.start("reconcile", recovery, move |recovery| {
        recovery.run(older_than_ms)
    });
    background.start("effects", effects, Effects::run);
    background.start_after_sale("digital-goods", provider, Provider::run);
    background.start("carts", checkouts.carts.clone(), Carts::write_behind);
    background.start(
        "coupons",
        (sql.clone(), inventory_for_coupons),
        run_coupon_stock,
    );
    background.start_after_sale("order-batches", desk.clone(), http::run_batches);
    background.start_after_sale("stock-history", desk.stock.clone(), StockHistory::follow);
    background.start("deliveries", desk.receipts.clone(), Receipts::run);
    background.start(
        "settings",
        checkouts.quotes.settings.clone(),
        CurrentSettings::follow,
    );
    background.start_after_sale("order-words", sql.clone(), order::index_new_words);
    background.start_after_sale("sweep", sql, sweep);
    if checkouts.till.payments.are_taken() {
        background.start("payments", payments.clone(), run_payment_recovery);
    }

    let sessions = Sessions(verifier);
    let routes = http::router(Shop {
        sessions,
        checkouts,
        payments,
        desk,
        links,
        catalog: CatalogClient::new(&args.catalog),
    });
    storefront_service::serve(
        PortAccess::of_services(),
        listeners,
        routes.merge(admin),
        readiness,
        shutdown,
    )
    .await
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
    background: &mut Background,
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
        },
        gift_cards: sql.clone(),
        carts,
        orders,
        catalog: Catalog::new(CatalogClient::new(&args.catalog)),
        acknowledger: Acknowledger::start(inventory.clone(), background),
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

/// Waits for the schema, because a new database has no outbox yet.
async fn send_events((relay, mut is_migrated): (Arc<Mutex<Relay>>, watch::Receiver<bool>)) {
    if is_migrated
        .wait_for(|is_migrated| *is_migrated)
        .await
        .is_ok()
    {
        relay.lock().await.run().await;
    }
}

/// Migrates the schema, and decides when this instance may sell.
#[derive(Clone)]
struct SchemaKeeper {
    url: String,
    sql: Connections,
    links: OrderLinks,
    settings: CurrentSettings,
    readiness: Readiness,
    is_migrated: watch::Sender<bool>,
}

impl SchemaKeeper {
    /// The instance is ready when the schema has the current partitions. It stays ready during
    /// later outages of PostgreSQL.
    ///
    /// An instance that starts during an outage sells with the settings that Redis keeps. The
    /// inventory keeps its orders until PostgreSQL is back. Without an outage, the instance waits
    /// for the schema, so that an upgrade stops at a migration that fails.
    async fn run(self) {
        let mut sells_without_schema = false;
        let mut logged = String::new();
        while let Err(error) = self.migrate(logged.is_empty()).await {
            let reason = format!("the schema is not migrated yet: {error}");
            if logged != reason {
                tracing::info!("{reason}");
                logged.clone_from(&reason);
            }
            if !sells_without_schema && error.is_outage() && self.settings.get().await.is_some() {
                tracing::warn!("selling without PostgreSQL, which records the orders later");
                sells_without_schema = true;
                self.readiness.set("database", Ok(()));
            }
            if sells_without_schema {
                self.readiness.report_problem("database", Some(reason));
            } else {
                self.readiness.set("database", Err(reason));
            }
            tokio::time::sleep(RETRY).await;
        }
        self.readiness.set("database", Ok(()));
        self.readiness.report_problem("database", None);
        self.is_migrated.send_replace(true);
        database::keep_months_ahead(self.sql).await;
    }

    async fn migrate(&self, is_first_attempt: bool) -> Result<(), DatabaseError> {
        // During an outage, the instance sells only after the first attempt has failed.
        if is_first_attempt {
            database::migrate_unless_slow(&self.url).await?;
        } else {
            database::migrate(&self.url).await?;
        }
        database::make_months(&self.sql, OffsetDateTime::now_utc()).await?;
        SettingStore::new(self.sql.clone()).add_defaults().await?;
        self.links.load().await
    }
}

async fn sweep(sql: Connections) {
    loop {
        tokio::time::sleep(SWEEP).await;
        match cart::delete_idle(&sql, OffsetDateTime::now_utc()).await {
            Ok(0) => {}
            Ok(deleted) => tracing::info!(deleted, "deleted idle carts"),
            Err(error) => tracing::debug!(%error, "idle carts are deleted later"),
        }
    }
}
