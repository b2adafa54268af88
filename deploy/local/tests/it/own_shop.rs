//! Tests that start a shop of their own. They run one at a time, after the shared shop has stopped.

mod audit;
mod country;
mod every_drill;
mod harmless;
mod installed;
mod launcher;
mod membership;
mod quickstart;
mod readme;
mod real_shop;
mod released_shop;
mod start;
mod statements;
mod themes_and_cards;
