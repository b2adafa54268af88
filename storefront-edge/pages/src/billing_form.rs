//! The optional part of the checkout form that says whom the invoice names.

use orders_api::{Address, Billing};
use serde::{Deserialize, Serialize};
use texts::clean;

/// Empty fields are left out, because cookies keep the form.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct BillingForm {
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_company: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_vat_number: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_line1: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_line2: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_postal_code: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_city: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_region: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    billing_country: String,
}

/// What the shopper typed, unless it is blank.
pub(crate) fn given(text: &str) -> Option<String> {
    Some(clean::line(text)).filter(|text| !text.is_empty())
}

impl From<Billing> for BillingForm {
    fn from(billing: Billing) -> Self {
        let form = Self {
            billing_company: billing.company.unwrap_or_default(),
            billing_vat_number: billing.vat_number.unwrap_or_default(),
            ..Self::default()
        };
        let Some(address) = billing.address else {
            return form;
        };
        Self {
            billing_name: address.name,
            billing_line1: address.line1,
            billing_line2: address.line2.unwrap_or_default(),
            billing_postal_code: address.postal_code,
            billing_city: address.city,
            billing_region: address.region.unwrap_or_default(),
            billing_country: address.country,
            ..form
        }
    }
}

impl BillingForm {
    /// `None` if the shopper typed nothing. A billing address without a name or a country has those of
    /// the `delivery` address.
    pub(crate) fn request(&self, delivery: &Address) -> Option<Billing> {
        let typed = [
            &self.billing_name,
            &self.billing_line1,
            &self.billing_line2,
            &self.billing_postal_code,
            &self.billing_city,
            &self.billing_region,
            &self.billing_country,
        ];
        let has_address = typed.iter().any(|field| given(field).is_some());
        let address = has_address.then(|| Address {
            name: given(&self.billing_name).unwrap_or_else(|| delivery.name.clone()),
            line1: self.billing_line1.clone(),
            line2: given(&self.billing_line2),
            city: self.billing_city.clone(),
            region: given(&self.billing_region),
            postal_code: self.billing_postal_code.clone(),
            country: given(&self.billing_country).unwrap_or_else(|| delivery.country.clone()),
        });
        let billing = Billing {
            address,
            company: given(&self.billing_company),
            vat_number: given(&self.billing_vat_number),
        };
        (billing != Billing::default()).then_some(billing)
    }
}
