//! Decodes a text in any encoding to UTF-8, and ends its lines with `\n`.

use std::{
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, DecoderResult, Encoding, MACINTOSH, UTF_8, UTF_16BE, UTF_16LE};

const CHUNK: usize = 64 * 1024;

/// Begins a text in UTF-16. Within a file, it shows that a part of another one was added.
const MARK: [u8; 2] = [0xff, 0xfe];

/// The encoding of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Found {
    pub(crate) encoding: &'static Encoding,
    /// Some parts are in another encoding.
    pub(crate) is_mixed: bool,
}

/// Reads the whole file, and returns to its start.
pub(crate) fn encoding<R: Read + Seek>(input: &mut R) -> io::Result<Found> {
    let mut buffer = vec![0; CHUNK];
    let length = crate::read_start(input, &mut buffer)?;
    let pure = |encoding| Found {
        encoding,
        is_mixed: false,
    };
    let found = match marked(&buffer[..length]) {
        Some(encoding) if encoding != UTF_8 => pure(encoding),
        _ => {
            input.seek(SeekFrom::Start(0))?;
            guessed(input, &mut buffer)?
        }
    };
    input.seek(SeekFrom::Start(0))?;
    Ok(found)
}

/// The encoding that a byte-order mark names. UTF-16 without a mark has a zero in most characters.
fn marked(start: &[u8]) -> Option<&'static Encoding> {
    if let Some((encoding, _)) = Encoding::for_bom(start) {
        return Some(encoding);
    }
    let zeros = |parity: usize| {
        let bytes = start.iter().skip(parity).step_by(2);
        bytes.filter(|byte| **byte == 0).count() * 4
    };
    let half = start.len() / 2;
    match half {
        0 => None,
        _ if zeros(1) > half && zeros(0) == 0 => Some(UTF_16LE),
        _ if zeros(0) > half && zeros(1) == 0 => Some(UTF_16BE),
        _ => None,
    }
}

/// Counts the bytes that are small letters with accents in the encodings that the detector lacks.
/// Spreadsheets offer them as "CSV (Macintosh)" and "CSV (MS-DOS)".
#[derive(Default)]
struct Accents {
    macintosh: u64,
    dos: u64,
    windows: u64,
    /// All bytes outside of ASCII.
    all: u64,
}

impl Accents {
    fn count(&mut self, bytes: &[u8]) {
        for run in bytes.windows(3).filter(|run| !run[2].is_ascii()) {
            self.all += 1;
            // On Windows, these are signs or capitals, which do not follow a small letter.
            match (run[0].is_ascii() && run[1].is_ascii_lowercase(), run[2]) {
                (true, 0x87..=0x8a | 0x8d..=0x90 | 0x9f) => self.macintosh += 1,
                (true, 0x81 | 0x82 | 0x84) => self.dos += 1,
                // DOS has its sharp S at 0xe1.
                (_, 0xe0 | 0xe2..) => self.windows += 1,
                _ => {}
            }
        }
    }

    /// Other scripts have such pairs by chance, among many other bytes.
    fn is_typical(&self, count: u64) -> bool {
        count > self.windows && count * 5 >= self.all
    }

    fn encoding(&self) -> io::Result<Option<&'static Encoding>> {
        if self.dos > self.macintosh && self.is_typical(self.dos) {
            let reason = "it has the letters of MS-DOS; save it as CSV UTF-8 or xlsx";
            return Err(io::Error::other(reason));
        }
        Ok(self.is_typical(self.macintosh).then_some(MACINTOSH))
    }
}

fn guessed(input: &mut (impl Read + Seek), buffer: &mut [u8]) -> io::Result<Found> {
    let mut decoder = UTF_8.new_decoder_without_bom_handling();
    let mut text = vec![0; CHUNK];
    let mut foreign = 0_u64;
    let mut malformed = 0_u64;
    let mut has_mark = false;
    loop {
        let length = input.read(buffer)?;
        let is_last = length == 0;
        has_mark |= buffer[..length].windows(2).any(|pair| pair == MARK);
        let mut rest = &buffer[..length];
        loop {
            let (result, read, written) =
                decoder.decode_to_utf8_without_replacement(rest, &mut text, is_last);
            rest = &rest[read..];
            foreign += count_starts(&text[..written]);
            match result {
                DecoderResult::InputEmpty => break,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(..) => malformed += 1,
            }
        }
        if is_last {
            break;
        }
    }
    // A few bytes of another encoding come from one cell that somebody pasted.
    let is_utf8 = malformed == 0 || foreign > malformed || has_mark;
    Ok(Found {
        encoding: match is_utf8 {
            true => UTF_8,
            false => older_encoding(input, buffer)?,
        },
        is_mixed: is_utf8 && malformed > 0,
    })
}

/// Reads the file a second time. The detector manages only some megabytes a second, so files in
/// UTF-8 never reach it.
fn older_encoding(
    input: &mut (impl Read + Seek),
    buffer: &mut [u8],
) -> io::Result<&'static Encoding> {
    input.seek(SeekFrom::Start(0))?;
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    let mut accents = Accents::default();
    loop {
        let length = input.read(buffer)?;
        detector.feed(&buffer[..length], length == 0);
        accents.count(&buffer[..length]);
        if length == 0 {
            let guess = || detector.guess(None, Utf8Detection::Deny);
            return Ok(accents.encoding()?.unwrap_or_else(guess));
        }
    }
}

/// Counts the characters outside of ASCII.
fn count_starts(text: &[u8]) -> u64 {
    text.iter().filter(|byte| **byte >= 0xc0).count() as u64
}

/// A text in UTF-8 whose lines end with `\n`, also the last one.
pub(crate) struct Decoded<R> {
    input: R,
    decoder: Decoder,
    raw: Vec<u8>,
    /// Bytes of `raw` that wait for the decoder.
    waiting: Range<usize>,
    text: Vec<u8>,
    /// Bytes of `text` that wait for the reader.
    decoded: Range<usize>,
    is_over: bool,
    /// The last character was `\r`, so a `\n` after it belongs to the same line end.
    after_return: bool,
    ends_with_break: bool,
}

impl<R: Read> Decoded<R> {
    pub(crate) fn new(input: R, encoding: &'static Encoding) -> Self {
        Self {
            input,
            decoder: encoding.new_decoder_with_bom_removal(),
            raw: vec![0; CHUNK],
            waiting: 0..0,
            text: vec![0; CHUNK],
            decoded: 0..0,
            is_over: false,
            after_return: false,
            ends_with_break: false,
        }
    }

    /// Replaces `\r\n` and `\r` by `\n`. Returns the new length.
    fn unify_breaks(&mut self, length: usize) -> usize {
        let mut kept = 0;
        for at in 0..length {
            let byte = self.text[at];
            let is_second = byte == b'\n' && self.after_return;
            self.after_return = byte == b'\r';
            if !is_second {
                self.text[kept] = if byte == b'\r' { b'\n' } else { byte };
                kept += 1;
            }
        }
        if kept > 0 {
            self.ends_with_break = self.text[kept - 1] == b'\n';
        }
        kept
    }

    /// Decodes the next part. Returns false at the end.
    fn decode(&mut self) -> io::Result<bool> {
        if self.is_over {
            return Ok(false);
        }
        let mut is_last = false;
        if self.waiting.is_empty() {
            let length = self.input.read(&mut self.raw)?;
            self.waiting = 0..length;
            is_last = length == 0;
        }
        let raw = &self.raw[self.waiting.clone()];
        let (_, read, written, _) = self.decoder.decode_to_utf8(raw, &mut self.text, is_last);
        self.waiting.start += read;
        let mut length = self.unify_breaks(written);
        if is_last {
            self.is_over = true;
            if !self.ends_with_break {
                self.text[length] = b'\n';
                length += 1;
            }
        }
        self.decoded = 0..length;
        Ok(true)
    }
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.decoded.is_empty() {
            if !self.decode()? {
                return Ok(0);
            }
        }
        let length = buffer.len().min(self.decoded.len());
        let start = self.decoded.start;
        buffer[..length].copy_from_slice(&self.text[start..start + length]);
        self.decoded.start += length;
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use encoding_rs::{SHIFT_JIS, WINDOWS_1251, WINDOWS_1252};

    use super::*;

    fn decoded(bytes: &[u8]) -> String {
        let mut input = Cursor::new(bytes);
        let found = encoding(&mut input).unwrap();
        let mut text = String::new();
        let mut reader = Decoded::new(input, found.encoding);
        reader.read_to_string(&mut text).unwrap();
        text
    }

    #[test]
    fn texts_of_all_systems_are_equal() {
        let text = "Größe,Preis €\nKüche,1\n";
        let utf_16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
            text.encode_utf16().flat_map(order).collect()
        };
        let windows = WINDOWS_1252.encode(text).0.into_owned();
        let all = [
            text.as_bytes().to_vec(),
            format!("\u{feff}{text}").into_bytes(),
            text.replace('\n', "\r\n").into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            text.trim_end().as_bytes().to_vec(),
            utf_16(u16::to_le_bytes),
            utf_16(u16::to_be_bytes),
            [&[0xff, 0xfe][..], &utf_16(u16::to_le_bytes)].concat(),
            [&[0xfe, 0xff][..], &utf_16(u16::to_be_bytes)].concat(),
            windows,
        ];
        for bytes in all {
            assert_eq!(decoded(&bytes), text, "{bytes:?}");
        }
    }

    #[test]
    fn other_scripts_are_recognised() {
        let russian = "Артикул,Наименование,Цена\nКерамическая ваза ручной работы\n";
        assert_eq!(decoded(&WINDOWS_1251.encode(russian).0), russian);
        let japanese = "商品名,価格,説明\n手作りの陶器の花瓶です\n";
        assert_eq!(decoded(&SHIFT_JIS.encode(japanese).0), japanese);
    }

    #[test]
    fn old_encodings_of_spreadsheets_are_no_nonsense() {
        for text in ["Größe\nGrüne Vase für Gäste\n", "Théière en grès\n"] {
            assert_eq!(decoded(&MACINTOSH.encode(text).0), text);
        }
        let mut dos = Cursor::new(b"Gr\x94\xe1e\nGr\x81ne Vase f\x81r G\x84ste\n");
        let refusal = encoding(&mut dos).unwrap_err();
        assert!(refusal.to_string().contains("MS-DOS"));
    }

    #[test]
    fn one_foreign_cell_does_not_change_the_encoding() {
        let mut bytes = "Küche,Größe,Blüte\n".as_bytes().to_vec();
        bytes.extend(b"K\xfcche\n");
        let found = encoding(&mut Cursor::new(&bytes)).unwrap();
        assert_eq!(found.encoding, UTF_8);
        assert!(found.is_mixed);
        assert!(decoded(&bytes).ends_with("K\u{fffd}che\n"));
    }
}
