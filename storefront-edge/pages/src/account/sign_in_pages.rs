//! Sign-in with a code.

use accounts_api::{SignInProviders, StartRequest, StartResponse, VerifyRequest, paths};
use axum::{
    extract::{Query, Request, State},
    middleware,
    response::Response,
};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use minijinja::{Value, context, value::Serde};
use orders_api::SESSION_TOKEN_HEADER;
use serde::{Deserialize, Serialize};
use storefront_edge_gateway::{
    cookies, prefetch_store::LeadsToPage, session, sign_in::json_headers,
};
use storefront_edge_traffic::{
    attempt_limiter::GUESSED,
    upstream::{Answer, prefetch},
};
use storefront_service::Context;
use storefront_types::{CallContext, Problem, ProblemType};
use texts::{PhoneNumber, is_email};

use super::{
    account_pages::{get, refused_at, send},
    wish_list,
};
use crate::{
    Shop, autosave,
    forms::{self, CheckoutForm},
    html, page_calls,
    theme::texts::Text,
};

/// Path and query of the page that the shopper wanted to see. All sign-in methods lead there.
const NEXT_COOKIE: &str = "next";

#[derive(Debug, Deserialize)]
pub(super) struct Next {
    next: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct ContactForm {
    /// E-mail address or phone number.
    contact: String,
    /// The shopper is signed in, and adds the address to the account.
    #[serde(default)]
    add: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct CodeForm {
    contact: String,
    #[serde(default)]
    code: String,
    /// An account at a provider, which the code links.
    #[serde(default)]
    identity: String,
    /// Needed for a phone number that may have a new owner.
    #[serde(default)]
    postal_code: String,
    #[serde(default)]
    add: String,
    /// The phone number has a new owner.
    #[serde(default)]
    as_new_customer: String,
    /// The shopper wants another code.
    #[serde(default)]
    again: String,
}

/// Digits of a usual code. A longer one comes after several messages in an hour.
const SHORT_CODE: u8 = 6;

/// What the page for the code knows.
#[derive(Debug, Default, Serialize)]
struct CodePage<'a> {
    contact: &'a str,
    identity: &'a str,
    /// The code of a form that needs another answer, too.
    code: &'a str,
    is_long: bool,
    /// The code adds the address to the account of the shopper.
    add: &'a str,
}

/// Returns whether a path leads to a page of this shop. Browsers skip control characters and read
/// `\` as `/`, so `/\a.example` is another site.
fn is_own_page(path: &str) -> bool {
    let is_plain = path
        .bytes()
        .all(|byte| byte.is_ascii_graphic() && !matches!(byte, b'\\' | b';'));
    is_plain && path.starts_with('/') && !path.starts_with("//") && !path.starts_with("/sign-in")
}

fn next_page(headers: &HeaderMap) -> &str {
    cookies::get(headers, NEXT_COOKIE)
        .filter(|path| is_own_page(path))
        .unwrap_or("/account")
}

/// Call this right before a sign-in.
pub(super) fn prefetch_next_page(headers: &HeaderMap) {
    let page = next_page(headers);
    match wish_list::move_to_account(headers)
        .filter(|_| page.split('?').next() == Some("/wish-list"))
    {
        Some(call) => prefetch::after_next_call([call]),
        None => prefetch::after_next_call(page_calls::of(page)),
    }
}

/// Middleware of the API, which the script for passkeys calls before it opens the next page.
pub async fn prefetch_after_passkey(request: Request, next: middleware::Next) -> Response {
    let is_of_page = request.headers().contains_key("sec-fetch-site");
    match request.uri().path() {
        paths::PASSKEY_FINISH if is_of_page => prefetch_next_page(request.headers()),
        paths::ADD_PASSKEY_FINISH if is_of_page => {
            prefetch::after_next_call(page_calls::of("/account"));
        }
        _ => return next.run(request).await,
    }
    let mut response = next.run(request).await;
    if response.status().is_success() {
        response.extensions_mut().insert(LeadsToPage);
    }
    response
}

/// Adds the country code that people leave out of their phone number. The languages of the browser
/// name the country. If the number cannot belong to it, the page asks.
fn with_country_code(contact: &str, headers: &HeaderMap) -> String {
    let country = CheckoutForm::for_browser(headers).country.parse().ok();
    let in_country = || {
        let number = PhoneNumber::parse(contact, country).ok()?;
        (country.is_some() && number.country() == country).then_some(number)
    };
    let number = match is_email(contact) {
        true => None,
        false => PhoneNumber::parse(contact, None).ok().or_else(in_country),
    };
    number.map_or_else(
        || contact.trim().to_owned(),
        |number| number.as_str().to_owned(),
    )
}

/// The fields `email` and `phone_number` of a request.
fn address(contact: &str) -> (Option<String>, Option<String>) {
    let contact = contact.trim().to_owned();
    if is_email(&contact) || !contact.contains(char::is_numeric) {
        (Some(contact), None)
    } else {
        (None, Some(contact))
    }
}

async fn contact_page(
    shop: &Shop,
    context: &CallContext,
    status: StatusCode,
    contact: &str,
    problem: Option<&Problem>,
) -> Response {
    let refused = problem.filter(|problem| problem.status == 400);
    let is_number = PhoneNumber::parse(contact, None).is_ok();
    let wrong: Vec<&str> = refused
        .filter(|_| !is_number)
        .map(|_| "contact")
        .into_iter()
        .collect();
    let note = match refused {
        Some(_) if is_number => Some(Text("no-sms-there")),
        Some(_) => None,
        None => problem.map(note),
    };
    // Without an answer of `accounts`, the page offers no providers.
    let providers =
        get::<SignInProviders>(shop, context, &HeaderMap::new(), paths::PROVIDERS).await;
    let providers = Serde(providers.map(|found| found.items).unwrap_or_default());
    html::with_retry(html::private(
        shop,
        status,
        "sign_in.html",
        context! { contact, wrong, note => Serde(note), providers },
    ))
}

/// Asks for the code that links an account at a provider.
pub(super) fn ask_for_code(shop: &Shop, contact: &str, identity: &str) -> Response {
    let page = CodePage {
        contact,
        identity,
        ..CodePage::default()
    };
    code_page(shop, &page, None)
}

fn code_page(shop: &Shop, page: &CodePage<'_>, problem: Option<&Problem>) -> Response {
    let is_wrong = |problem: &&Problem| problem.kind() == Some(ProblemType::WrongCode);
    let needs = problem.and_then(|problem| problem.members.get("needs")?.as_str());
    let wrong: Vec<&str> = problem
        .filter(is_wrong)
        .map(|_| "code")
        .into_iter()
        .collect();
    let note = problem
        .filter(|problem| !is_wrong(problem) && needs != Some("postal_code"))
        .map(note);
    let minutes = problem.and_then(html::minutes_to_wait).unwrap_or(1);
    let status = problem.map_or(StatusCode::OK, html::status_of);
    let mut response = html::with_retry(html::private(
        shop,
        status,
        "code.html",
        context! { needs, wrong, note => Serde(note), minutes, ..Value::from(Serde(page)) },
    ));
    if let Some(wait) = problem.and_then(Problem::retry_after_s) {
        let headers = response.headers_mut();
        headers.insert(header::RETRY_AFTER, HeaderValue::from(wait));
    }
    response
}

fn note(problem: &Problem) -> Text {
    match problem.kind() {
        Some(ProblemType::TooManyRequests) if problem.members.contains_key(GUESSED) => {
            Text("guess-wait")
        }
        Some(ProblemType::TooManyRequests) => Text("too-many-codes"),
        Some(ProblemType::AlreadyTaken) => Text("address-taken"),
        Some(ProblemType::Forbidden) if problem.members.contains_key("needs") => {
            Text("email-needed")
        }
        Some(ProblemType::Forbidden) => Text("too-many-addresses"),
        _ => Text("sign-in-later"),
    }
}

pub(super) async fn form(
    State(shop): State<Shop>,
    Context(context): Context,
    Query(Next { next }): Query<Next>,
    headers: HeaderMap,
) -> Response {
    if !shop.sessions.is_guest(&headers) {
        return html::see_other(next_page(&headers));
    }
    let mut page = contact_page(&shop, &context, StatusCode::OK, "", None).await;
    if let Some(path) = next.filter(|path| is_own_page(path)) {
        let cookie = cookies::build(NEXT_COOKIE, path, time::Duration::minutes(15));
        cookies::set(page.headers_mut(), cookie);
    }
    page
}

/// Returns what `accounts` says about the code in the newest message.
async fn send_code(
    shop: &Shop,
    context: &CallContext,
    headers: &HeaderMap,
    contact: &str,
) -> Result<StartResponse, Problem> {
    let (email, phone_number) = address(contact);
    let body = serde_json::to_vec(&StartRequest {
        email,
        phone_number,
    })
    .unwrap_or_default();
    let answer = shop
        .accounts
        .ask(
            context,
            (Method::POST, paths::SIGN_IN_START),
            &json_headers(headers),
            Bytes::from(body),
        )
        .await?;
    answer.read()
}

/// Sends a code, and asks for it.
pub(super) async fn start(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, ContactForm { contact, add }) = match forms::read(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let contact = with_country_code(&contact, &headers);
    let page = |digits| CodePage {
        contact: &contact,
        add: &add,
        is_long: digits > SHORT_CODE,
        ..CodePage::default()
    };
    match send_code(&shop, &context, &headers, &contact).await {
        Ok(StartResponse { digits }) => code_page(&shop, &page(digits), None),
        // The last code may still be valid.
        Err(problem) if problem.kind() == Some(ProblemType::TooManyRequests) => {
            code_page(&shop, &page(SHORT_CODE), Some(&problem))
        }
        Err(problem) => {
            contact_page(
                &shop,
                &context,
                html::status_of(&problem),
                &contact,
                Some(&problem),
            )
            .await
        }
    }
}

/// Signs in with the code, or sends another one.
pub(super) async fn verify(
    State(shop): State<Shop>,
    Context(context): Context,
    request: Request,
) -> Response {
    let (headers, form) = match forms::read::<CodeForm>(request).await {
        Ok(read) => read,
        Err(problem) => return html::problem(&shop, &problem),
    };
    let mut page = CodePage {
        contact: &form.contact,
        identity: &form.identity,
        add: &form.add,
        ..CodePage::default()
    };
    if !form.again.is_empty() {
        let sent = send_code(&shop, &context, &headers, &form.contact).await;
        page.is_long = sent.as_ref().is_ok_and(|sent| sent.digits > SHORT_CODE);
        return code_page(&shop, &page, sent.err().as_ref());
    }
    let (email, phone_number) = address(&form.contact);
    let proof = VerifyRequest {
        email,
        phone_number,
        code: form.code.clone(),
        identity: form.identity.parse().ok(),
        postal_code: Some(form.postal_code.trim().to_owned()).filter(|code| !code.is_empty()),
        as_new_customer: !form.as_new_customer.is_empty(),
    };
    if !form.add.is_empty() {
        let target = (Method::POST, paths::SIGN_IN_WAYS);
        prefetch::after_next_call(page_calls::of("/account"));
        return match send(&shop, &context, &headers, target, &proof).await {
            Ok(()) => html::see_other("/account"),
            Err(problem) if problem.status == 401 => refused_at("/account", &shop, &problem),
            Err(problem) => code_page(&shop, &page, Some(&problem)),
        };
    }
    let body = serde_json::to_vec(&proof).unwrap_or_default();
    prefetch_next_page(&headers);
    let answer = shop
        .sign_in(
            &context,
            paths::SIGN_IN_VERIFY,
            &json_headers(&headers),
            Bytes::from(body),
        )
        .await;
    let problem = match answer {
        Ok(answer) if answer.status.is_success() => return signed_in(&headers, &answer),
        Ok(answer) => forms::problem_of(&answer),
        Err(problem) => problem,
    };
    page.code = &form.code;
    code_page(&shop, &page, Some(&problem))
}

pub(super) fn signed_in(headers: &HeaderMap, answer: &Answer) -> Response {
    let mut response = html::see_other(next_page(headers));
    // The session layer makes a cookie of it.
    let name = http::HeaderName::from_static(SESSION_TOKEN_HEADER);
    response.headers_mut().extend(
        answer
            .headers
            .get(SESSION_TOKEN_HEADER)
            .map(|token| (name, token.clone())),
    );
    response
}

pub(super) async fn sign_out(State(shop): State<Shop>, request: Request) -> Response {
    match forms::read::<forms::PlainForm>(request).await {
        Ok((headers, _)) => {
            shop.sign_out(&headers);
            autosave::forget(session::without_session(html::see_other("/")))
        }
        Err(problem) => html::problem(&shop, &problem),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_gets_the_country_of_the_browser() {
        let typed = |contact: &str, languages: &'static str| {
            let languages = HeaderValue::from_static(languages);
            let headers = HeaderMap::from_iter([(header::ACCEPT_LANGUAGE, languages)]);
            with_country_code(contact, &headers)
        };
        let german = "de-DE,de;q=0.9,en-US;q=0.7";
        assert_eq!(typed("0170 1234567", german), "+491701234567");
        assert_eq!(typed("+44 20 7946 0000", german), "+442079460000");
        assert_eq!(typed(" ann@example.org ", german), "ann@example.org");
        // A German number on a browser with another country, or none, is a question.
        for languages in ["en-US,en", "de"] {
            assert_eq!(typed("0170 1234567", languages), "0170 1234567");
        }
    }
}
