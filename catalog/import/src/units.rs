//! The units of a SKU at the locations of a file.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ImportedUnits)]
pub(crate) struct Units {
    #[serde(skip)]
    pub(crate) total: u32,
    /// By the file's names of the locations. The name is empty if the file has none.
    pub(crate) locations: BTreeMap<String, u32>,
    /// The file is our own export, which has the available units.
    pub(crate) excludes_sold: bool,
}

impl Units {
    /// Makes it a count of 0, at the same locations.
    pub(crate) fn sell_out(&mut self) {
        self.total = 0;
        self.locations.values_mut().for_each(|units| *units = 0);
        if self.locations.is_empty() {
            self.add("", 0);
        }
    }

    pub(crate) fn add(&mut self, location: &str, units: u32) {
        self.total = self.total.saturating_add(units);
        let here = self.locations.entry(location.to_owned()).or_default();
        *here = here.saturating_add(units);
    }
}
