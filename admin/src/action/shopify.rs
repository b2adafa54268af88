//! Uploads an export of Shopify's customers or orders, and leads to its preview.

use axum::{body::Body, extract::DefaultBodyLimit};
use futures_util::StreamExt;
use http::{Method, Request};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::{
    Next, Refused, Sender,
    upload::{first_part, parts_of},
};
use crate::{
    resource::Resource,
    shopify_upload::{Import, Kind, MAX_EXPORT_BYTES, Upload},
};

/// So that the encoded name fits into a query.
const MAX_NAME_CHARS: usize = 150;

impl Sender<'_> {
    pub(super) async fn preview_export(
        &self,
        kind: Kind,
        mut request: Request<Body>,
    ) -> Result<Next, Refused> {
        // A file that is too large is read on, so that the browser shows the refusal.
        DefaultBodyLimit::max(2 * MAX_EXPORT_BYTES).apply(&mut request);
        let headers = request.headers().clone();
        let mut parts = parts_of(request).await?;
        let part = first_part(&mut parts).await?;
        let name = part.file_name().unwrap_or_default();
        let name: String = name.chars().take(MAX_NAME_CHARS).collect();
        let name = utf8_percent_encode(&name, NON_ALPHANUMERIC).to_string();
        let target = format!("{}?file_name={name}", kind.imports);
        let upload = Upload {
            services: self.services,
            context: self.context,
            headers: &headers,
            kind,
        };
        let file = part.map(Result::ok).boxed();
        let answer = Refused::unless_success(upload.send(&target, file).await?)?;
        let import: Import = Resource::new(&Method::POST, kind.imports, &answer).parse()?;
        Ok(Next::Link(format!("{}/{}", kind.page, import.id)))
    }
}
