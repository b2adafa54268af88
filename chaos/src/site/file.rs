//! Reads site files. Unknown fields are errors.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Read,
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, bail, ensure};
use deploy_api::{ProcessKind, TlsFiles};
use http::uri::Authority;
use serde::Deserialize;
use storefront_tls::AddressOverride;

use super::driver::{Driver, check_vars};
use crate::shell::Vars;

/// Enough for 300 processes.
const MAX_FILE_BYTES: u64 = 60 * 1024;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    pub(super) name: String,
    #[serde(default)]
    pub(super) wan: bool,
    #[serde(rename = "process")]
    pub(super) processes: Vec<ProcessPart>,
    pub(super) credentials: Credentials,
    pub(super) databases: Databases,
    #[serde(default)]
    driver: toml::Table,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProcessPart {
    pub(super) kind: ProcessKind,
    /// Without one, it is no target of faults.
    pub(super) region: Option<String>,
    name: Option<String>,
    pub(super) url: Option<String>,
    pub(super) address: Option<String>,
    via: Option<String>,
    #[serde(default)]
    vars: Vars,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Credentials {
    pub(super) staff_keys: Option<PathBuf>,
    pub(super) inventory_tls: Option<TlsFiles>,
    #[serde(default)]
    inventory_plaintext: bool,
    pub(super) service_tls: Option<TlsFiles>,
    pub(super) https_ca: Option<PathBuf>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Databases {
    orders: Database,
    accounts: Option<Database>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Database {
    pub(super) url: String,
    pub(super) password_file: Option<PathBuf>,
}

impl Databases {
    pub(super) fn all(&self) -> impl Iterator<Item = (&'static str, &Database)> {
        let accounts = self.accounts.iter().map(|of| ("accounts", of));
        accounts.chain([("orders", &self.orders)])
    }
}

/// Such a name is safe in a file name, in a target and in a command.
fn check_name(name: &str) -> anyhow::Result<()> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    ensure!(
        (1..=60).contains(&name.len()) && name.bytes().all(plain),
        "{name:?} is no name; use up to 60 letters, digits, '-' and '_'"
    );
    Ok(())
}

fn authority(text: &str) -> Option<Authority> {
    text.parse().ok().filter(|_| !text.contains('@'))
}

impl File {
    pub(super) fn read(path: &Path) -> anyhow::Result<Self> {
        let mut text = String::new();
        let mut file = fs::File::open(path)?.take(MAX_FILE_BYTES + 1);
        file.read_to_string(&mut text)?;
        ensure!(file.limit() > 0, "it has over {MAX_FILE_BYTES} bytes");
        Self::parse(&text)
    }

    fn parse(text: &str) -> anyhow::Result<Self> {
        let mut file: Self = toml::from_str(text)?;
        check_name(&file.name)?;
        let mut names = BTreeSet::new();
        for process in &mut file.processes {
            let name = process.name();
            check_name(&name)?;
            if let Some(url) = &mut process.url {
                url.truncate(url.trim_end_matches('/').len());
            }
            process.check().with_context(|| format!("process {name}"))?;
            ensure!(
                process.kind != ProcessKind::Admin
                    || process.url.is_none()
                    || file.databases.accounts.is_some(),
                "the url of {name} needs databases.accounts, where a run creates its API key"
            );
            ensure!(
                names.insert(name.clone()),
                "two processes are called {name}; give one of them another name"
            );
        }
        ensure!(
            (file.processes.iter()).any(|process| process.kind == ProcessKind::Inventory),
            "add a process of the kind \"inventory\" for each node"
        );
        ensure!(
            file.credentials.inventory_tls.is_some() != file.credentials.inventory_plaintext,
            "[credentials] needs either inventory_tls, or inventory_plaintext = true"
        );
        Ok(file)
    }

    pub(super) fn driver(&self) -> anyhow::Result<Driver> {
        Driver::of(self.driver.clone()).context("[driver]")
    }

    /// The variables of each process that a fault can hit.
    pub(super) fn targets(&self) -> BTreeMap<String, Vars> {
        let target = |process: &ProcessPart| {
            let mut vars = process.vars.clone();
            vars.insert("REGION".to_owned(), process.region.clone()?);
            vars.insert("KIND".to_owned(), process.kind_name());
            vars.insert("NAME".to_owned(), process.name());
            Some((process.name(), vars))
        };
        self.processes.iter().filter_map(target).collect()
    }
}

impl ProcessPart {
    fn kind_name(&self) -> String {
        format!("{:?}", self.kind).to_lowercase()
    }

    pub(super) fn name(&self) -> String {
        match (&self.name, &self.region) {
            (Some(name), _) => name.clone(),
            (None, Some(region)) => format!("{}-{region}", self.kind_name()),
            (None, None) => self.kind_name(),
        }
    }

    pub(super) fn via(&self) -> Option<anyhow::Result<AddressOverride>> {
        let text = format!("{}={}", self.address.as_ref()?, self.via.as_ref()?);
        Some(text.parse().map_err(|why: String| anyhow!(why)))
    }

    fn check(&self) -> anyhow::Result<()> {
        use ProcessKind::*;
        self.region.as_deref().map_or(Ok(()), check_name)?;
        check_vars(&self.vars)?;
        match (self.kind, &self.url, &self.address, &self.via) {
            (Links, ..) => bail!("only the launcher has a fault proxy"),
            (Edge | Inventory, ..) if self.region.is_none() => bail!("it needs a region"),
            (Edge | Admin | Mailbox | Payments, Some(url), None, None) => {
                let host = url.strip_prefix("https://");
                let host = host.or_else(|| url.strip_prefix("http://"));
                ensure!(
                    host.and_then(authority).is_some(),
                    "write its url like https://shop.example, without a path"
                );
            }
            (Inventory, None, Some(address), _) | (Catalog | Orders, None, Some(address), None) => {
                let port = authority(address).and_then(|of| of.port_u16());
                ensure!(port.is_some(), "write its address as HOST:PORT");
            }
            (Edge, ..) => bail!("it needs a url, and has no address or via"),
            (Inventory, ..) => bail!("it needs the address that it advertises, and has no url"),
            (_, None, None, None) => {}
            _ => bail!(
                "only edge, admin, mailbox and payments have a url; only inventory, catalog and orders \
                 have an address; only inventory has via"
            ),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALLEST: &str = r#"
name = "shop"
credentials.inventory_plaintext = true
databases.orders.url = "postgres://orders@127.0.0.1/orders"
[[process]]
kind = "inventory"
region = "eu"
address = "127.0.0.1:7000"
"#;

    fn refusal(text: &str) -> String {
        let read = File::parse(text).and_then(|file| file.driver());
        format!("{:#}", read.unwrap_err())
    }

    #[test]
    fn errors_say_what_to_change() {
        let edge = "[[process]]\nkind = 'edge'\nregion = 'eu'\n";
        for (more, said) in [
            (edge, "process edge-eu: it needs a url"),
            (&format!("{edge}url = 'shop.example'"), "like https://"),
            (&format!("{edge}url = 'https://a/b'"), "without a path"),
            (&format!("{edge}url = 'https://a@b'"), "like https://"),
            (&format!("{edge}uri = ''"), "unknown field `uri`"),
            (&SMALLEST[SMALLEST.find('[').unwrap()..], "two processes"),
            ("[[process]]\nkind = 'redis'\nname = '../a'", "is no name"),
            ("[[process]]\nkind = 'orders'\naddress = 'a'", "HOST:PORT"),
            ("[[process]]\nkind = 'admin'\nurl = 'http://a'", "accounts"),
            ("vars = { 'A;B' = '' }", "no name of a variable"),
            (
                "[driver]\nbuiltin = 'nomad'",
                "compose, kubernetes or systemd",
            ),
            ("[driver.faults.'process.kill']\ninject = ':'", "`verify`"),
        ] {
            let why = refusal(&format!("{SMALLEST}{more}"));
            assert!(why.contains(said), "{more}: {why}");
        }
        let no_choice = refusal(&SMALLEST.replace("true", "false"));
        assert!(no_choice.contains("inventory_tls"), "{no_choice}");
    }

    #[test]
    fn a_site_changes_single_commands_of_a_builtin_driver() {
        for builtin in ["compose", "kubernetes"] {
            let own =
                format!("[driver]\nbuiltin = '{builtin}'\nfaults.'process.kill'.heal = 'own'");
            let file = File::parse(&format!("{SMALLEST}{own}")).unwrap();
            let faults = file.driver().unwrap().faults;
            assert_eq!(faults["process.kill"].heal, "own");
            assert!(faults["process.kill"].inject.contains("kill"));
            assert!(faults["partition.isolate"].inject.contains("nft"));
            assert!(faults.contains_key("process.pause"));
        }
    }

    #[test]
    fn the_site_files_of_compose_are_valid() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/sites");
        for name in ["compose.toml", "compose.regions.toml"] {
            File::read(&folder.join(name)).unwrap().driver().unwrap();
        }
    }
}
