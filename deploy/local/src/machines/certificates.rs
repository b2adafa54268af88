//! The edge's public certificates. A new machine begins with those of the shop, because Let's Encrypt
//! issues only five for a name in a week.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::Context;
use serde::{Deserialize, Serialize};

use super::system::{self, Reader};
use crate::launcher::stores::names_in;

/// Each file has a private key and its chain.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Certificates(BTreeMap<String, String>);

fn is_certificate(name: &str) -> bool {
    name.ends_with(".pem") && !name.contains('/')
}

impl Certificates {
    pub(super) fn read(folder: &Path) -> anyhow::Result<Self> {
        let mut all = BTreeMap::new();
        for name in names_in(folder)?
            .into_iter()
            .filter(|name| is_certificate(name))
        {
            let file = folder.join(&name);
            let text = fs::read_to_string(&file).with_context(|| file.display().to_string())?;
            all.insert(name, text);
        }
        Ok(Self(all))
    }

    /// An edge keeps those that it has.
    pub(super) fn give_to(&self, edge: &Path) -> anyhow::Result<()> {
        for (name, text) in self.0.iter().filter(|(name, _)| is_certificate(name)) {
            let file = edge.join(name);
            if !file.exists() {
                system::put(&file, text.as_bytes(), Reader::Root)?;
            }
        }
        system::give_to_services(edge)
    }
}
