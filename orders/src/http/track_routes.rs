//! Orders of guests who have a signed link, and documents to print.

use std::sync::Arc;

use axum::{
    extract::{Path, State},
    response::{Html, IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, header};
use orders_api::{
    ConsumerRules, FindOrderRequest, FoundOrder, Order, OrderLine, OrderStatus, ReturnRequest,
    ReturnState, TrackedOrder, WithdrawalRight, order_number, paths,
};
use serde::Deserialize;
use storefront_service::{Context, ProblemResponse, StrictJson, StrictQuery, invalid, private};
use storefront_types::{CallContext, OrderId, Problem, ProblemType};
use time::OffsetDateTime;
use utoipa::IntoParams;

use super::{checkout_routes::checked_contact, life_commands::recorded};
use crate::{
    document::{DocumentError, Name},
    order::{Dossier, OrderFilter, Postcode, is_same_number, units_of},
    outbox::Units,
    state::{Desk, Shop, calling_seller, client, unavailable},
};

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct TrackQuery {
    /// From the order's `link`.
    token: String,
    /// The postcode of the delivery address.
    postal_code: Option<String>,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct LinkQuery {
    /// From the order's `link`. Without it, the request needs the shopper's session.
    token: Option<String>,
    /// The postcode of the delivery address. A request with `token` needs it.
    postal_code: Option<String>,
}

/// How a document is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    Page,
    Pdf,
}

impl Format {
    fn parse(text: Option<&str>) -> Result<Self, ProblemResponse> {
        match text {
            None | Some("html") => Ok(Self::Page),
            Some("pdf") => Ok(Self::Pdf),
            Some(_) => Err(invalid("format", "use html or pdf")),
        }
    }
}

/// [`LinkQuery`] with the format of the document.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct InvoiceQuery {
    /// From the order's `link`. Without it, the request needs the shopper's session.
    token: Option<String>,
    /// The postcode of the delivery address. A request with `token` needs it.
    postal_code: Option<String>,
    /// `html`, the default, or `pdf`.
    #[param(pattern = "^(html|pdf)$")]
    format: Option<String>,
}

fn later(error: &dyn std::fmt::Display) -> ProblemResponse {
    tracing::warn!(%error, "an order cannot be read");
    unavailable("the shop cannot read orders now; try again in a few seconds")
}

impl Desk {
    /// Records an accepted order first, if PostgreSQL lacks it.
    async fn dossier(
        &self,
        context: &CallContext,
        id: OrderId,
    ) -> Result<Option<Dossier>, ProblemResponse> {
        match self.life.read(id).await.map_err(|error| later(&error))? {
            None if recorded(self, context, id).await? => {
                self.life.read(id).await.map_err(|error| later(&error))
            }
            found => Ok(found),
        }
    }

    /// Returns an order by its number, as people write it.
    pub(super) async fn by_number(&self, number: &str) -> Result<Option<Dossier>, ProblemResponse> {
        let filter = OrderFilter {
            search: Some(number.to_owned()),
            ..OrderFilter::default()
        };
        let found = self.life.list(&filter, 1).await;
        // A search also finds names.
        let found = found
            .map_err(|error| later(&error))?
            .items
            .pop()
            .filter(|found| is_same_number(number, &found.number));
        match found {
            Some(found) => self
                .life
                .read(found.id)
                .await
                .map_err(|error| later(&error)),
            None => Ok(None),
        }
    }

    pub(super) async fn document(
        &self,
        order: &Dossier,
        name: Name,
        format: Format,
    ) -> Result<Response, ProblemResponse> {
        let seller = calling_seller();
        let made = match format {
            Format::Page => self
                .documents
                .page(order, seller.as_ref(), name)
                .await
                .map(Html)
                .map(Html::into_response),
            Format::Pdf => self
                .documents
                .pdf(order, seller.as_ref(), name)
                .await
                .map(|pdf| ([(header::CONTENT_TYPE, "application/pdf")], pdf).into_response()),
        };
        let mut response = made.map_err(|error| match error {
            DocumentError::NotFound => ProblemType::NotFound.into(),
            DocumentError::NoSale
            | DocumentError::NotYet
            | DocumentError::BeforeInvoice
            | DocumentError::NoTaxNumber(_) => Problem::new(ProblemType::OrderConflict)
                .detail(error.to_string())
                .into(),
            DocumentError::InQueue => {
                unavailable("the document gets its number in a moment; try again in a few seconds")
            }
            DocumentError::Database(_) | DocumentError::Template(_) | DocumentError::Paper(_) => {
                later(&error)
            }
        })?;
        let headers = response.headers_mut();
        headers.insert(
            header::CACHE_CONTROL,
            HeaderValue::from_static("private, no-store"),
        );
        headers.insert(
            header::REFERRER_POLICY,
            HeaderValue::from_static("no-referrer"),
        );
        let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";
        headers.insert(
            header::CONTENT_SECURITY_POLICY,
            HeaderValue::from_static(policy),
        );
        Ok(response)
    }
}

impl Shop {
    /// An unknown order and a wrong token get the same response.
    async fn linked(
        &self,
        context: &CallContext,
        id: OrderId,
        token: &str,
    ) -> Result<Option<Dossier>, ProblemResponse> {
        if !self.links.is_valid(id, token) {
            return Err(ProblemType::NotFound.into());
        }
        self.desk.dossier(context, id).await
    }

    /// The order of the shopper who sends the request, or of a guest who has the order's link and
    /// knows the postcode.
    pub(super) async fn authorized(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        id: &str,
        link: &LinkQuery,
    ) -> Result<Dossier, ProblemResponse> {
        let id: OrderId = id
            .parse()
            .map_err(|_| invalid("id", "an order id is a UUID"))?;
        let missing = || ProblemResponse::from(ProblemType::NotFound);
        let Some(token) = &link.token else {
            let shopper = self.sessions.needed(headers)?.sub;
            let order = self.desk.dossier(context, id).await?.ok_or_else(missing)?;
            let owns = self
                .desk
                .orders
                .owns(shopper, order.shopper, order.contact.as_ref());
            let owns = owns.await.map_err(|error| later(&error))?;
            return owns.then_some(order).ok_or_else(missing);
        };
        let guess = link.postal_code.as_deref();
        let guess = guess
            .ok_or_else(|| invalid("postal_code", "send the postcode of the delivery address"))?;
        let dossier = self.linked(context, id, token).await?.ok_or_else(missing)?;
        self.check_postcode(&dossier, client(headers).as_deref(), guess)
            .await?;
        Ok(dossier)
    }

    /// Adds the right to withdraw to an order that PostgreSQL does not have yet.
    pub(super) async fn with_withdrawal(&self, mut order: Order) -> Order {
        if self.desk.rules_of(&order).await == ConsumerRules::Eu {
            let units = |line: &OrderLine| {
                units_of(Units {
                    sku: line.sku.clone(),
                    quantity: line.quantity,
                })
            };
            order.withdrawal = Some(WithdrawalRight {
                lines: order.lines.iter().filter_map(units).collect(),
                until: None,
                parts: Vec::new(),
            });
        }
        order
    }

    /// The order as its shopper sees it, with the right to withdraw and earlier withdrawals.
    pub(super) async fn shown(&self, dossier: &Dossier) -> Order {
        let mut order = dossier.order();
        order.withdrawal = self.desk.withdrawal_right(dossier, &order).await;
        let is_open = |request: &ReturnRequest| request.state == ReturnState::Requested;
        if order.cost.parts.is_empty() && order.returns.iter().any(is_open) {
            order.return_address = self.desk.business.return_address();
        }
        // The order also helps without the address of a seller.
        self.desk.add_return_addresses(&mut order).await.ok();
        match self.desk.digital.goods(dossier).await {
            Ok(digital) => order.digital = digital,
            Err(error) => tracing::warn!(%error, "an order is shown without its digital goods"),
        }
        match self.desk.life.withdrawals(dossier.id).await {
            Ok(withdrawals) => order.withdrawals = withdrawals,
            Err(error) => tracing::warn!(%error, "an order is shown without its withdrawals"),
        }
        // A guest with the link may be somebody else.
        order
            .withdrawals
            .iter_mut()
            .for_each(|withdrawal| withdrawal.contact = None);
        order
    }

    async fn check_postcode(
        &self,
        order: &Dossier,
        client: Option<&str>,
        guess: &str,
    ) -> Result<(), ProblemResponse> {
        let is_right = order.address.is_known_by(guess);
        let client = client.unwrap_or_default();
        if self.count_guess(order.id, client, is_right).await? {
            return Ok(());
        }
        let detail = "this is not the postcode of the delivery address; correct it and try again";
        Err(Problem::new(ProblemType::Forbidden)
            .detail(detail)
            .invalid_param("postal_code", detail)
            .into())
    }

    /// Returns whether the guess is right. Fails after too many wrong ones.
    async fn count_guess(
        &self,
        order: OrderId,
        client: &str,
        is_right: bool,
    ) -> Result<bool, ProblemResponse> {
        let checked = self.links.check_postcode(order, client, is_right).await;
        match checked.map_err(|error| later(&error))? {
            Postcode::Right => Ok(true),
            Postcode::Wrong => Ok(false),
            Postcode::TooManyGuesses { wait } => {
                let minutes = wait.as_secs().div_ceil(60);
                let detail = format!("too many wrong answers; try again in {minutes} minutes");
                Err(Problem::new(ProblemType::TooManyRequests)
                    .detail(detail)
                    .retry_after(wait)
                    .into())
            }
        }
    }
}

impl Desk {
    /// The rules that protect the shopper. Until the shop knows its markets, the law of the EU
    /// counts.
    pub(super) async fn rules_of(&self, order: &Order) -> ConsumerRules {
        let country = order.delivery_address.country.parse().ok();
        let currency = order.cost.total.currency();
        let settings = self.checkouts.quotes.settings.get().await;
        settings.map_or(ConsumerRules::Eu, |settings| {
            settings.consumer_rules(currency, country)
        })
    }

    /// What the shopper can withdraw from now.
    pub(super) async fn withdrawal_right(
        &self,
        dossier: &Dossier,
        order: &Order,
    ) -> Option<WithdrawalRight> {
        if self.rules_of(order).await == ConsumerRules::None {
            return None;
        }
        let excluded = self.life.without_withdrawal(dossier).await.ok()?;
        let now = OffsetDateTime::now_utc();
        let units = dossier.life.withdrawable(&excluded, now);
        let lines: Vec<_> = units.into_iter().filter_map(units_of).collect();
        let mut parts = dossier.life.withdrawal_periods();
        parts.retain(|part| lines.iter().any(|units| units.sku.seller() == part.seller));
        (!lines.is_empty()).then(|| WithdrawalRight {
            lines,
            until: dossier.life.withdrawal_ends(),
            parts,
        })
    }
}

/// What people may see who know the order, but not enough about its shopper.
fn without_details(order: &Order) -> TrackedOrder {
    let mut parcels = order.parcels.clone();
    parcels.iter_mut().for_each(|parcel| parcel.lines.clear());
    TrackedOrder {
        number: order.number.clone(),
        status: order.status,
        parcels,
        order: None,
    }
}

/// Shows an order to a guest who has its link. The status and the parcels need no session. The
/// whole order also needs the postcode of the delivery address.
#[utoipa::path(get, tag = "track_routes", path = paths::TRACK, params(("id" = OrderId, Path), TrackQuery),
    responses((status = 200, body = TrackedOrder), (status = 400, body = Problem), (status = 403, body = Problem), (status = 404, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn track(
    State(shop): State<Arc<Shop>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<TrackQuery>,
) -> Result<Response, ProblemResponse> {
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid("id", "an order id is a UUID"))?;
    let Some(dossier) = shop.linked(&context, id, &query.token).await? else {
        // The inventory can forget an order only after PostgreSQL has it, so this order is on its
        // way there.
        let number = order_number(id);
        let status = OrderStatus::Accepted;
        return Ok(private(
            http::StatusCode::OK,
            &TrackedOrder {
                number,
                status,
                parcels: Vec::new(),
                order: None,
            },
        ));
    };
    let order = shop.shown(&dossier).await;
    let mut tracked = without_details(&order);
    if let Some(guess) = &query.postal_code {
        shop.check_postcode(&dossier, client(&headers).as_deref(), guess)
            .await?;
        tracked.order = Some(order);
    }
    Ok(private(http::StatusCode::OK, &tracked))
}

/// Finds the order of a guest who lacks its link, but knows its number and postcode.
#[utoipa::path(post, tag = "track_routes", path = paths::FIND_ORDER, request_body = FindOrderRequest,
    responses((status = 200, body = FoundOrder), (status = 400, body = Problem), (status = 404, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn find(
    State(shop): State<Arc<Shop>>,
    headers: HeaderMap,
    StrictJson(known): StrictJson<FindOrderRequest>,
) -> Result<Response, ProblemResponse> {
    let missing = || {
        let detail = "no order has this number, postcode and contact; correct them and try again";
        ProblemResponse::from(Problem::new(ProblemType::NotFound).detail(detail))
    };
    let order = shop.desk.by_number(&known.number).await?;
    let order = order.ok_or_else(missing)?;
    let country = order.address.country.parse().ok();
    let contact = known
        .contact
        .map(|contact| checked_contact(contact, country));
    let contact = contact.transpose()?;
    let is_right = (contact.is_none() || order.contact == contact)
        && order.address.is_known_by(&known.postal_code);
    let client = client(&headers).unwrap_or_default();
    if !shop.count_guess(order.id, &client, is_right).await? {
        return Err(missing());
    }
    let token = match contact {
        None => None,
        Some(_) => {
            // The link ends with its token.
            let link = shop.links.link(order.id);
            let token = link.as_deref().and_then(|link| link.split_once("token="));
            let (_, token) = token.ok_or_else(|| later(&"there is no key for links yet"))?;
            Some(token.to_owned())
        }
    };
    let found = FoundOrder {
        id: order.id,
        token,
        tracked: without_details(&order.order()),
    };
    Ok(private(http::StatusCode::OK, &found))
}

/// Returns the invoice as an HTML page to print or as a PDF, to the shopper or to a guest with the
/// order's link. An order has an invoice when it is paid, or when its first parcel leaves.
#[utoipa::path(get, tag = "track_routes", path = paths::INVOICE, params(("id" = OrderId, Path), InvoiceQuery),
    responses((status = 200, body = String, content_type = "text/html"), (status = 400, body = Problem), (status = 401, body = Problem), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn invoice(
    State(shop): State<Arc<Shop>>,
    Context(context): Context,
    headers: HeaderMap,
    Path(id): Path<String>,
    StrictQuery(query): StrictQuery<InvoiceQuery>,
) -> Result<Response, ProblemResponse> {
    let format = Format::parse(query.format.as_deref())?;
    let link = LinkQuery {
        token: query.token,
        postal_code: query.postal_code,
    };
    let dossier = shop.authorized(&context, &headers, &id, &link).await?;
    shop.desk.document(&dossier, Name::Invoice, format).await
}

/// Returns a document as an HTML page to print: `invoice`, or `credit-note-1` for the first refund
/// and so on. With `.pdf` at the end of its name, it is a PDF. An order with goods of sellers has one
/// for each part. Sellers get only their own, and count only their own refunds.
#[utoipa::path(get, path = paths::admin::DOCUMENT, extensions(("x-permission" = json!("sales")), ("x-seller" = json!(true))), params(("id" = OrderId, Path), ("name" = String, Path)),
    responses((status = 200, body = String, content_type = "text/html"), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(super) async fn document(
    State(desk): State<Arc<Desk>>,
    Path((id, name)): Path<(String, String)>,
) -> Result<Response, ProblemResponse> {
    let id: OrderId = id
        .parse()
        .map_err(|_| invalid("id", "an order id is a UUID"))?;
    let (name, format) = match name.strip_suffix(".pdf") {
        Some(name) => (name, Format::Pdf),
        None => (name.as_str(), Format::Page),
    };
    let name = Name::parse(name).ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?;
    let found = desk.life.read(id).await.map_err(|error| later(&error))?;
    desk.document(
        &found.ok_or_else(|| ProblemResponse::from(ProblemType::NotFound))?,
        name,
        format,
    )
    .await
}
