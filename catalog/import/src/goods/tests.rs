use catalog_api::{Supply, UNLIMITED_BACKORDERS};
use catalog_products::record::VariantRecord;

use crate::{
    merge::Merged,
    testing::{imported, merged},
};

const SHOPIFY: &str = "Handle,Title,Variant SKU,Variant Price,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,Variant Requires Shipping\ncup,Cup,A,9,";
const TABLE: &str = "Title,SKU,Price,Quantity,Requires shipping,Status\nCup,A,9,";
const WOO: &str =
    "ID,Name,SKU,Published,Regular price,Type,In stock?,Stock,Backorders allowed?\n1,Cup,A,1,9,";
const MAGENTO: &str = "sku,name,price,url_key,product_type,qty,is_in_stock,manage_stock,use_config_manage_stock,allow_backorders,use_config_backorders\nA,Cup,9,cup,";
const SQUARE: &str = "Item Name,Variation Name,SKU,Price,Item Type,Current Quantity Harbour,New Quantity Harbour\nCup,Regular,A,9,";
const GOOGLE: &str =
    "id,title,price,link,availability,quantity\nA,Cup,9 EUR,https://x.example/products/cup,";
const PRESTASHOP: &str = "Product ID,Name,Reference,Price tax included,Quantity,\"Available for order (0 = No, 1 = Yes)\",Out of stock action,Virtual product\n1,Cup,A,9,";

fn kind(variant: &VariantRecord) -> &'static str {
    match variant.supply {
        Supply::OnOrder if variant.allows_backorders() => "backorders",
        Supply::OnOrder => "untracked",
        supply => supply.as_str(),
    }
}

/// Such as `counted, shipped, 5`.
fn facts(product: &Merged) -> String {
    assert_eq!(product.refused, []);
    let variant = &product.record.variants[0];
    let mut facts = vec![kind(variant).to_owned()];
    facts.extend(variant.needs_shipping().then(|| "shipped".to_owned()));
    let units = product.stock.iter();
    facts.extend(units.map(|(_, units)| units.total.to_string()));
    facts.join(", ")
}

#[test]
fn every_source_follows_one_rule() {
    for (start, cells, expected) in [
        (SHOPIFY, ",0,deny,true", "untracked, shipped"),
        (SHOPIFY, ",0,deny,false", "untracked"),
        (SHOPIFY, ",5,deny,true", "counted, shipped, 5"),
        (SHOPIFY, "shopify,0,deny,false", "counted, 0"),
        (SHOPIFY, "shopify,2,continue,true", "backorders, shipped, 2"),
        (SHOPIFY, "shopify,2,continue,false", "backorders, 2"),
        (TABLE, "0,no,", "counted, 0"),
        (TABLE, ",no,", "counted"),
        (TABLE, "Sold out,yes,", "counted, shipped, 0"),
        (TABLE, "4,yes,Out of stock", "counted, shipped, 0"),
        (WOO, "simple,1,,0", "untracked, shipped"),
        (WOO, "\"simple, virtual\",1,,0", "untracked"),
        (WOO, "\"simple, virtual\",0,,0", "counted, 0"),
        (WOO, "\"simple, downloadable, virtual\",1,,0", "download"),
        (WOO, "\"simple, downloadable, virtual\",0,,0", "counted, 0"),
        (WOO, "simple,backorder,0,notify", "backorders, shipped, 0"),
        (MAGENTO, "simple,5,0,0,1,0,1", "counted, shipped, 0"),
        (MAGENTO, "simple,5,1,0,1,1,1", "counted, shipped, 5"),
        (MAGENTO, "simple,5,1,1,0,2,0", "backorders, shipped, 5"),
        (MAGENTO, "virtual,0,1,1,1,0,1", "counted, 0"),
        (MAGENTO, "virtual,0,0,0,0,0,1", "untracked"),
        (MAGENTO, "downloadable,0,1,0,0,0,1", "download"),
        (SQUARE, "Service,,", "untracked"),
        (SQUARE, "Digital,,", "download"),
        (SQUARE, "Event,,8", "counted, 8"),
        (SQUARE, "Physical good,9,3", "counted, shipped, 3"),
        (GOOGLE, "in_stock,7", "counted, shipped, 7"),
        (GOOGLE, "out of stock,7", "counted, shipped, 0"),
        (GOOGLE, "backorder,", "backorders, shipped"),
        (PRESTASHOP, "3,1,2,1", "counted, 3"),
        (PRESTASHOP, "3,1,1,0", "backorders, shipped, 3"),
        (PRESTASHOP, "3,0,1,0", "counted, shipped, 0"),
    ] {
        let file = format!("{start}{cells}\n");
        assert_eq!(facts(&merged(&file, &[])[0]), expected, "{file}");
    }
}

#[test]
fn a_number_or_a_sold_out_status_tracks_an_untracked_variant() {
    let shop = imported(format!("{SHOPIFY},0,deny,true\n"));
    for (file, units) in [
        (
            "Handle,SKU,Location,On hand\ncup,A,harbour,5\n".to_owned(),
            5,
        ),
        ("Handle,SKU,Quantity\ncup,A,0\n".to_owned(), 0),
        (format!("{GOOGLE}out_of_stock,\n"), 0),
    ] {
        let product = merged(&file, &shop).remove(0);
        assert_eq!(facts(&product), format!("counted, shipped, {units}"));
        let remark = product.remarks[0].message.code.as_deref();
        assert_eq!(remark, Some("now_tracked"), "{file}");
    }
    let prices = merged("Handle,SKU,Price\ncup,A,8\n", &shop);
    assert_eq!(facts(&prices[0]), "untracked, shipped");
}

#[test]
fn a_file_keeps_the_limit_of_backorders() {
    let mut shop = imported(format!("{SHOPIFY}shopify,2,continue,true\n"));
    let limit = &mut shop[0].variants[0].backorder_limit;
    assert_eq!(limit.replace(10), Some(UNLIMITED_BACKORDERS));
    for cells in ["shopify,1,continue,true", ",0,continue,true"] {
        let product = merged(format!("{SHOPIFY}{cells}\n"), &shop).remove(0);
        assert_eq!(product.record, shop[0], "{cells}");
    }
}

#[test]
fn the_other_columns_of_an_export_can_only_limit_its_supply() {
    let start = "Handle,Title,Price,Quantity,Variant Supply,Variant Inventory Tracker,Variant Inventory Policy\ncup,Cup,9,0,";
    for (cells, expected) in [
        ("on_order,,continue", "untracked, shipped"),
        ("on_order,shopify,continue", "backorders, shipped, 0"),
        ("on_order 5,shopify,deny", "counted, shipped, 0"),
        ("counted,,continue", "counted, shipped, 0"),
    ] {
        let products = merged(format!("{start}{cells}\n"), &[]);
        assert_eq!(facts(&products[0]), expected, "{cells}");
    }
}

#[test]
fn a_corrected_file_corrects_the_limit_of_a_gift_card() {
    let file = |cells: &str| {
        format!(
            "Handle,Title,Price,Gift Card,Variant Inventory Tracker,Quantity\ncard,Card,9,true,{cells}\n"
        )
    };
    let limited = merged(file("shopify,2"), &imported(file("shopify,5"))).remove(0);
    assert_eq!(limited.record.variants[0].backorder_limit, Some(2));
    let unlimited = merged(file("shopify,0"), &imported(file(",0"))).remove(0);
    let remark = unlimited.remarks[0].message.code.as_deref();
    assert_eq!(remark, Some("units_without_effect"));
}
