//! Measures the ZIP package of a workbook in a streaming pass, before a parser loads any of it. A
//! small file can unpack to gigabytes, and calamine has no limits of its own.

use std::io::{self, BufRead, BufReader, Read, Seek};

use quick_xml::{Error, Reader, events::Event};
use storefront_types::messages;
use zip::ZipArchive;

use crate::{
    TableError,
    rows::{MAX_ROW_BYTES, long_text, too_large, wrong},
};

/// Size limit of an unpacked workbook. 100,000 products with 30 columns need 120 MB.
const MAX_UNPACKED_BYTES: u64 = 256 * 1024 * 1024;

/// Parts of a workbook, such as sheets and images.
const MAX_PARTS: usize = 10_000;

/// Nesting of elements. Spreadsheet applications write about 20 levels.
const MAX_DEPTH: usize = 1_000;

/// Elements whose text a parser collects in one string.
const CELLS: [&str; 4] = ["si", "c", "table-cell", "definedName"];

/// Empty shared strings need memory too. No workbook within the size limit has more cells.
const MAX_SHARED_STRINGS: usize = 5_000_000;

/// Estimated memory of a shared string without its text.
const SHARED_STRING_BYTES: usize = 56;

/// Elements that calamine keeps in memory. Each can hold a copy of another tag, such as a font.
const RECORDS: [&str; 8] = [
    "xf",
    "font",
    "fill",
    "border",
    "numFmt",
    "sheet",
    "definedName",
    "Relationship",
];

/// Estimated memory of a record without such copies.
const RECORD_BYTES: usize = 512;

/// Longest tag of a record. A link in Excel has at most 2,079 characters.
const MAX_RECORD_TAG_BYTES: usize = 16 * 1024;

pub(crate) enum Format {
    Xlsx,
    Ods,
}

/// `max_memory`: the bytes that a parser may keep of one part.
pub(crate) fn check(input: impl Read + Seek, max_memory: usize) -> Result<Format, TableError> {
    let no_workbook = || wrong(messages::not_a_workbook());
    let mut archive = ZipArchive::new(BufReader::new(input)).map_err(|_| no_workbook())?;
    if archive.len() > MAX_PARTS {
        return Err(wrong("the workbook has too many parts; save it as CSV"));
    }
    let has = |start: &str| {
        let mut names = archive.file_names().filter_map(Result::ok);
        names.any(|name| name.starts_with(start))
    };
    let format = if has("Index/") {
        return Err(wrong(messages::apple_numbers_document()));
    } else if has("xl/") {
        Format::Xlsx
    } else if has("content.xml") {
        Format::Ods
    } else {
        return Err(no_workbook());
    };
    let mut room = MAX_UNPACKED_BYTES + 1;
    for at in 0..archive.len() {
        let mut part = archive.by_index(at).map_err(wrong)?.take(room);
        // A sheet can have any file name, so every part is read for as long as it is XML.
        check_xml(BufReader::new(&mut part), max_memory)?;
        io::copy(&mut part, &mut io::sink())?;
        room = part.limit();
        if room == 0 {
            return Err(too_large());
        }
    }
    Ok(format)
}

fn check_xml(part: impl BufRead, max_memory: usize) -> Result<(), TableError> {
    let mut reader = Reader::from_reader(part.take(0));
    reader.config_mut().expand_empty_elements = true;
    let mut buffer = Vec::new();
    let mut counts = Counts::default();
    // calamine reads on after a wrong end tag, so it may take all the rest for one cell.
    let mut is_well_formed = true;
    loop {
        if counts.cell_depth.is_none() && is_well_formed {
            reader.get_mut().set_limit(MAX_ROW_BYTES as u64);
        }
        buffer.clear();
        let event = reader.read_event_into(&mut buffer);
        if reader.get_ref().limit() == 0 {
            // A bitmap can have megabytes without a `<`. No parser reads on after invalid UTF-8.
            let is_binary = counts.cell_depth.is_none()
                && str::from_utf8(&buffer).is_err_and(|error| error.error_len().is_some());
            return if is_binary {
                Ok(())
            } else {
                Err(long_text("a cell"))
            };
        }
        match event {
            Ok(Event::Start(tag)) => counts.start(tag.local_name().as_ref(), tag.len())?,
            Ok(Event::End(_)) => counts.end(),
            Err(Error::IllFormed(_)) => {
                is_well_formed = false;
                counts.end();
            }
            // The parser stops here too, and reports the error if the part matters.
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(_) => {}
        }
        if counts.shared_strings > 0 {
            counts.shared_bytes += buffer.len();
        }
        if counts.memory() > max_memory {
            return Err(too_large());
        }
    }
}

/// The elements of one part so far.
#[derive(Default)]
struct Counts {
    depth: usize,
    /// The depth of the open cell.
    cell_depth: Option<usize>,
    shared_strings: usize,
    shared_bytes: usize,
    sheets: usize,
    records: usize,
    longest_tag: usize,
}

impl Counts {
    fn record_bytes(&self) -> usize {
        self.records.saturating_mul(RECORD_BYTES + self.longest_tag)
    }

    fn memory(&self) -> usize {
        let strings = self.shared_strings * SHARED_STRING_BYTES + self.shared_bytes;
        strings.saturating_add(self.record_bytes())
    }

    fn start(&mut self, name: &str, tag_bytes: usize) -> Result<(), TableError> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(wrong("the workbook is nested too deeply; save it as CSV"));
        }
        if CELLS.contains(&name) {
            self.cell_depth.get_or_insert(self.depth);
        }
        let is_record = RECORDS.contains(&name);
        self.records += usize::from(is_record);
        self.shared_strings += usize::from(name == "si");
        self.sheets += usize::from(name == "sheet");
        self.longest_tag = self.longest_tag.max(tag_bytes);
        if self.shared_strings > MAX_SHARED_STRINGS
            || self.sheets > MAX_PARTS
            || self.record_bytes() as u64 > MAX_UNPACKED_BYTES
            || is_record && tag_bytes > MAX_RECORD_TAG_BYTES
        {
            return Err(too_large());
        }
        Ok(())
    }

    fn end(&mut self) {
        self.cell_depth.take_if(|depth| *depth == self.depth);
        self.depth = self.depth.saturating_sub(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_bitmap_is_no_long_cell() {
        for start in ["BM", "\0<\0", "\0<\0>"] {
            let white = io::repeat(0xff).take(MAX_ROW_BYTES as u64 + 1);
            check_xml(BufReader::new(start.as_bytes().chain(white)), usize::MAX).unwrap();
        }
    }
}
