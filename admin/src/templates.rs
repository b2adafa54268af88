//! Renders the embedded templates as HTML responses.

use std::sync::LazyLock;

use axum::response::{Html, IntoResponse, Response};
use http::{StatusCode, header};
use minijinja::{Environment, Value, context, value::Serde};
use serde_json::Value as Json;

use crate::{refusal, strict, view};

/// Scripts and styles come from files, so that text in a page never runs as a script.
const POLICY: &str = "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; img-src 'self' https: data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

static TEMPLATES: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut pages = view::environment();
    for (name, text) in TEXTS {
        if let Err(error) = pages.add_template(name, text) {
            tracing::error!(%error, name, "a template has a mistake");
        }
    }
    pages
});

macro_rules! templates {
    ($($name:literal,)*) => {
        const TEXTS: &[(&str, &str)] = &[$(($name, include_str!(concat!("../templates/", $name))),)*];
    };
}

templates! {
    "accounting.html", "assistants.html", "balance.html", "base.html", "billing.html", "bookings.html",
    "brand_images.html", "theme.html", "front_end.html", "redirects.html", "redirects_report.html",
    "business.html", "card_totals.html", "categories.html", "changes.html", "colleague.html", "contract_texts.html",
    "country.html",
    "collection.html", "collections.html", "content_macros.html", "home_page.html", "menus.html", "page.html", "pages.html",
    "personal_data.html", "subscribers.html",
    "customer.html", "customers.html", "deliveries.html", "delivery.html", "discount.html",
    "discounts.html", "gift_card.html", "gift_cards.html", "goods.html", "guests.html", "home.html",
    "import.html", "incoming.html", "ledger_macros.html", "lists.html", "macros.html",
    "imported_macros.html", "imported_order.html", "imported_orders.html", "shopify.html", "shopify_report.html",
    "market.html", "markets.html", "message_texts.html", "messages.html", "method.html",
    "methods.html", "operations.html", "option_names.html", "order.html", "order_balance.html", "order_batch.html", "order_new.html",
    "orders.html", "packing_slips.html", "payments.html", "payout_list.html", "payouts.html",
    "plain.html", "problem.html", "product.html", "product_new.html", "product_table.html",
    "products.html", "quote_hook.html", "refused.html", "results.html", "reviews.html", "roles.html", "sales.html",
    "runbook.html", "sign_in_unavailable.html",
    "draft.html", "drafts.html", "linked_orders.html",
    "order_exchange.html", "order_refunds.html", "order_standing.html", "refund_preview.html",
    "labels.html", "tracking_import.html",
    "account.html", "own_invitation.html", "merchant_notifications.html",
    "search.html", "secret.html", "seller.html", "seller_macros.html", "sellers.html",
    "settings.html", "setup.html", "shop.html", "sign_in.html", "sign_ins.html", "sign_up.html", "staff.html",
    "stock.html", "stocks.html", "sub_orders.html", "tax.html", "tax_report.html", "tax_state.html", "taxes.html", "tracking.html",
    "undelivered.html", "variant_details.html", "vat_scheme.html", "waiting.html", "webhook.html", "webhooks.html",
}

pub(crate) fn render(name: &str, content: Value) -> Response {
    match strict::render(&TEMPLATES, name, content) {
        Ok(text) => {
            let headers = [
                (header::CONTENT_SECURITY_POLICY, POLICY),
                (header::CACHE_CONTROL, "private, no-store"),
                // The address of an invitation contains its secret.
                (header::REFERRER_POLICY, "no-referrer"),
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            ];
            (headers, Html(text)).into_response()
        }
        Err(error) => {
            tracing::error!(%error, name, "a page cannot be rendered");
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}

/// Shows an e-mail as the customer gets it.
pub(crate) fn email(html: &str) -> Response {
    let policy = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self' https:; frame-ancestors 'none'";
    (
        [
            (header::CONTENT_SECURITY_POLICY, policy),
            (header::CACHE_CONTROL, "private, no-store"),
        ],
        Html(html.to_owned()),
    )
        .into_response()
}

/// Says what happened and what to do.
pub(crate) fn problem_page(status: StatusCode, problem: &Json) -> Response {
    let problem = refusal::explained(None, problem.clone());
    let page = render("problem.html", context! { problem => Serde(problem) });
    (status, page).into_response()
}
