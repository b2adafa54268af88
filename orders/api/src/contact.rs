use serde::{Deserialize, Serialize};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{ObjectBuilder, OneOfBuilder, RefOr, Schema, Type},
};

/// How the shop reaches the shopper about one order: an email address or a phone number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Contact {
    Email(String),
    /// E.164, e.g. `+4930123456`.
    PhoneNumber(String),
}

/// The derived schema would allow further members, which serde refuses.
impl PartialSchema for Contact {
    fn schema() -> RefOr<Schema> {
        let only = |name: &str, description: &str| {
            let text = ObjectBuilder::new()
                .schema_type(Type::String)
                .description(Some(description));
            ObjectBuilder::new()
                .property(name, text)
                .required(name)
                .max_properties(Some(1))
        };
        OneOfBuilder::new()
            .item(only("email", "E.g. `ada@example.org`."))
            .item(only("phone_number", "E.164, e.g. `+4930123456`."))
            .description(Some("How the shop reaches the shopper about one order: an email address or a phone number."))
            .into()
    }
}

impl ToSchema for Contact {}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_schema_and_the_parser_both_allow_only_one_member() {
        for variant in json!(Contact::schema())["oneOf"].as_array().unwrap() {
            let name = variant["required"][0].as_str().unwrap();
            assert!(Contact::deserialize(json!({name: "a"})).is_ok());
            assert!(Contact::deserialize(json!({name: "a", "x": 1})).is_err());
            assert_eq!(variant["maxProperties"], 1);
        }
    }
}
