//! The background jobs of this feature.

use storefront_service::jobs::Jobs;

use crate::{
    app::App, assistants::AssistantStore, business::BusinessStore, store::CurrentSettings,
};

/// Starts the jobs that must run before the schema is migrated.
pub fn start_early_jobs(jobs: &mut Jobs, app: &App) {
    jobs.start(
        "settings",
        "prices use the last known settings",
        &app.current,
        CurrentSettings::follow,
    );
}

pub fn start_jobs(jobs: &mut Jobs, app: &App) {
    jobs.start(
        "assistants",
        "the settings for assistants are not current",
        &app.assistants,
        AssistantStore::follow,
    );
    jobs.start(
        "business",
        "the details of the business are not current",
        &app.business,
        BusinessStore::follow,
    );
}
