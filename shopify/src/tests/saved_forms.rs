//! A file has the same content, however a program saves it.

use std::io::{Cursor, Write};

use zip::{ZipWriter, write::SimpleFileOptions};

use super::{CUSTOMERS, ORDERS, read_customers, read_orders};

const SCHEMAS: &str = "http://schemas.openxmlformats.org";

/// A workbook whose cells are numbers and booleans wherever Excel would take them for such.
fn xlsx(csv: &str) -> Vec<u8> {
    let cell = |text: &str| {
        let text = text.trim_start_matches('\'');
        match (text, text.parse::<f64>()) {
            ("yes" | "no", _) => format!(r#"<c t="b"><v>{}</v></c>"#, u8::from(text == "yes")),
            (_, Ok(number)) => format!("<c><v>{number}</v></c>"),
            _ => {
                let text = text.replace('&', "&amp;").replace('<', "&lt;");
                format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#)
            }
        }
    };
    let row = |line: &str| {
        format!(
            "<row>{}</row>",
            String::from_iter(line.split(',').map(cell))
        )
    };
    let rows = String::from_iter(csv.lines().map(row));
    let kinds = format!("{SCHEMAS}/officeDocument/2006/relationships");
    let link = |kind: &str, target: &str| {
        format!(
            r#"<Relationships><Relationship Id="a" Type="{kinds}/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let sheets = r#"<sheets><sheet name="Export" sheetId="1" r:id="a"/></sheets>"#;
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in [
        ("_rels/.rels", link("officeDocument", "xl/workbook.xml")),
        (
            "xl/_rels/workbook.xml.rels",
            link("worksheet", "worksheets/sheet1.xml"),
        ),
        (
            "xl/workbook.xml",
            format!(r#"<workbook xmlns:r="{kinds}">{sheets}</workbook>"#),
        ),
        (
            "xl/worksheets/sheet1.xml",
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        ),
    ] {
        archive
            .start_file(name, SimpleFileOptions::default())
            .unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// `csv` has no quotation marks.
fn forms(csv: &str) -> Vec<(&'static str, Vec<u8>)> {
    let each_line = |change: fn(&str) -> String| -> String {
        csv.lines().map(|line| change(line) + "\n").collect()
    };
    let (header, rows) = csv.split_once('\n').unwrap();
    let utf_16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
        let text = format!("\u{feff}{}", csv.replace(',', "\t"));
        text.encode_utf16().flat_map(order).collect()
    };
    let texts = [
        (
            "semicolons",
            format!("\u{feff}{}", csv.replace(',', ";").replace('\n', "\r\n")),
        ),
        ("tabs", csv.replace(',', "\t")),
        (
            "named separator",
            format!("sep=|\n{}", csv.replace(',', "|")),
        ),
        ("old line ends", csv.replace('\n', "\r")),
        ("no last line end", csv.trim_end().to_owned()),
        ("title", format!("Export of May\n\n{csv}")),
        ("details", format!("Shop,Lamps\nExported,2026-05-01\n{csv}")),
        ("code fence", format!("```csv\n{csv}```\n")),
        ("empty rows", format!("{header}\n,,,\n  \n{rows},,,\n\n")),
        ("capitals", format!("{}\n{rows}", header.to_uppercase())),
        ("spaces", csv.replace(',', " , ")),
        ("no-break spaces", csv.replace(' ', "\u{a0}")),
        ("separate accents", csv.replace('ë', "e\u{308}")),
        ("no apostrophes", csv.replace("'0", "").replace("'+", "")),
        ("former names", csv.replace("Default Address ", "")),
        (
            "quotes",
            each_line(|line| format!("\"{}\"", line.replace(',', "\",\""))),
        ),
        ("one column", each_line(|line| format!("\"{line}\""))),
        ("last separator", each_line(|line| format!("{line},"))),
        (
            "reversed columns",
            each_line(|line| Vec::from_iter(line.rsplit(',')).join(",")),
        ),
    ];
    let others = [
        (
            "Windows-1252",
            csv.chars().map(|c| u8::try_from(c).unwrap()).collect(),
        ),
        ("UTF-16LE", utf_16(u16::to_le_bytes)),
        ("UTF-16BE", utf_16(u16::to_be_bytes)),
        ("xlsx", xlsx(&format!("Export of May\n{csv}"))),
    ];
    let texts = texts.map(|(name, text)| (name, text.into_bytes()));
    texts.into_iter().chain(others).collect()
}

#[test]
fn customers_are_the_same_in_every_form() {
    let read = |file: &[u8]| {
        let parsed = read_customers(file);
        let customers = parsed.items.into_iter().map(|record| record.customer);
        (
            Vec::from_iter(customers),
            parsed.report.failed,
            parsed.report.remarks_total,
        )
    };
    let valid: String = CUSTOMERS.split_inclusive('\n').take(4).collect();
    let expected = read(valid.as_bytes());
    assert_eq!(expected.0.len(), 3);
    for (form, file) in forms(&valid) {
        assert_eq!(read(&file), expected, "{form}");
    }
}

#[test]
fn orders_are_the_same_in_every_form() {
    let read = |file: &[u8]| {
        let parsed = read_orders(file);
        let orders = parsed.items.into_iter().map(|record| record.order);
        (
            Vec::from_iter(orders),
            parsed.report.failed,
            parsed.report.remarks_total,
        )
    };
    let expected = read(ORDERS.as_bytes());
    assert_eq!(expected.0.len(), 3);
    for (form, file) in forms(ORDERS) {
        assert_eq!(read(&file), expected, "{form}");
    }
}

#[test]
fn a_row_of_units_is_named_and_one_of_totals_is_ignored() {
    let (header, rows) = ORDERS.split_once('\n').unwrap();
    let file = format!("{header}\n,,,,,,USD,USD,USD,USD\n{rows}Total,,,,,,,,,1360.50\n");
    let parsed = read_orders(file);
    assert_eq!(parsed.items.len(), 3);
    let failed = parsed.report.errors.iter().map(|error| error.row);
    assert_eq!(Vec::from_iter(failed), [2, 8, 9]);
    assert_eq!(parsed.report.rows_done, parsed.report.rows);

    let file =
        "First Name,Last Name,Email,Phone,Total Spent\nSuma,,,+4915112345671,5\nTotal,,,,5\n";
    let parsed = read_customers(file.as_bytes());
    assert_eq!(parsed.items.len(), 1);
    assert_eq!(parsed.report.failed, 0);
}
