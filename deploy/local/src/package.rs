//! `cargo deploy package`: builds what a release publishes.

use std::{
    env::consts::ARCH,
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context, ensure};
use clap::{Args, ValueEnum};
use deploy_api::installation;

use crate::{
    build::{Programs, WHOLE_SHOP},
    cargo::{WORKSPACE, cargo},
    show::{say, step},
};

const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// A .tar.gz with the program, its links, manual pages and completions
    Archive,
    /// A package for Debian and Ubuntu, with systemd units
    Deb,
    /// An image in the store of Docker or Podman
    Image,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct Package {
    /// What to build; default: everything that this machine has the tools for
    #[arg(value_enum)]
    kinds: Vec<Kind>,
    /// Folder for the files; default: target/packages
    #[arg(long)]
    out: Option<PathBuf>,
    /// Pack the program of a development build, to try the packages quickly
    #[arg(long)]
    unoptimised: bool,
}

impl Kind {
    /// The tool that this machine lacks to build it.
    fn lacks(self) -> Option<&'static str> {
        match self {
            Self::Archive => None,
            Self::Deb => (!works("dpkg-shlibdeps", "--version")).then_some("dpkg-dev"),
            Self::Image => container_engine().is_none().then_some("Docker or Podman"),
        }
    }
}

fn works(program: &str, argument: &str) -> bool {
    let output = Command::new(program).arg(argument).output();
    output.is_ok_and(|output| output.status.success())
}

/// `info` fails if only Docker's client is installed.
fn container_engine() -> Option<&'static str> {
    ["docker", "podman"]
        .into_iter()
        .find(|engine| works(engine, "info"))
}

fn run_to_end(command: &mut Command) -> anyhow::Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    // The standard output lists only the results.
    let status = command
        .stdout(Stdio::from(std::io::stderr()))
        .status()
        .with_context(|| format!("cannot run {name}"))?;
    ensure!(status.success(), "{name} failed with {status}");
    Ok(())
}

impl Package {
    pub(crate) fn run(&self) -> anyhow::Result<u8> {
        // A missing tool is reported before minutes of compiling.
        let kinds = self.kinds()?;
        let programs = Programs::build(&[WHOLE_SHOP], !self.unoptimised)?;
        let files = collect_files(&programs)?;
        let default = || installation::home().join("packages");
        let out = std::path::absolute(self.out.clone().unwrap_or_else(default))?;
        fs::create_dir_all(&out).with_context(|| out.display().to_string())?;
        for kind in kinds {
            say(match kind {
                Kind::Archive => self.archive(&files, &out)?.display().to_string(),
                Kind::Deb => self.deb(&out)?.display().to_string(),
                Kind::Image => image(&files)?,
            });
        }
        Ok(0)
    }

    fn kinds(&self) -> anyhow::Result<Vec<Kind>> {
        let mut kinds = Vec::new();
        for &kind in Kind::value_variants() {
            let is_named = self.kinds.contains(&kind);
            if !is_named && !self.kinds.is_empty() {
                continue;
            }
            let Some(tool) = kind.lacks() else {
                kinds.push(kind);
                continue;
            };
            let name = format!("{kind:?}").to_lowercase();
            ensure!(!is_named, "the {name} needs {tool}; install it first");
            step("Skipping", format!("the {name}, because it needs {tool}"));
        }
        Ok(kinds)
    }

    fn archive(&self, files: &Path, out: &Path) -> anyhow::Result<PathBuf> {
        let name = format!("storefront-v{VERSION}-linux-{}.tar.gz", architecture());
        step("Packing", &name);
        let archive = out.join(name);
        let gzip = if self.unoptimised { "gzip -1" } else { "gzip" };
        let mut tar = Command::new("tar");
        tar.args(["--create", "--sort=name", "--owner=0", "--group=0"])
            .args(["--use-compress-program", gzip, "--file"])
            .arg(&archive);
        tar.arg("-C").arg(files.join("programs")).arg(".");
        tar.arg("-C").arg(files).arg("./share");
        tar.arg("-C").arg(WORKSPACE).arg("./LICENSE");
        run_to_end(&mut tar)?;
        Ok(archive)
    }

    fn deb(&self, out: &Path) -> anyhow::Result<PathBuf> {
        let name = format!("storefront_{VERSION}-1_{}.deb", architecture());
        let mut command = Command::new(cargo_deb()?);
        step("Packing", &name);
        let package = out.join(name);
        command
            .args([
                "--package",
                WHOLE_SHOP,
                "--no-build",
                "--no-strip",
                "--quiet",
            ])
            .args(["--compress-type", "gz", "--output"])
            .arg(&package)
            .env("CARGO_TARGET_DIR", installation::home())
            .current_dir(WORKSPACE);
        if self.unoptimised {
            command.args(["--profile", "dev", "--fast"]);
        }
        run_to_end(command.arg("--compress-system"))?;
        Ok(package)
    }
}

/// The processor, as Debian and Docker name it.
fn architecture() -> &'static str {
    match ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

/// Returns a folder with the files of all packages.
fn collect_files(programs: &Programs) -> anyhow::Result<PathBuf> {
    // deploy/storefront/Cargo.toml names this folder.
    let files = programs.path("package");
    if files.exists() {
        fs::remove_dir_all(&files).with_context(|| files.display().to_string())?;
    }
    let program = programs.path(WHOLE_SHOP);
    run_to_end(Command::new(&program).arg("package-files").arg(&files))?;
    let stripped = files.join("programs").join(WHOLE_SHOP);
    run_to_end(Command::new("strip").arg("-o").arg(stripped).arg(program))?;
    Ok(files)
}

/// Builds cargo-deb once, for this checkout alone.
fn cargo_deb() -> anyhow::Result<PathBuf> {
    let tools = installation::home().join("tools");
    let program = tools.join("bin/cargo-deb");
    if !program.exists() {
        step("Building", "cargo-deb");
        let mut install = cargo();
        install
            .args(["install", "cargo-deb", "--version", "^3", "--locked"])
            .args(["--debug", "--no-default-features", "--quiet", "--root"])
            .arg(&tools)
            .env_remove("RUSTFLAGS")
            .env_remove("RUSTC_WORKSPACE_WRAPPER");
        run_to_end(&mut install)?;
    }
    Ok(program)
}

fn image(files: &Path) -> anyhow::Result<String> {
    let tag = format!("storefront:{VERSION}");
    step("Packing", &tag);
    let engine = container_engine().context("Docker and Podman do not answer")?;
    let programs = format!("programs={}", files.join("programs").display());
    let mut build = Command::new(engine);
    build
        .args(["build", "--tag", &tag, "--build-context", &programs])
        .args(["--file", "deploy/docker/Dockerfile", "."])
        .current_dir(WORKSPACE);
    run_to_end(&mut build)?;
    Ok(tag)
}
