//! PrestaShop's list of products, as its import describes it and as its export writes it.

use catalog_api::messages;

use super::Source;
use crate::{
    goods::Goods,
    header::{Cell, Cells, Dictionary},
    row::{ImageCells, Row},
    values,
};

const COLUMNS: [(&str, &str); 21] = [
    (
        "product id",
        "id product|id|id du produit|id producto|produkt id|id prodotto",
    ),
    (
        "active 0 1",
        "active|status|enabled|actif 0 1|activo 0 1|aktiv 0 1|attivo 0 1|état|stato|estado",
    ),
    ("name", "nom|nombre|nome|product name"),
    (
        "categories x y z",
        "categories|category|catégories x y z|categorías x y z|kategorien x y z|categorie x y z|catégorie|categoría|kategorie",
    ),
    (
        "price tax included",
        "price tax incl|prix ttc|precio impuestos incluidos|preis inkl steuern|bruttopreis",
    ),
    (
        "price tax excluded",
        "price tax excl|prix ht|prix de base|precio impuestos excluidos|preis exkl steuern|nettopreis",
    ),
    ("reference", "référence|referencia|artikelnr|riferimento"),
    ("supplier reference", ""),
    (
        "manufacturer",
        "brand|marque|marca|marke|fabricant|fabricante",
    ),
    ("ean #", ""),
    ("upc", ""),
    ("weight", "poids|peso|gewicht"),
    ("quantity", "quantité|cantidad|menge|quantità"),
    (
        "available for order",
        "available for order 0 no 1 yes|disponible à la commande 0 non 1 oui|disponible para pedidos 0 no 1 sí",
    ),
    (
        "out of stock action",
        "action when out of stock|out of stock|action en cas de rupture de stock",
    ),
    (
        "virtual product",
        "virtual product 0 no 1 yes|is virtual|produit dématérialisé",
    ),
    (
        "summary",
        "short description|résumé|resumen|zusammenfassung|riepilogo",
    ),
    ("description", "descripción|beschreibung|descrizione"),
    (
        "tags x y z",
        "tags|étiquettes x y z|etiquetas x y z|tags x y z|tag x y z",
    ),
    (
        "url rewritten",
        "url réécrite|url reescrita|friendly url|link rewrite",
    ),
    ("image urls x y z", "image urls|image url|image|images"),
];

pub(super) fn source() -> Source {
    Source {
        name: messages::source_prestashop(),
        dictionary: Dictionary::new(&COLUMNS).with_fallback("summary", "description"),
        marks: &[
            &["product id"],
            &["name"],
            &["price tax excluded", "price tax included"],
        ],
        keys: |cells| {
            let id = cells.filled("product id").or_else(|| cells.filled("name"));
            id.into_iter().map(|id| id.text).collect()
        },
        rows,
        old_urls: super::old_urls::of_prestashop,
        join: |rows| rows,
        remark: Some(
            "PrestaShop's file can have prices without tax and future discounts. Check the prices. Combinations such as sizes are in another file",
        ),
    }
}

/// The most particular category, which stands last.
fn category(cells: &Cells<'_>) -> Option<Cell> {
    let categories = cells.get("categories x y z")?;
    let last = values::list(&categories.text).pop().unwrap_or_default();
    Some(categories.with(last))
}

fn goods(cells: &Cells<'_>) -> Goods {
    let flag = |name: &str| values::flag(&cells.filled(name)?.text);
    let is_sold_out = flag("available for order") == Some(false);
    let goods = Goods {
        needs_shipping: flag("virtual product").and_then(|is_virtual| is_virtual.then_some(false)),
        // 0 denies orders, 1 allows them, and 2 is the setting of the shop.
        allows_backorders: flag("out of stock action").filter(|_| !is_sold_out),
        ..Goods::default()
    };
    goods.with(is_sold_out.then_some(values::Availability::SoldOut))
}

fn rows(cells: &Cells<'_>) -> Vec<Row> {
    let images = cells.filled("image urls x y z").map(|urls| {
        let each = values::list(&urls.text).into_iter();
        each.map(|src| ImageCells {
            src: urls.with(src),
            alt: None,
        })
        .collect()
    });
    let barcode = cells.starting("ean").into_iter().next();
    vec![Row {
        handle: cells.filled("url rewritten"),
        title: cells.get("name"),
        description: cells
            .paragraphs("description")
            .filter(|text| !text.is_empty())
            .or_else(|| cells.paragraphs("summary")),
        vendor: cells.get("manufacturer"),
        category: category(cells),
        tags: cells.get("tags x y z"),
        published: cells.get("active 0 1"),
        sku: cells.get("reference"),
        quantity: cells.get("quantity"),
        goods: goods(cells),
        price: cells
            .filled("price tax included")
            .or_else(|| cells.get("price tax excluded")),
        weight: cells.get("weight").map(|weight| weight.in_unit("kg")),
        barcode: barcode.or_else(|| cells.get("upc")),
        images: images.unwrap_or_default(),
        ..Row::default()
    }]
}
