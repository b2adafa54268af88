//! The catalog of faults, with their parameters and bounds. Pure.

use std::{collections::BTreeMap, num::NonZeroU64};

use deploy_api::{Damage, ProcessFault};
use fault_proxy::{Condition, Impairment};
use humantime::parse_duration;
use serde::Serialize;

use super::partition::Shape;

/// A parameter of a fault: a number, a time such as `80ms`, or one of some words.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Parameter {
    pub name: &'static str,
    /// `ms` for a time. Other parameters have their unit in the name.
    pub unit: &'static str,
    pub default: i64,
    pub least: i64,
    pub most: i64,
    /// If there are any, the value is the index of one of them.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub words: &'static [&'static str],
}

/// A fault as users see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    pub name: &'static str,
    pub about: &'static str,
    pub parameters: &'static [Parameter],
}

impl Parameter {
    /// Returns `None` if the value is invalid or out of bounds.
    fn parse(&self, text: &str) -> Option<i64> {
        let ms = |text| i64::try_from(parse_duration(text).ok()?.as_millis()).ok();
        let value = match (self.unit, text.strip_prefix('-')) {
            _ if !self.words.is_empty() => {
                (0..).zip(self.words).find(|(_, of)| **of == text)?.0.into()
            }
            ("", _) => text.parse().ok(),
            (_, Some(text)) => ms(text).map(|ms| -ms),
            _ => ms(text),
        };
        value.filter(|value| (self.least..=self.most).contains(value))
    }

    /// The default, as users write it.
    pub fn example(&self) -> String {
        let word = self.words.first().map(|word| (*word).to_owned());
        word.unwrap_or_else(|| format!("{}{}", self.default, self.unit))
    }

    pub fn range(&self) -> String {
        if !self.words.is_empty() {
            return format!("one of {}", self.words.join(", "));
        }
        let Self {
            unit, least, most, ..
        } = self;
        format!("{least}{unit} to {most}{unit}")
    }
}

const fn number(name: &'static str, default: i64, least: i64, most: i64) -> Parameter {
    Parameter {
        name,
        unit: "",
        default,
        least,
        most,
        words: &[],
    }
}

const fn time(name: &'static str, default: i64, least: i64, most: i64) -> Parameter {
    Parameter {
        unit: "ms",
        ..number(name, default, least, most)
    }
}

const STOPPED: &[Parameter] = &[number("stopped_percent", 90, 1, 99)];
const LATENCY: &[Parameter] = &[
    time("latency", 100, 1, 60_000),
    time("jitter", 0, 0, 60_000),
];
const BANDWIDTH: &[Parameter] = &[number("bytes_per_s", 10_000, 1, 1_000_000_000)];
const LOSS: &[Parameter] = &[number("loss_percent", 10, 1, 99)];
const SYNC: &[Parameter] = &[time("latency", 500, 1, 600_000)];
const DAMAGES: [Damage; 3] = [Damage::Flip, Damage::Cut, Damage::Delete];
const DAMAGE: &[Parameter] = &[Parameter {
    words: &["flip", "cut", "delete"],
    ..number("damage", 0, 0, 2)
}];
const CLOCK: &[Parameter] = &[time("offset", 60_000, -86_400_000, 86_400_000)];

const fn entry(name: &'static str, parameters: &'static [Parameter], about: &'static str) -> Entry {
    Entry {
        name,
        about,
        parameters,
    }
}

/// All faults, in the order in which `chaos inject` lists them.
pub const CATALOG: [Entry; 26] = [
    entry(
        "process.kill",
        &[],
        "kill the processes with SIGKILL, and start them again at the end",
    ),
    entry(
        "process.stop",
        &[],
        "stop the processes with SIGTERM, so that they drain and hand over, and start them again at the end",
    ),
    entry(
        "process.pause",
        &[],
        "pause the processes with SIGSTOP: they keep their connections and send nothing",
    ),
    entry(
        "process.slow",
        STOPPED,
        "pause the processes for a share of each 100 ms",
    ),
    entry(
        "process.slow-start",
        STOPPED,
        "kill the processes, and start them slowed down",
    ),
    entry(
        "process.rolling-restart",
        &[],
        "restart one process after the other with SIGTERM; wait until each is ready",
    ),
    entry(
        "partition.isolate",
        &[],
        "cut all connections between the targets and the others",
    ),
    entry(
        "partition.one-way",
        &[],
        "drop what the targets send to the others; the targets still receive",
    ),
    entry(
        "partition.halves",
        &[],
        "split the regions into two halves, and cut the connections between them",
    ),
    entry(
        "partition.bridge",
        &[],
        "like partition.halves, but one region reaches both halves",
    ),
    entry(
        "partition.ring",
        &[],
        "with five regions: each region reaches a different majority",
    ),
    entry(
        "link.latency",
        LATENCY,
        "delay everything to and from the targets, in each direction",
    ),
    entry(
        "link.bandwidth",
        BANDWIDTH,
        "limit the bandwidth to and from the targets",
    ),
    entry(
        "link.loss",
        LOSS,
        "lose packets to and from the targets, so that TCP must send them again",
    ),
    entry(
        "link.black-hole",
        &[],
        "accept connections to the targets, and drop all bytes",
    ),
    entry(
        "link.reset",
        &[],
        "reset the connections to and from the targets, new ones too",
    ),
    entry("link.refuse", &[], "refuse new connections to the targets"),
    entry("disk.full", &[], "writes of the targets fail with ENOSPC"),
    entry("disk.sync-fails", &[], "syncs of the targets fail with EIO"),
    entry("disk.slow", SYNC, "each sync of the targets takes longer"),
    entry(
        "disk.power-cut",
        &[],
        "kill the processes, undo what inventory nodes have not synced, and start them again at the end",
    ),
    entry(
        "disk.corrupt",
        DAMAGE,
        "restart one inventory node with a damaged log, and replace the node at the end",
    ),
    entry(
        "clock.skew",
        CLOCK,
        "set the clock of the targets ahead or behind",
    ),
    entry(
        "member.demote",
        &[],
        "turn a voter of the inventory into a learner, and into a voter again at the end",
    ),
    entry(
        "leader.transfer",
        &[],
        "transfer the inventory's leadership to a target, or to another voter",
    ),
    entry(
        "command",
        &[],
        "only in an experiment: run the step's own commands `inject`, `verify` and `heal`",
    ),
];

/// A fault with its parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    Process(ProcessFault),
    RollingRestart,
    Partition(Shape),
    /// Changes the links to the targets. With `from_too`, also those from the targets.
    Link {
        condition: Condition,
        from_too: bool,
    },
    LeaderTransfer,
    Command,
}

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum FaultError {
    #[error("unknown fault {name:?}. Available faults: {}", names())]
    Unknown { name: String },
    #[error(
        "{fault} has no parameter {parameter:?}. Its parameters: {}",
        takes(fault)
    )]
    UnknownParameter {
        fault: &'static str,
        parameter: String,
    },
    #[error("{fault}: {} must be {}", .parameter.name, .parameter.range())]
    InvalidValue {
        fault: &'static str,
        parameter: Parameter,
    },
    #[error("clock.skew changes nothing, because its offset is 0")]
    NoOffset,
    #[error("{0} takes no peer; link.*, partition.isolate and partition.one-way do")]
    NoPeer(&'static str),
}

fn names() -> String {
    CATALOG.map(|entry| entry.name).join(", ")
}

fn takes(fault: &str) -> String {
    let of = CATALOG
        .iter()
        .find(|entry| entry.name == fault)
        .map_or(&[][..], |entry| entry.parameters);
    if of.is_empty() {
        "none".to_owned()
    } else {
        of.iter().map(|one| one.name).collect::<Vec<_>>().join(", ")
    }
}

impl Entry {
    /// False for faults that end by themselves.
    pub fn lasts(&self) -> bool {
        !matches!(self.name, "process.rolling-restart" | "leader.transfer")
    }

    pub fn named(name: &str) -> Result<&'static Self, FaultError> {
        CATALOG
            .iter()
            .find(|entry| entry.name == name)
            .ok_or_else(|| FaultError::Unknown {
                name: name.to_owned(),
            })
    }

    /// The value of each parameter. Missing ones have their defaults.
    pub(super) fn values(&self, given: &BTreeMap<String, String>) -> Result<Values, FaultError> {
        let defaults = self.parameters.iter().map(|one| (one.name, one.default));
        let mut values = Values::from_iter(defaults);
        for (name, text) in given {
            let Some(parameter) = self.parameters.iter().find(|one| one.name == name) else {
                return Err(FaultError::UnknownParameter {
                    fault: self.name,
                    parameter: name.clone(),
                });
            };
            let invalid = FaultError::InvalidValue {
                fault: self.name,
                parameter: *parameter,
            };
            values.insert(parameter.name, parameter.parse(text).ok_or(invalid)?);
        }
        Ok(values)
    }
}

pub(super) type Values = BTreeMap<&'static str, i64>;

impl Fault {
    /// True if it changes links, so that it can be limited to those with a peer.
    pub fn takes_peer(self) -> bool {
        matches!(
            self,
            Self::Link { .. } | Self::Partition(Shape::Isolate | Shape::OneWay)
        )
    }

    pub(super) fn of(name: &str, values: &Values) -> Result<Self, FaultError> {
        let number = |name: &str| values.get(name).copied().unwrap_or_default();
        let percent = || u8::try_from(number("stopped_percent")).unwrap_or(99);
        Ok(match name {
            "process.kill" => Self::Process(ProcessFault::Down),
            "process.stop" => Self::Process(ProcessFault::Stopped),
            "process.pause" => Self::Process(ProcessFault::Paused),
            "process.slow" => Self::Process(ProcessFault::Slow {
                stopped_percent: percent(),
            }),
            "process.slow-start" => Self::Process(ProcessFault::SlowStart {
                stopped_percent: percent(),
            }),
            "process.rolling-restart" => Self::RollingRestart,
            "disk.full" => Self::Process(ProcessFault::DiskFull),
            "disk.sync-fails" => Self::Process(ProcessFault::SyncFails),
            "disk.slow" => Self::Process(ProcessFault::SlowDisk {
                latency_ms: u32::try_from(number("latency")).unwrap_or_default(),
            }),
            "disk.power-cut" => Self::Process(ProcessFault::PowerCut),
            "disk.corrupt" => {
                let nth = usize::try_from(number("damage")).unwrap_or_default();
                Self::Process(ProcessFault::Corrupt(DAMAGES[nth]))
            }
            "command" => Self::Command,
            "clock.skew" if number("offset") == 0 => return Err(FaultError::NoOffset),
            "clock.skew" => Self::Process(ProcessFault::Clock {
                offset_ms: number("offset"),
            }),
            "member.demote" => Self::Process(ProcessFault::Demoted),
            "leader.transfer" => Self::LeaderTransfer,
            "partition.isolate" => Self::Partition(Shape::Isolate),
            "partition.one-way" => Self::Partition(Shape::OneWay),
            "partition.halves" => Self::Partition(Shape::Halves),
            "partition.bridge" => Self::Partition(Shape::Bridge),
            "partition.ring" => Self::Partition(Shape::Ring),
            _ => link(name, &number),
        })
    }
}

fn link(name: &str, number: &dyn Fn(&str) -> i64) -> Fault {
    let micros = |name| u64::try_from(number(name)).unwrap_or_default() * 1_000;
    let (condition, from_too) = match name {
        "link.latency" => {
            let impairment = Impairment {
                latency_us: micros("latency"),
                jitter_us: micros("jitter"),
                ..Impairment::default()
            };
            (Condition::both_ways(impairment), true)
        }
        "link.bandwidth" => {
            let bytes_per_s = u64::try_from(number("bytes_per_s"))
                .ok()
                .and_then(NonZeroU64::new);
            (
                Condition::both_ways(Impairment {
                    bytes_per_s,
                    ..Impairment::default()
                }),
                true,
            )
        }
        "link.loss" => {
            let impairment = Impairment {
                loss_percent: u8::try_from(number("loss_percent")).unwrap_or_default(),
                ..Impairment::default()
            };
            (Condition::both_ways(impairment), true)
        }
        "link.reset" => (
            Condition {
                reset: true,
                ..Condition::default()
            },
            true,
        ),
        "link.refuse" => (
            Condition {
                refuse: true,
                ..Condition::default()
            },
            false,
        ),
        _ => (Condition::cut(), false),
    };
    Fault::Link {
        condition,
        from_too,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(name: &str, given: &[(&str, &str)]) -> Result<Fault, FaultError> {
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        let values = Entry::named(name)?.values(&given.iter().map(owned).collect())?;
        Fault::of(name, &values)
    }

    #[test]
    fn every_entry_of_the_catalog_is_a_different_fault() {
        let faults: Vec<Fault> = CATALOG
            .iter()
            .map(|entry| parse(entry.name, &[]).unwrap())
            .collect();
        for (nth, fault) in faults.iter().enumerate() {
            assert!(
                !faults[..nth].contains(fault),
                "{} is in the catalog twice",
                CATALOG[nth].name
            );
        }
    }

    #[test]
    fn errors_name_the_valid_values() {
        let said = |result: Result<Fault, FaultError>| result.unwrap_err().to_string();
        assert!(said(parse("process.sleep", &[])).contains("process.pause"));
        assert!(said(parse("link.latency", &[("latency_ms", "80")])).contains("latency, jitter"));
        assert!(said(parse("process.kill", &[("signal", "9")])).contains("parameters: none"));
        assert!(said(parse("process.slow", &[("stopped_percent", "100")])).contains("1 to 99"));
        assert!(said(parse("disk.corrupt", &[("damage", "1")])).contains("flip, cut, delete"));
        assert!(said(parse("clock.skew", &[("offset", "0s")])).contains("changes nothing"));
        for latency in ["0s", "80", "-1s", "2m"] {
            assert!(
                said(parse("link.latency", &[("latency", latency)]))
                    .contains("latency must be 1ms to 60000ms"),
                "{latency}"
            );
        }
        let behind = Fault::Process(ProcessFault::Clock { offset_ms: -30_000 });
        assert_eq!(parse("clock.skew", &[("offset", "-30s")]), Ok(behind));
        let late = parse("link.latency", &[("latency", "5ms")]).unwrap();
        let Fault::Link {
            condition,
            from_too: true,
        } = late
        else {
            panic!("{late:?}")
        };
        assert_eq!(condition.forward.latency_us, 5_000);
        assert_eq!(condition.backward.latency_us, 5_000);
    }
}
