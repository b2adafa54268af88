//! Shopify's product export of both generations, our own export, and tables that people make. They
//! have one row for each variant.

use catalog_api::messages;

use super::{Source, woocommerce};
use crate::{
    goods::Goods,
    header::{Cell, Cells, Dictionary, filled},
    row::{ImageCells, OptionCells, Row},
    sale, values,
};

/// The English names are also those to which a merchant can assign columns.
const COLUMNS: [(&str, &str); 48] = [
    ("handle", "url handle|slug|permalink"),
    (
        "title",
        "name|product name|product title|product|item name|titel|produktname|produkttitel|artikelname|bezeichnung|artikelbezeichnung|\
         produktbezeichnung|titre|nom|nom du produit|désignation|título|nombre|nombre del producto|titolo|nome|nome prodotto|nome do produto|\
         naam|productnaam|nazwa|nazwa produktu|название|наименование|namn|produktnamn|navn|商品名|商品名称|상품명",
    ),
    (
        "description",
        "body html|body|product description|long description|beschreibung|produktbeschreibung|descripción|descrizione|descrição|\
         omschrijving|beschrijving|opis|описание|beskrivning|beskrivelse|商品説明",
    ),
    (
        "vendor",
        "brand|manufacturer|marke|hersteller|marque|fabricant|marca|fabricante|produttore|merk|producent|marka|бренд|производитель",
    ),
    (
        "category",
        "product category|standardized product type|standard product type|categories|kategorien|google shopping google product category|kategorie|warengruppe|produktkategorie|catégorie|categoría|categoria|\
         categorie|kategoria|категория",
    ),
    ("type", "product type|custom product type|produkttyp"),
    (
        "tags",
        "tag|schlagwörter|étiquettes|etiquetas|etichette|tagi|метки",
    ),
    (
        "published",
        "published on online store|veröffentlicht|publié|publicado|pubblicato|gepubliceerd|опубликован",
    ),
    ("status", "state|estado|stato|statut"),
    ("option # name", ""),
    ("option # value", ""),
    ("color", "colour|farbe|couleur|colore|kleur|kolor|цвет"),
    (
        "size",
        "größe|groesse|taille|talla|taglia|tamanho|maat|rozmiar|размер",
    ),
    (
        "sku",
        "variant sku|article number|item number|item no|product code|part number|artikelnummer|artikel nr|art nr|artikelnr|référence|\
         reference|ugs|referencia|codice|codice articolo|referência|artikelcode|indeks|артикул|品番",
    ),
    (
        "quantity",
        "variant inventory qty|inventory quantity|qty|stock|stock quantity|on hand|inventory|available quantity|quantity available|quantity in stock|units in stock|menge|bestand|lagerbestand|anzahl|lager|\
         quantité|cantidad|existencias|inventario|quantità|giacenza|quantidade|estoque|aantal|voorraad|ilość|stan|количество|остаток|在庫数",
    ),
    (
        "price",
        "variant price|regular price|regulärer preis|unit price|selling price|sales price|retail price|preis|verkaufspreis|vk|vk preis|vk brutto|prix|prix ttc|\
         prix de vente|precio|precio de venta|prezzo|prezzo di vendita|preço|prijs|verkoopprijs|cena|cena brutto|цена|pris|価格|가격",
    ),
    (
        "currency",
        "currency code|währung|devise|moneda|valuta|waluta|валюта",
    ),
    ("sale price", "special price|angebotspreis|aktionspreis"),
    ("variant prices in other currencies", ""),
    (
        "compare at price",
        "variant compare at price|compare price|old price|former price|uvp|streichpreis|alter preis|prix barré|precio anterior",
    ),
    (
        "weight",
        "variant grams|weight value grams|weight g|weight in g|gewicht in g|grams|gewicht|gewicht g|poids|poids g|peso|peso g|waga|вес",
    ),
    ("weight lb", "weight lbs"),
    ("weight oz", ""),
    (
        "weight kg",
        "weight in kg|gewicht in kg|poids en kg|gewicht kg|poids kg|peso kg|waga kg|вес кг",
    ),
    ("taxable", "variant taxable|charge tax"),
    ("tax code", "variant tax code|tax category"),
    (
        "barcode",
        "variant barcode|ean|gtin|upc|isbn|ean #|ean code|ean gtin|gtin ean|upc ean|code barres|código de barras|codice a barre|\
         streepjescode|kod kreskowy|штрихкод|штрих код",
    ),
    ("unit price total measure", ""),
    ("unit price total measure unit", ""),
    (
        "image",
        "image src|main image|product image url|image url|images|image link|picture|photo|bild|bilder|bild url|foto|fotos|imagen|\
         immagine|imagem|afbeelding|zdjęcie|изображение",
    ),
    (
        "image #",
        "image url #|picture #|photo #|bild #|foto #|imagen #|immagine #",
    ),
    ("image alt text", ""),
    ("variant image", "variant image url"),
    (
        "variation",
        "variant|variante|variant name|variant title|option",
    ),
    ("image position", ""),
    ("weight unit", "variant weight unit|weight unit for display"),
    ("inventory tracker", "variant inventory tracker"),
    (
        "inventory policy",
        "variant inventory policy|continue selling when out of stock",
    ),
    (
        "tracked",
        "track inventory|track quantity|track stock|manage stock",
    ),
    ("backorders", "allow backorders|backorders allowed"),
    (
        "availability",
        "stock status|in stock|verfügbarkeit|lagerstatus|disponibilité",
    ),
    ("requires shipping", "variant requires shipping"),
    ("gift card", ""),
    ("variant supply", ""),
    ("variant backorder days", ""),
    ("more fields", ""),
    (
        "manufacturer address",
        "herstelleranschrift|herstellerangaben",
    ),
    (
        "warnings",
        "safety information|warnhinweise|sicherheitshinweise",
    ),
];

/// Columns to which a merchant can assign those of an unknown file.
pub(crate) const ASSIGNABLE: [&str; 25] = [
    "title",
    "handle",
    "sku",
    "price",
    "compare at price",
    "quantity",
    "description",
    "vendor",
    "category",
    "tags",
    "option 1 name",
    "option 1 value",
    "option 2 name",
    "option 2 value",
    "color",
    "size",
    "barcode",
    "weight",
    "weight kg",
    "tax code",
    "image",
    "status",
    "seo title",
    "seo description",
    "old url",
];

pub(super) fn source() -> Source {
    Source {
        name: messages::source_shopify(),
        dictionary: Dictionary::new(&COLUMNS).with_fallback("type", "category"),
        marks: &[
            &["handle", "title", "sku"],
            &[
                "price",
                "sale price",
                "quantity",
                "description",
                "compare at price",
                "status",
                "published",
                "vendor",
                "category",
                "tags",
                "image",
                "barcode",
                "weight",
                "tax code",
                "option 1 value",
            ],
        ],
        keys,
        rows,
        old_urls: super::old_urls::of_table,
        join: |rows| rows,
        remark: None,
    }
}

/// The first name that the row has. Tables of people often have no handle. There, the same title
/// makes one product only of rows with options.
fn keys(cells: &Cells<'_>) -> Vec<String> {
    let key = |name: &str| Some(format!("{name}:{}", cells.filled(name)?.text));
    let has_options = || {
        let mut options = options(cells).into_iter();
        options.any(|option| filled(option.value).is_some())
    };
    let found = key("handle")
        .or_else(|| key("title").filter(|_| has_options()))
        .or_else(|| key("sku"))
        .or_else(|| key("title"));
    found.into_iter().collect()
}

/// The columns with the name and the value of each option.
const NUMBERED_OPTIONS: [[&str; 2]; 3] = [
    ["option 1 name", "option 1 value"],
    ["option 2 name", "option 2 value"],
    ["option 3 name", "option 3 value"],
];

/// Options whose column has their name.
const NAMED_OPTIONS: [&str; 3] = ["color", "size", "variation"];

fn options(cells: &Cells<'_>) -> Vec<OptionCells> {
    let numbered = NUMBERED_OPTIONS.iter().map(|[name, value]| OptionCells {
        name: cells.get(name),
        value: cells.get(value),
    });
    let has_any = |option: &OptionCells| option.name.is_some() || option.value.is_some();
    let options: Vec<OptionCells> = numbered.filter(has_any).collect();
    if !options.is_empty() {
        return options;
    }
    let named = NAMED_OPTIONS.iter().filter_map(|name| {
        let value = cells.get(name)?;
        let name = value.with(&*value.column);
        Some(OptionCells {
            name: Some(name),
            value: Some(value),
        })
    });
    named.collect()
}

/// The weight with the unit that its column or its row names. Shopify writes grams, and the unit in
/// which it shows them.
fn weight(cells: &Cells<'_>) -> Option<Cell> {
    let Some(weight) = cells.get("weight") else {
        return woocommerce::weight(cells, "weight", &["kg", "lb", "oz"]);
    };
    let unit = cells.filled("weight unit");
    let column = super::plain(&weight.column);
    if column.ends_with("grams") || column.ends_with(" g") {
        return Some(weight.in_unit("g"));
    }
    Some(match unit {
        Some(unit) => weight.in_unit(&unit.text),
        None => weight,
    })
}

/// People type paragraphs, unless the column is for HTML.
fn description(cells: &Cells<'_>) -> Option<Cell> {
    let cell = cells.paragraphs("description")?;
    Some(match super::plain(&cell.column).contains("html") {
        true => cell,
        false => cell.with(values::with_lines(&cell.text)),
    })
}

/// The URLs in a column for images.
fn addresses(cell: Cell) -> Vec<Cell> {
    let each = values::addresses(&cell.text).into_iter();
    each.map(|address| cell.with(address)).collect()
}

fn goods(cells: &Cells<'_>) -> Goods {
    let flag = |name: &str| values::flag(&cells.filled(name)?.text);
    let allows_backorders = cells
        .filled("inventory policy")
        .map(|policy| {
            policy.text.eq_ignore_ascii_case("continue") || values::flag(&policy.text) == Some(true)
        })
        .or_else(|| flag("backorders"));
    // Shopify writes a policy and a 0 for every variant, and no tracker for those that nobody counts.
    let is_tracked = cells.has_column("inventory tracker").then(|| {
        let has_units = |units: Cell| !units.text.starts_with(['0', '-']);
        let has_tracker = |tracker: Cell| values::flag(&tracker.text) != Some(false);
        cells.filled("inventory tracker").is_some_and(has_tracker)
            || allows_backorders != Some(true) && cells.filled("quantity").is_some_and(has_units)
    });
    let goods = Goods {
        is_gift_card: flag("gift card"),
        needs_shipping: flag("requires shipping"),
        is_tracked: is_tracked.or_else(|| flag("tracked")),
        allows_backorders,
        ..Goods::default()
    };
    let availability = cells.filled("availability");
    let availability = availability.and_then(|cell| values::in_stock(&cell.text));
    goods.with(availability.or_else(|| values::availability(&cells.filled("status")?.text)))
}

fn rows(cells: &Cells<'_>) -> Vec<Row> {
    let alt = filled(cells.get("image alt text"));
    let image = |src: Cell| ImageCells {
        src,
        alt: alt.clone(),
    };
    let images = cells.starting("image").into_iter();
    let is_image = |cell: &Cell| {
        let column = super::plain(&cell.column);
        !column.ends_with("alt text") && !column.ends_with("position")
    };
    let prices = sale::prices(cells.get("price"), cells.get("sale price"));
    vec![Row {
        handle: cells
            .get("handle")
            .map(|cell| cell.with(values::handle(&cell.text))),
        title: cells.get("title"),
        description: description(cells),
        vendor: cells.get("vendor"),
        manufacturer: cells.paragraphs("manufacturer address"),
        warnings: cells.paragraphs("warnings"),
        category: cells
            .filled("category")
            .or_else(|| cells.filled("type"))
            .or_else(|| cells.get("category")),
        tags: cells.get("tags"),
        published: cells.get("published"),
        status: cells
            .get("status")
            .filter(|status| values::availability(&status.text).is_none()),
        options: options(cells),
        sku: cells.get("sku"),
        quantity: cells.get("quantity"),
        goods: goods(cells),
        supply: cells.get("variant supply"),
        backorder_days: cells.get("variant backorder days"),
        more: cells.verbatim("more fields"),
        price: prices.price,
        currency: cells.get("currency"),
        other_prices: cells.get("variant prices in other currencies"),
        compare_at: filled(prices.compare_at.clone())
            .or_else(|| cells.get("compare at price"))
            .or(prices.compare_at),
        weight: weight(cells),
        taxable: cells.get("taxable"),
        tax_code: cells.get("tax code"),
        barcode: cells.get("barcode"),
        contents: cells.get("unit price total measure"),
        contents_unit: cells.get("unit price total measure unit"),
        images: images
            .filter(is_image)
            .flat_map(addresses)
            .map(image)
            .collect(),
        variant_image: cells.get("variant image"),
        ..Row::default()
    }]
}
