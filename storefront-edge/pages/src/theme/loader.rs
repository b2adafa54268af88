//! Loads the built-in theme with the operator's overrides, and compiles it for each language.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use anyhow::{Context, anyhow};
use include_dir::{Dir, include_dir};
use minijinja::{Environment, Error, ErrorKind, Value};
use texts::{country::Profile, zone::Zone};

use super::{images::Images, own_assets::OwnAssets, templates, texts::Phrases};
use crate::view::Language;

/// Templates, texts and the style sheet. Files in the operator's folder replace those in `theme/`
/// that have the same name.
static BUILT_IN: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../theme");

const STYLE: &str = "shop.css";

/// The parts that several pages share.
const MACROS: &str = "macros.html";

/// The same file, if the theme replaces it.
const BUILT_IN_MACROS: &str = "built-in-macros.html";

/// The texts of each language: `locales/en.ftl`.
const TEXTS: &str = "locales";

/// The same templates twice, because links in the shop's first language have no prefix.
struct Pages {
    phrases: Arc<Phrases>,
    plain: Environment<'static>,
    prefixed: Environment<'static>,
}

pub struct Theme {
    pub(crate) style: String,
    /// A style sheet without rules for it would show that menu beside the other one.
    pub(crate) has_phone_menu: bool,
    pub(super) assets: Arc<OwnAssets>,
    pub(crate) images: Arc<Images>,
    languages: BTreeMap<Language, Pages>,
}

/// Content of files by name.
type Files = BTreeMap<String, String>;

fn built_in(folder: &Dir<'_>) -> Files {
    let name = |path: &Path| {
        path.file_name()
            .map(|name| name.to_string_lossy().into_owned())
    };
    folder
        .files()
        .filter_map(|file| Some((name(file.path())?, file.contents_utf8()?.to_owned())))
        .collect()
}

fn read(folder: &Path) -> anyhow::Result<Files> {
    let mut files = Files::new();
    for entry in std::fs::read_dir(folder)
        .with_context(|| format!("cannot read the theme in {}", folder.display()))?
    {
        let path = entry?.path();
        if path.is_file() {
            let text = std::fs::read_to_string(&path)
                .with_context(|| format!("cannot read {}", path.display()))?;
            files.insert(
                path.file_name()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .into_owned(),
                text,
            );
        }
    }
    Ok(files)
}

/// Imports the built-in macros that a theme's own file lacks, because the built-in pages need them.
fn missing_macros(own: &str, built_in: &str) -> String {
    let begins = built_in.split("{% macro ").skip(1);
    let names = begins.filter_map(|begin| begin.split('(').next());
    let missing: Vec<&str> = names
        .filter(|name| !own.contains(&format!("macro {name}(")))
        .collect();
    match missing.is_empty() {
        true => String::new(),
        false => format!(
            "\n{{% from \"{BUILT_IN_MACROS}\" import {} %}}",
            missing.join(", ")
        ),
    }
}

impl Theme {
    pub fn open(folder: Option<&Path>) -> anyhow::Result<Self> {
        let mut files = built_in(&BUILT_IN);
        let mut texts = BUILT_IN.get_dir(TEXTS).map(built_in).unwrap_or_default();
        let english = texts.get("en.ftl").cloned().unwrap_or_default();
        if let Some(folder) = folder {
            let macros = files.get(MACROS).cloned().unwrap_or_default();
            files.extend(read(folder)?);
            if let Some(own) = files.get_mut(MACROS) {
                let missing = missing_macros(own, &macros);
                own.push_str(&missing);
            }
            files.insert(BUILT_IN_MACROS.to_owned(), macros);
            let own = folder.join(TEXTS);
            for (name, text) in if own.is_dir() {
                read(&own)?
            } else {
                Files::new()
            } {
                // Texts that the theme does not change stay as they are.
                texts
                    .entry(name)
                    .and_modify(|known| *known = format!("{known}\n{text}"))
                    .or_insert(text);
            }
        }
        let assets = Arc::new(folder.map(OwnAssets::read).transpose()?.unwrap_or_default());
        let style = files.get(STYLE).cloned().unwrap_or_default();
        let images = Arc::new(Images::new());
        let mut languages = BTreeMap::new();
        for (name, text) in &texts {
            let code = name.strip_suffix(".ftl").and_then(Language::parse);
            let code = code.ok_or_else(|| {
                anyhow!("{TEXTS}/{name} is no language; use a name such as fr.ftl")
            })?;
            let phrases = Phrases::new(code, &english, text)
                .with_context(|| format!("{TEXTS}/{name} has a mistake"))?;
            let phrases = Arc::new(phrases);
            let environment =
                |base: &str| templates::environment(&files, &assets, &images, &phrases, base);
            let plain = environment("")?;
            let prefixed = environment(&format!("/{}", code.as_str()))?;
            languages.insert(
                code,
                Pages {
                    phrases,
                    plain,
                    prefixed,
                },
            );
        }
        Ok(Self {
            has_phone_menu: style.contains(".phone-menu"),
            style,
            assets,
            images,
            languages,
        })
    }

    pub(crate) fn phrases(&self, language: Language) -> Option<Arc<Phrases>> {
        Some(self.languages.get(&language)?.phrases.clone())
    }

    pub(crate) fn set_zone(&self, zone: &Zone) {
        for pages in self.languages.values() {
            pages.phrases.set_zone(zone.clone());
        }
    }

    pub(crate) fn set_country(&self, country: Option<&'static Profile>) {
        for pages in self.languages.values() {
            pages.phrases.set_country(country);
        }
    }

    pub(crate) fn has(&self, language: Language) -> bool {
        self.languages.contains_key(&language)
    }

    /// The name of a language in itself.
    pub(crate) fn name_of(&self, language: Language) -> String {
        self.languages
            .get(&language)
            .map(|pages| pages.phrases.name.clone())
            .unwrap_or_default()
    }

    pub(crate) fn render(
        &self,
        language: Language,
        is_prefixed: bool,
        name: &str,
        content: Value,
    ) -> Result<String, Error> {
        let pages = self
            .languages
            .get(&language)
            .or_else(|| self.languages.get(&Language::ENGLISH));
        let pages = pages
            .ok_or_else(|| Error::new(ErrorKind::InvalidOperation, "the theme has no language"))?;
        let environment = if is_prefixed {
            &pages.prefixed
        } else {
            &pages.plain
        };
        environment.get_template(name)?.render(content)
    }
}
