//! The routes.

mod account_routes;
mod accounting_routes;
mod after_sale_routes;
mod allocation;
mod assistant_routes;
mod audit_route;
mod awaited_routes;
mod balance_routes;
mod batch_route;
mod batch_work;
mod business_routes;
mod buyer_route;
mod cancel_route;
mod cart_routes;
mod cart_stock;
mod checkout_routes;
mod contract_text_route;
mod corrected_place;
mod coupon_routes;
mod dashboard_routes;
mod delivery_route;
mod digital_routes;
mod gift_card_routes;
mod incoming_routes;
mod internal_routes;
mod known_location;
mod life_commands;
mod life_routes;
mod limit_routes;
mod order_routes;
mod part_routes;
mod payment_routes;
mod payout_routes;
mod phone_routes;
mod pick_up_routes;
mod places_route;
mod prepared_cart_routes;
mod push_route;
mod quote_route;
mod seller_stock;
mod setting_document;
mod setting_routes;
mod sign_in_route;
mod statement_routes;
mod stock_routes;
mod till_routes;
mod track_routes;
mod unknown_names;
mod visit_route;

use std::sync::Arc;

use axum::{
    Json, Router, middleware,
    routing::{get, post},
};
use orders_api::paths;
use storefront_service::{
    CompleteDocument, StaffGuard, audit::VersionConflict, events::MISSED_EVENTS, require_permission,
};
use storefront_types::Problem;
use utoipa::{Modify, OpenApi};
use utoipa_axum::{router::OpenApiRouter, routes};

pub(crate) use batch_work::{forget_batches, run_batches};

use crate::state::{Desk, Shop};

/// The public routes, with their document. `routes!` registers no route without documenting it.
/// Generators of clients make a class for each tag, so the tags keep their names.
fn public_routes() -> OpenApiRouter<Arc<Shop>> {
    #[derive(OpenApi)]
    #[openapi(
        info(
            title = "Orders",
            description = "Registration, carts, checkout and order history."
        ),
        components(schemas(Problem))
    )]
    struct Document;
    OpenApiRouter::with_openapi(Document::openapi())
        .routes(routes!(account_routes::register))
        .routes(routes!(cart_routes::show))
        .routes(routes!(cart_routes::add))
        .routes(routes!(cart_routes::update))
        .routes(routes!(cart_routes::remove))
        .routes(routes!(coupon_routes::add))
        .routes(routes!(coupon_routes::remove))
        .routes(routes!(coupon_routes::quote))
        .routes(routes!(delivery_route::show))
        .routes(routes!(checkout_routes::checkout))
        .routes(routes!(order_routes::checkout_state))
        .routes(routes!(order_routes::history))
        .routes(routes!(order_routes::one))
        .routes(routes!(push_route::add))
        .routes(routes!(payment_routes::webhook))
        .routes(routes!(cancel_route::cancel))
        .routes(routes!(cancel_route::request_return))
        .routes(routes!(cancel_route::withdraw))
        .routes(routes!(track_routes::find))
        .routes(routes!(track_routes::track))
        .routes(routes!(track_routes::invoice))
}

/// Routes for other services. No edge forwards them, so the public document lacks them.
fn service_routes() -> Router<Arc<Shop>> {
    Router::new()
        .route(paths::INTERNAL_ORDER, get(after_sale_routes::order))
        .route(paths::ORDERS_TO_TELL, post(after_sale_routes::orders))
        .route(MISSED_EVENTS, post(after_sale_routes::missed_events))
        .route(paths::INTERNAL_PART, get(part_routes::for_message))
        .route(paths::DOWNLOAD, get(digital_routes::part))
        .route(paths::BANK_ACCOUNT_NOTICES, get(balance_routes::notices))
        .route(paths::BANK_ACCOUNT_TOLD, post(balance_routes::told))
        .route(paths::JOIN, post(sign_in_route::join))
        .route(paths::ASSISTANTS, get(assistant_routes::for_edge))
        .route(
            paths::DRAFT,
            get(prepared_cart_routes::read_draft).put(prepared_cart_routes::write_draft),
        )
        .route(paths::NEW_DRAFT, get(prepared_cart_routes::read_new_draft))
        .route(paths::CHECK_CODE, post(prepared_cart_routes::check_code))
        .route(paths::ESTIMATE, post(prepared_cart_routes::estimate))
        .route(paths::FILL_CART, post(prepared_cart_routes::fill))
        .route(paths::CART_FATE, get(prepared_cart_routes::fate))
        .route(paths::VISITS, post(visit_route::report))
        .route(paths::STOCK, post(internal_routes::stock))
        .route(paths::PURCHASES, post(internal_routes::purchases))
        .route(paths::ERASURES, post(internal_routes::erase))
        .route(paths::CUSTOMER_DATA, get(internal_routes::customer_data))
        .route(paths::DELIVERS, get(internal_routes::delivers))
        .route(paths::PRICE_RULES, get(internal_routes::price_rules))
        .route(paths::CONTRACT_TEXTS, get(contract_text_route::show))
}

pub(crate) fn router(shop: Shop) -> Router {
    Router::from(public_routes())
        .merge(service_routes())
        .route("/openapi.json", get(|| async { Json(openapi()) }))
        .with_state(Arc::new(shop))
}

/// The OpenAPI 3.1 document of `orders`.
pub fn openapi() -> utoipa::openapi::OpenApi {
    let mut document = public_routes().into_openapi();
    CompleteDocument.modify(&mut document);
    document
}

/// The routes for staff, with their document and permissions.
fn staff_routes() -> OpenApiRouter<Arc<Desk>> {
    #[derive(OpenApi)]
    #[openapi(
        info(
            title = "Orders, for operators",
            description = "Payments, shipping, returns, refunds and settings."
        ),
        components(schemas(Problem, VersionConflict))
    )]
    struct Document;
    OpenApiRouter::with_openapi(Document::openapi())
        .routes(routes!(dashboard_routes::list, phone_routes::create))
        .routes(routes!(batch_route::change))
        .routes(routes!(batch_route::list, batch_route::begin))
        .routes(routes!(batch_route::show))
        .routes(routes!(batch_route::stop))
        .routes(routes!(batch_route::start))
        .routes(routes!(batch_route::see))
        .routes(routes!(batch_route::waiting_orders))
        .routes(routes!(dashboard_routes::add_note))
        .routes(routes!(dashboard_routes::delete_note))
        .routes(routes!(buyer_route::list))
        .routes(routes!(dashboard_routes::sales))
        .routes(routes!(dashboard_routes::sold_products))
        .routes(routes!(dashboard_routes::sold_to_countries))
        .routes(routes!(dashboard_routes::visits))
        .routes(routes!(accounting_routes::show))
        .routes(routes!(accounting_routes::table))
        .routes(routes!(accounting_routes::invoices))
        .routes(routes!(business_routes::show, business_routes::change))
        .routes(routes!(assistant_routes::show, assistant_routes::change))
        .routes(routes!(assistant_routes::new_key))
        .routes(routes!(dashboard_routes::tasks))
        .routes(routes!(part_routes::late))
        .routes(routes!(dashboard_routes::status))
        .routes(routes!(life_routes::show, phone_routes::change))
        .routes(routes!(life_routes::pay))
        .routes(routes!(awaited_routes::pay_back))
        .routes(routes!(pick_up_routes::make_ready))
        .routes(routes!(pick_up_routes::hand_over))
        .routes(routes!(places_route::show))
        .routes(routes!(life_routes::allocate))
        .routes(routes!(life_routes::ship))
        .routes(routes!(life_routes::track))
        .routes(routes!(life_routes::deliver))
        .routes(routes!(life_routes::cancel))
        .routes(routes!(life_routes::take_back))
        .routes(routes!(life_routes::refund))
        .routes(routes!(track_routes::document))
        .routes(routes!(life_routes::decline_return))
        .routes(routes!(till_routes::payments))
        .routes(routes!(awaited_routes::list))
        .routes(routes!(till_routes::retry_payment))
        .routes(routes!(audit_route::list))
        .routes(routes!(quote_route::quote))
        .routes(routes!(gift_card_routes::list, gift_card_routes::issue))
        .routes(routes!(gift_card_routes::show, gift_card_routes::change))
        .routes(routes!(stock_routes::list))
        .routes(routes!(stock_routes::show, stock_routes::set_reorder_point))
        .routes(routes!(stock_routes::history))
        .routes(routes!(stock_routes::receive))
        .routes(routes!(stock_routes::count))
        .routes(routes!(stock_routes::count_many))
        .routes(routes!(stock_routes::move_units))
        .routes(routes!(incoming_routes::list, incoming_routes::expect))
        .routes(routes!(incoming_routes::show, incoming_routes::change))
        .routes(routes!(incoming_routes::cancel))
        .routes(routes!(incoming_routes::receive))
        .routes(routes!(digital_routes::show))
        .routes(routes!(digital_routes::add_keys))
        .routes(routes!(digital_routes::upload))
        .routes(routes!(limit_routes::list, limit_routes::set))
        .routes(routes!(limit_routes::held))
        .routes(routes!(balance_routes::list))
        .routes(routes!(balance_routes::show))
        .routes(routes!(balance_routes::set_bank_account))
        .routes(routes!(balance_routes::sign_up))
        .routes(routes!(balance_routes::book))
        .routes(routes!(balance_routes::bookings))
        .routes(routes!(
            balance_routes::default_terms,
            balance_routes::change_default_terms
        ))
        .routes(routes!(
            balance_routes::terms,
            balance_routes::change_seller_terms
        ))
        .routes(routes!(statement_routes::show))
        .routes(routes!(statement_routes::table))
        .routes(routes!(statement_routes::sales))
        .routes(routes!(statement_routes::invoice))
        .routes(routes!(statement_routes::income))
        .routes(routes!(payout_routes::list))
        .routes(routes!(payout_routes::transfer))
        .routes(routes!(payout_routes::resume))
        .routes(routes!(payout_routes::set_bank_account))
        .routes(routes!(payout_routes::set_state))
        .routes(routes!(payout_routes::files, payout_routes::make_file))
        .routes(routes!(payout_routes::download))
        .routes(routes!(payout_routes::set_file_state))
}

/// The OpenAPI 3.1 document of the admin API.
pub fn admin_openapi() -> utoipa::openapi::OpenApi {
    let mut document = setting_document::with_settings(staff_routes().into_openapi());
    CompleteDocument.modify(&mut document);
    document
}

pub(crate) fn admin_router(desk: Desk, guard: StaffGuard) -> Router {
    Router::from(staff_routes())
        .merge(setting_routes::router(
            desk.settings.clone(),
            desk.documents.catalog.clone(),
        ))
        .route_layer(middleware::from_fn_with_state(guard, require_permission))
        .route(
            "/admin/v1/openapi.json",
            get(|| async { Json(admin_openapi()) }),
        )
        .with_state(Arc::new(desk))
}
