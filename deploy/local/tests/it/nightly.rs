//! Slow tests, which `cargo deploy test --nightly` runs.

mod backup;
mod drills;
mod faults;
mod fresh_machine;
mod goods;
mod ha;
mod harmless;
mod health;
mod images;
mod logs;
mod machine;
mod marketplace;
mod merchant;
mod monday;
mod new_region;
mod packages;
mod passkeys;
mod postgres_versions;
mod problems;
mod purchase;
mod reconcile;
mod seller_money;
mod shoppers;
mod sites;
mod watch;
mod year;
