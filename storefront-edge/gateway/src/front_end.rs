//! What an edge knows about the merchant's own front ends: their origins, and their server key.

use std::sync::{PoisonError, RwLock};

use catalog_api::FrontEndSettings;
use storefront_types::{Problem, ProblemType};

/// Makes the caller a trusted proxy for `X-Forwarded-For`, and nothing else.
pub const KEY_HEADER: &str = "front-end-key";

/// `None` until a catalog has answered.
#[derive(Debug, Default)]
pub struct FrontEnds(RwLock<Option<FrontEndSettings>>);

impl FrontEnds {
    pub fn update(&self, settings: FrontEndSettings) {
        *self.0.write().unwrap_or_else(PoisonError::into_inner) = Some(settings);
    }

    fn read(&self, test: impl FnOnce(&FrontEndSettings) -> bool) -> Option<bool> {
        let settings = self.0.read().unwrap_or_else(PoisonError::into_inner);
        settings.as_ref().map(test)
    }

    pub fn lists(&self, origin: &str) -> bool {
        self.read(|settings| settings.lists_front_end(origin)) == Some(true)
    }

    pub fn check_key(&self, key: &[u8]) -> Result<(), Problem> {
        match self.read(|settings| settings.has_key(key)) {
            Some(true) => Ok(()),
            Some(false) => Err(Problem::new(ProblemType::Unauthenticated).detail(
                "Front-End-Key is wrong, or has been replaced. POST /admin/v1/shop/front-end-key returns a new one.",
            )),
            None => Err(Problem::new(ProblemType::Unavailable)
                .detail("This edge cannot check Front-End-Key yet. Repeat the request in a second.")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_not_called_wrong_because_no_catalog_has_sent_it() {
        let front_ends = FrontEnds::default();
        assert_eq!(front_ends.check_key(b"key").unwrap_err().status, 503);
        front_ends.update(FrontEndSettings::default());
        assert_eq!(front_ends.check_key(b"key").unwrap_err().status, 401);
        let mut settings = FrontEndSettings::default();
        settings.set_key("key");
        front_ends.update(settings);
        assert_eq!(front_ends.check_key(b"key"), Ok(()));
    }
}
