//! Reads feeds of products: XML in which each `item` (RSS) or `entry` (Atom) is a row, and its
//! elements are the cells.

use std::{
    io::{BufReader, Read, Seek, SeekFrom},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use csv::StringRecord;
use quick_xml::{Reader, escape::unescape, events::Event};

use crate::{
    Row, TableError,
    decode::{self, Decoded},
    rows::wrong,
    text::{Bounded, MAX_ROW_BYTES},
};

/// Each item gets a cell for every name in the file. Google defines about a hundred.
const MAX_NAMES: usize = 1_000;

/// A feed has no header, so the file is read once to find the names of all elements.
pub(crate) struct Items<R> {
    reader: Reader<BufReader<Bounded<R>>>,
    /// Bytes that the current item has read.
    read: Arc<AtomicUsize>,
    names: Vec<String>,
    number: u64,
    /// Open elements around the items.
    outer: usize,
    pub(crate) encoding: &'static encoding_rs::Encoding,
}

impl<R> std::fmt::Debug for Items<R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Items").finish_non_exhaustive()
    }
}

pub(crate) fn is_feed(start: &[u8]) -> bool {
    let start = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(start);
    start.starts_with(b"<?xml") || start.starts_with(b"<rss") || start.starts_with(b"<feed")
}

fn is_item(name: &str) -> bool {
    matches!(name, "item" | "entry")
}

impl<R: Read + Seek> Items<R> {
    pub(crate) fn open(mut input: R) -> Result<(Self, StringRecord), TableError> {
        let encoding = decode::encoding(&mut input)?;
        let names = {
            let mut items = Items::new(&mut input, encoding);
            while items.next_item()?.is_some() {}
            items.names
        };
        if names.is_empty() {
            return Err(wrong("this XML file has no products; export them as CSV"));
        }
        input.seek(SeekFrom::Start(0))?;
        let mut items = Self::new(input, encoding);
        items.names.clone_from(&names);
        Ok((items, names.into()))
    }
}

impl<R: Read> Items<R> {
    fn new(input: R, encoding: &'static encoding_rs::Encoding) -> Self {
        let read = Arc::new(AtomicUsize::new(0));
        let text = Decoded::new(input, encoding);
        let text = Bounded::new(text, Arc::clone(&read), MAX_ROW_BYTES);
        let mut reader = Reader::from_reader(BufReader::new(text));
        // Feeds that scripts write have `Tea & Coffee`.
        reader.config_mut().allow_dangling_amp = true;
        Self {
            reader,
            read,
            names: Vec::new(),
            number: 0,
            outer: 0,
            encoding,
        }
    }

    pub(crate) fn next(&mut self) -> Result<Option<Row>, TableError> {
        let Some(cells) = self.next_item()? else {
            return Ok(None);
        };
        Ok(Some(Row {
            number: self.number,
            cells: cells.into(),
            is_damaged: false,
        }))
    }

    /// The texts of the next item, in the order of the names. Repeated elements make a list.
    fn next_item(&mut self) -> Result<Option<Vec<String>>, TableError> {
        self.read.store(0, Ordering::Relaxed);
        let mut buffer = Vec::new();
        let mut cells = vec![String::new(); self.names.len()];
        // Elements around the reader, from the item on.
        let mut depth = 0;
        let mut column = 0;
        loop {
            match self.reader.read_event_into(&mut buffer).map_err(|error| {
                let product = self.number + 1;
                wrong(format!(
                    "the XML is damaged at product {product}; export it again ({error})"
                ))
            })? {
                Event::Start(tag) if depth > 0 => {
                    depth += 1;
                    if depth == 2 {
                        column = column_of(&mut self.names, tag.local_name().as_ref())?;
                        cells.resize(self.names.len(), String::new());
                        if !cells[column].is_empty() {
                            cells[column].push(',');
                        }
                    }
                }
                Event::Start(tag) if is_item(tag.local_name().as_ref()) => depth = 1,
                Event::Start(_) => self.outer += 1,
                Event::End(_) if depth == 0 => self.outer = self.outer.saturating_sub(1),
                Event::End(_) if depth == 1 => {
                    self.number += 1;
                    return Ok(Some(cells));
                }
                Event::End(_) => depth -= 1,
                Event::Text(text) if depth == 2 => cells[column].push_str(&text),
                Event::CData(text) if depth == 2 => cells[column].push_str(&text),
                Event::GeneralRef(name) if depth == 2 => {
                    let text = format!("&{};", &*name);
                    // HTML has more names for signs than XML, such as `&nbsp;`.
                    cells[column].push_str(unescape(&text).as_deref().unwrap_or(&text));
                }
                Event::Eof if depth + self.outer > 0 => {
                    let read = self.number;
                    return Err(wrong(format!(
                        "the XML is cut off after {read} products; download it again"
                    )));
                }
                Event::Eof => return Ok(None),
                _ => {}
            }
            buffer.clear();
        }
    }
}

fn column_of(names: &mut Vec<String>, name: &str) -> Result<usize, TableError> {
    if let Some(at) = names.iter().position(|known| known == name) {
        return Ok(at);
    }
    if names.len() == MAX_NAMES {
        return Err(wrong(format!(
            "the products have more than {MAX_NAMES} different elements; export them as CSV"
        )));
    }
    names.push(name.to_owned());
    Ok(names.len() - 1)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    #[test]
    fn each_item_is_a_row() {
        let feed = r#"<?xml version="1.0"?><rss xmlns:g="http://base.google.com/ns/1.0"><channel><title>Shop</title>
            <item><g:id>A</g:id><g:title>Cup &amp; saucer & spoon</g:title><g:shipping><g:country>DE</g:country></g:shipping></item>
            <item><g:id>B</g:id><g:additional_image_link>1</g:additional_image_link><g:additional_image_link>2</g:additional_image_link></item>
            </channel></rss>"#;
        let (mut items, header) = Items::open(Cursor::new(feed)).unwrap();
        assert_eq!(
            header,
            vec!["id", "title", "shipping", "additional_image_link"]
        );
        let first = items.next().unwrap().unwrap();
        assert_eq!(first.number, 1);
        assert_eq!(first.cells, vec!["A", "Cup & saucer & spoon", "", ""]);
        let second = items.next().unwrap().unwrap();
        assert_eq!(second.cells, vec!["B", "", "", "1,2"]);
        assert_eq!(items.next().unwrap(), None);
    }

    #[test]
    fn the_names_of_elements_are_limited() {
        let cells: String = (0..=1_000).map(|n| format!("<a{n}></a{n}>")).collect();
        let refusal =
            Items::open(Cursor::new(format!("<rss><item>{cells}</item></rss>"))).unwrap_err();
        assert!(refusal.to_string().contains("export them as CSV"));
    }
}
