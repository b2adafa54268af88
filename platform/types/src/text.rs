//! Support for types that are written as text.

use std::{fmt, str::FromStr};

use serde::de::{self, Visitor};

use crate::Message;

/// Parses a value directly from the deserializer's text, without a copy.
pub(crate) struct Parse<T: FromStr>(pub(crate) fn(&T::Err) -> Message);

impl<T: FromStr> Visitor<'_> for Parse<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<T, E> {
        text.parse()
            .map_err(|error| self.0(&error).into_serde_error())
    }
}

/// Implements `Serialize` with `as_str` and `Deserialize` with `FromStr`.
macro_rules! serde_as_text {
    ($name:ident) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.as_str())
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserializer.deserialize_str($crate::text::Parse::<Self>(|error| error.message()))
            }
        }
    };
}

pub(crate) use serde_as_text;

/// Gives the values of an enum their names in JSON, URLs and columns.
#[macro_export]
macro_rules! enum_names {
    ($type:ident, $($value:ident = $name:literal),+ $(,)?) => {
        #[allow(dead_code, unreachable_pub, reason = "some enums are private, and do not need all of these")]
        impl $type {
            pub const ALL: &'static [Self] = &[$(Self::$value),+];

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$value => $name,)+
                }
            }

            /// Returns the value with this name.
            pub fn parse(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.as_str() == name)
            }
        }
    };
}
