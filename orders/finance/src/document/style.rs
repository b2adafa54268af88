//! What the seller's country decides about a document.

use serde::{Deserialize, Serialize};
use texts::country::{DocumentTitle, Paper, Profile, TaxStyle};

/// A document stores it, so it keeps its look when the business or the table of countries changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Style {
    pub(super) title: DocumentTitle,
    pub(super) tax: TaxStyle,
    /// The English name of the seller's tax number.
    pub(super) tax_number: String,
    pub(super) paper: Paper,
}

impl Style {
    pub(super) fn of(country: &Profile) -> Self {
        Self {
            title: country.document,
            tax: country.tax,
            tax_number: country.tax_number.to_owned(),
            paper: country.paper,
        }
    }
}
