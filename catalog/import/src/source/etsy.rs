//! Etsy's list of listings. One row has all variations of a listing, which share its price.

use catalog_api::messages;
use catalog_products::rules::{MAX_TEXT, MAX_VARIANTS};

use super::Source;
use crate::{
    goods::Goods,
    header::{Cell, Cells, Dictionary},
    row::{ImageCells, OptionCells, Row, RowKind},
    values,
};

const COLUMNS: [(&str, &str); 13] = [
    ("title", "titel|titre|título|titolo|titulo|tytuł"),
    (
        "description",
        "beschreibung|descripción|descrizione|descrição|beschrijving|opis",
    ),
    ("price", "preis|prix|precio|prezzo|preço|prijs|cena"),
    (
        "currency code",
        "währungscode|währung|code devise|código de moneda|codice valuta|código da moeda|valutacode|kod waluty",
    ),
    (
        "quantity",
        "menge|anzahl|quantité|cantidad|quantità|quantidade|aantal|ilość",
    ),
    ("tags", "tag|schlagwörter|étiquettes|etiquetas|tagi"),
    (
        "materials",
        "materialien|matériaux|materiales|materiali|materiais|materialen|materiały",
    ),
    (
        "image #",
        "bild #|imagen #|immagine #|imagem #|afbeelding #|obraz #",
    ),
    (
        "variation # type",
        "variante # typ|variationstyp #|type variation #|type de variation #|tipo de variación #|tipo variante #|variatie # type",
    ),
    (
        "variation # name",
        "variante # name|nom variation #|nom de la variation #|nombre de la variación #|nome variante #|variatie # naam",
    ),
    (
        "variation # values",
        "variante # werte|valeurs variation #|valeurs de la variation #|valores de la variación #|valori variante #|variatie # waarden",
    ),
    ("sku", ""),
    ("listing id", ""),
];

/// A listing has at most two kinds of variations.
const KINDS: [usize; 2] = [1, 2];

pub(super) fn source() -> Source {
    Source {
        name: messages::source_etsy(),
        dictionary: Dictionary::new(&COLUMNS),
        marks: &[
            &["title"],
            &["price"],
            &["currency code", "materials"],
            &[
                "image 1",
                "variation 1 type",
                "variation 1 name",
                "materials",
            ],
        ],
        // Each row is a listing, and two of them can have the same title.
        keys: |cells| vec![cells.row.number.to_string()],
        rows,
        old_urls: |_, _| Vec::new(),
        join: |rows| rows,
        remark: Some(
            "Etsy's file has one price and one quantity for all variations of a listing. Check the prices, and count the stock of each variation",
        ),
    }
}

/// Cuts a cell that every variation copies. What was too long still is, so the product is refused.
fn capped(cell: Cell) -> Cell {
    cell.with(cell.text.chars().take(2 * MAX_TEXT).collect::<String>())
}

/// The name and the values of each kind of variation.
fn kinds(cells: &Cells<'_>) -> Vec<(Cell, Vec<Cell>)> {
    let kind = |nth: &usize| {
        let values = cells.filled(&format!("variation {nth} values"))?;
        let name = cells
            .filled(&format!("variation {nth} name"))
            .or_else(|| cells.filled(&format!("variation {nth} type")));
        let each = values::list(&values.text);
        let each = each
            .iter()
            .take(MAX_VARIANTS + 1)
            .map(|value| capped(values.with(value)))
            .collect();
        Some((name.map_or_else(|| values.with("Variation"), capped), each))
    };
    KINDS.iter().filter_map(kind).collect()
}

fn rows(cells: &Cells<'_>) -> Vec<Row> {
    let kinds = kinds(cells);
    let mut variations: Vec<Vec<OptionCells>> = vec![Vec::new()];
    for (name, values) in &kinds {
        let option = |value: &Cell| OptionCells {
            name: Some(name.clone()),
            value: Some(value.clone()),
        };
        let with_each = |before: &Vec<OptionCells>| {
            let each = values
                .iter()
                .map(|value| [&before[..], &[option(value)]].concat());
            each.collect::<Vec<_>>()
        };
        // One more than the limit is enough to refuse the product.
        let combined = variations.iter().flat_map(with_each);
        variations = combined.take(MAX_VARIANTS + 1).collect();
    }
    let skus = cells.get("sku").map(|skus| {
        let each = values::list(&skus.text);
        (skus, each)
    });
    let sku = |nth: usize| {
        let (cell, each) = skus.as_ref()?;
        let own = each.get(nth).filter(|_| each.len() == variations.len());
        Some(cell.with(own.map(String::as_str).unwrap_or_default()))
    };
    let image = |src: Cell| ImageCells { src, alt: None };
    let is_single = variations.len() == 1;
    let price = cells.get("price").map(capped);
    let currency = cells.get("currency code").map(capped);
    // The variations share the quantity, so each has a limit.
    let goods = Goods {
        is_tracked: cells.filled("quantity").map(|_| true),
        ..Goods::default()
    };
    let row = |(nth, options)| Row {
        goods,
        kind: RowKind::Variant,
        options: Vec::clone(options),
        sku: sku(nth),
        price: price.clone(),
        currency: currency.clone(),
        ..Row::default()
    };
    let mut rows: Vec<Row> = variations.iter().enumerate().map(row).collect();
    if let Some(first) = rows.first_mut() {
        first.kind = RowKind::Both;
        first.title = cells.get("title");
        first.description = cells
            .paragraphs("description")
            .map(|text| text.with(values::html(&text.text)));
        first.tags = cells
            .get("tags")
            .map(|tags| tags.with(tags.text.replace('_', " ")));
        first.quantity = cells.get("quantity").filter(|_| is_single);
        first.images = cells.starting("image").into_iter().map(image).collect();
    }
    rows
}
