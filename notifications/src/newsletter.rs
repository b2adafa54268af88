//! The newsletter: asks the owner of an address, and lists those who said yes.

use std::{sync::Arc, time::Duration};

use axum::{Json, extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use minijinja::{context, value::Serde};
use notifications_api::{ConsentSource, NewsletterRequest, Subscriber, messages, paths};
use orders_api::CLIENT_HEADER;
use serde::Deserialize;
use storefront_service::database::Pool;
use storefront_service::{ProblemResponse, StrictJson, StrictQuery, invalid, invalid_field};
use storefront_types::{Page, Problem, ProblemType};
use time::OffsetDateTime;
use utoipa::IntoParams;
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{
    content::render,
    kind::NEWSLETTER,
    look::Look,
    queue::Queue,
    recipient::Target,
    state::{Api, database_error, page},
    stop::{StopList, Topic},
    texts::texts,
};

/// Addresses that one network can enter in an hour. An office or a campus needs no more.
const MAX_OF_CLIENT: i64 = 20;

const HOUR: Duration = Duration::from_secs(3600);

/// Subscribers in one answer, which has about 400 KB.
const PAGE: u32 = 1_000;

impl Queue {
    /// Sends the link that confirms an address. Returns `false` if the client has entered too many.
    ///
    /// An owner who has subscribed here needs no link. An imported one gets it, so that no later file
    /// withdraws the consent. One who did not want it gets no other link for 30 days.
    pub(crate) async fn ask_for_newsletter(
        &self,
        to: &Target,
        source: ConsentSource,
        client: Option<&str>,
        language: &str,
    ) -> Result<bool, sqlx::Error> {
        let ask = sqlx::query_scalar(
            "with known as (select count(*) < $4 as has_room from newsletter where client = $2 and asked_at > now() - interval '1 hour'),
                 asked as (
                     insert into newsletter as before (address, client, language, asked_in) select $1, $2, $3, $6 from known where has_room
                     on conflict (address) do update set client = excluded.client, language = excluded.language, asked_in = $6, asked_at = now()
                     where (before.confirmed_at is null or before.ended_at is not null or before.source in ('import', 'legacy'))
                         and before.asked_at < now() - case when before.confirmed_at is null and before.ended_at is not null
                                                            then interval '30 days' else interval '10 minutes' end
                     returning address, language),
                 letter as (
                     insert into message (event_id, kind, channel, recipient, language, data, expires_at)
                     select gen_random_uuid()::text, $5, 'email', address, language, '{}'::jsonb, now() + interval '3 days' from asked)
             select has_room from known",
        );
        let has_room = ask
            .bind(to.as_str())
            .bind(client)
            .bind(language)
            .bind(MAX_OF_CLIENT)
            .bind(NEWSLETTER)
            .bind(source.as_str())
            .fetch_one(&self.sql)
            .await?;
        self.bell.notify_waiters();
        Ok(has_room)
    }

    /// Subscribes an address without a link. Returns `false` if it has ever unsubscribed, because only
    /// its owner can undo that. Safe to repeat.
    pub(crate) async fn subscribe_buyer(
        &self,
        to: &Target,
        language: &str,
    ) -> Result<bool, sqlx::Error> {
        // No e-mail has asked, so the limits for e-mails start from the epoch.
        let subscribe = sqlx::query(
            "insert into newsletter as before (address, language, asked_at, confirmed_at, source)
             select $1::text, $2::text, 'epoch', now(), $3::text
             where not exists (select from newsletter_opt_out where hash = address_hash($1::text))
             on conflict (address) do update
             set confirmed_at = coalesce(before.confirmed_at, excluded.confirmed_at), client = null,
                 source = case when before.confirmed_at is null then excluded.source else before.source end
             where before.ended_at is null",
        );
        let subscribed = subscribe
            .bind(to.as_str())
            .bind(language)
            .bind(ConsentSource::Checkout.as_str())
            .execute(&self.sql)
            .await?;
        Ok(subscribed.rows_affected() > 0)
    }

    /// Returns `false` if the shop has deleted the address, because nobody confirmed it in time.
    async fn confirm_newsletter(&self, address: &str) -> Result<bool, sqlx::Error> {
        let confirm = sqlx::query(
            "update newsletter set confirmed_at = now(), source = asked_in, ended_at = null, client = null where address = $1",
        );
        let confirmed = confirm.bind(address).execute(&self.sql).await?;
        Ok(confirmed.rows_affected() > 0)
    }
}

/// Asks the owner of an address whether they want the newsletter.
#[utoipa::path(post, path = paths::NEWSLETTER, request_body = NewsletterRequest,
    responses((status = 202, description = "The address gets a link, unless it has the newsletter already"),
        (status = 429, description = "The client has entered too many addresses", body = Problem)))]
pub(crate) async fn ask(
    State(api): State<Arc<Api>>,
    headers: HeaderMap,
    StrictJson(NewsletterRequest { to, language }): StrictJson<NewsletterRequest>,
) -> Result<StatusCode, ProblemResponse> {
    let to = api.target(&to, &language)?;
    if !matches!(to, Target::Email(_)) {
        return Err(invalid("to", "the newsletter needs an e-mail address"));
    }
    api.require_room()?;
    let client = headers
        .get(CLIENT_HEADER)
        .and_then(|client| client.to_str().ok())
        .unwrap_or_default();
    let has_room = api
        .queue
        .ask_for_newsletter(&to, ConsentSource::Form, Some(client), &language)
        .await;
    if has_room.map_err(database_error)? {
        return Ok(StatusCode::ACCEPTED);
    }
    let detail = "too many addresses were entered from this network; try again in an hour";
    Err(Problem::new(ProblemType::TooManyRequests)
        .detail(detail)
        .retry_after(HOUR)
        .into())
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConfirmationQuery {
    address: String,
    token: String,
    #[serde(default)]
    language: String,
}

/// Asks first, because mail programs open links to check them.
pub(crate) async fn ask_to_confirm(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<ConfirmationQuery>,
) -> Result<Response, ProblemResponse> {
    if !api.stop_list.confirms(&query.address, &query.token) {
        return confirmation_page(&query, "wrong", None);
    }
    confirmation_page(&query, "question", Some(api.look().await))
}

pub(crate) async fn confirm(
    State(api): State<Arc<Api>>,
    StrictQuery(query): StrictQuery<ConfirmationQuery>,
) -> Result<Response, ProblemResponse> {
    if !api.stop_list.confirms(&query.address, &query.token) {
        return confirmation_page(&query, "wrong", None);
    }
    let is_known = api.queue.confirm_newsletter(&query.address).await;
    let text = match is_known.map_err(database_error)? {
        true => "done",
        false => "late",
    };
    confirmation_page(&query, text, None)
}

/// Only a page with a `look` has the button.
fn confirmation_page(
    query: &ConfirmationQuery,
    text: &str,
    look: Option<Look>,
) -> Result<Response, ProblemResponse> {
    let texts = texts(&query.language);
    page(render(
        "stop.html",
        context! {
            language => texts.language,
            title => texts.get("confirm-title", &[]),
            text => texts.get(&format!("confirm-{text}"), &[("address", &query.address)]),
            button => look.is_some().then(|| texts.get("confirm-button", &[])),
            look => Serde(look.unwrap_or_default()),
        },
    ))
}

/// The state of the route for staff.
#[derive(Clone)]
pub(crate) struct Subscribers {
    pub(crate) sql: Pool,
    pub(crate) stop_list: StopList,
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct SubscribersQuery {
    /// `next_cursor` of the previous page.
    #[serde(default)]
    cursor: String,
    /// A part of the address.
    #[serde(default)]
    q: String,
    /// 1,000 by default.
    #[param(minimum = 1, maximum = 1000)]
    limit: Option<u32>,
}

pub(crate) fn staff_routes() -> OpenApiRouter<Subscribers> {
    OpenApiRouter::new().routes(routes!(subscribers))
}

/// Lists the addresses that get the newsletter, with the source and the date of their consent.
#[utoipa::path(get, path = "/admin/v1/newsletter", params(SubscribersQuery), extensions(("x-permission" = json!("export"))),
    responses((status = 200, body = Page<Subscriber>)))]
async fn subscribers(
    State(Subscribers { sql, stop_list }): State<Subscribers>,
    StrictQuery(query): StrictQuery<SubscribersQuery>,
) -> Result<Json<Page<Subscriber>>, ProblemResponse> {
    let limit = query.limit.unwrap_or(PAGE);
    if !(1..=PAGE).contains(&limit) {
        return Err(invalid_field("limit", messages::out_of_range(PAGE)));
    }
    // A mail tool would take a part of the list for all of it.
    let is_closed = sqlx::query_scalar("select closed_until('subscribers') > '-infinity'");
    if is_closed.fetch_one(&sql).await.map_err(database_error)? {
        let detail = messages::subscribers_closed_after_restore();
        return Err(Problem::new(ProblemType::Forbidden).detail(detail).into());
    }
    let read = sqlx::query_as::<_, (String, String, OffsetDateTime, Option<String>)>(
        "select address, language, confirmed_at, source from newsletter
         where confirmed_at is not null and ended_at is null and address > $1 and strpos(address, $3) > 0
         order by address limit $2",
    );
    let found = read
        .bind(::texts::clean::line(&query.cursor))
        .bind(i64::from(limit) + 1)
        .bind(::texts::clean::line(&query.q).to_lowercase())
        .fetch_all(&sql)
        .await
        .map_err(database_error)?;
    let items = found
        .into_iter()
        .map(|(address, language, confirmed_at, source)| {
            let to = Target::stored(&address);
            let source = source.as_deref().and_then(ConsentSource::parse);
            Subscriber {
                unsubscribe: to.and_then(|to| stop_list.link(&to, Topic::Newsletter, &language)),
                address,
                language,
                confirmed_at,
                source: source.unwrap_or_default(),
            }
        });
    let last = |last: &Subscriber| last.address.clone();
    Ok(Json(Page::first(items.collect(), limit, last)))
}
