//! Pages of a short list, whose handler returns all items.

use std::{collections::BTreeMap, num::NonZeroU32};

use axum::{
    body::Body,
    extract::{FromRequestParts, Request},
    middleware::Next,
    response::Response,
};
use serde::Deserialize;
use serde_json::{Value, json};
use storefront_types::{Page, ProblemType, messages};

use super::{
    body::{buffered, json_of, with_json},
    schema::members,
};
use crate::{ProblemResponse, StrictQuery, invalid_field};

/// The other parameters are the handler's.
#[derive(Deserialize)]
struct PageQuery {
    limit: Option<NonZeroU32>,
    cursor: Option<String>,
}

fn is_for_paging(pair: &str) -> bool {
    matches!(pair.split('=').next(), Some("limit" | "cursor"))
}

pub(super) async fn run(request: Request, next: Next) -> Result<Response, ProblemResponse> {
    let query = request.uri().query().unwrap_or_default().to_owned();
    if !query.split('&').any(is_for_paging) {
        return Ok(next.run(request).await);
    }
    let (mut parts, body) = request.into_parts();
    let StrictQuery(wanted) = StrictQuery::<PageQuery>::from_request_parts(&mut parts, &()).await?;
    let others = Vec::from_iter(query.split('&').filter(|pair| !is_for_paging(pair)));
    let target = format!("{}?{}", parts.uri.path(), others.join("&"));
    parts.uri = target.parse().map_err(|_| ProblemType::Internal)?;
    let response = next.run(Request::from_parts(parts, body)).await;
    if !response.status().is_success() {
        return Ok(response);
    }
    let response = buffered(response).await?;
    let mut list = json_of(&response);
    let Some(items) = list.get_mut("items").and_then(Value::as_array_mut) else {
        return Ok(response.map(Body::from));
    };
    let limit = wanted.limit.map_or(u32::MAX, NonZeroU32::get);
    let page = page(std::mem::take(items), wanted.cursor.as_deref(), limit)
        .ok_or_else(|| invalid_field("cursor", messages::invalid_cursor()))?;
    list["items"] = page.items.into();
    list["next_cursor"] = json!(page.next_cursor);
    Ok(with_json(response, &list))
}

/// A cursor names the items on both sides of it, because a position would skip one after each
/// deletion. Returns `None` if both are gone.
fn page(items: Vec<Value>, cursor: Option<&str>, limit: u32) -> Option<Page<Value>> {
    let names = names(&items);
    let position = |name: &str| names.iter().position(|known| known == name);
    let start = match cursor {
        None => 0,
        Some(cursor) => {
            let (last, next) = cursor.split_once('.')?;
            // If an edit has moved one of them, repeating items is better than skipping them.
            let after_last = position(last).map(|last| last + 1);
            after_last.into_iter().chain(position(next)).min()?
        }
    };
    let end = start.saturating_add(limit as usize);
    let next_cursor = names
        .get(end)
        .map(|next| format!("{}.{next}", names[end - 1]));
    let items = items.into_iter().take(end).skip(start).collect();
    Some(Page { items, next_cursor })
}

/// Names each item by its id, or else by its texts, which change less often than its numbers.
fn names(items: &[Value]) -> Vec<String> {
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    let name = |item: &Value| {
        let identity = match item.get("id") {
            Some(id) => id.to_string(),
            None if item.is_object() => {
                let texts = members(item).filter_map(|(_, value)| value.as_str());
                Vec::from_iter(texts).join("\n")
            }
            None => item.to_string(),
        };
        let equals = seen.entry(identity.clone()).or_default();
        *equals += 1;
        let hash = blake3::hash(format!("{equals} {identity}").as_bytes());
        hash.to_hex().as_str()[..16].to_owned()
    };
    items.iter().map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(ids: &[u8]) -> Vec<Value> {
        ids.iter().map(|id| json!({"id": id})).collect()
    }

    #[test]
    fn a_cursor_skips_no_item_after_deletions() {
        let first = page(list(&[1, 2, 3, 4, 5]), None, 2).unwrap();
        assert_eq!(first.items, list(&[1, 2]));
        let next = |ids: &[u8]| Some(page(list(ids), first.next_cursor.as_deref(), 2)?.items);
        assert_eq!(next(&[0, 1, 2, 3, 4, 5]), Some(list(&[3, 4])));
        assert_eq!(next(&[3, 4, 5]), Some(list(&[3, 4])));
        assert_eq!(next(&[1, 2, 4, 5]), Some(list(&[4, 5])));
        assert_eq!(next(&[1, 3, 4, 5, 2]), Some(list(&[3, 4])));
        assert_eq!(next(&[1, 4, 5]), None);
    }

    #[test]
    fn equal_items_come_once_each() {
        let items = vec![json!({"name": "a"}); 3];
        let mut cursor = None;
        for is_last in [false, false, true] {
            let page = page(items.clone(), cursor.as_deref(), 1).unwrap();
            assert_eq!(page.items.len(), 1);
            assert_eq!(page.next_cursor.is_none(), is_last);
            cursor = page.next_cursor;
        }
    }
}
