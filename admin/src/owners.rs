//! Which service owns a path of the admin API. The first part of a path belongs to one service, and
//! its OpenAPI document says to which.

use std::{collections::BTreeMap, sync::LazyLock};

use serde::{Deserialize, de::IgnoredAny};

use crate::openapi;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    Accounts,
    Catalog,
    Edges,
    Notifications,
    Orders,
}

/// `orders` gets all other paths.
const DOCUMENTS: [(Owner, &str); 3] = [
    (Owner::Accounts, openapi::ACCOUNTS),
    (Owner::Catalog, openapi::CATALOG),
    (Owner::Notifications, openapi::NOTIFICATIONS),
];

/// Each service has the log of its own objects below this name.
const AUDIT: &str = "audit";

static OWNERS: LazyLock<BTreeMap<String, Owner>> = LazyLock::new(|| {
    let owned = |(owner, document)| names_in(document).map(move |name| (name, owner));
    DOCUMENTS.into_iter().flat_map(owned).collect()
});

#[derive(Default, Deserialize)]
struct Document {
    paths: BTreeMap<String, BTreeMap<String, Operation>>,
}

#[derive(Deserialize)]
struct Operation {
    #[serde(rename = "x-permission")]
    permission: Option<IgnoredAny>,
}

/// The first parts of the paths that need a permission. The others are for the sign-in, which only
/// the dashboard itself may call.
fn names_in(document: &str) -> impl Iterator<Item = String> + use<> {
    let document: Document = serde_json::from_str(document).unwrap_or_default();
    let paths = document.paths.into_iter();
    paths
        .filter(|(_, methods)| methods.values().any(|one| one.permission.is_some()))
        .map(|(path, _)| first_part(&path).to_owned())
        .filter(|name| name != AUDIT)
}

fn first_part(path: &str) -> &str {
    let rest = path.trim_start_matches("/admin/v1/");
    rest.split(['/', '?']).next().unwrap_or_default()
}

pub(crate) fn of(path: &str) -> Owner {
    match first_part(path) {
        AUDIT if path.contains("object=product") => Owner::Catalog,
        "purge" => Owner::Edges,
        name => OWNERS.get(name).copied().unwrap_or(Owner::Orders),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_documented_path_reaches_its_service() {
        let orders = openapi::ORDERS;
        for (owner, document) in DOCUMENTS.into_iter().chain([(Owner::Orders, orders)]) {
            let names: Vec<String> = names_in(document).collect();
            assert!(!names.is_empty(), "{owner:?}");
            for name in names {
                let path = format!("/admin/v1/{name}?limit=1");
                assert_eq!(of(&path), owner, "two services have {name}");
            }
        }
    }

    #[test]
    fn programs_cannot_reach_the_sign_in() {
        for path in ["/admin/v1/token", "/admin/v1/sign-in/passkey/start"] {
            assert_ne!(of(path), Owner::Accounts, "{path}");
        }
    }
}
