//! Merges the text fields, the category and the status of a product. Pure.

use catalog_api::{ProductState, ShopProfile, messages};
use catalog_products::{
    record::{ProductRecord, category_path, slug},
    seller::goods,
};
use texts::clean;

use super::Merger;
use crate::listing::Change;

/// Returns whether a stored text is the same as a cleaned one. Then it stays as it is.
fn is_same(stored: &str, cleaned: &str) -> bool {
    stored == cleaned || clean::paragraphs(stored) == cleaned || clean::line(stored) == cleaned
}

fn set_text(field: &mut String, text: Option<&String>) {
    if let Some(text) = text.filter(|text| !is_same(field, text)) {
        field.clone_from(text);
    }
}

fn set_text_if_listed(field: &mut Option<String>, text: Option<&String>) {
    if let Some(text) = text {
        *field = Some(text.clone());
    }
}

fn set_optional(field: &mut Option<String>, change: &Change<String>) {
    match change {
        Change::Set(text) if field.as_ref().is_some_and(|field| is_same(field, text)) => {}
        change => change.clone().apply(field),
    }
}

impl Merger<'_> {
    /// Returns whether staff have moved the category that the file names, with this product.
    fn has_moved(&self, profile: &ShopProfile) -> bool {
        let address = |path: &String| slug(&category_path(Some(path)));
        let Change::Set(listed) = &self.listing.category else {
            return false;
        };
        let current = profile.moved_category(&address(listed));
        current.is_some() && current == self.merged.record.category.as_ref().map(address)
    }

    pub(super) fn texts(&mut self, profile: &ShopProfile) {
        let has_moved = self.has_moved(profile);
        let record = &mut self.merged.record;
        let listing = self.listing;
        set_text(&mut record.title, listing.title.as_ref());
        set_text(&mut record.description, listing.description.as_ref());
        set_optional(&mut record.seo_title, &listing.seo_title);
        set_optional(&mut record.seo_description, &listing.seo_description);
        set_optional(&mut record.vendor, &listing.vendor);
        set_text_if_listed(&mut record.manufacturer, listing.manufacturer.as_ref());
        set_text_if_listed(&mut record.warnings, listing.warnings.as_ref());
        if !has_moved {
            set_optional(&mut record.category, &listing.category);
        }
        if let Some(tags) = &listing.tags {
            let mut stored: Vec<String> = record.tags.iter().map(|tag| clean::line(tag)).collect();
            stored.sort_unstable();
            if stored != *tags {
                record.tags.clone_from(tags);
            }
        }
        if let Some(tax) = &listing.tax_category {
            record.tax_category.clone_from(tax);
        }
    }

    /// A missing status keeps the one of the product.
    pub(super) fn state(&mut self, before: Option<&ProductRecord>) {
        let record = &mut self.merged.record;
        let is_scheduled = record.state == ProductState::Scheduled;
        if let Some(state) = self.listing.state {
            // In a file, a scheduled product is a draft.
            if !(is_scheduled && state == ProductState::Draft) {
                record.state = state;
            }
        }
        // Only the shop's staff may set these.
        if let Some(more) = self
            .listing
            .more
            .as_ref()
            .filter(|_| record.owner.is_none())
        {
            more.apply(record);
        }
        let is_public = matches!(
            record.state,
            ProductState::Published | ProductState::Scheduled
        );
        if is_public
            && record
                .variants
                .iter()
                .all(|variant| variant.price.is_none())
        {
            record.state = ProductState::Draft;
            if before.is_none_or(|before| before.state != ProductState::Draft)
                && let Some(row) = self.listing.rows.first()
            {
                let remark = messages::product_without_price();
                self.merged.remarks.push(row.remark(remark));
            }
        } else if is_public && !goods::missing_for_sale(record).is_empty() {
            record.state = ProductState::Draft;
            let remark = messages::imported_as_draft();
            let first = self.listing.rows.first();
            self.merged
                .remarks
                .extend(first.map(|row| row.remark(remark)));
        }
    }
}
