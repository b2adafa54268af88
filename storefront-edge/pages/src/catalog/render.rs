//! Renders a page from the catalog's response and the current stock.

use std::{collections::BTreeMap, time::Instant};

use catalog_api::{
    ListItem, OptionFacet, PageDetails, Product, ProductPage, Related, ReviewPage, Seller,
    ShopProfile, ValueFacet, VariantStock,
};
use minijinja::{Value as Values, context, value::Serde};
use orders_api::Delivery;
use serde::Serialize;
use serde_json::{Map, Value, json};
use storefront_edge_gateway::stock::LiveStock;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use super::{
    choice,
    home::{self, Aisle},
    sections,
    source::Source,
    structured,
};
use crate::{
    analytics::Event,
    categories::Categories,
    navigation::CONTACT,
    policy,
    site::{self, Site, Visit},
    view::{self, Language, Selection, View},
};

/// The rendered page, and what it depends on.
pub(super) struct Content {
    pub(super) body: Vec<u8>,
    pub(super) skus: Vec<String>,
    /// A hash of everything except the time of the stock. `None` for HTML pages, whose bytes change
    /// only with their content.
    pub(super) hash: Option<blake3::Hash>,
}

/// Further content of the home page and of a product's page.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    pub(super) related: Related,
    pub(super) reviews: Option<ReviewPage>,
    pub(super) delivery: Option<Delivery>,
    /// Some variants ship for less than `delivery` says.
    pub(super) delivery_varies: bool,
    /// The product of a page with reviews.
    pub(super) product: Option<Product>,
    pub(super) aisles: Vec<Aisle>,
    /// The first products of the collections on the home page, by id.
    pub(super) collections: BTreeMap<String, ProductPage>,
    /// The version of the blocks for which the home page has asked for its fragments.
    pub(super) home_version: Option<u64>,
    /// Some products of the seller whose page this is.
    pub(crate) goods: Vec<ListItem>,
    /// The responses with the products of the fragments. The page is outdated when one of them is.
    pub(super) sources: Vec<Source>,
    /// The number of fragments that have not arrived.
    pub(super) missing: usize,
    /// The time for another attempt, if fragments are missing.
    pub(super) retry_at: Option<Instant>,
}

/// Why the edge cannot render a page.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RenderError {
    #[error("the product has no variant with this SKU")]
    UnknownVariant,
    #[error("the product has no variant for sale")]
    NothingForSale,
    #[error("the merchant has no page with this name")]
    NoSuchPage,
    #[error("the catalog's answer is not what its contract says: {0}")]
    Source(#[from] serde_json::Error),
    #[error("a template failed: {0:#}")]
    Template(#[from] minijinja::Error),
}

/// Renders a page. If the catalog is unavailable, `stale_since` is the time of its cached response.
pub(super) fn render(
    (key, view): (&str, &View),
    source: &[u8],
    stale_since: Option<OffsetDateTime>,
    site: &Site,
    extras: &Extras,
    stock: &LiveStock,
    now: Instant,
) -> Result<Content, RenderError> {
    let categories = site.categories.get();
    let visit = Visit::new(site, key);
    let mut skus = Vec::new();
    let mut handles = BTreeMap::new();
    let mut address = format!(
        "{}{}",
        site.url,
        visit.target.split('?').next().unwrap_or_default()
    );
    let (template, content) = match view {
        View::ProductJson => return product_json(source, stock, now),
        View::Product(wanted) => {
            let mut product: Product = serde_json::from_slice(source)?;
            for variant in &mut product.variants {
                variant.stock = stock.get(variant.sku.as_str(), variant.stock.as_ref(), now);
                variant.apply_sale(site.may_compare_prices(variant.price.currency()));
            }
            let content;
            address = format!(
                "{}{}/products/{}",
                site.url,
                visit.base,
                view::encode(&product.handle)
            );
            let addresses = (site.url.as_str(), address.as_str());
            let details: PageDetails = serde_json::from_slice(source)?;
            (content, skus) = product_page(
                &product,
                &details,
                wanted,
                &categories,
                stock.is_current(now),
                addresses,
            )?;
            handles = product.handles;
            let extras = context! {
                seo_title => details.seo_title, seo_description => details.seo_description, delivery_varies => extras.delivery_varies,
                related => Serde(&extras.related), reviews => Serde(&extras.reviews), delivery => Serde(&extras.delivery)
            };
            ("product.html", context! { ..extras, ..content })
        }
        View::Reviews => {
            let reviews: ReviewPage = serde_json::from_slice(source)?;
            let product = extras.product.as_ref().ok_or(RenderError::NothingForSale)?;
            (
                "reviews.html",
                context! { reviews => Serde(&reviews), product => Serde(product) },
            )
        }
        View::Home => {
            let page: ProductPage = serde_json::from_slice(source)?;
            let content = home::content(
                site,
                visit.language,
                &page,
                &extras.aisles,
                &extras.collections,
            );
            ("home.html", content)
        }
        View::List(given) => {
            // Search engines see one page for each category, without its filters.
            if let Some((_, category)) = given.iter().find(|(name, _)| name == "category") {
                address = format!("{address}?category={}", view::encode(category));
            }
            let shop_content = site.content.get();
            let collection = view::collection(given)
                .map(|id| shop_content.collection(id).ok_or(RenderError::NoSuchPage))
                .transpose()?;
            let own = |texts| {
                site::text(texts, visit.language, site.first_language()).unwrap_or_default()
            };
            let collection = collection.map(|collection| ShownCollection {
                id: &collection.id,
                title: own(&collection.title),
                text: own(&collection.text),
                image: collection.image.as_deref(),
                path: view::collection_page(&collection.id),
            });
            let page: ProductPage = serde_json::from_slice(source)?;
            let list = list_page(&page, given, &categories, visit.language, collection);
            ("list.html", list)
        }
        View::Seller(_) => {
            let seller: Seller = serde_json::from_slice(source)?;
            (
                "seller.html",
                context! { seller => Serde(&seller), goods => Serde(&extras.goods) },
            )
        }
        View::Ranking => {
            let page: ProductPage = serde_json::from_slice(source)?;
            if !page.facets.has_sellers {
                return Err(RenderError::NoSuchPage);
            }
            ("ranking.html", context! {})
        }
        View::Own(name) if name == CONTACT && site.brand().has_contact_page() => {
            ("contact.html", context! {})
        }
        View::Own(name) => {
            let profile: ShopProfile = serde_json::from_slice(source)?;
            let page = profile.pages.get(name).ok_or(RenderError::NoSuchPage)?;
            let own = |texts| {
                site::text(texts, visit.language, site.first_language()).unwrap_or_default()
            };
            (
                "own.html",
                context! { name, title => own(&page.title), text => own(&page.text) },
            )
        }
    };
    let covered = stale_since.map(|at| at.format(&Rfc3339).unwrap_or_default());
    let content =
        context! { covered, address, is_sensitive => policy::is_sensitive(key), ..content };
    let body = site
        .render(&visit, template, content, Some(&handles))?
        .into_bytes();
    Ok(Content {
        body,
        skus,
        hash: None,
    })
}

/// Also returns the SKUs whose stock the page shows.
fn product_page(
    product: &Product,
    details: &PageDetails,
    wanted: &Selection,
    categories: &Categories,
    is_current: bool,
    addresses: (&str, &str),
) -> Result<(Values, Vec<String>), RenderError> {
    let choice = choice::choose(product, wanted).ok_or(RenderError::UnknownVariant)?;
    let skus = choice
        .offers
        .iter()
        .map(|offer| offer.variant.sku.to_string())
        .collect();
    let lowest = choice
        .offers
        .iter()
        .map(|offer| offer.variant.price)
        .min_by_key(|price| price.amount());
    let lowest = lowest.ok_or(RenderError::NothingForSale)?;
    let crumbs = product
        .category
        .as_deref()
        .map(|names| categories.path_of(names))
        .unwrap_or_default();
    let chosen = choice.offers.iter().find(|offer| offer.is_chosen);
    let viewed = chosen.or(choice.offers.first());
    let viewed = viewed.and_then(|offer| Event::view_item(product, &offer.variant));
    let content = context! {
        analytics => Serde(viewed.as_slice()),
        product => Serde(product),
        choice => Serde(&choice),
        quantity => wanted.quantity.unwrap_or(1),
        sections => Serde(sections::divide(&product.description)),
        crumbs => Serde(&crumbs),
        section => crumbs.first().map(|category| category.slug.as_str()),
        lowest => Serde(lowest),
        has_one_price => choice.offers.iter().all(|offer| offer.variant.price == lowest),
        is_current,
        structured => Serde(structured::data(product, details, (&choice.offers, &choice.images), &crumbs, addresses)),
    };
    Ok((content, skus))
}

/// Values of a brand or an option, as boxes that the shopper can tick.
#[derive(Serialize)]
struct Facet<'a> {
    /// The query parameter.
    name: &'static str,
    /// The name of the option in the language of the page. Empty for brands and sellers.
    title: &'a str,
    chosen: usize,
    values: Vec<Value>,
}

impl<'a> Facet<'a> {
    fn new(
        name: &'static str,
        title: &'a str,
        values: &[ValueFacet],
        given: &[(String, String)],
    ) -> Self {
        let prefix = if title.is_empty() {
            String::new()
        } else {
            format!("{title}:")
        };
        let chosen = given
            .iter()
            .filter(|(known, _)| known == name)
            .filter_map(|(_, value)| value.strip_prefix(&prefix));
        let chosen: Vec<&str> = chosen.collect();
        let shown = |value: &str, label: Option<&str>, count| {
            let is_chosen = chosen.contains(&value);
            json!({"value": format!("{prefix}{value}"), "label": label.unwrap_or(value), "count": count, "is_chosen": is_chosen})
        };
        // The catalog lists the most frequent values. A chosen one has to stay in the form.
        let others = chosen
            .iter()
            .filter(|label| !values.iter().any(|value| value.value == **label));
        let values = others.map(|value| shown(value, None, None)).chain(
            values
                .iter()
                .map(|value| shown(&value.value, value.label.as_deref(), Some(value.count))),
        );
        Self {
            name,
            title,
            chosen: chosen.len(),
            values: values.collect(),
        }
    }

    fn of_option(option: &'a OptionFacet, given: &[(String, String)]) -> Self {
        let facet = Self::new("option", &option.name, &option.values, given);
        Self {
            title: option.label.as_ref().unwrap_or(&option.name),
            ..facet
        }
    }
}

/// The name of a filter such as `Color:Moss`. Names and values can contain colons.
fn option_label(option: &str, page: &ProductPage) -> String {
    let mut known = page.facets.options.iter();
    let of_facet = known.find_map(|facet| {
        let value = option.strip_prefix(&facet.name)?.strip_prefix(':')?;
        let listed = facet.values.iter().find(|listed| listed.value == value);
        let label = listed.and_then(|listed| listed.label.as_deref());
        let name = facet.label.as_ref().unwrap_or(&facet.name);
        Some((name.as_str(), label.unwrap_or(value)))
    });
    match of_facet.or_else(|| option.split_once(':')) {
        Some((name, value)) => format!("{}: {value}", name.trim_end_matches(':')),
        None => option.to_owned(),
    }
}

#[derive(Serialize)]
struct ShownCollection<'a> {
    id: &'a str,
    title: &'a str,
    text: &'a str,
    image: Option<&'a str>,
    path: String,
}

fn list_page(
    page: &ProductPage,
    given: &[(String, String)],
    categories: &Categories,
    language: Language,
    collection: Option<ShownCollection<'_>>,
) -> Values {
    let value = |name: &str| {
        given
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, value)| value.as_str())
            .unwrap_or_default()
    };
    let asked: Map<String, Value> = view::LIST
        .iter()
        .map(|name| ((*name).to_owned(), value(name).into()))
        .collect();
    let crumbs = categories.path_to(value("category"));
    let below = categories.below(value("category"));
    let price = |name| view::price(value(name), value("currency"), language);
    let options = page
        .facets
        .options
        .iter()
        .map(|option| Facet::of_option(option, given));
    let chosen = given.iter().filter(|(name, _)| name == "option");
    let option_labels: BTreeMap<&str, String> = chosen
        .map(|(_, option)| (option.as_str(), option_label(option, page)))
        .collect();
    let mut facets = vec![Facet::new("brand", "", &page.facets.brands, given)];
    facets.extend(options);
    facets.retain(|facet| facet.values.len() > 1 || facet.chosen > 0);
    // A single seller is a choice, too, if the shop has goods of its own in the list.
    let sellers = Facet::new("seller", "", &page.facets.sellers, given);
    let is_choice = |seller: &ValueFacet| seller.count < page.facets.total;
    if sellers.chosen > 0 || page.facets.sellers.iter().any(is_choice) {
        facets.insert(0, sellers);
    }
    let seller_names: BTreeMap<_, _> = page
        .facets
        .sellers
        .iter()
        .map(|seller| (&seller.value, &seller.label))
        .collect();
    // As a step of the path, a collection also has its title in a template without `collection`.
    let steps = collection
        .iter()
        .map(|shown| json!({"slug": "", "name": shown.title}));
    let steps: Vec<Value> = steps
        .chain(crumbs.iter().map(|category| json!(category)))
        .collect();
    let collection = match &collection {
        Some(shown) => context! { collection => Serde(shown) },
        None => context! {},
    };
    context! {
        page => Serde(page),
        given => Serde(given),
        asked => Serde(&asked),
        q => value("q"),
        section => crumbs.first().map(|category| category.slug.as_str()),
        crumbs => Serde(&steps),
        below => Serde(&below),
        facets => Serde(&facets),
        seller_names => Serde(seller_names),
        option_labels => Serde(option_labels),
        min_price => Serde(price("min_price")),
        max_price => Serde(price("max_price")),
        ..collection
    }
}

/// Replaces the stock in the catalog's response. Fields that this version does not know stay,
/// because a newer catalog may send them.
fn product_json(source: &[u8], stock: &LiveStock, now: Instant) -> Result<Content, RenderError> {
    let Ok(mut product) = serde_json::from_slice::<Value>(source) else {
        return Ok(Content {
            body: source.to_vec(),
            skus: Vec::new(),
            hash: None,
        });
    };
    let mut skus = Vec::new();
    let mut hasher = blake3::Hasher::new();
    hasher
        .update(source)
        .update(&[u8::from(stock.is_current(now))]);
    let variants = product.get_mut("variants").and_then(Value::as_array_mut);
    for variant in variants.into_iter().flatten() {
        let Some(sku) = variant
            .get("sku")
            .and_then(Value::as_str)
            .map(str::to_owned)
        else {
            continue;
        };
        let from_catalog: Option<VariantStock> = variant
            .get("stock")
            .and_then(|stock| serde_json::from_value(stock.clone()).ok());
        if let Some(stock) = stock.get(&sku, from_catalog.as_ref(), now) {
            hasher
                .update(&stock.available.to_le_bytes())
                .update(&[u8::from(stock.made_later)]);
            variant["stock"] = serde_json::to_value(&stock)?;
        }
        skus.push(sku);
    }
    Ok(Content {
        body: serde_json::to_vec(&product)?,
        skus,
        hash: Some(hasher.finalize()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_have_the_words_of_the_page_and_the_values_of_the_merchant() {
        let moss = json!({"value": "Moss", "label": "Moos", "count": 2});
        let color = json!({"name": "Color", "label": "Farbe", "values": [moss]});
        let facets = json!({"total": 2, "categories": [], "price": null, "options": [color]});
        let page = json!({"items": [], "next_cursor": null, "facets": facets});
        let page: ProductPage = serde_json::from_value(page).unwrap();
        assert_eq!(option_label("Color:Moss", &page), "Farbe: Moos");
        assert_eq!(option_label("Color:Sand", &page), "Farbe: Sand");
        let given = [("option".to_owned(), "Color:Moss".to_owned())];
        let facet = Facet::of_option(&page.facets.options[0], &given);
        assert_eq!(facet.title, "Farbe");
        assert_eq!(facet.values[0]["label"], "Moos");
        assert_eq!(facet.values[0]["value"], "Color:Moss");
        assert_eq!(facet.values[0]["is_chosen"], true);
    }
}
