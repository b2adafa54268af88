//! `catalog serve`.

use std::{sync::Arc, time::Duration};

use inventory_api::InventoryClient;
use storefront_service::{Listeners, PortAccess, Readiness, events::EventStream};
use storefront_tls::Peers;
use storefront_token::Verifier;
use tokio_util::sync::CancellationToken;

use crate::{
    admin,
    config::ServeArgs,
    database,
    feed::Feed,
    in_advance,
    index::{Copies, CurrentIndex, IndexKeeper},
    picture::{Copier, Pictures},
    price_rules, purchases, recommendation, review, routes,
    state::{Catalog, ShopperApi, StaffApi},
    stock::Stock,
    stock_feed,
};

/// Time limit for each instance of `orders`. An author of a review waits for it.
const ORDERS_TIMEOUT: Duration = Duration::from_secs(1);

/// Serves products until `shutdown`.
pub async fn serve(
    args: ServeArgs,
    listeners: Listeners,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    args.service.install()?;
    let index = Arc::new(CurrentIndex::new());
    let stock = Arc::new(Stock::default());
    let feed = Arc::new(Feed::new());
    let catalog = Catalog::new(
        Arc::clone(&index),
        Arc::clone(&stock),
        Arc::clone(&feed),
        shutdown.clone(),
    );
    // Without nodes there is no stock to follow, and no certificate is needed.
    let inventory = match args.inventory {
        none if none.is_empty() => None,
        nodes => Some(InventoryClient::new(nodes).with_tls(args.inventory_tls.open()?.as_ref())),
    };
    let pool = database::pool(&args.database.url)?;
    let readiness = Readiness::new(&["products"]);
    let verifier = Verifier::open(&args.token_keys_file)?;
    let folder = args.data_dir.join("index");
    let pictures = args.pictures.unwrap_or_else(|| {
        args.data_dir
            .join("pictures")
            .to_string_lossy()
            .into_owned()
    });
    let pictures = Pictures::open(&pictures)?;
    let copier = Copier::new(pool.clone(), pictures.clone(), args.allow_private_pictures)?;
    let orders = Peers::new(&args.orders, ORDERS_TIMEOUT);
    let copies = Arc::new(Copies::new(folder.clone()));
    let address = match args.advertise {
        Some(address) => address,
        None => listeners.http_addr()?.to_string(),
    };
    let mut background = vec![
        tokio::spawn(recommendation::refresh_regularly(
            pool.clone(),
            Arc::clone(&index),
        )),
        tokio::spawn(review::verify_purchases(pool.clone(), orders.clone())),
        tokio::spawn(price_rules::follow(
            pool.clone(),
            orders.clone(),
            Arc::clone(&index),
        )),
        tokio::spawn(admin::run_imports(pool.clone(), Arc::clone(&index))),
        tokio::spawn(copier.run(Arc::clone(&index))),
    ];
    if let Some(inventory) = &inventory {
        let follow = in_advance::follow(pool.clone(), inventory.clone());
        background.push(tokio::spawn(follow));
    }
    if let Some(url) = &args.redis_url {
        let follow = purchases::follow(
            pool.clone(),
            EventStream::new(url, &args.region, &args.orders)?,
            args.region.clone(),
            Arc::clone(&index),
        );
        background.push(tokio::spawn(follow));
    }
    let staff = admin::router(
        StaffApi {
            pool: pool.clone(),
            pictures: pictures.clone(),
        },
        verifier.clone(),
    );
    let shoppers = ShopperApi {
        catalog: catalog.clone(),
        sql: pool,
        verifier,
        pictures,
        orders,
        copies: Arc::clone(&copies),
    };
    let keeper = IndexKeeper {
        // If many requests waited for the same connections, this catalog could lose the lease for
        // the index.
        pool: database::pool(&args.database.url)?,
        folder,
        address,
        language: args.language,
        current: index,
        copies,
        stock,
        feed,
        readiness: readiness.clone(),
        stopping: shutdown.clone(),
    };
    let keeper = tokio::spawn(keeper.run());
    background.extend(
        inventory.map(|inventory| tokio::spawn(stock_feed::follow_stock(catalog, inventory))),
    );
    let served = storefront_service::serve(
        PortAccess::of_services(),
        listeners,
        routes::router(shoppers).merge(staff),
        readiness,
        shutdown.clone(),
    )
    .await;
    background.iter().for_each(tokio::task::JoinHandle::abort);
    shutdown.cancel();
    // It gives up the lease for the index, so that another catalog takes over at once.
    keeper.await?;
    served
}
