use catalog_api::{ProductState, Supply};
use catalog_products::record::ProductRecord;

use super::{Loss, Merged};
use crate::{
    listing::Refused,
    testing::{imported, merged, merged_as, stock, variants},
};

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
    assert!(
        mixed.refused[0]
            .reason
            .text
            .contains("prices in USD and EUR")
    );
    // Older rows have such products.
    let mut shop = vec![mixed.record];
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
        variants(&after.record),
        ["0042 1-2 6.00 EUR", "0043 3-4 6.00 EUR"]
    );
    assert_eq!(
        after.record.variants[0].barcode.as_deref(),
        Some("012345678905")
    );
    let unknown = merged(saved, &[]).remove(0);
    assert_eq!(unknown.refused.len(), 1);
    assert_eq!(unknown.remarks[0].line, 3);
    assert_eq!(unknown.refused[0].line, 2);
    assert_eq!(unknown.refused[0].column, "Size");
    assert!(unknown.refused[0].reason.text.contains("took for a date"));
}

#[test]
fn columns_that_a_file_lacks_change_nothing() {
    let before = imported(VASE).remove(0);
    let with_price = |prices: [i64; 2]| {
        let mut record = before.clone();
        for (variant, price) in record.variants.iter_mut().zip(prices) {
            variant.price = variant
                .price
                .map(|old| storefront_types::Money::new(price, old.currency()));
            variant
                .compare_at_price
                .take_if(|old| old.amount() <= price);
        }
        record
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
        assert_eq!(merged.record, expected, "{file}");
    }
}

#[test]
fn an_empty_cell_removes_what_others_have() {
    let file = "Handle,Title,Body (HTML),Vendor,Tags,Variant SKU,Variant Price,Variant Compare At Price,Image Src\n\
        bowl,Bowl,Text,Maro,clay,B,7,8,https://x.example/3.jpg\nvase,,,,,V-S,,,\n";
    let shop = imported(VASE);
    let merged = merged(file, &shop);
    let vase = &merged[1].record;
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
            .text
            .contains("2 variants with different prices")
    );
    let alike = VASE.replace("11.00", "9.00");
    let merged = merged_over(&alike, "Handle,Title,Variant Price\nvase,Vase,10\n");
    assert_eq!(
        variants(&merged.record),
        ["V-S S 10.00 EUR 300 g", "V-M M 10.00 EUR 500 g"]
    );
}

fn merged_over(shop: &str, file: &str) -> Merged {
    merged(file, &imported(shop)).remove(0)
}

/// The columns of the cells that are left out.
fn skipped(merged: &Merged) -> Vec<&str> {
    let remarks = merged.remarks.iter();
    let columns = remarks.filter_map(|remark| remark.message.params.get("column")?.as_str());
    columns.collect()
}

#[test]
fn a_bad_cell_costs_that_cell_and_a_doubt_makes_a_draft() {
    let header = "Handle,Title,SKU,Price,Grams,Status,Published,Quantity,Vendor,Tags,Compare at price,Taxable";
    let good = "vase,Vase,V-S,10,300,active,true,1,Halden,tall,12,true";
    let long = "long ".repeat(200);
    let shop = imported(format!("{header}\n{good}\n"));
    for (column, text, is_draft) in [
        ("Grams", "light", false),
        ("SKU", "2.56E+12", false),
        ("Vendor", long.as_str(), false),
        ("Vendor", "#N/A", false),
        ("Compare at price", "more", false),
        ("Price", "about ten", true),
        ("Price", "200000000", true),
        ("Price", "#REF!", true),
        ("Quantity", "lots", true),
        ("Status", "resting", true),
        ("Published", "perhaps", true),
        ("Taxable", "partly", true),
    ] {
        let cells = header.split(',').zip(good.split(','));
        let cells = cells.map(|(name, cell)| if name == column { text } else { cell });
        let file = format!("{header}\n{}\n", Vec::from_iter(cells).join(","));
        let new = merged(&file, &[]).remove(0);
        assert_eq!(new.refused, [], "{file}");
        assert_eq!(skipped(&new), [column], "{file}");
        assert_eq!(new.record.state == ProductState::Draft, is_draft, "{file}");
        // A product on sale keeps its own value.
        let known = merged(&file, &shop).remove(0);
        assert_eq!(known.refused, [], "{file}");
        assert_eq!(known.record, shop[0], "{file}");
    }
}

#[test]
fn variants_with_different_taxes_arrive_as_a_draft() {
    let file = "Handle,Title,Size,Price,Taxable\ncap,Cap,S,9,true\ncap,,M,9,false\n";
    let cap = merged(file, &[]).remove(0);
    assert_eq!(cap.refused, []);
    assert_eq!(skipped(&cap), ["Taxable"]);
    assert_eq!(cap.record.state, ProductState::Draft);
    assert_eq!(cap.record.variants.len(), 2);
}

#[test]
fn a_new_variant_with_another_tax_gets_no_price() {
    let file = "Handle,Title,Size,Price,Taxable\ncap,Cap,S,9,true\n";
    let cap = merged_over(file, &format!("{file}cap,,M,9,false\n"));
    assert_eq!(cap.refused, []);
    assert_eq!(cap.record.state, ProductState::Published);
    let priced = cap.record.variants.iter().map(|one| one.price.is_some());
    assert_eq!(Vec::from_iter(priced), [true, false]);
}

#[test]
fn a_list_without_titles_refuses_its_wrong_rows() {
    for (cells, column) in [
        ("V-S,about ten,1", "Price"),
        ("V-S,200000000,1", "Price"),
        ("V-S,10,lots", "Quantity"),
        ("V-X,10,1", "SKU"),
    ] {
        let merged = after(&format!("Handle,SKU,Price,Quantity\nvase,{cells}\n"));
        let named: Vec<_> = merged
            .refused
            .iter()
            .map(|refused| (refused.line, refused.column.as_str()))
            .collect();
        assert_eq!(named, [(2, column)], "{cells}");
    }
}

#[test]
fn the_units_of_a_shared_sku_count_once() {
    let file = "Handle,Title,Size,SKU,Price,Quantity\ncap,Cap,S,CAP,9,5\ncap,,M,CAP,9,5\n";
    for shop in [Vec::new(), imported(file)] {
        let products = merged(file, &shop);
        assert_eq!(Vec::from_iter(stock(&products)), [("cap:s", 5)]);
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
        .map(|merged| variants(&merged.record))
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
        let variants = merged.record.variants.iter();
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
    let shop: Vec<ProductRecord> = products.into_iter().map(|merged| merged.record).collect();
    for (again, before) in merged(file, &shop).iter().zip(&shop) {
        assert_eq!(again.refused, []);
        assert_eq!(again.record, *before);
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
        let turned = merged(lens([second, first]), &shop).remove(0).record;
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
    let again = merged(file, &shop).remove(0).record;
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
    let kinds = |rows: &str, shop: &[ProductRecord]| -> Vec<Supply> {
        let products = merged(format!("{header}{rows}"), shop);
        let each = products.iter().inspect(|merged| {
            assert_eq!(merged.refused, []);
            assert_eq!(merged.lost, [], "{}", merged.record.title);
        });
        each.map(|merged| merged.record.variants[0].supply)
            .collect()
    };
    let untracked = "shirt,Shirt,S-1,,deny,0,9,true,false\nsong,Song,S-2,,continue,,9,false,false\ncard,Card,S-3,,deny,,9,false,true\n";
    assert_eq!(
        kinds(untracked, &[]),
        [Supply::OnOrder, Supply::OnOrder, Supply::GiftCard]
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
        assert_eq!(after.record.variants[0].supply, before.variants[0].supply);
    }
    assert_eq!(
        kinds(untracked, &shop),
        [Supply::OnOrder, Supply::LicenceKey, Supply::GiftCard]
    );
}

#[test]
fn a_variant_that_the_shop_counts_stays_counted() {
    let header = "Handle,Title,Variant SKU,Variant Inventory Tracker,Variant Inventory Policy,Variant Inventory Qty,Variant Price,Variant Requires Shipping\n";
    let counted = "shirt,Shirt,S-1,shopify,deny,5,9,true\nsong,Song,S-2,shopify,deny,5,9,true\n";
    let shop = imported(format!("{header}{counted}"));
    let uncounted = "shirt,Shirt,S-1,,deny,0,9,true\nsong,Song,S-2,,deny,0,9,false\nmug,Mug,S-3,,deny,0,9,true\n";
    let file = format!("{header}{uncounted}");
    let products = merged(&file, &shop);
    let supplies = |products: &[Merged]| -> Vec<Supply> {
        let variants = products.iter().map(|merged| &merged.record.variants[0]);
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
        [Supply::OnOrder, Supply::OnOrder, Supply::OnOrder]
    );
}

#[test]
fn gift_and_unlisted_products_are_not_hidden_without_a_word() {
    let file = "Handle,Title,Status,Variant Price\nmug,Mug,unlisted,9\nbowl,Bowl,Aktiv,9\npot,Pot,active,\n";
    let products = merged(file, &[]);
    assert_eq!(products[0].record.state, ProductState::Draft);
    assert_eq!(products[0].remarks[0].line, 2);
    assert_eq!(products[1].record.state, ProductState::Published);
    assert_eq!(products[2].record.state, ProductState::Draft);
    assert!(products[2].remarks[0].message.text.contains("no price"));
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
        assert_eq!(good[0].record.handle, "lamp");
        let reason = &bad[0].refused[0].reason.text;
        assert!(
            reason.ends_with("is a quotation mark missing in row 2?"),
            "{reason}"
        );
    }
}

#[test]
fn an_old_excel_file_in_german_is_understood() {
    let file = include_bytes!("../../../tests/fixtures/excel-german.csv");
    let products = merged(file, &[]);
    let refused: Vec<_> = products.iter().flat_map(|merged| &merged.refused).collect();
    assert_eq!(refused, Vec::<&Refused>::new());
    let vase = &products[0].record;
    assert_eq!(vase.title, "Grüne Vase");
    assert_eq!(vase.tags, ["Geschenk", "Küche"]);
    assert_eq!(
        variants(vase),
        ["V-1 Klein 19.95 EUR 450 g", "V-2 Groß 1250.00 EUR 900 g"]
    );
}
