//! What the shop offers, and what it has in common with a platform.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use crate::message::Message;

/// The only version that both Google's carts and its MCP transport accept.
pub const VERSION: &str = "2026-04-08";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Capability {
    Cart,
    Checkout,
    Search,
    Lookup,
    Fulfillment,
    Discount,
}

impl Capability {
    pub const ALL: [Self; 6] = [
        Self::Cart,
        Self::Checkout,
        Self::Search,
        Self::Lookup,
        Self::Fulfillment,
        Self::Discount,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Cart => "dev.ucp.shopping.cart",
            Self::Checkout => "dev.ucp.shopping.checkout",
            Self::Search => "dev.ucp.shopping.catalog.search",
            Self::Lookup => "dev.ucp.shopping.catalog.lookup",
            Self::Fulfillment => "dev.ucp.shopping.fulfillment",
            Self::Discount => "dev.ucp.shopping.discount",
        }
    }

    /// An extension needs one of these.
    const fn parents(self) -> &'static [Self] {
        match self {
            Self::Cart | Self::Checkout | Self::Search | Self::Lookup => &[],
            Self::Fulfillment => &[Self::Checkout],
            Self::Discount => &[Self::Checkout, Self::Cart],
        }
    }

    /// Its entry in a profile.
    pub fn declared(self) -> Value {
        let short = self.name().trim_start_matches("dev.ucp.shopping.");
        let page = short.replace('.', "/");
        let file = short.replace('.', "_");
        let mut entry = json!({
            "version": VERSION,
            "spec": format!("https://ucp.dev/{VERSION}/specification/{page}"),
            "schema": format!("https://ucp.dev/{VERSION}/schemas/shopping/{file}.json"),
        });
        match self.parents() {
            [] => {}
            [parent] => entry["extends"] = parent.name().into(),
            parents => entry["extends"] = parents.iter().map(|parent| parent.name()).collect(),
        }
        json!([entry])
    }
}

/// The document at `/.well-known/ucp`. It names no payment handler, because buyers pay in the shop.
pub fn shop_profile(rest_url: &str, mcp_url: &str) -> Value {
    let service = |transport: &str, endpoint: &str, schema: &str| {
        json!({
            "version": VERSION,
            "transport": transport,
            "endpoint": endpoint,
            "spec": format!("https://ucp.dev/{VERSION}/specification/overview"),
            "schema": format!("https://ucp.dev/{VERSION}/services/shopping/{schema}"),
        })
    };
    let services = [
        service("rest", rest_url, "rest.openapi.json"),
        service("mcp", mcp_url, "mcp.openrpc.json"),
    ];
    let declared = |capability: Capability| (capability.name().to_owned(), capability.declared());
    let capabilities: Map<String, Value> = Capability::ALL.into_iter().map(declared).collect();
    json!({"ucp": {
        "version": VERSION,
        "services": {"dev.ucp.shopping": services},
        "capabilities": capabilities,
        "payment_handlers": {},
    }})
}

/// The capabilities of one response: that of its operation, with the extensions that both sides
/// have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Capabilities(BTreeSet<Capability>);

impl Capabilities {
    /// `None` if the platform lacks `root`.
    pub(crate) fn negotiate(root: Capability, common: &BTreeSet<Capability>) -> Option<Self> {
        let is_relevant = |other: &Capability| *other == root || other.parents().contains(&root);
        let relevant = common.iter().copied().filter(is_relevant);
        common.contains(&root).then(|| Self(relevant.collect()))
    }

    pub(crate) fn has(&self, capability: Capability) -> bool {
        self.0.contains(&capability)
    }

    /// The member `ucp` of a response.
    fn envelope(&self, status: &str) -> Value {
        let active =
            |capability: &Capability| (capability.name().to_owned(), json!([{"version": VERSION}]));
        let active: Map<String, Value> = self.0.iter().map(active).collect();
        let mut envelope = json!({"version": VERSION, "status": status, "capabilities": active});
        if self.has(Capability::Checkout) {
            envelope["payment_handlers"] = json!({});
        }
        envelope
    }

    /// Adds the envelope and the messages to an object.
    pub(crate) fn success(&self, mut body: Value, messages: &[Message]) -> Value {
        body["ucp"] = self.envelope("success");
        if !messages.is_empty() {
            body["messages"] = json!(messages);
        }
        body
    }

    /// A response without a cart, a checkout or a product. The buyer can go on at `home`.
    pub fn error(&self, messages: &[Message], home: &str) -> Value {
        json!({"ucp": self.envelope("error"), "messages": messages, "continue_url": home})
    }
}
