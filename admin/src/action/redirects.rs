//! Forwards a file of redirects, and shows the report.

use axum::body::Body;
use http::{Method, Request};
use minijinja::context;

use super::{Next, Refused, Sender};
use crate::{forward::MAX_UPLOAD_BYTES, i18n::t, resource::Resource, templates};

pub(super) const PATH: &str = "redirects/import";

impl Sender<'_> {
    pub(super) async fn import_redirects(&self, request: Request<Body>) -> Result<Next, Refused> {
        let too_large = t!("redirects-large-file");
        let answer = self
            .upload_csv(&Method::POST, PATH, request, MAX_UPLOAD_BYTES, too_large)
            .await?;
        let report = Resource::new(&Method::POST, PATH, &answer).to_value();
        let page = templates::render("redirects_report.html", context! { report });
        Ok(Next::Page(page))
    }
}
