//! `notifications serve`.

use std::{sync::Arc, time::Duration};

use anyhow::{Context, bail};
use outage::Outage;
use storefront_service::{
    Listeners, PortAccess, Readiness, database::until_prepared, events::EventStream,
};
use storefront_token::Verifier;
use tokio_util::{sync::CancellationToken, task::AbortOnDropHandle};

use crate::{
    alert::watch_stock,
    bank_account::watch_bank_accounts,
    config::{ServeArgs, secret},
    database,
    delivery::Delivery,
    events::Events,
    http,
    newsletter::Subscribers,
    orders::Orders,
    provider::{MailServer, Providers, PushServices, SmsGateway},
    queue::Queue,
    seller_notice::watch_sellers,
    staff,
    state::Api,
    stop::StopList,
    template::Templates,
    webhook::Webhooks,
    worker::run_workers,
};

/// Interval between two counts of the waiting messages.
const TIDY: Duration = Duration::from_secs(30);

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
    let shop = args
        .mail_from
        .name
        .clone()
        .unwrap_or_else(|| args.mail_from.email.domain().to_owned());
    let readiness = Readiness::new(&["database"]);
    let api = Api {
        queue: queue.clone(),
        stop_list: stop_list.clone(),
        has_sms: providers.sms.is_some(),
        push,
    };
    let webhooks = Webhooks::new(queue.sql.clone(), args.allow_private_webhooks)?;
    let events = Events {
        stream: EventStream::new(&args.redis_url, args.region.as_str(), &args.orders)?,
        queue: queue.clone(),
        region: args.region.to_string(),
        language: args.order_language.clone(),
        readiness: readiness.clone(),
    };
    let delivery = Arc::new(Delivery {
        queue,
        orders: Orders::new(&args.orders),
        stop_list,
        providers,
        shop,
        // Reading the order and sending the message each have a time limit below this.
        lease: 3 * args.send_timeout(),
    });
    let templates = Templates {
        sql: delivery.queue.sql.clone(),
        shop: delivery.shop.clone(),
    };
    let subscribers = Subscribers {
        sql: delivery.queue.sql.clone(),
        stop_list: delivery.stop_list.clone(),
    };
    let app = match &args.token_keys_file {
        Some(keys) => http::router(api).merge(staff::router(
            delivery.queue.clone(),
            templates,
            webhooks.clone(),
            subscribers,
            Verifier::open(keys)?,
        )),
        None => http::router(api),
    };
    let work = AbortOnDropHandle::new(tokio::spawn(work(
        delivery,
        events,
        webhooks,
        args.catalog.clone(),
        readiness.clone(),
    )));
    let access = PortAccess::of_services();
    tokio::select! {
        served = storefront_service::serve(access, listeners, app, readiness, shutdown) => served,
        // It ends only with a defect. Whoever supervises this process starts it again.
        ended = work => bail!("the delivery of messages ended: {ended:?}"),
    }
}

fn providers(args: &ServeArgs, push: Arc<PushServices>) -> anyhow::Result<Providers> {
    let mail = MailServer::new(&args.smtp_url, args.mail_from.clone(), args.send_timeout())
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

/// Never returns.
async fn work(
    delivery: Arc<Delivery>,
    events: Events,
    webhooks: Webhooks,
    catalogs: Vec<String>,
    readiness: Readiness,
) {
    until_prepared(&readiness, || prepare(&delivery)).await;
    tokio::join!(
        events.follow(),
        webhooks.work(),
        tidy(&delivery.queue),
        watch_stock(&delivery.queue, &delivery.orders),
        watch_sellers(&delivery.queue, &catalogs),
        watch_bank_accounts(&delivery.queue, &delivery.orders),
        run_workers(&delivery)
    );
}

async fn prepare(delivery: &Delivery) -> anyhow::Result<()> {
    database::migrate(&delivery.queue.sql).await?;
    delivery.stop_list.load().await?;
    Ok(())
}

async fn tidy(queue: &Queue) {
    let mut outage = Outage::of("tidy", "cannot count the waiting messages");
    loop {
        outage.note(queue.tidy().await);
        tokio::time::sleep(TIDY).await;
    }
}
