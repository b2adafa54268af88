//! The one rule by which all sources decide how a variant is sold. Pure.
//!
//! Shipping, tracking and backorders are independent. A number or a sold-out status limits a variant,
//! unless the file allows more. What the file does not say stays as it is.

use catalog_api::Supply;
use catalog_products::record::VariantRecord;

use crate::values::Availability;

/// How the old shop sells a variant. `None` means that the file does not say it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Goods {
    pub(crate) is_gift_card: Option<bool>,
    /// The buyer gets a file and no parcel.
    pub(crate) is_download: bool,
    pub(crate) needs_shipping: Option<bool>,
    pub(crate) is_tracked: Option<bool>,
    pub(crate) allows_backorders: Option<bool>,
    /// Whatever its quantity is.
    pub(crate) is_sold_out: bool,
}

impl Goods {
    /// Adds the status of a variant in the old shop. Backorders count more than "sold out".
    pub(crate) fn with(mut self, availability: Option<Availability>) -> Self {
        match availability {
            Some(Availability::Backorder) => self.allows_backorders = Some(true),
            Some(Availability::SoldOut) if self.allows_backorders != Some(true) => {
                self.is_sold_out = true;
                self.is_tracked = Some(true);
                self.allows_backorders = Some(false);
            }
            Some(Availability::SoldOut | Availability::InStock) | None => {}
        }
        self
    }

    pub(crate) fn is_limited(self) -> bool {
        self.is_tracked == Some(true) && self.allows_backorders != Some(true)
    }

    /// The digital kind after an import over `before`.
    fn digital(self, before: Supply) -> Option<Supply> {
        // Seats in a course have a limit, and no file.
        let has_seats = self.is_limited() && self.needs_shipping == Some(false);
        match before {
            _ if self.is_gift_card == Some(true) => Some(Supply::GiftCard),
            _ if self.needs_shipping == Some(true) => None,
            Supply::GiftCard if self.is_gift_card.is_none() => Some(before),
            Supply::LicenceKey => Some(before),
            _ if has_seats => None,
            Supply::Download => Some(before),
            _ => self.is_download.then_some(Supply::Download),
        }
    }

    /// `stated`: the kind and limit in this shop's own column. `units`: the quantity in the file.
    pub(crate) fn apply(
        mut self,
        stated: Option<(Supply, Option<u32>)>,
        units: Option<u32>,
        variant: &mut VariantRecord,
    ) {
        if let Some(needs_shipping) = self.needs_shipping {
            variant.no_shipping = !needs_shipping;
        } else if self.is_download {
            variant.no_shipping = true;
        }
        if let Some(stated) = stated {
            (variant.supply, variant.backorder_limit) = stated;
            if variant.supply.is_digital() {
                return;
            }
            // A merchant may edit the other columns of an export. They can limit it further.
            let is_untracked = self.is_tracked == Some(false);
            self.is_tracked.take_if(|_| is_untracked);
            self.allows_backorders.take_if(|allows| match *allows {
                true => variant.supply.is_counted(),
                false => is_untracked && !variant.is_tracked(),
            });
        } else if let Some(kind) = self.digital(variant.supply) {
            let limit = units.filter(|_| self.is_limited());
            if kind != variant.supply {
                variant.supply = kind;
                variant.backorder_limit = limit;
            } else if variant.backorder_limit.is_some() {
                variant.backorder_limit = limit.or(variant.backorder_limit);
            }
            return;
        } else if variant.supply.is_digital() {
            variant.set_tracking(true, false);
        }
        let is_tracked = self
            .is_tracked
            .unwrap_or(variant.is_tracked() || self.allows_backorders == Some(false));
        let allows_backorders = self
            .allows_backorders
            .unwrap_or(variant.allows_backorders());
        variant.set_tracking(is_tracked, allows_backorders);
    }
}

#[cfg(test)]
mod tests;
