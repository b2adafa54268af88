//! Reads the sheet of a workbook (xlsx or ods) that has the most known columns. People also write
//! notes and other tables into the same file.

use std::{
    cell::Cell,
    collections::HashSet,
    io::{self, BufReader, Read, Seek, SeekFrom},
};

use calamine::{DataRef, Reader, Xlsx};
use csv::StringRecord;
use storefront_types::messages;
use zip::ZipArchive;

use crate::{
    TableError, layout, opendocument,
    package::{self, Format},
    rows::{Rows, SheetRows, shown, wrong},
};

/// How an older workbook begins (xls).
const OLD: [u8; 8] = [0xd0, 0xcf, 0x11, 0xe0, 0xa1, 0xb1, 0x1a, 0xe1];

pub(crate) fn is_workbook(start: &[u8]) -> bool {
    start.starts_with(b"PK\x03\x04") || start.starts_with(&OLD)
}

/// The sheet with the most known columns so far.
struct Best<F> {
    known_names: F,
    most: usize,
    rows: Option<SheetRows>,
    /// Why the sheet cannot be read to its end.
    problem: Option<TableError>,
}

impl<F: Fn(&StringRecord) -> usize> Best<F> {
    /// The first of several equal sheets wins. `problem`: the sheet has more rows, which cannot be read.
    /// It matters only if the others are no better.
    fn compare(&mut self, rows: Option<SheetRows>, problem: Option<TableError>) {
        let first: Vec<&StringRecord> = rows.iter().flat_map(|rows| &rows.first).collect();
        let header = layout::header(&first, &self.known_names);
        let names = header.map_or(0, |header| header.quality().0);
        if self.rows.is_none() || names > self.most {
            self.most = names;
            self.problem = match rows.is_none() {
                true => self.problem.take().or(problem),
                false => problem,
            };
            self.rows = rows;
        }
    }
}

pub(crate) fn read<R: Read + Seek>(
    mut input: R,
    known_names: impl Fn(&StringRecord) -> usize,
    max_memory: usize,
) -> Result<SheetRows, TableError> {
    let mut start = [0; 8];
    let length = crate::read_start(&mut input, &mut start)?;
    if start[..length].starts_with(&OLD) {
        return Err(wrong(messages::legacy_workbook()));
    }
    let format = package::check(&mut input, max_memory)?;
    input.seek(SeekFrom::Start(0))?;
    let input = BufReader::new(input);
    let mut best = Best {
        known_names,
        most: 0,
        rows: None,
        problem: None,
    };
    match format {
        Format::Xlsx => xlsx(input, |rows, problem| best.compare(rows, problem))?,
        Format::Ods => ods(input, |rows, problem| best.compare(rows, problem))?,
    }
    match best.problem {
        Some(problem) => Err(problem),
        None => best.rows.ok_or(TableError::Empty),
    }
}

/// Records the target of the last seek. calamine has no other way to tell which part it opened.
struct Tracked<'a, R> {
    input: R,
    last_seek: &'a Cell<Option<u64>>,
}

impl<R: Read> Read for Tracked<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.input.read(buffer)
    }
}

impl<R: Seek> Seek for Tracked<'_, R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = self.input.seek(to)?;
        self.last_seek.set(Some(position));
        Ok(position)
    }
}

/// Gives the rows of each sheet to `take`, and why there are no more of them.
fn xlsx<R: Read + Seek>(
    input: R,
    mut take: impl FnMut(Option<SheetRows>, Option<TableError>),
) -> Result<(), TableError> {
    let last_seek = &Cell::new(None);
    let mut parts = HashSet::new();
    let mut workbook = Xlsx::new(Tracked { input, last_seek }).map_err(wrong)?;
    let mut rows = Rows::default();
    for name in workbook.sheet_names() {
        let cells = workbook.worksheet_cells_reader(&name);
        // The size limit counts each part once.
        if last_seek.take().is_some_and(|part| !parts.insert(part)) {
            return Err(wrong(
                "the workbook lists a sheet twice; save it again, or as CSV",
            ));
        }
        let Ok(mut cells) = cells else {
            // A sheet can be a chart.
            continue;
        };
        let problem = loop {
            let cell = match cells.next_cell() {
                Ok(Some(cell)) => cell,
                Ok(None) => break None,
                Err(error) => break Some(wrong(error)),
            };
            let text = text(cell.get_value()).unwrap_or_default();
            if let Err(error) = rows.add(cell.get_position(), &text) {
                break Some(error);
            }
        };
        take(rows.finish()?, problem);
    }
    Ok(())
}

fn ods<R: Read + Seek>(
    input: R,
    take: impl FnMut(Option<SheetRows>, Option<TableError>),
) -> Result<(), TableError> {
    let mut archive = ZipArchive::new(input).map_err(wrong)?;
    let content = archive.by_name("content.xml").map_err(wrong)?;
    opendocument::read(BufReader::new(content), take)
}

/// The text of a cell, without the format that a spreadsheet shows. `None` if it is empty.
fn text(cell: &DataRef<'_>) -> Option<String> {
    Some(match cell {
        DataRef::Empty => return None,
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) => shown(*number),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => {
            text.clone()
        }
        DataRef::SharedString(text) => (*text).to_owned(),
        DataRef::Bool(value) => value.to_string(),
        DataRef::DateTime(time) => {
            let (year, month, day, ..) = time.to_ymd_hms_milli();
            format!("{year:04}-{month:02}-{day:02}")
        }
        DataRef::Error(error) => error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use zip::{ZipWriter, write::SimpleFileOptions};

    use super::*;
    use crate::{Row, rows::MAX_ROW_BYTES};

    fn read(input: Cursor<Vec<u8>>) -> Result<Vec<Row>, TableError> {
        read_within(input, usize::MAX)
    }

    fn read_within(input: Cursor<Vec<u8>>, max_memory: usize) -> Result<Vec<Row>, TableError> {
        let known = |cells: &StringRecord| cells.iter().filter(|cell| *cell == "Price").count();
        let mut rows = super::read(input, known, max_memory)?;
        std::iter::from_fn(|| rows.next().transpose()).collect()
    }

    fn packed(parts: &[(&str, &str)]) -> Cursor<Vec<u8>> {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, text) in parts
            .iter()
            .copied()
            .collect::<std::collections::BTreeMap<_, _>>()
        {
            archive
                .start_file(
                    name,
                    SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored),
                )
                .unwrap();
            archive.write_all(text.as_bytes()).unwrap();
        }
        archive.finish().unwrap()
    }

    fn cells(rows: &[Row]) -> Vec<(u64, Vec<&str>)> {
        rows.iter()
            .map(|row| (row.number, row.cells.iter().collect()))
            .collect()
    }

    fn xlsx_of(sheet: &str) -> Cursor<Vec<u8>> {
        xlsx_with(sheet, ("xl/media/image1.png", "<\0"))
    }

    /// `part` is added, or replaces the one with its name.
    fn xlsx_with(sheet: &str, part: (&str, &str)) -> Cursor<Vec<u8>> {
        packed(&[
            (
                "[Content_Types].xml",
                r#"<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>"#,
            ),
            (
                "_rels/.rels",
                r#"<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="a" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/officeDocument" Target="xl/workbook.xml"/></Relationships>"#,
            ),
            (
                "xl/_rels/workbook.xml.rels",
                r#"<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"><Relationship Id="a" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet" Target="worksheets/sheet1.xml"/></Relationships>"#,
            ),
            (
                "xl/workbook.xml",
                r#"<workbook xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><sheets><sheet name="Products" sheetId="1" r:id="a"/></sheets></workbook>"#,
            ),
            (
                "xl/worksheets/sheet1.xml",
                &format!(
                    r#"<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>{sheet}</sheetData></worksheet>"#
                ),
            ),
            part,
        ])
    }

    #[test]
    fn numbers_of_a_sheet_are_plain() {
        let sheet = r#"<row r="2"><c r="A2" t="inlineStr"><is><t>Handle</t></is></c><c r="C2" t="inlineStr"><is><t>Price</t></is></c></row>
            <row r="4"><c r="A4"><v>4006381333931</v></c><c r="B4" t="b"><v>1</v></c><c r="C4"><v>19.950000000000003</v></c></row>"#;
        let rows = read(xlsx_of(sheet)).unwrap();
        assert_eq!(
            cells(&rows),
            [
                (2, vec!["Handle", "", "Price"]),
                (4, vec!["4006381333931", "true", "19.95"])
            ]
        );
    }

    #[test]
    fn opendocument_is_read_like_xlsx() {
        let content = r#"<office:document-content xmlns:office="o" xmlns:table="t" xmlns:text="x"><office:body><office:spreadsheet>
            <table:table table:name="Empty"><table:table-row table:number-rows-repeated="1048576"><table:table-cell table:number-columns-repeated="16384"/></table:table-row></table:table>
            <table:table><table:table-row table:number-rows-repeated="2"><table:table-cell/></table:table-row>
            <table:table-row><table:table-cell office:value-type="string"><office:annotation><text:p>a note</text:p></office:annotation><text:p>One &amp;<text:s text:c="2"/>two</text:p><text:p>Three</text:p></table:table-cell>
            <table:table-cell table:number-columns-repeated="2"/><table:table-cell office:value-type="float" office:value="1.5" table:number-columns-repeated="2"><text:p>1,50</text:p></table:table-cell></table:table-row>
            <table:table-row><table:table-cell office:value-type="boolean" office:boolean-value="true"><text:p>WAHR</text:p></table:table-cell></table:table-row>
            </table:table></office:spreadsheet></office:body></office:document-content>"#;
        let rows = read(packed(&[("content.xml", content)])).unwrap();
        assert_eq!(
            cells(&rows),
            [
                (3, vec!["One &  two\nThree", "", "", "1.5", "1.5"]),
                (4, vec!["true"])
            ]
        );
    }

    #[test]
    fn the_table_can_stand_behind_notes() {
        let sheet = |text: &str| {
            format!(
                "<table:table><table:table-row><table:table-cell><text:p>{text}</text:p></table:table-cell></table:table-row></table:table>"
            )
        };
        let sheets = [sheet("Read me"), sheet("Price"), sheet("Stores")].concat();
        let content = format!(r#"<a xmlns:office="o" xmlns:table="t" xmlns:text="x">{sheets}</a>"#);
        let rows = read(packed(&[("content.xml", &content)])).unwrap();
        assert_eq!(cells(&rows), [(1, vec!["Price"])]);
    }

    #[test]
    fn only_the_sheet_with_the_table_must_be_readable() {
        let sheet = |text: &str, rest: &str| {
            format!(
                "<table:table><table:table-row><table:table-cell><text:p>{text}</text:p></table:table-cell></table:table-row>{rest}</table:table>"
            )
        };
        let read = |sheets: [String; 2]| {
            let sheets = sheets.concat();
            let content =
                format!(r#"<a xmlns:office="o" xmlns:table="t" xmlns:text="x">{sheets}</a>"#);
            read(packed(&[("content.xml", &content)]))
        };
        let broken = r#"<table:table-row table:number-rows-repeated="?"/>"#;
        for sheets in [
            [sheet("Notes", broken), sheet("Price", "")],
            [sheet("Price", ""), sheet("Notes", broken)],
        ] {
            assert_eq!(cells(&read(sheets).unwrap()), [(1, vec!["Price"])]);
        }
        assert!(read([sheet("Notes", ""), sheet("Price", broken)]).is_err());
    }

    #[test]
    fn what_unpacks_to_too_much_is_refused() {
        let cell = |times: u32| {
            format!(
                r#"<a xmlns:table="t" xmlns:text="x" xmlns:office="o"><table:table><table:table-row table:number-rows-repeated="{times}"><table:table-cell table:number-columns-repeated="16000"><text:p>x</text:p></table:table-cell></table:table-row></table:table></a>"#
            )
        };
        let refusal = |times| match read(packed(&[("content.xml", &cell(times))])) {
            Ok(rows) => format!("{} rows", rows.len()),
            Err(error) => error.to_string(),
        };
        assert_eq!(refusal(2), "2 rows");
        assert_eq!(
            refusal(1_000_000),
            "the workbook is too large; save it as CSV"
        );
        let no_workbook = read(packed(&[("readme.txt", "x")])).unwrap_err();
        assert!(no_workbook.to_string().contains("unpack it first"));
    }

    #[track_caller]
    fn assert_refused(file: Cursor<Vec<u8>>, reason: &str) {
        let refusal = read(file).map(|rows| rows.len()).unwrap_err().to_string();
        assert!(refusal.contains(reason), "{refusal}");
    }

    fn ods_of(cells: &str, repeats: u32) -> Cursor<Vec<u8>> {
        let content = format!(
            r#"<table:table><table:table-row table:number-rows-repeated="{repeats}">{cells}</table:table-row></table:table>"#
        );
        packed(&[("content.xml", &content)])
    }

    #[test]
    fn a_long_text_is_refused_however_it_is_stored() {
        let half = "x".repeat(MAX_ROW_BYTES / 2 + 1);
        let shared = |text: &str| {
            let row = r#"<row><c t="s"><v>0</v></c><c t="s"><v>0</v></c></row>"#;
            xlsx_with(
                row,
                (
                    "xl/sharedStrings.xml",
                    &format!("<sst><si>{text}</si></sst>"),
                ),
            )
        };
        let runs = format!("<r><t>{half}</t></r>").repeat(2);
        assert_refused(shared(&runs), "a cell of");
        assert_refused(
            shared(&format!("<t>{half}</x></si><a><a>{half}</t>")),
            "a cell of",
        );
        assert_refused(
            xlsx_of(&format!(
                r#"<row><c t="inlineStr"><is>{runs}</is></c></row>"#
            )),
            "a cell of",
        );
        assert_refused(shared(&format!("<t>{half}</t>")), "row 1 of");
        let spaces = r#"<text:s text:c="1000"/>"#.repeat(5_000);
        let cell = format!("<table:table-cell><text:p>{spaces}</text:p></table:table-cell>");
        assert_refused(ods_of(&cell, 1), "row 1 of");
    }

    #[test]
    fn shared_strings_must_fit_into_the_memory_of_the_reader() {
        let row = r#"<row><c t="s"><v>0</v></c></row>"#;
        let strings = format!("<si><t>{}</t></si>", "x".repeat(1_000)).repeat(100);
        let strings = format!("<sst>{strings}</sst>");
        let file = || xlsx_with(row, ("xl/sharedStrings.xml", &strings));
        assert_eq!(read_within(file(), 200_000).unwrap().len(), 1);
        let refusal = read_within(file(), 50_000).unwrap_err();
        assert_eq!(refusal.message(), messages::workbook_too_large());
    }

    #[test]
    fn repeats_of_nothing_are_skipped() {
        let cells = r#"<table:table-cell office:value="" table:number-columns-repeated="4000000000"/>
            <table:table-cell office:value="1" table:number-columns-repeated="0"/>"#;
        assert_refused(ods_of(cells, u32::MAX), "empty");
    }

    #[test]
    fn a_structure_that_multiplies_the_work_is_refused() {
        assert_refused(xlsx_of(&"<a>".repeat(2_000)), "nested too deeply");
        let font = format!(r#"<font><name val="{}"/></font>"#, "x".repeat(100_000));
        let uses = r#"<xf fontId="0"/>"#.repeat(3_000);
        let styles =
            format!("<styleSheet><fonts>{font}</fonts><cellXfs>{uses}</cellXfs></styleSheet>");
        assert_refused(xlsx_with("", ("xl/styles.xml", &styles)), "too large");
        let sheets = r#"<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><sheets><sheet name="A" r:id="a"/><sheet name="B" r:id="a"/></sheets></workbook>"#;
        assert_refused(xlsx_with("", ("xl/workbook.xml", sheets)), "a sheet twice");
    }
}
