//! Forwards a file of redirects, and shows the report.

use axum::{
    body::Body,
    extract::{FromRequest, Multipart},
};
use http::{HeaderMap, HeaderValue, Method, Request, header};
use minijinja::context;
use storefront_types::ProblemType;

use super::{Next, Refused, Sender, upload::read_file};
use crate::{forward::MAX_UPLOAD_BYTES, i18n::t, resource::Resource, templates};

pub(super) const PATH: &str = "redirects/import";

impl Sender<'_> {
    pub(super) async fn import_redirects(&self, request: Request<Body>) -> Result<Next, Refused> {
        let parts = Multipart::from_request(request, &()).await;
        let mut parts = parts.map_err(|_| Refused::broken_file())?;
        let part = parts
            .next_field()
            .await
            .ok()
            .flatten()
            .ok_or_else(Refused::broken_file)?;
        let file = read_file(part).await.map_err(|_| Refused::broken_file())?;
        if file.len() > MAX_UPLOAD_BYTES {
            return Err(Refused::new(
                ProblemType::BodyTooLarge,
                t!("redirects-large-file"),
            ));
        }
        let csv = HeaderValue::from_static("text/csv");
        let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, csv)]);
        let answer = self.ask(&Method::POST, PATH, headers, file).await?;
        if !answer.status.is_success() {
            let problem = serde_json::from_slice(&answer.body).unwrap_or_default();
            return Err(Refused(answer.status, problem));
        }
        let report = Resource::new(&Method::POST, PATH, &answer).to_value();
        let page = templates::render("redirects_report.html", context! { report });
        Ok(Next::Page(page))
    }
}
