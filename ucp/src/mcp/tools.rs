//! Describes the tools to a language model.

use serde_json::{Map, Value, json};

use crate::call::{Action, Kind, Operation};

pub(super) const fn needs_id(operation: Operation) -> bool {
    match operation {
        Operation::Session(_, action) => !matches!(action, Action::Create),
        Operation::Search | Operation::Lookup | Operation::Product => false,
    }
}

/// The protocol demands an idempotency key for the operations that end a session.
pub(super) const fn needs_key(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::Session(_, Action::Cancel | Action::Complete)
    )
}

/// The argument that has what REST sends as the body.
pub(super) const fn payload(operation: Operation) -> Option<&'static str> {
    match operation {
        Operation::Search | Operation::Lookup | Operation::Product => Some("catalog"),
        Operation::Session(_, Action::Get | Action::Cancel) => None,
        Operation::Session(kind, _) => Some(kind.name()),
    }
}

const fn purpose(operation: Operation) -> &'static str {
    match operation {
        Operation::Search => {
            "Searches products by a few words. Put a limit for the price into filters, not into the query. \
             The id of a variant is the item of a cart."
        }
        Operation::Lookup => {
            "Returns products with prices and stock, by ids of products or variants."
        }
        Operation::Product => {
            "Returns one product with the variants that fit the selected options."
        }
        Operation::Session(Kind::Cart, Action::Create) => {
            "Creates a cart. The buyer takes it over at continue_url."
        }
        Operation::Session(Kind::Checkout, Action::Create) => {
            "Creates a checkout. With an address, its totals are exact. The buyer pays at continue_url."
        }
        Operation::Session(_, Action::Get) => "Returns the current state with current prices.",
        Operation::Session(_, Action::Update) => "Replaces everything. Send all that should stay.",
        Operation::Session(_, Action::Cancel) => "Ends a cart and its checkout.",
        Operation::Session(_, Action::Complete) => {
            "Buys nothing, because this shop takes payments only at continue_url."
        }
    }
}

fn object(properties: &Value, required: &[&str]) -> Value {
    json!({"type": "object", "properties": properties, "required": required})
}

fn list(items: &Value) -> Value {
    json!({"type": "array", "items": items})
}

/// An object whose members are texts that may be missing.
fn texts(names: &[&str]) -> Value {
    let member = |name: &&str| ((*name).to_owned(), json!({"type": "string"}));
    object(&Value::Object(names.iter().map(member).collect()), &[])
}

fn fulfillment() -> Value {
    let destination = texts(&[
        "first_name",
        "last_name",
        "street_address",
        "extended_address",
        "address_locality",
        "address_region",
        "postal_code",
        "address_country",
    ]);
    let method = json!({
        "type": {"type": "string", "enum": ["shipping"]},
        "destinations": list(&destination),
        "groups": list(&texts(&["id", "selected_option_id"])),
    });
    object(&json!({"methods": list(&object(&method, &[]))}), &[])
}

fn payload_schema(operation: Operation) -> Value {
    let text = json!({"type": "string"});
    let amount = json!({"type": "integer", "description": "In minor units, such as cents."});
    let price = object(&json!({"min": amount, "max": amount}), &[]);
    let filters = object(&json!({"categories": list(&text), "price": price}), &[]);
    let (mut properties, required): (Value, &[&str]) = match operation {
        Operation::Search => {
            let page = object(&json!({"cursor": text, "limit": {"type": "integer"}}), &[]);
            (
                json!({"query": text, "filters": filters, "pagination": page}),
                &[],
            )
        }
        Operation::Lookup => (json!({"ids": list(&text), "filters": filters}), &["ids"]),
        Operation::Product => {
            let selected = list(&texts(&["name", "label"]));
            (
                json!({"id": text, "selected": selected, "preferences": list(&text)}),
                &["id"],
            )
        }
        Operation::Session(_, Action::Complete) => return json!({"type": "object"}),
        Operation::Session(kind, action) => {
            let line =
                json!({"item": texts(&["id"]), "quantity": {"type": "integer", "minimum": 1}});
            let mut properties = json!({
                "line_items": list(&object(&line, &["item", "quantity"])),
                "discounts": object(&json!({"codes": list(&text)}), &[]),
            });
            if kind == Kind::Checkout {
                properties["buyer"] = texts(&["first_name", "last_name", "email", "phone_number"]);
                properties["fulfillment"] = fulfillment();
                if action == Action::Create {
                    properties["cart_id"] = text;
                }
            }
            (properties, &["line_items"])
        }
    };
    properties["context"] = texts(&[
        "address_country",
        "address_region",
        "postal_code",
        "language",
        "currency",
    ]);
    object(&properties, required)
}

/// An entry of `tools/list`.
pub(super) fn described(operation: Operation) -> Value {
    let meta = json!({"ucp-agent": texts(&["profile"]), "idempotency-key": {"type": "string"}});
    let mut arguments = Map::new();
    let needed: &[&str] = match needs_key(operation) {
        true => &["ucp-agent", "idempotency-key"],
        false => &["ucp-agent"],
    };
    arguments.insert("meta".to_owned(), object(&meta, needed));
    if needs_id(operation) {
        arguments.insert("id".to_owned(), json!({"type": "string"}));
    }
    if let Some(name) = payload(operation) {
        arguments.insert(name.to_owned(), payload_schema(operation));
    }
    let required: Vec<&String> = arguments.keys().collect();
    let schema = json!({"type": "object", "properties": arguments, "required": required});
    json!({"name": operation.tool(), "description": purpose(operation), "inputSchema": schema})
}
