//! Validates reviews, and decides which need moderation. Pure.

use catalog_api::{ReviewFields, ReviewState, messages};
use storefront_types::{FieldError, Message, Problem};
use texts::clean;

const MAX_TITLE: usize = 200;
const MAX_TEXT: usize = 5_000;
const MAX_AUTHOR: usize = 80;
const MAX_IMAGES: usize = 5;

/// Reviews that a shopper may write or change in a day.
pub(crate) const MAX_DAILY: i32 = 20;

/// Images that a shopper may upload in a day.
pub(crate) const MAX_DAILY_IMAGES: i32 = 50;

/// Votes and reports of a shopper in a day.
pub(crate) const MAX_DAILY_VOTES: i32 = 200;

/// Reports of different shoppers that hide a review until staff have read it.
pub(crate) const HIDING_REPORTS: i64 = 3;

/// Reviews of buyers appear at once. Anyone can create accounts, so the others wait for staff. A
/// flood of them never reaches the page.
pub(crate) fn first_state(is_verified: Option<bool>) -> ReviewState {
    if is_verified == Some(true) {
        ReviewState::Published
    } else {
        ReviewState::Pending
    }
}

/// Cleans the texts of a review. The problem names every wrong field.
pub(crate) fn checked(review: ReviewFields) -> Result<ReviewFields, Problem> {
    let review = ReviewFields {
        author: clean::line(&review.author),
        title: clean::line(&review.title),
        text: clean::paragraphs(&review.text),
        ..review
    };
    let mut wrong = Vec::new();
    let mut refuse = |is_good: bool, name: &str, reason: Message| {
        if !is_good {
            wrong.push(FieldError {
                name: name.to_owned(),
                reason,
            });
        }
    };
    refuse(
        (1..=5).contains(&review.stars),
        "stars",
        messages::out_of_range(5),
    );
    refuse(
        (1..=MAX_AUTHOR).contains(&clean::length(&review.author)),
        "author",
        messages::invalid_length(MAX_AUTHOR),
    );
    refuse(
        clean::length(&review.title) <= MAX_TITLE,
        "title",
        messages::too_long(MAX_TITLE),
    );
    refuse(
        clean::length(&review.text) <= MAX_TEXT,
        "text",
        messages::too_long(MAX_TEXT),
    );
    refuse(
        review.pictures.len() <= MAX_IMAGES,
        "pictures",
        messages::too_many(MAX_IMAGES),
    );
    match wrong.is_empty() {
        true => Ok(review),
        false => Err(Problem::invalid_fields(wrong)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_problem_names_every_wrong_field() {
        let review = ReviewFields {
            stars: 5,
            author: "Ada".to_owned(),
            text: "Good\nlamp".to_owned(),
            ..ReviewFields::default()
        };
        assert!(checked(review.clone()).is_ok());
        let wrong = ReviewFields {
            stars: 6,
            author: " \u{200b}".to_owned(),
            title: "\u{e01}".repeat(MAX_TITLE + 1),
            text: "\u{e01}".repeat(MAX_TEXT + 1),
            ..review
        };
        let names: Vec<_> = checked(wrong)
            .unwrap_err()
            .invalid_params
            .into_iter()
            .map(|param| param.name)
            .collect();
        assert_eq!(names, ["stars", "author", "title", "text"]);
    }

    #[test]
    fn a_review_keeps_its_paragraphs() {
        for (typed, kept) in [
            ("Good.\r\nVery good.", "Good.\nVery good."),
            ("Good.\r\n\r\nVery good.\r\n", "Good.\n\nVery good."),
            ("Good.\tVery good.\0", "Good. Very good."),
            (
                "\u{202b}\u{5d8}\u{5d5}\u{5d1}\u{202c}",
                "\u{5d8}\u{5d5}\u{5d1}",
            ),
        ] {
            let review = ReviewFields {
                stars: 5,
                author: "Ada\u{a0}L.".to_owned(),
                title: "A\tlamp".to_owned(),
                text: typed.to_owned(),
                ..ReviewFields::default()
            };
            let checked = checked(review).unwrap();
            assert_eq!(checked.text, kept, "{typed:?}");
            assert_eq!(checked.author, "Ada L.");
            assert_eq!(checked.title, "A lamp");
        }
    }
}
