//! Lets a client send an object as it has read it: removes the unchanged read-only fields from a
//! `PATCH` or `PUT`. A changed one stays, so the handler refuses it.

use std::collections::BTreeSet;

use axum::{
    Router,
    body::Body,
    extract::{FromRequest, Request},
    middleware::Next,
    response::Response,
};
use http::{StatusCode, header, request::Parts};
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};
use storefront_types::{CallContext, ProblemType};
use time::{Duration, OffsetDateTime, format_description::well_known::Rfc3339};
use tower::ServiceExt;

use super::{
    body::{buffered, json_of, with_json},
    etag::version_in,
    messages,
    schema::{body_fields, fields, has_parameter},
};
use crate::{JsonText, ProblemResponse, Staff, is_json};

/// The limit of the largest objects, such as a product. Most handlers have a lower one.
const MAX_BODY_BYTES: usize = 1024 * 1024;

pub(super) struct WriteBack {
    /// The fields that a read has, and a write lacks.
    read_only: BTreeSet<String>,
    /// The object has no `GET` of its own, so clients read it from the list above its path.
    is_listed: bool,
}

/// Generated clients write times in their own way, in JavaScript to the millisecond, and they may
/// leave out a `null`.
fn is_same(read: &Value, sent: &Value) -> bool {
    match (read, sent) {
        (Value::Object(ours), Value::Object(theirs)) => {
            let mut names = ours.keys().chain(theirs.keys());
            names.all(|name| is_same(&read[name.as_str()], &sent[name.as_str()]))
        }
        (Value::Array(read), Value::Array(sent)) => {
            read.len() == sent.len() && read.iter().zip(sent).all(|(a, b)| is_same(a, b))
        }
        (Value::String(read), Value::String(sent)) if read != sent => {
            let time = |text: &str| OffsetDateTime::parse(text, &Rfc3339).ok();
            let times = time(read).zip(time(sent));
            times.is_some_and(|(read, sent)| (read - sent).abs() < Duration::MILLISECOND)
        }
        _ => read == sent,
    }
}

impl WriteBack {
    pub(super) fn of(document: &Value, path: &str, method: &str) -> Option<Self> {
        let paths = &document["paths"];
        let operation = &paths[path][method];
        let writable = body_fields(document, &operation["requestBody"])?;
        // A `PUT` without named fields takes a map, whose keys can have any name.
        if method != "patch" && (method != "put" || writable.is_empty()) {
            return None;
        }
        let read = |path: &str| body_fields(document, &paths[path]["get"]["responses"]["200"]);
        let own = read(path);
        let is_listed = own.is_none();
        let shown = match own {
            Some(shown) if shown.contains_key("next_cursor") => return None,
            Some(shown) => shown,
            None => {
                let (list, _) = path.rsplit_once('/').filter(|_| path.ends_with('}'))?;
                let items: &Value = read(list)?.get("items").copied()?;
                fields(document, &items["items"])
            }
        };
        let read_only = shown.keys().filter(|name| !writable.contains_key(**name));
        let version = has_parameter(operation, "If-Match").then_some("version");
        let read_only: BTreeSet<String> = read_only
            .copied()
            .chain(version)
            .map(str::to_owned)
            .collect();
        (!read_only.is_empty()).then_some(Self {
            read_only,
            is_listed,
        })
    }

    pub(super) async fn run(
        &self,
        routes: &Router,
        live_fields: &[&str],
        request: Request,
        next: Next,
    ) -> Result<Response, ProblemResponse> {
        let (mut parts, body) = request.into_parts();
        let media_type = parts.headers.get(header::CONTENT_TYPE);
        let media_type = media_type.and_then(|value| value.to_str().ok());
        if !media_type.is_some_and(is_json) {
            return Ok(next.run(Request::from_parts(parts, body)).await);
        }
        let request = Request::from_parts(parts.clone(), body);
        let JsonText(text) = JsonText::<MAX_BODY_BYTES>::from_request(request, &()).await?;
        let mut sent: Map<String, Value> = serde_json::from_slice(&text).unwrap_or_default();
        if !sent.keys().any(|name| self.read_only.contains(name)) {
            return Ok(next.run(Request::from_parts(parts, text.into())).await);
        }

        let read = self.read_request(&parts)?;
        let Ok(response) = routes.clone().oneshot(read).await;
        let is_found = response.status().is_success();
        if !is_found && response.status() != StatusCode::NOT_FOUND {
            return Ok(response);
        }
        let response = buffered(response).await?;
        let current = self.object(&parts, &response).filter(|_| is_found);
        // The handler then says that the object is gone or has changed, which explains more.
        let seen = version_in(parts.headers.get(header::IF_MATCH));
        let current = current.filter(|current| {
            let versions = seen.zip(current["version"].as_i64());
            versions.is_none_or(|(seen, now)| seen == now)
        });
        // By itself, a live field was not read, but is meant as a change.
        let is_live = |name: &String| live_fields.contains(&name.as_str());
        let was_read = sent
            .keys()
            .any(|name| self.read_only.contains(name) && !is_live(name));
        sent.retain(|name, value| {
            let is_changed = current
                .as_ref()
                .is_some_and(|current| !is_same(&current[name.as_str()], value));
            !self.read_only.contains(name) || (is_changed && !(was_read && is_live(name)))
        });
        parts.headers.remove(header::CONTENT_LENGTH);
        let body = Body::from(Value::Object(sent).to_string());
        let response = next.run(Request::from_parts(parts, body)).await;
        self.explained(response).await
    }

    /// A `GET` of the same caller. It has other parameters in its path, so it gets no other extensions.
    fn read_request(&self, write: &Parts) -> Result<Request, ProblemResponse> {
        let path = write.uri.path();
        let list = path.rsplit_once('/').filter(|_| self.is_listed);
        let mut read = Request::new(Body::empty());
        let target = list.map_or(path, |(list, _)| list).parse();
        *read.uri_mut() = target.map_err(|_| ProblemType::Internal)?;
        read.headers_mut().clone_from(&write.headers);
        if let Some(staff) = write.extensions.get::<Staff>() {
            read.extensions_mut().insert(staff.clone());
        }
        if let Some(context) = write.extensions.get::<CallContext>() {
            read.extensions_mut().insert(context.clone());
        }
        Ok(read)
    }

    /// Finds the object of a write in the response to [`Self::read_request`].
    fn object(&self, write: &Parts, response: &Response<bytes::Bytes>) -> Option<Value> {
        let mut object = json_of(response);
        if self.is_listed {
            let id = percent_decode_str(write.uri.path().rsplit('/').next()?).decode_utf8_lossy();
            let is_meant = |item: &&Value| {
                let name = item.get("id").or(item.get("name"));
                name.and_then(Value::as_str) == Some(&*id)
            };
            let item = object["items"].as_array()?.iter().find(is_meant)?.clone();
            object = item;
        }
        if let Some(version) = version_in(response.headers().get(header::ETAG)) {
            let fields = object.as_object_mut()?;
            fields.entry("version").or_insert(version.into());
        }
        Some(object)
    }

    /// To a handler, a read-only field is an unknown one.
    async fn explained(&self, response: Response) -> Result<Response, ProblemResponse> {
        if response.status() != StatusCode::BAD_REQUEST {
            return Ok(response);
        }
        let response = buffered(response).await?;
        let mut problem = json_of(&response);
        let reason = messages::read_only();
        let params = problem.get_mut("invalid_params");
        let params = params.and_then(Value::as_array_mut).into_iter().flatten();
        let mut first = None;
        for param in params {
            let name = param["name"].as_str().unwrap_or_default().to_owned();
            if self.read_only.contains(&name) && param["code"] == "unknown_field" {
                param["reason"] = reason.text.clone().into();
                param["code"] = reason.code.clone().into();
                first.get_or_insert(name);
            }
        }
        let Some(name) = first else {
            return Ok(response.map(Body::from));
        };
        problem["detail"] = format!("{name}: {reason}").into();
        problem["code"] = reason.code.into();
        if let Some(members) = problem.as_object_mut() {
            members.remove("params");
        }
        Ok(with_json(response, &problem))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn another_spelling_is_no_change() {
        let read = json!([{"at": "2027-01-02T10:00:00.123456Z", "by": null}]);
        for (sent, expected) in [
            (json!([{"at": "2027-01-02T11:00:00.123+01:00"}]), true),
            (json!([{"at": "2027-01-02T10:00:01Z"}]), false),
            (json!([{"at": "2027-01-02T10:00:00.123Z", "by": 1}]), false),
            (json!([]), false),
        ] {
            assert_eq!(is_same(&read, &sent), expected, "{sent}");
        }
    }
}
