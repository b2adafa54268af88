//! `accounts serve`.

use std::sync::Arc;

use notifications_api::NotificationsClient;
use storefront_failover::{PROBE_OFTEN, Peers, Primary};
use storefront_service::{
    Listeners, PortAccess, Readiness, database::until_prepared, jobs::Jobs, restore,
};
use storefront_token::{SigningKeys, Verifier};
use tokio_util::sync::CancellationToken;

use crate::{
    config::ServeArgs,
    consent::Consents,
    database,
    delivery::DeliveryCountries,
    erasure::{self, Erasures},
    http,
    identity::sms,
    passkey, provider,
    state::{Accounts, OtherServices},
};

/// Serves until `shutdown`.
pub async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    args.service.install()?;
    sms::begin_counters();
    let readiness = Readiness::new(&["database"]).in_region(args.region.as_str());
    let pool = database::pool(&args.database.url)?;
    let notifications = NotificationsClient::new(&args.notifications);
    let [orders, catalogs, messages] = [&args.orders, &args.catalog, &args.notifications]
        .map(|addresses| Peers::new(addresses, erasure::TIMEOUT));
    let primary = orders.find_primary();
    let others = OtherServices {
        orders,
        catalogs,
        notifications: messages,
    };
    let erasures = Erasures {
        sql: pool.clone(),
        notifications: notifications.clone(),
        others: others.clone(),
    };
    let consents = Consents::new(pool.clone(), &args.notifications);
    let accounts = Accounts {
        sql: pool.clone(),
        keys: SigningKeys::open(&args.shopper_key_file)?,
        verifier: Verifier::open(&args.token_keys_file)?,
        notifications,
        consents: consents.clone(),
        catalog: catalog_api::CatalogClient::new(&args.catalog),
        brand: catalog_api::CurrentBrand::new(&args.catalog, Some(&args.shop_name)),
        others: others.clone(),
        region: args.region,
        providers: provider::open(args.providers_file.as_deref(), &args.shop_url)?,
        webauthn: passkey::open(&args.shop_url, &args.shop_name)?,
        staff_keys: SigningKeys::open(&args.staff_key_file)?,
        staff_webauthn: passkey::open(&args.admin_url, &args.shop_name)?,
        codes: args.codes,
        delivery: DeliveryCountries::new(others.orders),
    };
    let origin = accounts.webauthn.get_allowed_origins().first();
    let domain = origin.and_then(|origin| origin.domain()).map(str::to_owned);
    let port = origin.and_then(|origin| origin.port_or_known_default());
    readiness.with_report(|report| {
        report.passkey_domain = domain;
        report.shop_port = port;
    });
    let ready = readiness.clone();
    let sql = pool.clone();
    let mut jobs = Jobs::new(&readiness);
    follow_primary(&mut jobs, primary, accounts.region.to_string());
    jobs.wait_for(async move { until_prepared(&ready, || database::migrate(&sql)).await });
    restore::start_job(&mut jobs, "accounts", &pool);
    crate::staff::start_imports(&mut jobs, &accounts);
    jobs.start_beside_primary(
        "sweep",
        "expired codes and sessions are not deleted",
        &pool,
        database::sweep,
    );
    jobs.start_beside_primary(
        "erasures",
        "the data of an erased person is deleted later",
        &erasures,
        Erasures::run,
    );
    jobs.start(
        "consents",
        "the newsletter's list gets the consents of accounts and imports later",
        &consents,
        Consents::run,
    );
    storefront_service::serve(
        PortAccess::of_services(),
        listeners,
        http::router(Arc::new(accounts)),
        readiness,
        shutdown,
    )
    .await
}

/// Tells the other jobs whether another region is nearer to PostgreSQL's primary.
fn follow_primary(jobs: &mut Jobs, primary: Primary, region: String) {
    jobs.start(
        "primary",
        "jobs may run far from PostgreSQL's primary",
        &(primary, region, jobs.is_far()),
        |(primary, region, is_far), job| async move {
            loop {
                is_far.send_replace(primary.is_far(&region));
                job.succeeded();
                job.pause(PROBE_OFTEN).await;
            }
        },
    );
}
