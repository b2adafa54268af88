//! The routers that a feature exports.

use axum::Router;
use utoipa::openapi::OpenApi;
use utoipa_axum::router::OpenApiRouter;

/// The routes of a feature, by audience. `routes!` registers no route without documenting it.
pub struct Routes<S = ()> {
    /// For shoppers. Client generators make a class for each tag, so the tags keep their names.
    pub public: OpenApiRouter<S>,
    /// For staff. Each operation declares its permission in the document.
    pub staff: OpenApiRouter<S>,
    /// For other services. No edge forwards them, and no document has them.
    pub internal: Router<S>,
}

/// The OpenAPI documents of [`Routes`].
pub struct Documents {
    pub public: OpenApi,
    pub staff: OpenApi,
}

impl<S: Clone + Send + Sync + 'static> Default for Routes<S> {
    fn default() -> Self {
        Self {
            public: OpenApiRouter::new(),
            staff: OpenApiRouter::new(),
            internal: Router::new(),
        }
    }
}

impl<S: Clone + Send + Sync + 'static> Routes<S> {
    pub fn with_state(self, state: S) -> Routes {
        Routes {
            public: self.public.with_state(state.clone()),
            staff: self.staff.with_state(state.clone()),
            internal: self.internal.with_state(state),
        }
    }

    pub fn into_documents(self) -> Documents {
        Documents {
            public: self.public.into_openapi(),
            staff: self.staff.into_openapi(),
        }
    }
}
