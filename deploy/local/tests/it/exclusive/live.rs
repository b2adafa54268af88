//! The live page in Chromium, and who may use it.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Stdio},
};

use chaos::workload::{CheckoutResult, Shopper};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use test_support::{Client, Page, eventually};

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

fn sees(page: &mut Page, selector: &str, pattern: &str) {
    let condition = format!("/{pattern}/.test(document.querySelector({selector:?}).innerText)");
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
        for request in [act(), act().token("guess"), status()] {
            request.await.expect(401);
        }
        act().token(token).await.expect(refusal);
        let shown = status().token(token).await.json();
        assert_eq!(shown["controls"].is_null(), refusal == 403);
    }
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_page_follows_the_loss_and_the_return_of_eu() {
        let running = Running::exclusive().await;
        running.sell(&lamps("live")).await;
        let us = &running.edges()[1..2];
        let live = Live::start(&running, &["live", "--controls", "--fault-time", "5m"]);
        let page = &mut Page::open();
        page.resize(360, 800);
        page.visit(&live.url);
        sees(page, "[data-key=eu] .health", "selling");
        sees(page, "#primary", "^eu$");

        press(page, "[data-key=eu] [data-action=kill-region]");
        sees(page, "[data-key=eu] .health", "down");
        sees(page, "#faults", "^region eu: killed$");
        sees(page, "#leader", r"^(us|ap), term \d+$");
        sees(page, "#primary", "unreachable");
        sees(page, "[data-key=eu] .rates .failed", "^5xx: unknown$");
        sees(page, "[data-key=us] .health", "selling");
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
        page.wait(
            "a bar for 202",
            r#"!!document.querySelector('[data-key=us] rect.accepted:not([height="0"])')"#,
        );
        sees(page, "#waiting", "^[1-9]");
        assert_eq!(
            page.run("document.documentElement.scrollWidth <= innerWidth"),
            true
        );

        press(page, "[data-action=heal]");
        sees(page, "#faults", "none");
        sees(page, "[data-key=eu] .health", "selling");
        sees(page, "#primary", "^eu$");
        sees(page, "#waiting", "^0$");
        sees(page, "#tasks .result", "done");
        drop(live);
        sees(page, "#offline", "No connection");
        stores_agree(&running).await;
    }
}
