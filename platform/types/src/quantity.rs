//! A quantity of units with an upper bound.

use crate::{Message, messages};

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, de};
use utoipa::ToSchema;

/// Largest quantity of one line. The sum of 1,000,000 such lines fits into a `u64`.
pub const MAX_QUANTITY: u32 = 1_000_000_000;

/// A whole number from 1 to [`MAX_QUANTITY`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, ToSchema)]
#[serde(transparent)]
#[schema(value_type = u32, minimum = 1, maximum = 1_000_000_000)]
pub struct Quantity(u32);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.message())]
pub enum QuantityError {
    Zero,
    TooLarge,
}

impl QuantityError {
    pub fn message(&self) -> Message {
        match self {
            Self::Zero => messages::quantity_too_small(),
            Self::TooLarge => messages::quantity_too_large(MAX_QUANTITY),
        }
    }
}

impl Quantity {
    pub const fn new(units: u32) -> Result<Self, QuantityError> {
        match units {
            0 => Err(QuantityError::Zero),
            1..=MAX_QUANTITY => Ok(Self(units)),
            _ => Err(QuantityError::TooLarge),
        }
    }

    pub const fn get(self) -> u32 {
        self.0
    }

    /// Returns the sum, or an error above [`MAX_QUANTITY`].
    pub fn checked_add(self, other: Self) -> Result<Self, QuantityError> {
        self.0
            .checked_add(other.0)
            .ok_or(QuantityError::TooLarge)
            .and_then(Self::new)
    }
}

fn serde_error<E: de::Error>(error: QuantityError) -> E {
    error.message().into_serde_error()
}

impl<'de> Deserialize<'de> for Quantity {
    /// Accepts an unsigned number in binary formats. In JSON it accepts any number first, so that
    /// the error for `-3`, `0` or `2e9` can name the valid range.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if !deserializer.is_human_readable() {
            return Self::new(u32::deserialize(deserializer)?).map_err(de::Error::custom);
        }
        struct Units;
        impl de::Visitor<'_> for Units {
            type Value = Quantity;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "a whole number between 1 and {MAX_QUANTITY}")
            }

            fn visit_u64<E: de::Error>(self, units: u64) -> Result<Quantity, E> {
                let units =
                    u32::try_from(units).map_err(|_| serde_error::<E>(QuantityError::TooLarge))?;
                Quantity::new(units).map_err(serde_error::<E>)
            }

            fn visit_i64<E: de::Error>(self, units: i64) -> Result<Quantity, E> {
                match u64::try_from(units) {
                    Ok(units) => self.visit_u64(units),
                    Err(_) => Err(serde_error::<E>(QuantityError::Zero)),
                }
            }
        }
        deserializer.deserialize_any(Units)
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
