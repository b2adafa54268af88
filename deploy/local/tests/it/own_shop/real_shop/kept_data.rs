//! No command destroys or hides the data of a shop. Each test uses the installed program in a private
//! home, which PostgreSQL's user cannot enter if the test runs as root.

mod nightly;

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use deploy_api::ProcessKind;
use local_servers::{free_port, postgres_client};
use test_support::{tools::succeed, until};

use crate::{
    installed::{User, installed_program},
    running::{ONE_AT_A_TIME, lamps, text},
};

const START: &str = "up --detach";

impl User {
    fn merchant() -> Self {
        let user = Self::new(&installed_program());
        fs::set_permissions(user.home.path(), fs::Permissions::from_mode(0o700)).unwrap();
        let [https, shop, admin, smtp] = [(); 4].map(|()| free_port().unwrap());
        user.succeeds(&format!(
            "init --shop-name Lamps --domain localhost:{https}"
        ));
        user.set(&[
            ("HTTPS", "proxy"),
            ("SHOP_PORT", &format!("127.0.0.1:{shop}")),
            ("ADMIN_PORT", &format!("127.0.0.1:{admin}")),
            ("SMTP_URL", &format!("smtp://127.0.0.1:{smtp}")),
            ("MAIL_FROM", "hello@shop.example"),
        ]);
        user
    }

    fn data(&self, name: &str) -> PathBuf {
        self.file("deploy/default/data").join(name)
    }

    fn add_products(&self) {
        fs::write(self.home.path().join("lamps.csv"), lamps("1")).unwrap();
        let mut import = self.command("catalog import lamps.csv --stock-out stock.jsonl");
        import.env("DATABASE_URL", &self.topology().databases["catalog"]);
        succeed(&mut import);
        self.inventoryctl("receive stock.jsonl --locations eu-1");
    }

    fn inventoryctl(&self, line: &str) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!(". \"$0\"; \"$1\" inventoryctl {line}")]);
        shell
            .arg(self.file("deploy/default/env"))
            .arg(&self.program);
        let output = shell.current_dir(self.home.path()).output().unwrap();
        assert!(output.status.success(), "{}", text(&output));
        text(&output)
    }

    fn assert_has_products(&self) {
        let mut psql = Command::new(postgres_client("psql"));
        psql.args(["-XAtc", "select count(*) from product"]);
        let counted = psql.arg(&self.topology().databases["catalog"]).output();
        assert_eq!(text(&counted.unwrap()), "Some(0) 2\n");
        let stock = self.inventoryctl("stock CALM-1");
        assert!(stock.contains("30"), "{stock}");
    }

    /// Returns the command that restores it.
    fn back_up(&self) -> String {
        let said = self.succeeds("backup");
        format!("restore {}", said.split_whitespace().last().unwrap())
    }

    /// The names, sizes and times of all files of the shop and its backups.
    fn files(&self) -> String {
        let mut find = Command::new("find");
        find.arg(self.file("")).args(["-type", "f"]);
        text(&find.args(["-printf", "%p %s %T@\n"]).output().unwrap())
    }

    /// `up` and `doctor` name the fault, and no file changes.
    fn is_refused(&self, code: i32, reason: &str) {
        let before = self.files();
        self.fails(START, code, reason);
        self.fails("doctor", 4, reason);
        assert_eq!(self.files(), before, "{reason}");
    }

    /// Kills a command as soon as it has written the file.
    async fn interrupt(&self, line: &str, file: &Path) {
        let mut command = self.command(line);
        let mut running = command.stdout(Stdio::null()).spawn().unwrap();
        until(&file.display().to_string(), async || file.exists()).await;
        running.kill().unwrap();
        assert!(!running.wait().unwrap().success(), "{line} ended first");
    }
}

/// Runs `work` while a file or folder has another name.
fn without(path: &Path, work: impl FnOnce()) {
    let away = path.with_extension("away");
    fs::rename(path, &away).unwrap();
    work();
    fs::rename(away, path).unwrap();
}

fn backups(user: &User) -> Vec<PathBuf> {
    let entries = fs::read_dir(user.file("backups")).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

fn refuses_missing_stores(user: &User) {
    for (path, reason) in [
        ("data/postgres", "PostgreSQL's data is missing"),
        ("data/postgres/data", "PostgreSQL's data is missing"),
        ("data/inventory-eu", "the inventory's data is missing"),
        ("data/pictures", "images are missing"),
        ("data/secrets.json", "secrets.json is missing"),
        ("data", "the shop had its data in"),
    ] {
        let path = user.file("deploy/default").join(path);
        let is_store = path.is_dir() && !path.ends_with("pictures");
        without(&path, || {
            user.is_refused(1, reason);
            user.fails("backup", 1, reason);
            user.fails("up --fresh", 1, "deletes only a demo");
            if is_store {
                // A disk that is not mounted.
                fs::create_dir(&path).unwrap();
                user.is_refused(1, reason);
                fs::remove_dir(&path).unwrap();
            }
        });
    }
    // The node keeps its identity, but has nothing of the ledger.
    without(&user.data("inventory-eu/log"), || {
        without(&user.data("inventory-eu/snapshots"), || {
            user.is_refused(1, "the inventory's data is missing");
        });
    });
    without(&user.file("deploy"), || {
        user.is_refused(1, "has backups of a shop")
    });
}

fn refuses_other_layouts(user: &User) {
    user.set(&[("TOPOLOGY", "ha")]);
    user.is_refused(2, "TOPOLOGY must have one PostgreSQL");
    user.set(&[("TOPOLOGY", "one-region")]);
    // A second database, in the layout of that setting.
    let second = user.data("postgres-eu/data");
    fs::create_dir_all(&second).unwrap();
    fs::write(second.join("PG_VERSION"), "15\n").unwrap();
    user.is_refused(1, "two databases");
    user.fails("backup", 1, "two databases");
    fs::rename(user.data("postgres-eu"), user.file("second")).unwrap();
}

/// The folder of the database disappears while the shop runs.
fn creates_no_database_later(user: &User) {
    user.succeeds("stop postgres");
    let saved = backups(user);
    without(&user.data("postgres"), || {
        user.fails("start postgres", 1, "PostgreSQL's data is missing");
        user.fails("backup", 1, "PostgreSQL's data is missing");
    });
    assert_eq!(backups(user), saved);
    user.succeeds("start postgres");
}

fn keeps_the_backups_of_other_shops(user: &User) {
    let other = user.file("backups/2020-01-01T000000Z");
    fs::create_dir(&other).unwrap();
    fs::write(other.join("time"), "2020-01-01T00:00:00Z\n").unwrap();
    fs::write(other.join("shop"), "another").unwrap();
    user.set(&[("BACKUP_KEEP", "1")]);
    user.back_up();
    assert!(other.exists());
    assert_eq!(backups(user).len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_opens_with_all_its_data_or_says_what_is_wrong() {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::merchant();
    user.interrupt("up", &user.data("inventory-eu/identity.json"))
        .await;
    user.succeeds(START);
    user.add_products();
    user.back_up();
    for process in user.topology().processes {
        let folder = process.data_dir.unwrap_or_else(|| user.data(""));
        assert!(folder.starts_with(user.data("")), "{}", folder.display());
    }
    keeps_the_backups_of_other_shops(&user);
    creates_no_database_later(&user);
    user.succeeds("down");

    refuses_missing_stores(&user);
    refuses_other_layouts(&user);
    user.set(&[("TOPOLOGY", "three-regions")]);
    user.succeeds(START);
    assert_eq!(user.topology().http_of(ProcessKind::Inventory).len(), 3);
    user.assert_has_products();
}
