//! Addresses of services in several regions, as command-line flags have them.

use std::str::FromStr;

use storefront_types::Region;

/// An address in a region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegionAddress {
    pub region: Region,
    pub address: String,
}

impl FromStr for RegionAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (region, address) = text
            .split_once('=')
            .ok_or_else(|| format!("{text:?} is not an address; use REGION=HOST:PORT"))?;
        let region = region.parse().map_err(|error| format!("{error}"))?;
        Ok(Self {
            region,
            address: address.to_owned(),
        })
    }
}
