//! The folder of the search index.

use std::{
    collections::HashSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context;
use tantivy::{Index, IndexReader, ReloadPolicy, directory::MmapDirectory};

use crate::documents::{Fields, schema, settings};

/// The file that lists the segments. It changes atomically, and after all others.
pub(super) const META: &str = "meta.json";

/// The files that tantivy may delete when no segment needs them.
const MANAGED: &str = ".managed.json";

/// Decompressed blocks of products that each segment keeps. A block has 4 kB.
const CACHED_BLOCKS: usize = 256;

pub(super) struct OpenIndex {
    pub(super) index: Index,
    pub(super) reader: IndexReader,
    pub(super) fields: Fields,
}

/// Opens the index of a folder. Returns `None` if there is none, or if another version of this
/// program wrote it.
pub(super) fn open(folder: &Path) -> anyhow::Result<Option<OpenIndex>> {
    if !folder.join(META).exists() {
        return Ok(None);
    }
    let (schema, fields) = schema();
    match Index::open_in_dir(folder) {
        Ok(index) if index.schema() == schema && *index.settings() == settings() => {
            Ok(Some(with_reader(index, fields)?))
        }
        Ok(_) => {
            tracing::info!("another version wrote the search index; it is created again");
            Ok(None)
        }
        Err(error) => {
            tracing::warn!(%error, "the search index is damaged; it is created again");
            Ok(None)
        }
    }
}

/// Creates an empty index. Deletes what the folder has.
pub(super) fn create(folder: &Path) -> anyhow::Result<OpenIndex> {
    clear(folder)?;
    let (schema, fields) = schema();
    let index = Index::builder()
        .schema(schema)
        .settings(settings())
        .open_or_create(MmapDirectory::open(folder)?)?;
    with_reader(index, fields)
}

pub(super) fn clear(folder: &Path) -> anyhow::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)
            .with_context(|| format!("cannot delete {}", folder.display()))?;
    }
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))
}

fn with_reader(index: Index, fields: Fields) -> anyhow::Result<OpenIndex> {
    let reader = index
        .reader_builder()
        .reload_policy(ReloadPolicy::Manual)
        .doc_store_cache_num_blocks(CACHED_BLOCKS);
    Ok(OpenIndex {
        reader: reader.try_into()?,
        index,
        fields,
    })
}

/// Deletes the files that a copied index no longer needs. tantivy deletes only what its own writer
/// created.
pub(super) fn delete_others(folder: &Path, needed: &HashSet<PathBuf>) -> anyhow::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = PathBuf::from(entry.file_name());
        let is_segment = !name.to_string_lossy().starts_with('.') && name != Path::new(META);
        if is_segment && !needed.contains(&name) {
            fs::remove_file(entry.path())?;
        }
    }
    // If this catalog becomes the writer, it may delete the copied files.
    let managed: HashSet<&Path> = needed
        .iter()
        .map(PathBuf::as_path)
        .chain([Path::new(META)])
        .collect();
    Ok(fs::write(
        folder.join(MANAGED),
        serde_json::to_vec(&managed)?,
    )?)
}
