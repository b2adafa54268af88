//! Compresses responses, and selects the encoding that a client accepts (RFC 9110 section 8.4).

use std::io::Write;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, header};

/// Smaller bodies fit into one packet anyway.
const MIN_BYTES: usize = 1_024;

/// Compressing a larger body would block a thread for too long. Such bodies are images or
/// exports.
const MAX_BYTES: usize = 4 * 1024 * 1024;

const BROTLI_WINDOW: i32 = 20;

/// A compressed form may take a third of the text and this much more, because small texts compress
/// less.
const SMALL_BYTES: usize = 512;

/// Ordered by preference: the smallest and fastest to decompress is first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    Zstd,
    Brotli,
    Gzip,
    Identity,
}

/// The encodings that the cache can create.
pub const ENCODINGS: [Encoding; 3] = [Encoding::Zstd, Encoding::Brotli, Encoding::Gzip];

/// The effort for one body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// For a body that is compressed once and sent often.
    High,
    /// For a page that changes several times a second. It takes a tenth of a millisecond on the
    /// thread that serves clients.
    Low,
}

impl Encoding {
    /// The name in `Content-Encoding`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Zstd => "zstd",
            Self::Brotli => "br",
            Self::Gzip => "gzip",
            Self::Identity => "identity",
        }
    }

    /// Changes the headers of a response to those of its encoded form. Another encoding needs
    /// another `ETag` (RFC 9110 section 8.8.3.3).
    pub fn apply_to(self, headers: &mut HeaderMap, body: &Bytes) {
        headers.insert(
            header::CONTENT_ENCODING,
            HeaderValue::from_static(self.name()),
        );
        headers.insert(header::CONTENT_LENGTH, HeaderValue::from(body.len()));
        let etag = headers
            .get(header::ETAG)
            .and_then(|etag| etag.to_str().ok()?.strip_suffix('"'));
        if let Some(Ok(etag)) =
            etag.map(|etag| HeaderValue::from_str(&format!("{etag}-{}\"", self.name())))
        {
            headers.insert(header::ETAG, etag);
        }
    }

    /// Returns `None` if the encoder fails, or if the result is too large for
    /// [`max_encoded_bytes`].
    pub fn compress(self, body: &[u8], effort: Effort) -> Option<Bytes> {
        let (zstd, brotli, gzip) = match effort {
            Effort::High => (9, 6, flate2::Compression::default()),
            Effort::Low => (1, 2, flate2::Compression::fast()),
        };
        let encoded = match self {
            Self::Identity => return None,
            Self::Zstd => zstd::bulk::compress(body, zstd).ok()?,
            Self::Brotli => {
                let mut encoded = Vec::new();
                let parameters = brotli::enc::BrotliEncoderParams {
                    quality: brotli,
                    lgwin: BROTLI_WINDOW,
                    ..Default::default()
                };
                brotli::BrotliCompress(&mut &body[..], &mut encoded, &parameters).ok()?;
                encoded
            }
            Self::Gzip => {
                let mut encoder = flate2::write::GzEncoder::new(Vec::new(), gzip);
                encoder.write_all(body).ok()?;
                encoder.finish().ok()?
            }
        };
        // The boxed slice releases the rest of the buffer, which can be larger than the body.
        (encoded.len() <= max_encoded_bytes(body.len()) / ENCODINGS.len())
            .then(|| encoded.into_boxed_slice().into())
    }
}

/// The most memory that all compressed forms of a text take together. Caches count it before they
/// have these forms.
pub fn max_encoded_bytes(plain: usize) -> usize {
    plain + ENCODINGS.len() * SMALL_BYTES
}

/// Returns the best encoding that a request accepts.
pub fn accepted(request: &HeaderMap) -> Encoding {
    accepted_by(
        request
            .get_all(header::ACCEPT_ENCODING)
            .iter()
            .filter_map(|line| line.to_str().ok()),
    )
}

/// Returns the best encoding that these lines of `Accept-Encoding` accept (RFC 9110 section
/// 12.5.3). Ignores weights above 0.
pub fn accepted_by<'a>(lines: impl Iterator<Item = &'a str>) -> Encoding {
    let mut best = Encoding::Identity;
    let mut any = false;
    for member in lines.flat_map(|line| line.split(',')) {
        let (name, weight) = member.split_once(';').unwrap_or((member, ""));
        let refused = weight
            .trim()
            .strip_prefix("q=")
            .is_some_and(|q| q.trim_end_matches(['0', '.']).is_empty());
        let encoding = match name.trim() {
            "zstd" => Encoding::Zstd,
            "br" => Encoding::Brotli,
            "gzip" | "x-gzip" => Encoding::Gzip,
            "*" => {
                any = !refused;
                continue;
            }
            _ => continue,
        };
        if !refused && (encoding as u8) < (best as u8) {
            best = encoding;
        }
    }
    if any && best == Encoding::Identity {
        Encoding::Gzip
    } else {
        best
    }
}

/// Returns true for text of a suitable size that the origin has not compressed.
pub fn is_compressible(headers: &HeaderMap, body: &Bytes) -> bool {
    let media_type = headers
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let text = media_type.starts_with("text/")
        || ["json", "javascript", "xml", "svg"]
            .iter()
            .any(|part| media_type.contains(part));
    text && (MIN_BYTES..MAX_BYTES).contains(&body.len())
        && !headers.contains_key(header::CONTENT_ENCODING)
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn selects_the_best_accepted_encoding() {
        let best = |value| {
            accepted(&HeaderMap::from_iter([(
                header::ACCEPT_ENCODING,
                HeaderValue::from_static(value),
            )]))
        };
        assert_eq!(best("gzip, deflate, br, zstd"), Encoding::Zstd);
        assert_eq!(best("gzip;q=0.5, br;q=0"), Encoding::Gzip);
        assert_eq!(best("zstd;q=0.0,br"), Encoding::Brotli);
        assert_eq!(best("*"), Encoding::Gzip);
        assert_eq!(best("*;q=0"), Encoding::Identity);
        assert_eq!(best("identity"), Encoding::Identity);
    }

    #[test]
    fn compressed_forms_take_no_more_memory_than_caches_count() {
        // Each character has six random bits.
        let random = (0..8_000).scan(1_u64, |state, _| {
            *state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            Some(char::from(b' ' + u8::try_from(*state >> 58).unwrap()))
        });
        for (body, is_worth_it) in [
            ("a page of text ".repeat(500), true),
            (random.collect(), false),
        ] {
            for encoding in ENCODINGS {
                let encoded = encoding.compress(body.as_bytes(), Effort::High);
                assert_eq!(encoded.is_some(), is_worth_it, "{encoding:?}");
                let memory =
                    encoded.map_or(0, |encoded| encoded.try_into_mut().unwrap().capacity());
                assert!(
                    memory <= max_encoded_bytes(body.len()) / ENCODINGS.len(),
                    "{encoding:?} takes {memory}"
                );
            }
        }
    }

    #[test]
    fn each_encoding_decodes_to_the_same_bytes() {
        let body = Bytes::from("a page of text ".repeat(200));
        let [zstd, br, gzip] =
            ENCODINGS.map(|encoding| encoding.compress(&body, Effort::High).unwrap());
        assert!(
            [&zstd, &br, &gzip]
                .iter()
                .all(|encoded| encoded.len() < 200)
        );
        assert_eq!(zstd::bulk::decompress(&zstd, body.len()).unwrap(), body);
        let mut from_br = Vec::new();
        let mut from_gzip = Vec::new();
        brotli::BrotliDecompress(&mut &br[..], &mut from_br).unwrap();
        flate2::read::GzDecoder::new(&gzip[..])
            .read_to_end(&mut from_gzip)
            .unwrap();
        assert!(from_br == body && from_gzip == body);
    }
}
