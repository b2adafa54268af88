//! Finds the process that a person means.

use anyhow::bail;

/// A service, such as `orders`, stands for its only process.
pub(crate) fn resolve(given: &str, known: &[String]) -> anyhow::Result<String> {
    if known.iter().any(|name| name == given) {
        return Ok(given.to_owned());
    }
    let prefix = match given {
        "inventory-raft" => "inventory-".to_owned(),
        "storefront-edge" => "edge-".to_owned(),
        service => format!("{service}-"),
    };
    let names = known.iter().map(String::as_str);
    let meant = Vec::from_iter(names.filter(|name| name.starts_with(&prefix)));
    match meant[..] {
        [only] => Ok(only.to_owned()),
        [] => bail!(
            "unknown process {given:?}. Available processes: {}",
            known.join(", ")
        ),
        _ => bail!(
            "{given} has several processes. Name one: {}",
            meant.join(", ")
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_stands_for_its_only_process() {
        let known = ["admin", "admin-us", "edge-eu", "orders-eu", "orders-us"].map(String::from);
        for (given, meant) in [
            ("admin", "admin"),
            ("edge", "edge-eu"),
            ("storefront-edge", "edge-eu"),
        ] {
            assert_eq!(resolve(given, &known).unwrap(), meant);
        }
        let refused = |given: &str| resolve(given, &known).unwrap_err().to_string();
        assert!(refused("orders").ends_with("Name one: orders-eu, orders-us"));
        assert!(refused("order").contains("Available processes: admin, "));
    }
}
