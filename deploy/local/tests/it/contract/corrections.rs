//! Released schemas that did not say what the shop does. To correct one breaks no program.

/// A document, the end of a promise that it never kept, and what the shop has always done.
const CORRECTIONS: &[(&str, &[&str], &str)] = &[
    (
        "orders.admin",
        &[
            ".discounts can be missing, and could not",
            ".shipping can be missing, and could not",
            ".tax can be missing, and could not",
            ".total can be missing, and could not",
            ".unit_price can be missing, and could not",
            ".payment.excess can be missing, and could not",
            ".payment.missing can be missing, and could not",
            ".payment.received can be missing, and could not",
        ],
        "orders have no amounts for a caller without `sales`",
    ),
    (
        "orders.admin",
        &[
            r#".discounts[].amount was {"integer"}, and is {"object"}"#,
            r#".gift_cards[].amount was {"integer"}, and is {"object"}"#,
        ],
        "the deductions of an order are money",
    ),
    (
        "orders.admin",
        &[
            r#"/invoices 200 was {"array"}, and is {"string"}"#,
            r#"/invoices 200[] was {"integer"}, and is {}"#,
            r#"/invoice 200 was {"array"}, and is {"string"}"#,
            r#"/invoice 200[] was {"integer"}, and is {}"#,
        ],
        "a PDF is a file, not a list of numbers",
    ),
    (
        "",
        &[
            r#"/file was {"array"}, and is {"string"}"#,
            r#"pictures was {"array"}, and is {"string"}"#,
            r#"/shop/images/{kind} was {"array"}, and is {"string"}"#,
        ],
        "an upload is a file, not a list of numbers",
    ),
    (
        "",
        &["GET /v1/changes 200 has no application/json"],
        "the stream is newline-delimited JSON",
    ),
    (
        "",
        &[
            r#" "If-Match" has another pattern"#,
            r#" "month" has another pattern"#,
            r#"/synonyms/{language} "language" has another pattern"#,
        ],
        "the shop refuses other values",
    ),
    (
        "inventory-raft",
        &[
            ".commands has the narrower maxItems 1024",
            ".commands has the narrower minItems 1",
            ".ids has the narrower maxItems 1024",
            ".lines has the narrower maxItems 256",
            ".lines has the narrower minItems 1",
            ".locations has the narrower maxItems 256",
            ".ttl_ms has the narrower maximum 86400000",
            ".ttl_ms has the narrower minimum 1000",
            r#"/v1/ledger/{sku} "last" has the narrower maximum 100000"#,
            r#"/v1/ledger/{sku} "limit" has the narrower maximum 200"#,
            r#"/v1/ledger/{sku} "limit" has the narrower minimum 1"#,
            r#"/v1/reservations "limit" has the narrower maximum 2000"#,
            r#"/v1/reservations "limit" has the narrower minimum 1"#,
            r#"/v1/stock "limit" has the narrower maximum 200"#,
            r#"/v1/stock "limit" has the narrower minimum 1"#,
        ],
        "the inventory refuses other values",
    ),
    (
        "inventory-raft",
        &[r#"/v1/reservation-lookup "ids" has another pattern"#],
        "the text is a list of up to 50 UUIDs",
    ),
];

/// Whether a broken promise of a released document is a correction. An empty name means all documents.
pub(super) fn is_correction(document: &str, promise: &str) -> bool {
    CORRECTIONS.iter().any(|(name, endings, _)| {
        (name.is_empty() || *name == document)
            && endings.iter().any(|ending| promise.ends_with(ending))
    })
}
