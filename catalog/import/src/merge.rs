//! Merges what a file says about a product into the stored product. What the file does not mention
//! stays as it is. Pure.

use std::collections::{HashMap, HashSet};

use catalog_api::{Image, ProductState, STANDARD_TAX, ShopProfile, Supply, VariantOption};
use catalog_products::{
    record::{Draft, DraftVariant, category_path, slug, variant_title},
    rules,
    rules::{MAX_ITEMS, Mistake, Place},
    seller::goods,
};
use serde::Serialize;
use storefront_types::{SellerId, Sku};
use texts::clean;

use crate::{
    listing::{Change, ListedVariant, Listing, Refused, Remark},
    row::{Part, Row},
    sku::stable_sku,
    spreadsheet,
};

/// What shoppers could no longer see or buy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Loss {
    /// A variant that the file replaces.
    Variant,
    /// A picture that the file does not have.
    Picture,
    /// A product that goes off sale.
    Hidden,
    /// A variant on sale without units.
    SoldOut,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Lost {
    pub(crate) line: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sku: Option<String>,
    pub(crate) title: String,
    pub(crate) loss: Loss,
}

/// How an import treats what is in the shop.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shop<'a> {
    /// The files have the whole shop, so variants that they lack are deleted.
    pub(crate) has_all_variants: bool,
    /// The merchant agreed to sell variants without a limit that the shop counts and the file does
    /// not.
    pub(crate) may_uncount: bool,
    /// The seller who gets new products.
    pub(crate) owner: Option<&'a SellerId>,
    /// Pictures that the shop has copied: their paths by their old addresses.
    pub(crate) copies: &'a HashMap<String, String>,
    pub(crate) profile: &'a ShopProfile,
}

#[derive(Debug)]
pub(crate) struct Merged {
    pub(crate) draft: Draft,
    /// The units that the file has.
    pub(crate) stock: Vec<(Sku, u32)>,
    /// If there are any, the product stays as it is.
    pub(crate) refused: Vec<Refused>,
    pub(crate) remarks: Vec<Remark>,
    pub(crate) lost: Vec<Lost>,
    /// Variants that the file lacks.
    pub(crate) left_out: Vec<Sku>,
    /// Variants that stay counted, although the file does not count them.
    pub(crate) kept_counted: u64,
}

fn new_product(handle: &str, owner: Option<&SellerId>) -> Draft {
    Draft {
        handle: handle.to_owned(),
        tax_category: STANDARD_TAX.to_owned(),
        owner: owner.cloned(),
        state: ProductState::Published,
        ..Draft::default()
    }
}

pub(crate) fn merge(
    listing: &Listing,
    handle: &str,
    before: Option<&Draft>,
    shop: Shop<'_>,
) -> Merged {
    let mut draft = before
        .cloned()
        .unwrap_or_else(|| new_product(handle, shop.owner));
    rules::repair(&mut draft);
    let restored = spreadsheet::restored(listing, before);
    let listing = &*restored;
    let mut merging = Merging {
        listing,
        copies: shop.copies,
        may_uncount: shop.may_uncount,
        merged: Merged {
            draft,
            stock: Vec::new(),
            refused: listing.refused.clone(),
            remarks: listing.remarks.clone(),
            lost: Vec::new(),
            left_out: Vec::new(),
            kept_counted: 0,
        },
        rows: Vec::new(),
    };
    if before.is_none() && listing.title.is_none() {
        let has_handle = listing.rows.iter().any(|row| row.handle.is_some());
        let name = match listing.skus().next() {
            Some(sku) if !has_handle => format!("with the SKU {sku}"),
            _ => format!("{handle:?}"),
        };
        let reason = format!(
            "the shop has no product {name}, and the file has no title for a new one; import the products first"
        );
        let cell: CellOf = |row| row.handle.as_ref().or(row.sku.as_ref());
        merging.refuse(0, cell, "Handle", &reason);
        return merging.merged;
    }
    if listing.is_count() {
        merging.counts();
        merging.losses(before);
        return merging.merged;
    }
    merging.texts(shop.profile);
    merging.pictures();
    merging.ask_about_dates(before);
    merging.variants(shop, before.is_none());
    merging.state(before);
    merging.check();
    merging.refuse_currencies(before);
    merging.losses(before);
    merging.merged
}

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

fn set_prices(variant: &mut DraftVariant, listed: &ListedVariant) {
    // A price list in the second currency of a variant leaves its own price alone.
    if let Some(price) = listed.price.filter(|_| listed.prices.is_none())
        && variant
            .price
            .is_some_and(|own| own.currency() != price.currency())
        && let Some(amount) = variant.prices.get_mut(&price.currency())
    {
        *amount = price.amount();
        return;
    }
    variant.price = listed.price.or(variant.price);
    if let Some(prices) = &listed.prices {
        variant.prices.clone_from(prices);
    }
    listed
        .compare_at
        .clone()
        .apply(&mut variant.compare_at_price);
    let price = variant.price;
    variant.compare_at_price.take_if(|before| {
        let is_higher = price.is_some_and(|price| {
            price.currency() == before.currency() && price.amount() < before.amount()
        });
        !is_higher
    });
}

/// The position of a variant that a row describes.
enum Target {
    Known(usize),
    /// The row has one price for all variants.
    All,
    New,
}

struct Merging<'a> {
    listing: &'a Listing,
    copies: &'a HashMap<String, String>,
    may_uncount: bool,
    merged: Merged,
    /// For each variant of the draft, the position of its row.
    rows: Vec<Option<usize>>,
}

impl Merging<'_> {
    fn refuse(
        &mut self,
        row: usize,
        cell: impl Fn(&Row) -> Option<&super::header::Cell>,
        column: &str,
        reason: &str,
    ) {
        let Some(row) = self.listing.rows.get(row) else {
            return;
        };
        let column = cell(row).map_or(column, |cell| &cell.column);
        let refused = row.refuse(column, reason);
        let is_known =
            |known: &Refused| known.line == refused.line && known.column == refused.column;
        if !self.merged.refused.iter().any(is_known) {
            self.merged.refused.push(refused);
        }
    }

    /// Returns whether staff have moved the category that the file names, with this product.
    fn has_moved(&self, profile: &ShopProfile) -> bool {
        let address = |path: &String| slug(&category_path(Some(path)));
        let Change::Set(listed) = &self.listing.category else {
            return false;
        };
        let current = profile.moved_category(&address(listed));
        current.is_some() && current == self.merged.draft.category.as_ref().map(address)
    }

    fn texts(&mut self, profile: &ShopProfile) {
        let has_moved = self.has_moved(profile);
        let draft = &mut self.merged.draft;
        let listing = self.listing;
        set_text(&mut draft.title, listing.title.as_ref());
        set_text(&mut draft.description, listing.description.as_ref());
        set_optional(&mut draft.vendor, &listing.vendor);
        set_text_if_listed(&mut draft.manufacturer, listing.manufacturer.as_ref());
        set_text_if_listed(&mut draft.warnings, listing.warnings.as_ref());
        if !has_moved {
            set_optional(&mut draft.category, &listing.category);
        }
        if let Some(tags) = &listing.tags {
            let mut stored: Vec<String> = draft.tags.iter().map(|tag| clean::line(tag)).collect();
            stored.sort_unstable();
            if stored != *tags {
                draft.tags.clone_from(tags);
            }
        }
        if let Some(tax) = &listing.tax_category {
            draft.tax_category.clone_from(tax);
        }
    }

    /// The pictures of the file replace those of the product.
    fn pictures(&mut self) {
        let mut images: Vec<Image> = Vec::new();
        let mut has_all = true;
        for (at, image) in &self.listing.pictures {
            let row = &self.listing.rows[*at];
            if images.len() == MAX_ITEMS {
                let text = format!(
                    "a product has at most {MAX_ITEMS} pictures, so the others are left out"
                );
                self.merged.remarks.push(row.remark(text));
                break;
            }
            let copied = self.copied(image);
            if images.iter().any(|known| known.src == copied.src) {
                continue;
            }
            match rules::repair_image(copied) {
                Some(image) => images.push(image),
                None => {
                    has_all = false;
                    let text = format!(
                        "the picture {:?} is left out; its address must begin with https://",
                        image.src
                    );
                    self.merged.remarks.push(row.remark(text));
                }
            }
        }
        if images.is_empty() {
            return;
        }
        let before = std::mem::take(&mut self.merged.draft.images);
        for image in &mut images {
            let known = before.iter().find(|known| known.src == image.src);
            image.alt = image.alt.take().or_else(|| known?.alt.clone());
        }
        for image in before {
            if images.iter().any(|known| known.src == image.src) {
                continue;
            }
            if has_all {
                self.lose(0, None, Loss::Picture);
            } else {
                images.push(image);
            }
        }
        images.truncate(MAX_ITEMS);
        self.merged.draft.images = images;
    }

    /// The shop's copy of a picture, if there is one.
    fn copied(&self, image: &Image) -> Image {
        Image {
            src: self.copies.get(&image.src).unwrap_or(&image.src).clone(),
            alt: image.alt.clone(),
        }
    }

    fn lose(&mut self, row: usize, sku: Option<&Sku>, loss: Loss) {
        let line = self.listing.rows.get(row).map_or(0, |row| row.number);
        self.merged.lost.push(Lost {
            line,
            sku: sku.map(Sku::to_string),
            title: self.merged.draft.title.clone(),
            loss,
        });
    }

    /// Returns whether only one row of the file has this SKU.
    fn is_own_sku(&self, sku: &str) -> bool {
        let same = |variant: &&ListedVariant| variant.sku.as_deref() == Some(sku);
        self.listing.variants.iter().filter(same).count() == 1
    }

    fn target(&self, listed: &ListedVariant, known: &[DraftVariant]) -> Result<Target, String> {
        // Only their options tell variants apart that share a SKU.
        let is_clear = |sku: &&str| listed.values.is_empty() || self.is_own_sku(sku);
        if let Some(sku) = listed.sku.as_deref().filter(is_clear) {
            // An earlier version stored the apostrophe that spreadsheets put before numbers.
            let is_it = |variant: &DraftVariant| {
                variant.original_sku.as_deref() == Some(sku)
                    || variant.sku.as_str() == sku
                    || variant.sku.as_str().strip_prefix('\'') == Some(sku)
            };
            if let Some(at) = known.iter().position(is_it) {
                return Ok(Target::Known(at));
            }
        }
        if !listed.values.is_empty() {
            let values = |variant: &DraftVariant| -> Vec<String> {
                let options = variant.options.iter();
                options.map(|option| clean::line(&option.value)).collect()
            };
            let exact = known
                .iter()
                .position(|variant| values(variant) == listed.values);
            let found = exact.or_else(|| {
                // `small` became `Small`, unless the file has both.
                let folded = |values: &[String]| values.join("\u{1f}").to_lowercase();
                let is_similar = |variant: &&DraftVariant| {
                    let values = values(variant);
                    let mut all = self.listing.variants.iter();
                    folded(&values) == folded(&listed.values)
                        && !all.any(|other| other.values == values)
                };
                known.iter().position(|variant| is_similar(&variant))
            });
            return Ok(found.map_or(Target::New, Target::Known));
        }
        match known {
            [] => Ok(Target::New),
            [_] if self.listing.variants.len() == 1 => Ok(Target::Known(0)),
            [first, ..] if listed.sku.is_none() && self.listing.variants.len() == 1 => {
                match known.iter().all(|variant| variant.price == first.price) {
                    true => Ok(Target::All),
                    false => Err(format!(
                        "the product has {} variants with different prices; add a column with their SKUs or options",
                        known.len()
                    )),
                }
            }
            [first, ..] if !first.options.is_empty() => Err(
                "the product has no variant with this SKU; add columns with the options of a new one"
                    .to_owned(),
            ),
            _ => Ok(Target::New),
        }
    }

    /// Takes the units of a file that only counts them. The product stays as it is.
    fn counts(&mut self) {
        let known = self.merged.draft.variants.clone();
        self.rows = vec![None; known.len()];
        for listed in &self.listing.variants {
            let Ok(Target::Known(at)) = self.target(listed, &known) else {
                let reason = "the product has no such variant; import the products first";
                self.refuse(listed.row, |row| row.sku.as_ref(), "SKU", reason);
                continue;
            };
            match self.rows[at].replace(listed.row) {
                Some(first) => self.refuse_double(listed.row, first),
                None => self.count(&known[at], listed),
            }
        }
    }

    /// A new product without a price or SKU can get them later, in the form.
    fn add_only_variant(&mut self) {
        let listed = ListedVariant::default();
        if let Some(variant) = self.new_variant(&listed, &[], &mut HashSet::new()) {
            self.rows.push(Some(listed.row));
            self.merged.draft.variants.push(variant);
        }
    }

    fn variants(&mut self, shop: Shop<'_>, is_new: bool) {
        if self.listing.variants.is_empty() {
            self.rows = vec![None; self.merged.draft.variants.len()];
            let is_plain = self.listing.options.is_empty()
                && self.listing.rows.iter().any(|row| row.part == Part::Both);
            if is_new && is_plain {
                self.add_only_variant();
            }
            return;
        }
        let known = std::mem::take(&mut self.merged.draft.variants);
        let old_names = self.merged.draft.options.clone();
        let keeps_options = self.listing.options.is_empty()
            && (known.iter().any(|variant| !variant.options.is_empty()));
        if !keeps_options {
            let count = self.listing.options.len();
            let name = |(nth, name): (usize, &Option<String>)| {
                let old = old_names.get(nth).filter(|_| old_names.len() == count);
                let name = name.clone().or_else(|| old.cloned());
                name.unwrap_or_else(|| format!("Option {}", nth + 1))
            };
            let names = self.listing.options.iter().enumerate().map(name);
            self.merged.draft.options = names.collect();
        }
        let names = self.merged.draft.options.clone();
        let fits = |variant: &DraftVariant| variant.options.len() == names.len();

        let mut taken: HashSet<Sku> = known.iter().map(|variant| variant.sku.clone()).collect();
        let listed_skus = self.listing.variants.iter().filter_map(|listed| {
            let sku = listed.sku.as_deref().filter(|sku| self.is_own_sku(sku))?;
            Sku::parse(sku).ok()
        });
        taken.extend(listed_skus);
        // The row and the new form of each stored variant, and the new variants.
        let mut changed: Vec<Option<(usize, DraftVariant)>> = vec![None; known.len()];
        let mut order: Vec<usize> = Vec::new();
        let mut added: Vec<(usize, DraftVariant)> = Vec::new();
        for listed in &self.listing.variants {
            match self.target(listed, &known) {
                Err(reason) => {
                    let cell: CellOf = match &listed.sku {
                        Some(_) => |row| row.sku.as_ref(),
                        None => |row| row.price.as_ref(),
                    };
                    self.refuse(listed.row, cell, "SKU", &reason);
                }
                Ok(Target::All) => {
                    if listed.quantity.is_some() {
                        let text = "the units are left out, because the product has several variants; add a column with their SKUs";
                        let row = &self.listing.rows[listed.row];
                        self.merged.remarks.push(row.remark(text));
                    }
                    for (at, variant) in known.iter().enumerate() {
                        let mut variant = variant.clone();
                        self.update_stored(&mut variant, listed);
                        changed[at] = Some((listed.row, variant));
                        order.push(at);
                    }
                }
                Ok(Target::Known(at)) => {
                    if let Some((row, _)) = &changed[at] {
                        self.refuse_double(listed.row, *row);
                        continue;
                    }
                    let mut variant = known[at].clone();
                    if !keeps_options && !self.set_options(&mut variant, listed, &names) {
                        continue;
                    }
                    self.rename(&mut variant, listed);
                    let keeps_limit = self.update_stored(&mut variant, listed);
                    // Shops write 0 units for goods that they do not count.
                    if !keeps_limit || listed.quantity != Some(0) {
                        self.count(&variant, listed);
                    }
                    changed[at] = Some((listed.row, variant));
                    order.push(at);
                }
                Ok(Target::New) => {
                    let same = added.iter().find(|(_, variant)| {
                        let values = variant.options.iter().map(|option| &option.value);
                        let is_same = values.eq(&listed.values);
                        let has_no_own_sku =
                            listed.sku.is_none() || listed.sku == variant.original_sku;
                        is_same && (!listed.values.is_empty() || has_no_own_sku)
                    });
                    if let Some((row, _)) = same {
                        self.refuse_double(listed.row, *row);
                        continue;
                    }
                    if let Some(variant) = self.new_variant(listed, &names, &mut taken) {
                        self.count(&variant, listed);
                        added.push((listed.row, variant));
                    }
                }
            }
        }
        // A list of prices does not change the order, and a whole product does.
        let has_all = changed.iter().all(Option::is_some);
        if !has_all || self.listing.title.is_none() {
            order = (0..known.len()).collect();
        }
        // In a list of SKUs, each row is a listing of its own, which says nothing about the others.
        let is_list = keeps_options && self.listing.rows.iter().all(|row| row.handle.is_none());
        for at in order {
            let (row, variant) = match changed[at].take() {
                Some((row, variant)) => (Some(row), variant),
                None if (!shop.has_all_variants || is_list) && fits(&known[at]) => {
                    let mut variant = known[at].clone();
                    for (option, name) in variant.options.iter_mut().zip(&names) {
                        option.name.clone_from(name);
                    }
                    // A list of prices says nothing about other variants.
                    if self.listing.title.is_some() && !is_list {
                        self.merged.left_out.push(variant.sku.clone());
                    }
                    (None, variant)
                }
                None => {
                    self.lose(0, Some(&known[at].sku), Loss::Variant);
                    continue;
                }
            };
            self.rows.push(row);
            self.merged.draft.variants.push(variant);
        }
        for (row, variant) in added {
            self.rows.push(Some(row));
            self.merged.draft.variants.push(variant);
        }
    }

    fn refuse_double(&mut self, row: usize, first: usize) {
        let line = self.listing.rows[first].number;
        let reason =
            format!("row {line} describes the same variant; give each one its own options or SKU");
        self.refuse(row, |row| row.sku.as_ref(), "SKU", &reason);
    }

    fn count(&mut self, variant: &DraftVariant, listed: &ListedVariant) {
        // The shop itself knows how many licence keys it has.
        if let Some(units) = listed.quantity.filter(|_| !variant.supply.is_digital()) {
            self.merged.stock.push((variant.sku.clone(), units));
        }
    }

    /// Names the value of an option as wrong. `name`: the option, if the file has no column for it.
    fn refuse_option(&mut self, row: usize, option: usize, name: &str, reason: &str) {
        let value = |row: &Row| row.options.get(option)?.value.clone();
        let column = self.listing.rows.get(row).and_then(value);
        let column = column.map_or_else(|| name.to_owned(), |cell| cell.column.to_string());
        self.refuse(row, |_| None, &column, reason);
    }

    /// Asks about sizes that a spreadsheet took for dates, unless the shop has them.
    fn ask_about_dates(&mut self, before: Option<&Draft>) {
        let known = before.map_or(&[][..], |before| &before.variants);
        for listed in &self.listing.variants {
            for (at, value) in listed.values.iter().enumerate() {
                let mut stored = known.iter().filter_map(|variant| variant.options.get(at));
                if stored.any(|option| option.value == *value) {
                    continue;
                }
                if spreadsheet::is_date(value) {
                    let reason = format!(
                        "{value:?} looks like a size such as 1-2 that a spreadsheet took for a date; format the column as text, and write it again. A real date needs its year"
                    );
                    self.refuse_option(listed.row, at, "Option", &reason);
                } else if spreadsheet::is_whole_date(value) {
                    let text = format!(
                        "the option {value} is a date. If it was a size such as 1-2, format the column as text, and write it again"
                    );
                    let row = &self.listing.rows[listed.row];
                    self.merged.remarks.push(row.remark(text));
                }
            }
        }
    }

    /// Returns false if the row lacks a value.
    fn set_options(
        &mut self,
        variant: &mut DraftVariant,
        listed: &ListedVariant,
        names: &[String],
    ) -> bool {
        if let Some(at) = listed.values.iter().position(String::is_empty) {
            let reason = format!("a variant needs a value for {:?}", names[at]);
            self.refuse_option(listed.row, at, &names[at], &reason);
            return false;
        }
        let options = names.iter().zip(&listed.values);
        variant.options = options
            .map(|(name, value)| VariantOption {
                name: name.clone(),
                value: value.clone(),
            })
            .collect();
        let values: Vec<&str> = listed.values.iter().map(String::as_str).collect();
        variant.title = variant_title(&values);
        true
    }

    /// Gives a stored variant the SKU of the file.
    fn rename(&mut self, variant: &mut DraftVariant, listed: &ListedVariant) {
        let Some(text) = &listed.sku else { return };
        if variant.sku.as_str() == text {
            return;
        }
        let is_renamed = variant.original_sku.as_ref() != Some(text)
            && variant.sku.as_str().strip_prefix('\'') != Some(text);
        match Sku::parse(text) {
            Ok(sku) if is_renamed && self.is_own_sku(text) => {
                let remark = format!(
                    "the SKU {} becomes {sku}; units on hand stay with the old one",
                    variant.sku
                );
                let row = &self.listing.rows[listed.row];
                self.merged.remarks.push(row.remark(remark));
                variant.sku = sku;
                variant.original_sku = None;
            }
            _ => variant.original_sku = Some(text.clone()),
        }
    }

    fn new_variant(
        &mut self,
        listed: &ListedVariant,
        names: &[String],
        taken: &mut HashSet<Sku>,
    ) -> Option<DraftVariant> {
        let row = &self.listing.rows[listed.row];
        let own = listed.sku.as_deref().filter(|sku| self.is_own_sku(sku));
        let own = own.and_then(|sku| Sku::parse(sku).ok());
        let own = own.filter(|sku| !sku.is_redemption());
        let is_made = own.is_none();
        let values: Vec<&str> = listed.values.iter().map(String::as_str).collect();
        let handle = &self.merged.draft.handle;
        let made = || stable_sku(handle, &values, |sku| taken.contains(sku));
        let Some(sku) = own.or_else(made) else {
            let reason = "the shop cannot make a SKU for this variant; give it one";
            self.refuse(listed.row, |row| row.sku.as_ref(), "SKU", reason);
            return None;
        };
        let original = listed.sku.clone().filter(|_| is_made);
        if let Some(original) = &original {
            let reason = match self.is_own_sku(original) {
                true => "the shop cannot store the SKU",
                false => "several variants have the SKU",
            };
            let text =
                format!("{reason} {original}, so this one gets {sku}. The search finds both");
            self.merged.remarks.push(row.remark(text));
        }
        taken.insert(sku.clone());
        let mut variant = DraftVariant {
            sku,
            original_sku: original,
            title: variant_title(&[]),
            options: Vec::new(),
            price: None,
            prices: Default::default(),
            compare_at_price: None,
            lowest_price: None,
            weight_g: 0,
            barcode: None,
            supply: Supply::Counted,
            in_advance: None,
            contents: None,
            image: None,
        };
        if !self.set_options(&mut variant, listed, names) {
            return None;
        }
        self.update(&mut variant, listed);
        Some(variant)
    }

    /// Changes a variant that the shop has. Returns whether it stays counted against the file,
    /// because the shop could otherwise sell units that it does not have.
    fn update_stored(&mut self, variant: &mut DraftVariant, listed: &ListedVariant) -> bool {
        let supply = variant.supply;
        let limit = variant.in_advance;
        let before = variant.price;
        self.update(variant, listed);
        if let (Some(before), Some(now)) = (before, variant.price)
            && before.currency() != now.currency()
        {
            let text = format!("the price changes its currency: {now}, was {before}");
            let row = &self.listing.rows[listed.row];
            self.merged.remarks.push(row.remark(text));
        }
        let keeps_limit = supply == Supply::Counted
            && variant.supply != Supply::Counted
            && listed.supply.is_none()
            && !self.may_uncount;
        if keeps_limit {
            variant.supply = supply;
            variant.in_advance = limit;
            self.merged.kept_counted += 1;
        }
        keeps_limit
    }

    /// Changes what the file says about a variant. An empty price keeps the old one.
    fn update(&self, variant: &mut DraftVariant, listed: &ListedVariant) {
        set_prices(variant, listed);
        variant.weight_g = listed.weight_g.unwrap_or(variant.weight_g);
        let supply = listed.goods.supply(variant.supply);
        let limit = variant.in_advance.filter(|_| supply == variant.supply);
        (variant.supply, variant.in_advance) = listed.supply.unwrap_or((supply, limit));
        listed.barcode.clone().apply(&mut variant.barcode);
        listed.contents.clone().apply(&mut variant.contents);
        if let Some(picture) = &listed.picture {
            variant.image = Some(self.copied(picture));
        }
    }

    /// A missing stage keeps the one of the product.
    fn state(&mut self, before: Option<&Draft>) {
        let draft = &mut self.merged.draft;
        let is_scheduled = draft.state == ProductState::Scheduled;
        if let Some(state) = self.listing.state {
            // In a file, a scheduled product is a draft.
            if !(is_scheduled && state == ProductState::Draft) {
                draft.state = state;
            }
        }
        let is_public = matches!(
            draft.state,
            ProductState::Published | ProductState::Scheduled
        );
        if is_public && draft.variants.iter().all(|variant| variant.price.is_none()) {
            draft.state = ProductState::Draft;
            if before.is_none_or(|before| before.state != ProductState::Draft)
                && let Some(row) = self.listing.rows.first()
            {
                let remark = "the product has no price, so it becomes a draft";
                self.merged.remarks.push(row.remark(remark));
            }
        } else if is_public && !goods::missing_for_sale(draft).is_empty() {
            draft.state = ProductState::Draft;
            let remark = "the product becomes a draft; to sell it, fill in the columns \"Manufacturer Address\" and \"Warnings\"";
            let first = self.listing.rows.first();
            self.merged
                .remarks
                .extend(first.map(|row| row.remark(remark)));
        }
    }

    /// The form for products has the same rules.
    fn check(&mut self) {
        for Mistake { place, reason } in rules::mistakes(&self.merged.draft) {
            let row = match &place {
                Place::Variant(nth, ..) => self.rows.get(*nth).copied().flatten(),
                _ => None,
            };
            let (column, cell) = column(&place);
            let first = || {
                let has_text = |row: &Row| cell(row).is_some_and(|cell| !cell.is_empty());
                self.listing.rows.iter().position(has_text)
            };
            let row = row.or_else(first).unwrap_or_default();
            self.refuse(row, cell, column, &reason);
        }
    }

    /// Shoppers pay for all variants of a product in one currency.
    fn refuse_currencies(&mut self, before: Option<&Draft>) {
        let is_known = before.is_some_and(rules::mixes_currencies);
        if is_known || !rules::mixes_currencies(&self.merged.draft) {
            return;
        }
        let variants = self.merged.draft.variants.iter().enumerate();
        let mut prices =
            variants.filter_map(|(nth, variant)| Some((nth, variant.price?.currency())));
        let Some((_, first)) = prices.next() else {
            return;
        };
        let Some((nth, other)) = prices.find(|(_, currency)| *currency != first) else {
            return;
        };
        let reason = format!(
            "the product has prices in {first} and {other}; use one currency, and write the others into the column \"Variant Prices In Other Currencies\", such as {other} 9.50"
        );
        let row = self.rows.get(nth).copied().flatten().unwrap_or_default();
        self.refuse(row, |row| row.price.as_ref(), "Price", &reason);
    }

    fn losses(&mut self, before: Option<&Draft>) {
        let is_on_sale = |draft: &Draft| draft.variants.iter().any(|variant| draft.sells(variant));
        let draft = &self.merged.draft;
        if before.is_some_and(is_on_sale) && !is_on_sale(draft) {
            self.lose(0, None, Loss::Hidden);
            return;
        }
        let has_units = |variant: &DraftVariant| {
            if variant.supply != Supply::Counted {
                return true;
            }
            let counted = self
                .merged
                .stock
                .iter()
                .find(|(sku, _)| *sku == variant.sku);
            let is_known = || {
                let known = before.map(|before| &before.variants);
                known.is_some_and(|known| known.iter().any(|known| known.sku == variant.sku))
            };
            counted.map_or_else(is_known, |(_, units)| *units > 0)
        };
        let variants = draft.variants.iter().enumerate();
        let empty = variants.filter(|(_, variant)| draft.sells(variant) && !has_units(variant));
        let empty: Vec<(usize, Sku)> = empty
            .map(|(nth, variant)| (nth, variant.sku.clone()))
            .collect();
        for (nth, sku) in empty {
            let row = self.rows.get(nth).copied().flatten();
            self.lose(row.unwrap_or_default(), Some(&sku), Loss::SoldOut);
        }
    }
}

type CellOf = fn(&Row) -> Option<&super::header::Cell>;

/// The cell to which a rule refers, and the name of its column if the file has none.
fn column(place: &Place) -> (&'static str, CellOf) {
    match place {
        Place::Field("title") => ("Title", |row| row.title.as_ref()),
        Place::Field("description") => ("Description", |row| row.description.as_ref()),
        Place::Field("vendor") => ("Vendor", |row| row.vendor.as_ref()),
        Place::Field("manufacturer") => ("Manufacturer Address", |row| row.manufacturer.as_ref()),
        Place::Field("warnings") => ("Warnings", |row| row.warnings.as_ref()),
        Place::Field("category") => ("Category", |row| row.category.as_ref()),
        Place::Field("tags") | Place::Tag(_) => ("Tags", |row| row.tags.as_ref()),
        Place::Field("options") | Place::Option(_) => {
            ("Options", |row| row.options.first()?.name.as_ref())
        }
        Place::Variant(_, _, field) => match field.as_str() {
            "price.amount" => ("Price", |row| row.price.as_ref()),
            "compare_at_price" | "compare_at_price.amount" => {
                ("Compare at price", |row| row.compare_at.as_ref())
            }
            "prices" => ("Prices in other currencies", |row| {
                row.other_prices.as_ref()
            }),
            "weight_g" => ("Weight", |row| row.weight.as_ref()),
            "barcode" => ("Barcode", |row| row.barcode.as_ref()),
            "contents.amount" => ("Contents", |row| row.contents.as_ref()),
            "options[0]" => ("Option 1", |row| row.options.first()?.value.as_ref()),
            "options[1]" => ("Option 2", |row| row.options.get(1)?.value.as_ref()),
            "options[2]" => ("Option 3", |row| row.options.get(2)?.value.as_ref()),
            _ => ("Picture", |row| row.variant_picture.as_ref()),
        },
        Place::Image(..) => ("Picture", |row| {
            row.pictures.first().map(|picture| &picture.src)
        }),
        Place::Field("variants") => ("Variants", |row| row.price.as_ref()),
        Place::Field(_) | Place::Translation(..) => ("Handle", |row| row.handle.as_ref()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{imported, merged, merged_as, stock, variants};

    const VASE: &str = "Handle,Title,Body (HTML),Vendor,Product Category,Tags,Status,Option1 Name,Option1 Value,Variant SKU,Variant Grams,Variant Inventory Qty,Variant Price,Variant Compare At Price,Variant Tax Code,Variant Barcode,Image Src,Image Alt Text\n\
        vase,Vase,<p>Tall</p>,Halden,Home > Vases,\"glass, tall\",archived,Size,S,V-S,300,4,9.00,12.00,decor,4006381333931,https://x.example/1.jpg,Front\n\
        vase,,,,,,,,M,V-M,500,2,11.00,,,4006381333948,https://x.example/2.jpg,\n";

    /// The vase after an import of a file over it.
    fn after(file: &str) -> Merged {
        let shop = imported(VASE);
        let mut merged = merged(file, &shop);
        assert_eq!(merged.len(), 1);
        merged.remove(0)
    }

    #[test]
    fn a_product_has_one_currency() {
        let file = "Handle,Title,Size,SKU,Price\nsocks,Socks,S,S-1,5 USD\nsocks,,M,S-2,4 EUR\n";
        let mixed = merged(file, &[]).remove(0);
        assert_eq!(mixed.refused.len(), 1);
        assert_eq!(mixed.refused[0].line, 3);
        assert!(mixed.refused[0].reason.contains("prices in USD and EUR"));
        // The first released version stored such products.
        let mut shop = vec![mixed.draft];
        shop[0].title = "Stockings".to_owned();
        assert_eq!(merged(file, &shop)[0].refused, []);
    }

    #[test]
    fn spreadsheets_change_neither_sizes_nor_skus() {
        let socks = "Handle,Title,Size,SKU,Barcode,Price\nsocks,Socks,1-2,0042,012345678905,5\nsocks,,3-4,0043,,5\n";
        let shop = imported(socks);
        let saved = "Handle,Title,Size,SKU,Barcode,Price\nsocks,Socks,02. Jan,42,12345678905,6\nsocks,,2026-04-03,43,,6\n";
        let after = merged(saved, &shop).remove(0);
        assert_eq!(after.refused, []);
        assert_eq!(after.remarks, []);
        assert_eq!(
            variants(&after.draft),
            ["0042 1-2 6.00 EUR", "0043 3-4 6.00 EUR"]
        );
        assert_eq!(
            after.draft.variants[0].barcode.as_deref(),
            Some("012345678905")
        );
        let unknown = merged(saved, &[]).remove(0);
        assert_eq!(unknown.refused.len(), 1);
        assert_eq!(unknown.remarks[0].line, 3);
        assert_eq!(unknown.refused[0].line, 2);
        assert_eq!(unknown.refused[0].column, "Size");
        assert!(unknown.refused[0].reason.contains("took for a date"));
    }

    #[test]
    fn columns_that_a_file_lacks_change_nothing() {
        let before = imported(VASE).remove(0);
        let with_price = |prices: [i64; 2]| {
            let mut draft = before.clone();
            for (variant, price) in draft.variants.iter_mut().zip(prices) {
                variant.price = variant
                    .price
                    .map(|old| storefront_types::Money::new(price, old.currency()));
                variant
                    .compare_at_price
                    .take_if(|old| old.amount() <= price);
            }
            draft
        };
        for (file, expected) in [
            (
                "Handle,Title,Variant SKU,Variant Price\nvase,Vase,V-S,10\n",
                with_price([1_000, 1_100]),
            ),
            (
                "Handle,Option1 Value,Price\nvase,M,13\nvase,S,10\n",
                with_price([1_000, 1_300]),
            ),
            (
                "Handle;SKU;Preis\nvase;V-M;13,50\n",
                with_price([900, 1_350]),
            ),
            ("Handle,Title,Variant Price\nvase,Vase,\n", before.clone()),
            ("Handle,Title,Vendor\nvase,Vase,Halden\n", before.clone()),
            // All columns are there, and nobody filled them.
            (
                "Handle,Title,Body (HTML),Vendor,Tags,Status,Option1 Name,Option1 Value,Variant SKU,Variant Grams,Variant Price,Variant Barcode,Image Src\nvase,,,,,,,S,,,8,,\n",
                with_price([800, 1_100]),
            ),
        ] {
            let merged = after(file);
            assert_eq!(merged.refused, [], "{file}");
            assert_eq!(merged.draft, expected, "{file}");
        }
    }

    #[test]
    fn an_empty_cell_removes_what_others_have() {
        let file = "Handle,Title,Body (HTML),Vendor,Tags,Variant SKU,Variant Price,Variant Compare At Price,Image Src\n\
            bowl,Bowl,Text,Maro,clay,B,7,8,https://x.example/3.jpg\nvase,,,,,V-S,,,\n";
        let shop = imported(VASE);
        let merged = merged(file, &shop);
        let vase = &merged[1].draft;
        assert_eq!(vase.title, "Vase");
        assert_eq!(vase.description, "");
        assert_eq!(vase.vendor, None);
        assert_eq!(vase.tags, [""; 0]);
        assert_eq!(vase.category.as_deref(), Some("Home > Vases"));
        assert_eq!(vase.images, shop[0].images);
        assert_eq!(vase.variants[0].price, shop[0].variants[0].price);
        assert_eq!(vase.variants[0].compare_at_price, None);
    }

    #[test]
    fn one_price_for_different_variants_is_a_question() {
        let merged = after("Handle,Title,Variant Price\nvase,Vase,10\n");
        assert!(
            merged.refused[0]
                .reason
                .contains("2 variants with different prices")
        );
        let alike = VASE.replace("11.00", "9.00");
        let merged = merged_over(&alike, "Handle,Title,Variant Price\nvase,Vase,10\n");
        assert_eq!(
            variants(&merged.draft),
            ["V-S S 10.00 EUR 300 g", "V-M M 10.00 EUR 500 g"]
        );
    }

    fn merged_over(shop: &str, file: &str) -> Merged {
        merged(file, &imported(shop)).remove(0)
    }

    #[test]
    fn a_wrong_cell_refuses_the_product() {
        for (cells, column) in [
            (
                "vase,Vase,V-S,about ten,300,S,active,true,1,",
                "Variant Price",
            ),
            ("vase,Vase,V-S,10,heavy,S,active,true,1,", "Variant Grams"),
            ("vase,Vase,V-S,10,300,S,resting,true,1,", "Status"),
            ("vase,Vase,V-S,10,300,S,active,perhaps,1,", "Published"),
            (
                "vase,Vase,V-S,10,300,S,active,true,lots,",
                "Variant Inventory Qty",
            ),
            ("vase,Vase,2.56E+12,10,300,S,active,true,1,", "Variant SKU"),
            ("vase,Vase,V-X,10,300,,active,true,1,", "Variant SKU"),
            (
                "vase,Vase,V-S,200000000,300,S,active,true,1,",
                "Variant Price",
            ),
        ] {
            let header = "Handle,Title,Variant SKU,Variant Price,Variant Grams,Option1 Value,Status,Published,Variant Inventory Qty,Vendor";
            let merged = after(&format!("{header}\n{cells}\n"));
            let named: Vec<_> = merged
                .refused
                .iter()
                .map(|refused| (refused.line, refused.column.as_str()))
                .collect();
            assert_eq!(named, [(2, column)], "{cells}");
        }
    }

    #[test]
    fn skus_that_the_shop_cannot_store_get_others() {
        let file = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n\
            peeler,Peeler,Colour,Blue,14:173#Blue,9\npeeler,,,White,14:29#White,9\n\
            print,Print,Size,30x45,'10,35\nprint,,,48x60,'10,60\n\
            torch,Torch,Title,Default Title,'2564756,5\n";
        let products = merged(file, &[]);
        let skus: Vec<Vec<String>> = products
            .iter()
            .map(|merged| variants(&merged.draft))
            .collect();
        assert_eq!(
            skus[0],
            ["peeler:blue Blue 9.00 EUR", "peeler:white White 9.00 EUR"]
        );
        assert_eq!(
            skus[1],
            ["print:30x45 30x45 35.00 EUR", "print:48x60 48x60 60.00 EUR"]
        );
        assert_eq!(skus[2], ["2564756 5.00 EUR"]);
        let originals = |merged: &Merged| -> Vec<Option<String>> {
            let variants = merged.draft.variants.iter();
            variants
                .map(|variant| variant.original_sku.clone())
                .collect()
        };
        let some = |text: &str| Some(text.to_owned());
        assert_eq!(
            originals(&products[0]),
            [some("14:173#Blue"), some("14:29#White")]
        );
        assert_eq!(originals(&products[1]), [some("10"), some("10")]);
        assert_eq!(products[0].remarks.len(), 2);
        // The same file changes nothing.
        let shop: Vec<Draft> = products.into_iter().map(|merged| merged.draft).collect();
        for (again, before) in merged(file, &shop).iter().zip(&shop) {
            assert_eq!(again.refused, []);
            assert_eq!(again.draft, *before);
            assert_eq!(again.remarks, []);
        }
    }

    #[test]
    fn signs_tell_options_apart_in_any_order() {
        let lens = |values: [&str; 2]| {
            let [first, second] = values;
            format!(
                "Handle,Title,Option1 Name,Option1 Value,Variant Price\nlens,Lens,Power,{first},9\nlens,,,{second},9\n"
            )
        };
        for values in [
            ["+1.00", "-1.00"],
            ["C+", "C#"],
            ["10 5", "10/5"],
            ["A", "a"],
        ] {
            let shop = imported(lens(values));
            let [first, second] = &shop[0].variants[..] else {
                panic!("{shop:?}");
            };
            assert_ne!(first.sku, second.sku);
            let [first, second] = values;
            let turned = merged(lens([second, first]), &shop).remove(0).draft;
            for variant in &shop[0].variants {
                assert!(turned.variants.contains(variant), "{values:?}");
            }
        }
    }

    #[test]
    fn an_earlier_import_keeps_its_skus() {
        let file = "Handle,Title,Variant SKU,Variant Price\ntorch,Torch,'2564756,5\n";
        let mut shop = imported(file);
        shop[0].variants[0].sku = "'2564756".parse().unwrap();
        let again = merged(file, &shop).remove(0).draft;
        assert_eq!(again.variants[0].sku.as_str(), "'2564756");
        assert_eq!(again.variants[0].original_sku.as_deref(), Some("2564756"));
    }

    #[test]
    fn losses_are_counted() {
        let shop = VASE.replace("archived", "active");
        let losses = |file: &str| {
            let lost = merged_over(&shop, file).lost.into_iter();
            lost.map(|lost| (lost.loss, lost.line, lost.sku))
                .collect::<Vec<_>>()
        };
        let sku = |text: &str| Some(text.to_owned());
        assert_eq!(
            losses("Handle,Title,Status\nvase,Vase,draft\n"),
            [(Loss::Hidden, 2, None)]
        );
        assert_eq!(
            losses("Handle,Variant SKU,Variant Inventory Qty\nvase,V-S,0\nvase,V-M,3\n"),
            [(Loss::SoldOut, 2, sku("V-S"))]
        );
        assert_eq!(
            losses("Handle,Title,Image Src\nvase,Vase,https://x.example/1.jpg\n"),
            [(Loss::Picture, 2, None)]
        );
        let other_options = "Handle,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Price,Quantity\nvase,Size,S,Colour,Red,V-S,9,1\n";
        assert_eq!(losses(other_options), [(Loss::Variant, 2, sku("V-M"))]);
    }

    #[test]
    fn goods_without_counted_stock_stay_on_sale() {
        let header = "Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Policy,Variant Inventory Qty,Variant Price,Variant Requires Shipping,Gift Card\n";
        let kinds = |rows: &str, shop: &[Draft]| -> Vec<Supply> {
            let products = merged(format!("{header}{rows}"), shop);
            let each = products.iter().inspect(|merged| {
                assert_eq!(merged.refused, []);
                assert_eq!(merged.lost, [], "{}", merged.draft.title);
            });
            each.map(|merged| merged.draft.variants[0].supply).collect()
        };
        let untracked = "shirt,Shirt,S-1,,deny,0,9,true,false\nsong,Song,S-2,,continue,,9,false,false\ncard,Card,S-3,,deny,,9,false,true\n";
        assert_eq!(
            kinds(untracked, &[]),
            [Supply::OnOrder, Supply::Download, Supply::GiftCard]
        );
        let tracked = "sail,Sail,S-4,shopify,continue,0,9,true,false\nlamp,Lamp,S-5,shopify,deny,5,9,true,false\npot,Pot,S-6,,deny,5,9,true,false\n";
        assert_eq!(
            kinds(tracked, &[]),
            [Supply::OnOrder, Supply::Counted, Supply::Counted]
        );
        // A list of prices says nothing about the kind.
        let mut shop = imported(format!("{header}{untracked}"));
        shop[1].variants[0].supply = Supply::LicenceKey;
        let prices = "Handle,Variant SKU,Variant Price\nshirt,S-1,8\nsong,S-2,8\ncard,S-3,8\n";
        for (after, before) in merged(prices, &shop).iter().zip(&shop) {
            assert_eq!(after.draft.variants[0].supply, before.variants[0].supply);
        }
        assert_eq!(
            kinds(untracked, &shop),
            [Supply::OnOrder, Supply::LicenceKey, Supply::GiftCard]
        );
    }

    #[test]
    fn a_variant_that_the_shop_counts_stays_counted() {
        let header = "Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Policy,Variant Inventory Qty,Variant Price,Variant Requires Shipping\n";
        let counted =
            "shirt,Shirt,S-1,shopify,deny,5,9,true\nsong,Song,S-2,shopify,deny,5,9,true\n";
        let shop = imported(format!("{header}{counted}"));
        let uncounted = "shirt,Shirt,S-1,,deny,0,9,true\nsong,Song,S-2,shopify,deny,5,9,false\nmug,Mug,S-3,,deny,0,9,true\n";
        let file = format!("{header}{uncounted}");
        let products = merged(&file, &shop);
        let supplies = |products: &[Merged]| -> Vec<Supply> {
            let variants = products.iter().map(|merged| &merged.draft.variants[0]);
            variants.map(|variant| variant.supply).collect()
        };
        assert_eq!(
            supplies(&products),
            [Supply::Counted, Supply::Counted, Supply::OnOrder]
        );
        let kept: Vec<u64> = products.iter().map(|merged| merged.kept_counted).collect();
        assert_eq!(kept, [1, 1, 0]);
        assert_eq!(stock(&products).get("S-1"), None, "0 units are no count");
        assert_eq!(products[0].lost, []);

        let confirmed = merged_as(&file, &shop, true);
        assert_eq!(
            supplies(&confirmed),
            [Supply::OnOrder, Supply::Download, Supply::OnOrder]
        );
    }

    #[test]
    fn gift_and_unlisted_products_are_not_hidden_without_a_word() {
        let file = "Handle,Title,Status,Variant Price\nmug,Mug,unlisted,9\nbowl,Bowl,Aktiv,9\npot,Pot,active,\n";
        let products = merged(file, &[]);
        assert_eq!(products[0].draft.state, ProductState::Draft);
        assert_eq!(products[0].remarks[0].line, 2);
        assert_eq!(products[1].draft.state, ProductState::Published);
        assert_eq!(products[2].draft.state, ProductState::Draft);
        assert!(products[2].remarks[0].text.contains("no price"));
    }

    #[test]
    fn a_missing_quotation_mark_is_named() {
        let rest = "c,C,X,,1\n".repeat(100);
        for row in [
            "a,\"19 inch rack,X,,1",
            "a,A,\"Halden,,1",
            "a,A,X,\"new,1",
            "a,A,X,,\"1",
            "\"a,A,X,,1",
        ] {
            let file = format!(
                "Handle,Title,Vendor,Tags,Variant Price\n{row}\n{rest}z,Z,\"X\",,1\nlamp,Lamp,X,,1\n"
            );
            let products = merged(&file, &[]);
            let (good, bad): (Vec<_>, Vec<_>) = products
                .iter()
                .partition(|merged| merged.refused.is_empty());
            assert_eq!(good.len(), 1, "{row}");
            assert_eq!(good[0].draft.handle, "lamp");
            let reason = &bad[0].refused[0].reason;
            assert!(
                reason.ends_with("is a quotation mark missing in row 2?"),
                "{reason}"
            );
        }
    }

    #[test]
    fn an_old_excel_file_in_german_is_understood() {
        let file = include_bytes!("../../tests/fixtures/excel-german.csv");
        let products = merged(file, &[]);
        let refused: Vec<_> = products.iter().flat_map(|merged| &merged.refused).collect();
        assert_eq!(refused, Vec::<&Refused>::new());
        let vase = &products[0].draft;
        assert_eq!(vase.title, "Grüne Vase");
        assert_eq!(vase.tags, ["Geschenk", "Küche"]);
        assert_eq!(
            variants(vase),
            ["V-1 Klein 19.95 EUR 450 g", "V-2 Groß 1250.00 EUR 900 g"]
        );
    }
}
