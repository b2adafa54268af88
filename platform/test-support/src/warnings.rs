//! Shows what the shop has logged while a test failed. CI keeps no files.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufRead, BufReader, Seek, SeekFrom},
    path::{Path, PathBuf},
    thread,
};

/// Of each process. CI repeats only the end of a failed test's output.
const MAX_LINES: usize = 3;

const MAX_CHARACTERS: usize = 400;

/// Prints the last warnings and errors since its creation, if a panic drops it.
pub struct Warnings {
    folder: PathBuf,
    lengths_at_start: BTreeMap<PathBuf, u64>,
}

impl Warnings {
    /// Watches the `.log` files in `folder`, also those that appear later.
    pub fn in_folder(folder: &Path) -> Self {
        Self {
            folder: folder.to_owned(),
            lengths_at_start: log_lengths(folder),
        }
    }
}

impl Drop for Warnings {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        for log in log_lengths(&self.folder).keys() {
            let process = log.file_stem().unwrap_or_default().display();
            let start = self.lengths_at_start.get(log).copied();
            let warnings = warnings_in(log, start.unwrap_or(0)).unwrap_or_default();
            for line in &warnings[warnings.len().saturating_sub(MAX_LINES)..] {
                eprintln!("{process}: {line:.MAX_CHARACTERS$}");
            }
        }
    }
}

fn log_lengths(folder: &Path) -> BTreeMap<PathBuf, u64> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files
        .filter(|file| file.path().extension().is_some_and(|kind| kind == "log"))
        .filter_map(|log| Some((log.path(), log.metadata().ok()?.len())))
        .collect()
}

fn warnings_in(log: &Path, start: u64) -> Option<Vec<String>> {
    let mut file = File::open(log).ok()?;
    file.seek(SeekFrom::Start(start)).ok()?;
    let lines = BufReader::new(file).lines().map_while(Result::ok);
    let warnings = lines.filter(|line| line.contains("WARN") || line.contains("ERROR"));
    Some(warnings.collect())
}
