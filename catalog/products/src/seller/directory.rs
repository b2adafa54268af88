//! All sellers, as the search index carries them. So each region knows them without PostgreSQL, and
//! stops the sales of a seller before the index has lost its products.

use std::collections::BTreeMap;

use catalog_api::SellerRecord;
use serde::{Deserialize, Serialize};
use storefront_types::SellerId;

use crate::record::ProductRecord;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    record: SellerRecord,
    /// The seller sells or has sold, so shoppers need its addresses.
    is_public: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sellers(BTreeMap<SellerId, Entry>);

impl Sellers {
    pub(super) fn add(&mut self, record: SellerRecord, is_public: bool) {
        self.0
            .insert(record.id.clone(), Entry { record, is_public });
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get(&self, id: &SellerId) -> Option<&SellerRecord> {
        self.0.get(id).map(|entry| &entry.record)
    }

    /// A seller that shoppers may see.
    pub fn public(&self, id: &SellerId) -> Option<&SellerRecord> {
        let entry = self.0.get(id).filter(|entry| entry.is_public);
        entry.map(|entry| &entry.record)
    }

    pub fn has_public(&self) -> bool {
        self.0.values().any(|entry| entry.is_public)
    }

    /// Returns whether the owner of a product may sell now. The shop always may.
    pub fn may_sell(&self, product: &ProductRecord) -> bool {
        let is_selling = |owner| self.get(owner).is_some_and(|seller| seller.is_selling);
        product.owner.as_ref().is_none_or(is_selling)
    }

    /// The name of the product's owner, or else the label that the merchant gave it.
    pub fn name_for(&self, product: &ProductRecord) -> Option<String> {
        let owner = product.owner.as_ref().and_then(|owner| self.get(owner));
        let name = owner.map(|seller| &seller.details.name);
        name.or(product.seller.as_ref()).cloned()
    }
}
