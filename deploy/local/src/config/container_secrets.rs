//! `deploy secrets`: passwords, keys and certificates for a shop in containers. Each container gets
//! its own folder.

use std::{fmt::Write, fs, net::Ipv4Addr, os::unix::fs::PermissionsExt, path::Path};

use anyhow::Context;
use deploy_api::ProcessKind;
use dev_ca::DevCa;

use crate::config::{
    secrets::{Secrets, TokenKeys, write_private},
    settings::{
        Https, OffSite, Settings,
        variables::{Host, PublicEdge},
    },
};

/// The ports to which compose.https.yaml maps 443 and 80.
const HTTPS_PORT: u16 = 8443;
const HTTP_PORT: u16 = 8080;

const CONTAINERS: [&str; 10] = [
    "accounts",
    "admin",
    "catalog",
    "chaos",
    "edge",
    "inventory-1",
    "inventory-2",
    "inventory-3",
    "notifications",
    "orders",
];

/// Creates the missing files, and replaces certificates that expire within 90 days. Services reload
/// changed files.
pub(crate) fn create(directory: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()))?;
    let secrets = Secrets::load_or_make(directory)?;
    let keys = TokenKeys::load_or_make(directory)?;
    let ca = DevCa::open(&directory.join("tls"))?;
    let redis_password = Secrets::redis(directory)?;
    let access = access_script(&Secrets::admin_token(directory)?, &redis_password);
    for container in CONTAINERS {
        replace(&directory.join(container).join("access"), access.as_bytes())?;
        let role = container
            .strip_prefix("inventory-")
            .map_or(format!("client/{container}"), |id| format!("node/{id}"));
        let files = ca.identity(
            container,
            &format!("storefront://inventory/{role}").parse()?,
        )?;
        let files = [
            (files.ca, "ca.pem"),
            (files.cert, "cert.pem"),
            (files.key, "key.pem"),
            (keys.public.clone(), "token-keys.json"),
        ];
        for (from, name) in files {
            replace(&directory.join(container).join(name), &fs::read(from)?)?;
        }
    }
    for (container, name, key) in [
        ("edge", "guest-key.json", &keys.guest),
        ("accounts", "shopper-key.json", &keys.shopper),
        ("accounts", "staff-key.json", &keys.staff),
        ("chaos", "staff-key.json", &keys.staff),
    ] {
        replace(&directory.join(container).join(name), &fs::read(key)?)?;
    }
    let mut sql = String::new();
    for (name, password) in secrets.databases(directory)? {
        replace(
            &directory.join(name).join("pgpass"),
            format!("*:*:*:{name}:{password}\n").as_bytes(),
        )?;
        if ["accounts", "orders"].contains(&name) {
            let file = directory.join(format!("chaos/{name}-password"));
            replace(&file, password.as_bytes())?;
        }
        writeln!(
            sql,
            "create role {name} login password '{password}';\ncreate database {name} owner {name};"
        )?;
    }
    replace(
        &directory.join("postgres/password"),
        secrets.postgres.as_bytes(),
    )?;
    // Redis mounts this folder as another user, and can read only this file there.
    let redis = directory.join("catalog/redis.conf");
    replace(&redis, format!("requirepass {redis_password}\n").as_bytes())?;
    fs::set_permissions(redis, fs::Permissions::from_mode(0o644))?;
    // PostgreSQL reads this file as another user. Only its own container has the folder.
    Ok(fs::write(directory.join("postgres/databases.sql"), sql)?)
}

/// A container runs this before its program. It gives the password to the URLs of the shop's own
/// Redis containers, whose names have no dot. With the user `default`, a Redis that has not yet
/// restarted with the password accepts it too. Only builtins see it, because all users of the machine
/// can read command lines.
fn access_script(admin_token: &str, redis_password: &str) -> String {
    format!(
        r#"export ADMIN_TOKEN={admin_token}
with_password() {{
    case $1 in
    *[.@]*) printf %s "$1" ;;
    *redis://*)
        printf %s "${{1%%redis://*}}redis://default:{redis_password}@"
        with_password "${{1#*redis://}}"
        ;;
    *) printf %s "$1" ;;
    esac
}}
REDIS_URL=$(with_password "$REDIS_URL")
PURGE_REDIS=$(with_password "$PURGE_REDIS")
"#
    )
}

/// Gives each service a script `environment`, which its containers in all regions run before it.
pub(crate) fn write_settings(directory: &Path, settings: &Settings) -> anyhow::Result<()> {
    settings.write_secrets(&directory.join("orders"))?;
    let host = Host {
        secrets: Path::new("/secrets"),
        networks: "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16",
    };
    if let Https::Acme { listen, .. } | Https::Files { listen, .. } = &settings.https
        && listen.is_ipv6()
    {
        eprintln!(
            "warning: Docker publishes HTTPS_LISTEN={listen} only for IPv6. For both families, remove HTTPS_LISTEN and HTTP_LISTEN, and add deploy/compose.ipv6.yaml to COMPOSE_FILE"
        );
    }
    let any = Ipv4Addr::UNSPECIFIED;
    let public = PublicEdge {
        acme_folder: Path::new("/data"),
        dashboard: "admin:8000",
        mapped: Some(((any, HTTPS_PORT).into(), (any, HTTP_PORT).into())),
    };
    let of = |kind| settings.variables(kind, &host);
    // Only the edge with compose.https.yaml faces the internet. The others are behind a proxy, as the
    // dashboard is.
    let is_about_proxies = |(name, _): &(&str, String)| *name == "TRUSTED_PROXIES";
    let (mut https, mut edge): (Vec<_>, Vec<_>) = of(ProcessKind::Edge)
        .into_iter()
        .partition(is_about_proxies);
    edge.extend(of(ProcessKind::Admin).into_iter().filter(is_about_proxies));
    https.extend(settings.https_variables(&public));
    let mut admin = of(ProcessKind::Admin);
    let stays_local = matches!(settings.backups.off_site, OffSite::Undecided);
    admin.push(("BACKUPS_STAY_LOCAL", stays_local.to_string()));
    for (file, variables) in [
        ("accounts/environment", of(ProcessKind::Accounts)),
        ("admin/environment", admin),
        ("catalog/environment", of(ProcessKind::Catalog)),
        ("edge/environment", edge),
        ("edge/https", https),
        ("notifications/environment", of(ProcessKind::Notifications)),
        ("orders/environment", of(ProcessKind::Orders)),
    ] {
        let mut script = String::new();
        for (name, value) in variables {
            writeln!(script, "export {name}='{}'", value.replace('\'', r"'\''"))?;
        }
        replace(&directory.join(file), script.as_bytes())?;
    }
    Ok(())
}

fn replace(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    if fs::read(file).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    fs::create_dir_all(file.parent().context("the file has no folder")?)?;
    write_private(file, bytes)
}
