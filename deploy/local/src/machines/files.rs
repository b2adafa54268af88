//! The operator's files, and the join file that carries them to another machine.

use std::{
    collections::BTreeMap,
    fs,
    io::{Read, Write},
    path::{Component, Path, PathBuf},
};

use anyhow::{Context, ensure};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    certificates::Certificates,
    layout::{SETTINGS_FOLDER, VARIABLES},
    shared::{FORMAT, Shared},
    system::{self, Reader},
};
use crate::{
    config::{
        packaged,
        settings::{Platform, Settings},
    },
    launcher::stores::names_in,
};

/// A theme with fonts has a few megabytes.
const MAX_BYTES: u64 = 64 * 1024 * 1024;

/// Also ends a loop of links.
const MAX_DEPTH: usize = 16;

pub(super) const PROMETHEUS_TARGETS: &str = "targets.json";

/// `apply` writes these for each machine. Since 0.5, it writes the targets elsewhere.
const RENDERED: [&str; 2] = ["site.toml", PROMETHEUS_TARGETS];

/// By their paths below the folder of the settings.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Files(BTreeMap<String, Vec<u8>>);

impl Files {
    pub(super) fn read() -> anyhow::Result<Self> {
        let mut files = Self::default();
        let mut room = MAX_BYTES;
        files.add(Path::new(""), &mut room)?;
        Ok(files)
    }

    fn add(&mut self, below: &Path, room: &mut u64) -> anyhow::Result<()> {
        let folder = Path::new(SETTINGS_FOLDER).join(below);
        let is_shallow = below.components().count() < MAX_DEPTH;
        ensure!(
            is_shallow,
            "{} is too deep; is it a loop?",
            folder.display()
        );
        for name in names_in(&folder)? {
            let relative = below.join(&name).display().to_string();
            // Editors leave these.
            if name.starts_with('.') || name.ends_with('~') || RENDERED.contains(&&*relative) {
                continue;
            }
            let path = folder.join(&name);
            let unreadable = || format!("cannot read {}", path.display());
            let found = path.metadata().with_context(unreadable)?;
            if found.is_dir() {
                self.add(Path::new(&relative), room)?;
            } else if found.is_file() {
                *room = room.checked_sub(found.len()).with_context(|| {
                    format!("{SETTINGS_FOLDER} has over {} MiB, and all machines get a copy. Move {} elsewhere", MAX_BYTES >> 20, path.display())
                })?;
                let content = fs::read(&path).with_context(unreadable)?;
                self.0.insert(relative, content);
            }
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn fingerprint(&self) -> String {
        self.fingerprint_of(|_| true)
    }

    pub(super) fn fingerprint_of(&self, is_wanted: impl Fn(&str) -> bool) -> String {
        let mut all = Vec::new();
        for (name, content) in self.0.iter().filter(|(name, _)| is_wanted(name)) {
            all.extend(format!("{name} {}\n", content.len()).bytes());
            all.extend(content);
        }
        system::fingerprint(&all[..]).unwrap_or_default()
    }

    fn text(&self, name: &str) -> String {
        let content = self
            .0
            .get(name)
            .map(|content| String::from_utf8_lossy(content));
        content.unwrap_or_default().into_owned()
    }

    /// The settings of a join file.
    pub(super) fn settings(&self) -> anyhow::Result<Settings> {
        let path = Path::new(packaged::SETTINGS);
        Ok(Settings::parse(
            path,
            &self.text("shop.env"),
            Platform::JoinFile,
        )?)
    }

    /// The further variables whose names end as those of files and folders do.
    pub(super) fn named_paths(&self) -> Vec<(String, PathBuf)> {
        let path = |line: &str| {
            let (name, value) = line.trim().split_once('=')?;
            let is_path = name == "THEME" || name.ends_with("_FILE") && !name.starts_with('#');
            is_path.then(|| (name.to_owned(), value.trim_matches(['"', '\'']).into()))
        };
        self.text(VARIABLES).lines().filter_map(path).collect()
    }

    pub(super) fn write_to(&self, folder: &Path, reader: Reader) -> anyhow::Result<()> {
        let mut all = self.0.iter();
        all.try_for_each(|(name, content)| system::put(&folder.join(name), content, reader))
    }

    /// Puts these files in the place of the machine's `present` ones.
    pub(super) fn install(&self, present: &Self) -> anyhow::Result<()> {
        let folder = Path::new(SETTINGS_FOLDER);
        for name in present.0.keys().filter(|name| !self.0.contains_key(*name)) {
            fs::remove_file(folder.join(name)).with_context(|| format!("cannot delete {name}"))?;
        }
        self.write_to(folder, Reader::Services)
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct JoinFile {
    /// The version of the package that wrote it.
    pub(super) version: String,
    pub(super) shared: Shared,
    /// In Base64.
    files: BTreeMap<String, String>,
    #[serde(default)]
    pub(super) certificates: Certificates,
}

impl JoinFile {
    pub(super) fn new(shared: Shared, files: &Files) -> Self {
        let encode = |(name, content): (&String, _)| (name.clone(), STANDARD.encode(content));
        Self {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            shared,
            files: files.0.iter().map(encode).collect(),
            certificates: Certificates::default(),
        }
    }

    pub(super) fn write(&self, mut output: impl Write) -> anyhow::Result<()> {
        let written = output.write_all(&serde_json::to_vec(self)?);
        written
            .and_then(|()| output.flush())
            .context("the other side did not read the join file")
    }

    /// No error repeats anything of the content.
    pub(super) fn read(input: impl Read) -> anyhow::Result<(Self, Files)> {
        let damaged = "this is no complete join file; `storefront join-file` on a machine of the shop prints one";
        let mut bytes = Vec::new();
        input.take(2 * MAX_BYTES).read_to_end(&mut bytes)?;
        let value: Value = serde_json::from_slice(&bytes).ok().context(damaged)?;
        let format = value["shared"]["format"].as_u64().context(damaged)?;
        ensure!(
            format <= FORMAT.into(),
            "the join file is from a newer version; install its package here first"
        );
        let file: Self = serde_json::from_value(value).ok().context(damaged)?;
        let mut files = Files::default();
        for (name, content) in &file.files {
            let mut parts = Path::new(name).components();
            let stays_below = parts.all(|part| matches!(part, Component::Normal(_)));
            let content = STANDARD.decode(content).ok().filter(|_| stays_below);
            files.0.insert(name.clone(), content.context(damaged)?);
        }
        ensure!(files.fingerprint() == file.shared.files, damaged);
        Ok((file, files))
    }
}

#[cfg(test)]
mod tests {
    use super::{super::shared::tests::three_regions, *};

    fn join_file(name: &str) -> String {
        let files = Files([(name.to_owned(), b"\xff\x00".to_vec())].into());
        let mut shared = three_regions();
        shared.files = files.fingerprint();
        let mut bytes = Vec::new();
        JoinFile::new(shared, &files).write(&mut bytes).unwrap();
        String::from_utf8(bytes).unwrap()
    }

    #[test]
    fn only_a_whole_join_file_is_read_and_errors_have_no_secret() {
        let whole = join_file("theme/font.woff2");
        let (_, files) = JoinFile::read(whole.as_bytes()).unwrap();
        assert_eq!(files.0["theme/font.woff2"], b"\xff\x00");
        for (text, message) in [
            (String::new(), "no complete join file"),
            (whole[..whole.len() - 1].to_owned(), "no complete"),
            (whole.replace("/wA=", "/wE="), "no complete"),
            (
                whole.replace("\"number\":1", "\"number\":\"PRIVATE\""),
                "no complete",
            ),
            (
                whole.replace("\"format\":1", "\"format\":2"),
                "newer version",
            ),
            (join_file("../shadow"), "no complete"),
        ] {
            let said = format!("{:#}", JoinFile::read(text.as_bytes()).err().unwrap());
            assert!(said.contains(message), "{said}");
            assert!(!said.contains("PRIVATE"), "{said}");
        }
    }
}
