//! The certificate files of a process, as they were loaded last.

use std::sync::{Arc, PoisonError, RwLock};

use crate::{
    TlsError, TlsPaths,
    files::{Loaded, Stamp},
    reload::Reloadable,
};

#[derive(Debug)]
pub(crate) struct CurrentFiles {
    paths: TlsPaths,
    current: RwLock<Arc<Loaded>>,
}

impl CurrentFiles {
    pub(crate) fn open(paths: TlsPaths) -> Result<Self, TlsError> {
        let loaded = paths.load()?;
        Ok(Self {
            paths,
            current: RwLock::new(Arc::new(loaded)),
        })
    }

    pub(crate) fn paths(&self) -> &TlsPaths {
        &self.paths
    }

    pub(crate) fn current(&self) -> Arc<Loaded> {
        self.current
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }
}

impl Reloadable for CurrentFiles {
    fn stamp(&self) -> Stamp {
        self.paths.stamp()
    }

    fn publish_metrics(&self) {
        if let Some(not_after) = self.current().not_after {
            metrics::gauge!("tls_certificate_not_after_seconds").set(not_after as f64);
        }
        if let Some(not_after) = self.current().ca_not_after {
            metrics::gauge!("tls_ca_not_after_seconds").set(not_after as f64);
        }
    }

    fn reload(&self) -> bool {
        let old = self.current();
        let loaded = self.paths.load().and_then(|new| {
            if new.name == old.name {
                return Ok(new);
            }
            Err(TlsError::OtherName {
                path: self.paths.cert.clone(),
                found: new.name,
                wanted: old.name.to_string(),
            })
        });
        match loaded {
            Ok(new) => {
                tracing::info!(name = %new.name, not_after = new.not_after, "loaded new certificates");
                let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
                *current = Arc::new(new);
                true
            }
            Err(error) => {
                tracing::error!(%error, "cannot load the new certificates; the old ones stay in use");
                false
            }
        }
    }
}
