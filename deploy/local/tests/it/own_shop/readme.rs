//! The first minutes of a newcomer: the README's commands, in a checkout that has never had a shop.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use deploy::Programs;
use deploy_api::{Control, ProcessKind};
use local_servers::guarded;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use test_support::eventually_within;

use crate::{
    buyer::Buyer,
    printed,
    running::{ONE_AT_A_TIME, Running, program, text},
};

const README: &str = include_str!("../../../../../README.md");
const CARGO_CONFIG: &str = include_str!("../../../../../.cargo/config.toml");

/// Far longer than unoptimized programs need to start three regions and fill the demo.
const START_TIMEOUT: Duration = Duration::from_secs(300);

/// A target directory with the built programs, and without the developer's own shops.
struct Checkout(TempDir);

impl Checkout {
    fn new() -> Self {
        // The launcher would build this itself.
        let built = Programs::build_package("disk-faults-preload", false).unwrap();
        let target = tempfile::tempdir().unwrap();
        // As root, PostgreSQL runs as another user.
        fs::set_permissions(target.path(), fs::Permissions::from_mode(0o755)).unwrap();
        symlink(built.path(""), target.path().join("debug")).unwrap();
        Self(target)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// What cargo runs for a line with one of its aliases. Cargo itself would compile everything
    /// again for another target directory.
    fn command(&self, line: &str) -> Command {
        let config: toml::Table = CARGO_CONFIG.parse().unwrap();
        let typed = Vec::from_iter(line.split_whitespace());
        let alias = config["alias"][typed[1]].as_str().unwrap();
        let words = Vec::from_iter(alias.split(' ').chain(typed[2..].iter().copied()));
        let ["run", "--bin", name, "--", arguments @ ..] = words.as_slice() else {
            panic!("{line} runs no program: {words:?}");
        };
        let mut command = guarded(Path::new(program(name).get_program()), None, "TERM");
        command
            .args(arguments)
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("CARGO", "true")
            .env("CARGO_TARGET_DIR", self.0.path())
            .stdin(Stdio::null());
        command
    }
}

/// The first terminal, in which the shop runs.
struct Terminal {
    launcher: Child,
    screen: PathBuf,
}

impl Terminal {
    /// Returns when the shop is ready.
    async fn start(checkout: &Checkout, line: &str, topology: &Path) -> Self {
        let screen = checkout.file("screen");
        let output = File::create(&screen).unwrap();
        let mut command = checkout.command(line);
        command.stdout(output.try_clone().unwrap()).stderr(output);
        let mut terminal = Self {
            launcher: command.spawn().unwrap(),
            screen,
        };
        eventually_within(START_TIMEOUT, "the demo", async || {
            let ended = terminal.launcher.try_wait().unwrap();
            assert_eq!(ended, None, "{}", terminal.shown());
            let control = Control::open(&Control::file_beside(topology), "default");
            control.ok().filter(Control::is_ready)
        })
        .await;
        terminal
    }

    fn shown(&self) -> String {
        fs::read_to_string(&self.screen).unwrap()
    }

    /// Returns whether the launcher has ended well.
    fn press_ctrl_c(&mut self) -> bool {
        if self.launcher.try_wait().unwrap().is_none() {
            kill_process(Pid::from_child(&self.launcher), Signal::INT).unwrap();
        }
        self.launcher.wait().unwrap().success()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.press_ctrl_c();
    }
}

/// The README's lines for cargo, without their comments.
fn printed_commands() -> Vec<String> {
    let blocks = printed::blocks(README, "sh");
    let lines = blocks.lines().filter(|line| line.starts_with("cargo "));
    let commands = lines.map(|line| line.split('#').next().unwrap().trim().to_owned());
    // That one runs this test.
    commands
        .filter(|line| line != "cargo deploy test")
        .collect()
}

#[track_caller]
fn assert_no_warning(printed: &str) {
    for word in ["warning", "skipping", "error:"] {
        assert!(!printed.to_lowercase().contains(word), "{printed}");
    }
}

async fn has_orders_in_each_stage(running: &Running) {
    let staff = running.staff(ProcessKind::Orders);
    let orders = staff.read("orders?limit=100").await;
    let orders = orders["items"].as_array().unwrap().iter();
    let stages = BTreeSet::from_iter(orders.map(|order| order["status"].as_str().unwrap()));
    assert_eq!(stages, ["placed", "paid", "shipped", "delivered"].into());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_demo_passes_the_drill_and_the_audit_as_printed() {
    let commands = printed_commands();
    let (up, others) = commands.split_first().unwrap();
    for promised in ["cargo chaos run leader-loss", "cargo chaos audit"] {
        assert!(others.iter().any(|line| line == promised), "{others:?}");
    }
    let checkout = Checkout::new();
    let topology = checkout.file("deploy/default/topology.json");
    let turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let mut terminal = Terminal::start(&checkout, up, &topology).await;
    let running = Running::open(topology, Some(turn));

    for line in others {
        let output = checkout.command(line).output().unwrap();
        println!("$ {line}\n{}", text(&output));
        assert!(output.status.success(), "{line} failed");
        assert_no_warning(&text(&output));
        if line.starts_with("cargo deploy kill") {
            Buyer::at(&running.topology()).buy_once().await;
        }
    }
    has_orders_in_each_stage(&running).await;
    assert!(terminal.press_ctrl_c(), "{}", terminal.shown());
    assert_no_warning(&terminal.shown());
}
