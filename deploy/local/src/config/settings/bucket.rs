//! `BACKUP_BUCKET` and `BACKUP_KEY`: where the shop's archive is, and what encrypts it.

use percent_encoding::percent_decode_str;
use url::Url;

use super::file::File;

pub(crate) const BUCKET: &str = "BACKUP_BUCKET";
pub(crate) const KEY: &str = "BACKUP_KEY";

/// Stores without regions accept it.
const DEFAULT_REGION: &str = "us-east-1";

/// Hexadecimal digits of 256 bits.
const KEY_LENGTH: usize = 64;

const FORM: &str =
    "must be none, or a URL such as https://KEY_ID:SECRET@s3.example/BUCKET?region=REGION";

/// How backups leave the shop's machines.
#[derive(Clone)]
pub(crate) enum OffSite {
    Undecided,
    /// `none`: the operator copies the daily backups.
    ByOperator,
    Bucket(Box<Bucket>),
}

/// It has secrets, and so no `Debug`.
#[derive(Clone)]
pub(crate) struct Bucket {
    /// The setting as it was written.
    pub(crate) url: String,
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) name: String,
    /// Empty, or with a slash at its start.
    pub(crate) folder: String,
    pub(crate) region: String,
    pub(crate) key_id: String,
    pub(crate) secret: String,
    /// Empty until `recovery-file` has created it.
    pub(crate) cipher_key: String,
}

impl OffSite {
    pub(crate) fn bucket(&self) -> Option<&Bucket> {
        match self {
            Self::Bucket(bucket) => Some(bucket),
            Self::Undecided | Self::ByOperator => None,
        }
    }

    pub(super) fn take(file: &mut File) -> Self {
        let key = file.optional(KEY, |key| match key.len() == KEY_LENGTH {
            true => Ok(key.to_owned()),
            false => Err("is incomplete. Copy it from the recovery file".to_owned()),
        });
        let parsed = file.optional(BUCKET, |text| match text {
            "none" => Ok(Self::ByOperator),
            url => parse(url, key.unwrap_or_default())
                .map(|bucket| Self::Bucket(Box::new(bucket)))
                .ok_or_else(|| FORM.to_owned()),
        });
        parsed.unwrap_or(Self::Undecided)
    }
}

fn parse(text: &str, cipher_key: String) -> Option<Bucket> {
    // Secrets often have a slash, and work as they are pasted.
    let (credentials, place) = text.strip_prefix("https://")?.rsplit_once('@')?;
    let (key_id, secret) = credentials.split_once(':')?;
    let url = Url::parse(&format!("https://{place}")).ok()?;
    let mut path = url.path_segments()?.filter(|part| !part.is_empty());
    let mut region = DEFAULT_REGION.to_owned();
    for (name, value) in url.query_pairs() {
        region = (name == "region").then_some(value)?.into_owned();
    }
    let bucket = Bucket {
        url: text.to_owned(),
        host: url.host_str()?.to_owned(),
        port: url.port_or_known_default()?,
        name: path.next()?.to_owned(),
        folder: path.flat_map(|part| ["/", part]).collect(),
        region,
        key_id: key_id.to_owned(),
        secret: percent_decode_str(secret).decode_utf8().ok()?.into_owned(),
        cipher_key,
    };
    // Each becomes a line of pgBackRest's configuration.
    let is_word = |text: &str| !text.is_empty() && text.bytes().all(|at| at.is_ascii_graphic());
    let words = [&bucket.region, &bucket.key_id, &bucket.secret];
    words.iter().all(|word| is_word(word)).then_some(bucket)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_works_pasted_or_encoded() {
        for secret in ["a/b+c", "a%2Fb%2Bc"] {
            let url = format!("https://ID:{secret}@s3.example:9000/shop/a/b/?region=eu-1");
            let bucket = parse(&url, String::new()).unwrap();
            assert_eq!(bucket.secret, "a/b+c");
            let Bucket { host, port, .. } = &bucket;
            let place = format!(
                "{host}:{port} {} {} {}",
                bucket.name, bucket.folder, bucket.region
            );
            assert_eq!(place, "s3.example:9000 shop /a/b eu-1");
        }
    }

    #[test]
    fn an_incomplete_or_plaintext_url_is_refused() {
        for url in [
            "s3://shop",
            "http://ID:SECRET@s3.example/shop",
            "https://s3.example/shop",
            "https://ID:SECRET@s3.example",
            "https://ID:@s3.example/shop",
            "https://ID:a%0Ab@s3.example/shop",
            "https://ID:SECRET@s3.example/shop?regoin=eu-1",
        ] {
            assert!(parse(url, String::new()).is_none(), "{url}");
        }
    }
}
