//! How the shop can reach its customers.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The channels besides e-mail, which every shop has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Channels {
    pub has_sms: bool,
}

impl Channels {
    pub fn new(has_sms: bool) -> Self {
        Self { has_sms }
    }
}
