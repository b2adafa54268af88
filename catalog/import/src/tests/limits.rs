//! An import keeps the limits and the prices of the old shop, or names what it cannot keep.

use std::{collections::HashMap, io::Cursor};

use catalog_api::Supply;
use serde_json::json;
use storefront_types::Currency;

use crate::{
    file::Products,
    merge::Merged,
    testing::{imported, merged, stock, variants},
};

fn supplies(products: &[Merged]) -> Vec<Supply> {
    let variants = products.iter().flat_map(|merged| &merged.record.variants);
    variants.map(|variant| variant.supply).collect()
}

fn remarks(product: &Merged) -> String {
    format!("{:?}", product.remarks)
}

/// The reason for which a whole file is refused.
fn refusal(file: &str) -> Option<String> {
    let read = || {
        let mut products = Products::open(Cursor::new(file), Currency::EUR, &HashMap::new())?;
        while products.next()?.is_some() {}
        anyhow::Ok(())
    };
    read().err().map(|error| format!("{error:#}"))
}

#[test]
fn shopify_s_kinds_keep_their_limits_and_a_free_variant_is_named() {
    let products = merged(
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,Variant Price,Variant Requires Shipping,Gift Card,Status\n\
         ring,Ring,Title,Default Title,RING,shopify,1,deny,400,FALSE,FALSE,active\n\
         card,Gift card,Value,50,CARD-50,,0,deny,50,FALSE,TRUE,active\n\
         card,,,250,CARD-250,,0,deny,250,FALSE,,\n\
         studs,Studs,Title,Default Title,STUDS,,0,deny,0,TRUE,FALSE,active\n",
        &[],
    );
    assert_eq!(
        supplies(&products)[..3],
        [Supply::Counted, Supply::GiftCard, Supply::GiftCard]
    );
    assert_eq!(stock(&products)["RING"], 1);
    let lost = json!(products[2].lost);
    assert_eq!(lost[0]["sku"], "STUDS");
    assert_eq!(lost[0]["loss"], "free");
}

#[test]
fn a_virtual_product_keeps_its_seats_and_dates_have_one_order() {
    let products = merged(
        "ID,Type,SKU,Name,Published,In stock?,Stock,Backorders allowed?,Regular price,Sale price,Date sale price starts,Date sale price ends\n\
         1,\"simple, virtual\",COURSE,Course,1,1,8,0,60,,,\n\
         2,simple,JUG,Jug,1,1,5,0,10,5,1 Nov 2020,30 Nov 2020\n\
         3,simple,PLATE,Plate,1,1,5,0,10,5,20/12/2020,05/01/2099\n\
         4,simple,BOWL,Bowl,1,1,5,0,10,5,,Easter\n",
        &[],
    );
    assert_eq!(supplies(&products)[0], Supply::Counted);
    assert_eq!(stock(&products)["COURSE"], 8);
    let prices: Vec<_> = products[1..]
        .iter()
        .flat_map(|of| variants(&of.record))
        .collect();
    assert_eq!(
        prices,
        ["JUG 10.00 EUR", "PLATE 5.00 EUR", "BOWL 10.00 EUR"]
    );
    assert!(
        remarks(&products[2]).contains("2099-01-05"),
        "{}",
        remarks(&products[2])
    );
    assert!(
        remarks(&products[3]).contains("Easter"),
        "{}",
        remarks(&products[3])
    );
}

#[test]
fn committed_units_of_the_old_shop_do_not_go_on_sale() {
    let products = merged(
        "Handle,Title,SKU,HS Code,COO,Location,Incoming,Unavailable,Committed,Available,On hand\n\
         jug,Jug,JUG,,,berlin,0,0,1,0,1\n",
        &imported("Handle,Title,SKU,Price\njug,Jug,JUG,5\n"),
    );
    assert_eq!(stock(&products)["JUG"], 0);
    assert!(
        remarks(&products[0]).contains("committed"),
        "{}",
        remarks(&products[0])
    );
}

#[test]
fn each_location_keeps_its_own_units_in_rows_and_in_columns() {
    for file in [
        "SKU,Location,On hand\nPLATE,berlin,5\nPLATE,hamburg,3\n",
        "SKU,berlin,hamburg\nPLATE,5,3\n",
    ] {
        let mut products =
            Products::open(Cursor::new(file), Currency::EUR, &HashMap::new()).unwrap();
        let listing = products.next().unwrap().unwrap();
        let units = json!(listing.variants[0].units);
        assert_eq!(
            units["locations"],
            json!({"berlin": 5, "hamburg": 3}),
            "{file}"
        );
    }
}

#[test]
fn a_feed_that_ends_early_is_refused_wherever_it_ends() {
    let item = |n: u32| {
        format!(
            "<item><g:id>cup-{n}</g:id><title>Cup {n}</title><g:price>10.00 USD</g:price></item>"
        )
    };
    let start = format!(
        "<?xml version=\"1.0\"?><rss xmlns:g=\"http://base.google.com/ns/1.0\"><channel>{}",
        item(0)
    );
    let whole = format!("{start}{}</channel></rss>", item(1));
    assert_eq!(imported(&whole).len(), 2);
    for end in start.len()..whole.len() {
        assert!(refusal(&whole[..end]).is_some(), "{}", &whole[..end]);
    }
}

#[test]
fn an_unknown_format_gets_one_message() {
    let wix = "handleId,fieldType,name,sku,price,surcharge,visible,inventory\n\
        product_1,Product,Invitation,,120.0,,true,InStock\nproduct_1,Variant,,,,15.0,true,InStock\n";
    let reason = refusal(wix).unwrap();
    assert!(reason.contains("column"), "{reason}");
}
