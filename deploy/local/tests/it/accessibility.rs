//! Checks a page in Chromium with axe-core.

use std::sync::LazyLock;

use serde_json::json;
use test_support::Page;

use test_support::tools;

/// The script of axe-core, which finds pages that some people cannot use.
static AXE: LazyLock<String> = LazyLock::new(|| {
    let folder = tools::from_npm("axe-core@4.11.0");
    std::fs::read_to_string(folder.path().join("node_modules/axe-core/axe.min.js")).unwrap()
});

/// Fails if axe-core finds a mistake on the current page, in the light or the dark color scheme.
pub(crate) fn check(page: &mut Page) {
    page.run(&format!("{}; 1", *AXE));
    for scheme in ["light", "dark"] {
        page.send(
            "Emulation.setEmulatedMedia",
            json!({"features": [{"name": "prefers-color-scheme", "value": scheme}]}),
        );
        let found = page.run(
            "axe.run(document, {resultTypes: ['violations']}).then(({violations, passes}) =>
                ({passes: passes.length, mistakes: violations.map(({id, nodes}) => [id, nodes[0].html])}))",
        );
        let address = page.run("location.href");
        assert!(
            found["passes"].as_u64().is_some_and(|passes| passes > 10),
            "axe-core did not run on {address}: {found}"
        );
        assert_eq!(found["mistakes"], json!([]), "{address}, {scheme}");
    }
}
