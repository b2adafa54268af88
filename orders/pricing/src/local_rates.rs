//! Uploaded sales tax rates of US states, by ZIP code.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

/// The table of each state, by its code. A clone shares the tables.
pub type LocalRates = BTreeMap<String, Arc<LocalTable>>;

/// By the five digits of a ZIP code.
pub type LocalTable = BTreeMap<String, LocalRate>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LocalRate {
    /// The combined rate of state, county, city and districts, in parts per million.
    pub ppm: u32,
    /// The jurisdiction, such as `AUSTIN`. It can be empty.
    pub name: String,
}

impl LocalRate {
    pub fn new(ppm: u32, name: String) -> Self {
        Self { ppm, name }
    }
}
