//! The assistant that the edges of a local topology know. Its address does not exist, so drills,
//! tests and people can act as it without a server for its profile.

use serde_json::{Map, Value, json};

/// The address of its profile.
pub const PROFILE: &str = "https://assistant.example/profile";

/// The file in the topology's folder `data` with the profiles by their addresses. Edges read it when
/// they start.
pub const PROFILES_FILE: &str = "platform-profiles.json";

const VERSION: &str = "2026-04-08";

const CAPABILITIES: [&str; 6] = [
    "cart",
    "checkout",
    "catalog.search",
    "catalog.lookup",
    "fulfillment",
    "discount",
];

/// A profile with all capabilities of the shop, and without keys.
pub fn profile() -> Value {
    let declared = |name: &str| {
        (
            format!("dev.ucp.shopping.{name}"),
            json!([{"version": VERSION}]),
        )
    };
    let capabilities: Map<String, Value> = CAPABILITIES.into_iter().map(declared).collect();
    json!({"ucp": {"version": VERSION, "capabilities": capabilities}})
}
