//! The logos of documents, as a PDF needs them.

use std::collections::BTreeMap;

use catalog_api::CatalogClient;
use paper::Image;
use storefront_service::background_context;

/// Images by their URL. `None`: the PDF has no logo, because it is at another site or no catalog
/// answers.
#[derive(Clone, Default)]
pub(crate) struct Logos(BTreeMap<String, Option<Image>>);

impl Logos {
    /// Asks once for each logo.
    pub(crate) async fn load(&mut self, catalog: &CatalogClient, src: Option<&str>) {
        let Some(src) = src.filter(|src| !self.0.contains_key(*src)) else {
            return;
        };
        let file = catalog.image(&background_context(), src).await;
        let image = file.ok().flatten().and_then(Image::read);
        self.0.insert(src.to_owned(), image);
    }

    pub(super) fn get(&self, src: &str) -> Option<&Image> {
        self.0.get(src)?.as_ref()
    }
}
