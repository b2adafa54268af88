//! The archive in a bucket, from which a shop can return to any time of its last days.
//!
//! pgBackRest keeps PostgreSQL's backups and WAL there. It also stores the snapshots of the inventory and
//! the settings, so that one client and one key serve for all. Each restore begins a new stanza.

mod contents;
mod fetch;
mod keeper;
mod pgbackrest;
pub(crate) mod recovery_file;

use std::{fs, path::Path, time::Duration};

use anyhow::{Context, anyhow};
use deploy_api::{Topology, installation::launcher};
use storefront_failover::ShopProblem;

use crate::{
    config::{
        repository::Repository,
        settings::{OffSite, Settings},
    },
    operate::findings::{Finding, Seen},
};
use contents::Contents;
pub(crate) use fetch::{CERTIFICATES, Wanted, fetch_settings};
pub(crate) use keeper::{Keeper, PASS_INTERVAL, Primary};

/// Has what the keeper's last pass has found wrong, or nothing.
const PROBLEM_FILE: &str = "archive-problem";

/// A pass can upload a large snapshot.
const MAX_PASS_TIME: Duration = Duration::from_secs(30 * 60);

/// What is known without a request to the bucket. `folder` is that of the keeper, if it works here.
pub(crate) fn known_problem(settings: &Settings, folder: Option<&Path>) -> Option<ShopProblem> {
    let file = match &settings.backups.off_site {
        OffSite::Undecided => {
            return Some(ShopProblem::of_bucket(
                "no backup leaves the shop's machines. Set BACKUP_BUCKET",
            ));
        }
        OffSite::ByOperator => return None,
        OffSite::Bucket(_) => folder?.join(PROBLEM_FILE),
    };
    let age = || file.metadata().ok()?.modified().ok()?.elapsed().ok();
    if age().is_none_or(|age| age > MAX_PASS_TIME) {
        return Some(ShopProblem::of_bucket(
            "the shop has not checked its archive",
        ));
    }
    let text = fs::read_to_string(&file).unwrap_or_else(|error| error.to_string());
    (!text.is_empty()).then(|| ShopProblem::of_bucket(text))
}

/// Asks the bucket how much would be lost now. `running` has the stanza and the shop.
pub(crate) fn check(
    settings: &Settings,
    running: Option<(&str, &Topology)>,
    folder: Option<&Path>,
) -> Finding<Seen> {
    let known = known_problem(settings, folder).map(|problem| anyhow!("{problem}"));
    let Some(bucket) = settings.backups.off_site.bucket() else {
        let folder = settings.backups.folder.display();
        let advice = format!("BACKUP_BUCKET is none, so copy {folder} to another machine yourself");
        return known.map_or(Ok(Seen::Unknown(advice)), Err);
    };
    let Some((stanza, topology)) = running else {
        return Ok(Seen::Unknown("the shop does not run".to_owned()));
    };
    let contents = Contents::read(&Repository(bucket.clone()), stanza, topology);
    // Only the keeper knows why it cannot begin.
    if let Some(known) = known.filter(|_| contents.as_ref().is_ok_and(|at| !at.has_backup())) {
        return Err(known);
    }
    let judged = contents.and_then(|contents| contents.judge());
    judged.map_err(|error| anyhow!("{}", ShopProblem::of_bucket(format_args!("{error:#}"))))
}

/// Fails unless the shop could archive.
pub(crate) fn check_settings(settings: &Settings) -> anyhow::Result<()> {
    let Some(bucket) = settings.backups.off_site.bucket() else {
        return Ok(());
    };
    if bucket.cipher_key.is_empty() {
        let what = format!(
            "needs a key. Run `{} recovery-file >shop.recovery`, and keep that file away from the shop's machines",
            launcher()
        );
        return Err(settings.mistake("BACKUP_BUCKET", what).into());
    }
    pgbackrest::install().context("BACKUP_BUCKET needs pgBackRest")
}
