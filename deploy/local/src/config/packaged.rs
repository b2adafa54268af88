//! The user and the folders of the Debian package.

use std::path::Path;

use deploy_api::installation::home;

pub(crate) const USER: &str = "storefront";
pub(crate) const PROGRAM: &str = "/usr/lib/storefront/storefront";
pub(crate) const HOME: &str = "/var/lib/storefront";
pub(crate) const SETTINGS: &str = "/etc/storefront/shop.env";
pub(crate) const BACKUPS: &str = "/var/backups/storefront";

/// Also restarts a demo that runs.
pub(crate) const START: &str = "systemctl enable storefront && systemctl restart storefront";

/// True if this process acts on the packaged shop.
pub(crate) fn is_home() -> bool {
    home() == Path::new(HOME)
}
