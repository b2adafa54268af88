//! Follows docs/operate/open-your-shop.md with the installed program. Pebble, the test mailbox and the
//! payment sandbox are the merchant's certificate authority, mail server and Stripe.

mod browser;

use std::{fs, path::Path, time::Duration};

use deploy_api::{Control, ProcessKind, Topology};
use local_servers::{free_port, guarded};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use storefront_tls::PublicClient;
use test_support::{Client, Pebble, TestServer, eventually, saw, until};

use self::browser::Browser;
use crate::{
    installed::User,
    mailbox::inbox,
    running::{ONE_AT_A_TIME, Running, text},
    shop::Api,
};

pub(crate) const NAME: &str = "Joe's Coffee & Co";

pub(crate) const WEBHOOK_SECRET: &str = "whsec_of_the_merchant";

const VALIDITY_S: u64 = 90 * 24 * 60 * 60;

fn assert_own(text: &str) {
    assert!(!text.contains("Common Goods"), "the demo's name: {text}");
}

impl User {
    pub(crate) fn fails(&self, line: &str, code: i32, part: &str) {
        let output = self.run(line);
        let said = text(&output);
        assert_eq!(output.status.code(), Some(code), "{line}: {said}");
        assert!(said.contains(part), "{line}: {said}");
    }

    pub(crate) fn topology(&self) -> Topology {
        let file = self.file("deploy/default/topology.json");
        let control = Control::open(&Control::file_beside(&file), "default");
        control.unwrap().status().unwrap()
    }

    /// The certificate and the first backup come a moment after the start.
    pub(crate) async fn is_healthy(&self) {
        until("doctor to find no fault", async || {
            let output = self.run("doctor");
            saw(text(&output));
            output.status.success()
        })
        .await;
    }
}

/// The servers of other companies.
pub(crate) struct Providers {
    pub(crate) mailbox: u16,
    _pebble: Pebble,
    _servers: [TestServer; 2],
}

impl Providers {
    /// Also enters them into the settings.
    pub(crate) async fn start(user: &User, shop: &str, https: u16) -> Self {
        let folder = user.home.path();
        let [http, mailbox, smtp, stripe] = [(); 4].map(|()| free_port().unwrap());
        let at = |port: u16| format!("127.0.0.1:{port}");
        let pebble = Pebble::start(folder, http, VALIDITY_S);
        let client = PublicClient::trusting(Some(&pebble.ca), Duration::from_secs(5)).unwrap();
        let root = eventually("Pebble's root", async || {
            let request = http::Request::get(&pebble.root_url).body(Default::default());
            client.send(request.unwrap()).await.ok()
        })
        .await;
        fs::write(user.roots(), root.body()).unwrap();

        let mut mail = guarded(&user.program, None, "KILL");
        mail.args([
            "mailbox",
            "--listen",
            &at(mailbox),
            "--smtp-listen",
            &at(smtp),
        ]);
        let secret = folder.join("webhook-secret");
        fs::write(&secret, WEBHOOK_SECRET).unwrap();
        let mut sandbox = guarded(&user.program, None, "KILL");
        sandbox
            .args(["orders", "payment-sandbox", "--listen", &at(stripe)])
            .arg(format!("--webhook={shop}/v1/payments/webhooks"))
            .env("PAYMENT_WEBHOOK_SECRET_FILE", secret)
            .env("SSL_CERT_FILE", user.roots());
        user.set(&[
            ("HTTPS_LISTEN", &at(https)),
            ("HTTP_LISTEN", &at(http)),
            ("ACME_URL", &pebble.directory_url),
            ("ACME_CA", pebble.ca.to_str().unwrap()),
            ("SMTP_URL", &format!("smtp://{}", at(smtp))),
            ("MAIL_FROM", "hello@shop.example"),
            ("BACKUP_BUCKET", "none"),
            ("PAYMENTS", "stripe"),
            ("STRIPE_SECRET_KEY", "sk_test_merchant"),
            ("ALLOW_TEST_PAYMENTS", "true"),
            ("STRIPE_WEBHOOK_SECRET", WEBHOOK_SECRET),
            ("PAYMENT_URL", &format!("http://{}", at(stripe))),
        ]);
        Self {
            mailbox,
            _pebble: pebble,
            _servers: [
                TestServer::start(mail, smtp, &folder.join("mail.log")),
                TestServer::start(sandbox, stripe, &folder.join("stripe.log")),
            ],
        }
    }

    async fn message(&self, to: &str, part: &str) -> String {
        let mailbox = Client::new(format!("127.0.0.1:{}", self.mailbox));
        let message = eventually(&format!("a message with {part}"), async || {
            let found = inbox(&mailbox, to).await;
            let mut all = found.iter().map(Value::to_string);
            all.find(|message| message.contains(part))
        })
        .await;
        assert_own(&message);
        message
    }
}

async fn restarts_a_crashed_process(user: &User) {
    let pid = || user.topology().process("orders-eu").unwrap().pid;
    let crashed = pid().unwrap();
    let id = Pid::from_raw(crashed.try_into().unwrap()).unwrap();
    kill_process(id, Signal::KILL).unwrap();
    eventually("a new process", async || {
        pid().filter(|new| *new != crashed)
    })
    .await;
}

async fn gives_up_stripe(user: &User) {
    user.fails("remove-payment-provider", 2, "PAYMENTS is not none");
    user.succeeds("down");
    user.set(&[("ALLOW_TEST_PAYMENTS", "false")]);
    user.succeeds("up --detach");
    until("doctor to name the test key", async || {
        let output = user.run("doctor");
        saw(text(&output));
        !output.status.success() && text(&output).contains("the shop has a test key")
    })
    .await;
    user.succeeds("down");
    let file = user.file("shop.env");
    let settings = fs::read_to_string(&file).unwrap();
    let settings = settings.replace("\nALLOW_TEST_", "\n#ALLOW_TEST_");
    let settings = settings.replace("\nSTRIPE_", "\n#STRIPE_");
    fs::write(file, settings.replace("\nPAYMENT_URL", "\n#PAYMENT_URL")).unwrap();
    user.set(&[("PAYMENTS", "none")]);
    let started = user.succeeds("up --detach");
    assert!(started.contains("nobody can buy"), "{started}");
    user.fails("doctor", 4, "remove-payment-provider");
    user.succeeds("remove-payment-provider");
    user.is_healthy().await;
}

pub(crate) async fn opens_a_shop(program: &Path) {
    let _turn = ONE_AT_A_TIME.acquire().await.unwrap();
    let user = User::new(program);
    let https = free_port().unwrap();
    let shop = format!("https://localhost:{https}");
    let dashboard = format!("https://admin.localhost:{https}");
    user.succeeds(&format!("init --domain localhost:{https}"));
    user.set(&[("SHOP_NAME", NAME)]);
    let providers = Providers::start(&user, &shop, https).await;
    user.fails("doctor", 4, "the shop does not run");

    let started = user.succeeds("up --detach");
    let topology = user.topology();
    for kind in [
        ProcessKind::Links,
        ProcessKind::Mailbox,
        ProcessKind::Payments,
    ] {
        assert_eq!(topology.http_of(kind), [""; 0], "{kind:?}");
    }
    let products = Api::of(&topology).at(0).read("/v1/products").await;
    assert_eq!(products["items"], Value::Array(Vec::new()));
    until("doctor to miss the country", async || {
        saw(text(&user.run("doctor"))).contains("no-country.md")
    })
    .await;
    let file = user.file("deploy/default/topology.json");
    Running::open(file, None).sell_worldwide().await;
    user.is_healthy().await;
    user.succeeds("doctor --send-to joe@shop.example");
    providers.message("joe@shop.example", "can send").await;

    let key = user.succeeds("api-key create --label erp --permissions orders,sales");
    assert!(key.contains("shopkey_"), "{key}");
    user.succeeds("orders ledger");
    // It replaces the invitation that `up` has printed.
    assert!(
        started.contains(&format!("{dashboard}/invitation")),
        "{started}"
    );
    let started = user.succeeds("invite-owner");
    let mut words = started.split_whitespace();
    let invitation = words.find(|word| word.starts_with(&dashboard));
    let mut browser = Browser::open(&shop, &dashboard);
    browser.become_owner(invitation.expect(&started));
    browser.upload_banner();
    browser.add_product();
    let order = browser.buy("ada@example.org");
    browser.ship(&order);
    let message = providers.message("ada@example.org", "JD01").await;
    for part in [NAME, &shop] {
        assert!(message.contains(part), "no {part} in {message}");
    }
    restarts_a_crashed_process(&user).await;

    // The machine is lost, and the shop comes back from a backup, with three regions.
    user.set(&[("BACKUP_KEEP", "1")]);
    user.fails("doctor", 4, "runs with older settings");
    user.succeeds("stop admin");
    user.fails("doctor", 4, "responds with status 502");
    user.succeeds("backup");
    let backups = fs::read_dir(user.file("backups")).unwrap();
    let backups: Vec<_> = backups.map(|entry| entry.unwrap().path()).collect();
    assert_eq!(backups.len(), 1, "{backups:?}");
    let restore = format!("restore {}", backups[0].display());
    user.succeeds("down");
    user.fails("up --fresh", 1, "deletes only a demo");
    user.fails(&restore, 1, "overwrites nothing");
    fs::remove_dir_all(user.file("deploy")).unwrap();
    user.succeeds(&restore);
    user.set(&[("TOPOLOGY", "three-regions")]);
    user.succeeds("up --detach");
    user.fails("doctor", 4, "orders resume");
    eventually("the interval", async || {
        let said = text(&user.run("resume"));
        said.contains("no store knows what happened").then_some(())
    })
    .await;
    browser.is_closed_out();
    user.fails("resume --skip-numbers 10", 4, "--checked staff");
    user.succeeds("resume --skip-numbers 10 --checked all");
    user.is_healthy().await;
    browser.sign_in_again();
    browser.finds_the_sale(&order);
    let skipped = "skipped the payment provider";
    let audit = user.succeeds("chaos audit");
    assert!(!audit.contains(skipped), "{audit}");
    let audit = user.succeeds("chaos audit --payments none");
    assert!(audit.contains(skipped), "{audit}");
    gives_up_stripe(&user).await;

    user.succeeds("down");
    user.set(&[("TOPOLOGY", "one-region")]);
    user.fails("up", 2, "TOPOLOGY must have the region");
    fs::remove_file(user.file("shop.env")).unwrap();
    user.fails("up", 2, "cannot read the settings");
}
