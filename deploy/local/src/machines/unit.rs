//! A systemd unit with all files that configure it.

use std::path::{Path, PathBuf};

use deploy_api::ProcessKind;

use super::{
    layout::{self, INTERFACE, TARGET, UNITS_FOLDER},
    system::{self, Reader},
};

pub(super) struct File {
    pub(super) path: PathBuf,
    pub(super) reader: Reader,
    pub(super) text: String,
}

impl File {
    pub(super) fn write(&self) -> anyhow::Result<()> {
        system::put(&self.path, self.text.as_bytes(), self.reader)
    }

    pub(super) fn is_written(&self) -> bool {
        system::has(&self.path, self.text.as_bytes())
    }

    pub(super) fn of_systemd(name: &str, text: String) -> Self {
        Self {
            path: Path::new(UNITS_FOLDER).join(name),
            reader: Reader::Everybody,
            text: format!(
                "# `storefront apply` overwrites this file. Use `systemctl edit`.\n{text}"
            ),
        }
    }

    /// systemd reads it as root.
    pub(super) fn of_variables(path: PathBuf, variables: &[(&str, String)]) -> Self {
        let line = |(name, value): &(&str, String)| {
            let value = value.replace('\\', r"\\").replace('"', "\\\"");
            format!("{name}=\"{value}\"\n")
        };
        Self {
            path,
            reader: Reader::Root,
            text: variables.iter().map(line).collect(),
        }
    }
}

pub(super) struct Unit {
    pub(super) name: String,
    pub(super) files: Vec<File>,
    /// Stands for what else the unit reads at its start.
    pub(super) inputs: String,
    /// It takes a new configuration without a restart.
    pub(super) can_reload: bool,
}

impl Unit {
    pub(super) fn fingerprint(&self) -> String {
        let texts = self.files.iter().map(|file| file.text.as_str());
        let all: String = texts.chain([self.inputs.as_str()]).collect();
        system::fingerprint(all.as_bytes()).unwrap_or_default()
    }
}

/// The beginning of each process's unit. None waits until another is ready: each tries until it can
/// work.
pub(super) fn head() -> String {
    format!(
        "[Unit]
PartOf={TARGET}
Wants=wg-quick@{INTERFACE}.service
After=wg-quick@{INTERFACE}.service
StartLimitIntervalSec=0
"
    )
}

/// Lines of `[Service]` that keep a voter from starting empty. It could vote twice, or begin a second
/// cluster. `sign` is in its data.
pub(super) fn guard(kind: ProcessKind, sign: &str, region: &str) -> String {
    let first = layout::first_start(kind);
    let data = layout::data(kind);
    format!(
        "EnvironmentFile=-{first}
ExecStartPre=/bin/sh -c 'test -e {data}/{sign} -o -e {first} || {{ echo \"The data in {data} is missing. Put it back, or replace the machine of {region} as machines.md describes\"; exit 1; }}'
",
        first = first.display(),
        data = data.display()
    )
}
