//! A private store of images, which needs neither an engine for containers nor a registry.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use local_servers::{Packaged, ensure_packages};
use tempfile::TempDir;

use crate::running::text;

const BUILDAH: Packaged = Packaged {
    program: "/usr/bin/buildah",
    name: "Buildah",
    package: "buildah",
};

pub(super) struct Images(TempDir);

impl Images {
    pub(super) fn new() -> Self {
        ensure_packages(&[BUILDAH], |text| eprintln!("{text}")).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().display();
        // The driver `vfs` mounts nothing, so it works in a container and leaves nothing behind.
        let settings = format!(
            "[storage]\ndriver = 'vfs'\ngraphroot = '{path}/layers'\nrunroot = '{path}/run'\n"
        );
        fs::write(folder.path().join("storage.conf"), settings).unwrap();
        Self(folder)
    }

    /// Runs a command with this store, and returns its output.
    pub(super) fn run(&self, command: &mut Command) -> String {
        let settings = self.0.path().join("storage.conf");
        let output = command.env("CONTAINERS_STORAGE_CONF", settings).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{command:?}: {}", text(&output));
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    fn buildah(&self, arguments: &[&str]) -> String {
        self.run(Command::new(BUILDAH.program).args(arguments))
    }

    /// Makes an image of a folder, and returns its name.
    pub(super) fn add(&self, root: &Path) -> &'static str {
        let name = "localhost/base";
        let container = self.buildah(&["from", "scratch"]);
        self.buildah(&["copy", &container, root.to_str().unwrap(), "/"]);
        self.buildah(&["commit", "--rm", &container, name]);
        name
    }

    /// Returns a folder with the files of the image in `archive`, as a container finds them.
    pub(super) fn unpack(&self, archive: &str) -> PathBuf {
        // Only the archive may provide the layers.
        self.buildah(&["rmi", "--all", "--force"]);
        let container = self.buildah(&["from", "--quiet", &format!("docker-archive:{archive}")]);
        self.buildah(&["mount", &container]).into()
    }
}
