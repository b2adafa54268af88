//! Problem documents (RFC 9457) and their stable types.

mod wire;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Message;

/// The members that identify `detail`.
const CODE: &str = "code";
const PARAMS: &str = "params";

/// The member with the seconds until the next attempt.
const RETRY_AFTER: &str = "retry_after_s";

/// Prefix of every `type`. docs/develop/problems.md describes the rest.
const TYPE_PREFIX: &str = "https://storefront.example/problems/";

macro_rules! problem_types {
    ($($(#[$doc:meta])* $variant:ident = $path:literal, $status:literal, $title:literal;)*) => {
        /// The problems that services return. The path is part of the API and keeps its meaning.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum ProblemType { $($(#[$doc])* $variant,)* }

        impl ProblemType {
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            /// The last part of the `type` URI.
            pub const fn path(self) -> &'static str {
                match self { $(Self::$variant => $path,)* }
            }

            /// The HTTP status of the response.
            pub const fn status(self) -> u16 {
                match self { $(Self::$variant => $status,)* }
            }

            pub const fn title(self) -> &'static str {
                match self { $(Self::$variant => $title,)* }
            }
        }
    };
}

problem_types! {
    /// The body is not JSON, or it has a missing, unknown or malformed field.
    InvalidRequest = "invalid-request", 400, "The request is not valid";
    MissingIdempotencyKey = "missing-idempotency-key", 400, "An Idempotency-Key header is required";
    InvalidIdempotencyKey = "invalid-idempotency-key", 400, "The Idempotency-Key is malformed";
    EmptyCart = "empty-cart", 400, "The cart is empty";
    Unauthenticated = "unauthenticated", 401, "A session is required";
    /// The inventory holds nothing, and the shopper paid nothing. Another method needs a new key.
    PaymentDeclined = "payment-declined", 402, "The payment was declined";
    /// `next_action` has the page on which the shopper confirms the payment. Afterwards, repeat the
    /// same request.
    PaymentActionRequired = "payment-action-required", 402, "The shopper must confirm the payment";
    Forbidden = "forbidden", 403, "Not allowed";
    /// `permission` names what the colleague or the API key lacks.
    MissingPermission = "missing-permission", 403, "A permission is missing";
    /// The code of a sign-in does not match, has expired, or was used.
    WrongCode = "wrong-code", 403, "The code is not valid";
    /// Also returned for resources of other users, so that the response does not reveal their
    /// existence.
    NotFound = "not-found", 404, "There is no such thing";
    UnknownSku = "unknown-sku", 404, "The SKU is not known";
    UnknownLocation = "unknown-location", 404, "The stock location is not known";
    MethodNotAllowed = "method-not-allowed", 405, "The method is not allowed here";
    InsufficientStock = "insufficient-stock", 409, "There is not enough stock";
    /// The total differs from the one that the shopper saw. Nothing was bought, and the cart now
    /// has the new prices.
    PriceChanged = "price-changed", 409, "A price has changed";
    /// `reason` says which condition of the discount the cart does not meet.
    CouponRefused = "coupon-refused", 409, "The code does not lower the price";
    /// Reserved. No service sends it.
    AlreadyOrdered = "already-ordered", 409, "The cart was already bought";
    MixedCurrencies = "mixed-currencies", 409, "The cart has more than one currency";
    StaleCount = "stale-count", 409, "The stock has changed since it was counted";
    /// The inventory holds nothing, and the shopper paid nothing. A retry with this key gets the
    /// same response.
    CheckoutGivenUp = "checkout-given-up", 409, "The checkout ended without an order";
    /// `detail` names the state of the order and the allowed actions.
    OrderConflict = "order-conflict", 409, "The state of the order does not allow this";
    ReservationConflict = "reservation-conflict", 409, "The reservation is in another state";
    /// Also returned for an id that was used before, and for a removal that would leave no quorum.
    MembershipConflict = "not-executed/membership-conflict", 409, "The membership does not allow this change";
    /// `invalid_params` names the field, such as `handle`.
    AlreadyTaken = "already-taken", 409, "Another object uses this value";
    /// Someone changed the object after the caller read it. `version` is the current one.
    VersionConflict = "version-conflict", 412, "The object has changed";
    BodyTooLarge = "body-too-large", 413, "The request body is too large";
    UnsupportedMediaType = "unsupported-media-type", 415, "The body must be application/json";
    NotLeader = "not-executed/not-leader", 421, "This node is not the leader";
    /// The same key came with different content.
    IdempotencyKeyReused = "idempotency-key-reused", 422, "The key was used for another request";
    CommandIdReused = "not-executed/command-id-reused", 422, "The id was used for another command";
    /// The inventory no longer knows an old id, so it may have executed the command. `detail` has
    /// the reason.
    CommandRefused = "command-refused", 422, "The command is not acceptable";
    MissingVersion = "missing-version", 428, "An If-Match header is required";
    QueueFull = "not-executed/queue-full", 429, "Too many commands wait";
    TooManyRequests = "too-many-requests", 429, "Too many requests";
    /// Many shoppers check out at once. `ticket` keeps the shopper's place.
    WaitingLine = "waiting-line", 429, "Many shoppers are checking out";
    Internal = "internal", 500, "Something went wrong here";
    BadGateway = "bad-gateway", 502, "An upstream gave an invalid answer";
    NoLeader = "not-executed/no-leader", 503, "No leader is known";
    NoSpace = "not-executed/no-space", 503, "The node is out of disk space";
    TooStale = "too-stale", 503, "The local data is older than the request allows";
    Unavailable = "unavailable", 503, "A required service is unavailable";
    /// The inventory may have executed the command. Send it again with the same id.
    UnknownOutcome = "unknown-outcome", 504, "The outcome is not known";
    UpstreamTimeout = "upstream-timeout", 504, "An upstream did not answer in time";
}

impl ProblemType {
    pub fn uri(self) -> String {
        format!("{TYPE_PREFIX}{}", self.path())
    }

    pub fn from_uri(uri: &str) -> Option<Self> {
        let path = uri.strip_prefix(TYPE_PREFIX)?;
        Self::ALL.iter().copied().find(|kind| kind.path() == path)
    }
}

/// An invalid field, header or query parameter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvalidParam {
    /// Path of the field, such as `lines[0].quantity`, or the name of the header or query
    /// parameter.
    pub name: String,
    /// Says what is wrong and which values are valid.
    pub reason: String,
}

/// An [`InvalidParam`] whose reason has a code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    pub name: String,
    pub reason: Message,
}

impl FieldError {
    pub fn new(name: impl Into<String>, reason: impl Into<Message>) -> Self {
        Self {
            name: name.into(),
            reason: reason.into(),
        }
    }
}

impl From<FieldError> for InvalidParam {
    fn from(error: FieldError) -> Self {
        Self {
            name: error.name,
            reason: error.reason.text,
        }
    }
}

/// An error response, sent as `application/problem+json`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "wire::Problem", into = "wire::Problem")]
pub struct Problem {
    pub type_uri: String,
    pub title: String,
    pub status: u16,
    pub detail: Option<String>,
    pub invalid_params: Vec<InvalidParam>,
    /// The cart or order lines that caused the problem.
    pub lines: Vec<serde_json::Value>,
    /// Further members of this type of problem, such as the quote of `price-changed`.
    pub members: serde_json::Map<String, serde_json::Value>,
}

impl Problem {
    pub fn new(kind: ProblemType) -> Self {
        Self {
            type_uri: kind.uri(),
            title: kind.title().to_owned(),
            status: kind.status(),
            detail: None,
            invalid_params: Vec::new(),
            lines: Vec::new(),
            members: serde_json::Map::new(),
        }
    }

    /// Refuses a request because of these fields. `detail` and `code` describe the first one.
    pub fn invalid_fields(errors: impl IntoIterator<Item = FieldError>) -> Self {
        let mut problem = Self::new(ProblemType::InvalidRequest);
        for FieldError { name, reason } in errors {
            if problem.detail.is_none() {
                problem = problem.detail(reason.clone().with_text(format!("{name}: {reason}")));
            }
            problem = problem.invalid_param(name, reason);
        }
        problem
    }

    /// Adds an explanation of this case and the next step.
    #[must_use]
    pub fn detail(mut self, detail: impl Into<Message>) -> Self {
        let Message { text, code, params } = detail.into();
        // The code of an earlier detail does not describe this one.
        if self.detail.replace(text).is_some() {
            self.members.remove(CODE);
            self.members.remove(PARAMS);
        }
        self.members
            .extend(code.map(|code| (CODE.to_owned(), code.into())));
        if !params.is_empty() {
            self.members.insert(PARAMS.to_owned(), params.into());
        }
        self
    }

    #[must_use]
    pub fn invalid_param(mut self, name: impl Into<String>, reason: impl Into<Message>) -> Self {
        let Message { text, code, params } = reason.into();
        let param = wire::InvalidParam {
            name: name.into(),
            reason: text,
            code,
            params,
        };
        param.add_to(&mut self);
        self
    }

    /// Returns `detail` with its code.
    pub fn message(&self) -> Option<Message> {
        let code = self.members.get(CODE).and_then(|code| code.as_str());
        let params = self.members.get(PARAMS).and_then(|all| all.as_object());
        Some(Message {
            text: self.detail.clone()?,
            code: code.map(str::to_owned),
            params: params.cloned().unwrap_or_default(),
        })
    }

    /// Returns `invalid_params` with their codes.
    pub fn field_errors(&self) -> Vec<FieldError> {
        let error = |param: wire::InvalidParam| FieldError {
            name: param.name,
            reason: Message {
                text: param.reason,
                code: param.code,
                params: param.params,
            },
        };
        wire::InvalidParam::all_of(self)
            .into_iter()
            .map(error)
            .collect()
    }

    #[must_use]
    pub fn lines(mut self, lines: Vec<serde_json::Value>) -> Self {
        self.lines = lines;
        self
    }

    #[must_use]
    pub fn member(mut self, name: &str, value: impl Serialize) -> Self {
        self.members
            .insert(name.to_owned(), serde_json::json!(value));
        self
    }

    /// Says when the client may repeat the request. The response has the same time in
    /// `Retry-After`. Every `TooManyRequests` needs it, because the limits end after very different
    /// times.
    #[must_use]
    pub fn retry_after(self, wait: Duration) -> Self {
        self.member(RETRY_AFTER, wait.as_secs().max(1))
    }

    /// The time that [`Self::retry_after`] has set, in seconds.
    pub fn retry_after_s(&self) -> Option<u64> {
        self.members.get(RETRY_AFTER)?.as_u64()
    }

    /// Returns the type, unless another system created the document.
    pub fn kind(&self) -> Option<ProblemType> {
        ProblemType::from_uri(&self.type_uri)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::messages::{self, Grouped};

    fn two_fields() -> Problem {
        Problem::invalid_fields([
            FieldError::new("note", messages::too_long(Grouped(2_000))),
            FieldError::new("tag", "no code"),
        ])
    }

    #[test]
    fn codes_stand_beside_their_texts_and_survive_a_round_trip() {
        let sent = json!(two_fields());
        let expected = json!({
            "type": ProblemType::InvalidRequest.uri(), "title": "The request is not valid",
            "status": 400, "detail": "note: use at most 2,000 characters",
            "code": "too_long", "params": {"max": 2000},
            "invalid_params": [
                {"name": "note", "reason": "use at most 2,000 characters",
                    "code": "too_long", "params": {"max": 2000}},
                {"name": "tag", "reason": "no code"},
            ],
        });
        assert_eq!(sent, expected);
        assert_eq!(Problem::deserialize(sent).unwrap(), two_fields());
    }

    #[test]
    fn a_replaced_text_loses_its_code() {
        let param = InvalidParam {
            name: "note".to_owned(),
            reason: "other".to_owned(),
        };
        let sent = json!(Problem {
            invalid_params: vec![param.clone()],
            ..two_fields().detail("other")
        });
        assert_eq!(sent.get("code"), None);
        assert_eq!(sent["invalid_params"], json!([param]));
    }

    #[test]
    fn every_type_has_its_own_uri_and_is_found_by_it() {
        for kind in ProblemType::ALL {
            assert_eq!(ProblemType::from_uri(&kind.uri()), Some(*kind));
        }
    }

    #[test]
    fn every_type_is_documented_with_its_status() {
        let documented = include_str!("../../../docs/develop/problems.md");
        for kind in ProblemType::ALL {
            let row = format!("| `{}` | {} |", kind.path(), kind.status());
            assert!(
                documented.contains(&row),
                "docs/develop/problems.md lacks {row}"
            );
        }
    }
}
