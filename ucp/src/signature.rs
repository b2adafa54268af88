//! Checks the signature of a request (RFC 9421) and the digest of its body (RFC 9530).

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use http::{HeaderMap, header, request::Parts, uri::Authority};
use ring::{
    digest::{SHA256, digest},
    signature::{ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, UnparsedPublicKey},
};
use serde::Deserialize;
use sfv::{BareItem, Dictionary, FieldType, InnerList, List, ListEntry, Parser};

use crate::failure::Failure;

const INPUT: &str = "signature-input";
const SIGNATURE: &str = "signature";
const DIGEST: &str = "content-digest";

/// The first byte of a point with both coordinates (SEC 1, section 2.3.3).
const UNCOMPRESSED: u8 = 4;

/// A public key in a profile (RFC 7517).
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Key {
    kid: String,
    crv: String,
    x: String,
    y: String,
}

impl Key {
    fn verify(&self, base: &str, signature: &[u8]) -> Result<(), Failure> {
        let algorithm = match self.crv.as_str() {
            "P-256" => &ECDSA_P256_SHA256_FIXED,
            "P-384" => &ECDSA_P384_SHA384_FIXED,
            _ => return Err(Failure::AlgorithmUnsupported),
        };
        let mut point = vec![UNCOMPRESSED];
        for coordinate in [&self.x, &self.y] {
            let bytes = URL_SAFE_NO_PAD.decode(coordinate.trim_end_matches('='));
            point.extend(bytes.map_err(|_| invalid("The key's x and y must be base64url."))?);
        }
        UnparsedPublicKey::new(algorithm, point)
            .verify(base.as_bytes(), signature)
            .map_err(|_| invalid("The signature does not fit the request. Send r and s with a fixed width, not as DER."))
    }
}

fn invalid(why: &str) -> Failure {
    Failure::SignatureInvalid(why.to_owned())
}

/// All lines of a header as one text.
fn field(headers: &HeaderMap, name: &str) -> Option<String> {
    let lines = headers.get_all(name).iter();
    let lines: Option<Vec<&str>> = lines.map(|line| Some(line.to_str().ok()?.trim())).collect();
    headers.contains_key(name).then_some(lines?.join(", "))
}

fn dictionary(headers: &HeaderMap, name: &str) -> Option<Dictionary> {
    Parser::new(&field(headers, name)?).parse().ok()
}

fn bytes_of<'a>(members: &'a Dictionary, name: &str) -> Option<&'a [u8]> {
    match members.get(name)? {
        ListEntry::Item(item) => item.bare_item.as_byte_sequence(),
        ListEntry::InnerList(_) => None,
    }
}

/// What a signature must cover, so that nobody can use it for another request.
fn required(request: &Parts, body: &[u8]) -> Vec<&'static str> {
    let mut names = vec!["@method", "@authority", "@path"];
    names.extend(request.uri.query().map(|_| "@query"));
    let sent = ["ucp-agent", "idempotency-key"].into_iter();
    names.extend(sent.filter(|name| request.headers.contains_key(*name)));
    if !body.is_empty() {
        names.extend([DIGEST, "content-type"]);
    }
    names
}

fn component(request: &Parts, name: &str) -> Option<String> {
    match name {
        "@method" => Some(request.method.to_string()),
        "@authority" => {
            // HTTP/2 has no Host header.
            let named = request.uri.authority().map(Authority::to_string);
            let host = named.or_else(|| field(&request.headers, header::HOST.as_str()))?;
            Some(host.trim_end_matches(":443").to_ascii_lowercase())
        }
        "@path" => Some(request.uri.path().to_owned()),
        "@query" => Some(format!("?{}", request.uri.query().unwrap_or_default())),
        _ => field(&request.headers, name),
    }
}

/// The text that the platform has signed.
fn base(request: &Parts, body: &[u8], input: &InnerList) -> Result<String, Failure> {
    let mut missing = required(request, body);
    let mut base = String::new();
    for item in &input.items {
        let name = match &item.bare_item {
            BareItem::String(name) if item.params.is_empty() => name.as_str(),
            _ => return Err(invalid("Name each component without parameters.")),
        };
        let value = component(request, name)
            .ok_or_else(|| invalid(&format!("The shop finds no {name} in the request.")))?;
        base.push_str(&format!("\"{name}\": {value}\n"));
        missing.retain(|other| *other != name);
    }
    if let Some(name) = missing.first() {
        return Err(invalid(&format!("The signature must cover {name}.")));
    }
    let parameters: List = vec![ListEntry::InnerList(input.clone())];
    let parameters = parameters.serialize().unwrap_or_default();
    Ok(format!("{base}\"@signature-params\": {parameters}"))
}

fn check_digest(request: &Parts, body: &[u8]) -> Result<(), Failure> {
    if body.is_empty() && !request.headers.contains_key(DIGEST) {
        return Ok(());
    }
    let digests = dictionary(&request.headers, DIGEST).unwrap_or_default();
    if bytes_of(&digests, "sha-256") == Some(digest(&SHA256, body).as_ref()) {
        Ok(())
    } else {
        Err(Failure::DigestMismatch)
    }
}

pub fn is_signed(headers: &HeaderMap) -> bool {
    headers.contains_key(INPUT) || headers.contains_key(SIGNATURE)
}

/// Checks the first signature that names one of `keys`, because proxies may add their own. `now` is
/// in seconds since the Unix epoch.
pub fn verify(request: &Parts, body: &[u8], keys: &[Key], now: i64) -> Result<(), Failure> {
    if !request.headers.contains_key(INPUT) || !request.headers.contains_key(SIGNATURE) {
        return Err(Failure::SignatureMissing);
    }
    let malformed = || invalid("Signature and Signature-Input must be as RFC 9421 describes.");
    let inputs = dictionary(&request.headers, INPUT).ok_or_else(malformed)?;
    let signatures = dictionary(&request.headers, SIGNATURE).ok_or_else(malformed)?;
    let found = inputs.iter().find_map(|(label, entry)| {
        let ListEntry::InnerList(input) = entry else {
            return None;
        };
        let id = input.params.get("keyid")?.as_string()?.as_str();
        Some((label, input, keys.iter().find(|key| key.kid == id)?))
    });
    let (label, input, key) = found.ok_or(Failure::KeyNotFound)?;
    let signature = bytes_of(&signatures, label.as_str()).ok_or_else(malformed)?;
    let expires = input.params.get("expires").and_then(BareItem::as_integer);
    if expires.is_some_and(|expires| i64::from(expires) < now) {
        return Err(invalid("The signature has expired."));
    }
    check_digest(request, body)?;
    key.verify(&base(request, body, input)?, signature)
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::STANDARD;
    use ring::{
        rand::SystemRandom,
        signature::{ECDSA_P256_SHA256_FIXED_SIGNING as ES256, EcdsaKeyPair, KeyPair},
    };

    use super::*;

    const BODY: &[u8] = b"{}";
    const ALL: [&str; 7] = [
        "@method",
        "@authority",
        "@path",
        "ucp-agent",
        "idempotency-key",
        "content-digest",
        "content-type",
    ];

    /// A request whose signature covers `names`, and the key that fits it.
    fn signed(names: &[&str], parameters: &str) -> (Parts, Key) {
        let random = SystemRandom::new();
        let secret = EcdsaKeyPair::generate_pkcs8(&ES256, &random).unwrap();
        let pair = EcdsaKeyPair::from_pkcs8(&ES256, secret.as_ref(), &random).unwrap();
        let hash = format!("sha-256=:{}:", STANDARD.encode(digest(&SHA256, BODY)));
        let values = [
            "POST",
            "shop.example",
            "/ucp/v1/carts",
            "profile=\"https://a.example\"",
            "1",
            &hash,
            "application/json",
        ];
        let quoted: Vec<String> = names.iter().map(|name| format!("\"{name}\"")).collect();
        let input = format!("({});keyid=\"k\"{parameters}", quoted.join(" "));
        let mut request = http::Request::post(values[2]).header("host", "Shop.example");
        let mut text = String::new();
        for (name, value) in ALL.into_iter().zip(values) {
            if names.contains(&name) {
                text.push_str(&format!("\"{name}\": {value}\n"));
            }
            if !name.starts_with('@') {
                request = request.header(name, value);
            }
        }
        text.push_str(&format!("\"@signature-params\": {input}"));
        let signature = STANDARD.encode(pair.sign(&random, text.as_bytes()).unwrap());
        let request = request
            .header(
                INPUT,
                format!("proxy=(\"@path\");keyid=\"p\", sig1={input}"),
            )
            .header(SIGNATURE, format!("proxy=:AA==:, sig1=:{signature}:"));
        let point = pair.public_key().as_ref();
        let key = Key {
            kid: "k".to_owned(),
            crv: "P-256".to_owned(),
            x: URL_SAFE_NO_PAD.encode(&point[1..33]),
            y: URL_SAFE_NO_PAD.encode(&point[33..]),
        };
        (request.body(()).unwrap().into_parts().0, key)
    }

    fn code(request: &Parts, body: &[u8], key: &Key) -> &'static str {
        let verified = verify(request, body, std::slice::from_ref(key), 100);
        verified.map_or_else(|failure| failure.kind().0, |()| "valid")
    }

    #[test]
    fn a_signature_fits_only_its_request() {
        let (request, key) = signed(&ALL, ";created=99;expires=100");
        assert_eq!(code(&request, BODY, &key), "valid");
        assert_eq!(code(&request, b"[]", &key), "digest_mismatch");
        assert_eq!(code(&request, b"", &key), "digest_mismatch");
        assert_eq!(code(&request, BODY, &Key::default()), "key_not_found");
        assert_eq!(
            code(&request, BODY, &signed(&ALL, "").1),
            "signature_invalid"
        );
        for target in ["/ucp/v1/checkout-sessions", "/ucp/v1/carts?x"] {
            let mut other = request.clone();
            other.uri = target.parse().unwrap();
            assert_eq!(code(&other, BODY, &key), "signature_invalid");
        }
    }

    #[test]
    fn a_signature_must_cover_everything_and_be_current() {
        for left_out in ALL {
            let names: Vec<&str> = ALL.into_iter().filter(|name| *name != left_out).collect();
            let (request, key) = signed(&names, "");
            assert_eq!(
                code(&request, BODY, &key),
                "signature_invalid",
                "{left_out}"
            );
        }
        let (request, key) = signed(&ALL, ";expires=99");
        assert_eq!(code(&request, BODY, &key), "signature_invalid");
    }
}
