//! `chaos` reports wrong arguments and files. No topology runs.

use std::{fs, path::Path};

use super::running::{program, text};

/// Runs `chaos` for each row: its arguments, the exit code, and a part of what it prints.
fn answers(rows: &[(&[&str], i32, &str)]) {
    for (arguments, code, part) in rows {
        let output = program("chaos").args(*arguments).output().unwrap();
        assert!(
            output.status.code() == Some(*code) && text(&output).contains(part),
            "{arguments:?}: {}",
            text(&output)
        );
    }
}

fn written(folder: &Path, name: &str, content: &str) -> String {
    let path = folder.join(name);
    fs::write(&path, content).unwrap();
    path.to_str().unwrap().to_owned()
}

#[test]
fn wrong_files_are_reported_by_line() {
    let folder = tempfile::tempdir().unwrap();
    let experiment = "[experiment]\nname = \"bad\"\nhypothesis = \"nothing is lost\"\n[load]\nrate = 4\n\
        [steady]\nwindow = \"3s\"\ncheckout_success = \">= 50%\"\n\
        [[step]]\nat = \"0s\"\nfault = \"process.kil\"\ntarget = \"leader\"\nfor = \"4s\"\n\
        [expect]\ninvariants = [\"no_oversell\"]\n";
    let experiment = written(folder.path(), "bad.toml", experiment);
    let site = "name = 'shop'\ncredentials.inventory_plaintext = true\n\
        databases.orders.url = 'postgres://orders@127.0.0.1/orders'\n\
        process = [{ kind = 'inventory', region = 'eu', address = '127.0.0.1:1' }]\n\
        driver.faults.'process.nap' = { inject = ':', verify = ':', heal = ':' }";
    let site = written(folder.path(), "site.toml", site);
    answers(&[
        (
            &["heal", "--site", &site],
            1,
            "unknown fault \"process.nap\"",
        ),
        (&["run", &experiment], 2, "bad.toml:11:9: "),
        (&["run", &experiment], 2, "did you mean \"process.kill\"?"),
        (&["run", "nothing.toml"], 2, "cannot read nothing.toml"),
    ]);
}

#[test]
fn wrong_arguments_are_reported() {
    answers(&[
        (&["run", "leader-los"], 2, "did you mean \"leader-loss\"?"),
        (&["run", "leader-loss", "--region", "eu"], 2, "region"),
        (
            &["run", "leader-loss", "--name", "no-such-topology"],
            3,
            "cargo deploy up",
        ),
        (&["run"], 0, "region-partition"),
        (&["inject"], 0, "latency=100ms (1ms to 60000ms)"),
        (&["inject", "process.kill"], 2, "--target"),
    ]);
}
