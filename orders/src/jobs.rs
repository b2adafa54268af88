//! The background jobs of `orders`. Every instance runs all of them.

use std::{sync::Arc, time::Duration};

use futures_util::{FutureExt, future::BoxFuture};
use storefront_service::{
    Readiness,
    jobs::{Job, Jobs},
};
use time::OffsetDateTime;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::{
    assistants::AssistantStore,
    business::BusinessStore,
    cart::{self, Carts},
    config::ServeArgs,
    database::{self, Connections, DatabaseError},
    digital::Provider,
    document::Documents,
    http,
    incoming::Receipts,
    ledger::Ledger,
    order::{self, OrderLinks},
    outbox::Relay,
    recovery::{self, Claims, Effects, OrderRecovery, PaymentRecovery, Refunds},
    settings::{CurrentSettings, SettingStore},
    state::Desk,
    stock_history::StockHistory,
};

/// Pause between two attempts to migrate the schema.
const RETRY: Duration = Duration::from_millis(500);

/// Pause between two deletions of idle carts. 500 carts in 10 s are four million a day.
const SWEEP: Duration = Duration::from_secs(10);

pub(crate) fn start(
    jobs: &mut Jobs,
    args: &ServeArgs,
    readiness: &Readiness,
    desk: &Desk,
    payments: &PaymentRecovery,
    relays: Vec<Relay>,
) {
    let url = &args.database.url;
    let keeper = SchemaKeeper {
        url: url.clone(),
        sql: desk.sql.clone(),
        links: desk.links.clone(),
        settings: desk.checkouts.quotes.settings.clone(),
        readiness: readiness.clone(),
        is_migrated: CancellationToken::new(),
    };
    let recovery = OrderRecovery {
        store: desk.orders.clone(),
        inventory: desk.inventory.clone(),
        claims: Some(Claims::new(url)),
    };
    let older_than_ms = args.reconcile_after_ms;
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
        &desk.sql,
        database::watch,
    );
    jobs.start(
        "settings",
        "prices use the last known settings",
        &keeper.settings,
        CurrentSettings::follow,
    );
    jobs.start(
        "carts",
        "carts are not saved, so a failover loses their changes",
        &desk.checkouts.carts,
        Carts::write_behind,
    );
    jobs.start(
        "reconcile",
        "accepted orders are not recorded",
        &recovery,
        move |recovery, job| recovery.run(older_than_ms, job),
    );

    jobs.wait_for(keeper.is_migrated.cancelled_owned());
    for relay in relays {
        let name = format!("events-{}", relay.name()).leak();
        jobs.start(
            name,
            "cannot send events; trying again until it succeeds",
            &Arc::new(Mutex::new(relay)),
            |relay, job| async move { relay.lock().await.run(job).await },
        );
    }
    if desk.checkouts.till.payments.are_taken() {
        start_payments(jobs, payments);
    }
    start_sale(jobs, desk);
    start_after_sale(jobs, desk);
}

fn start_payments(jobs: &mut Jobs, payments: &PaymentRecovery) {
    jobs.start(
        "captures",
        "payments are not captured",
        payments,
        PaymentRecovery::run_captures,
    );
    jobs.start(
        "payments",
        "shoppers who paid and left have no order",
        payments,
        PaymentRecovery::run,
    );
    jobs.start(
        "authorisations",
        "expired authorisations go unnoticed",
        payments,
        PaymentRecovery::run_checks,
    );
    jobs.start(
        "old-payment-events",
        "old webhook events are not deleted",
        payments,
        PaymentRecovery::forget_events,
    );
}

fn start_sale(jobs: &mut Jobs, desk: &Desk) {
    let stores = (desk.sql.clone(), desk.inventory.clone());
    let effects = Effects {
        life: desk.life.clone(),
        inventory: desk.inventory.clone(),
        refunds: Refunds {
            till: desk.checkouts.till.clone(),
        },
    };
    jobs.start(
        "assistants",
        "the settings for assistants are not current",
        &desk.assistants,
        AssistantStore::follow,
    );
    jobs.start(
        "business",
        "the details of the business are not current",
        &desk.business,
        BusinessStore::follow,
    );
    jobs.start(
        "unpaid",
        "unpaid orders do not expire",
        &desk.life,
        recovery::run_time_limit,
    );
    jobs.start(
        "effects",
        "refunds or restocks are late",
        &effects,
        Effects::run,
    );
    jobs.start(
        "coupons",
        "changed limits of coupons do not apply",
        &stores,
        recovery::run_coupon_stock,
    );
    jobs.start(
        "gift-cards",
        "new gift cards have no balance",
        &stores,
        recovery::run_gift_cards,
    );
    jobs.start(
        "deliveries",
        "received units are not in stock",
        &desk.receipts,
        Receipts::run,
    );
}

fn start_after_sale(jobs: &mut Jobs, desk: &Desk) {
    let provider = Provider {
        digital: desk.digital.clone(),
        life: desk.life.clone(),
        inventory: desk.inventory.clone(),
    };
    jobs.start(
        "debts",
        "the debts of sellers are not checked",
        &desk.ledger,
        after_sale(Ledger::run_debts),
    );
    jobs.start(
        "transfers",
        "sellers do not get their transfers",
        &desk.ledger,
        after_sale(Ledger::run_transfers),
    );
    jobs.start(
        "documents",
        "invoices get no numbers",
        &desk.documents,
        after_sale(Documents::run),
    );
    jobs.start(
        "seller-documents",
        "invoices of sellers get no numbers",
        &desk.documents,
        after_sale(Documents::run_for_sellers),
    );
    jobs.start(
        "commissions",
        "the commission is not invoiced",
        &desk.documents,
        after_sale(Documents::run_commissions),
    );
    jobs.start(
        "digital-goods",
        "a shopper waits for digital goods",
        &provider,
        after_sale(Provider::run),
    );
    jobs.start(
        "licence-keys",
        "new licence keys are not for sale",
        &provider,
        after_sale(Provider::stock_keys),
    );
    jobs.start(
        "order-batches",
        "bulk actions and delayed refunds of staff are late",
        desk,
        after_sale(http::run_batches),
    );
    jobs.start(
        "old-batches",
        "old bulk actions are not deleted",
        desk,
        after_sale(http::forget_batches),
    );
    jobs.start(
        "stock-history",
        "the stock history is not current",
        &desk.stock,
        after_sale(StockHistory::follow),
    );
    jobs.start(
        "order-words",
        "the search for orders becomes slow",
        &desk.sql,
        after_sale(order::index_new_words),
    );
    jobs.start(
        "sweep",
        "idle carts are not deleted",
        &desk.sql,
        after_sale(sweep),
    );
}

/// No checkout waits for this work, so it uses other connections than they do.
fn after_sale<S, W>(work: impl Fn(S, Job) -> W) -> impl Fn(S, Job) -> BoxFuture<'static, ()>
where
    W: Future<Output = ()> + Send + 'static,
{
    move |state, job| database::after_sale(work(state, job)).boxed()
}

/// Migrates the schema, and decides when this instance may sell.
#[derive(Clone)]
struct SchemaKeeper {
    url: String,
    sql: Connections,
    links: OrderLinks,
    settings: CurrentSettings,
    readiness: Readiness,
    is_migrated: CancellationToken,
}

impl SchemaKeeper {
    /// The instance is ready when the schema has the current partitions. It stays ready during
    /// later outages of PostgreSQL.
    ///
    /// An instance that starts during an outage sells with the settings that Redis keeps. The
    /// inventory keeps its orders until PostgreSQL is back. Without an outage, the instance waits
    /// for the schema, so that an upgrade stops at a migration that fails.
    async fn run(self, job: Job) {
        self.sql.warm_up();
        let mut sells_without_schema = false;
        let mut is_first_attempt = true;
        while let Err(error) = self.migrate(is_first_attempt).await {
            let reason = format!("the schema is not migrated yet: {error}");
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
            job.failed(error);
            is_first_attempt = false;
            job.pause(RETRY).await;
        }
        self.readiness.set("database", Ok(()));
        self.readiness.report_problem("database", None);
        self.is_migrated.cancel();
        database::keep_months_ahead(self.sql, job).await;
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

async fn sweep(sql: Connections, job: Job) {
    loop {
        job.pause(SWEEP).await;
        if let Some(deleted @ 1..) =
            job.note(cart::delete_idle(&sql, OffsetDateTime::now_utc()).await)
        {
            tracing::info!(deleted, "deleted idle carts");
        }
    }
}
