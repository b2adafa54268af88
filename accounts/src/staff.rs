//! Staff: sign-in, roles and API keys.

mod access;
mod changes;
mod customer_import;
mod customers;
mod key_command;
mod own;
mod people;
mod personal_data;
mod role;
mod secret;
mod sellers;
mod sessions;
mod sign_in;
mod views;

use std::sync::Arc;

use axum::{Router, middleware};
use storefront_service::{
    CompleteDocument, StaffGuard,
    conventions::{Conventions, DocumentConventions},
    require_permission,
};
use storefront_types::Problem;
use utoipa::{Modify, OpenApi};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::state::Accounts;

pub(crate) use customer_import::start_imports;
pub(crate) use key_command::create_api_key;
pub use sign_in::create_owner;

/// The routes that need a permission. `routes!` registers no route without documenting it.
fn guarded() -> OpenApiRouter<Arc<Accounts>> {
    OpenApiRouter::new()
        .routes(routes!(people::list, people::invite))
        .routes(routes!(people::change_role, people::remove))
        .routes(routes!(own::show_own))
        .routes(routes!(own::set_details))
        .routes(routes!(own::invite_self))
        .routes(routes!(own::remove_passkey))
        .routes(routes!(sessions::list, sessions::end_all))
        .routes(routes!(sessions::end_one))
        .routes(routes!(access::list))
        .routes(routes!(role::list, role::create))
        .routes(routes!(role::change, role::remove))
        .routes(routes!(people::keys, people::create_key))
        .routes(routes!(people::remove_key))
        .routes(routes!(changes::list))
        .routes(routes!(views::list, views::save))
        .routes(routes!(views::remove))
        .routes(routes!(customers::list))
        .routes(routes!(customers::show, personal_data::erase))
        .routes(routes!(personal_data::export))
        .routes(routes!(personal_data::export_by_contact))
        .routes(routes!(personal_data::erase_by_contact))
        .routes(routes!(customers::end_sessions))
        .merge(customer_import::routes())
}

/// The routes to sign in and out.
fn unguarded() -> OpenApiRouter<Arc<Accounts>> {
    OpenApiRouter::new()
        .routes(routes!(sign_in::start_invitation))
        .routes(routes!(sign_in::finish_invitation))
        .routes(routes!(sign_in::start))
        .routes(routes!(sign_in::finish))
        .routes(routes!(sign_in::token))
        .routes(routes!(sign_in::sign_out))
}

pub(crate) fn router(accounts: &Arc<Accounts>, conventions: Conventions) -> Router {
    let document = openapi();
    let guard = StaffGuard::new(accounts.verifier.clone(), &document);
    let guarded = Router::from(guarded()).with_state(Arc::clone(accounts));
    conventions
        .apply(guarded, &document)
        .route_layer(middleware::from_fn_with_state(guard, require_permission))
        .merge(Router::from(unguarded()).with_state::<()>(Arc::clone(accounts)))
}

/// The OpenAPI 3.1 document of the admin API.
pub fn openapi() -> utoipa::openapi::OpenApi {
    #[derive(OpenApi)]
    #[openapi(
        info(
            title = "Accounts for staff",
            description = "Colleagues, roles, API keys and customers."
        ),
        components(schemas(Problem))
    )]
    struct Document;
    let mut document = Document::openapi().merge_from(guarded().merge(unguarded()).into_openapi());
    DocumentConventions.modify(&mut document);
    CompleteDocument.modify(&mut document);
    document
}
