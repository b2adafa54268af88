//! The live page in Chromium, and who may use it.

mod animation;

use std::{
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

use chaos::workload::{CheckoutResult, Shopper};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use test_support::{Client, Page, eventually, tools::succeed};

use crate::{
    running::{Running, lamps},
    stores::stores_agree,
};

struct Live {
    server: Child,
    url: String,
}

impl Live {
    fn start(running: &Running, arguments: &[&str]) -> Self {
        let server = running
            .chaos(arguments)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut live = Self {
            server,
            url: String::new(),
        };
        let printed = BufReader::new(live.server.stdout.as_mut().unwrap());
        live.url = printed.lines().next().unwrap().unwrap();
        live
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        // After SIGKILL, its faults would go on.
        let _ = kill_process(Pid::from_child(&self.server), Signal::TERM);
        let _ = self.server.wait();
    }
}

fn shows(selector: &str, pattern: &str) -> String {
    format!("/{pattern}/.test(document.querySelector({selector:?}).innerText)")
}

fn sees(page: &mut Page, selector: &str, pattern: &str) {
    let condition = shows(selector, pattern);
    page.wait(&condition, &condition);
}

fn press(page: &mut Page, selector: &str) {
    page.run(&format!("document.querySelector({selector:?}).click()"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buttons_need_the_token_and_the_flag() {
    let running = Running::exclusive().await;
    let file_as_drill = json!({"action": "drill", "name": "own.toml"});
    for (arguments, refusal) in [(&["live"][..], 403), (&["live", "--controls"], 400)] {
        let live = Live::start(&running, arguments);
        let (url, token) = live.url.split_once('#').unwrap();
        let act = || Client::new(url).post("actions", &file_as_drill);
        let status = || Client::new(url).get("status");
        let report = || Client::new(url).get("reports/0");
        for request in [act(), act().token("guess"), status(), report()] {
            request.await.expect(401);
        }
        act().token(token).await.expect(refusal);
        report().token(token).await.expect(404);
        let shown = status().token(token).await.json();
        assert_eq!(shown["controls"].is_null(), refusal == 403);
    }
}

#[test]
fn the_page_claims_only_what_is_known() {
    let file = "tests/it/exclusive/live/story.test.js";
    let mut node = Command::new("node");
    node.current_dir(env!("CARGO_MANIFEST_DIR"));
    succeed(node.args(["--test", file]));
}

mod nightly {
    use std::path::Path;

    use deploy::Spec;
    use local_servers::ensure_replication_installed;
    use test_support::until;

    use super::{animation::Animation, *};
    use crate::accessibility;

    /// The page polls every 0.1 s and the run every 0.05 s, on a busy machine.
    const MAX_DISAGREEMENT_S: f64 = 1.0;

    fn open(live: &Live, width: u32) -> Page {
        let mut page = Page::open();
        page.resize(width, 730);
        page.send("Emulation.setScrollbarsHidden", json!({"hidden": true}));
        page.visit(&live.url);
        sees(&mut page, "#headline", r"^The shop is selling\.$");
        page
    }

    /// The first group of the pattern.
    fn read(page: &mut Page, selector: &str, pattern: &str) -> String {
        sees(page, selector, pattern);
        let found = format!("document.querySelector({selector:?}).innerText.match(/{pattern}/)[1]");
        page.run(&found).as_str().unwrap().to_owned()
    }

    /// Follows the link of the headline, and compares the report with the headline.
    fn the_report_agrees(page: &mut Page, killed: &str) {
        let orders = read(page, "#headline", r"\. 0 of ([1-9]\d*) orders lost\.$");
        let takeover = read(page, "#headline", r"took over after ([\d.]+) s");
        page.leave("location.assign(document.querySelector('#report').href)");
        let fault = format!(r"process\.kill region {killed} .*new leader after ([\d.]+) s");
        let elected = read(page, "body", &fault);
        let disagreement = takeover.parse::<f64>().unwrap() - elected.parse::<f64>().unwrap();
        assert!(
            disagreement.abs() <= MAX_DISAGREEMENT_S,
            "the page says {takeover} s, and the report {elected} s"
        );
        sees(page, "body", &format!("all {orders} acknowledged"));
        let is_styled = "getComputedStyle(document.querySelector('.tiles')).display == 'grid'";
        assert_eq!(page.run(is_styled), true);
        page.leave("location.assign('/' + location.hash)");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn one_button_tells_the_story_of_a_failover() {
        let running = Running::exclusive().await;
        let live = Live::start(&running, &["live", "--controls", "--fault-time", "20s"]);
        let page = &mut open(&live, 1200);
        let mut animation = Animation::new();

        press(page, "[data-action=story]");
        animation.until(page, "!!document.querySelector('#traffic circle')");
        let down = r"^(\w+) is down\. \w+ took over after [\d.]+ s\. Orders are checked";
        animation.until(page, &shows("#headline", down));
        let leader = read(page, "#headline", down);
        sees(page, "#faults", r"heals in \d+ s$");
        sees(page, "#explanation", "could not survive");
        page.wait_for(".chart .fault");
        animation.until(page, &shows("#headline", "lost|verdict"));
        sees(page, "#headline", &format!(r"^{leader} was down for \d+ s"));
        sees(page, "#report", "^PASS");
        accessibility::check(page);

        let told = read(page, "#headline", "(.+)");
        the_report_agrees(page, &leader);
        assert_eq!(read(page, "#headline", "(.+ lost.)"), told);
        animation.save();
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_page_follows_the_loss_and_the_return_of_eu() {
        let running = Running::exclusive().await;
        running.sell(&lamps("live")).await;
        let us = &running.edges()[1..2];
        let topology = running.topology();
        let inventory = topology.inventory_admin().unwrap();
        let node = &topology.process("inventory-eu").unwrap().http;
        until("a leader in eu", async || {
            running.leader().await == "inventory-eu"
                || inventory.transfer_leader(node).await.is_ok()
        })
        .await;
        let live = Live::start(&running, &["live", "--controls", "--fault-time", "5m"]);
        let page = &mut open(&live, 360);
        let motion = json!({"name": "prefers-reduced-motion", "value": "reduce"});
        page.send("Emulation.setEmulatedMedia", json!({"features": [motion]}));
        sees(page, "#primary", "^eu$");
        sees(page, "#leader", "^eu$");
        sees(page, "[data-key=eu] .controls", r"^Kill\sIsolate$");

        press(page, "[data-action=start-load]");
        page.wait(
            "a steady load",
            "/steady; watching/.test(document.querySelector('#tasks').textContent)",
        );
        page.wait_for("[data-action=drill]:disabled");
        press(page, "[data-key=eu] [data-action=kill-region]");
        sees(page, "#headline", r"^eu is down\. (us|ap) took over");
        sees(page, "[data-key=eu] .health", "down");
        sees(page, "[data-key=eu] .controls", "^$");
        sees(page, "#primary", "unreachable");
        sees(page, "[data-key=us] .health", "^selling");
        let shopper = eventually("a cart in us", async || {
            Shopper::guest(reqwest::Client::new(), &us[0], ("CALM-live", 1))
                .await
                .ok()
        })
        .await;
        let heard = shopper
            .check_out_until_known(us, 0, "checkout-on-the-live-page", 6)
            .await;
        assert!(matches!(heard, CheckoutResult::Accepted(_)), "{heard:?}");
        sees(page, "[data-key=us] .counts", r"[1-9]\d* accepted");
        sees(page, "#waiting", "^[1-9]");
        assert_eq!(page.run("document.getAnimations().length"), 0);
        assert_eq!(
            page.run("document.documentElement.scrollWidth <= innerWidth"),
            true
        );

        press(page, "#heal");
        sees(page, "#faults", "none");
        sees(page, "[data-key=eu] .health", "^selling");
        sees(page, "#primary", "^eu$");
        sees(page, "#waiting", "^0$");
        press(page, "#stop");
        sees(page, "#headline", "lost|verdict");
        let has_advice = "document.body.textContent.includes('Ctrl-C')";
        assert_eq!(page.run(has_advice), false);
        the_report_agrees(page, "eu");
        drop(live);
        sees(page, "#offline", "No connection");
        stores_agree(&running).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "needs root, to install Patroni, etcd and HAProxy"]
    async fn evacuate_and_return_leave_the_shop_as_it_was() {
        ensure_replication_installed(|text| eprintln!("{text}")).unwrap();
        let running = Running::of(Spec::read(Some(Path::new("ha"))).unwrap()).await;
        let live = Live::start(&running, &["live", "--controls"]);
        let page = &mut open(&live, 1200);
        let steps = [
            ("ap", "evacuate", "eu", "ap is evacuated"),
            ("ap", "return", "eu", "The shop is selling"),
            ("eu", "evacuate", "us", "eu is evacuated"),
            ("eu", "return", "eu", "The shop is selling"),
        ];
        for (nth, (region, action, primary, headline)) in steps.into_iter().enumerate() {
            sees(page, "#regions", r"\bsynchronous");
            page.click(&format!(
                "[data-key={region}] [data-action={action}]:not([hidden])"
            ));
            sees(page, &format!("[data-key='{nth}'] .result"), "done");
            sees(page, "#headline", &format!(r"^{headline}\.$"));
            sees(page, "#primary", &format!("^{primary}$"));
            if region == "eu" {
                sees(page, "#leader", &format!("^{primary}$"));
            }
        }
    }
}
