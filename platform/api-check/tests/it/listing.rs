//! What callers can rely on, for each public path. A change is compatible if it only adds facts.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

#[derive(Default)]
pub(crate) struct Listing(BTreeMap<String, BTreeSet<String>>);

impl Listing {
    /// Reads what `Display` writes.
    pub(crate) fn parse(text: &str) -> Self {
        let mut listing = Self::default();
        let mut path = "";
        for line in text.lines() {
            match line.strip_prefix("  ") {
                Some(fact) => listing.add(path, fact.to_owned()),
                None => path = line,
            }
        }
        listing
    }

    pub(crate) fn add(&mut self, path: &str, fact: String) {
        self.0.entry(path.to_owned()).or_default().insert(fact);
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub(crate) fn facts(&self, path: &str) -> Option<&BTreeSet<String>> {
        self.0.get(path)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Keeps the facts for which `keeps(path, fact)` is true.
    pub(crate) fn filter(&self, keeps: impl Fn(&str, &str) -> bool) -> Self {
        let mut kept = Self::default();
        for (path, facts) in &self.0 {
            for fact in facts.iter().filter(|fact| keeps(path, fact)) {
                kept.add(path, fact.clone());
            }
        }
        kept
    }

    pub(crate) fn without(&self, other: &Self) -> Self {
        self.filter(|path, fact| other.facts(path).is_none_or(|facts| !facts.contains(fact)))
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (path, facts) in &self.0 {
            writeln!(out, "{path}")?;
            for fact in facts {
                writeln!(out, "  {fact}")?;
            }
        }
        Ok(())
    }
}
