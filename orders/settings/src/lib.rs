//! The merchant's settings: markets, taxes, shipping, discounts, the business, and assistants.

mod app;
mod assistants;
mod business;
mod jobs;
mod routes;
mod store;

pub use app::App;
pub use assistants::AssistantStore;
pub use business::{BusinessStore, Known};
pub use jobs::{start_early_jobs, start_jobs};
pub use routes::routes;
pub use store::{CurrentSettings, SettingStore};
