//! Prints the log of a process, and finds its last error.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read, Seek, SeekFrom},
    path::Path,
    thread,
    time::Duration,
};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The end of a log in which an error is searched. It has room for a backtrace.
const TAIL_BYTES: u64 = 256 * 1024;

/// An error with its causes.
const MAX_ERROR_LINES: usize = 12;

/// The message with which the process ended, or else the last error or warning that it logged.
/// Lines before the position `start` belong to earlier processes.
pub(crate) fn last_error(log: &Path, start: u64) -> Option<String> {
    let mut log = File::open(log).ok()?;
    let tail = log.metadata().ok()?.len().saturating_sub(TAIL_BYTES);
    log.seek(SeekFrom::Start(start.max(tail))).ok()?;
    let mut bytes = Vec::new();
    log.take(TAIL_BYTES).read_to_end(&mut bytes).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    let is_plain = |line: &str| !line.ends_with('}');
    let is_fatal =
        |line: &&str| line.to_lowercase().starts_with("error:") || line.contains(" panicked at ");
    if let Some(at) = lines.iter().rposition(is_fatal) {
        let causes = lines[at + 1..]
            .iter()
            .take_while(|line| is_plain(line) && !line.ends_with("backtrace:"));
        let length = MAX_ERROR_LINES.min(1 + causes.count());
        return Some(lines[at..at + length].join("\n"));
    }
    let logged = |level: &str| lines.iter().rfind(|line| line.contains(level));
    let last = ["FATAL", "ERROR", "WARN"].into_iter().find_map(logged);
    let last = last.or(lines.last().filter(|line| is_plain(line)))?;
    Some((*last).to_owned())
}

/// Prints the log, or only its last lines. With `follow`, continues until the user stops the
/// program.
pub(crate) fn print(mut log: &File, tail: Option<usize>, follow: bool) -> io::Result<()> {
    if let Some(lines) = tail {
        log.seek(SeekFrom::Start(start_of_last(log, lines)?))?;
    }
    loop {
        match io::copy(&mut log, &mut io::stdout()) {
            // Nobody reads it any more, as after `| head`.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => return Ok(()),
            copied => copied?,
        };
        if !follow {
            return Ok(());
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// The position at which the last `lines` lines begin.
fn start_of_last(log: &File, lines: usize) -> io::Result<u64> {
    let mut begins = std::collections::VecDeque::from([0]);
    let mut position = 0;
    let mut reader = BufReader::new(log.take(u64::MAX));
    let mut line = Vec::new();
    while reader.read_until(b'\n', &mut line)? > 0 {
        position += line.len() as u64;
        begins.push_back(position);
        if begins.len() > lines + 1 {
            begins.pop_front();
        }
        line.clear();
    }
    Ok(begins.front().copied().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn finds_the_last_lines() {
        let mut log = tempfile::tempfile().unwrap();
        log.write_all(b"a\nbb\nccc\n").unwrap();
        for (lines, position) in [(0, 9), (1, 5), (2, 2), (9, 0)] {
            log.rewind().unwrap();
            assert_eq!(
                start_of_last(&log, lines).unwrap(),
                position,
                "{lines} lines"
            );
        }
    }

    #[test]
    fn the_last_error_is_of_this_start() {
        let earlier = "Error: of yesterday\n";
        let warning = r#"{"level":"WARN","message":"no database"}"#;
        let log = tempfile::NamedTempFile::new().unwrap();
        for (written, error) in [
            ("", None),
            (warning, Some(warning)),
            (
                "Error: a\n\nCaused by:\n b\nStack backtrace:\n 0: main",
                Some("Error: a\nCaused by:\n b"),
            ),
        ] {
            std::fs::write(
                &log,
                format!("{earlier}{written}\n{{\"level\":\"INFO\"}}\n"),
            )
            .unwrap();
            assert_eq!(
                last_error(log.path(), earlier.len() as u64).as_deref(),
                error
            );
        }
    }
}
