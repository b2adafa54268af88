//! Guards the data of a shop. Only an explicit request deletes data, and a shop whose stores do not
//! belong together says so before any change, instead of opening empty.

mod folders;
mod rules;
mod survey;
mod upgrade;

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, bail, ensure};
use deploy_api::installation::launcher;

pub(crate) use folders::{ACME, IMAGES, names_in};
pub(crate) use rules::{Fault, Found};
pub(crate) use survey::{mark_created, mark_stores, survey};
pub(crate) use upgrade::var_tmp::leave_var_tmp;

use crate::{
    config::{secrets::Secrets, topology::Spec, topology_dir::TopologyDir},
    launcher::{postgres_data::wait_until_unused, show::step},
};
use rules::{Misfit, SINGLE_SERVER};
use upgrade::{
    shared_images,
    var_tmp::{left_in_var_tmp, old_folder},
};

/// Exists while a restore is incomplete. Has the flag that the restore got, if any.
pub(crate) const RESTORING: &str = "restoring";

pub(crate) const ONLY_DATABASES: &str = "--only-databases";

/// The names of folders with the remains of an interrupted command begin with this.
pub(crate) const UNFINISHED: &str = "unfinished-";

/// Fails unless the data is one whole shop, or a new one.
pub(crate) fn check(dir: &TopologyDir, is_real: bool) -> anyhow::Result<Found> {
    if let Ok(flag) = fs::read_to_string(dir.data_of(RESTORING)) {
        let command = format!("{} restore {flag}", launcher());
        bail!("a restore did not finish; run `{}` again", command.trim());
    }
    let found = survey(dir)?;
    if let Some(fault) = found.fault() {
        bail!(explain(dir, &fault, is_real));
    }
    if let Some(old) = old_folder(dir)? {
        old.ensure_own()?;
    }
    if let Some(last) = folders::text_of(&dir.last_data_file())? {
        ensure!(
            found.is_created,
            "the shop had its data in {last}, but {} has none. Put the data back, mount its disk, or name it with --data. If it is lost, run `{} restore`. To start an empty shop, move {} away",
            dir.data_of("").display(),
            launcher(),
            dir.root().display()
        );
    }
    Ok(found)
}

/// Also fails unless the topology keeps all data.
pub(crate) fn check_for(dir: &TopologyDir, spec: &Spec) -> anyhow::Result<Found> {
    let found = check(dir, spec.settings.is_some())?;
    check_topology(dir, &found, spec)?;
    Ok(found)
}

pub(crate) fn check_topology(dir: &TopologyDir, found: &Found, spec: &Spec) -> anyhow::Result<()> {
    let Some(misfit) = found.misfit(spec, spec.settings.is_none()) else {
        return Ok(());
    };
    let mut what = match &misfit {
        Misfit::Replication {
            data_has_standbys: true,
        } => "must have PostgreSQL standbys, as the shop's data does".to_owned(),
        Misfit::Replication { .. } => {
            "must have one PostgreSQL without standbys, as the shop's data does".to_owned()
        }
        Misfit::LacksServer(server) => format!(
            "must have the server {}, which has data in {}. If that was a standby, you can move the folder away",
            server.name,
            server.folder.display()
        ),
        Misfit::LacksRegion(region) => {
            format!("must have the region {region}, as the shop's data does")
        }
    };
    let Some(settings) = &spec.settings else {
        bail!("the topology {what}. {}", start_over(dir));
    };
    what += &format!(
        ". Nothing has changed, so the earlier setting works. To change it, save a backup, stop the shop, move {} away, and run `{} restore` with the new setting",
        dir.data_of("").display(),
        launcher()
    );
    Err(settings.mistake("TOPOLOGY", what).into())
}

fn start_over(dir: &TopologyDir) -> String {
    format!(
        "`{} up --fresh{}` deletes the demo's data, and starts a new one",
        launcher(),
        dir.name_flag()
    )
}

/// The error for a PostgreSQL that has files, but not these databases.
pub(crate) fn lost_databases(dir: &TopologyDir, names: &[&str], is_real: bool) -> anyhow::Error {
    let otherwise = match is_real {
        true => format!(
            "If it is lost, move that away, and run `{} restore {ONLY_DATABASES} BACKUP`",
            launcher()
        ),
        false => format!("Or {}", start_over(dir)),
    };
    anyhow!(
        "{} lacks the databases {}. Put the shop's own data back. {otherwise}",
        dir.data_of("postgres*").display(),
        names.join(", ")
    )
}

pub(crate) fn explain(dir: &TopologyDir, fault: &Fault, is_real: bool) -> String {
    let launcher = launcher();
    let data = dir.data_of("");
    let secrets = Secrets::file(&data);
    let restore = format!("move {} away, and run `{launcher} restore`", data.display());
    let (what, if_lost) = match fault {
        Fault::NoSecrets => (
            format!(
                "the shop has data, but {} is missing. Put it back",
                secrets.display()
            ),
            restore,
        ),
        Fault::OtherShop(store) => (
            format!(
                "{} and {} belong to different shops. Put the shop's own data back",
                store.display(),
                secrets.display()
            ),
            restore,
        ),
        Fault::TwoDatabases(one, other) => {
            let what = format!(
                "the shop has two databases, {} and {}, and both may have orders. Move the later one to another place, a replicated one with all its folders postgres-REGION, and keep it. See \"Two databases\" in docs/operate/data.md",
                created(one),
                created(other)
            );
            return match is_real {
                true => what,
                false => format!("{what}. Or {}", start_over(dir)),
            };
        }
        Fault::NoInventory => (
            format!(
                "the inventory's data is missing: most nodes have none in {}. Put it back, or mount its disk",
                data.join("inventory-REGION").display()
            ),
            format!(
                "follow docs/runbooks/quorum-loss.md with a surviving node. Without one, {restore}"
            ),
        ),
        Fault::NoImages => (
            format!(
                "the shop's images are missing in {}. Put them back, or mount their disk",
                data.join(IMAGES).display()
            ),
            "create that folder, and unpack pictures.tar of a backup into it".to_owned(),
        ),
        Fault::NoDatabase => (
            format!(
                "the shop has an inventory, but PostgreSQL's data is missing in {}. Put it back, or mount its disk",
                left_in_var_tmp(dir)
                    .unwrap_or(data)
                    .join("postgres*")
                    .display()
            ),
            format!("run `{launcher} restore {ONLY_DATABASES} BACKUP`"),
        ),
    };
    match is_real {
        true => format!("{what}. If it is lost, {if_lost}"),
        false => format!("{what}. Or {}", start_over(dir)),
    }
}

/// The folder of a server, and when PostgreSQL created it.
fn created(server: &Path) -> String {
    let time = server.join("data/PG_VERSION").metadata();
    let time = time.and_then(|found| found.modified());
    let time = time.map(|time| format!(" (of {})", humantime::format_rfc3339_seconds(time)));
    format!("{}{}", server.display(), time.unwrap_or_default())
}

/// The error for a node whose data is missing, unreadable or of another shop, while the other nodes have theirs.
pub(crate) fn lost_node(dir: &TopologyDir, name: &str) -> anyhow::Error {
    anyhow!(
        "{name} has no readable data of this shop in {}. Put it back and run `{1} start {name}{2}`, or run `{1} replace {name}{2}`",
        dir.data_of(name).display(),
        launcher(),
        dir.name_flag()
    )
}

/// Checks the data, and makes it ready for a start. The caller has the lock of the directory.
pub(crate) fn prepare(dir: &TopologyDir, spec: &Spec) -> anyhow::Result<Found> {
    let found = check_for(dir, spec)?;
    leave_var_tmp(dir)?;
    if !found.is_created && spec.postgres.is_some() {
        // Patroni cannot continue a bootstrap.
        set_aside(dir, is_of_postgres)?;
    }
    Ok(found)
}

/// The folder with the images of a catalog. The first region has the one that backups save.
pub(crate) fn images_of(
    dir: &TopologyDir,
    catalog: &str,
    is_first: bool,
) -> anyhow::Result<PathBuf> {
    let first = dir.data_of(IMAGES);
    if is_first {
        return Ok(first);
    }
    let own = dir.data_of(catalog).join(IMAGES);
    shared_images::link(&first, &own)?;
    Ok(own)
}

/// True for the folders of PostgreSQL, and of the etcd that knows its primary.
pub(crate) fn is_of_postgres(name: &str) -> bool {
    (name.starts_with(SINGLE_SERVER) || name.starts_with("etcd-")) && !name.contains('.')
}

/// Moves what an interrupted command has left into a folder of its own. Somebody may have put
/// other files there since, so it deletes nothing.
pub(crate) fn set_aside(dir: &TopologyDir, is_left: impl Fn(&str) -> bool) -> anyhow::Result<()> {
    let data = dir.data_of("");
    let mut names = names_in(&data)?;
    names.retain(|name| is_left(name));
    if names.is_empty() {
        return Ok(());
    }
    let aside = tempfile::Builder::new()
        .prefix(UNFINISHED)
        .tempdir_in(&data);
    let aside = aside.with_context(|| format!("cannot write to {}", data.display()))?;
    let aside = aside.keep();
    for name in names {
        let from = data.join(&name);
        wait_until_unused(&from)?;
        // An empty mount point cannot move, and need not.
        if !from.is_dir() || !names_in(&from)?.is_empty() {
            fs::rename(&from, aside.join(name))
                .with_context(|| format!("cannot move {} away", from.display()))?;
        }
    }
    if fs::remove_dir(&aside).is_err() {
        let what = "what an earlier attempt has left in";
        let advice = "Delete it when the shop works";
        step(
            "Keeping",
            format_args!("{what} {}. {advice}", aside.display()),
        );
    }
    Ok(())
}

/// Deletes the data and the logs of a demo, and nothing that somebody keeps beside them.
pub(crate) fn delete(dir: &TopologyDir) -> anyhow::Result<()> {
    dir.make()?;
    let _lock = dir.lock()?;
    // Damaged secrets are a reason to start over.
    if let Ok(Some(old)) = old_folder(dir) {
        old.delete()?;
    }
    dir.delete_data()
}
