//! Staff change the texts of messages: `/admin/v1/templates`. A mistake is refused, and never stops
//! a message.

use std::collections::BTreeMap;

use axum::extract::{Path, State};
use axum::{Json, response::Result};
use catalog_api::CurrentBrand;
use http::HeaderMap;
use notifications_api::{EmailPreview, NoticeKind, messages};
use serde::Serialize;
use serde_json::{Value, json};
use sqlx::types::Json as SqlJson;
use storefront_service::{ProblemResponse, StrictJson, expected_version, invalid_field};
use storefront_service::{
    audit::{VersionConflict, record_change, version_conflict},
    background_context,
    database::Pool,
    invalid,
};
use storefront_types::{Page, Problem, ProblemType};
use utoipa::ToSchema;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::business::CurrentBusiness;
use crate::content::MessageContent;
use crate::kind::{BACK_IN_STOCK, CODE, Kind, MESSAGE, NEWSLETTER, names};
use crate::look::Look;
use crate::state::database_error;
use crate::texts::{LOCALES, Texts, fill, texts};

/// Size limit of a text.
const MAX_CHARS: usize = 2_000;

/// Texts by part, such as `subject`.
type Parts = BTreeMap<String, String>;

#[derive(Clone)]
pub(crate) struct Templates {
    pub(crate) sql: Pool,
    pub(crate) brand: CurrentBrand,
    pub(crate) business: CurrentBusiness,
}

/// The texts of a message in one language.
#[derive(Serialize, ToSchema)]
struct Template {
    /// Such as `order-shipped`.
    name: String,
    language: String,
    /// By part, such as `subject`.
    texts: BTreeMap<String, String>,
    /// Values that the texts can contain. For example, `{ $number }` becomes the number of the
    /// order.
    values: Vec<String>,
    /// `true` if a text differs from the default.
    is_changed: bool,
    version: i64,
}

/// Returns the parts of a message that staff can change, and the values that these can contain,
/// with examples.
fn contents(
    name: &str,
) -> (
    &'static [&'static str],
    &'static [(&'static str, &'static str)],
) {
    match NoticeKind::parse(name) {
        Some(NoticeKind::NewDevice) => {
            return (
                &["subject", "lead", "note", "sms"],
                &[
                    ("shop", "Shop"),
                    ("device", "Firefox on Linux"),
                    ("date", "2026-12-21, 12:00 UTC"),
                ],
            );
        }
        Some(NoticeKind::WayAdded | NoticeKind::WayRemoved) => {
            return (
                &["subject", "lead", "note", "sms"],
                &[
                    ("shop", "Shop"),
                    ("way", "ada@example.org"),
                    ("device", "Firefox on Linux"),
                    ("date", "2026-12-21, 12:00 UTC"),
                ],
            );
        }
        None => {}
    }
    match name {
        BACK_IN_STOCK => (
            &["subject", "lead", "note", "sms"],
            &[
                ("shop", "Shop"),
                ("title", "Desk Lamp"),
                ("link", "https://shop.example/products/desk-lamp"),
            ],
        ),
        // Phones read the code from the SMS, so its text stays.
        CODE => (
            &["subject", "lead", "note"],
            &[("shop", "Shop"), ("code", "123456"), ("minutes", "10")],
        ),
        name if name == Kind::Withdrawn.as_str() => (
            &["subject", "lead"],
            &[
                ("shop", "Shop"),
                ("number", "7K2M9-4XQ0D"),
                ("total", "39.98 EUR"),
                ("date", "2026-12-21, 12:00 UTC"),
            ],
        ),
        // A colleague writes the rest.
        MESSAGE => (&["subject", "note"], &[("shop", "Shop")]),
        NEWSLETTER => (&["subject", "lead", "note"], &[("shop", "Shop")]),
        _ => (
            &["subject", "lead"],
            &[
                ("shop", "Shop"),
                ("number", "7K2M9-4XQ0D"),
                ("total", "39.98 EUR"),
            ],
        ),
    }
}

fn with_own(mut texts: Texts, name: &str, own: Parts) -> Texts {
    texts.own = own
        .into_iter()
        .map(|(part, text)| (format!("{name}-{part}"), text))
        .collect();
    texts
}

/// Returns the texts for a message. Without PostgreSQL, the message gets the default texts.
pub(crate) async fn texts_of(sql: &Pool, name: &str, tag: &str) -> Texts {
    let texts = texts(tag);
    let read = sqlx::query_scalar::<_, SqlJson<Parts>>(
        "select texts from message_template where name = $1 and language = $2",
    );
    let own = read
        .bind(name)
        .bind(texts.language)
        .fetch_optional(sql)
        .await
        .unwrap_or_else(|error| {
            tracing::warn!(%error, name, "a message gets the default texts");
            None
        });
    with_own(texts, name, own.map(|own| own.0).unwrap_or_default())
}

/// Returns the texts of a known language, for a known message.
fn known(name: &str, language: &str) -> Result<Texts, ProblemResponse> {
    let is_known =
        names().any(|known| known == name) && LOCALES.iter().any(|(known, _)| *known == language);
    if is_known {
        Ok(texts(language))
    } else {
        Err(ProblemType::NotFound.into())
    }
}

/// Returns the texts that differ from the default. Fails at the first mistake.
fn checked(name: &str, texts: &Texts, given: Parts) -> Result<Parts, ProblemResponse> {
    let (parts, examples) = contents(name);
    let mut own = Parts::new();
    for (part, text) in given {
        if !parts.contains(&part.as_str()) {
            return Err(invalid(
                &part,
                &format!("this message has only the texts {}", parts.join(", ")),
            ));
        }
        if text.chars().count() > MAX_CHARS {
            return Err(invalid_field(&part, messages::template_too_long(MAX_CHARS)));
        }
        let filled = fill(&text, examples).map_err(|reason| invalid_field(&part, reason))?;
        if part == "subject" && filled.contains('\n') {
            return Err(invalid_field(&part, messages::multiline_subject()));
        }
        if !filled.trim().is_empty() && text != texts.source(&format!("{name}-{part}")) {
            own.insert(part, text);
        }
    }
    Ok(own)
}

fn template(name: &str, texts: &Texts, version: i64, own: &Parts) -> Template {
    let (parts, values) = contents(name);
    let text = |part: &&str| {
        own.get(*part)
            .cloned()
            .unwrap_or_else(|| texts.source(&format!("{name}-{part}")).to_owned())
    };
    Template {
        name: name.to_owned(),
        language: texts.language.to_owned(),
        texts: parts
            .iter()
            .map(|part| ((*part).to_owned(), text(part)))
            .collect(),
        values: values
            .iter()
            .map(|(value, _)| (*value).to_owned())
            .collect(),
        is_changed: !own.is_empty(),
        version,
    }
}

pub(crate) fn routes() -> OpenApiRouter<Templates> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(save))
        .routes(routes!(preview))
}

/// Lists the texts of all messages in all languages.
#[utoipa::path(get, path = "/admin/v1/templates", extensions(("x-permission" = json!("content"))), responses((status = 200, body = Page<Template>)))]
async fn list(State(templates): State<Templates>) -> Result<Json<Page<Template>>> {
    let read = sqlx::query_as::<_, (String, String, i64, SqlJson<Parts>)>(
        "select name, language, version, texts from message_template",
    );
    let saved = read
        .fetch_all(&templates.sql)
        .await
        .map_err(database_error)?;
    let item = |(name, language): (&str, &str)| {
        let own = saved
            .iter()
            .find(|saved| saved.0 == name && saved.1 == language);
        own.map_or_else(
            || template(name, &texts(language), 1, &Parts::new()),
            |own| template(name, &texts(language), own.2, &own.3),
        )
    };
    let items = names()
        .flat_map(|name| LOCALES.map(|(language, _)| (name, language)))
        .map(item)
        .collect();
    Ok(Json(Page {
        items,
        next_cursor: None,
    }))
}

/// Replaces the texts of a message. A part that is missing or empty gets its default, so `{}`
/// restores all defaults.
#[utoipa::path(put, path = "/admin/v1/templates/{name}/{language}", request_body = BTreeMap<String, String>, extensions(("x-permission" = json!("content"))),
    params(("name" = String, Path), ("language" = String, Path), ("If-Match" = String, Header, pattern = r#"^"[0-9]{1,18}"$"#)),
    responses((status = 200, body = Template), (status = 412, body = VersionConflict), (status = 428, body = Problem)))]
async fn save(
    State(templates): State<Templates>,
    Path((name, language)): Path<(String, String)>,
    headers: HeaderMap,
    StrictJson(given): StrictJson<Parts>,
) -> Result<Json<Template>> {
    let seen = expected_version(&headers)?;
    let texts = known(&name, &language)?;
    let own = checked(&name, &texts, given)?;
    let id = format!("{name}.{language}");
    let mut sql = templates.sql.begin().await.map_err(database_error)?;
    let add = sqlx::query(
        "insert into message_template (name, language) values ($1, $2) on conflict do nothing",
    );
    add.bind(&name)
        .bind(&language)
        .execute(&mut *sql)
        .await
        .map_err(database_error)?;
    let read = sqlx::query_as::<_, (i64, Value)>(
        "select version, texts from message_template where name = $1 and language = $2 for update",
    );
    let (version, before) = read
        .bind(&name)
        .bind(&language)
        .fetch_one(&mut *sql)
        .await
        .map_err(database_error)?;
    if version != seen {
        return Err(version_conflict(&mut sql, ("template", &id), seen, version)
            .await
            .map_err(database_error)?
            .into());
    }
    let change = sqlx::query(
        "update message_template set texts = $3, version = version + 1 where name = $1 and language = $2",
    );
    change
        .bind(&name)
        .bind(&language)
        .bind(json!(own))
        .execute(&mut *sql)
        .await
        .map_err(database_error)?;
    let old = (version, &before);
    let new = (version + 1, &json!(own));
    record_change(&mut sql, ("template", &id), Some(old), Some(new))
        .await
        .map_err(database_error)?;
    sql.commit().await.map_err(database_error)?;
    Ok(Json(template(&name, &texts, version + 1, &own)))
}

/// Shows a message with these texts and with example data, as the field `html`. Saves nothing.
#[utoipa::path(post, path = "/admin/v1/templates/{name}/{language}/preview", request_body = BTreeMap<String, String>,
    params(("name" = String, Path), ("language" = String, Path)), extensions(("x-permission" = json!("content"))),
    responses((status = 200, body = EmailPreview)))]
async fn preview(
    State(templates): State<Templates>,
    Path((name, language)): Path<(String, String)>,
    StrictJson(given): StrictJson<Parts>,
) -> Result<Json<EmailPreview>> {
    let mut texts = known(&name, &language)?;
    texts.country = templates.business.country().await;
    let own = checked(&name, &texts, given)?;
    let brand = templates.brand.get(&background_context()).await;
    let content = MessageContent::sample(&with_own(texts, &name, own), &brand.name, &name);
    let business = templates.business.get().await.unwrap_or_default();
    let html = content
        .and_then(|mut content| {
            // The dashboard serves uploaded images itself.
            content.look = Look::new(&brand, "");
            content.look.business = business;
            content.add_footer();
            content.html().ok()
        })
        .ok_or(ProblemType::Internal)
        .map_err(ProblemResponse::from)?;
    Ok(Json(EmailPreview { html }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_can_contain_each_value_and_a_mistake_has_its_line() {
        for name in names() {
            let (parts, values) = contents(name);
            for (part, language) in parts
                .iter()
                .flat_map(|part| LOCALES.map(|(language, _)| (*part, language)))
            {
                let texts = texts(language);
                let default = texts.source(&format!("{name}-{part}")).to_owned();
                assert!(
                    checked(name, &texts, Parts::from([(part.to_owned(), default)]))
                        .is_ok_and(|own| own.is_empty()),
                    "{name} {part}"
                );
                let all: String = values
                    .iter()
                    .map(|(value, _)| format!("[{{ ${value} }}]"))
                    .collect();
                let own = checked(name, &texts, Parts::from([(part.to_owned(), all)]))
                    .unwrap_or_default();
                let content =
                    MessageContent::sample(&with_own(texts, name, own), "Lamps", name).unwrap();
                let text = format!(
                    "{}{}{}",
                    content.text().unwrap(),
                    content.subject,
                    content.sms
                );
                // Otherwise, a value is missing, and the default replaces the text.
                assert!(text.contains("[Lamps]"), "{name} {part}: {text}");
            }
        }
        let mistake = |text: &str| fill(text, &[("number", "7")]).unwrap_err().text;
        assert_eq!(
            mistake("Hello\n\n{ $nummer }"),
            "line 3: Unknown variable: $nummer"
        );
        assert!(
            mistake("{ $number }\n{ $number").starts_with("line 2: Expected"),
            "{}",
            mistake("{ $number }\n{ $number")
        );
        assert!(mistake("a } b").starts_with("line 1: "));
        assert_eq!(
            mistake("{ \"\\u000A\" }"),
            "line 1: remove the control character"
        );
        assert_eq!(
            fill(".a\n [b] { $number }\n\n# c", &[("number", "7")]).unwrap(),
            ".a\n[b] 7\n\n# c"
        );
    }
}
