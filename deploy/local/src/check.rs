//! `cargo deploy test`: what CI runs.

use std::{
    env, fs,
    path::Path,
    process::Stdio,
    thread,
    time::{Duration, Instant},
};

use deploy_api::installation;
use test_servers::{Postgres, Redis, ensure_installed, free_port};

use crate::{
    build::Programs,
    cargo::{WORKSPACE, cargo},
    supervisor::Supervisor,
    topology::Spec,
    topology_dir::TopologyDir,
};

const PASSWORD: &str = "test";

/// nextest's report about its last run, see `.config/nextest.toml`.
const REPORT: &str = "target/nextest/running-shop/junit.xml";

/// A test of a service waits for a third of its time, so two processors have room for four of them.
const MIN_PARALLEL_TESTS: usize = 4;

fn installed(tool: &str) -> bool {
    let mut command = cargo();
    command
        .args([tool, "--version"])
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}

/// True if cargo compiles with Clippy and denies its warnings, as `.ci/run` asks for.
fn builds_run_clippy() -> bool {
    let is = |name: &str, value: &str| env::var_os(name).is_some_and(|found| found == value);
    is("RUSTC_WORKSPACE_WRAPPER", "clippy-driver") && is("RUSTFLAGS", "-D warnings")
}

/// The state of a test run.
struct Check {
    /// Variables for the tests, such as the addresses of servers.
    environment: Vec<(&'static str, String)>,
    failed: Vec<&'static str>,
    /// Tests that passed only when they were repeated.
    repeated: Vec<String>,
    /// The duration of each step.
    times: Vec<(&'static str, Duration)>,
}

impl Check {
    /// Runs cargo. Returns whether it succeeded.
    fn step(&mut self, name: &'static str, arguments: &[&str]) -> anyhow::Result<bool> {
        let began = Instant::now();
        eprintln!("── {name}");
        let mut command = cargo();
        command.args(arguments).current_dir(WORKSPACE);
        command.envs(
            self.environment
                .iter()
                .map(|(name, address)| (name, address)),
        );
        command.env("CARGO_TARGET_DIR", installation::home());
        // Backtraces of async code have a hundred lines and hide the error message.
        command.env("RUST_BACKTRACE", "0");
        let passed = command.status()?.success();
        eprintln!(
            "── {name} {} after {} s",
            if passed { "passed" } else { "FAILED" },
            began.elapsed().as_secs()
        );
        self.times.push((name, began.elapsed()));
        if !passed {
            self.failed.push(name);
        }
        Ok(passed)
    }

    /// Runs a step with tests, and notes those that needed a second attempt.
    fn test_step(&mut self, name: &'static str, arguments: &[&str]) -> anyhow::Result<bool> {
        let report = Path::new(WORKSPACE).join(REPORT);
        // An earlier run may have left one.
        let _ = fs::remove_file(&report);
        let done = self.step(name, arguments);
        let report = fs::read_to_string(report).unwrap_or_default();
        self.repeated.extend(repeated_tests(&report));
        done
    }

    /// Runs the tests. Tests of a running shop come first and share one topology. The topology
    /// stops before the other tests start, because it uses half a processor.
    fn tests(&mut self, nightly: bool) -> anyhow::Result<()> {
        let has_nextest = installed("nextest");
        let runner: &[&str] = if has_nextest {
            &["nextest", "run"]
        } else {
            eprintln!("cargo-nextest is not installed; failed tests are not repeated");
            &["test", "--lib", "--bins", "--tests"]
        };
        let repeat: &[&str] = if has_nextest {
            &["--profile", "running-shop"]
        } else {
            &[]
        };
        let set: &[&str] = if nightly {
            &[]
        } else {
            &["--skip", "nightly::"]
        };
        let processors = thread::available_parallelism().map_or(1, usize::from);
        if env::var_os("NEXTEST_TEST_THREADS").is_none() {
            let threads = processors.max(MIN_PARALLEL_TESTS).to_string();
            self.environment.push(("NEXTEST_TEST_THREADS", threads));
        }
        if nightly {
            // Tests that kill nodes of the inventory do it more often.
            self.environment
                .push(("STOREFRONT_SOAK_KILLS", "100".to_owned()));
        }
        let dir = TopologyDir::of(&format!("check-{}", std::process::id()))?.with_any_ports();
        let spec = Spec::read(None)?.with_links().with_fault_points();
        let supervisor = Supervisor::start(dir.clone(), &spec, Programs::built(false))?;
        self.environment.push((
            "STOREFRONT_TEST_TOPOLOGY",
            dir.topology_file().display().to_string(),
        ));
        let selected: &[&str] = &["--no-fail-fast", "--", "topologies::"];
        let done = self.test_step(
            "tests of a running shop",
            &[runner, repeat, selected, set].concat(),
        );
        supervisor.stop();
        self.environment.pop();
        let file = dir.topology_file();
        match done? {
            true => remove(file.parent()),
            false => eprintln!("the logs of the shop are beside {}", file.display()),
        }
        self.test_step(
            "tests",
            &[
                runner,
                repeat,
                &["--no-fail-fast", "--", "--skip", "topologies::"],
                set,
            ]
            .concat(),
        )
        .map(drop)
    }
}

/// The tests in nextest's report that failed first and then passed.
fn repeated_tests(report: &str) -> Vec<String> {
    let name = |test: &str| Some(test.split_once("name=\"")?.1.split_once('"')?.0.to_owned());
    report
        .split("<testcase ")
        .skip(1)
        .filter(|test| test.contains("<flakyFailure"))
        .filter_map(name)
        .collect()
}

/// Ignore errors: what remains is in the target directory or among the temporary files.
fn remove(folder: Option<&Path>) {
    let _ = folder.map(fs::remove_dir_all);
}

pub(crate) fn run(nightly: bool) -> anyhow::Result<u8> {
    ensure_installed(|text| eprintln!("{text}"))?;
    let folder = env::temp_dir().join(format!("storefront-check-{}", std::process::id()));
    let mut postgres = Postgres::start(
        &folder.join("postgres"),
        free_port()?,
        PASSWORD,
        &folder.join("postgres.log"),
    )?;
    let mut redis = Redis::start(
        &folder.join("redis"),
        free_port()?,
        &folder.join("redis.log"),
    )?;
    let environment = vec![
        (
            "STOREFRONT_TEST_POSTGRES",
            postgres.url(PASSWORD, "postgres"),
        ),
        ("STOREFRONT_TEST_REDIS", redis.url()),
    ];
    let mut check = Check {
        environment,
        failed: Vec::new(),
        repeated: Vec::new(),
        times: Vec::new(),
    };
    check.step("formatting", &["fmt", "--all", "--check"])?;
    // Clippy and the tests need code that compiles. The tests come first, because most programs
    // compile with them, and the processors have more to do at the same time.
    if check.step("build of the tests", &["test", "--no-run", "--quiet"])?
        && check.step("build", &["build", "--bins"])?
    {
        if builds_run_clippy() {
            eprintln!("── clippy has checked the code during the build");
        } else {
            let arguments = ["clippy", "--all-targets", "--quiet", "--", "-D", "warnings"];
            check.step("clippy", &arguments)?;
        }
        match installed("deny") {
            true => drop(check.step(
                "cargo deny",
                &["deny", "check", "bans", "licenses", "sources"],
            )?),
            false => eprintln!("cargo-deny is not installed; licences and sources are not checked"),
        }
        // Last, so that their summary is at the end of the output.
        check.tests(nightly)?;
    }
    for server in [&mut postgres.child, &mut redis.child] {
        server.kill()?;
        server.wait()?;
    }
    remove(Some(&folder));
    for (name, time) in &check.times {
        eprintln!("{:>6} s  {name}", time.as_secs());
    }
    if !check.repeated.is_empty() {
        eprintln!("DEFECTS: these tests failed, and passed only when they were repeated:");
        for test in &check.repeated {
            eprintln!("    {test}");
        }
    }
    match check.failed.is_empty() {
        true => eprintln!("everything passed"),
        false => eprintln!("failed: {}", check.failed.join(", ")),
    }
    Ok(u8::from(!check.failed.is_empty()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_tests_that_passed_at_the_second_attempt() {
        let report = r#"<testsuite name="deploy::it">
            <testcase name="topologies::carts::two_carts" classname="deploy::it" time="2.1"/>
            <testcase name="topologies::races::a_race" classname="deploy::it" time="3.2">
                <flakyFailure timestamp="2026-12-31T00:00:00Z" type="test failure"/>
            </testcase>
            <testcase name="topologies::links::a_link" classname="deploy::it" time="3.2">
                <failure type="test failure"/>
                <rerunFailure type="test failure"/>
            </testcase>
        </testsuite>"#;
        assert_eq!(repeated_tests(report), ["topologies::races::a_race"]);
    }
}
