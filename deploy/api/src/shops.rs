//! The shops that the launcher has started for this user.

use std::fs;

use crate::{
    Topology,
    installation::{folder_of_shop, launcher, site_of_machine},
};

/// The shop of a command without `--name`.
pub const DEFAULT: &str = "default";

/// Each shop by its name, as its supervisor has described it last.
pub fn all() -> Vec<(String, Topology)> {
    let folders = fs::read_dir(folder_of_shop(""))
        .into_iter()
        .flatten()
        .flatten();
    let mut shops = Vec::from_iter(folders.filter_map(|folder| {
        let topology = Topology::read(&folder.path().join("topology.json")).ok()?;
        Some((folder.file_name().into_string().ok()?, topology))
    }));
    shops.sort_by(|(one, _), (other, _)| one.cmp(other));
    shops
}

/// Names the running shops except this one, for somebody who may have meant one of them.
pub fn others(name: &str) -> Option<String> {
    let mut shops = all();
    shops.retain(|(other, shop)| other != name && shop.processes.iter().any(|at| at.pid.is_some()));
    let flags = Vec::from_iter(shops.iter().map(|(other, _)| format!("`--name {other}`")));
    (!flags.is_empty()).then(|| format!("for a shop that runs, use {}", flags.join(" or ")))
}

/// What to do about a shop that does not run.
pub(crate) fn advice(name: &str) -> String {
    let start = format!("start it with `{} up --name {name}`", launcher());
    match others(name) {
        _ if name == DEFAULT && site_of_machine().is_some() => {
            "systemd runs the shop of this machine, see `storefront status`".to_owned()
        }
        Some(others) if name == DEFAULT => others,
        Some(others) => format!("{start}, or {others}"),
        None => start,
    }
}
