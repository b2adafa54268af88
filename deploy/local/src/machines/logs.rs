//! `logs`: prints the journals of a service on all machines, which it reaches by SSH as drills do.

use std::{
    io::{self, BufRead, BufReader, Write},
    process::{Child, Command, Stdio},
    sync::mpsc::{self, Receiver, SyncSender},
    thread,
};

use anyhow::{Context, ensure};
use deploy_api::ProcessKind;

use super::{layout, machine::Machine, shared::Region};
use crate::launcher::show::step;

/// Exit code if the log of a machine is missing.
const INCOMPLETE: u8 = 3;

/// Lines that a machine can be ahead of the others.
const BUFFER_LINES: usize = 1_000;

/// A service stands for its processes in all regions.
fn processes<'a>(machine: &'a Machine, name: &str) -> Vec<(&'a Region, ProcessKind)> {
    let all = machine.shared.regions.iter();
    let all = all.flat_map(|region| region.kinds().map(move |kind| (region, kind)));
    all.filter(|&(region, kind)| {
        name == region.process(kind)
            || name == layout::name(kind)
            || layout::unit(kind) == format!("storefront@{name}.service")
    })
    .collect()
}

/// Each line begins with the time in UTC, so the lines of all machines sort by it.
fn journal(
    machine: &Machine,
    (region, kind): (&Region, ProcessKind),
    tail: Option<usize>,
    follow: bool,
) -> io::Result<Child> {
    let mut command = Command::new("journalctl");
    if *region != machine.own {
        command = Command::new("ssh");
        command.args([
            "-oBatchMode=yes",
            "-oConnectTimeout=5",
            "-oServerAliveInterval=5",
        ]);
        command.arg(format!("-oHostName={}", region.address));
        command.args([&region.name, "journalctl"]);
    }
    command.args([
        "--quiet",
        "--utc",
        "--no-hostname",
        "--output=short-iso-precise",
    ]);
    command.arg(format!("--unit={}", layout::unit(kind)));
    command.args(tail.map(|lines| format!("--lines={lines}")));
    command.args(follow.then_some("--follow"));
    command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()
}

/// Puts the region after the time. The further lines of a message are indented, and get its time.
fn label(lines: impl BufRead, region: &str, to: &SyncSender<String>) {
    let mut time = String::new();
    for line in lines.split(b'\n').map_while(Result::ok) {
        let line = String::from_utf8_lossy(&line);
        let (start, rest) = line.split_once(' ').unwrap_or(("", &line));
        if !start.is_empty() {
            start.clone_into(&mut time);
        }
        if to.send(format!("{time} {region} {rest}")).is_err() {
            return;
        }
    }
}

fn merged(sources: Vec<Receiver<String>>) -> impl Iterator<Item = String> {
    let mut sources = Vec::from_iter(
        sources
            .into_iter()
            .map(|lines| lines.into_iter().peekable()),
    );
    std::iter::from_fn(move || {
        let heads = sources.iter_mut().enumerate();
        let heads = heads.filter_map(|(nth, lines)| Some((lines.peek()?, nth)));
        let (_, earliest) = heads.min()?;
        sources[earliest].next()
    })
}

/// `tail` counts for each machine. With `follow`, lines come in the order of their arrival.
pub(crate) fn print(
    machine: &Machine,
    name: &str,
    tail: Option<usize>,
    follow: bool,
) -> anyhow::Result<u8> {
    let processes = processes(machine, name);
    let services = Vec::from_iter(machine.shared.regions[0].kinds().map(layout::name));
    ensure!(
        !processes.is_empty(),
        "unknown process {name:?}. Name one as `storefront status` does, or a service: {}",
        services.join(", ")
    );
    let (to_all, arriving) = mpsc::sync_channel(BUFFER_LINES);
    let mut sources = vec![arriving];
    let mut journals = Vec::new();
    for process in processes {
        let region = process.0.name.clone();
        let journal = journal(machine, process, tail, follow);
        let mut journal = journal.with_context(|| format!("cannot ask {region}"))?;
        let output = BufReader::new(journal.stdout.take().context("no output")?);
        let (mut to, lines) = mpsc::sync_channel(BUFFER_LINES);
        match follow {
            true => to = to_all.clone(),
            false => sources.push(lines),
        }
        journals.push(thread::spawn(move || {
            label(output, &region, &to);
            let is_whole = journal.wait().is_ok_and(|status| status.success());
            if !is_whole {
                step("Warning", format_args!("the log of {region} is missing"));
            }
            is_whole
        }));
    }
    drop(to_all);
    let mut lines = merged(sources);
    // Nobody reads it any more, as after `| head`.
    if lines.any(|line| writeln!(io::stdout(), "{line}").is_err()) {
        return Ok(0);
    }
    let is_whole = journals.into_iter().all(|at| at.join().unwrap_or(false));
    Ok(if is_whole { 0 } else { INCOMPLETE })
}

#[cfg(test)]
mod tests {
    use super::{super::machine::tests::machine_in, *};

    #[test]
    fn a_name_means_one_process_or_a_service_on_all_machines() {
        let machine = machine_in("us");
        for (name, count) in [
            ("orders", 3),
            ("storefront-edge", 3),
            ("postgres", 2),
            ("edge-ap", 1),
            ("postgres-ap", 0),
        ] {
            assert_eq!(processes(&machine, name).len(), count, "{name}");
        }
    }

    #[test]
    fn lines_sort_by_time_and_a_message_stays_together() {
        let source = |region, text: &str| {
            let (to, lines) = mpsc::sync_channel(BUFFER_LINES);
            label(text.as_bytes(), region, &to);
            lines
        };
        let us = source("us", "T1 z\n  a\nT3 c\n");
        let eu = source("eu", "T2 b\n");
        let lines = Vec::from_iter(merged(vec![eu, us]));
        assert_eq!(lines, ["T1 us z", "T1 us  a", "T2 eu b", "T3 us c"]);
    }
}
