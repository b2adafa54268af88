//! The conditions of a new order. They may be stricter than those of an earlier release or setting, so
//! a refusal is only a proposal: the inventory still returns the order of a repeated request.

use orders_api::{NO_PAYMENT_METHOD, messages};
use storefront_service::invalid_field;

use super::request::Asked;
use crate::{
    cart::CartRecord,
    checkout::checkouts::{Checkouts, NotBought},
    validation::check_place,
};

impl Checkouts {
    pub(super) async fn admit(&self, asked: &Asked, cart: &CartRecord) -> Result<(), NotBought> {
        let address = &asked.request.delivery_address;
        let refusal = if self.lacks_payment_method(cart, &address.country).await {
            let problem = invalid_field("way_to_pay", messages::no_payment_method()).0;
            Some(problem.member("reason", NO_PAYMENT_METHOD))
        } else {
            check_place(address).err().map(|refusal| refusal.0)
        };
        match refusal {
            Some(problem) => Err(NotBought::Inadmissible(Box::new(problem))),
            None => Ok(()),
        }
    }

    async fn lacks_payment_method(&self, cart: &CartRecord, country: &str) -> bool {
        // Nobody pays for test products. `services.payments` is switched off for staff.
        if self.quotes.payments.are_offered() || cart.lines.iter().all(|line| line.sku.is_test()) {
            return false;
        }
        let Some(price) = cart.lines.iter().find_map(|line| line.unit_price) else {
            return false;
        };
        let settings = self.quotes.settings.get().await;
        settings.is_some_and(|settings| {
            let market = settings.market(price.currency(), country.parse().ok());
            market.is_some_and(|market| settings.waits_for_payment_method(market))
        })
    }
}
