//! The names that the merchant gave to shipping methods and discounts. They change no price.

use std::collections::BTreeMap;

use orders_api::{DiscountReason, Id};
use serde::{Deserialize, Serialize};

use crate::{
    cart::Cart,
    quote::{Quote, Subject},
    setting::Setting,
};

/// Names by id. Stored settings and quotes have only ids, because their readers refuse unknown
/// fields in the former, and a name must not change the hash of the latter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Names {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub shipping: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub discounts: BTreeMap<String, String>,
}

fn entry(id: &Id, name: Option<&String>) -> Option<(String, String)> {
    let name = name?.clone();
    Some((id.as_str().to_owned(), name))
}

impl Names {
    /// The names of the methods and discounts that the quote of a cart uses.
    pub fn used(cart: &Cart, quote: &Quote) -> Self {
        let is_chosen = |id: &Id| {
            let mut parts = quote.parts.iter();
            quote.shipping.method == *id || parts.any(|part| part.shipping.method == *id)
        };
        let is_applied = |id: &Id| {
            quote.explain.iter().any(|why| {
                matches!(&why.subject, Subject::Discount(known) if known == id)
                    && matches!(why.result, DiscountReason::Applied { .. })
            })
        };
        let methods = cart.shipping_methods.iter();
        let discounts = cart.discounts.iter();
        Self {
            shipping: methods
                .filter(|method| is_chosen(&method.id))
                .filter_map(|method| entry(&method.id, method.name.as_ref()))
                .collect(),
            discounts: discounts
                .filter(|discount| is_applied(&discount.id))
                .filter_map(|discount| entry(&discount.id, discount.name.as_ref()))
                .collect(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.shipping.is_empty() && self.discounts.is_empty()
    }

    pub fn of_method(&self, id: &Id) -> Option<String> {
        self.shipping.get(id.as_str()).cloned()
    }

    pub fn of_discount(&self, id: &Id) -> Option<String> {
        self.discounts.get(id.as_str()).cloned()
    }

    /// Gives a stored setting its name.
    pub fn add_to(&self, mut setting: Setting) -> Setting {
        if let Setting::Shipping(method) = &mut setting {
            method.name = self.of_method(&method.id);
        }
        if let Setting::Discount(discount) = &mut setting {
            discount.name = self.of_discount(&discount.id);
        }
        setting
    }
}
