//! Writes the folder of a run: the experiment, both histories, `run.json`, and the reports.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context;
use time::{OffsetDateTime, format_description::well_known::Rfc3339, macros::format_description};

use crate::{
    experiment::Experiment,
    report::{Regions, html_with, junit},
    run::Run,
};

#[derive(Clone, Debug)]
pub struct Folder(PathBuf);

impl Folder {
    /// Creates a new folder for a run that begins now.
    pub fn make(below: &Path, experiment: &Experiment) -> anyhow::Result<Self> {
        let form =
            format_description!("[year][month][day]-[hour][minute][second]-[subsecond digits:3]");
        let name = format!(
            "{}-{}",
            experiment.name,
            OffsetDateTime::now_utc().format(form)?
        );
        let folder = std::path::absolute(below)?.join(name);
        fs::create_dir_all(&folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        fs::write(folder.join("experiment.toml"), &experiment.text)?;
        Ok(Self(folder))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn history(&self) -> PathBuf {
        self.0.join("history.jsonl")
    }

    pub fn shop(&self) -> PathBuf {
        self.0.join("shop.jsonl")
    }

    pub fn report(&self) -> PathBuf {
        self.0.join("report.html")
    }

    /// Writes `run.json` and the reports.
    pub fn write(&self, run: &Run) -> anyhow::Result<()> {
        self.write_with(run, &Regions::default())
    }

    /// A CI server needs `junit.xml` even if the shop is down. Nothing ran, so there is no report.
    pub fn write_unstarted(&self, experiment: &Experiment, why: String) -> anyhow::Result<()> {
        let run = Run {
            name: experiment.name.clone(),
            began_at: OffsetDateTime::now_utc().format(&Rfc3339)?,
            invalid: Some(why),
            ..Run::default()
        };
        Ok(fs::write(self.0.join("junit.xml"), junit(&run))?)
    }

    pub(super) fn write_with(&self, run: &Run, regions: &Regions) -> anyhow::Result<()> {
        let write = |name: &str, text: String| {
            let path = self.0.join(name);
            fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
        };
        write("run.json", serde_json::to_string_pretty(run)?)?;
        write("report.html", html_with(run, regions)?)?;
        write("junit.xml", junit(run))
    }
}
