//! Every subcommand of `storefront` finds the local shop, or names the one that runs.

use std::{fs, os::unix::fs::symlink, process::Command};

use deploy_api::ProcessKind;
use local_servers::free_port;
use test_support::Staff;

use crate::{
    installed::User,
    launcher,
    running::{new_tag, text},
};

/// These create a shop, start a server, or work on files.
const WITHOUT_SHOP: [&str; 26] = [
    "accounts create-key",
    "accounts serve",
    "admin",
    "apply",
    "catalog evaluate-recommendations",
    "catalog generate",
    "catalog serve",
    "chaos report",
    "check-ready",
    "completions",
    "fault-proxy",
    "init",
    "inventory-raft",
    "inventoryctl force-new-cluster",
    "inventoryctl snapshot inspect",
    "inventoryctl snapshot restore",
    "join-file",
    "mailbox",
    "notifications serve",
    "orders payment-check",
    "orders payment-sandbox",
    "orders serve",
    "restore",
    "secrets",
    "storefront-edge",
    "up",
];

/// These would change or break the shop, or need a real one. Other tests run them with a shop.
const OF_LAUNCHER: [&str; 22] = [
    "backup",
    "chaos heal",
    "chaos inject process.kill --target leader --for 1s",
    "chaos journeys",
    "chaos live",
    "chaos run leader-loss",
    "chaos search",
    "chaos status",
    "chaos watch",
    "doctor",
    "down",
    "kill orders",
    "recovery-file",
    "region add us --topology more.toml",
    "region evacuate eu --to us",
    "region forget eu",
    "region return eu",
    "region status",
    "remove-payment-provider",
    "replace inventory-eu",
    "restart orders",
    "stop orders",
];

/// Each with its exit code, and a part of what it prints. A refusal is one that only the shop knows.
const WITH_SHOP: [(&str, i32, &str); 49] = [
    ("status", 0, "orders-eu"),
    ("logs orders", 0, "process starts"),
    ("start orders", 0, "orders-eu already runs"),
    ("resume", 0, ""),
    ("chaos audit", 0, "1 orders"),
    (
        "api-key create --label erp --permissions orders",
        0,
        "shopkey_",
    ),
    (
        "accounts create-api-key --label erp --permissions all",
        0,
        "shopkey_",
    ),
    ("accounts create-owner", 0, "http://localhost:"),
    ("invite-owner", 0, "/invitation?secret="),
    ("catalog count", 0, "301"),
    ("catalog export --out products.csv", 0, ""),
    ("catalog import products.csv --dry-run", 0, ""),
    ("catalog recommend", 0, ""),
    ("catalog set-shop shop.json", 0, ""),
    ("orders archive --older-than 400d --to archive", 0, ""),
    ("orders check-inventory", 0, ""),
    ("orders finish-upgrade", 0, "stores format"),
    ("orders ledger", 0, ""),
    ("orders outbox list", 0, "sinks"),
    ("orders outbox replay --sink none", 1, "unknown sink"),
    ("orders outbox drop --sink none --row 1", 1, "unknown sink"),
    ("orders outbox forget --sink none", 0, "Nothing to forget"),
    ("orders payment-provider show", 0, "stripe"),
    ("orders reconcile", 0, ""),
    ("orders replace-key", 1, "SHOP_SECRET is missing"),
    ("orders resume", 0, ""),
    ("accounts restored --nothing-lost", 0, ""),
    ("accounts resume", 0, ""),
    ("notifications restored --nothing-lost", 0, ""),
    ("notifications resume", 0, ""),
    ("inventoryctl status", 0, "leader"),
    ("inventoryctl alarms", 0, ""),
    ("inventoryctl hash", 0, ""),
    ("inventoryctl members list", 0, "voter"),
    (
        "inventoryctl members add-learner --id 1 --region us --client NODE --raft NODE",
        1,
        "already a member",
    ),
    ("inventoryctl members promote --id 9", 1, "is not a member"),
    ("inventoryctl members demote --id 9", 1, "is not a member"),
    ("inventoryctl members remove --id 9", 1, "is not a member"),
    ("inventoryctl transfer-leader --to 9", 1, "is not a voter"),
    ("inventoryctl pin-leader us", 1, "no voter is in the region"),
    ("inventoryctl unpin-leader", 0, "follows PostgreSQL"),
    ("inventoryctl reconciled", 0, "sells again"),
    ("inventoryctl snapshot save snapshot", 0, ""),
    ("inventoryctl receive QUICK-LAMP 5", 0, "at eu-1"),
    ("inventoryctl stock QUICK-LAMP", 0, "13"),
    ("inventoryctl ledger QUICK-LAMP", 0, "received"),
    (
        "inventoryctl import sheet.csv --dry-run --excludes-committed",
        0,
        "",
    ),
    ("inventoryctl reservations --state acknowledged", 0, ""),
    ("inventoryctl watch --after 1 --count 1", 0, "on hand"),
];

/// Adds the commands below `path` that have no subcommands, as the help lists them.
fn walk(user: &User, path: &str, found: &mut Vec<String>) {
    if WITHOUT_SHOP.contains(&path) {
        return;
    }
    let help = user.succeeds(format!("{path} -h").trim());
    let Some((_, commands)) = help.split_once("\nCommands:\n") else {
        return found.push(path.to_owned());
    };
    let rows = commands.lines().take_while(|line| !line.is_empty());
    let names = rows.filter_map(|row| row.strip_prefix("  ")?.split(' ').next());
    for name in names.filter(|name| !["", "help"].contains(name)) {
        walk(user, format!("{path} {name}").trim(), found);
    }
}

fn said(command: &mut Command) -> String {
    text(&command.output().unwrap())
}

/// `owner` runs the shop of the quickstart, which is also their default one.
pub(super) async fn find_the_shop_of(owner: &User) {
    // For this user, the same shop is named `demo`, and there is no default one.
    let other = User::new(&owner.program);
    fs::create_dir_all(other.file("deploy")).unwrap();
    symlink(owner.file("deploy/default"), other.file("deploy/demo")).unwrap();
    let node = owner.topology().http_of(ProcessKind::Inventory).remove(0);
    let folder = owner.home.path();
    fs::write(folder.join("shop.json"), "{}").unwrap();
    let sheet = "SKU,Location,On hand (new)\nQUICK-LAMP,eu-1,3\n";
    fs::write(folder.join("sheet.csv"), sheet).unwrap();

    let mut wrong = Vec::new();
    let mut commands = Vec::new();
    walk(owner, "", &mut commands);
    let lines = [&OF_LAUNCHER[..], &WITH_SHOP.map(|(line, ..)| line)].concat();
    assert_eq!(
        commands.len(),
        lines.len(),
        "each needs a row: {commands:#?}"
    );
    for command in commands {
        let row = lines
            .iter()
            .find(|line| format!("{line} ").starts_with(&format!("{command} ")));
        let line = row.unwrap_or_else(|| panic!("`{command}` needs a row"));
        let said = said(&mut other.command(line));
        if !said.contains("use `--name demo`") {
            wrong.push(format!("{line}, without a default shop: {said}"));
        }
    }
    for (line, code, part) in WITH_SHOP {
        let output = owner.run(&line.replace("NODE", &node));
        if output.status.code() != Some(code) || !text(&output).contains(part) {
            wrong.push(format!("{line}: {}", text(&output)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));

    the_caller_chooses_the_shop(owner, &other, &node);
    a_key_has_its_permissions(owner).await;
}

fn the_caller_chooses_the_shop(owner: &User, other: &User, node: &str) {
    for line in [
        "inventoryctl status --name demo",
        "inventoryctl status --name demo --help",
        "inventoryctl receive generate 5 --location eu-1 --name demo",
        "catalog --name=demo count",
        "accounts create-owner --name demo",
        "invite-owner --name demo",
        "api-key create --name demo --label erp --permissions orders,sales",
        &format!("inventoryctl --endpoints {node} status"),
    ] {
        other.succeeds(line);
    }
    other.fails("orders outbox list --name typo", 1, "use `--name demo`");

    let mut sourced = Command::new("sh");
    sourced.args(["-c", ". \"$1\" && \"$0\" orders reconcile"]);
    sourced
        .arg(&other.program)
        .arg(other.file("deploy/demo/env"));
    let sourced = said(sourced.env_clear().env("HOME", other.home.path()));
    assert!(sourced.starts_with("Some(0)"), "{sourced}");

    let databases = owner.topology().databases;
    let missing = format!("{}_of_another_shop", databases["catalog"]);
    let count = |line: &str| said(owner.command(line).env("DATABASE_URL", &missing));
    for line in [
        "catalog count",
        &format!("catalog count --name default --database-url {missing}"),
    ] {
        let refused = count(line);
        assert!(refused.contains("of_another_shop"), "{line}: {refused}");
    }
    let named = count("catalog count --name default");
    assert!(named.starts_with("Some(0)"), "{named}");

    // The stores of two shops never meet in one command.
    let foreign = format!("--inventory 127.0.0.1:{}", free_port().unwrap());
    owner.fails(&format!("orders reconcile {foreign}"), 2, "--database-url");
    let foreign = format!("orders reconcile --database-url {missing}");
    owner.fails(&format!("{foreign} --name default"), 2, "--inventory");
    let mut count = owner.command("catalog count");
    let refused = said(count.env("INVENTORY_ENDPOINTS", "stock.example:7000"));
    assert!(refused.starts_with("Some(2)"), "{refused}");
}

async fn a_key_has_its_permissions(owner: &User) {
    owner.fails(
        "api-key create --label erp --permissions order",
        2,
        "'orders'",
    );
    owner.fails("api-key create --label= --permissions orders", 1, "--label");

    // `cargo deploy` has its shops in the target directory.
    let name = format!("linked-{}", new_tag());
    let link = deploy_api::installation::folder_of_shop(&name);
    fs::create_dir_all(link.parent().unwrap()).unwrap();
    symlink(owner.file("deploy/default"), &link).unwrap();
    let create = "api-key create --label erp --permissions orders,sales";
    let in_checkout = launcher::run(&name, &Vec::from_iter(create.split(' ')));
    fs::remove_file(link).unwrap();

    let installed = owner.run(create);
    let named = owner.run(&format!("{create} --name quickstart"));
    assert!(named.stderr.is_empty(), "{}", text(&named));
    let dashboard = owner.topology().http_of(ProcessKind::Admin).remove(0);
    for created in [installed, named, in_checkout] {
        assert!(created.status.success(), "{}", text(&created));
        let secret = String::from_utf8(created.stdout).unwrap();
        let erp = Staff::new(&dashboard, secret.strip_suffix('\n').unwrap());
        erp.get("orders").await.expect(200);
        erp.get("api-keys").await.expect(403);
    }
}
