//! The files in a theme's folder `assets/`. Their URLs change with their content.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::HeaderMap;

use super::compressed::Compressed;
use crate::view::encode;

const FOLDER: &str = "assets";

/// All files together. Every edge has them in memory.
const MAX_BYTES: u64 = 64 * 1024 * 1024;

/// The first request for a text waits for its compression, which takes a second for this size.
const MAX_COMPRESSED_BYTES: usize = 1024 * 1024;

const HASH_DIGITS: usize = 12;

#[derive(Debug)]
pub(super) struct OwnAsset {
    /// Such as `js/stats-0123456789ab.js`.
    pub(super) hashed_name: String,
    pub(super) media_type: &'static str,
    content: Bytes,
    compressed: Compressed,
}

impl OwnAsset {
    fn new(name: &str, content: Vec<u8>) -> Self {
        let (stem, extension) = split_extension(name);
        let hash = blake3::hash(&content).to_hex();
        Self {
            hashed_name: format!("{stem}-{}{extension}", &hash[..HASH_DIGITS]),
            media_type: media_type(extension),
            content: content.into(),
            compressed: Compressed::new(),
        }
    }

    pub(super) fn respond(&self, request: &HeaderMap) -> Response {
        let small = Some(&self.content).filter(|content| content.len() <= MAX_COMPRESSED_BYTES);
        match small.and_then(|content| std::str::from_utf8(content).ok()) {
            Some(text) => self.compressed.respond(text, request),
            None => self.content.clone().into_response(),
        }
    }
}

/// By their paths below the folder.
#[derive(Debug, Default)]
pub(super) struct OwnAssets(BTreeMap<String, OwnAsset>);

impl OwnAssets {
    pub(super) fn read(theme: &Path) -> anyhow::Result<Self> {
        let mut assets = BTreeMap::new();
        let mut bytes = 0;
        let root = theme.join(FOLDER);
        let mut folders: Vec<(String, PathBuf)> = Vec::new();
        if root.is_dir() {
            folders.push((String::new(), root));
        }
        while let Some((prefix, folder)) = folders.pop() {
            let unreadable = |path: &Path| format!("cannot read {}", path.display());
            for entry in std::fs::read_dir(&folder).with_context(|| unreadable(&folder))? {
                let entry = entry?;
                let name = entry.file_name().to_string_lossy().into_owned();
                // Such as `.env` or `.git`.
                if name.starts_with('.') {
                    continue;
                }
                let name = format!("{prefix}{name}");
                let path = entry.path();
                let metadata = std::fs::metadata(&path).with_context(|| unreadable(&path))?;
                if metadata.is_dir() {
                    folders.push((format!("{name}/"), path));
                    continue;
                }
                bytes += metadata.len();
                ensure!(
                    bytes <= MAX_BYTES,
                    "the theme's {FOLDER}/ has more than {} MiB; host large files elsewhere",
                    MAX_BYTES >> 20
                );
                let content = std::fs::read(&path).with_context(|| unreadable(&path))?;
                let asset = OwnAsset::new(&name, content);
                assets.insert(name, asset);
            }
        }
        Ok(Self(assets))
    }

    /// The template function `asset`.
    pub(super) fn url(&self, name: &str) -> Result<String, String> {
        let asset = self.0.get(name);
        let asset = asset.ok_or_else(|| format!("the theme has no file {FOLDER}/{name}"))?;
        let segments: Vec<String> = asset.hashed_name.split('/').map(encode).collect();
        Ok(format!("/assets/{}", segments.join("/")))
    }

    /// Finds a misspelt name at the start, before it fails the pages of shoppers.
    pub(super) fn check_names_in(&self, template: &str) -> Result<(), String> {
        let calls = template.split("{{").skip(1).filter_map(|expression| {
            let expression = expression.trim_start_matches(['-', ' ']);
            let argument = expression.strip_prefix("asset(")?;
            let (name, rest) = argument
                .strip_prefix(['"', '\''])?
                .split_once(['"', '\''])?;
            rest.starts_with(')').then_some(name)
        });
        calls
            .map(|name| self.url(name))
            .try_for_each(|url| url.map(drop))
    }

    /// Finds a file by a name with any hash, or without one. Also returns its own name.
    pub(super) fn find(&self, asked: &str) -> Option<(&str, &OwnAsset)> {
        let (stem, extension) = split_extension(asked);
        let unhashed = stem
            .rsplit_once('-')
            .filter(|(_, hash)| hash.len() == HASH_DIGITS)
            .and_then(|(stem, _)| self.0.get_key_value(&format!("{stem}{extension}")));
        let (name, asset) = unhashed.or_else(|| self.0.get_key_value(asked))?;
        Some((name.as_str(), asset))
    }
}

/// `js/stats.min` and `.js` for `js/stats.min.js`.
fn split_extension(name: &str) -> (&str, &str) {
    let dot = name.rfind('.').filter(|at| !name[*at..].contains('/'));
    name.split_at(dot.unwrap_or(name.len()))
}

fn media_type(extension: &str) -> &'static str {
    match extension.to_ascii_lowercase().as_str() {
        ".js" | ".mjs" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".json" | ".map" => "application/json",
        ".txt" => "text/plain; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".png" => "image/png",
        ".jpg" | ".jpeg" => "image/jpeg",
        ".gif" => "image/gif",
        ".webp" => "image/webp",
        ".avif" => "image/avif",
        ".ico" => "image/x-icon",
        ".mp4" => "video/mp4",
        ".pdf" => "application/pdf",
        ".woff2" => "font/woff2",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_can_only_name_files_that_exist() {
        let name = "stats.js";
        let assets = OwnAssets([(name.to_owned(), OwnAsset::new(name, Vec::new()))].into());
        let right = r#"{{ asset("stats.js") }}{{ asset("a" ~ language) }}{{ my_asset("b") }}"#;
        assert_eq!(assets.check_names_in(right), Ok(()));
        assert_eq!(
            assets.check_names_in("{{- asset('stat.js') }}"),
            Err("the theme has no file assets/stat.js".to_owned())
        );
    }
}
