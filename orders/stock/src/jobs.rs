//! The background jobs of this feature.

use orders_db::low_priority;
use storefront_service::jobs::{Job, Jobs};

use crate::{
    app::App, commitments, coupons::run_coupon_stock, digital::Provider,
    gift_cards::run_gift_cards, incoming::Receipts, sweep, upgrade::step_3_suspended_goods,
};

pub fn start_jobs(jobs: &mut Jobs, app: &App) {
    let stores = (app.sql.clone(), app.inventory.clone());
    let provider = Provider {
        digital: app.digital.clone(),
        states: app.states.clone(),
        inventory: app.inventory.clone(),
    };
    jobs.start_beside_primary(
        "coupons",
        "changed limits of coupons do not apply",
        &stores,
        run_coupon_stock,
    );
    jobs.start_beside_primary(
        "gift-cards",
        "new gift cards have no balance, or blocked ones keep it",
        &stores,
        run_gift_cards,
    );
    jobs.start_beside_primary(
        "deliveries",
        "received units are not in stock",
        &app.receipts,
        Receipts::run,
    );
    jobs.start_beside_primary(
        "digital-goods",
        "a shopper waits for digital goods",
        &provider,
        low_priority(provide_digital_goods),
    );
    jobs.start_beside_primary(
        "licence-keys",
        "new licence keys are not for sale",
        &provider,
        low_priority(Provider::stock_keys),
    );
    jobs.start_beside_primary(
        "commitments",
        "the shelf of a best seller cannot be counted",
        &app.shelves(),
        low_priority(commitments::run),
    );
    jobs.start_beside_primary(
        "stock-history",
        "the stock history is not current",
        app,
        low_priority(sweep::run),
    );
}

async fn provide_digital_goods(provider: Provider, job: Job) {
    step_3_suspended_goods::compare_with_orders(&provider.digital.sql).await;
    provider.run(job).await;
}
