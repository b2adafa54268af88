//! Forms with which shoppers review products, and judge the reviews of others.

use accounts_api::{Profile, paths as account_paths};
use axum::{
    extract::{Path, Request, State},
    response::Response,
};
use bytes::Bytes;
use catalog_api::{OwnReview, Product, ReviewFields, paths};
use http::{HeaderMap, Method, StatusCode};
use minijinja::{Value, context, value::Serde};
use serde::{Deserialize, Serialize};
use serde_json::json;
use storefront_edge_gateway::sign_in::json_headers;
use storefront_edge_traffic::upstream::prefetch::{self, Call};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType};
use uuid::Uuid;

use super::account_pages;
use crate::{
    Shop, forms, html,
    page_calls::own_review,
    site::Visit,
    view::{self, encode},
};

#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct ReviewForm {
    #[serde(default)]
    stars: u8,
    #[serde(default)]
    title: String,
    #[serde(default)]
    text: String,
    #[serde(default)]
    author: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct JudgmentForm {
    /// The product's page, for the way back.
    handle: String,
}

/// Why a reader reports a review. Staff see it.
const REPORTED: &str = "reported on the product's page";

async fn ask(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    target: (Method, &str),
    body: Bytes,
) -> Result<Bytes, Problem> {
    let answer = shop
        .personal_catalog
        .ask(context, target, &json_headers(headers), body)
        .await?;
    if answer.status.is_success() {
        Ok(answer.body)
    } else {
        Err(forms::problem_of(&answer))
    }
}

async fn page(
    shop: &Shop,
    context: &CallContext,
    handle: &str,
    (form, refused): (ReviewForm, Option<&Problem>),
    review: Option<OwnReview>,
) -> Response {
    let path = view::product(handle, Visit::current(&shop.pages.site).language);
    let product = match shop.catalog.fetch(context, &path, &HeaderMap::new()).await {
        Ok(answer) if answer.status.is_success() => {
            serde_json::from_slice::<Product>(&answer.body).ok()
        }
        _ => None,
    };
    let product = match (product, refused) {
        (Some(product), _) => Value::from(Serde(product)),
        // The text must survive an outage of the catalog.
        (None, Some(_)) => context! { handle, title => handle },
        (None, None) => return html::not_found(shop),
    };
    let status = refused.map_or(StatusCode::OK, html::status_of);
    let wrong = refused.map(forms::wrong_fields).unwrap_or_default();
    let why_unsaved = Serde(refused.and_then(forms::why_unsaved));
    let state = review.map(|review| review.state.as_str());
    let content = context! { product, form => Serde(form), wrong, why_unsaved, state };
    html::with_retry(html::private(shop, status, "review.html", content))
}

pub(super) async fn form(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(handle): Path<String>,
    headers: HeaderMap,
) -> Response {
    let path = own_review(&handle);
    // Only a new review needs the name of the account.
    let is_saved = prefetch::has_found(&Call::get(&path));
    let profile = async {
        let profile = account_pages::get::<Profile>(&shop, &context, &headers, account_paths::ME);
        match is_saved {
            true => None,
            false => profile.await.ok(),
        }
    };
    let (review, profile) = tokio::join!(
        ask(
            &shop,
            &context,
            &headers,
            (Method::GET, &path),
            Bytes::new()
        ),
        profile
    );
    match review {
        Ok(body) => {
            let review: Option<OwnReview> = serde_json::from_slice(&body).ok();
            let form = review.as_ref().map(|OwnReview { review, .. }| ReviewForm {
                stars: review.stars,
                title: review.title.clone(),
                text: review.text.clone(),
                author: review.author.clone(),
            });
            page(
                &shop,
                &context,
                &handle,
                (form.unwrap_or_default(), None),
                review,
            )
            .await
        }
        Err(problem) if problem.kind() == Some(ProblemType::NotFound) => {
            let author = profile.map(|profile| profile.name).unwrap_or_default();
            page(
                &shop,
                &context,
                &handle,
                (
                    ReviewForm {
                        author,
                        ..ReviewForm::default()
                    },
                    None,
                ),
                None,
            )
            .await
        }
        Err(problem) => account_pages::refused(&shop, &problem),
    }
}

/// The form has no images, so those of the last version stay.
async fn save(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    handle: &str,
    fields: ReviewFields,
) -> Result<Bytes, Problem> {
    let body = Bytes::from(serde_json::to_vec(&fields).unwrap_or_default());
    let path = paths::OWN_REVIEW_TEXT.replace("{id_or_handle}", &encode(handle));
    ask(shop, context, headers, (Method::PUT, &path), body).await
}

pub(super) async fn write(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(handle): Path<String>,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read::<ReviewForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let ReviewForm {
        stars,
        title,
        text,
        author,
    } = &form;
    let fields = ReviewFields {
        stars: *stars,
        title: title.trim().to_owned(),
        text: text.trim().to_owned(),
        author: author.trim().to_owned(),
        pictures: Vec::new(),
    };
    let here = format!("/products/{}/review", encode(&handle));
    prefetch::after_next_call([Call::get(own_review(&handle))]);
    match save(&shop, &context, &headers, &handle, fields).await {
        Ok(_) => html::see_other(&here),
        Err(problem) if problem.status == 400 || forms::why_unsaved(&problem).is_some() => {
            page(&shop, &context, &handle, (form, Some(&problem)), None).await
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}

pub(super) async fn helpful(
    state: State<Shop>,
    context: Context,
    id: Path<String>,
    request: Request,
) -> Response {
    judge(
        state,
        context,
        id,
        request,
        paths::REVIEW_HELPFUL,
        json!({}),
    )
    .await
}

pub(super) async fn report(
    state: State<Shop>,
    context: Context,
    id: Path<String>,
    request: Request,
) -> Response {
    judge(
        state,
        context,
        id,
        request,
        paths::REVIEW_REPORT,
        json!({"reason": REPORTED}),
    )
    .await
}

async fn judge(
    State(shop): State<Shop>,
    Context(context): Context,
    Path(id): Path<String>,
    request: Request,
    path: &str,
    body: serde_json::Value,
) -> Response {
    let (headers, JudgmentForm { handle }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let Ok(id) = id.parse::<Uuid>() else {
        return html::not_found(&shop);
    };
    // The page is the same for everybody, and shows the note that the URL names.
    let note = match path == paths::REVIEW_REPORT {
        true => "reported".to_owned(),
        false => id.to_string(),
    };
    let path = path.replace("{id}", &id.to_string());
    let reviews = format!("/products/{}/reviews", encode(&handle));
    match ask(
        &shop,
        &context,
        &headers,
        (Method::POST, &path),
        Bytes::from(body.to_string()),
    )
    .await
    {
        Ok(_) => html::see_other(&format!("{reviews}#{note}")),
        Err(problem) if problem.status == 404 => html::see_other(&format!("{reviews}#not-counted")),
        Err(problem) => account_pages::refused_at(&reviews, &shop, &problem),
    }
}
