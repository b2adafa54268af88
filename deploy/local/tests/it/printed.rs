//! Runs the commands of a page of the documentation as they are printed.

use std::{
    fs::{self, File},
    os::unix::{fs::symlink, process::CommandExt},
    path::Path,
    process::{Command, Stdio},
};

use local_servers::{Packaged, ensure_packages};
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use rustix::process::{Pid, Signal, kill_process_group};

use crate::installed::User;

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

/// Ends the loop of a page that waits in vain.
const TIMEOUT: &str = "300s";

const PACKAGES: [Packaged; 3] = [
    Packaged {
        program: "/usr/bin/curl",
        name: "curl",
        package: "curl",
    },
    Packaged {
        program: "/usr/bin/jq",
        name: "jq",
        package: "jq",
    },
    Packaged {
        program: "/usr/bin/openssl",
        name: "OpenSSL",
        package: "openssl",
    },
];

pub(crate) fn page(path: &str) -> String {
    fs::read_to_string(Path::new(DOCS).join(path)).unwrap()
}

/// The text of all code blocks in this language.
pub(crate) fn blocks(page: &str, language: &str) -> String {
    let mut found = String::new();
    let mut is_inside = false;
    for event in Parser::new(page) {
        match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(of))) => is_inside = &*of == language,
            Event::Text(text) if is_inside => found.push_str(&text),
            _ => is_inside = false,
        }
    }
    found
}

/// Runs the `sh` blocks in one shell. The JSON that they print must be that of the `text` blocks.
pub(crate) fn follow(user: &User, page: &str, variables: &[(&str, &str)]) {
    ensure_packages(&PACKAGES, |text| eprintln!("{text}")).unwrap();
    let home = user.home.path();
    let commands = home.join("bin");
    fs::create_dir(&commands).unwrap();
    symlink(&user.program, commands.join("storefront")).unwrap();
    let mut shell = Command::new("timeout")
        .args([TIMEOUT, "bash", "-eu", "-c", &blocks(page, "sh")])
        .env_clear()
        .env(
            "PATH",
            format!("{}:/usr/sbin:/usr/bin:/sbin:/bin", commands.display()),
        )
        .env("HOME", home)
        .envs(variables.iter().copied())
        .current_dir(home)
        .stdin(Stdio::null())
        // The page's background jobs would keep a pipe open.
        .stdout(File::create(home.join("stdout")).unwrap())
        .stderr(File::create(home.join("stderr")).unwrap())
        .process_group(0)
        .spawn()
        .unwrap();
    let status = shell.wait().unwrap();
    // Fails if the page has left no background job.
    let _ = kill_process_group(Pid::from_child(&shell), Signal::KILL);
    let printed = fs::read_to_string(home.join("stdout")).unwrap();
    let errors = fs::read_to_string(home.join("stderr")).unwrap();
    assert!(status.success(), "{status}\n{printed}\n{errors}");
    let results = Vec::from_iter(printed.lines().filter(|line| line.starts_with(['{', '['])));
    let expected = blocks(page, "text");
    assert!(!expected.is_empty(), "the page shows no output");
    assert_eq!(results, Vec::from_iter(expected.lines()), "{errors}");
}
