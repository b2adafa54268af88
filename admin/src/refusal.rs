//! Says to staff why a service refused a form. The answers of services are for programs: they name
//! fields by their paths, and explain formats of JSON and HTTP. Pure.

use fluent_bundle::FluentArgs;
use serde_json::{Map, Value, json};
use storefront_types::{Money, ProblemType};

use crate::{
    form::{Form, WrongField},
    i18n::{self, t},
    label::{capitalized, label},
    reason, view,
};

/// A button that repeats the form with another value.
pub(crate) fn choice(label: &str, name: &str, value: &str) -> Value {
    json!({"label": label, "name": name, "value": value})
}

/// The refusal of a form whose fields cannot be read.
pub(crate) fn of_fields(wrong: &[WrongField]) -> Value {
    let fields: Vec<Value> = wrong
        .iter()
        .map(
            |WrongField {
                 field,
                 name,
                 reason,
             }| { json!({"field": field, "label": label(name), "reason": reason}) },
        )
        .collect();
    let params: Vec<Value> = wrong
        .iter()
        .map(|of| json!({"name": of.name, "reason": of.reason}))
        .collect();
    json!({
        "status": 400, "title": t!("refused-check"), "detail": detail(&fields), "invalid_params": params,
        "wrong": fields,
    })
}

fn detail(fields: &[Value]) -> String {
    let sentence = |field: &Value| {
        let text = |name: &str| field[name].as_str().unwrap_or_default().to_owned();
        let reason = text("reason");
        let reason = reason.trim_end_matches('.');
        let end = if reason.ends_with('?') { "" } else { "." };
        format!("{}: {reason}{end}", text("label"))
    };
    fields.iter().map(sentence).collect::<Vec<_>>().join(" ")
}

/// Says what happened, for a problem that is not about fields.
fn told(problem: &Value) -> Option<String> {
    if let Some(permission) = problem["permission"].as_str() {
        let name = i18n::find(&format!("permission-{permission}"), &FluentArgs::new());
        let name = name.unwrap_or_else(|| permission.to_owned());
        return Some(t!("refused-permission", permission = name));
    }
    let mut problem = problem.clone();
    // The detail of a bulk action quotes its first refusal in English.
    if let Some(reason) = first_refusal(&problem) {
        problem["params"]["reason"] = capitalized(&reason).into();
    }
    match reason::of_field(&problem, "detail") {
        Some(detail) => Some(capitalized(&detail)),
        None => (problem["status"] == 404).then(|| t!("refused-not-found")),
    }
}

fn first_refusal(problem: &Value) -> Option<String> {
    let mut outcomes = problem["outcomes"].as_array()?.iter();
    let refused = outcomes.find(|outcome| outcome["problem"].is_object())?;
    reason::of_field(&refused["problem"], "detail")
}

/// Adds to the problem of a service what staff need: the names of the fields on the page, and the
/// buttons that answer a question.
pub(crate) fn explained(form: Option<&Form>, mut problem: Value) -> Value {
    let told = told(&problem);
    let Value::Object(members) = &mut problem else {
        return problem;
    };
    if members.contains_key("wrong") {
        return problem;
    }
    let field_of = |name: &str| form?.field_of(name);
    let params = members.get("invalid_params").and_then(Value::as_array);
    let fields: Vec<Value> = params
        .into_iter()
        .flatten()
        .map(|param| {
            let name = param["name"].as_str().unwrap_or_default();
            let field = field_of(name);
            let reason = reason::of_field(param, "reason");
            // The `id` of a page or a collection is its handle. Elsewhere, it is a name.
            let name = match param["code"].as_str() {
                Some("content_handle_taken" | "invalid_content_handle") => "handle",
                _ => name,
            };
            json!({"field": field, "label": label(name), "reason": reason})
        })
        .collect();
    let kind = members.get("type").and_then(Value::as_str);
    let title = kind.and_then(ProblemType::from_uri).and_then(reason::title);
    let (title, told) = match fields.is_empty() {
        true => (title, told),
        false => (Some(t!("refused-check")), Some(detail(&fields))),
    };
    members.extend(title.map(|title| ("title".to_owned(), json!(title))));
    members.extend(told.map(|told| ("detail".to_owned(), json!(told))));
    if let Some(changes) = members.get("changes").and_then(Value::as_array) {
        let news: Vec<String> = changes
            .iter()
            .map(|change| news(field_of, change))
            .collect();
        members.insert("news".to_owned(), json!(news));
    }
    let choices = choices(&fields, members);
    members.insert("wrong".to_owned(), json!(fields));
    members.entry("choices").or_insert_with(|| json!(choices));
    problem
}

/// Explains a phone order that staff changed and sent again after a lost response. The form's next
/// key is a new one, so they must know of the first order. Also names the price of an order that has only
/// fetched the rates of the quote hook.
pub(crate) fn explain_changed_order(problem: &mut Value) {
    let kind = problem["type"].as_str().and_then(ProblemType::from_uri);
    let quote = &problem["quote"];
    if kind == Some(ProblemType::PriceChanged)
        && quote["rates_source"]
            .as_str()
            .is_some_and(|source| source != "shop")
        && let Ok(to_pay) = serde_json::from_value::<Money>(quote["to_pay"].clone())
    {
        let price = view::money(to_pay);
        problem["detail"] = json!(t!("refused-order-needs-rates", price = price));
    }
    if kind != Some(ProblemType::IdempotencyKeyReused) {
        return;
    }
    let Some(url) = problem["order_id"]
        .as_str()
        .map(|id| format!("/orders/{id}"))
    else {
        problem["detail"] = json!(t!("refused-order-sent-before"));
        return;
    };
    problem["detail"] = json!(t!("refused-order-stands"));
    problem["reload"] = json!({"label": t!("refused-open-order"), "url": url});
}

/// Says what a colleague has changed in the meantime.
fn news<'a>(field_of: impl Fn(&str) -> Option<&'a str>, change: &Value) -> String {
    let path = change["field"].as_str().unwrap_or_default();
    let kind = field_of(path).and_then(|field| field.split_once(':'));
    let kind = kind.map_or("", |(_, kind)| kind.trim_end_matches('!'));
    let currency = kind.split_once('.').and_then(|(_, code)| code.parse().ok());
    let value = match (&change["to"], currency) {
        (Value::Number(amount), Some(currency)) => amount
            .as_i64()
            .map(|amount| view::money(Money::new(amount, currency))),
        (Value::Number(number), None) if kind == "percent" => number
            .as_i64()
            .map(|ppm| format!("{} %", view::percent(ppm))),
        (Value::Number(number), None) => Some(number.to_string()),
        (Value::String(text), _) => Some(text.clone()),
        _ => None,
    };
    let name = label(path);
    match value {
        Some(value) => t!("refused-is-now", name = name, value = value),
        None => t!("refused-is-different", name = name),
    }
}

/// A service that asks about an unknown name sends similar names in `like`, and in `confirm` the
/// field that says yes.
fn choices(fields: &[Value], members: &Map<String, Value>) -> Vec<Value> {
    let field = fields.iter().find_map(|field| field["field"].as_str());
    let Some((field, confirm)) = field.zip(members.get("confirm").and_then(Value::as_str)) else {
        return Vec::new();
    };
    let like = members.get("like").and_then(Value::as_array);
    let like = like.into_iter().flatten().filter_map(Value::as_str);
    let mut choices: Vec<Value> = like
        .map(|name| choice(&t!("choice-use", name = name), field, name))
        .collect();
    choices.push(choice(
        &t!("choice-new"),
        &format!("{confirm}:flag"),
        "true",
    ));
    choices
}

#[cfg(test)]
mod tests {
    use catalog_api::messages;
    use storefront_types::Problem;

    use super::*;
    use crate::language::Language;

    #[test]
    fn the_title_follows_the_type() {
        let title =
            |kind: &str| explained(None, json!({"type": kind, "title": "Other"}))["title"].take();
        assert_eq!(
            title(&ProblemType::VersionConflict.uri()),
            "Somebody else changed this"
        );
        assert_eq!(title("https://storefront.example/problems/newer"), "Other");
    }

    #[test]
    fn a_bulk_action_translates_its_first_refusal() {
        let first = Problem::new(ProblemType::VersionConflict).detail(messages::handle_taken());
        let detail = messages::products_not_changed(1, 2, messages::handle_taken().text);
        let outcomes = json!([{"problem": null}, {"problem": first}]);
        let problem = json!(first.detail(detail.clone()).member("outcomes", outcomes));
        assert_eq!(told(&problem), Some(detail.text));
        Language::German.scope(|| {
            let reason = capitalized(&reason::translated(&messages::handle_taken()));
            let expected = format!("Nicht geändert: 1 von 2 Produkten. {reason}");
            assert_eq!(told(&problem), Some(expected));
        });
    }

    #[test]
    fn a_changed_phone_order_links_to_the_first_one() {
        let reused = Problem::new(ProblemType::IdempotencyKeyReused);
        let mut problem = json!(reused.member("order_id", "7"));
        explain_changed_order(&mut problem);
        assert_eq!(problem["reload"]["url"], "/orders/7");
        assert_eq!(problem["detail"], t!("refused-order-stands"));
    }

    #[test]
    fn the_id_of_a_collection_is_called_its_handle() {
        let form = Form::parse(b"id=sale");
        for reason in [
            messages::content_handle_taken("sale"),
            messages::invalid_content_handle(64_usize),
        ] {
            let problem = Problem::new(ProblemType::AlreadyTaken).invalid_param("id", reason);
            let told = explained(Some(&form), json!(problem));
            assert_eq!(told["wrong"][0]["label"], "URL handle");
            assert_eq!(told["wrong"][0]["field"], "id");
        }
    }

    #[test]
    fn a_question_has_buttons() {
        let form = Form::parse(b"sku=LAMP&location:short=eu1&is_new:flag=false");
        let problem = json!({
            "status": 400, "title": "The request is not valid", "detail": "location: eu1 is new",
            "invalid_params": [{"name": "location", "reason": "eu1 is a new location"}],
            "like": ["eu-1"], "confirm": "is_new",
        });
        let told = explained(Some(&form), problem);
        assert_eq!(told["detail"], "Location: eu1 is a new location.");
        assert_eq!(told["wrong"][0]["field"], "location:short");
        assert_eq!(
            told["choices"][0],
            choice("Use eu-1", "location:short", "eu-1")
        );
        assert_eq!(
            told["choices"][1],
            choice("Yes, it is new", "is_new:flag", "true")
        );
    }
}
