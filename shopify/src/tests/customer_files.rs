use std::io::Cursor;

use orders_api::Address;

use super::{CUSTOMERS, ORDERS, errors, read_customers, remarks};
use crate::{
    Batch, LeftOut,
    customers::{self, Customer},
    messages,
};

const ADA: &str = "First Name,Last Name,Email,Accepts Marketing,Address1,Address2,City,Country Code,Zip,Phone\n\
    Ada,Byron,ada@example.org,yes,Weg 1,Hof,Dresden,DE,01067,+4915112345671\n";

#[test]
fn a_row_becomes_a_customer() {
    let all = read_customers(CUSTOMERS).items;
    let address = Address {
        name: "Zoë Adler".to_owned(),
        line1: "1 Harbor St".to_owned(),
        line2: Some("Adler & Sons, Suite 4".to_owned()),
        city: "Boston".to_owned(),
        region: Some("MA".to_owned()),
        postal_code: "02134".to_owned(),
        country: "US".to_owned(),
    };
    let expected = Customer {
        name: "Zoë Adler".to_owned(),
        email: Some("zoe@example.org".to_owned()),
        phone_number: Some("+16175550123".to_owned()),
        address: Some(address),
        accepts_marketing: true,
    };
    assert_eq!(all[0].customer, expected);
    assert_eq!(all[1].customer.address, None);
    assert!(!all[1].customer.accepts_marketing);
    assert_eq!(all[2].customer.email, None);
    let address = all[2].customer.address.as_ref().unwrap();
    assert_eq!(address.region.as_deref(), Some("Q ROO"));
}

#[test]
fn only_a_row_without_a_contact_or_with_shifted_cells_fails() {
    let Batch { items, report } = read_customers(CUSTOMERS);
    assert_eq!(items.len(), 5);
    assert_eq!(errors(&report), [(5, "Email"), (7, "Email"), (9, "")]);
    let left_out = report.remarks.iter().map(|one| (one.row, one.left_out));
    let expected = [(6, Some(LeftOut::Address)), (8, Some(LeftOut::Cell))];
    assert_eq!(Vec::from_iter(left_out), expected);
    assert_eq!(report.rows, 8);
    assert_eq!(report.rows_done, 8);
}

#[test]
fn each_filled_column_that_is_dropped_is_named() {
    let expected = [
        "Customer ID",
        "Accepts SMS Marketing",
        "Total Spent",
        "Total Orders",
        "Tax Exempt",
        "Tags",
    ];
    assert_eq!(read_customers(CUSTOMERS).report.dropped_columns, expected);
    let file = "First Name,Last Name,,Email,Country,Country Code\nA,B,x,a@example.org,Peru,PE\n";
    let dropped = read_customers(file).report.dropped_columns;
    assert_eq!(dropped, ["#3", "Country"]);
}

#[test]
fn what_a_spreadsheet_made_of_a_cell_is_undone() {
    let expected = read_customers(ADA).items;
    for (original, saved) in [
        ("yes", "WAHR"),
        ("yes", "TRUE"),
        ("yes", "1.0"),
        ("yes", "Subscribed"),
        ("01067", "1067"),
        ("01067", "1067.0"),
        ("01067", "\"1,067\""),
        ("01067", "\"=\"\"01067\"\"\""),
        ("+4915112345671", "4915112345671"),
        ("+4915112345671", "4915112345671.0"),
        ("+4915112345671", "4.915112345671E+12"),
    ] {
        let Batch { items, report } = read_customers(ADA.replace(original, saved));
        assert_eq!(items, expected, "{saved}");
        assert_eq!(report.remarks_total, 0, "{saved}");
    }
}

#[test]
fn a_bad_cell_costs_that_cell() {
    let whole = read_customers(ADA).items.remove(0);
    let read = |original: &str, saved: &str, remark: (&str, &str)| {
        let Batch { mut items, report } = read_customers(ADA.replace(original, saved));
        assert_eq!(remarks(&report), [remark], "{saved}");
        items.remove(0)
    };
    for (saved, code) in [
        ("#NAME?", "failed_formula"),
        ("???", "export_lost_letters"),
        ("A\u{fffd}a", "export_row_damaged"),
    ] {
        let record = read("Ada", saved, ("First Name", code));
        assert_eq!(record.customer.name, "Byron");
        assert!(!record.has_name);
    }
    for (saved, code) in [
        ("4.91511E+12", "code_lost_digits"),
        ("none", "invalid_phone_number"),
        // An Austrian number without its plus sign.
        ("436641234567", "invalid_phone_number"),
    ] {
        let record = read("+4915112345671", saved, ("Phone", code));
        assert_eq!(record.customer.phone_number, None);
        assert_eq!(record.customer.address, whole.customer.address);
        assert!(!record.has_phone_number);
    }
    let record = read("yes", "maybe", ("Accepts Marketing", "expected_boolean"));
    assert!(!record.has_consent);
    let record = read("ada@example.org", "ada", ("Email", "invalid_email"));
    assert_eq!(record.customer.phone_number, whole.customer.phone_number);
    let record = read("Hof", "#REF!", ("Address2", "failed_formula"));
    assert_eq!(record.customer.address.unwrap().line1, "Weg 1");
    let record = read("Hof", "02. Jan", ("Address2", "export_text_became_date"));
    assert!(record.has_address);
    let record = read("Weg 1", "", ("Address1", "required"));
    assert_eq!(record.customer.address, None);
    assert!(!record.has_address);
}

#[test]
fn a_missing_column_or_an_empty_consent_says_nothing() {
    let file = "First Name,Last Name,Email,Accepts Marketing\nAda,NULL,ada@example.org,\n";
    let record = read_customers(file).items.remove(0);
    assert_eq!(record.customer.name, "Ada");
    assert!(!record.has_phone_number);
    assert!(!record.has_address);
    assert!(!record.has_consent);

    let stored = read_customers(CUSTOMERS).items.remove(0).customer.address;
    for column in ["Company", "Address2", "Province"] {
        let record = read_customers(CUSTOMERS.replacen(column, "Other", 1))
            .items
            .remove(0);
        assert_eq!(record.address_over(stored.as_ref()), stored, "{column}");
    }
}

#[test]
fn the_first_of_two_rows_counts_and_so_does_a_withdrawal() {
    let other = "Bo,B,bo@example.org,no,,,,,,\nA,Other,ADA@example.org,no,,,,,,\n";
    let Batch { items, report } = read_customers(format!("{ADA}{other}"));
    assert_eq!(items.len(), 2);
    assert_eq!(items[0].customer.name, "Ada Byron");
    assert!(!items[0].customer.accepts_marketing);
    assert_eq!(report.existing, 1);
    assert_eq!(report.remarks[0].reason, messages::export_repeated_row(2));
}

#[test]
fn a_missing_quotation_mark_is_named() {
    let row = "Bo,B,bo@example.org,no,,,,,,\n";
    let open = ADA.replace("Hof", "\"Hof");
    let report = read_customers(format!("{open}{row}")).report;
    assert_eq!(report.errors[0].reason, messages::export_unclosed_quote(2));
    let endless = format!("{open}{}", row.repeat(50_000));
    let refusal = customers::open(Cursor::new(endless.as_bytes())).err();
    assert_eq!(refusal, Some(messages::export_unclosed_quote(2)));
}

#[test]
fn another_file_is_refused() {
    let refusal = |file: &str| customers::open(Cursor::new(file.as_bytes())).err().unwrap();
    assert_eq!(
        refusal(ORDERS),
        messages::not_a_customer_export("First Name")
    );
    assert_eq!(refusal(""), messages::empty_file());
}
