use std::{io, path::Path, sync::Mutex};

use tantivy::{
    Directory, IndexSettings, IndexWriter, ReloadPolicy, TantivyDocument,
    directory::{
        FileHandle, META_LOCK, RamDirectory, WatchCallback, WatchHandle, WritePtr,
        error::{DeleteError, OpenReadError, OpenWriteError},
    },
    schema::Schema,
};

use super::*;

/// Completes a merge at the worst moment: right after a read of `meta.json`.
#[derive(Clone, Default)]
struct RacingMerge {
    files: RamDirectory,
    writer: Arc<Mutex<Option<IndexWriter>>>,
}

impl RacingMerge {
    /// Merges all segments, and deletes the files that nobody tracks. Only the first call does so.
    fn merge(&self) {
        let writer = self.writer.lock().unwrap().take();
        if let Some(mut writer) = writer {
            let segments = writer.index().searchable_segment_ids().unwrap();
            writer.merge(&segments).wait().unwrap();
        }
    }
}

impl std::fmt::Debug for RacingMerge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.files.fmt(f)
    }
}

impl Directory for RacingMerge {
    fn atomic_read(&self, path: &Path) -> Result<Vec<u8>, OpenReadError> {
        let content = self.files.atomic_read(path);
        // Garbage collection would wait for this lock.
        if !self.files.exists(&META_LOCK.filepath)? {
            self.merge();
        }
        content
    }

    fn get_file_handle(&self, path: &Path) -> Result<Arc<dyn FileHandle>, OpenReadError> {
        self.files.get_file_handle(path)
    }

    fn delete(&self, path: &Path) -> Result<(), DeleteError> {
        self.files.delete(path)
    }

    fn exists(&self, path: &Path) -> Result<bool, OpenReadError> {
        self.files.exists(path)
    }

    fn open_write(&self, path: &Path) -> Result<WritePtr, OpenWriteError> {
        self.files.open_write(path)
    }

    fn atomic_write(&self, path: &Path, data: &[u8]) -> io::Result<()> {
        self.files.atomic_write(path, data)
    }

    fn sync_directory(&self) -> io::Result<()> {
        self.files.sync_directory()
    }

    fn watch(&self, callback: WatchCallback) -> tantivy::Result<WatchHandle> {
        self.files.watch(callback)
    }
}

#[test]
fn a_merge_deletes_no_file_that_other_regions_still_have_to_copy() {
    let directory = RacingMerge::default();
    let schema = Schema::builder().build();
    let index = Index::create(directory.clone(), schema, IndexSettings::default()).unwrap();
    let mut writer: IndexWriter = index.writer_with_num_threads(1, 15_000_000).unwrap();
    for _ in 0..2 {
        writer.add_document(TantivyDocument::new()).unwrap();
        writer.commit().unwrap();
    }
    let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual);
    let reader = reader.try_into().unwrap();
    *directory.writer.lock().unwrap() = Some(writer);

    let (_, meta) = current(&index, &reader).unwrap();
    directory.merge();

    assert_eq!(index.searchable_segment_ids().unwrap().len(), 1);
    assert_eq!(meta.segments.len(), 2);
    for segment in meta.segments {
        SegmentReader::open(&index.segment(segment)).unwrap();
    }
}
