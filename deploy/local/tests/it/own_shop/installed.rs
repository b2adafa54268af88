//! The program `storefront`, alone in a folder, with neither sources nor a compiler.

use std::{fs, path::PathBuf, process::Command};

use crate::{
    installed::runs_a_whole_shop,
    running::{program, text},
};

#[test]
fn links_and_commands_reach_the_same_programs() {
    let folder = tempfile::tempdir().unwrap();
    let mut storefront = program("storefront");
    let written = storefront.arg("package-files").arg(folder.path()).output();
    let written = written.unwrap();
    assert!(written.status.success(), "{}", text(&written));
    let links = folder.path().join("programs");
    std::os::unix::fs::symlink(storefront.get_program(), links.join("storefront")).unwrap();
    let help = |mut command: Command| text(&command.arg("--help").output().unwrap());
    for name in [
        "orders",
        "catalog",
        "chaos",
        "inventoryctl",
        "storefront-edge",
    ] {
        let alone = help(program(name));
        assert_eq!(help(Command::new(links.join(name))), alone);
        let mut command = program("storefront");
        command.arg(name);
        assert_eq!(help(command), alone);
    }
    assert!(!help(program("storefront")).contains("sqlx-prepare"));
    let manual = folder.path().join("share/man/man1/storefront-up.1.gz");
    assert!(manual.exists());
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn one_file_runs_a_whole_shop() {
        let built = PathBuf::from(program("storefront").get_program());
        // A hard link needs the same file system.
        let folder = tempfile::tempdir_in(deploy::target_directory()).unwrap();
        let alone = folder.path().join("downloaded");
        fs::hard_link(built, &alone).unwrap();
        runs_a_whole_shop(&alone).await;
    }
}
