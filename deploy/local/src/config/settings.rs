//! The settings file of a real shop. The launcher and Compose read the same one.

mod bucket;
mod file;
mod machines;
mod values;
pub(crate) mod variables;

use std::{
    collections::BTreeMap,
    fmt::{self, Display},
    fs,
    io::Write,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use lettre::message::Mailbox;
use storefront_tls::PublicTls;
use storefront_types::Country;

use super::secrets::fresh;
pub(crate) use bucket::{BUCKET, Bucket, KEY, OffSite};
use file::File;
pub(crate) use file::{Mistakes, quote};
pub(crate) use machines::PublicAddress;
pub(crate) use values::{Origin, country, origin};

pub(crate) const TEMPLATE: &str = include_str!("../../assets/shop.env");

/// Variables that only the Compose files read.
const OF_COMPOSE: [&str; 15] = [
    "AP_PORT",
    "AP_URL",
    "COMPOSE_FILE",
    "COMPOSE_PROJECT_NAME",
    "INVENTORY_IMAGE",
    "MAILBOX_PORT",
    "MAX_GUESSES_PER_ADDRESS",
    "OTEL_EXPORTER_OTLP_ENDPOINT",
    "OTEL_TRACES_SAMPLER_ARG",
    "POSTGRES_IMAGE",
    "REDIS_IMAGE",
    "SESSIONS_PER_ADDRESS",
    "SHOP_IMAGE",
    "US_PORT",
    "US_URL",
];

pub(crate) const SECRET: &str = "SHOP_SECRET";

/// Two weeks of daily backups.
const BACKUP_KEEP: usize = 14;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Platform {
    Launcher,
    Compose,
    /// The settings come from another machine, and the files that they name are not here yet.
    JoinFile,
}

#[derive(Clone)]
pub(crate) struct Settings {
    pub(crate) path: PathBuf,
    lines: BTreeMap<String, usize>,
    name: String,
    country: Option<Country>,
    pub(crate) shop: Origin,
    pub(crate) admin: Origin,
    /// The newest first, separated by commas.
    secret: Option<String>,
    pub(crate) https: Https,
    trusted_proxies: Option<String>,
    pub(crate) smtp_url: String,
    smtp_connections: Option<u16>,
    webhook_concurrency: Option<u16>,
    pub(crate) mail_from: Mailbox,
    pub(crate) stripe: Option<Stripe>,
    pub(crate) backups: Backups,
    /// The name of a built-in topology, or a file.
    pub(crate) topology: PathBuf,
    /// Empty for a shop on one machine.
    pub(crate) machines: Vec<PublicAddress>,
}

/// Leaves out the passwords.
impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Settings").field(&self.path).finish()
    }
}

#[derive(Clone)]
pub(crate) enum Https {
    Acme {
        listen: SocketAddr,
        plaintext: SocketAddr,
        url: Option<String>,
        ca: Option<PathBuf>,
    },
    Files {
        listen: SocketAddr,
        cert: PathBuf,
        key: PathBuf,
    },
    Proxy {
        shop_port: u16,
        admin_port: u16,
    },
}

#[derive(Clone)]
pub(crate) struct Stripe {
    key: String,
    webhook_secrets: String,
    capture: Option<&'static str>,
    allows_test_payments: Option<&'static str>,
    url: Option<String>,
}

impl Stripe {
    pub(crate) fn is_live(&self) -> bool {
        self.key.contains("_live_")
    }

    /// The URL of the payment sandbox. No other provider speaks plaintext.
    pub(crate) fn sandbox(&self) -> Option<&str> {
        self.url.as_deref().filter(|url| url.starts_with("http://"))
    }
}

#[derive(Clone)]
pub(crate) struct Backups {
    pub(crate) folder: PathBuf,
    pub(crate) keep: usize,
    /// Public keys of `age`. Without any, backups are not encrypted.
    pub(crate) recipients: Vec<String>,
    pub(crate) off_site: OffSite,
}

fn read_file(path: &Path) -> Result<String, Mistakes> {
    fs::read_to_string(path).map_err(|error| Mistakes {
        found: vec![(None, format!("cannot read the settings: {error}"))],
        path: path.to_owned(),
    })
}

/// Reads only the bucket and its key, which is all that a recovery file has.
pub(crate) fn read_bucket(path: &Path) -> Result<Option<Bucket>, Mistakes> {
    let mut file = File::parse(path, &read_file(path)?);
    let bucket = OffSite::take(&mut file).bucket().cloned();
    match file.mistakes.found.is_empty() {
        true => Ok(bucket),
        false => Err(file.mistakes),
    }
}

/// The names that the template documents.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    let name = |line: &'static str| Some(line.trim_start_matches('#').split_once('=')?.0);
    let is_name = |name: &&str| name.chars().all(|c| c.is_ascii_uppercase() || c == '_');
    TEMPLATE.lines().filter_map(name).filter(is_name)
}

fn refuse_unknown(file: &mut File, platform: Platform) {
    for name in file.lines.clone().into_keys() {
        if OF_COMPOSE.contains(&name.as_str()) {
            if platform != Platform::Compose {
                file.refuse(&name, "works only with Compose");
            }
        } else if names().all(|known| known != name) {
            let distance = |known: &&str| strsim::levenshtein(known, &name.to_uppercase());
            match names().min_by_key(distance).filter(|n| distance(n) <= 3) {
                Some(meant) => file.refuse(&name, format!("is no setting; did you mean {meant}?")),
                None => file.refuse(
                    &name,
                    "is no setting. Other variables of the services belong in the environment",
                ),
            }
        }
    }
}

fn https(file: &mut File, folder: &Path, shop: Option<&Origin>, has_files: bool) -> Option<Https> {
    let everywhere = |port| SocketAddr::from((Ipv4Addr::UNSPECIFIED, port));
    let listen = |file: &mut File| {
        let chosen = file.optional("HTTPS_LISTEN", values::listen_address);
        chosen.unwrap_or(everywhere(shop.map_or(443, |shop| shop.port)))
    };
    let readable = |text: &str| match has_files {
        true => values::readable(values::path(folder, text)?),
        false => values::path(folder, text),
    };
    let mode = file.required("HTTPS", values::one_of(&["acme", "files", "proxy"]))?;
    let https = match mode {
        "acme" => Some(Https::Acme {
            listen: listen(file),
            plaintext: file
                .optional("HTTP_LISTEN", values::listen_address)
                .unwrap_or(everywhere(80)),
            url: file.optional("ACME_URL", values::api_url),
            ca: file.optional("ACME_CA", readable),
        }),
        "files" => {
            let listen = listen(file);
            let cert = file.required("TLS_CERT", readable);
            let pair = cert.zip(file.required("TLS_KEY", readable));
            let present = pair.as_ref().filter(|_| has_files);
            if let Some(Err(error)) = present.map(|(cert, key)| PublicTls::open(cert, key)) {
                file.refuse("TLS_KEY", format!("does not work with TLS_CERT: {error}"));
            }
            pair.map(|(cert, key)| Https::Files { listen, cert, key })
        }
        _ => Some(Https::Proxy {
            shop_port: file
                .optional("SHOP_PORT", values::loopback_port)
                .unwrap_or(8080),
            admin_port: file
                .optional("ADMIN_PORT", values::loopback_port)
                .unwrap_or(8090),
        }),
    };
    match &https {
        Some(Https::Acme {
            listen, plaintext, ..
        }) if listen.port() == plaintext.port() => {
            file.refuse("HTTP_LISTEN", "needs another port than HTTPS");
        }
        Some(Https::Proxy {
            shop_port,
            admin_port,
        }) if shop_port == admin_port => {
            file.refuse("ADMIN_PORT", "needs another port than SHOP_PORT");
        }
        _ => {}
    }
    let of_modes = [
        "HTTPS_LISTEN",
        "HTTP_LISTEN",
        "ACME_URL",
        "ACME_CA",
        "TLS_CERT",
        "TLS_KEY",
        "SHOP_PORT",
        "ADMIN_PORT",
    ];
    file.refuse_unused(&of_modes, &format!("has no effect with HTTPS={mode}"));
    https
}

fn stripe(file: &mut File) -> Option<Stripe> {
    if file.required("PAYMENTS", values::one_of(&["none", "stripe"]))? == "none" {
        let of_stripe = [
            "STRIPE_SECRET_KEY",
            "STRIPE_WEBHOOK_SECRET",
            "CAPTURE",
            "ALLOW_TEST_PAYMENTS",
            "PAYMENT_URL",
        ];
        file.refuse_unused(&of_stripe, "has no effect without PAYMENTS=stripe");
        return None;
    }
    let key = file.required("STRIPE_SECRET_KEY", values::secrets(&["sk_", "rk_"]));
    let webhook_secrets = file.required("STRIPE_WEBHOOK_SECRET", values::secrets(&["whsec_"]));
    Some(Stripe {
        capture: file.optional("CAPTURE", values::one_of(&["checkout", "shipment"])),
        allows_test_payments: file
            .optional("ALLOW_TEST_PAYMENTS", values::one_of(&["true", "false"])),
        url: file.optional("PAYMENT_URL", values::api_url),
        key: key?,
        webhook_secrets: webhook_secrets?,
    })
}

impl Settings {
    pub(crate) fn read(path: &Path, platform: Platform) -> Result<Self, Mistakes> {
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        Self::parse(&path, &read_file(&path)?, platform)
    }

    pub(crate) fn parse(path: &Path, text: &str, platform: Platform) -> Result<Self, Mistakes> {
        let mut file = File::parse(path, text);
        refuse_unknown(&mut file, platform);
        let settings = Self::take(&mut file, path, platform);
        file.mistakes.found.sort();
        let is_right = file.mistakes.found.is_empty();
        settings.filter(|_| is_right).ok_or(file.mistakes)
    }

    /// Reads every setting before it gives up, so that one run names all mistakes.
    fn take(file: &mut File, path: &Path, platform: Platform) -> Option<Self> {
        let folder = path.parent().unwrap_or(path);
        let name = file.required("SHOP_NAME", |name| Ok(name.to_owned()));
        let country = file.optional("SHOP_COUNTRY", values::country);
        let shop = file.required("SHOP_URL", values::origin);
        let admin = file.required("ADMIN_URL", values::origin);
        let https = https(file, folder, shop.as_ref(), platform != Platform::JoinFile);
        if let Some((shop, admin)) = shop.as_ref().zip(admin.as_ref()) {
            if shop.domain == admin.domain {
                let example = format!("https://admin.{}", shop.domain);
                file.refuse(
                    "ADMIN_URL",
                    format!("needs its own domain, such as {example}"),
                );
            }
            if shop.port != admin.port && !matches!(https, Some(Https::Proxy { .. })) {
                file.refuse("ADMIN_URL", "needs the same port as SHOP_URL");
            }
        }
        let secret = file.optional(SECRET, values::shop_secrets);
        let trusted_proxies = file.optional("TRUSTED_PROXIES", values::networks);
        let smtp_url = file.required("SMTP_URL", values::smtp_url);
        let smtp_connections = file.optional("SMTP_CONNECTIONS", values::concurrency(2));
        let webhook_concurrency = file.optional("WEBHOOK_CONCURRENCY", values::concurrency(1));
        let mail_from = file.required("MAIL_FROM", values::sender);
        let stripe = stripe(file);
        let backups = file.required("BACKUP_DIR", |text| values::path(folder, text));
        let keep = file.optional("BACKUP_KEEP", values::count);
        let topology = file.optional("TOPOLOGY", |text| match platform {
            Platform::Launcher if text.ends_with(".toml") => values::path(folder, text),
            Platform::Compose if text != "one-region" => {
                Err("has no effect with Compose; add compose.regions.yaml instead".to_owned())
            }
            _ => Ok(PathBuf::from(text)),
        });
        if platform == Platform::Compose {
            file.refuse_unused(
                &["MACHINES", "BACKUP_AGE_KEY"],
                "has no effect with Compose",
            );
        }
        let recipients = file.optional("BACKUP_AGE_KEY", values::age_recipients);
        let off_site = OffSite::take(file);
        if platform == Platform::Compose && off_site.bucket().is_some() {
            let advice =
                "can only be none with Compose. Copy BACKUP_DIR to another machine yourself";
            file.refuse(BUCKET, advice);
        }
        let machines = file.optional("MACHINES", machines::parse);
        if machines.is_some() && matches!(https, Some(Https::Proxy { .. })) {
            let advice = "must be acme or files with MACHINES. Name a CDN in TRUSTED_PROXIES";
            file.refuse("HTTPS", advice);
        }
        Some(Self {
            path: path.to_owned(),
            lines: file.lines.clone(),
            name: name?,
            country,
            shop: shop?,
            admin: admin?,
            secret,
            https: https?,
            trusted_proxies,
            smtp_url: smtp_url?,
            smtp_connections,
            webhook_concurrency,
            mail_from: mail_from?,
            stripe,
            backups: Backups {
                folder: backups?,
                keep: keep.unwrap_or(BACKUP_KEEP),
                recipients: recipients.unwrap_or_default(),
                off_site,
            },
            topology: topology.unwrap_or_else(|| "one-region".into()),
            machines: machines.unwrap_or_default(),
        })
    }

    pub(crate) fn has_line(&self, name: &str) -> bool {
        self.lines.contains_key(name)
    }

    /// Appends a setting with a new random value to the file, and returns that value.
    pub(crate) fn add_random(&self, name: &str) -> anyhow::Result<String> {
        let path = self.path.display();
        ensure!(!self.has_line(name), "delete the empty {name} in {path}");
        let value = fresh()?;
        let append = || {
            let mut file = fs::OpenOptions::new().append(true).open(&self.path)?;
            writeln!(file, "\n{name}={value}")?;
            file.sync_all()
        };
        append().with_context(|| format!("cannot write {path}"))?;
        Ok(value)
    }

    /// A mistake that shows only on this machine, or with this shop's data.
    pub(crate) fn mistake(&self, name: &str, what: impl Display) -> Mistakes {
        Mistakes {
            path: self.path.clone(),
            found: vec![(self.lines.get(name).copied(), format!("{name} {what}"))],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEAST: &str = "SHOP_NAME=Joe's Café\nSHOP_URL=https://Bücher.example/\n\
        ADMIN_URL=https://admin.shop.example\nHTTPS=acme\nSMTP_URL='smtps://a@b.example:p$w@mail.example'\n\
        MAIL_FROM=hello@shop.example\nPAYMENTS=none\nBACKUP_DIR=backups\n";

    fn parse(text: &str) -> Result<Settings, String> {
        let parsed = Settings::parse(Path::new("/etc/s.env"), text, Platform::Launcher);
        parsed.map_err(|mistakes| mistakes.to_string())
    }

    #[test]
    fn reads_a_file_as_windows_saves_it() {
        let settings = parse(&format!("\u{feff}{}", LEAST.replace('\n', " \r\n"))).unwrap();
        assert_eq!(settings.name, "Joe's Café");
        assert_eq!(settings.shop.url, "https://xn--bcher-kva.example");
        assert_eq!(settings.smtp_url, "smtps://a@b.example:p$w@mail.example");
        assert_eq!(settings.backups.folder, Path::new("/etc/backups"));
    }

    #[test]
    fn a_wrong_setting_is_named_with_its_line() {
        for (added, message) in [
            (
                "SMPT_URL=x",
                "SMPT_URL is no setting; did you mean SMTP_URL?",
            ),
            ("HTTPS=proxy", "HTTPS is already in line 4"),
            ("hunter2", "write NAME=value"),
            ("TLS_KEY=k", "TLS_KEY has no effect with HTTPS=acme"),
            ("STRIPE_SECRET_KEY=sk_1", "STRIPE_SECRET_KEY has no effect"),
            ("SHOP_COUNTRY=Atlantis", "SHOP_COUNTRY must be a country"),
            ("BACKUP_KEEP=0", "BACKUP_KEEP must be a number"),
            (
                "BACKUP_AGE_KEY=AGE-SECRET-KEY-1",
                "BACKUP_AGE_KEY must be a public key",
            ),
            ("BACKUP_BUCKET=s3://shop", "BACKUP_BUCKET must be none, or"),
            ("BACKUP_KEY=1234", "BACKUP_KEY is incomplete"),
            ("MACHINES=eu=192.0.2.1", "MACHINES needs 3 to 5"),
            ("ACME_CA=/nowhere", "ACME_CA names /nowhere"),
            ("ACME_URL=\"https://a$b\"", "ACME_URL: put a value with $"),
            ("ACME_CA=~/ca.pem", "ACME_CA must not begin with ~"),
            ("SHOP_IMAGE=x", "SHOP_IMAGE works only with Compose"),
            ("HTTP_LISTEN=0.0.0.0:443", "HTTP_LISTEN needs another port"),
        ] {
            let said = parse(&format!("{LEAST}{added}\n")).unwrap_err();
            assert!(
                said.starts_with(&format!("/etc/s.env:9: {message}")),
                "{said}"
            );
            assert_eq!(said.lines().count(), 1, "{said}");
        }
    }

    #[test]
    fn one_run_names_all_mistakes_and_no_password() {
        let wrong = LEAST
            .replace("https://Bücher.example/", "http://shop.example")
            .replace("p$w", "hunter/2")
            .replace("PAYMENTS=none", "PAYMENTS=stripe");
        let said = parse(&wrong).unwrap_err();
        for part in [":2: SHOP_URL", ":5: SMTP_URL", ": STRIPE_SECRET_KEY needs"] {
            assert!(said.contains(part), "{said}");
        }
        assert!(!said.contains("hunter"), "{said}");
    }

    /// The template's names count as known, so each needs code that reads it.
    #[test]
    fn no_setting_of_the_template_is_ignored() {
        for name in names() {
            let others = LEAST
                .lines()
                .filter(|line| !line.starts_with(&format!("{name}=")));
            let text = format!("{name}=?\n{}", others.collect::<Vec<_>>().join("\n"));
            let mut file = File::parse(Path::new("s.env"), &text);
            Settings::take(&mut file, Path::new("s.env"), Platform::Launcher);
            assert_eq!(file.optional(name, |_| Ok(())), None, "{name}");
        }
    }
}
