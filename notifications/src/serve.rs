//! `notifications serve`.

use std::{sync::Arc, time::Duration};

use anyhow::Context;
use catalog_api::{CatalogClient, CurrentBrand};
use storefront_failover::{PROBE_OFTEN, Primary};
use storefront_service::{
    Listeners, PortAccess, Readiness,
    database::until_prepared,
    events::EventStream,
    jobs::{Job, Jobs, run_queue},
    restore,
};
use storefront_token::Verifier;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::{
    admission::Admission,
    alert::watch_stock,
    bank_account::watch_bank_accounts,
    business::CurrentBusiness,
    config::{ServeArgs, secret},
    database,
    delivery::Delivery,
    distance::Distance,
    events::Events,
    http,
    mail_check::MailCheck,
    newsletter::Subscribers,
    orders::Orders,
    phone_contacts,
    provider::{MailServer, Providers, PushServices, SmsGateway},
    queue::Queue,
    seller_notice::watch_sellers,
    staff,
    state::Api,
    stop::StopList,
    template::Templates,
    voided_payment::watch_payments,
    webhook::Webhooks,
    worker::Messages,
};

/// Interval between two counts of the waiting messages.
const TIDY_INTERVAL: Duration = Duration::from_secs(30);

/// Sends messages until `shutdown`.
pub async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    args.service.install()?;
    let sql = database::pool(&args.database.url)?;
    let queue = Queue::new(sql.clone());
    let stop_list = StopList::new(sql, &args.public_url)?;
    let contact = args.mail_from.email.to_string();
    let push = Arc::new(PushServices::new(
        queue.sql.clone(),
        args.push_domains.clone(),
        &contact,
        args.send_timeout(),
    )?);
    let providers = providers(&args, push.clone())?;
    let brand = CurrentBrand::new(&args.catalog, args.first_name());
    let mail_check = MailCheck::new(providers.mail.clone());
    let readiness = Readiness::new(&["database"]).in_region(args.region.as_str());
    let api = Api {
        queue: queue.clone(),
        stop_list: stop_list.clone(),
        brand: brand.clone(),
        has_sms: providers.sms.is_some(),
        push,
    };
    let webhooks = Webhooks::new(queue.sql.clone(), args.allow_private_webhooks)?;
    let orders = Orders::new(&args.orders);
    let business = CurrentBusiness::new(orders.clone());
    let events = Events {
        stream: EventStream::new(&args.redis_url, args.region.as_str(), &args.orders)?,
        queue: queue.clone(),
        business: business.clone(),
        region: args.region.to_string(),
        language: args.order_language.clone(),
        readiness: readiness.clone(),
    };
    let delivery = Arc::new(Delivery {
        admission: Admission::new(queue.sql.clone()),
        queue,
        business,
        orders,
        stop_list,
        providers,
        brand,
        public_url: args.public_url.trim_end_matches('/').to_owned(),
        admin_url: args.admin_url.clone(),
        // Reading the order and sending the message each have a time limit below this.
        lease: 3 * args.send_timeout(),
    });
    let templates = Templates {
        sql: delivery.queue.sql.clone(),
        brand: delivery.brand.clone(),
        business: delivery.business.clone(),
    };
    let subscribers = Subscribers {
        sql: delivery.queue.sql.clone(),
        stop_list: delivery.stop_list.clone(),
    };
    let app = match &args.token_keys_file {
        Some(keys) => http::router(api).merge(staff::router(
            (delivery.queue.clone(), delivery.orders.clone()),
            templates,
            webhooks.clone(),
            subscribers,
            mail_check,
            Verifier::open(keys)?,
        )),
        None => http::router(api),
    };
    let _jobs = start_jobs(&delivery, events, &webhooks, &args, &readiness);
    let access = PortAccess::of_services();
    storefront_service::serve(access, listeners, app, readiness, shutdown).await
}

fn providers(args: &ServeArgs, push: Arc<PushServices>) -> anyhow::Result<Providers> {
    let mail = MailServer::new(
        &args.smtp_url,
        args.sender(),
        args.send_timeout(),
        args.smtp_connections,
    )
    .context("--smtp-url")?;
    let sms = match (&args.sms_url, &args.sms_account, &args.sms_from) {
        (Some(url), Some(account), Some(from)) => {
            let token = secret(args.sms_token_file.as_ref(), "SMS_TOKEN")?;
            Some(SmsGateway::new(
                url,
                account.clone(),
                token,
                from.clone(),
                args.send_timeout(),
            )?)
        }
        _ => None,
    };
    Ok(Providers { mail, sms, push })
}

fn start_jobs(
    delivery: &Arc<Delivery>,
    events: Events,
    webhooks: &Webhooks,
    args: &ServeArgs,
    readiness: &Readiness,
) -> Jobs {
    let mut jobs = Jobs::new(readiness);
    let language = events.language.clone();
    let readiness = readiness.clone();
    let prepared = delivery.clone();
    follow_primary(&mut jobs, delivery.orders.primary(), events.region.clone());
    let distance = Distance(jobs.is_far().subscribe());
    jobs.wait_for(async move { until_prepared(&readiness, || prepare(&prepared)).await });
    restore::start_job(&mut jobs, "notifications", &delivery.queue.sql);
    jobs.start(
        "events",
        "messages about new orders are late",
        &Arc::new(Mutex::new(events)),
        |events, job| async move { events.lock().await.follow(job).await },
    );
    let smtp_connections = args.smtp_connections.into();
    jobs.start(
        "messages",
        "cannot read messages; they are late",
        &(delivery.clone(), distance.clone()),
        move |(delivery, distance), job| async move {
            let messages = Messages {
                delivery: &delivery,
                distance: &distance,
                smtp_connections,
            };
            run_queue(&job, &messages, &delivery.queue.bell).await;
        },
    );
    if delivery.providers.sms.is_some() {
        jobs.start_beside_primary(
            "phone-contacts",
            "SMS about orders wait for a slow mail server",
            delivery,
            |delivery, job| async move { phone_contacts::read_ahead(&delivery, job).await },
        );
    }
    let concurrency = args.webhook_concurrency.into();
    jobs.start(
        "webhooks",
        "cannot read the events for webhooks; they are late",
        &(webhooks.clone(), distance),
        move |(webhooks, distance), job| webhooks.work(distance, concurrency, job),
    );
    jobs.start(
        "tidy",
        "cannot count the waiting messages",
        &delivery.queue,
        tidy,
    );
    jobs.start_beside_primary(
        "stock_alerts",
        "shoppers hear later that a product is back in stock",
        delivery,
        |delivery, job| async move { watch_stock(&delivery.queue, &delivery.orders, job).await },
    );
    jobs.start_beside_primary(
        "bank-accounts",
        "sellers hear of a new IBAN later",
        delivery,
        |delivery, job| async move {
            watch_bank_accounts(&delivery.queue, &delivery.orders, job).await;
        },
    );
    jobs.start_beside_primary(
        "voided-payments",
        "shoppers who paid too late get their messages later",
        &(delivery.clone(), language),
        |(delivery, language), job| async move {
            watch_payments(&delivery.queue, &delivery.orders, &language, job).await;
        },
    );
    if !args.catalog.is_empty() {
        jobs.start_beside_primary(
            "seller-notices",
            "sellers get their messages later",
            &(delivery.queue.clone(), CatalogClient::new(&args.catalog)),
            watch_sellers,
        );
    }
    jobs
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

async fn prepare(delivery: &Delivery) -> anyhow::Result<()> {
    database::migrate(&delivery.queue.sql).await?;
    delivery.stop_list.load().await?;
    Ok(())
}

async fn tidy(queue: Queue, job: Job) {
    job.every(TIDY_INTERVAL, || queue.tidy()).await;
}
