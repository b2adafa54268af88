//! Why the shop did not work on a request. What happens in the shop itself is a [`Message`].

use http::StatusCode;
use serde_json::{Value, json};
use storefront_types::Problem;

use crate::message::Message;

/// After this time, a service that was unavailable may be back.
const RETRY_AFTER_S: u64 = 2;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    #[error("{0}")]
    InvalidRequest(String),
    #[error("{0}")]
    TooLarge(String),
    #[error("{0}")]
    InvalidProfileUrl(&'static str),
    #[error("The shop cannot fetch the platform's profile: {0}")]
    ProfileUnreachable(String),
    #[error("The platform's profile is not valid: {0}")]
    ProfileMalformed(String),
    #[error("The shop does not speak version {0} of the protocol. Use {ours}.", ours = crate::VERSION)]
    VersionUnsupported(String),
    #[error("Sign this request, or send the platform's API key as X-API-Key.")]
    SignatureMissing,
    #[error("{0}")]
    SignatureInvalid(String),
    #[error("The signing_keys of the platform's profile lack the keyid of the signature.")]
    KeyNotFound,
    #[error("Content-Digest must have the sha-256 of the body.")]
    DigestMismatch,
    #[error("Sign with a key of the curve P-256 or P-384.")]
    AlgorithmUnsupported,
    #[error("The shop does not know this API key. Ask the merchant for a new one.")]
    UnknownApiKey,
    #[error("This API key belongs to a platform with another profile.")]
    KeyOfOtherPlatform,
    #[error("An earlier request had this idempotency key and other content. Use a new key.")]
    KeyReused,
    #[error(
        "This checkout has ended, or the buyer is paying for it. Read it, or create a new one."
    )]
    Ended,
    /// Any other problem of the edge or of a service.
    #[error("{detail}")]
    Shop {
        status: StatusCode,
        detail: String,
        retry_after_s: Option<u64>,
    },
}

impl Failure {
    pub fn unavailable(detail: &str) -> Self {
        Self::Shop {
            status: StatusCode::SERVICE_UNAVAILABLE,
            detail: detail.to_owned(),
            retry_after_s: None,
        }
    }

    /// The protocol's code, and the status.
    pub fn kind(&self) -> (&'static str, StatusCode) {
        match self {
            Self::InvalidRequest(_) => ("invalid_request", StatusCode::BAD_REQUEST),
            Self::TooLarge(_) => ("request_too_large", StatusCode::BAD_REQUEST),
            Self::InvalidProfileUrl(_) => ("invalid_profile_url", StatusCode::BAD_REQUEST),
            Self::ProfileUnreachable(_) => ("profile_unreachable", StatusCode::FAILED_DEPENDENCY),
            Self::ProfileMalformed(_) => ("profile_malformed", StatusCode::UNPROCESSABLE_ENTITY),
            Self::VersionUnsupported(_) => {
                ("version_unsupported", StatusCode::UNPROCESSABLE_ENTITY)
            }
            Self::SignatureMissing => ("signature_missing", StatusCode::UNAUTHORIZED),
            Self::SignatureInvalid(_) => ("signature_invalid", StatusCode::UNAUTHORIZED),
            Self::KeyNotFound => ("key_not_found", StatusCode::UNAUTHORIZED),
            Self::DigestMismatch => ("digest_mismatch", StatusCode::BAD_REQUEST),
            Self::AlgorithmUnsupported => ("algorithm_unsupported", StatusCode::BAD_REQUEST),
            Self::UnknownApiKey => ("unauthorized", StatusCode::UNAUTHORIZED),
            Self::KeyOfOtherPlatform => ("profile_not_trusted", StatusCode::FORBIDDEN),
            Self::KeyReused => ("idempotency_conflict", StatusCode::CONFLICT),
            Self::Ended => ("checkout_not_modifiable", StatusCode::CONFLICT),
            Self::Shop { status, .. } => match *status {
                StatusCode::TOO_MANY_REQUESTS => ("rate_limited", *status),
                StatusCode::NOT_FOUND => ("not_found", *status),
                StatusCode::PAYLOAD_TOO_LARGE => ("request_too_large", *status),
                _ if status.is_client_error() => ("invalid_request", *status),
                StatusCode::INTERNAL_SERVER_ERROR => ("internal_error", *status),
                // Every request is safe to repeat, whether it has arrived or not.
                _ => ("service_unavailable", StatusCode::SERVICE_UNAVAILABLE),
            },
        }
    }

    pub fn retry_after_s(&self) -> Option<u64> {
        let Self::Shop { retry_after_s, .. } = self else {
            return None;
        };
        let (_, status) = self.kind();
        let is_brief = [
            StatusCode::SERVICE_UNAVAILABLE,
            StatusCode::TOO_MANY_REQUESTS,
        ]
        .contains(&status);
        is_brief.then(|| retry_after_s.unwrap_or(RETRY_AFTER_S))
    }

    /// The body over REST, and the `data` of an error over MCP. The buyer can go on at `home`.
    pub fn body(&self, home: &str) -> Value {
        let (code, _) = self.kind();
        let content = self.to_string();
        let message = Message::unrecoverable(code, content.clone());
        json!({"code": code, "content": content, "messages": [message], "continue_url": home})
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        Self::Shop {
            status: StatusCode::from_u16(problem.status).unwrap_or(StatusCode::BAD_GATEWAY),
            retry_after_s: problem.retry_after_s(),
            detail: problem.detail.unwrap_or(problem.title),
        }
    }
}
