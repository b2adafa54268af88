//! Sign-in and sign-out, for the API and the pages.

use std::{sync::Arc, time::Duration};

use accounts_api::{CLIENT_HEADER, SignInResponse, StartRequest, VerifyRequest, paths};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, header};
use orders_api::{JoinRequest, PREPARED_JOIN_HEADER, SESSION_TOKEN_HEADER};
use serde::Serialize;
use storefront_edge_traffic::upstream::{Answer, prefetch};
use storefront_token::{Kind, bearer};
use storefront_types::{CallContext, Problem};
use texts::{Email, PhoneNumber};

use crate::storefront::Storefront;

/// Attempts to give the guest's cart to the account. The cart stays with the guest's token
/// otherwise.
const JOIN_ATTEMPTS: u32 = 5;
const JOIN_PAUSE: Duration = Duration::from_millis(300);

/// Headers of a form's request, for the JSON that replaces the form.
pub fn json_headers(headers: &HeaderMap) -> HeaderMap {
    let mut headers = headers.clone();
    headers.insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/json"),
    );
    headers.remove(header::ACCEPT_ENCODING);
    headers
}

fn json(body: &impl Serialize) -> Bytes {
    serde_json::to_vec(body).unwrap_or_default().into()
}

/// The address that the shopper has just proved, or the main one of the passkey's account, in the
/// form in which orders have it.
fn address_of(request: &[u8], response: &[u8]) -> Option<String> {
    let request = serde_json::from_slice::<VerifyRequest>(request).ok();
    let proved = request.and_then(|request| match (request.email, request.phone_number) {
        (Some(email), _) => Some(Email::parse(&email).ok()?.as_str().to_owned()),
        (None, number) => Some(PhoneNumber::parse(&number?, None).ok()?.as_str().to_owned()),
    });
    proved.or_else(|| {
        let user = serde_json::from_slice::<SignInResponse>(response)
            .ok()?
            .user;
        user.email.or(user.phone_number)
    })
}

impl Storefront {
    /// Checks a code or a passkey. If it is right, the cart of the guest who sends the request
    /// moves to the account.
    pub async fn sign_in(
        &self,
        context: &CallContext,
        path: &str,
        headers: &HeaderMap,
        body: Bytes,
    ) -> Result<Answer, Problem> {
        let claims = self.sessions.of(headers);
        let is_guest = claims.is_some_and(|claims| claims.kind == Kind::Guest);
        let mut sent = headers.clone();
        sent.remove(PREPARED_JOIN_HEADER);
        if is_guest {
            sent.insert(PREPARED_JOIN_HEADER, HeaderValue::from_static("wanted"));
        }
        let mut answer = self
            .accounts
            .ask(context, (Method::POST, path), &sent, body.clone())
            .await?;
        let prepared = answer.headers.remove(PREPARED_JOIN_HEADER);
        let token = answer
            .headers
            .get(SESSION_TOKEN_HEADER)
            .and_then(|token| token.to_str().ok());
        let address = address_of(&body, &answer.body);
        if let (Some(token), Some(guest), Some(address), true) =
            (token, bearer(headers), address, is_guest)
        {
            // The guest's orders have not moved to the account yet.
            if prepared.is_none() {
                prefetch::discard();
            }
            self.join(
                context,
                token,
                JoinRequest {
                    guest_token: guest.to_owned(),
                    address,
                },
                prepared,
            )
            .await;
        }
        Ok(answer)
    }

    async fn join(
        &self,
        context: &CallContext,
        token: &str,
        request: JoinRequest,
        prepared: Option<HeaderValue>,
    ) {
        let mut headers = json_headers(&HeaderMap::new());
        if let Ok(value) = HeaderValue::try_from(format!("Bearer {token}")) {
            headers.insert(header::AUTHORIZATION, value);
        }
        if let Some(prepared) = prepared {
            headers.insert(PREPARED_JOIN_HEADER, prepared);
        }
        for _ in 0..JOIN_ATTEMPTS {
            match self
                .ask_orders(
                    context,
                    (Method::POST, orders_api::paths::JOIN),
                    &headers,
                    json(&request),
                )
                .await
            {
                Ok(answer) if answer.status.is_success() => return,
                Ok(answer) => {
                    tracing::info!(status = %answer.status, "a guest's cart does not join the account yet")
                }
                Err(problem) => tracing::info!(
                    problem.title,
                    "a guest's cart does not join the account yet"
                ),
            }
            tokio::time::sleep(JOIN_PAUSE).await;
        }
        tracing::warn!("a guest signed in, and the cart did not join the account");
    }

    /// Ends the session of a request. Never waits for `accounts`.
    pub fn sign_out(self: &Arc<Self>, headers: &HeaderMap) {
        let (Some(claims), Some(token)) = (self.sessions.of(headers), bearer(headers)) else {
            return;
        };
        if claims.kind == Kind::Shopper {
            let shop = self.clone();
            let token = token.to_owned();
            tokio::spawn(async move { shop.accounts.sign_out(claims.sid, &token).await });
        }
    }

    /// Sends a code to the address of a new registration, so that the shopper can prove it. The
    /// registration does not wait.
    pub fn send_code(self: &Arc<Self>, context: CallContext, headers: &HeaderMap, email: String) {
        let shop = self.clone();
        let mut headers = json_headers(headers);
        // Registrations have a limit of their own, so shoppers can sign in although a program at
        // the same address registers often.
        let client = headers
            .get(CLIENT_HEADER)
            .and_then(|client| client.to_str().ok())
            .unwrap_or_default();
        if let Ok(client) = HeaderValue::try_from(format!("registration {client}")) {
            headers.insert(CLIENT_HEADER, client);
        }
        let request = json(&StartRequest {
            email: Some(email),
            phone_number: None,
        });
        tokio::spawn(async move {
            shop.accounts
                .ask(
                    &context,
                    (Method::POST, paths::SIGN_IN_START),
                    &headers,
                    request,
                )
                .await
        });
    }
}
