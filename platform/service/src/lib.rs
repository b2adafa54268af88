//! The shared frame of every service: logs, request ids, problem documents, bounded request bodies,
//! an admin port, health checks, background jobs and a graceful shutdown. It knows no service.

mod admin;
mod admin_token;
#[cfg(feature = "audit")]
pub mod audit;
pub mod batch;
pub mod check_ready;
mod cipher;
pub mod client_address;
mod closed_output;
mod connections;
mod context;
#[cfg(feature = "database")]
pub mod conventions;
#[cfg(feature = "database")]
pub mod database;
mod deadline;
#[cfg(feature = "events")]
pub mod events;
mod failing_routes;
pub mod jobs;
mod json;
mod listen;
mod logging;
mod nul;
pub mod openapi;
mod patch;
mod problem;
mod query;
mod readiness;
#[cfg(feature = "redis")]
mod redis_connection;
mod request_metrics;
#[cfg(feature = "database")]
pub mod restore;
mod serve;
mod shutdown;
mod spans;
mod staff;
mod start;
pub mod testing;
mod time_parameter;
mod versions;
mod writes;

pub use admin::install_metrics;
pub use admin_token::AdminToken;
pub use cipher::Cipher;
pub use closed_output::{command_output, end_with_closed_output};
pub use connections::{
    HttpService, PortAccess, RemoteAddress, routed, serve_connections, serve_routes,
};
pub use context::{
    Context, background_context, context_of, in_current_context, observed, with_request_context,
};
pub use deadline::{DEADLINE_HEADER, time_left};
pub use json::{JsonText, MAX_JSON_BODY_BYTES, StrictJson, is_json, parse_json};
pub use listen::{ListenArgs, Listeners, shared_listener};
pub use logging::{Instance, init_logging};
pub use openapi::CompleteDocument;
pub use patch::{merge_patch, parse_fields, parse_object};
pub use problem::{ProblemResponse, invalid, invalid_field, private};
pub use query::{StrictQuery, page_limit};
pub use readiness::Readiness;
#[cfg(feature = "redis")]
pub use redis_connection::{connect_redis, reconnect_redis};
pub use serve::{
    DRAIN_LIMIT, serve, serve_http, serve_http as serve_with_access, serve_peers,
    serve_with_admin_port, serve_with_admin_routes,
};
pub use shutdown::shutdown_on_signal;
pub use spans::{TraceArgs, in_database_span};
pub use staff::{Staff, StaffGuard, missing_permission, require_permission};
pub use start::ServiceArgs;
pub use time_parameter::time_parameter;
pub use versions::{expected_version, with_etag};
