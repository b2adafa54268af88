//! What differs between the import of customers and that of orders.

use futures_util::future::BoxFuture;
use shopify::{Export, ImportReport};
use storefront_service::database::Held;
use storefront_types::Message;
use tokio::sync::Notify;

use crate::reader::StoredFile;

#[derive(Clone, Copy, Debug)]
pub struct Mode {
    /// Only reports what would change.
    pub is_preview: bool,
    /// The merchant can prove the consents to email marketing in the file.
    pub has_consent_proof: bool,
}

/// A service that stores one kind of record. Its database has the tables `export_import` and
/// `export_import_part`.
pub trait Destination: Send + Sync + 'static {
    type Record: Send + Sync + 'static;

    /// In the audit log.
    const NAME: &'static str;

    /// The path of an import in the admin API, without its id.
    const PATH: &'static str;

    /// Wakes the job of this process.
    fn queued() -> &'static Notify;

    fn open(file: StoredFile) -> Result<Export<StoredFile, Self::Record>, Message>;

    fn connection(&self) -> BoxFuture<'_, Result<Held, sqlx::Error>>;

    /// Stores a batch, and counts its records. A batch can come twice.
    fn store<'a>(
        &'a self,
        records: &'a [Self::Record],
        mode: Mode,
    ) -> BoxFuture<'a, Result<ImportReport, sqlx::Error>>;
}
