//! Builds responses from their OpenAPI schemas.

use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::{Value, json};

use crate::openapi::{Node, entries};

/// Tests write a UUID as its last digit. The mock adds this prefix, and the browser removes it.
pub(crate) const UUID_PREFIX: &str = "00000000-0000-7000-8000-00000000000";

/// Fields that are optional only in requests, which share their schemas with these responses.
const ALWAYS_SENT: [&str; 6] = [
    "commission_ppm",
    "filled_carts",
    "orders_to_record",
    "platforms",
    "tax_ppm",
    "variants",
];

#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Example {
    /// Required fields only, with empty lists.
    #[default]
    Minimal,
    /// Required fields only, with one item in each list.
    Sparse,
    /// All fields. The seed chooses variants, numbers and flags.
    Full(u8),
}

impl Example {
    fn choose(self, path: &str, choices: usize) -> usize {
        let Self::Full(seed) = self else { return 0 };
        let mut hasher = DefaultHasher::new();
        path.hash(&mut hasher);
        (usize::from(hasher.finish().to_le_bytes()[0]) + usize::from(seed)) % choices
    }

    /// `path` ends with the name of the field or of its schema.
    pub(crate) fn of(self, schema: Node, path: &str) -> Value {
        let json = schema.json;
        match path.rsplit('/').next().unwrap() {
            "next_cursor" | "report" => return Value::Null,
            "change" => return json!({"kind": "placed"}),
            // A problem can contain problems.
            "problem" if !matches!(self, Self::Minimal) => return Self::Minimal.of(schema, path),
            _ => {}
        }
        if let Some(target) = schema.referenced() {
            return self.of(target, &format!("{path}{}", json["$ref"].as_str().unwrap()));
        }
        if let Some(values) = json["enum"].as_array() {
            // The admin API only describes offline payments.
            let values: Vec<_> = values.iter().filter(|value| *value != "online").collect();
            return values[self.choose(path, values.len())].clone();
        }
        let variants: Vec<Node> = variants(schema).collect();
        if !variants.is_empty() {
            return self.of(variants[self.choose(path, variants.len())], path);
        }
        let name = path.rsplit('/').next().unwrap().to_lowercase();
        match (
            json["type"].get(0).unwrap_or(&json["type"]).as_str(),
            &*name,
        ) {
            (Some("array"), _) if matches!(self, Self::Minimal) => json!([]),
            (_, "allowed") => json!(["pay", "ship", "cancel", "return", "refund"]),
            (Some("array"), _) => json!([self.of(schema.get("items").unwrap(), path)]),
            (Some("boolean"), _) => json!(self.choose(path, 2) == 1),
            (Some("integer"), _) => {
                json!(json["minimum"].as_u64().unwrap_or(0) + self.choose(path, 3) as u64)
            }
            (Some("string"), _) => match json["format"].as_str().unwrap_or(&name) {
                "uuid" => json!(format!("{UUID_PREFIX}7")),
                "date-time" => json!("2026-12-21T10:00:00Z"),
                "date" => json!("2026-12-21"),
                "currency" => json!("EUR"),
                "language" | "languages" => json!("en"),
                "id" => json!("7"),
                _ => json!("sample"),
            },
            _ => self.object(schema, path),
        }
    }

    fn object(self, schema: Node, path: &str) -> Value {
        let mut object = json!({});
        for inner in schema.list("allOf") {
            for (name, value) in entries(&self.of(inner, path)) {
                object[name] = value.clone();
            }
        }
        let is_full = matches!(self, Self::Full(_));
        for (name, _) in entries(&schema.json["properties"]) {
            let is_required = required(schema).any(|field| field.json == name);
            if is_full || is_required || ALWAYS_SENT.contains(&name.as_str()) {
                object[name] = self.of(schema.field(name).unwrap(), &format!("{path}/{name}"));
            }
        }
        let key = if path.ends_with("prices") {
            "USD"
        } else {
            "sample"
        };
        if let Some(values) = schema.field(key).filter(|_| is_full) {
            object[key] = self.of(values, &format!("{path}/{key}"));
        }
        object
    }
}

/// The mock's caller has all permissions.
fn required(schema: Node) -> impl Iterator<Item = Node> {
    schema.list("required").chain(schema.list("x-redacted"))
}

fn variants(schema: Node) -> impl Iterator<Item = Node> {
    schema
        .list("oneOf")
        .filter(|variant| variant.json["type"] != "null")
}

/// Adds the required fields that a test does not care about. Panics at an undocumented field.
pub(crate) fn complete(value: &mut Value, schema: Node) {
    let all = schema.flatten();
    let is_meant = |variant: &Node| {
        let kind = variant.json["properties"]["kind"]["enum"].get(0);
        kind.is_some() && kind == value.get("kind")
    };
    let meant = all.iter().flat_map(|one| variants(*one)).find(is_meant);
    if let Some(variant) = meant {
        return complete(value, variant);
    }
    match value {
        Value::String(id)
            if id.len() == 1 && all.iter().any(|one| one.json["format"] == "uuid") =>
        {
            id.insert_str(0, UUID_PREFIX)
        }
        Value::Array(items) => {
            let schema = all.iter().find_map(|one| one.get("items")).unwrap();
            for item in items {
                complete(item, schema);
            }
        }
        Value::Object(fields) => {
            let is_free_form = all.iter().all(|one| one.get("properties").is_none());
            for (name, value) in fields.iter_mut() {
                match all.iter().find_map(|one| one.field(name)) {
                    Some(schema) => complete(value, schema),
                    None => assert!(is_free_form, "`{name}` is not documented"),
                }
            }
            if all.iter().all(|one| variants(*one).count() < 2) {
                for (name, value) in entries(&Example::Minimal.of(schema, "")) {
                    let mut wanted = all.iter().flat_map(|one| required(*one));
                    if wanted.any(|field| field.json == name) {
                        fields.entry(name).or_insert_with(|| value.clone());
                    }
                }
            }
        }
        _ => {}
    }
}
