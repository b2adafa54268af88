//! The HTTP API: whoever followed a released OpenAPI document can still follow it.
//!
//! Tools for this also refuse new status codes and new values in answers, which the shop may add.

use std::{collections::BTreeSet, fs, path::Path};

use serde_json::{Map, Value, json};

use super::{assert_kept, last_release};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Direction {
    /// The shop must accept what it accepted.
    Request,
    /// The shop must send what it sent.
    Response,
}

/// A pair of documents, and the promises that the new one breaks.
struct Comparison<'a> {
    old: &'a Value,
    new: &'a Value,
    /// References that were compared already. Schemas can contain themselves.
    seen: BTreeSet<(String, String, Direction)>,
    broken: Vec<String>,
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn words(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::String(one) => BTreeSet::from([one.as_str()]),
        several => items(several).iter().filter_map(Value::as_str).collect(),
    }
}

/// The schema without a reference at its top, and with the parts of `allOf` in one object.
fn flat(document: &Value, schema: &Value) -> Value {
    if let Some(reference) = schema["$ref"].as_str() {
        let found = document.pointer(reference.trim_start_matches('#'));
        return flat(document, found.unwrap_or(&Value::Null));
    }
    let mut merged = schema.as_object().cloned().unwrap_or_default();
    for part in items(&merged.remove("allOf").unwrap_or_default()) {
        for (key, value) in members(&flat(document, part)) {
            match merged.entry(key).or_insert(Value::Null) {
                Value::Object(present) => {
                    present
                        .extend(members(value).map(|(name, value)| (name.clone(), value.clone())));
                }
                Value::Array(present) => present.extend(items(value).iter().cloned()),
                present => *present = value.clone(),
            }
        }
    }
    Value::Object(merged)
}

/// The alternatives of a flat schema.
fn alternatives(schema: &Value) -> Option<&[Value]> {
    ["oneOf", "anyOf"]
        .iter()
        .find_map(|key| schema[*key].as_array())
        .map(Vec::as_slice)
}

fn allows_null(document: &Value, schema: &Value) -> bool {
    let schema = flat(document, schema);
    match alternatives(&schema) {
        Some(branches) => branches.iter().any(|branch| allows_null(document, branch)),
        None => words(&schema["type"]).contains("null"),
    }
}

/// Nobody can send `null` in a path, a query or a header.
fn without_null(schema: &Value) -> Value {
    let mut schema = schema.clone();
    if let Some(types) = schema["type"].as_array_mut() {
        types.retain(|name| name != "null");
    }
    schema
}

impl<'a> Comparison<'a> {
    fn of(old: &'a Value, new: &'a Value) -> Self {
        Self {
            old,
            new,
            seen: BTreeSet::new(),
            broken: Vec::new(),
        }
    }

    fn breaks(&mut self, place: &str, what: &str) {
        self.broken.push(format!("{place} {what}"));
    }

    /// The promises that a comparison would break.
    fn tried(
        &mut self,
        place: &str,
        old: &Value,
        new: &Value,
        direction: Direction,
    ) -> Vec<String> {
        let before = std::mem::take(&mut self.broken);
        let seen = self.seen.clone();
        self.schema(place, old, new, direction);
        self.seen = seen;
        std::mem::replace(&mut self.broken, before)
    }

    fn schema(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        if let (Some(before), Some(now)) = (old["$ref"].as_str(), new["$ref"].as_str()) {
            let pair = (before.to_owned(), now.to_owned(), direction);
            if !self.seen.insert(pair) {
                return;
            }
        }
        if direction == Direction::Response
            && allows_null(self.new, new)
            && !allows_null(self.old, old)
            && !flat(self.old, old)["type"].is_null()
        {
            self.breaks(place, "can be null, and could not");
        }
        let old = flat(self.old, old);
        let new = flat(self.new, new);
        let single = [new.clone()];
        let choices = alternatives(&new).unwrap_or(&single);
        match alternatives(&old) {
            None if alternatives(&new).is_none() => self.plain(place, &old, &new, direction),
            None => self.one_of(place, &old, choices, direction),
            Some(branches) => {
                // Fields beside a union belong to each of its variants.
                let shared = json!({"properties": old["properties"], "required": old["required"]});
                for branch in branches {
                    let branch = match old["properties"].is_object() {
                        true => json!({"allOf": [shared, branch]}),
                        false => branch.clone(),
                    };
                    self.one_of(place, &branch, choices, direction);
                }
            }
        }
    }

    /// One of the new alternatives must keep the promises of the old schema.
    fn one_of(&mut self, place: &str, old: &Value, choices: &[Value], direction: Direction) {
        let tried = choices
            .iter()
            .map(|choice| self.tried(place, old, choice, direction));
        let closest = tried.min_by_key(Vec::len).unwrap_or_default();
        self.broken.extend(closest);
    }

    /// Compares schemas without alternatives.
    fn plain(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        self.values(place, old, new, direction);
        for (name, before) in members(&old["properties"]) {
            match new["properties"].get(name) {
                Some(now) => self.schema(&format!("{place}.{name}"), before, now, direction),
                None => self.breaks(&format!("{place}.{name}"), "is gone"),
            }
        }
        let before = words(&old["required"]);
        let now = words(&new["required"]);
        match direction {
            Direction::Request => {
                for name in now.difference(&before) {
                    self.breaks(&format!("{place}.{name}"), "is required, and was not");
                }
            }
            Direction::Response => {
                for name in before.difference(&now) {
                    self.breaks(&format!("{place}.{name}"), "can be missing, and could not");
                }
            }
        }
        for (key, place) in [
            ("items", format!("{place}[]")),
            ("additionalProperties", format!("{place}.*")),
        ] {
            if old[key].is_object() {
                self.schema(&place, &old[key], &new[key], direction);
            }
        }
    }

    /// Compares types, fixed values and bounds.
    fn values(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        let before = words(&old["type"]);
        let now = words(&new["type"]);
        let (narrow, wide) = match direction {
            Direction::Request => (&before, &now),
            Direction::Response => (&now, &before),
        };
        let fits = |name: &&str| {
            wide.contains(name)
                || *name == "null"
                || (*name == "integer" && wide.contains("number"))
        };
        if !wide.is_empty() && (narrow.is_empty() || !narrow.iter().all(fits)) {
            self.breaks(place, &format!("was {before:?}, and is {now:?}"));
        }
        if direction == Direction::Request && before.contains("null") && !now.contains("null") {
            self.breaks(place, "cannot be null, and could");
        }
        let known = items(&new["enum"]);
        for value in items(&old["enum"]) {
            if !known.is_empty() && !known.contains(value) {
                self.breaks(place, &format!("does not know {value}"));
            }
        }
        if direction == Direction::Response {
            return;
        }
        if old["enum"].is_null() && !known.is_empty() {
            self.breaks(place, "accepts only some values");
        }
        if !new["pattern"].is_null() && new["pattern"] != old["pattern"] {
            self.breaks(place, "has another pattern");
        }
        for (key, keeps) in [
            ("maxLength", f64::ge as fn(&f64, &f64) -> bool),
            ("maxItems", f64::ge),
            ("maximum", f64::ge),
            ("minLength", f64::le),
            ("minItems", f64::le),
            ("minimum", f64::le),
        ] {
            let Some(now) = new[key].as_f64() else {
                continue;
            };
            if !old[key].as_f64().is_some_and(|before| keeps(&now, &before)) {
                self.breaks(place, &format!("has the narrower {key} {now}"));
            }
        }
    }

    fn operation(&mut self, place: &str, old: &Value, new: &Value) {
        let is_same = |before: &Value, now: &Value| {
            before["name"] == now["name"] && before["in"] == now["in"]
        };
        for before in items(&old["parameters"]) {
            let place = format!("{place} {}", before["name"]);
            let now = items(&new["parameters"])
                .iter()
                .find(|now| is_same(before, now));
            match now {
                Some(now) => {
                    let before = without_null(&before["schema"]);
                    self.schema(&place, &before, &now["schema"], Direction::Request);
                }
                // Names of parts of the path are free.
                None if before["in"] == "path" => {}
                None => self.breaks(&place, "is gone"),
            }
        }
        for now in items(&new["parameters"]) {
            let was_required = items(&old["parameters"])
                .iter()
                .any(|before| is_same(before, now) && before["required"] == true);
            if now["required"] == true && now["in"] != "path" && !was_required {
                self.breaks(
                    &format!("{place} {}", now["name"]),
                    "is required, and was not",
                );
            }
        }
        let body = |operation: &Value| operation["requestBody"]["content"].clone();
        self.content(place, &body(old), &body(new), Direction::Request);
        if new["requestBody"]["required"] == true && old["requestBody"]["required"] != true {
            self.breaks(place, "needs a body");
        }
        // A refusal that no longer happens is no loss.
        let successes = members(&old["responses"]).filter(|(status, _)| !status.starts_with('4'));
        for (status, before) in successes.filter(|(status, _)| !status.starts_with('5')) {
            let place = format!("{place} {status}");
            let Some(now) = new["responses"].get(status) else {
                self.breaks(&place, "is gone");
                continue;
            };
            for (name, _) in members(&before["headers"]) {
                if now["headers"].get(name).is_none() {
                    self.breaks(&place, &format!("lacks the header {name}"));
                }
            }
            self.content(
                &place,
                &before["content"],
                &now["content"],
                Direction::Response,
            );
        }
    }

    fn content(&mut self, place: &str, old: &Value, new: &Value, direction: Direction) {
        for (media_type, before) in members(old) {
            match new.get(media_type) {
                Some(now) => self.schema(place, &before["schema"], &now["schema"], direction),
                None => self.breaks(place, &format!("has no {media_type}")),
            }
        }
    }
}

/// `/v1/orders/{id}` and `/v1/orders/{order}` are the same path.
fn without_names(path: &str) -> String {
    let parts = path.split('/').map(|part| match part.starts_with('{') {
        true => "{}",
        false => part,
    });
    parts.collect::<Vec<_>>().join("/")
}

/// Lists the promises of `old` that `new` breaks.
fn broken(old: &Value, new: &Value) -> Vec<String> {
    let mut comparison = Comparison::of(old, new);
    let paths: Map<String, Value> = members(&new["paths"])
        .map(|(path, operations)| (without_names(path), operations.clone()))
        .collect();
    for (path, operations) in members(&old["paths"]) {
        let now = paths.get(&without_names(path));
        for (method, before) in members(operations) {
            let place = format!("{} {path}", method.to_uppercase());
            match now.and_then(|now| now.get(method)) {
                Some(now) => comparison.operation(&place, before, now),
                None => comparison.breaks(&place, "is gone"),
            }
        }
    }
    comparison.broken
}

fn read(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

#[test]
fn each_released_document_still_holds() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let release = last_release();
    let mut lost = Vec::new();
    let mut compared = 0;
    for entry in fs::read_dir(release.join("openapi")).unwrap() {
        let path = entry.unwrap().path();
        // `orders.admin.json` is `orders/openapi-admin.json`.
        let name = path.file_stem().unwrap().to_str().unwrap();
        let today = match name.strip_suffix(".admin") {
            Some(service) => root.join(service).join("openapi-admin.json"),
            None => root.join(name).join("openapi.json"),
        };
        let broken = broken(&read(&path), &read(&today));
        lost.extend(broken.iter().map(|promise| format!("{name}: {promise}")));
        compared += 1;
    }
    assert!(compared > 0, "{} has no documents", release.display());
    assert_kept(&release, &lost);
}

/// Events are answers: their readers expect what they got.
#[test]
fn each_released_event_still_comes() {
    let today = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../orders/schemas");
    let release = last_release();
    let mut lost = Vec::new();
    for entry in fs::read_dir(release.join("events")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        let Ok(text) = fs::read(today.join(name)) else {
            lost.push(format!("{name} is gone"));
            continue;
        };
        let old = read(&path);
        let new = serde_json::from_slice(&text).unwrap();
        let mut comparison = Comparison::of(&old, &new);
        comparison.schema(name, &old, &new, Direction::Response);
        lost.append(&mut comparison.broken);
    }
    assert_kept(&release, &lost);
}

#[test]
fn finds_what_is_gone_newly_required_or_narrower() {
    let document = |request: Value, response: Value| {
        let body = |schema: Value| json!({"content": {"application/json": {"schema": schema}}});
        json!({"paths": {"/v1/cups/{id}": {"put": {
            "parameters": [{"in": "query", "name": "size", "schema": {"type": "string", "maxLength": 9}}],
            "requestBody": body(request),
            "responses": {"200": body(response), "404": {}},
        }}}})
    };
    let request = json!({"type": "object", "required": ["name"], "properties": {
        "name": {"type": "string", "enum": ["a", "b"]}, "note": {"type": ["string", "null"]}}});
    let response =
        json!({"type": "object", "required": ["id"], "properties": {"id": {"type": "integer"}}});
    let old = document(request.clone(), response.clone());
    assert_eq!(broken(&old, &old), Vec::<String>::new());
    let changed = |pointer: &str, value: Value| {
        let mut new = old.clone();
        *new.pointer_mut(pointer).unwrap() = value;
        broken(&old, &new)
    };
    let put = "/paths/~1v1~1cups~1{id}/put";
    let sent = format!("{put}/requestBody/content/application~1json/schema");
    let answered = format!("{put}/responses/200/content/application~1json/schema");
    assert_eq!(changed("/paths", json!({})), ["PUT /v1/cups/{id} is gone"]);
    let place = "PUT /v1/cups/{id}";
    let rows = [
        (format!("{put}/parameters"), json!([]), " \"size\" is gone"),
        (
            format!("{put}/parameters/0/schema/maxLength"),
            json!(8),
            " \"size\" has the narrower maxLength 8",
        ),
        (
            format!("{sent}/required"),
            json!(["name", "note"]),
            ".note is required, and was not",
        ),
        (
            format!("{sent}/properties/name/enum"),
            json!(["a", "c"]),
            ".name does not know \"b\"",
        ),
        (
            format!("{sent}/properties/note/type"),
            json!("string"),
            ".note cannot be null, and could",
        ),
        (
            format!("{answered}/required"),
            json!([]),
            " 200.id can be missing, and could not",
        ),
        (
            format!("{answered}/properties"),
            json!({}),
            " 200.id is gone",
        ),
    ];
    for (pointer, value, expected) in rows {
        assert_eq!(changed(&pointer, value), [format!("{place}{expected}")]);
    }
    let additions = json!({"type": "object", "required": ["name"], "properties": {
        "name": {"type": "string", "enum": ["a", "b", "c"]}, "note": {"type": ["string", "null"]},
        "color": {"type": "string"}}});
    assert_eq!(
        broken(&old, &document(additions, response)),
        Vec::<String>::new()
    );
}
