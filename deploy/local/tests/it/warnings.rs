//! Shows what the shop has logged while a test failed. CI keeps no files.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader, Seek, SeekFrom},
    path::{Path, PathBuf},
    thread,
};

/// Of each process. CI repeats only the end of a failed test's output.
const MAX_LINES: usize = 3;

const MAX_CHARACTERS: usize = 400;

/// Prints the last warnings and errors since its creation, if a panic drops it.
pub(crate) struct Warnings {
    /// Each log, with its length at the start.
    logs: Vec<(PathBuf, u64)>,
}

impl Warnings {
    pub(crate) fn beside(topology_file: &Path) -> Self {
        let logs = fs::read_dir(topology_file.with_file_name("logs"));
        let logs = logs.into_iter().flatten().flatten();
        let logs = logs.filter_map(|log| Some((log.path(), log.metadata().ok()?.len())));
        Self {
            logs: logs.collect(),
        }
    }
}

impl Drop for Warnings {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        for (log, start) in &self.logs {
            let process = log.file_stem().unwrap_or_default().display();
            let warnings = warnings_in(log, *start).unwrap_or_default();
            for line in &warnings[warnings.len().saturating_sub(MAX_LINES)..] {
                eprintln!("{process}: {line:.MAX_CHARACTERS$}");
            }
        }
    }
}

fn warnings_in(log: &Path, start: u64) -> Option<Vec<String>> {
    let mut file = File::open(log).ok()?;
    file.seek(SeekFrom::Start(start)).ok()?;
    let lines = BufReader::new(file).lines().map_while(Result::ok);
    let warnings = lines.filter(|line| line.contains("WARN") || line.contains("ERROR"));
    Some(warnings.collect())
}
