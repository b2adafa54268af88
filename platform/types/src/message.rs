//! English texts with a stable code and parameters, from which a client writes its own text.

use std::{cell::Cell, fmt};

use serde::{Deserialize, Serialize, de};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// An English text, with the code and the parameters that a translation needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CodedMessage)]
pub struct Message {
    pub text: String,
    /// Keeps its meaning in later releases. Show `text` if it is absent or unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The values in the text, by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub params: Map<String, Value>,
}

thread_local! {
    /// A serde error holds only a text, so its message travels beside it.
    static LAST_SERDE_ERROR: Cell<Option<Message>> = const { Cell::new(None) };
}

impl Message {
    /// The parameter that lists known names which resemble an unknown one.
    pub const SUGGESTIONS: &str = "suggestions";

    #[doc(hidden)]
    pub fn declared(code: &str, text: fmt::Arguments<'_>, params: &[(&str, &dyn Param)]) -> Self {
        let params = params
            .iter()
            .map(|(name, value)| ((*name).to_owned(), value.to_json()));
        Self {
            text: text.to_string(),
            code: Some(code.to_owned()),
            params: params.collect(),
        }
    }

    /// Replaces the English text, and keeps the code and the parameters.
    #[must_use]
    pub fn with_text(self, text: impl Into<String>) -> Self {
        let text = text.into();
        Self { text, ..self }
    }

    /// Gives a text its code back, where a type or column holds one of a few fixed
    /// messages as a plain string.
    pub fn among(text: &str, candidates: impl IntoIterator<Item = Self>) -> Self {
        let found = candidates.into_iter().find(|known| known.text == text);
        found.unwrap_or_else(|| text.into())
    }

    /// Fails a `Deserialize` implementation so that [`Self::of_serde_error`] finds the code.
    #[cold]
    pub fn into_serde_error<E: de::Error>(self) -> E {
        let error = E::custom(&self.text);
        LAST_SERDE_ERROR.set(Some(self));
        error
    }

    /// Returns the message of an error that [`Self::into_serde_error`] has just made on this thread.
    pub fn of_serde_error(error: &str) -> Option<Self> {
        // The last message can be left over from an error that nobody asked about.
        LAST_SERDE_ERROR
            .take()
            .filter(|last| error.starts_with(&last.text))
    }
}

/// A text without a code.
impl<T: Into<String>> From<T> for Message {
    fn from(text: T) -> Self {
        Self::default().with_text(text)
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Message {}

/// A value in a [`Message`].
pub trait Param: fmt::Display + fmt::Debug {
    fn to_json(&self) -> Value;
}

impl<T: fmt::Display + fmt::Debug + Serialize> Param for T {
    fn to_json(&self) -> Value {
        serde_json::to_value(self).unwrap_or_default()
    }
}

/// A number that the English text writes with thousands separators.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Grouped(pub usize);

impl fmt::Display for Grouped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            ..1_000 => write!(f, "{}", self.0),
            number => write!(f, "{},{:03}", Self(number / 1_000), number % 1_000),
        }
    }
}

/// A line of [`declare_messages`](crate::declare_messages), for the tests of translations.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    pub name: &'static str,
    pub code: &'static str,
    pub params: &'static [&'static str],
}

/// Declares a function for each [`Message`], and lists them in `DECLARED`.
///
/// The name of the function is the code, so it is part of the HTTP API. `name() as code` declares
/// another English wording of an existing code.
#[macro_export]
macro_rules! declare_messages {
    (@code $name:ident) => { stringify!($name) };
    (@code $name:ident $code:ident) => { stringify!($code) };
    ($($name:ident($($param:ident),*) $(as $code:ident)? = $text:literal;)*) => {
        $(
            #[allow(unreachable_pub, reason = "some lists are private")]
            pub fn $name($($param: impl $crate::Param),*) -> $crate::Message {
                $crate::Message::declared(
                    $crate::declare_messages!(@code $name $($code)?),
                    format_args!($text $(, $param = $param)*),
                    &[$((stringify!($param), &$param)),*],
                )
            }
        )*

        #[allow(dead_code, unreachable_pub, reason = "only tests read a private list")]
        pub const DECLARED: &[$crate::Declaration] = &[$($crate::Declaration {
            name: stringify!($name),
            code: $crate::declare_messages!(@code $name $($code)?),
            params: &[$(stringify!($param)),*],
        }),*];
    };
}
