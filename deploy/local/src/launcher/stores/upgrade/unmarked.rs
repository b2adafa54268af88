//! Releases up to `2eb37e8e` write no mark. They assign the ports before they create a store, start a
//! catalog once the databases exist, and write the environment after the first start.

use crate::{config::topology_dir::TopologyDir, launcher::stores::folders::IMAGES};

/// True if such a release has created all stores. `names` are those in the data directory.
pub(in crate::launcher::stores) fn is_created(
    dir: &TopologyDir,
    names: &[String],
    has_stores: bool,
) -> bool {
    let has = |name: &str| names.iter().any(|found| found == name);
    has(IMAGES)
        || names.iter().any(|name| name.starts_with("catalog-"))
        || has_stores && (!has("ports.json") || dir.environment_file().exists())
}
