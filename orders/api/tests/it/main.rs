//! The settings of Schemathesis agree with the API.

use serde_json::{Value, json};

#[test]
fn schemathesis_expects_the_attempt_limit_of_coupons() {
    let settings = include_str!("../../../../deploy/integrations/schemathesis.toml");
    let settings: Value = toml::from_str(settings).unwrap();
    let mut operations = settings["operations"].as_array().unwrap().iter();
    let coupons = operations.find(|operation| operation["include-path"] == "/v1/cart/coupons");
    for check in ["positive_data_acceptance", "negative_data_rejection"] {
        let statuses = &coupons.unwrap()["checks"][check]["expected-statuses"];
        assert!(
            statuses.as_array().unwrap().contains(&json!(429)),
            "{check}"
        );
    }
}
