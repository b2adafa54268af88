//! Benchmarks whose figures prove a property.

use serde_json::Value;

/// Runs a benchmark and reads its figures.
fn figures(arguments: &[&str]) -> Vec<Value> {
    let output = super::bench(&[arguments, &["--output", "json"]].concat());
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let said: Value = serde_json::from_slice(&output.stdout).unwrap();
    said["figures"].as_array().unwrap().clone()
}

fn figure(figures: &[Value], name: &str) -> f64 {
    let found = figures.iter().find(|figure| {
        figure["figure"]
            .as_str()
            .is_some_and(|text| text.starts_with(name))
    });
    found.unwrap_or_else(|| panic!("no {name:?} in {figures:?}"))["value"]
        .as_f64()
        .unwrap()
}

#[test]
fn ten_thousand_requests_for_one_cold_key_reach_the_origin_once() {
    let figures = figures(&["edge-cold", "--rounds", "1"]);
    let at_once = figure(&figures, "requests at once");
    assert!(
        (figure(&figures, "requests that reached the origin") - 1.0).abs() < f64::EPSILON,
        "{figures:?}"
    );
    assert!(
        (figure(&figures, "answered with 200") - at_once).abs() < f64::EPSILON,
        "{figures:?}"
    );
}

#[test]
fn callers_on_three_continents_buy_without_an_error() {
    let arguments = "inventory --wan --rounds 1 --for 1s --output json";
    let output = super::bench(&Vec::from_iter(arguments.split(' ')));
    let said: Value = serde_json::from_slice(&output.stdout).unwrap();
    let measured = said["measured"].as_array().unwrap();
    assert_eq!(measured.len(), 3);
    for region in measured {
        assert_eq!(region["errors"], 0, "{region}");
        assert!(region["ops_per_s"].as_f64().unwrap() > 0.0, "{region}");
    }
}

#[test]
fn an_audit_of_equal_stores_finds_no_difference() {
    let figures = figures(&["audit", "--orders", "5000"]);
    assert!(
        (figure(&figures, "orders in both stores") - 5_000.0).abs() < f64::EPSILON,
        "{figures:?}"
    );
}

#[test]
fn each_page_of_a_generated_shop_has_its_results() {
    let size = ["--products", "1000", "--orders", "40000"];
    let figures = figures(&[&["dashboard", "--rounds", "1"][..], &size[..]].concat());
    assert!(figure(&figures, "orders: a phone number") > 0.0);
    assert!(
        figure(&figures, "without their results") < 1.0,
        "{figures:?}"
    );
}

#[test]
fn shoppers_find_imported_products_and_their_copies() {
    let search = ["search", "--rounds", "1", "--for", "1s"];
    for size in [
        &["--products", "1000"][..],
        &["--products", "3000", "--imported", "1000"],
    ] {
        let figures = figures(&[&search[..], size].concat());
        assert!(figure(&figures, "most memory of the catalog") > 1.0);
        assert!(figure(&figures, "size of the index") > 0.0);
    }
}

#[test]
fn guests_buy_from_a_seller_by_card() {
    let figures = figures(&[
        "checkout", "--parts", "browser", "--rounds", "1", "--for", "1s",
    ]);
    assert!(figure(&figures, "checkouts") > 0.0);
}

/// The benchmark itself fails if an effect is missing or duplicated, or if the audit disagrees.
#[test]
fn orders_are_complete_after_a_burst() {
    let figures = figures(&["orders", "--rate", "2", "--for", "10s", "--burst", "2s"]);
    assert!(figure(&figures, "confirmations") >= 60.0, "{figures:?}");
    assert!(figure(&figures, "restocks") >= 3.0, "{figures:?}");
    assert!(figure(&figures, "statements of an order") > 10.0);
    assert!(figure(&figures, "time to recover") >= 0.0);
    assert!(
        figure(&figures, "p50 from the first item") >= 400.0,
        "the provider is not slow: {figures:?}"
    );
}
