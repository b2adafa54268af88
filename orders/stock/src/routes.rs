//! The routes of this feature.

mod adjustments;
mod counts;
mod digital;
mod gift_card_totals;
mod gift_cards;
mod held;
mod incoming;
mod kinds;
mod levels;
mod locations;
mod views;

use std::sync::Arc;

use axum::{
    Router,
    routing::{get, post},
};
use catalog_api::KindChange;
use orders_api::paths;
use orders_http::Routes;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::app::App;

pub fn routes() -> Routes<Arc<App>> {
    let staff = OpenApiRouter::new()
        .routes(routes!(gift_cards::list, gift_cards::issue))
        .routes(routes!(gift_cards::show, gift_cards::change))
        .routes(routes!(gift_card_totals::show))
        .routes(routes!(levels::list))
        .routes(routes!(levels::show, levels::set_reorder_point))
        .routes(routes!(levels::history))
        .routes(routes!(adjustments::receive))
        .routes(routes!(counts::count))
        .routes(routes!(counts::count_many))
        .routes(routes!(counts::import))
        .routes(routes!(locations::close_location))
        .routes(routes!(adjustments::move_units))
        .routes(routes!(incoming::list, incoming::expect))
        .routes(routes!(incoming::show, incoming::change))
        .routes(routes!(incoming::cancel))
        .routes(routes!(incoming::receive))
        .routes(routes!(digital::show))
        .routes(routes!(digital::add_keys))
        .routes(routes!(digital::upload))
        .routes(routes!(held::held));
    let internal = Router::new()
        .route(paths::DOWNLOAD, get(digital::chunk))
        .route(KindChange::PATH, post(kinds::change));
    Routes {
        staff,
        internal,
        ..Routes::default()
    }
}
