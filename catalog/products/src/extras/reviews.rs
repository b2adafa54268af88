//! The reviews of a product that each region has: all, or the first ones in every order. Pure.

use catalog_api::{Rating, RatingFacet, Review, ReviewPage};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewSort {
    #[default]
    Helpful,
    Newest,
    Highest,
    Lowest,
}

/// A page begins after this sort key and id.
pub(crate) type After = (i64, Uuid);

pub struct ReviewFilter {
    pub sort: ReviewSort,
    pub stars: Option<u8>,
    pub verified: Option<bool>,
    pub after: Option<After>,
    pub limit: u32,
}

/// Reviews of one kind: with the same number of stars, and either of buyers or of others. Each
/// filter selects whole kinds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Kind {
    stars: u8,
    is_verified: bool,
    /// Published reviews of this kind, with those that the region lacks.
    count: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KnownReviews {
    kinds: Vec<Kind>,
    /// Of each kind, the region has this number of the newest reviews, and of the most helpful
    /// ones.
    depth: usize,
    reviews: Vec<Review>,
}

/// A published review with its place in its kind.
pub(super) struct Ranked {
    pub(super) review: Review,
    /// Its place among the newest or the most helpful ones, whichever is better. The first one has
    /// 1.
    pub(super) place: usize,
    pub(super) count: u64,
}

/// The reviews of a page, and whether they are all that the shopper asked for.
pub struct KnownPage {
    pub page: ReviewPage,
    pub is_whole: bool,
}

/// The place of a review in an order. Later reviews have a lower one.
fn position(review: &Review, sort: ReviewSort) -> After {
    let key = match sort {
        ReviewSort::Helpful => review.helpful.into(),
        ReviewSort::Newest => 0,
        ReviewSort::Highest => review.stars.into(),
        ReviewSort::Lowest => -i64::from(review.stars),
    };
    (key, review.id)
}

impl KnownReviews {
    /// Keeps so many reviews that their texts have at most `most` bytes.
    pub(super) fn new(mut ranked: Vec<Ranked>, mut depth: usize, most: usize) -> Self {
        let mut kinds: Vec<Kind> = Vec::new();
        for Ranked { review, count, .. } in &ranked {
            let kind = Kind {
                stars: review.stars,
                is_verified: review.is_verified,
                count: *count,
            };
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        let size = |ranked: &Ranked| {
            let reply = ranked.review.reply.as_ref().map_or(0, String::len);
            ranked.review.text.len() + reply
        };
        while depth > 1 && ranked.iter().map(size).sum::<usize>() > most {
            depth /= 2;
            ranked.retain(|ranked| ranked.place <= depth);
        }
        Self {
            kinds,
            depth,
            reviews: ranked.into_iter().map(|ranked| ranked.review).collect(),
        }
    }

    pub fn page(&self, filter: &ReviewFilter) -> KnownPage {
        let mut found: Vec<(After, &Review)> = Vec::new();
        // The region may lack reviews after this one.
        let mut end: Option<After> = None;
        let kinds = self.kinds.iter().filter(|kind| {
            filter.stars.is_none_or(|stars| stars == kind.stars)
                && filter.verified.is_none_or(|only| only == kind.is_verified)
        });
        for kind in kinds {
            let own = self.reviews.iter().filter(|review| {
                review.stars == kind.stars && review.is_verified == kind.is_verified
            });
            let mut own: Vec<_> = own
                .map(|review| (position(review, filter.sort), review))
                .collect();
            own.sort_unstable_by_key(|(position, _)| std::cmp::Reverse(*position));
            if (own.len() as u64) < kind.count {
                own.truncate(self.depth);
                end = end.max(own.last().map(|(position, _)| *position));
            }
            found.extend(own);
        }
        found.retain(|(position, _)| {
            end.is_none_or(|end| *position >= end)
                && filter.after.is_none_or(|after| *position < after)
        });
        found.sort_unstable_by_key(|(position, _)| std::cmp::Reverse(*position));
        let limit = filter.limit as usize;
        let has_more = found.len() > limit;
        found.truncate(limit);
        let last = found.last().filter(|_| has_more || end.is_some());
        let page = ReviewPage {
            next_cursor: last.map(|((key, id), _)| cursor(*key, *id)),
            items: found.iter().map(|(_, review)| (*review).clone()).collect(),
            rating: self.rating(),
            stars: self.stars(),
        };
        KnownPage {
            page,
            is_whole: has_more || end.is_none(),
        }
    }

    fn rating(&self) -> Option<Rating> {
        let count = self.kinds.iter().map(|kind| kind.count).sum();
        let stars = self
            .kinds
            .iter()
            .map(|kind| u64::from(kind.stars) * kind.count);
        Rating::of(stars.sum(), count)
    }

    /// The number of reviews with each number of stars, from 5 to 1.
    fn stars(&self) -> Vec<RatingFacet> {
        let facet = |stars: u8| {
            let same = self.kinds.iter().filter(|kind| kind.stars == stars);
            let count = same.map(|kind| kind.count).sum();
            RatingFacet { stars, count }
        };
        let all = (1..=5).rev().map(facet);
        all.filter(|facet| facet.count > 0).collect()
    }
}

/// Where the next page begins.
pub fn cursor(key: i64, id: Uuid) -> String {
    format!("{key}.{id}")
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;
    use time::OffsetDateTime;

    use super::*;

    fn random(count: u128, random: &mut ChaCha8Rng) -> Vec<Review> {
        let mut review = |id: u128| Review {
            id: Uuid::from_u128(id),
            stars: random.random_range(1..=5),
            title: String::new(),
            text: "x".repeat(100),
            author: String::new(),
            pictures: Vec::new(),
            is_verified: random.random(),
            helpful: random.random_range(0..4),
            reply: None,
            created_at: OffsetDateTime::UNIX_EPOCH,
            updated_at: OffsetDateTime::UNIX_EPOCH,
        };
        (1..=count).map(&mut review).collect()
    }

    /// Ranks reviews as PostgreSQL does.
    fn ranked(all: &[Review], depth: usize) -> Vec<Ranked> {
        let rank = |review: &Review| {
            let same = all.iter().filter(|other| {
                (other.stars, other.is_verified) == (review.stars, review.is_verified)
            });
            let same: Vec<&Review> = same.collect();
            let place = |sort: ReviewSort| {
                let own = position(review, sort);
                let before = same.iter().filter(|other| position(other, sort) > own);
                before.count() + 1
            };
            Ranked {
                review: review.clone(),
                place: place(ReviewSort::Helpful).min(place(ReviewSort::Newest)),
                count: same.len() as u64,
            }
        };
        let ranked = all.iter().map(rank);
        ranked.filter(|ranked| ranked.place <= depth).collect()
    }

    #[test]
    fn known_pages_are_those_of_all_reviews() {
        let mut generator = ChaCha8Rng::seed_from_u64(7);
        for count in [0, 5, 60, 400] {
            let all = random(count, &mut generator);
            let known = KnownReviews::new(ranked(&all, 8), 8, 8_000);
            let everything = KnownReviews::new(ranked(&all, usize::MAX), usize::MAX, usize::MAX);
            let mut whole = 0;
            for sort in [
                ReviewSort::Helpful,
                ReviewSort::Newest,
                ReviewSort::Highest,
                ReviewSort::Lowest,
            ] {
                for (stars, verified) in [(None, None), (Some(5), None), (None, Some(true))] {
                    let mut filter = ReviewFilter {
                        sort,
                        stars,
                        verified,
                        after: None,
                        limit: 3,
                    };
                    loop {
                        let found = known.page(&filter);
                        let expected = everything.page(&filter);
                        assert!(expected.is_whole);
                        assert_eq!(found.page.rating, expected.page.rating);
                        assert_eq!(found.page.stars, expected.page.stars);
                        let items = &found.page.items;
                        assert_eq!(items[..], expected.page.items[..items.len()]);
                        if !found.is_whole {
                            break;
                        }
                        whole += 1;
                        assert_eq!(found.page, expected.page);
                        let Some(last) = items.last().filter(|_| found.page.next_cursor.is_some())
                        else {
                            break;
                        };
                        filter.after = Some(position(last, sort));
                    }
                }
            }
            assert!(whole >= 12, "{count} reviews: the first pages are known");
        }
    }
}
