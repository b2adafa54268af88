//! Runs the load generator `h2load` over TLS and HTTP/2, and reads its log.

use std::{fs, path::PathBuf, process::Command};

use anyhow::{Context, ensure};
use local_servers::Packaged;

use super::wrk::{LoadGenerator, threads};
use crate::drive::Round;

pub(super) const PACKAGE: Packaged = Packaged {
    program: "/usr/bin/h2load",
    name: "h2load",
    package: "nghttp2-client",
};

pub(super) struct H2load {
    /// Receives a line for each request.
    pub(super) log: PathBuf,
    /// Simultaneous requests of each connection.
    pub(super) streams: u32,
}

impl LoadGenerator for H2load {
    fn run(&self, url: &str, connections: u32, seconds: u64) -> anyhow::Result<Round> {
        // h2load appends to its log.
        let _ = fs::remove_file(&self.log);
        let mut command = Command::new(PACKAGE.program);
        command.args([
            "-t",
            &threads(connections).to_string(),
            "-c",
            &connections.to_string(),
            "-m",
            &self.streams.to_string(),
        ]);
        command
            .args(["-D", &seconds.to_string()])
            .arg(format!("--log-file={}", self.log.display()))
            .arg(url);
        let output = command.output().context("cannot run h2load")?;
        let text = String::from_utf8_lossy(&output.stdout);
        ensure!(
            output.status.success(),
            "h2load: {text}{}",
            String::from_utf8_lossy(&output.stderr)
        );
        ensure!(
            text.contains("Application protocol: h2"),
            "{url} does not support HTTP/2: {text}"
        );
        parse(&fs::read_to_string(&self.log)?, seconds)
            .with_context(|| format!("h2load against {url}"))
    }
}

/// Each line has the start of a request, its status, and its duration in microseconds.
fn parse(log: &str, seconds: u64) -> anyhow::Result<Round> {
    let mut durations = Vec::new();
    for line in log.lines() {
        let mut columns = line.split('\t').skip(1);
        let status = columns.next().unwrap_or_default();
        let duration = columns.next().unwrap_or_default();
        ensure!(status == "200", "a request ended with status {status}");
        durations.push(
            duration
                .parse::<u64>()
                .with_context(|| format!("unknown line in the log: {line}"))?,
        );
    }
    durations.sort_unstable();
    let at = |percent: usize| {
        durations
            .get(durations.len() * percent / 100)
            .copied()
            .context("h2load got no responses")
    };
    Ok(Round {
        ops_per_s: durations.len() as f64 / seconds as f64,
        p50_us: at(50)?,
        p99_us: at(99)?,
        errors: 0,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_log() {
        let log: String = (1..=200)
            .map(|duration| format!("1700000000000000\t200\t{duration}\n"))
            .collect();
        let round = parse(&log, 2).unwrap();
        assert_eq!(round.ops_per_s, 100.0);
        assert_eq!(round.p50_us, 101);
        assert_eq!(round.p99_us, 199);
        assert!(parse("1700000000000000\t-1\t5\n", 2).is_err() && parse("", 2).is_err());
    }
}
