//! A comparison of OpenAPI documents, for tests. Services do not use it.

use std::{env, fs};

use utoipa::openapi::OpenApi;

/// Compares a generated OpenAPI document with the committed file, which is in the folder of the
/// package.
///
/// # Panics
/// If the file has other content.
pub fn assert_committed(file: &str, document: &OpenApi) {
    let current = document.to_pretty_json().unwrap_or_default() + "\n";
    // The extensions of an operation come in another order in each process.
    let is_current = || {
        let read = |text: &str| serde_json::from_str::<serde_json::Value>(text).ok();
        let committed = fs::read_to_string(file).unwrap_or_default();
        read(&committed).is_some_and(|committed| Some(committed) == read(&current))
    };
    if env::var_os("UPDATE_OPENAPI").is_some() && !is_current() {
        // If this fails, the comparison fails too.
        let _ = fs::write(file, &current);
    }
    assert!(
        is_current(),
        "{file} is not current: run the test again with UPDATE_OPENAPI=1 and commit it"
    );
}
