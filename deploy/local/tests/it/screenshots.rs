//! The images of the merchant's manual.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::json;
use test_support::Page;

/// With `UPDATE_SCREENSHOTS=1`, saves the page as `docs/images/NAME.png`.
pub(crate) fn take(page: &mut Page, name: &str) {
    page.resize(1280, 800);
    page.wait("the page", "document.readyState == 'complete'");
    let image = page.send("Page.captureScreenshot", json!({}));
    page.send("Emulation.clearDeviceMetricsOverride", json!({}));
    let image = STANDARD.decode(image["data"].as_str().unwrap()).unwrap();
    if std::env::var_os("UPDATE_SCREENSHOTS").is_some() {
        let file = format!(
            "{}/../../docs/images/{name}.png",
            env!("CARGO_MANIFEST_DIR")
        );
        std::fs::write(file, image).unwrap();
    }
}
