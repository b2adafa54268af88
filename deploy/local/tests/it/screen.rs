//! A shopper's browser, which checks each page that it shows.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use test_support::Page;

use crate::{accessibility, running::Running};

/// Widths in CSS pixels.
pub(crate) const PHONE: u32 = 360;
pub(crate) const TABLET: u32 = 768;
pub(crate) const DESKTOP: u32 = 1440;

/// A page with its style sheet and scripts, as it is sent. A slow line needs a second for it.
const MAX_BYTES: u64 = 50_000;

/// Cumulative Layout Shift. Google calls a page good up to 0.1, and one line of text that appears
/// above the others is about 0.03.
const MAX_SHIFT: f64 = 0.01;

const MEASURE: &str = "(() => {
    const root = document.documentElement, shifts = new PerformanceObserver(() => {});
    shifts.observe({type: 'layout-shift', buffered: true});
    const moves = shifts.takeRecords();
    const place = ({x, y}) => [x, y].map(Math.round).join();
    const files = performance.getEntriesByType('resource').filter(({name}) => name.includes('/assets/'));
    const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);
    const isCut = (element) => element.checkVisibility() && element.scrollWidth > element.clientWidth + 1;
    return {
        address: location.href,
        beyond: root.scrollWidth - root.clientWidth,
        cut: [...document.querySelectorAll('.cats a, .button, h1')].filter(isCut).map((element) => element.innerText),
        // The style sheet reveals these two on purpose.
        unhidden: [...document.querySelectorAll('[hidden]:not(:target, .if-manual)')].filter((element) => element.checkVisibility({visibilityProperty: true})).length,
        bytes: sum([...performance.getEntriesByType('navigation'), ...files].map((file) => file.encodedBodySize)),
        shift: sum(moves.map((move) => move.value)),
        moved: moves.flatMap((move) => move.sources).map(({node, previousRect, currentRect}) =>
            `${node?.nodeName}.${node?.classList} from ${place(previousRect)} to ${place(currentRect)}`),
    };
})()";

pub(crate) struct Screen {
    pub(crate) page: Page,
    pub(crate) width: u32,
    /// The address of the shop, with the prefix of the language.
    shop: String,
    has_axe: bool,
}

impl Screen {
    /// `base` is the prefix of the language, such as `/de`.
    pub(crate) fn open(running: &Running, width: u32, base: &str) -> Self {
        let mut page = Page::open();
        page.resize(width, 800);
        page.send("Emulation.setScrollbarsHidden", json!({"hidden": true}));
        // The browser does not tell the size of what the worker fetches.
        page.send("Network.enable", json!({}));
        page.send("Network.setBypassServiceWorker", json!({"bypass": true}));
        Self {
            page,
            width,
            shop: format!("http://{}{base}", running.edges()[0]),
            has_axe: false,
        }
    }

    /// Also checks each page with axe-core, in light and dark colors.
    pub(crate) fn with_axe(self) -> Self {
        Self {
            has_axe: true,
            ..self
        }
    }

    /// 50 kB/s, with a delay of 400 ms.
    pub(crate) fn on_slow_line(mut self) -> Self {
        let line = json!({"offline": false, "latency": 400, "downloadThroughput": 50_000, "uploadThroughput": 50_000});
        self.page.send("Network.emulateNetworkConditions", line);
        self
    }

    pub(crate) fn without_scripts(mut self) -> Self {
        self.page.send(
            "Emulation.setScriptExecutionDisabled",
            json!({"value": true}),
        );
        self
    }

    pub(crate) fn on_localhost(mut self) -> Self {
        self.shop = self.shop.replace("127.0.0.1", "localhost");
        self
    }

    /// Takes the cookies of another tab.
    pub(crate) fn share_cookies(&mut self, cookies: &BTreeMap<String, String>) {
        for (name, value) in cookies {
            let cookie = json!({"name": name, "value": value, "url": self.shop, "path": "/"});
            self.page.send("Network.setCookie", cookie);
        }
    }

    pub(crate) fn visit(&mut self, path: &str) {
        let address = format!("{}{path}", self.shop);
        self.leave(&format!("location.assign({address:?})"));
    }

    /// Presses something that leads to another page.
    pub(crate) fn follow(&mut self, selector: &str) {
        self.sees(selector);
        self.leave(&format!("document.querySelector({selector:?}).click()"));
    }

    fn leave(&mut self, script: &str) {
        self.page.leave(script);
        let found = self.check();
        let bytes = found["bytes"].as_u64().unwrap();
        assert!((1..MAX_BYTES).contains(&bytes), "{found}");
        assert!(found["shift"].as_f64().unwrap() < MAX_SHIFT, "{found}");
    }

    /// Presses something, and does not wait for the result.
    pub(crate) fn click(&mut self, selector: &str) {
        self.sees(selector);
        let click = format!("document.querySelector({selector:?}).click()");
        self.page.run(&click);
    }

    /// Presses something that changes the same page, until it shows `result`.
    pub(crate) fn press(&mut self, selector: &str, result: &str) {
        self.click(selector);
        self.sees(result);
        self.check();
    }

    /// Checks the page as it is now.
    fn check(&mut self) -> Value {
        let found = self.page.run(MEASURE);
        let width = self.width;
        assert_eq!(found["beyond"], 0, "wider than {width} px: {found}");
        assert_eq!(found["cut"], json!([]), "at {width} px: {found}");
        assert_eq!(found["unhidden"], 0, "{found}");
        if self.has_axe {
            accessibility::check(&mut self.page);
        }
        found
    }

    pub(crate) fn is_visible(&mut self, selector: &str) -> bool {
        self.page.run(&visible(selector)) == true
    }

    pub(crate) fn sees(&mut self, selector: &str) {
        self.page.wait(selector, &visible(selector));
    }

    pub(crate) fn reads(&mut self, selector: &str, text: &str) {
        let has = format!("document.querySelector({selector:?})?.innerText.includes({text:?})");
        self.page.wait(&format!("{text:?} in {selector}"), &has);
    }

    /// Types one letter after the other, in place of the text of a field.
    pub(crate) fn write(&mut self, name: &str, text: &str) {
        let field = format!("document.querySelector('main [name={name}]')");
        self.page.run(&format!("{field}.focus(); {field}.select()"));
        for letter in text.chars() {
            self.page.send("Input.insertText", json!({"text": letter}));
        }
    }

    pub(crate) fn choose(&mut self, name: &str, value: &str) {
        self.page.run(&format!(
            "(() => {{ const list = document.querySelector('main [name={name}]'); list.value = {value:?};
                for (const event of ['input', 'change']) list.dispatchEvent(new Event(event, {{bubbles: true}})) }})()"
        ));
    }

    /// Returns the value of a script as text.
    pub(crate) fn text(&mut self, script: &str) -> String {
        self.page.run(script).as_str().unwrap().to_owned()
    }
}

fn visible(selector: &str) -> String {
    format!("!!document.querySelector({selector:?})?.checkVisibility()")
}
