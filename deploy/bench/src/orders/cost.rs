//! The statements, WAL and CPU time of an order. They include what an idle shop would have used in
//! the same time, so a low rate makes them larger.

use std::{collections::BTreeMap, time::Duration};

use deploy::Supervisor;
use deploy_api::cpu_time;

use super::queues::connect;
use crate::{checkout::processor::ProcessorTime, figures::Figure};

/// These processes stand for other parties, and for the way to them.
const STAND_INS: [&str; 3] = ["links", "mailbox", "payments"];

const SHOWN_STATEMENTS: usize = 15;

pub(super) struct Counters {
    statements: BTreeMap<String, u64>,
    wal_bytes: f64,
    processes: ProcessorTime,
    /// Of this process, and of all that it has started.
    all_cpu_time: Duration,
}

impl Counters {
    pub(super) async fn read(supervisor: &Supervisor) -> anyhow::Result<Self> {
        let mut sql = connect(supervisor, "postgres").await?;
        let wal = sqlx::query_scalar("select (pg_current_wal_insert_lsn() - '0/0')::float8");
        Ok(Self {
            statements: supervisor.statements()?,
            wal_bytes: wal.fetch_one(&mut sql).await?,
            processes: ProcessorTime::read(&supervisor.topology()),
            all_cpu_time: cpu_time(std::process::id()).unwrap_or_default(),
        })
    }

    fn calls<'a>(&'a self, now: &'a Self) -> impl Iterator<Item = (u64, &'a String)> {
        now.statements.iter().map(|(text, calls)| {
            let before = self.statements.get(text).copied().unwrap_or_default();
            (calls.saturating_sub(before), text)
        })
    }

    pub(super) fn figures(&self, now: &Self, orders: f64, bench: &'static str) -> Vec<Figure> {
        let statements = self.calls(now).map(|(calls, _)| calls).sum::<u64>() as f64;
        let wal_kb = (now.wal_bytes - self.wal_bytes) / 1e3;
        let mut figures = vec![
            Figure::new(bench, "statements of an order", statements / orders, ""),
            Figure::new(bench, "WAL of an order", wal_kb / orders, "KB"),
        ];
        let cpu = |name: &str, time: Duration| {
            let ms = 1e3 * time.as_secs_f64() / orders;
            Figure::new(bench, format!("CPU time of an order: {name}"), ms, "ms")
        };
        let (stand_ins, shop): (Vec<_>, Vec<_>) = (self.processes.until(&now.processes))
            .partition(|(name, _)| STAND_INS.contains(&name.as_str()));
        let sum = |all: &[(&String, Duration)]| all.iter().map(|(_, time)| *time).sum::<Duration>();
        let all = now.all_cpu_time.saturating_sub(self.all_cpu_time);
        let generator = all.saturating_sub(sum(&shop) + sum(&stand_ins));
        figures.push(cpu("the shop", sum(&shop)));
        figures.extend(shop.iter().map(|(name, time)| cpu(name, *time)));
        figures.push(cpu("stand-ins, beside the shop", sum(&stand_ins)));
        figures.push(cpu("load generator, beside the shop", generator));
        figures
    }

    pub(super) fn frequent_statements(&self, now: &Self, orders: f64) -> String {
        let mut calls = Vec::from_iter(self.calls(now));
        calls.sort();
        let line = |(calls, text): &(u64, &String)| {
            format!("\n{:8.2}  {text:.150}", *calls as f64 / orders)
        };
        let lines = String::from_iter(calls.iter().rev().take(SHOWN_STATEMENTS).map(line));
        format!("the most frequent statements, for each order:{lines}")
    }
}
