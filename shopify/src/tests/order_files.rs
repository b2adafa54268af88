use std::io::Cursor;

use storefront_types::{Currency, Money};
use time::macros::datetime;

use super::{CUSTOMERS, ORDERS, errors, read_orders, remarks};
use crate::{Batch, Export, history::ImportedOrder, messages, orders};

fn all(file: &str) -> Vec<ImportedOrder> {
    let records = read_orders(file).items.into_iter();
    records.map(|record| record.order).collect()
}

/// The header and the two rows of the first order.
fn first_order() -> String {
    ORDERS.split_inclusive('\n').take(3).collect()
}

#[test]
fn rows_with_one_number_become_an_order() {
    let all = all(ORDERS);
    let usd = |cents| Money::new(cents, Currency::USD);
    assert_eq!(all[0].number, "#1001");
    assert_eq!(all[0].placed_at, datetime!(2026-03-01 16:00 UTC));
    let lines = all[0].lines.iter();
    let lines: Vec<_> = lines.map(|line| (line.quantity, line.unit_price)).collect();
    assert_eq!(lines, [(2, usd(2_400)), (1, usd(1_250))]);
    assert_eq!(all[0].discount, usd(500));
    assert_eq!(all[0].total, usd(6_450));
    let customer = all[0].customer.as_ref().unwrap();
    assert_eq!(customer.contact.as_deref(), Some("zoe@example.org"));
    let address = customer.shipping_address.as_ref().unwrap();
    assert_eq!(address.postal_code, "02134");
    assert!(all[1].is_canceled);
    assert_eq!(all[1].refunded, Money::new(1_200, "JPY".parse().unwrap()));
    let by_phone = all[2].customer.as_ref().unwrap();
    assert_eq!(by_phone.contact.as_deref(), Some("+529981234567"));
}

#[test]
fn a_bad_required_cell_skips_its_whole_order() {
    let Batch { items, report } = read_orders(ORDERS);
    assert_eq!(items.len(), 3);
    assert_eq!(errors(&report), [(7, "Lineitem price"), (8, "Created at")]);
    assert_eq!(report.remarks_total, 0);
    assert_eq!(report.dropped_columns, ["Paid at", "Subtotal", "Id"]);
}

#[test]
fn an_order_with_an_email_address_keeps_its_phone_number() {
    let file = ORDERS.replace("#1003,", "#1003,ines@example.org");
    let stored = all(&file).remove(2);
    let damaged = file
        .replace("ines@", "mora@")
        .replace("'+529981234567", "none");
    let corrected = read_orders(damaged).items[2].correcting(&stored);
    for (order, email) in [
        (stored, "ines@example.org"),
        (corrected, "mora@example.org"),
    ] {
        let customer = order.customer.unwrap();
        assert_eq!(customer.contact.as_deref(), Some(email));
        assert_eq!(customer.phone_number.as_deref(), Some("+529981234567"));
    }
}

#[test]
fn a_bad_optional_cell_costs_that_cell_and_replaces_no_stored_value() {
    let stored = all(ORDERS).remove(0);
    for (original, saved, column, code) in [
        ("COFFEE", "4.00638E+12", "Lineitem sku", "code_lost_digits"),
        (
            "Mug <b>large</b>",
            "#NAME?",
            "Lineitem name",
            "failed_formula",
        ),
        ("Zoe@Example.org", "zoe", "Email", "invalid_email"),
        (
            "COFFEE,Zoë",
            "COFFEE,Zo?",
            "Billing Name",
            "export_lost_letters",
        ),
        ("MA,US", "MA,Usb", "Shipping Country", "unknown_country"),
        (",paid,", ",#N/A,", "Financial Status", "failed_formula"),
        (
            "US,,0.00",
            "US,-,0.00",
            "Cancelled at",
            "invalid_export_time",
        ),
        ("US,,0.00", "US,,n/a", "Refunded Amount", "not_a_number"),
    ] {
        let Batch { items, report } = read_orders(first_order().replace(original, saved));
        assert_eq!(remarks(&report), [(column, code)]);
        assert!(!format!("{:?}", items[0].order).contains(saved), "{saved}");
        assert_eq!(items[0].correcting(&stored), stored, "{saved}");
    }
}

#[test]
fn a_corrected_cell_replaces_the_stored_value_unless_that_was_erased() {
    let mut stored = all(ORDERS).remove(0);
    let file = first_order().replace("Zoe@", "ben@").replace("MUG", "");
    let record = read_orders(file).items.remove(0);
    assert_ne!(record.order, stored);
    assert_eq!(record.correcting(&stored), record.order);
    stored.customer = None;
    assert_eq!(record.correcting(&stored).customer, None);
}

#[test]
fn a_missing_column_replaces_no_stored_value() {
    let stored = all(ORDERS);
    for column in [
        "Phone",
        "Shipping Zip",
        "Shipping City",
        "Shipping Province",
        "Shipping Name",
        "Lineitem sku",
        "Taxes",
    ] {
        let records = read_orders(ORDERS.replacen(column, "Other", 1)).items;
        let corrected = records
            .iter()
            .zip(&stored)
            .map(|(one, old)| one.correcting(old));
        assert_eq!(Vec::from_iter(corrected), stored, "{column}");
    }
}

#[test]
fn lines_that_do_not_add_up_are_remarked() {
    let stored = all(ORDERS).remove(0);
    let one_line: String = ORDERS.split_inclusive('\n').take(2).collect();
    let Batch { items, report } = read_orders(one_line);
    let usd = |cents| Money::new(cents, Currency::USD);
    let reason = messages::export_order_differs(usd(4_800), usd(6_450));
    assert_eq!(report.remarks[0].reason, reason);
    assert_eq!(items[0].correcting(&stored), stored);

    let tax_included = first_order().replace("64.50", "61.50");
    assert_eq!(read_orders(tax_included).report.remarks_total, 0);
}

#[test]
fn numbers_and_keywords_can_have_other_forms() {
    let german = ORDERS.replace(',', ";").replace(".00", ",00");
    for file in [
        german.replace(".50", ",5"),
        german.replace(".50", ",5").replace("1200,00", "1.200"),
        ORDERS.replace("1200.00", "\"1,200.00\""),
        ORDERS.replace("64.50", "$64.50"),
        ORDERS.replace("12.50", "1.25E+01"),
        ORDERS.replace(",2,House", ",2.0,House"),
        ORDERS.replace(",paid,", ",Paid.,"),
        ORDERS.replace(",paid,", ",ｐａｉｄ,"),
        ORDERS.replace("US,,0.00", "US,NULL,0.00"),
    ] {
        assert_eq!(all(&file), all(ORDERS), "{file}");
    }
}

#[test]
fn joined_files_keep_their_orders_apart() {
    let once = all(ORDERS);
    assert_eq!(all(&ORDERS.repeat(2)), once);
    assert_eq!(read_orders(ORDERS.repeat(2)).report.existing, 3);
    let other_store = ORDERS.replace("2026-", "2025-");
    let both = all(&format!("{ORDERS}{other_store}"));
    assert_eq!(both[1].number, once[0].number);
    assert_eq!(both[1].lines, once[0].lines);
    assert_ne!(both[1].id, once[0].id);
}

#[test]
fn a_file_sorted_by_product_has_the_same_orders_with_any_memory() {
    const COUNT: usize = 300;
    let header =
        "Name,Email,Currency,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price\n";
    let rows = |total: &str, title: &str| -> String {
        let row = |nth| format!("#{nth},,EUR,{total},2026-03-01 10:00:00 +0100,1,{title},10.00\n");
        (0..COUNT).map(row).collect()
    };
    let file = [
        header,
        &rows("", "Cup"),
        &rows("30.00", "Lamp"),
        &rows("", "Mug"),
    ]
    .concat();
    for memory in [usize::MAX, 100_000] {
        let input = Cursor::new(file.as_bytes());
        let export = Export::open(input, &orders::COLUMNS, orders::read, memory).unwrap();
        let Batch { items, report } = export.collect(|record| record.order).unwrap();
        assert_eq!(items.len(), COUNT);
        for order in items {
            let titles = order.lines.iter().map(|line| line.title.as_str());
            assert_eq!(Vec::from_iter(titles), ["Cup", "Lamp", "Mug"]);
        }
        assert_eq!(report.rows_done, report.rows);
    }
}

#[test]
fn an_order_with_too_many_rows_fails_alone() {
    let line = ORDERS.split_inclusive('\n').nth(2).unwrap();
    let Batch { items, report } = read_orders(format!("{ORDERS}{}", line.repeat(499)));
    assert_eq!(items.len(), 2);
    assert_eq!(report.errors[0].reason, messages::too_many_order_rows(500));
    assert_eq!(report.rows_done, report.rows);
}

#[test]
fn another_file_is_refused() {
    let refusal = orders::open(Cursor::new(CUSTOMERS.as_bytes())).err();
    assert_eq!(refusal, Some(messages::not_an_order_export("Name")));
}
