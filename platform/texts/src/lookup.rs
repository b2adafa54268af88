//! Finds the thing that a text names: a category, a tag, a location, an event.

use std::cmp::Reverse;

use storefront_types::Message;

use crate::code;

/// More than these would be no help.
const MOST_SUGGESTIONS: usize = 5;

/// From this likeness on, a name is worth a question. 1 means equal.
const LEAST_LIKENESS: f64 = 0.7;

/// What a typed name stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found<'a> {
    /// The name, perhaps in other letters.
    Known(&'a str),
    /// No name is the same. These are like it, the best one first; there may be none.
    Like(Vec<&'a str>),
}

/// Looks for `typed` among the `known` names. Case, width and kinds of dashes don't matter.
pub fn find<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Found<'a> {
    let wanted = code::fold(typed);
    let mut same = Vec::new();
    let mut like = Vec::new();
    for name in known {
        if name == typed {
            return Found::Known(name);
        }
        let folded = code::fold(name);
        if folded == wanted {
            same.push(name);
            continue;
        }
        let is_part = wanted.chars().count() >= 3 && folded.contains(&wanted);
        let likeness = strsim::normalized_damerau_levenshtein(&folded, &wanted);
        if is_part || likeness >= LEAST_LIKENESS {
            like.push((likeness, name));
        }
    }
    match same[..] {
        [name] => Found::Known(name),
        [] => {
            like.sort_by(|(one, _), (other, _)| {
                Reverse(one)
                    .partial_cmp(&Reverse(other))
                    .unwrap_or(std::cmp::Ordering::Equal)
            });
            like.truncate(MOST_SUGGESTIONS);
            Found::Like(like.into_iter().map(|(_, name)| name).collect())
        }
        _ => {
            same.truncate(MOST_SUGGESTIONS);
            Found::Like(same)
        }
    }
}

/// Writes suggestions for an error message: ` Did you mean eu-1 or eu-2?`, or nothing.
pub fn question(like: &[&str]) -> String {
    match like {
        [] => String::new(),
        [name] => format!(" Did you mean {name}?"),
        [names @ .., last] => format!(" Did you mean {} or {last}?", names.join(", ")),
    }
}

/// Adds the [`question`] to the text of a message, and the names to its parameters.
pub fn suggest(mut message: Message, like: &[&str]) -> Message {
    if !like.is_empty() {
        message.text.push_str(&question(like));
        message
            .params
            .insert(Message::SUGGESTIONS.to_owned(), like.into());
    }
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOCATIONS: [&str; 3] = ["eu-1", "eu-2", "main-street"];

    #[test]
    fn finds_names_and_suggests_others() {
        assert_eq!(find("EU\u{2013}1", LOCATIONS), Found::Known("eu-1"));
        assert_eq!(find("eu1", LOCATIONS), Found::Like(vec!["eu-1"]));
        assert_eq!(find("main", LOCATIONS), Found::Like(vec!["main-street"]));
        assert_eq!(find("warehouse", LOCATIONS), Found::Like(vec![]));
        assert_eq!(
            find("a", ["A", "\u{ff41}"]),
            Found::Like(vec!["A", "\u{ff41}"])
        );
        assert_eq!(find("A", ["A", "\u{ff41}"]), Found::Known("A"));
    }

    #[test]
    fn asks_for_one_of_them() {
        assert_eq!(question(&[]), "");
        assert_eq!(question(&["a", "b", "c"]), " Did you mean a, b or c?");
    }
}
