//! Begins the session of a shopper who has proved an address or a passkey.

use accounts_api::{Profile, SignInResponse};
use axum::response::Response;
use http::{HeaderMap, HeaderValue, StatusCode};
use notifications_api::{NoticeDetails, NoticeKind, NoticeRequest, Recipient};
use orders_api::{PREPARED_JOIN_HEADER, SESSION_TOKEN_HEADER};
use storefront_service::private;
use storefront_token::{Claims, Kind};
use storefront_types::CallContext;
use time::OffsetDateTime;

use super::{device, store};
use crate::state::{Accounts, Answer, database_error};

/// Makes the edge set the session cookie.
pub(super) fn set_token(response: &mut Response, token: &str) {
    if let Ok(value) = HeaderValue::from_str(token) {
        response.headers_mut().insert(SESSION_TOKEN_HEADER, value);
    }
}

impl Accounts {
    /// Signs a shopper in who has proved the address `proved`, a passkey or an identity at a provider.
    pub(crate) async fn begin_session(
        &self,
        context: &CallContext,
        headers: &HeaderMap,
        mut profile: Profile,
        proved: Option<&str>,
    ) -> Answer {
        let device = device::of(headers);
        let session = store::prepare(&self.sql, profile.id, &device)
            .await
            .map_err(|error| database_error(&error))?;
        let now = OffsetDateTime::now_utc();
        let mut claims = Claims::of_shopper(profile.id, session.id, &session.home, now);
        let sender = self.claims(headers);
        if let Some(guest) = sender.filter(|sender| sender.kind == Kind::Guest) {
            claims = claims.with_guest(guest.sub, now);
        }
        let session_token = self.keys.sign(&claims);
        let main = profile.email.clone().or(profile.phone_number.clone());
        let notice = new_device_notice(&profile, &device).filter(|_| session.is_new_device);
        // Each of them may wait for a standby on another continent.
        let (begun, prepared, (), ()) = tokio::join!(
            store::begin(&self.sql, profile.id, session.id, &device),
            async {
                let address = proved.or(main.as_deref())?;
                self.prepare_join(context, headers, &session_token, address)
                    .await
            },
            self.warn(context, notice),
            self.consents
                .refresh(context, std::slice::from_mut(&mut profile)),
        );
        begun.map_err(|error| database_error(&error))?;
        let mut response = private(
            StatusCode::OK,
            &SignInResponse {
                user: profile,
                session_token: session_token.clone(),
            },
        );
        set_token(&mut response, &session_token);
        if let Some(prepared) = prepared {
            response
                .headers_mut()
                .insert(PREPARED_JOIN_HEADER, prepared);
        }
        Ok(response)
    }

    /// A failure does not end the sign-in.
    async fn warn(&self, context: &CallContext, notice: Option<NoticeRequest>) {
        if let Some(notice) = notice
            && let Err(error) = self.notifications.send_notice(context, &notice).await
        {
            tracing::warn!(%error, "a shopper gets no notice about a new device");
        }
    }
}

fn new_device_notice(profile: &Profile, device: &str) -> Option<NoticeRequest> {
    let email = profile.email.clone().map(Recipient::Email);
    Some(NoticeRequest {
        to: email.or_else(|| profile.phone_number.clone().map(Recipient::PhoneNumber))?,
        language: profile.language.clone(),
        kind: NoticeKind::NewDevice,
        details: NoticeDetails {
            device: device.to_owned(),
            at: OffsetDateTime::now_utc(),
            way: String::new(),
        },
    })
}
