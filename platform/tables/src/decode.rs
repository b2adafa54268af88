//! Streams a text as UTF-8, and ends its lines with `\n`. chardetng guesses the encoding, and
//! encoding_rs decodes it.

use std::{
    io::{self, Read, Seek},
    ops::Range,
};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

const CHUNK: usize = 64 * 1024;

/// The encoding that the byte order mark names, or else the detector's guess. Returns to the start of
/// the file.
pub(crate) fn encoding(input: &mut (impl Read + Seek)) -> io::Result<&'static Encoding> {
    let mut buffer = vec![0; CHUNK];
    let length = crate::read_start(input, &mut buffer)?;
    input.rewind()?;
    if let Some((encoding, _)) = Encoding::for_bom(&buffer[..length]) {
        return Ok(encoding);
    }
    // The detector would say the same, but it manages only some megabytes a second.
    let is_utf8 = is_utf8(input, &mut buffer)?;
    input.rewind()?;
    if is_utf8 {
        return Ok(UTF_8);
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    loop {
        let length = input.read(&mut buffer)?;
        detector.feed(&buffer[..length], length == 0);
        if length == 0 {
            input.rewind()?;
            return Ok(detector.guess(None, Utf8Detection::Deny));
        }
    }
}

fn is_utf8(input: &mut impl Read, buffer: &mut [u8]) -> io::Result<bool> {
    let mut decoder = UTF_8.new_decoder_without_bom_handling();
    // It also has room for a character that began in the last chunk.
    let mut text = vec![0; 2 * buffer.len()];
    loop {
        let length = input.read(buffer)?;
        let (result, ..) =
            decoder.decode_to_utf8_without_replacement(&buffer[..length], &mut text, length == 0);
        if result != DecoderResult::InputEmpty || length == 0 {
            return Ok(result == DecoderResult::InputEmpty);
        }
    }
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
    /// The decoder has replaced malformed bytes by `\u{fffd}`.
    pub(crate) has_replaced: bool,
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
            has_replaced: false,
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
        let (_, read, written, has_replaced) =
            self.decoder.decode_to_utf8(raw, &mut self.text, is_last);
        self.has_replaced |= has_replaced;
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
        let encoding = encoding(&mut input).unwrap();
        let mut text = String::new();
        let mut reader = Decoded::new(input, encoding);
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
    fn a_character_can_span_two_chunks() {
        let text = format!("{}€ ü\n", "x".repeat(CHUNK - 1));
        assert_eq!(decoded(text.as_bytes()), text);
    }
}
