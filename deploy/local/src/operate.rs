//! What an operator does with a real shop: set it up, check it, save and restore it, and move its regions.

pub(crate) mod archive;
pub(crate) mod backup;
pub(crate) mod disk;
pub(crate) mod doctor;
pub(crate) mod findings;
pub(crate) mod hand_over;
pub(crate) mod init;
pub(crate) mod payment_provider;
pub(crate) mod real_shop;
pub(crate) mod region;
pub(crate) mod replace;
pub(crate) mod restore;
pub(crate) mod resume;
pub(crate) mod upkeep;
