//! A real Postfix refuses messages for ten reasons. It only runs as root.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    net::SocketAddr,
    path::Path,
    process::Command,
};

use local_servers::guarded;
use test_support::{
    TestServer, eventually, free_address,
    tools::{from_debian, open_folder, succeed},
};

use crate::running::{Running, email};

const SETTINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/postfix");

/// Mailboxes that are gone, with the code of Postfix.
const MISSING: [(&str, &str); 3] = [
    ("disabled@example.org", "5.2.1"),
    ("moved@example.org", "5.1.6"),
    ("unknown@example.org", "5.1.1"),
];

/// Refusals that somebody can correct.
const FOR_NOW: [(&str, &str); 7] = [
    ("banned@example.org", "5.7.1"),
    ("busy@example.org", "4.3.2"),
    ("full@example.org", "5.2.2"),
    ("grey@example.org", "4.7.1"),
    ("picky@example.org", "5.1.0"),
    ("relay@example.net", "5.7.1"),
    ("spam@example.org", "5.7.1"),
];

const QUEUES: [&str; 9] = [
    "pid", "public", "private", "incoming", "active", "deferred", "defer", "bounce", "corrupt",
];

/// Starts Postfix with its data in `folder`. `rules` names a file of [`SETTINGS`].
fn postfix(package: &Path, folder: &Path, address: SocketAddr, rules: &str) -> TestServer {
    let read = |name: &str| fs::read_to_string(Path::new(SETTINGS).join(name)).unwrap();
    let libraries = package.join("usr/lib/postfix");
    let own = QUEUES.map(|name| folder.join("queue").join(name));
    for path in own.into_iter().chain([folder.join("data")]) {
        fs::create_dir_all(&path).unwrap();
        succeed(Command::new("chown").arg("mail").arg(path));
    }
    let mut main = read("main.cf") + &read(rules);
    for (name, path) in [
        ("queue", folder.join("queue")),
        ("data", folder.join("data")),
        ("meta", folder.to_owned()),
        ("daemon", libraries.join("sbin")),
        ("shlib", libraries.clone()),
    ] {
        main.push_str(&format!("{name}_directory = {}\n", path.display()));
    }
    fs::write(folder.join("main.cf"), main).unwrap();
    // Each process of Postfix waits until this file is some seconds old.
    let main = File::open(folder.join("main.cf")).unwrap();
    main.set_modified(std::time::UNIX_EPOCH).unwrap();
    let services = format!("{}{address} inet n - n - - smtpd\n", read("master.cf"));
    fs::write(folder.join("master.cf"), services).unwrap();
    // Postfix changes its user, and then gets no signal at the end of the test. The shell gets one,
    // and ends its own process group.
    let mut master = guarded(Path::new("sh"), None, "TERM");
    master.args(["-c", "trap 'kill -KILL 0' TERM; \"$@\" & wait", "sh"]);
    master.arg(libraries.join("sbin/master"));
    master.args(["-d", "-s", "-c"]).arg(folder);
    master.env("LD_LIBRARY_PATH", libraries);
    TestServer::start(master, address.port(), &folder.join("log"))
}

#[tokio::test(flavor = "multi_thread")]
async fn only_three_of_ten_refusals_of_postfix_block_an_address() {
    let package = from_debian(&["postfix"]);
    let folder = open_folder();
    let mut running = Running::start().await;
    running.smtp = free_address();
    let start = |rules: &str| {
        let own = folder.path().join(rules);
        postfix(package.path(), &own, running.smtp, rules)
    };
    let refusing = start("refusing.cf");
    let flags = ["--mail-from", "orders@shop.example"];
    let _service = running.notifications_with("eu", &flags).await;
    let refused = MISSING.into_iter().chain(FOR_NOW);
    for (address, _) in refused.chain([("ada@example.org", "")]) {
        let order = running.order(email(address));
        running.publish("order-placed", &order, 1).await;
    }

    let mut sql = running.sql().await;
    for (address, code) in FOR_NOW {
        let waiting = "select last_error from message
            where recipient = $1 and done_at is null and last_error like '%' || $2 || '%'";
        eventually(&format!("{code} for {address}"), async || {
            let query = sqlx::query(waiting).bind(address).bind(code);
            query.fetch_optional(&mut sql).await.unwrap()
        })
        .await;
    }
    let blocked = eventually("the blocked addresses", async || {
        let query = sqlx::query_as("select address, b::text from blocked_address b");
        let rows: Vec<(String, String)> = query.fetch_all(&mut sql).await.unwrap();
        (rows.len() >= MISSING.len()).then(|| BTreeMap::from_iter(rows))
    })
    .await;
    assert_eq!(blocked.len(), MISSING.len(), "{blocked:?}");
    for (address, code) in MISSING {
        assert!(blocked[address].contains(code), "{blocked:?}");
    }

    // The operator corrects the server, and all waiting messages arrive.
    drop(refusing);
    eventually("a free port", async || {
        std::net::TcpListener::bind(running.smtp).ok().map(drop)
    })
    .await;
    let _accepting = start("accepting.cf");
    let outcomes = running.outcomes(MISSING.len() + FOR_NOW.len() + 1).await;
    let sent = outcomes.iter().filter(|outcome| *outcome == "sent");
    assert_eq!(sent.count(), FOR_NOW.len() + 1, "{outcomes:?}");
}
