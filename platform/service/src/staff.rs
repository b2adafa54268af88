//! Checks that staff have the permission which a route declares in its OpenAPI document.
//!
//! Sellers may call only the routes that also declare `x-seller`. The handler of such a route
//! limits its work to [`Staff::scope`].

use std::{collections::BTreeMap, fmt, sync::Arc};

use axum::{
    extract::{FromRequestParts, MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{HeaderValue, StatusCode, header, request::Parts};
use storefront_token::{Claims, Kind, Permission, Scope, Verifier, bearer};
use storefront_types::{Problem, ProblemType, messages};
use time::OffsetDateTime;
use utoipa::openapi::OpenApi;

use crate::ProblemResponse;

tokio::task_local! {
    /// The person or API key that sends the request of this task. The audit log names it.
    static CURRENT: Staff;
}

/// A colleague or an API key, as the request's token names it.
#[derive(Clone, Debug)]
pub struct Staff(Arc<Claims>);

impl Staff {
    /// The sender of the request that this task handles.
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Self::clone).ok()
    }

    pub fn id(&self) -> uuid::Uuid {
        self.0.sub.uuid()
    }

    pub fn is_key(&self) -> bool {
        matches!(self.0.kind, Kind::Key | Kind::SellerKey)
    }

    pub fn scope(&self) -> Scope {
        self.0.scope()
    }

    pub fn has(&self, permission: Permission) -> bool {
        self.0.permissions.contains(&permission)
    }

    /// Fails with the name of a missing permission.
    pub fn require(&self, permission: Permission) -> Result<(), ProblemResponse> {
        if self.has(permission) {
            return Ok(());
        }
        Err(missing_permission(permission))
    }
}

/// A refusal that names the permission.
pub fn missing_permission(permission: Permission) -> ProblemResponse {
    let detail = format!("this needs the permission `{permission}`; ask the shop's owner for it");
    Problem::new(ProblemType::MissingPermission)
        .detail(detail)
        .member("permission", permission)
        .into()
}

/// `staff:ID` or `key:ID`, as histories and logs name the sender.
impl fmt::Display for Staff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}:{}",
            if self.is_key() { "key" } else { "staff" },
            self.id()
        )
    }
}

/// Handlers behind [`require_permission`] can ask for further permissions.
impl<S: Send + Sync> FromRequestParts<S> for Staff {
    type Rejection = ProblemResponse;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Self::Rejection> {
        parts
            .extensions
            .get::<Self>()
            .cloned()
            .ok_or_else(|| ProblemType::Unauthenticated.into())
    }
}

/// What a route declares about its callers.
#[derive(Clone, Copy)]
struct Rule {
    /// `None` allows every colleague.
    permission: Option<Permission>,
    is_open_to_sellers: bool,
}

/// Knows the permission of each route. Cheap to clone.
#[derive(Clone)]
pub struct StaffGuard {
    verifier: Verifier,
    /// By method and path.
    needed: Arc<BTreeMap<(String, String), Rule>>,
}

impl StaffGuard {
    /// Reads the permissions from `x-permission` and `x-seller` in the document of the admin API.
    pub fn new(verifier: Verifier, document: &OpenApi) -> Self {
        let operations = document.paths.paths.iter().flat_map(|(path, item)| {
            let methods = [
                ("GET", &item.get),
                ("PUT", &item.put),
                ("POST", &item.post),
                ("PATCH", &item.patch),
                ("DELETE", &item.delete),
            ];
            methods.into_iter().filter_map(move |(method, operation)| {
                let extensions = operation.as_ref()?.extensions.as_ref()?;
                let permission = match extensions.get("x-permission")?.as_str()? {
                    "any" => None,
                    name => Some(name.parse().ok()?),
                };
                let seller = extensions.get("x-seller");
                let rule = Rule {
                    permission,
                    is_open_to_sellers: seller == Some(&serde_json::Value::Bool(true)),
                };
                Some(((method.to_owned(), path.clone()), rule))
            })
        });
        Self {
            verifier,
            needed: Arc::new(operations.collect()),
        }
    }

    /// Guards a single route.
    pub fn for_route(verifier: Verifier, method: &str, path: &str, permission: Permission) -> Self {
        let rule = Rule {
            permission: Some(permission),
            is_open_to_sellers: false,
        };
        Self {
            verifier,
            needed: Arc::new([((method.to_owned(), path.to_owned()), rule)].into()),
        }
    }

    fn check(&self, request: &Request) -> Result<Staff, ProblemResponse> {
        let token = bearer(request.headers()).unwrap_or_default();
        let claims = self
            .verifier
            .verify_staff(token, OffsetDateTime::now_utc())
            .map_err(|_| {
                let detail = messages::staff_token_required();
                Problem::new(ProblemType::Unauthenticated).detail(detail)
            })?;
        let path = request
            .extensions()
            .get::<MatchedPath>()
            .map_or("", MatchedPath::as_str);
        let needed = self
            .needed
            .get(&(request.method().to_string(), path.to_owned()));
        // A route without a declared permission is a mistake, so the guard refuses all its
        // requests.
        let needed = needed.ok_or_else(|| {
            Problem::new(ProblemType::Forbidden).detail("this route declares no permission")
        })?;
        let staff = Staff(claims);
        tracing::info!(%staff, method = %request.method(), path = request.uri().path(), "staff request");
        if staff.scope() != Scope::Shop && !needed.is_open_to_sellers {
            let detail = messages::not_for_sellers();
            return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
        }
        if let Some(permission) = needed.permission {
            staff.require(permission)?;
        }
        Ok(staff)
    }
}

/// Middleware for the routes of an admin API. Browsers never send this header on their own, so a
/// page of another site cannot act in a colleague's name.
pub async fn require_permission(
    State(guard): State<StaffGuard>,
    mut request: Request,
    next: Next,
) -> Response {
    match guard.check(&request) {
        Ok(staff) => {
            request.extensions_mut().insert(staff.clone());
            CURRENT.scope(staff, next.run(request)).await
        }
        Err(problem) => {
            let mut response = problem.into_response();
            if response.status() == StatusCode::UNAUTHORIZED {
                response
                    .headers_mut()
                    .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
            }
            response
        }
    }
}
