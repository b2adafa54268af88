//! What happened in the shop. The protocol reports it with the status 200.

use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Level {
    Error,
    Warning,
    Info,
}

/// Who can solve an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Severity {
    Recoverable,
    RequiresBuyerInput,
    Unrecoverable,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Message {
    #[serde(rename = "type")]
    level: Level,
    code: &'static str,
    content: String,
    /// A JSONPath into the response.
    #[serde(skip_serializing_if = "Option::is_none")]
    path: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    severity: Option<Severity>,
    #[serde(skip_serializing_if = "Option::is_none")]
    presentation: Option<&'static str>,
}

impl Message {
    pub(crate) fn info(code: &'static str, content: String) -> Self {
        Self {
            level: Level::Info,
            code,
            content,
            path: None,
            severity: None,
            presentation: None,
        }
    }

    pub(crate) fn warning(code: &'static str, content: String) -> Self {
        Self {
            level: Level::Warning,
            ..Self::info(code, content)
        }
    }

    /// A warning that the platform must show beside its subject.
    pub(crate) fn disclosure(code: &'static str, content: String) -> Self {
        Self {
            presentation: Some("disclosure"),
            ..Self::warning(code, content)
        }
    }

    fn error(code: &'static str, content: String, severity: Severity) -> Self {
        Self {
            level: Level::Error,
            severity: Some(severity),
            ..Self::info(code, content)
        }
    }

    /// The platform can solve it with another request.
    pub(crate) fn recoverable(code: &'static str, content: String) -> Self {
        Self::error(code, content, Severity::Recoverable)
    }

    /// The buyer can solve it in the shop.
    pub(crate) fn for_buyer(code: &'static str, content: String) -> Self {
        Self::error(code, content, Severity::RequiresBuyerInput)
    }

    pub fn unrecoverable(code: &'static str, content: String) -> Self {
        Self::error(code, content, Severity::Unrecoverable)
    }

    /// The same error, if there is no cart or checkout in which to solve it.
    pub(crate) fn without_resource(self) -> Self {
        Self::unrecoverable(self.code, self.content)
    }

    pub(crate) fn at(self, path: impl Into<String>) -> Self {
        Self {
            path: Some(path.into()),
            ..self
        }
    }

    pub(crate) fn is_recoverable(&self) -> bool {
        self.severity == Some(Severity::Recoverable)
    }
}
