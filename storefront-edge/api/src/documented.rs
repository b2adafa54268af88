//! The routes of the services, as their OpenAPI documents declare them.
//!
//! A service registers a route once, with `routes!`. The edge forwards it and lists it in the public
//! API, unless the route has one of these extensions:
//!
//! | extension | meaning |
//! |---|---|
//! | `"x-audience" = "services"` | no edge forwards it |
//! | `"x-audience" = "provider"` | edges forward it, but the public document omits it |
//! | `"x-session" = "optional"` | it also serves shoppers without a session |

use std::collections::BTreeMap;

use axum::routing::MethodFilter;
use serde::{Deserialize, de::IgnoredAny};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Service {
    Catalog,
    Orders,
    Accounts,
}

impl Service {
    pub(crate) const ALL: [Self; 3] = [Self::Catalog, Self::Orders, Self::Accounts];

    pub(crate) fn document(self) -> &'static str {
        match self {
            Self::Catalog => include_str!("../../../catalog/openapi.json"),
            Self::Orders => include_str!("../../../orders/openapi.json"),
            Self::Accounts => include_str!("../../../accounts/openapi.json"),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Audience {
    #[default]
    Shoppers,
    Provider,
    Services,
}

#[derive(Deserialize)]
struct Operation {
    #[serde(default, rename = "x-audience")]
    audience: Audience,
    responses: BTreeMap<String, IgnoredAny>,
}

#[derive(Deserialize)]
struct Document {
    paths: BTreeMap<String, Methods>,
}

#[derive(Deserialize)]
struct Methods {
    get: Option<Operation>,
    put: Option<Operation>,
    post: Option<Operation>,
    patch: Option<Operation>,
    delete: Option<Operation>,
}

/// A route that edges forward.
#[derive(Debug)]
pub(crate) struct Route {
    pub(crate) service: Service,
    pub(crate) method: MethodFilter,
    pub(crate) path: String,
    /// A read of the catalog that needs no session, so all shoppers get the same response.
    pub(crate) is_shared: bool,
}

pub(crate) fn forwarded() -> Vec<Route> {
    let of = |service: Service| routes_in(service, service.document());
    Service::ALL.into_iter().flat_map(of).collect()
}

fn routes_in(service: Service, document: &str) -> Vec<Route> {
    let paths = match serde_json::from_str::<Document>(document) {
        Ok(document) => document.paths,
        Err(error) => {
            tracing::error!(?service, %error, "the edge cannot read the routes of a service");
            return Vec::new();
        }
    };
    let mut routes = Vec::new();
    for (path, methods) in paths {
        let operations = [
            (MethodFilter::GET, methods.get),
            (MethodFilter::PUT, methods.put),
            (MethodFilter::POST, methods.post),
            (MethodFilter::PATCH, methods.patch),
            (MethodFilter::DELETE, methods.delete),
        ];
        for (method, operation) in operations {
            let Some(operation) = operation.filter(|one| one.audience != Audience::Services) else {
                continue;
            };
            routes.push(Route {
                service,
                method,
                path: path.clone(),
                is_shared: service == Service::Catalog
                    && method == MethodFilter::GET
                    && !operation.responses.contains_key("401"),
            });
        }
    }
    routes
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_documented_route_is_forwarded_unless_it_is_for_services() {
        let document = json!({"paths": {
            "/v1/brands": {"get": {"responses": {"200": {}}}},
            "/v1/me/brands": {"get": {"responses": {"200": {}, "401": {}}}},
            "/v1/secrets": {"get": {"x-audience": "services", "responses": {"200": {}}}},
        }});
        let routes = routes_in(Service::Catalog, &document.to_string());
        let paths: Vec<&str> = routes.iter().map(|route| route.path.as_str()).collect();
        assert_eq!(paths, ["/v1/brands", "/v1/me/brands"]);
        assert!(routes[0].is_shared);
        assert!(!routes[1].is_shared);
    }

    #[test]
    fn each_service_has_routes_and_none_is_internal() {
        let routes = forwarded();
        for service in Service::ALL {
            assert!(routes.iter().any(|route| route.service == service));
        }
        for route in routes {
            assert!(route.path.starts_with("/v1/"), "{route:?}");
            assert_ne!(route.path, catalog_api::paths::PRICES);
            assert_ne!(route.path, catalog_api::paths::CHANGES);
        }
    }
}
