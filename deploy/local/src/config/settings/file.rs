//! Reads `NAME=value` lines, and collects the mistakes in them.
//!
//! Compose reads the same file, so a value that it would change, by `$` or `\`, is a mistake.

use std::{
    collections::BTreeMap,
    fmt::{self, Display},
    path::{Path, PathBuf},
};

/// All that is wrong with a settings file, one mistake in each line of the message.
#[derive(Debug, thiserror::Error)]
pub(crate) struct Mistakes {
    pub(super) path: PathBuf,
    pub(super) found: Vec<(Option<usize>, String)>,
}

impl Display for Mistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.display();
        let lines = self.found.iter().map(|(line, what)| match line {
            Some(line) => format!("{path}:{line}: {what}"),
            None => format!("{path}: {what}"),
        });
        f.write_str(&lines.collect::<Vec<_>>().join("\n"))
    }
}

pub(super) struct File {
    /// The line of each name, also if its value is empty or wrong.
    pub(super) lines: BTreeMap<String, usize>,
    /// The values that nobody has taken yet.
    values: BTreeMap<String, String>,
    pub(super) mistakes: Mistakes,
}

fn unquote(text: &str) -> Result<&str, &'static str> {
    let quote = text.chars().next().filter(|first| "'\"".contains(*first));
    let value = match quote {
        Some(quote) => {
            let closed = text[1..].split_once(quote);
            let (value, rest) = closed.ok_or("the closing quote is missing")?;
            if !rest.is_empty() && !rest.trim_start().starts_with('#') {
                return Err("there is text after the closing quote");
            }
            value
        }
        None => text,
    };
    if quote != Some('\'') && value.contains(['$', '\\']) {
        return Err("put a value with $ or \\ in 'single quotes'");
    }
    if quote.is_none() && value.contains('#') {
        return Err("put a value with # in 'single quotes', and a comment in a line of its own");
    }
    Ok(value)
}

/// Writes a value so that it is read back unchanged.
pub(crate) fn quote(value: &str) -> Option<String> {
    let forms = ["", "'", "\""].map(|quote| format!("{quote}{value}{quote}"));
    let is_line = !value.contains(char::is_control);
    let mut forms = forms.into_iter().filter(|_| is_line);
    forms.find(|form| unquote(form.trim()) == Ok(value))
}

impl File {
    pub(super) fn parse(path: &Path, text: &str) -> Self {
        let mut file = Self {
            lines: BTreeMap::new(),
            values: BTreeMap::new(),
            mistakes: Mistakes {
                path: path.to_owned(),
                found: Vec::new(),
            },
        };
        for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
            if let Err(what) = file.add(number, line.trim()) {
                file.mistakes.found.push((Some(number), what));
            }
        }
        file
    }

    fn add(&mut self, number: usize, line: &str) -> Result<(), String> {
        if line.is_empty() || line.starts_with('#') {
            return Ok(());
        }
        // The line may be a part of a password, so the message does not repeat it.
        let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let (name, value) = line
            .trim_start_matches("export ")
            .split_once('=')
            .map(|(name, value)| (name.trim(), value.trim()))
            .filter(|(name, _)| !name.is_empty() && is_name(name))
            .ok_or("write NAME=value, or begin a comment with #")?;
        if let Some(first) = self.lines.get(name) {
            return Err(format!("{name} is already in line {first}; remove one"));
        }
        self.lines.insert(name.to_owned(), number);
        let value = unquote(value).map_err(|what| format!("{name}: {what}"))?;
        if !value.is_empty() {
            self.values.insert(name.to_owned(), value.to_owned());
        }
        Ok(())
    }

    /// Records a mistake, unless the setting's line has one already.
    pub(super) fn refuse(&mut self, name: &str, what: impl Display) {
        let line = self.lines.get(name).copied();
        let found = &mut self.mistakes.found;
        if line.is_none() || found.iter().all(|(other, _)| *other != line) {
            found.push((line, format!("{name} {what}")));
        }
    }

    /// `None` if the setting is missing, empty or wrong.
    pub(super) fn optional<T>(
        &mut self,
        name: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        let parsed = parse(&self.values.remove(name)?);
        parsed.map_err(|what| self.refuse(name, what)).ok()
    }

    pub(super) fn required<T>(
        &mut self,
        name: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        if !self.values.contains_key(name) {
            self.refuse(name, "needs a value");
        }
        self.optional(name, parse)
    }

    /// Refuses those of the settings that nobody has taken.
    pub(super) fn refuse_unused(&mut self, names: &[&str], why: &str) {
        for name in names {
            self.optional(name, |_| Err::<(), _>(why.to_owned()));
        }
    }
}
