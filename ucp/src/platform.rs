//! The profile of a platform: the program that acts for a buyer.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use crate::{
    capability::{Capabilities, Capability, VERSION},
    failure::Failure,
    signature::Key,
};

#[derive(Deserialize)]
struct Document {
    ucp: Declared,
    #[serde(default)]
    signing_keys: Vec<Key>,
}

#[derive(Deserialize)]
struct Declared {
    #[serde(default)]
    capabilities: BTreeMap<String, Vec<Entry>>,
}

#[derive(Deserialize)]
struct Entry {
    version: String,
    #[serde(default)]
    config: Value,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Platform {
    /// Those that it has in our version.
    common: BTreeSet<Capability>,
    pub keys: Vec<Key>,
    /// Whether it shows several parcels with a choice for each.
    pub(crate) shows_groups: bool,
}

impl Platform {
    pub fn parse(document: &[u8]) -> Result<Self, Failure> {
        let malformed = |error: serde_json::Error| Failure::ProfileMalformed(error.to_string());
        let document: Value = serde_json::from_slice(document).map_err(malformed)?;
        // Profiles of other versions have other shapes, so the version comes first.
        match document["ucp"]["version"].as_str() {
            Some(VERSION) => {}
            Some(other) => return Err(Failure::VersionUnsupported(other.to_owned())),
            None => return Err(Failure::ProfileMalformed("it lacks ucp.version".to_owned())),
        }
        let document = Document::deserialize(&document).map_err(malformed)?;
        let entry = |capability: Capability| {
            let entries = document.ucp.capabilities.get(capability.name())?;
            entries.iter().find(|entry| entry.version == VERSION)
        };
        let offered = Capability::ALL.into_iter();
        let common = offered.filter(|one| entry(*one).is_some()).collect();
        let shows_groups = entry(Capability::Fulfillment)
            .is_some_and(|entry| entry.config["supports_multi_group"] == true);
        Ok(Self {
            common,
            keys: document.signing_keys,
            shows_groups,
        })
    }

    /// The capabilities for an operation of `root`. `None` if the platform lacks it.
    pub fn negotiate(&self, root: Capability) -> Option<Capabilities> {
        Capabilities::negotiate(root, &self.common)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn platform(capabilities: &Value) -> Platform {
        let document = json!({"ucp": {"version": VERSION, "capabilities": capabilities}});
        Platform::parse(document.to_string().as_bytes()).unwrap()
    }

    #[test]
    fn an_extension_counts_only_beside_its_parent() {
        let ours = json!([{"version": "2026-01-23"}, {"version": VERSION}]);
        let platform = platform(&json!({
            "dev.ucp.shopping.cart": ours,
            "dev.ucp.shopping.fulfillment": ours,
            "dev.ucp.shopping.discount": ours,
            "dev.ucp.shopping.checkout": [{"version": "2026-01-23"}],
        }));
        assert_eq!(platform.negotiate(Capability::Checkout), None);
        let cart = platform.negotiate(Capability::Cart).unwrap();
        assert!(cart.has(Capability::Discount));
        assert!(!cart.has(Capability::Fulfillment));
    }

    #[test]
    fn another_version_is_no_malformed_profile() {
        let code = |text: &str| Platform::parse(text.as_bytes()).unwrap_err().kind().0;
        let january = r#"{"ucp": {"version": "2026-01-11", "capabilities": []}}"#;
        assert_eq!(code(january), "version_unsupported");
        let wrong_shape = r#"{"ucp": {"version": "2026-04-08", "capabilities": []}}"#;
        for malformed in [wrong_shape, "[]", "<html>"] {
            assert_eq!(code(malformed), "profile_malformed");
        }
    }
}
