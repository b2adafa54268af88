//! Selects the variants that a product's page offers at once. Pure.
//!
//! Products come with up to three options of any name, and each is a row on the page. One option,
//! mostly the size, has radio buttons. The others are links, and their values together are a look,
//! such as `Moss` or `Moss / Linen`. The page offers the variants of one look.

#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

use std::collections::BTreeMap;

use catalog_api::{Image, Product, Variant, image_option};
use serde::Serialize;

use crate::view::Selection;

/// Names of the option that shoppers should choose themselves, without a default.
const SIZE: [&str; 4] = ["size", "größe", "taille", "talla"];

/// Between the values of two options.
const SEPARATOR: &str = " / ";

/// An option that is chosen by link.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Row {
    name: String,
    values: Vec<Link>,
}

/// A value in a row.
#[derive(Debug, PartialEq, Serialize)]
struct Link {
    name: String,
    /// The look with this value that is most like the chosen one.
    look: String,
    /// Only if this option decides about the image.
    image: Option<Image>,
    is_chosen: bool,
}

/// A combination of the options that are chosen by link.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Look {
    pub(super) name: String,
    /// The variant with this value that is most like the chosen one.
    pub(super) sku: String,
    pub(super) image: Option<Image>,
    pub(super) is_chosen: bool,
}

/// One radio button.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Offer {
    pub(super) label: String,
    pub(super) variant: Variant,
    /// The shopper's choice, or else the first one in stock. A merchant's theme may select it.
    pub(super) is_chosen: bool,
    /// The shopper has chosen it, or there is no other one.
    pub(super) is_wanted: bool,
}

/// What the shopper has chosen, but cannot have in this color.
#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Gone {
    name: String,
    /// Otherwise it was never made.
    is_sold_out: bool,
}

#[derive(Debug, PartialEq, Serialize)]
pub(super) struct Choice {
    pub(super) rows: Vec<Row>,
    /// Names of the options in `rows`. A merchant's theme may show them as one row of `looks`.
    pub(super) look: String,
    pub(super) looks: Vec<Look>,
    /// Name of the option with radio buttons.
    pub(super) label: String,
    pub(super) offers: Vec<Offer>,
    /// The product has more than one value of that option, so the shopper has to choose.
    pub(super) has_choice: bool,
    /// One of the offers is in stock.
    pub(super) can_buy: bool,
    pub(super) gone: Option<Gone>,
    pub(super) images: Vec<Image>,
}

fn value(variant: &Variant, option: usize) -> &str {
    variant
        .options
        .get(option)
        .map_or("", |option| option.value.as_str())
}

/// The variant's values of these options.
fn values(variant: &Variant, options: &[usize]) -> String {
    let values = options.iter().map(|option| value(variant, *option));
    values.collect::<Vec<_>>().join(SEPARATOR)
}

fn names(product: &Product, options: &[usize]) -> String {
    let names = options
        .iter()
        .filter_map(|option| product.options.get(*option))
        .map(|option| option.name.as_str());
    names.collect::<Vec<_>>().join(SEPARATOR)
}

fn agree(variant: &Variant, other: &Variant, options: &[usize]) -> bool {
    let mut options = options.iter();
    options.all(|option| value(variant, *option) == value(other, *option))
}

fn is_sold_out(variant: &Variant) -> bool {
    variant
        .stock
        .as_ref()
        .is_some_and(|stock| stock.available == 0)
}

/// The option that decides which image a variant has.
fn with_images(product: &Product) -> Option<usize> {
    let images = product.variants.iter().map(|variant| {
        let image = variant.image.as_ref().map(|image| image.src.as_str());
        (&variant.options[..], image)
    });
    image_option(&images.collect::<Vec<_>>())
}

/// Returns the options that are chosen by link, and the others.
fn divide(product: &Product, with_images: Option<usize>) -> (Vec<usize>, Vec<usize>) {
    let all = 0..product.options.len();
    let [first, _, ..] = &product.variants[..] else {
        return (Vec::new(), all.collect());
    };
    let rank = |option: &usize| {
        let mut variants = product.variants.iter();
        let varies = variants.any(|variant| !agree(variant, first, &[*option]));
        let name = product.options[*option].name.to_lowercase();
        (varies, SIZE.contains(&name.as_str()))
    };
    let plain = all.clone().filter(|option| Some(*option) != with_images);
    let by_button = plain.max_by_key(rank);
    all.partition(|option| Some(*option) != by_button)
}

/// A variant of the look that a link names. A link may also name the value of a single option.
fn of_look<'a>(variants: &'a [Variant], by_link: &[usize], look: &str) -> Option<&'a Variant> {
    let is_named = |variant: &&Variant| values(variant, by_link) == look;
    let has_value = |variant: &&Variant| variant.options.iter().any(|option| option.value == look);
    let named = variants.iter().find(is_named);
    named.or_else(|| variants.iter().find(has_value))
}

/// Offers what goes with the shopper's choice. Returns `None` if the product has nothing like it.
pub(super) fn choose(product: &Product, wanted: &Selection) -> Option<Choice> {
    let variants = &product.variants;
    let known = wanted
        .variant
        .as_deref()
        .map(|sku| variants.iter().find(|variant| variant.sku.as_str() == sku));
    if known == Some(None) && wanted.look.is_none() {
        return None;
    }
    let known = known.flatten();
    let with_images = with_images(product);
    let (by_link, others) = divide(product, with_images);
    // Lists show the first image, so a product with images of its looks opens with that one.
    let in_stock = variants.iter().find(|variant| !is_sold_out(variant));
    let by_default = in_stock
        .filter(|_| with_images.is_none())
        .or(variants.first());
    let shown = match &wanted.look {
        Some(look) => Some(of_look(variants, &by_link, look)?),
        None => known.or(by_default),
    };
    let is_shown = |variant: &Variant| shown.is_some_and(|shown| agree(variant, shown, &by_link));
    let group: Vec<&Variant> = variants
        .iter()
        .filter(|variant| is_shown(variant))
        .collect();
    let is_like = |variant: &Variant, other: &Variant| agree(variant, other, &others);
    let label_of = |variant: &Variant| match others.is_empty() {
        true => variant.title.clone(),
        false => values(variant, &others),
    };
    // Another color keeps the size.
    let asked = known.and_then(|known| match wanted.look {
        None => Some(known),
        Some(_) => group.iter().copied().find(|other| is_like(other, known)),
    });
    let is_only =
        |one: &&Variant| group.len() == 1 && variants.iter().all(|variant| is_like(variant, one));
    let only = group.first().copied().filter(is_only);
    let wanted = asked.or(only).filter(|variant| !is_sold_out(variant));
    let gone = known
        .filter(|_| wanted.is_none() && only.is_none())
        .map(|known| Gone {
            name: label_of(known),
            is_sold_out: asked.is_some(),
        });
    let available = group.iter().copied().find(|variant| !is_sold_out(variant));
    let chosen = wanted.or(available);
    let like = asked.or(chosen).or(group.first().copied());
    let offer = |variant: &&Variant| Offer {
        label: label_of(variant),
        variant: (*variant).clone(),
        is_chosen: chosen.is_some_and(|chosen| chosen.sku == variant.sku),
        is_wanted: wanted.is_some_and(|wanted| wanted.sku == variant.sku),
    };
    let row = |option: &usize| {
        let links = links(variants, &by_link, *option, shown?, with_images);
        Some(Row {
            name: names(product, &[*option]),
            values: links,
        })
    };
    Some(Choice {
        rows: by_link.iter().filter_map(row).collect(),
        look: names(product, &by_link),
        looks: looks(variants, &by_link, is_shown, |variant| {
            like.is_some_and(|like| is_like(variant, like))
        }),
        label: names(product, &others),
        offers: group.iter().map(offer).collect(),
        has_choice: only.is_none(),
        can_buy: available.is_some(),
        gone,
        images: images(product, like),
    })
}

/// Groups variants by their values of these options, in the order of the product.
fn grouped<'a>(variants: &'a [Variant], options: &[usize]) -> Vec<(String, Vec<&'a Variant>)> {
    let mut places: BTreeMap<String, usize> = BTreeMap::new();
    let mut groups: Vec<(String, Vec<&Variant>)> = Vec::new();
    for variant in variants {
        let place = places.entry(values(variant, options));
        let place = *place.or_insert_with_key(|name| {
            groups.push((name.clone(), Vec::new()));
            groups.len() - 1
        });
        groups[place].1.push(variant);
    }
    groups
}

/// The values of one option. Each link keeps the other values of the shown look, if it can.
fn links(
    variants: &[Variant],
    by_link: &[usize],
    option: usize,
    shown: &Variant,
    with_images: Option<usize>,
) -> Vec<Link> {
    let kept = by_link.iter().copied().filter(|other| *other != option);
    let kept: Vec<usize> = kept.collect();
    let link = |(name, same): (String, Vec<&Variant>)| {
        let nearest = same.iter().find(|variant| agree(variant, shown, &kept));
        let variant = nearest.unwrap_or(&same[0]);
        Link {
            look: values(variant, by_link),
            image: variant
                .image
                .clone()
                .filter(|_| with_images == Some(option)),
            is_chosen: name == value(shown, option),
            name,
        }
    };
    grouped(variants, &[option]).into_iter().map(link).collect()
}

/// `is_like` finds the variant that differs from the chosen one only in its look.
fn looks(
    variants: &[Variant],
    by_link: &[usize],
    is_shown: impl Fn(&Variant) -> bool,
    is_like: impl Fn(&Variant) -> bool,
) -> Vec<Look> {
    if by_link.is_empty() {
        return Vec::new();
    }
    let look = |(name, same): (String, Vec<&Variant>)| {
        let like = same.iter().find(|other| is_like(other));
        Look {
            name,
            sku: like.unwrap_or(&same[0]).sku.to_string(),
            image: same[0].image.clone(),
            is_chosen: is_shown(same[0]),
        }
    };
    grouped(variants, by_link).into_iter().map(look).collect()
}

/// The chosen variant's image, then those of the product that do not show another variant.
fn images(product: &Product, chosen: Option<&Variant>) -> Vec<Image> {
    let own = chosen.and_then(|variant| variant.image.clone());
    let is_shared = |image: &&Image| {
        let mut shown = product
            .variants
            .iter()
            .filter_map(|variant| variant.image.as_ref());
        own.is_none() || !shown.any(|of_variant| of_variant.src == image.src)
    };
    own.iter()
        .chain(product.images.iter().filter(is_shared))
        .cloned()
        .collect()
}

#[cfg(test)]
mod tests {

    use catalog_api::{ProductOption, Supply, VariantOption, VariantStock};
    use storefront_types::{Currency, Money, Sku};
    use time::OffsetDateTime;

    use super::*;

    fn variant(options: &[(&str, &str)], image: Option<&str>, available: u64) -> Variant {
        let sku = options
            .iter()
            .map(|(_, value)| *value)
            .collect::<Vec<_>>()
            .join("-");
        Variant {
            sku: Sku::parse(&sku).unwrap(),
            title: sku,
            options: options
                .iter()
                .map(|(name, value)| VariantOption {
                    name: (*name).into(),
                    value: (*value).into(),
                })
                .collect(),
            price: Money::new(100, Currency::USD),
            sale_price: None,
            compare_at_price: None,
            lowest_price: None,
            unit_price: None,
            image: image.map(|src| Image {
                src: src.to_owned(),
                alt: None,
            }),
            stock: Some(VariantStock {
                available,
                made_later: false,
                as_of: OffsetDateTime::UNIX_EPOCH,
            }),
            supply: Supply::Counted,
            no_shipping: false,
            backorder_days: None,
        }
    }

    fn product(variants: Vec<Variant>, images: &[&str]) -> Product {
        let options = variants[0].options.iter().map(|option| ProductOption {
            name: option.name.clone(),
            values: vec![],
        });
        let images = images.iter().map(|src| Image {
            src: (*src).to_owned(),
            alt: None,
        });
        let product = serde_json::json!({
            "id": "01910000-0000-7000-8000-000000000001", "handle": "x", "title": "X",
            "description": "", "tags": [], "options": options.collect::<Vec<_>>(),
            "images": images.collect::<Vec<_>>(), "variants": variants,
        });
        serde_json::from_value(product).unwrap()
    }

    fn sku(sku: &str) -> Selection {
        Selection {
            variant: Some(sku.to_owned()),
            ..Selection::default()
        }
    }

    fn labels(choice: &Choice) -> Vec<(&str, bool)> {
        choice
            .offers
            .iter()
            .map(|offer| (offer.label.as_str(), offer.is_chosen))
            .collect()
    }

    #[test]
    fn colors_are_links_and_sizes_are_buttons_in_any_order_of_options() {
        let of = |size, color: &'static str, image, left| {
            variant(&[("Size", size), ("Color", color)], Some(image), left)
        };
        let coat = product(
            vec![
                of("S", "Moss", "moss", 0),
                of("S", "Ink", "ink", 1),
                of("M", "Moss", "moss", 2),
                of("M", "Ink", "ink", 0),
            ],
            &["moss", "ink", "collar"],
        );
        let choice = choose(&coat, &Selection::default()).unwrap();
        assert_eq!(choice.look.as_str(), "Color");
        assert_eq!(choice.label.as_str(), "Size");
        assert_eq!(
            labels(&choice),
            [("S", false), ("M", true)],
            "what is sold out is not chosen for the shopper"
        );
        assert_eq!(
            choice
                .images
                .iter()
                .map(|image| image.src.as_str())
                .collect::<Vec<_>>(),
            ["moss", "collar"]
        );
        let choice = choose(&coat, &sku("M-Ink")).unwrap();
        assert_eq!(
            choice
                .looks
                .iter()
                .map(|look| (look.sku.as_str(), look.is_chosen))
                .collect::<Vec<_>>(),
            [("M-Moss", false), ("M-Ink", true)]
        );
        assert_eq!(labels(&choice), vec![("S", true), ("M", false)]);
        assert_eq!(choice.images[0].src.as_str(), "ink");
        assert_eq!(choose(&coat, &sku("M-Red")), None);
    }

    /// The values that the shopper has chosen.
    fn wanted(choice: &Choice) -> Vec<&str> {
        let wanted = choice.offers.iter().filter(|offer| offer.is_wanted);
        wanted.map(|offer| offer.label.as_str()).collect()
    }

    #[test]
    fn another_color_keeps_the_size_and_nobody_gets_a_size_without_choosing_it() {
        let of = |size, color: &'static str, left| {
            variant(&[("Color", color), ("Size", size)], Some(color), left)
        };
        let shirt = product(
            vec![
                of("S", "Moss", 1),
                of("L", "Moss", 1),
                of("S", "Clay", 1),
                of("L", "Clay", 1),
                of("S", "Ink", 1),
                of("L", "Ink", 0),
                of("S", "Sand", 1),
            ],
            &[],
        );
        let first = choose(&shirt, &Selection::default()).unwrap();
        assert_eq!(wanted(&first), [""; 0]);
        assert!(first.can_buy && first.gone.is_none());
        let in_color = |look: &str| {
            let wanted = Selection {
                look: Some(look.to_owned()),
                ..sku("Moss-L")
            };
            choose(&shirt, &wanted)
        };
        let clay = in_color("Clay").unwrap();
        assert_eq!(wanted(&clay), ["L"]);
        assert_eq!(clay.images[0].src, "Clay");
        let gone = |name: &str, is_sold_out| {
            let name = name.to_owned();
            Some(Gone { name, is_sold_out })
        };
        let ink = in_color("Ink").unwrap();
        assert_eq!(wanted(&ink), [""; 0]);
        assert_eq!(ink.gone, gone("L", true));
        let sand = in_color("Sand").unwrap();
        assert_eq!(
            wanted(&sand),
            [""; 0],
            "a small shirt instead of a large one"
        );
        assert_eq!(sand.gone, gone("L", false));
        assert_eq!(choose(&shirt, &sku("Ink-L")).unwrap().gone, gone("L", true));
        assert_eq!(in_color("Red"), None);
    }

    #[test]
    fn products_without_images_of_variants_have_a_row_for_each_option() {
        let plain = product(vec![variant(&[("Title", "Default")], None, 1)], &["a", "b"]);
        let choice = choose(&plain, &Selection::default()).unwrap();
        assert_eq!(labels(&choice), vec![("Default", true)]);
        assert_eq!(choice.looks.len(), 0);
        assert_eq!(choice.images.len(), 2);
        let many = (0..100).map(|nth| {
            let size = format!("s{}", nth / 10);
            let cloth = format!("c{}", nth % 10);
            variant(&[("Size", &size), ("Cloth", &cloth)], None, 1)
        });
        let choice = choose(&product(many.collect(), &[]), &sku("s3-c4")).unwrap();
        assert_eq!(choice.look.as_str(), "Cloth");
        assert_eq!(choice.looks.len(), 10);
        assert_eq!(choice.offers.len(), 10);
        assert!(choice.looks[4].is_chosen && choice.offers[3].is_chosen);
    }

    #[test]
    fn a_link_keeps_the_other_options_unless_that_combination_is_not_made() {
        let of = |size, color, cloth, left| {
            let options = [("Size", size), ("Color", color), ("Cloth", cloth)];
            variant(&options, None, left)
        };
        let shirt = product(
            vec![
                of("S", "Red", "Wool", 0),
                of("S", "Red", "Silk", 1),
                of("M", "Red", "Silk", 1),
                of("M", "Blue", "Wool", 1),
                of("M", "Blue", "Silk", 1),
                of("M", "Green", "Wool", 1),
            ],
            &[],
        );
        let first = choose(&shirt, &Selection::default()).unwrap();
        let looks = |row: &Row| -> Vec<String> {
            row.values.iter().map(|link| link.look.clone()).collect()
        };
        assert_eq!(
            looks(&first.rows[0]),
            ["Red / Silk", "Blue / Silk", "Green / Wool"],
            "the page opens with a look that is in stock"
        );
        assert_eq!(looks(&first.rows[1]), ["Red / Wool", "Red / Silk"]);
        assert_eq!(first.label, "Size");
        for (look, expected) in [("Blue / Silk", "M-Blue-Silk"), ("Blue", "M-Blue-Wool")] {
            let wanted = Selection {
                look: Some(look.to_owned()),
                ..sku("M-Red-Silk")
            };
            let choice = choose(&shirt, &wanted).unwrap();
            assert!(choice.offers[0].is_wanted, "{look}");
            assert_eq!(choice.offers[0].variant.sku.as_str(), expected);
        }
    }
}
