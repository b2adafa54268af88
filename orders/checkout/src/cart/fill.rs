//! Changes that links and assistants make to a cart. Pure.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]

use catalog_api::PriceQuote;
use orders_api::{Draft, FillRequest, LeftOut, MAX_CART_CODES};
use orders_pricing::same_code;

use super::{clock::Moment, record::CartRecord};

impl CartRecord {
    /// Returns the lines that the cart did not take. `quotes` lacks the SKUs that the shop does not
    /// sell.
    pub fn fill(
        &mut self,
        request: &FillRequest,
        quotes: &[PriceQuote],
        now: Moment,
    ) -> Vec<LeftOut> {
        let before = self.clone();
        let mut left_out = Vec::new();
        for (sku, wanted) in &request.lines {
            let units = self.line_of(sku).map_or(0, |line| line.quantity);
            let result = match quotes.iter().find(|quote| quote.sku == *sku) {
                None => Err(None),
                Some(quote) if units < *wanted => {
                    self.add(quote, wanted - units, now).map_err(Some)
                }
                Some(_) if units > *wanted && request.replaces.contains(sku) => {
                    self.update(sku, *wanted).map_err(Some)
                }
                Some(_) => Ok(()),
            };
            if let Err(refusal) = result {
                let sku = sku.clone();
                left_out.push(LeftOut { sku, refusal });
            }
        }
        // Lines leave last, because an empty cart would get a new id.
        for sku in &request.replaces {
            if request.lines.iter().all(|(wanted, _)| wanted != sku) && self.line_of(sku).is_some()
            {
                // A cart never refuses to remove one of its lines.
                let _ = self.update(sku, 0);
            }
        }
        self.fill_codes(request);
        if request.via.is_some() && !self.lines.is_empty() {
            self.via.clone_from(&request.via);
        }
        if !self.is_priced_like(&before) {
            self.changed();
        }
        left_out
    }

    fn fill_codes(&mut self, request: &FillRequest) {
        let has = |codes: &[String], code: &str| codes.iter().any(|known| same_code(known, code));
        self.codes
            .retain(|code| has(&request.codes, code) || !has(&request.replaces_codes, code));
        for code in &request.codes {
            let has_room = self.codes.len() + self.gift_cards.len() < MAX_CART_CODES;
            if has_room && !has(&self.codes, code) {
                self.codes.push(code.clone());
            }
        }
    }

    /// Returns `false` if the draft has another version than `new` replaces.
    pub(crate) fn replace_draft(&mut self, new: &Draft) -> bool {
        let version = self.draft.as_ref().map_or(0, |draft| draft.version);
        if version == new.version {
            self.draft = Some(Box::new(Draft {
                version: version + 1,
                content: new.content.clone(),
            }));
        }
        version == new.version
    }
}
