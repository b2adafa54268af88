//! Changes experiments together with their text, so that `Experiment::text` always describes what
//! runs. Pure.

use std::collections::BTreeMap;

use toml::{Table, Value};

use super::model::Experiment;

/// Largest seed on the command line. Each run and each step adds to it, and the sum must fit into
/// TOML's signed 64-bit numbers.
pub const MAX_SEED: u64 = 1 << 62;

/// Writes the values from the command line into `[parameters]`, so that a replay needs only the
/// file.
pub(super) fn with_parameters(text: &str, given: &BTreeMap<String, String>) -> String {
    given.iter().fold(text.to_owned(), |text, (name, value)| {
        with_value(&text, "parameters", name, value.as_str())
    })
}

/// Copies the values of `expect.wan` into `[expect]`.
pub(super) fn with_wan_limits(text: &str) -> String {
    let file: Table = toml::from_str(text).unwrap_or_default();
    let wan = file.get("expect").and_then(|of| of.get("wan")?.as_table());
    let limits = wan.into_iter().flatten();
    limits.fold(text.to_owned(), |text, (name, limit)| {
        with_value(&text, "expect", name, limit.clone())
    })
}

/// Sets a value in a section of the file, and creates the section if it is missing.
pub(super) fn with_value(text: &str, part: &str, name: &str, value: impl Into<Value>) -> String {
    // The text was parsed before, so this cannot fail.
    let mut file: Table = toml::from_str(text).unwrap_or_default();
    let part = file.entry(part).or_insert_with(|| Table::new().into());
    if let Some(part) = part.as_table_mut() {
        part.insert(name.to_owned(), value.into());
    }
    file.to_string()
}

impl Experiment {
    /// The same experiment with another seed.
    pub fn with_seed(&self, seed: u64) -> Self {
        let mut text = self.text.clone();
        if seed != self.seed {
            text = with_value(
                &text,
                "experiment",
                "seed",
                i64::try_from(seed).unwrap_or(i64::MAX),
            );
        }
        Self {
            seed,
            text,
            ..self.clone()
        }
    }
}
