//! The bytes in logs and snapshots. Every release must be able to read those of the previous one.
//!
//! To change the format, increase `FORMAT_VERSION`, and run this test with `UPDATE_GOLDEN=1`. For
//! each release, also replace `tests/previous-release`: `identity.json`, `synced`, `log` and
//! `snapshots` of node 1 of the cluster `test`. It received 10 cups, sold 3, reserved 3, took a
//! snapshot in between, and was killed.

use std::{collections::HashSet, convert::Infallible, fmt::Write, fs, mem::discriminant};

use inventory_raft::ledger::{Checkout, Command, Entry, Intent, Inventory, Line, LogTime, Setting};
use storefront_types::{CommandId, Quantity, ReservationId};
use uuid::Uuid;

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/golden.txt");

fn id(n: u8) -> Uuid {
    Uuid::new_v8([n; 16])
}

/// All kinds of commands. Together, they make all kinds of records.
fn commands() -> Vec<(&'static str, Command)> {
    let sku = "cup".parse().unwrap();
    let eu = "eu-1".parse().unwrap();
    let us = "us-1".parse().unwrap();
    let quantity = |units| Quantity::new(units).unwrap();
    let line = |units| Line {
        sku: "cup".parse().unwrap(),
        quantity: quantity(units),
        locations: vec![],
        may_split: true,
    };
    let of = ReservationId::new;
    let receive = |n, units| Command::Receive {
        id: CommandId::new(id(n)),
        sku: "cup".parse().unwrap(),
        location: "eu-1".parse().unwrap(),
        quantity: quantity(units),
    };
    let buy = |units| Intent::Buy {
        lines: vec![line(units)],
        ttl_ms: Some(60_000),
        memo: Some("memo".into()),
        preferred: vec!["eu".parse().unwrap()],
    };
    let checkout = |n, intent| {
        Command::Checkout(Box::new(Checkout {
            cart: of(id(n)),
            names: vec![id(n + 100)],
            has_key: true,
            asked_at: LogTime(1_750_000_000_000),
            terms: inventory_api::Terms::new([1; 6], [2; 6]),
            over: None,
            intent,
        }))
    };
    vec![
        ("receive", receive(1, 300)),
        (
            "adjust",
            Command::Adjust {
                id: CommandId::new(id(2)),
                sku,
                location: eu,
                delta: -7,
            },
        ),
        (
            "move",
            Command::Move {
                id: CommandId::new(id(3)),
                sku: "cup".parse().unwrap(),
                from: "eu-1".parse().unwrap(),
                to: us,
                quantity: quantity(5),
            },
        ),
        (
            "reserve",
            Command::Reserve {
                id: of(id(4)),
                lines: vec![line(2)],
                ttl_ms: 60_000,
                memo: Some("memo".into()),
            },
        ),
        (
            "reserve-too-many",
            Command::Reserve {
                id: of(id(5)),
                lines: vec![line(9_999)],
                ttl_ms: 60_000,
                memo: None,
            },
        ),
        (
            "purchase",
            Command::Purchase {
                id: of(id(6)),
                lines: vec![line(290)],
                memo: None,
            },
        ),
        (
            "extend",
            Command::Extend {
                id: of(id(4)),
                ttl_ms: 90_000,
            },
        ),
        ("confirm", Command::Confirm { id: of(id(4)) }),
        ("release", Command::Release { id: of(id(7)) }),
        (
            "acknowledge",
            Command::Acknowledge {
                ids: vec![of(id(6))],
            },
        ),
        ("expire", Command::Expire { limit: 128 }),
        ("compute-hash", Command::ComputeHash),
        (
            "count",
            Command::Count {
                id: CommandId::new(id(8)),
                sku: "pot".parse().unwrap(),
                location: "eu-1".parse().unwrap(),
                expected: Some(0),
                on_hand: 12,
            },
        ),
        (
            "in-advance",
            Command::InAdvance {
                id: CommandId::new(id(9)),
                sku: "chair".parse().unwrap(),
                location: "eu-1".parse().unwrap(),
                units: 100,
            },
        ),
        (
            "acknowledge-and-keep",
            Command::AcknowledgeAndKeep {
                ids: vec![of(id(6))],
                keep_ms: 60_000,
            },
        ),
        (
            "configure",
            Command::Configure(Setting::Drain("eu".to_owned())),
        ),
        (
            "sell",
            Command::Sell {
                id: of(id(20)),
                lines: vec![Line {
                    sku: "pot".parse().unwrap(),
                    quantity: Quantity::new(2).unwrap(),
                    locations: Vec::new(),
                    may_split: true,
                }],
                ttl_ms: None,
                memo: None,
                preferred: vec!["eu".parse().unwrap()],
            },
        ),
        (
            "correct",
            Command::Correct {
                id: CommandId::new(id(21)),
                sku: "pot".parse().unwrap(),
                location: "eu-1".parse().unwrap(),
                correction: inventory_api::Correction::By { units: -11 },
            },
        ),
        (
            "replace",
            Command::Replace {
                old: of(id(4)),
                id: of(id(22)),
                lines: vec![line(1)],
                ttl_ms: Some(60_000),
                memo: Some("memo".into()),
                preferred: vec!["eu".parse().unwrap()],
            },
        ),
        ("checkout", checkout(23, buy(1))),
        ("short checkout", checkout(24, buy(9_000))),
        ("refused checkout", checkout(25, Intent::Refuse)),
        (
            "closing checkout",
            checkout(
                26,
                Intent::Close {
                    ttl_ms: 60_000,
                    keeps_hold: false,
                },
            ),
        ),
    ]
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn logs_and_snapshots_keep_their_bytes() {
    let mut written = String::new();
    let mut state = Inventory::default();
    for (at, (name, command)) in (1_750_000_000_000..).zip(commands()) {
        let entry = Entry::new(LogTime(at), &[command]);
        writeln!(
            written,
            "command {name} {}",
            hex(&postcard::to_vec(&entry).unwrap())
        )
        .unwrap();
        state.apply_entry(entry.time, &entry.decode().unwrap());
    }
    let each: Result<(), Infallible> = state.freeze().each_record(|key, value| {
        writeln!(written, "record {} {}", hex(key), hex(value)).unwrap();
        Ok(())
    });
    let Ok(()) = each;
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(GOLDEN, &written).unwrap();
    }
    let golden = fs::read_to_string(GOLDEN).unwrap();
    for (was, is) in golden.lines().zip(written.lines()) {
        assert_eq!(was, is, "the format changed");
    }
    assert_eq!(golden.lines().count(), written.lines().count());
}

#[test]
fn every_command_has_golden_bytes() {
    let kinds: HashSet<_> = commands()
        .iter()
        .map(|(_, command)| discriminant(command))
        .collect();
    assert_eq!(kinds.len(), Command::KINDS);
}
