//! A page in Chromium, controlled by its DevTools protocol.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use local_servers::{Packaged, ensure_packages};

const CHROMIUM: Packaged = Packaged {
    program: "/usr/bin/chromium",
    name: "Chromium",
    package: "chromium",
};

/// Chromium talks to nobody but the pages that a test opens.
const FLAGS: &str = "--headless=new --disable-gpu --disable-quic --no-first-run \
    --disable-background-networking --disable-component-update --disable-sync";

/// Time limit for a page.
const PAGE_TIMEOUT: Duration = Duration::from_secs(60);

pub struct Page {
    chromium: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    last: u64,
    session: Option<String>,
    _profile: tempfile::TempDir,
}

impl Drop for Page {
    fn drop(&mut self) {
        let _ = self.chromium.kill();
        let _ = self.chromium.wait();
    }
}

impl Page {
    /// An empty page. Chromium has a virtual authenticator that accepts every request for a
    /// passkey.
    pub fn open() -> Self {
        ensure_packages(&[CHROMIUM], |text| eprintln!("{text}")).unwrap();
        let profile = tempfile::tempdir().unwrap();
        // Chromium cannot start its sandbox as root.
        let sandbox = match rustix::process::geteuid().is_root() {
            true => "--no-sandbox",
            false => "",
        };
        // The protocol uses the file descriptors 3 and 4.
        let line = format!(
            "exec {} {FLAGS} {sandbox} --remote-debugging-pipe --user-data-dir={} about:blank \
             3<&0 4>&1 </dev/null >/dev/null 2>&1",
            CHROMIUM.program,
            profile.path().display()
        );
        let mut chromium = Command::new("sh")
            .args(["-c", &line])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let input = chromium.stdin.take().unwrap();
        let output = BufReader::new(chromium.stdout.take().unwrap());
        let mut page = Self {
            chromium,
            input,
            output,
            last: 0,
            session: None,
            _profile: profile,
        };
        let target = page.send("Target.createTarget", json!({"url": "about:blank"}));
        let session = page.send(
            "Target.attachToTarget",
            json!({"targetId": target["targetId"], "flatten": true}),
        );
        page.session = session["sessionId"].as_str().map(str::to_owned);
        page.send("WebAuthn.enable", json!({}));
        let options = json!({"protocol": "ctap2", "transport": "internal", "hasResidentKey": true, "hasUserVerification": true,
            "isUserVerified": true, "automaticPresenceSimulation": true});
        page.send(
            "WebAuthn.addVirtualAuthenticator",
            json!({"options": options}),
        );
        page
    }

    pub fn send(&mut self, method: &str, params: Value) -> Value {
        let answer = self.exchange(method, params);
        assert!(answer["error"].is_null(), "{method}: {answer}");
        answer["result"].clone()
    }

    fn exchange(&mut self, method: &str, params: Value) -> Value {
        self.last += 1;
        let mut message = json!({"id": self.last, "method": method, "params": params});
        if let Some(session) = &self.session {
            message["sessionId"] = session.as_str().into();
        }
        self.input
            .write_all(format!("{message}\0").as_bytes())
            .unwrap();
        loop {
            let mut answer = Vec::new();
            assert!(
                self.output.read_until(0, &mut answer).unwrap() > 0,
                "Chromium ended"
            );
            let answer: Value = serde_json::from_slice(&answer[..answer.len() - 1]).unwrap();
            if answer["id"] == self.last {
                return answer;
            }
        }
    }

    pub fn run(&mut self, script: &str) -> Value {
        let result = self.send("Runtime.evaluate", evaluation(script));
        result["result"]["value"].clone()
    }

    /// False also if Chromium leaves the page while it evaluates the condition.
    fn holds(&mut self, condition: &str) -> bool {
        let answer = self.exchange("Runtime.evaluate", evaluation(condition));
        answer["result"]["result"]["value"] == true
    }

    pub fn wait(&mut self, what: &str, condition: &str) {
        let began = Instant::now();
        while !self.holds(condition) {
            assert!(
                began.elapsed() < PAGE_TIMEOUT,
                "{what} did not happen: {}",
                self.run("document.body.innerText")
            );
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits for a completely loaded page on which the condition holds.
    pub fn wait_loaded(&mut self, condition: &str) {
        let loaded = format!("document.readyState == 'complete' && !!({condition})");
        self.wait(condition, &loaded);
    }

    /// Waits for a loaded page with this element, and returns the expression that finds it.
    pub fn wait_for(&mut self, selector: &str) -> String {
        let element = format!("document.querySelector({selector:?})");
        self.wait_loaded(&element);
        element
    }

    pub fn wait_for_path(&mut self, path: &str) {
        self.wait_loaded(&format!("location.pathname == {path:?}"));
    }

    /// Clicks an element as soon as a loaded page has it.
    pub fn click(&mut self, selector: &str) {
        let element = self.wait_for(selector);
        self.run(&format!("{element}.click()"));
    }

    /// Runs a script, and waits for the page to which it leads.
    pub fn leave(&mut self, script: &str) {
        self.run(&format!("window.isOld = true; {script}"));
        self.wait(script, "!window.isOld && document.readyState == 'complete'");
    }

    /// Presses and releases a key. `code` is its virtual key code.
    pub fn press(&mut self, key: &str, code: u32) {
        let text = if key == "Enter" { "\r" } else { "" };
        for kind in ["keyDown", "keyUp"] {
            let event = json!({"type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code, "text": text});
            self.send("Input.dispatchKeyEvent", event);
        }
    }

    pub fn resize(&mut self, width: u32, height: u32) {
        let size =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.send("Emulation.setDeviceMetricsOverride", size);
    }

    pub fn visit(&mut self, url: &str) {
        self.send("Page.navigate", json!({"url": url}));
    }
}

fn evaluation(script: &str) -> Value {
    json!({"expression": script, "returnByValue": true, "awaitPromise": true})
}
