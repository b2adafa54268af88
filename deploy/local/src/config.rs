//! What a shop is made of: its settings, topology, secrets and folders. Nothing here starts a process.

pub(crate) mod container_secrets;
pub(crate) mod new_region;
pub(crate) mod packaged;
pub(crate) mod repository;
pub(crate) mod secrets;
pub(crate) mod settings;
pub(crate) mod topology;
pub(crate) mod topology_dir;
pub(crate) mod wiring;
