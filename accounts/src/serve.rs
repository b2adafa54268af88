//! `accounts serve`.

use std::sync::Arc;

use notifications_api::NotificationsClient;
use storefront_service::{Listeners, PortAccess, Readiness, database::until_prepared, jobs::Jobs};
use storefront_tls::Peers;
use storefront_token::{SigningKeys, Verifier};
use tokio_util::sync::CancellationToken;

use crate::{
    config::ServeArgs,
    database,
    delivery::DeliveryCountries,
    erasure::{self, Erasures, OtherServices},
    http,
    identity::sms,
    passkey, provider,
    state::Accounts,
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
    let accounts = Accounts {
        sql: pool.clone(),
        keys: SigningKeys::open(&args.shopper_key_file)?,
        verifier: Verifier::open(&args.token_keys_file)?,
        notifications,
        others: others.clone(),
        region: args.region,
        providers: provider::open(args.providers_file.as_deref(), &args.shop_url)?,
        webauthn: passkey::open(&args.shop_url, &args.shop_name)?,
        staff_keys: SigningKeys::open(&args.staff_key_file)?,
        staff_webauthn: passkey::open(&args.admin_url, &args.shop_name)?,
        codes: args.codes,
        delivery: DeliveryCountries::new(others.orders),
    };
    let ready = readiness.clone();
    let sql = pool.clone();
    let mut jobs = Jobs::new(&readiness);
    jobs.wait_for(async move { until_prepared(&ready, || database::migrate(&sql)).await });
    jobs.start(
        "sweep",
        "expired codes and sessions are not deleted",
        &pool,
        database::sweep,
    );
    jobs.start(
        "erasures",
        "the data of an erased account is deleted later",
        &erasures,
        Erasures::run,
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
