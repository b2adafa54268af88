//! `init`: writes a settings file.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::Args;
use deploy_api::installation::{home, launcher};
use storefront_types::Country;

use crate::{
    config::{
        packaged,
        secrets::fresh,
        settings::{TEMPLATE, country, origin, quote},
    },
    launcher::show::say,
    operate::archive::fetch_settings,
};

#[derive(Clone, Debug, Args)]
pub(crate) struct Init {
    /// Name of the shop
    #[arg(long)]
    shop_name: Option<String>,
    /// Country of the business, such as US. It presets currency, time zone, market and tax rates
    #[arg(long, value_parser = country)]
    country: Option<Country>,
    /// Domain of the shop, such as shop.example. The dashboard gets admin.shop.example
    #[arg(long)]
    domain: Option<String>,
    /// Take the settings of a lost shop from its archive, which this recovery file names
    #[arg(long, value_name = "FILE", conflicts_with_all = ["shop_name", "country", "domain"])]
    from: Option<PathBuf>,
    /// The file to write, or - to print it; default: shop.env in the folder for shops
    #[arg(long, env = "STOREFRONT_SETTINGS", value_name = "FILE")]
    settings: Option<PathBuf>,
}

/// The settings of the shop with the name `default`.
pub(crate) fn default_file() -> PathBuf {
    match packaged::is_home() {
        true => packaged::SETTINGS.into(),
        false => home().join("shop.env"),
    }
}

impl Init {
    pub(crate) fn run(&self) -> anyhow::Result<u8> {
        let file = self.settings.clone().unwrap_or_else(default_file);
        if file == Path::new("-") {
            let text = match &self.from {
                Some(recovery) => fetch_settings(recovery, None)?,
                None => self.text(packaged::BACKUPS)?,
            };
            say(text.trim_end());
            return Ok(0);
        }
        let file = std::path::absolute(file)?;
        let is_packaged = file == Path::new(packaged::SETTINGS);
        ensure!(
            !file.exists(),
            "{} exists already; edit it, or remove it",
            file.display()
        );
        let text = match &self.from {
            Some(recovery) => fetch_settings(recovery, file.parent())?,
            None if is_packaged => self.text(packaged::BACKUPS)?,
            None => self.text("backups")?,
        };
        create(&file, &text, is_packaged)
            .with_context(|| format!("cannot write {}", file.display()))?;
        if let Some(recovery) = &self.from {
            say(format_args!(
                "Wrote {}\nCorrect MACHINES in it if the addresses have changed. Then run `{} restore {}`",
                file.display(),
                launcher(),
                recovery.display()
            ));
            return Ok(0);
        }
        let start = if is_packaged {
            packaged::START.to_owned()
        } else if file == default_file() {
            format!("{} up", launcher())
        } else {
            format!("{} up --settings {}", launcher(), file.display())
        };
        say(format_args!(
            "Wrote {}\nFill in the empty settings, such as the mail server. Then run `{start}`",
            file.display()
        ));
        Ok(0)
    }

    fn text(&self, backups: &str) -> anyhow::Result<String> {
        let name = quote(self.shop_name.as_deref().unwrap_or_default().trim());
        let name = name.context("the file cannot hold this name; set it in the dashboard")?;
        let mut urls = [const { String::new() }; 3];
        if let Some(domain) = &self.domain {
            let url = format!("https://{}", domain.trim_start_matches("https://"));
            let shop = origin(&url).ok();
            let shop = shop.context("--domain must be a domain, such as shop.example")?;
            let base = shop.domain.trim_start_matches("www.");
            let admin = shop.url.replacen(&shop.domain, &format!("admin.{base}"), 1);
            urls = [shop.url.clone(), admin, format!("hello@{base}")];
        }
        let [shop_url, admin_url, mail_from] = urls;
        Ok(TEMPLATE
            .replace("{shop_url}", &shop_url)
            .replace("{admin_url}", &admin_url)
            .replace("{mail_from}", &mail_from)
            .replace(
                "{country}",
                self.country.as_ref().map_or("", Country::as_str),
            )
            .replace("{backups}", backups)
            .replace("{secret}", &fresh()?)
            .replace("{name}", &name))
    }
}

/// `for_group`: the group of the folder, which is that of the systemd unit, may read the file.
fn create(file: &Path, text: &str, for_group: bool) -> io::Result<()> {
    let folder = file.parent().unwrap_or(file);
    fs::create_dir_all(folder)?;
    let mut options = OpenOptions::new();
    let mut new = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?;
    if for_group {
        fchown(&new, None, Some(folder.metadata()?.gid()))?;
        new.set_permissions(fs::Permissions::from_mode(0o640))?;
    }
    new.write_all(text.as_bytes())
}
