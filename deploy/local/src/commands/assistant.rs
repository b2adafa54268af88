//! The profiles of assistants that edges know without a fetch.

use deploy_api::assistant::{PROFILE, PROFILES_FILE, profile};
use serde_json::json;

use super::Nodes;

impl Nodes<'_> {
    /// Returns the path of the file. What people have added to it stays.
    pub(super) fn platform_profiles(&self) -> anyhow::Result<String> {
        let file = self.dir.data_of(PROFILES_FILE);
        if !file.exists() {
            std::fs::create_dir_all(self.dir.data_of(""))?;
            std::fs::write(&file, format!("{:#}\n", json!({PROFILE: profile()})))?;
        }
        Ok(file.to_string_lossy().into_owned())
    }
}
