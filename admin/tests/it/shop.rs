//! A dashboard with mocks of the services, and a browser without scripts.

use std::sync::{Arc, Mutex, MutexGuard};

use admin::{Config, run};
use axum::Router;
use clap::Parser;
use http::Method;
use serde_json::{Value, json};
use storefront_service::Listeners;
use storefront_token::Permission;
use test_support::{Client, Reply, serve_mock};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    example::UUID_PREFIX,
    mock::{Services, Shared, answer},
};

pub(crate) struct Shop {
    services: Shared,
    /// It sends a fixed session, and keeps no cookies.
    pub(crate) browser: Client,
    _stop: DropGuard,
}

impl Shop {
    pub(crate) async fn start(answers: &[(&str, u16, Value)]) -> Self {
        Self::start_with(answers, &[]).await
    }

    pub(crate) async fn start_with(answers: &[(&str, u16, Value)], flags: &[&str]) -> Self {
        let token = json!({"token": "t", "expires_in_s": 600, "name": "Ada", "role": "owner", "own_role": null,
            "permissions": Permission::ALL});
        let mut services = Services::default();
        services.set("POST token", 200, token);
        for (request, status, answer) in answers {
            services.set(request, *status, answer.clone());
        }
        let services = Arc::new(Mutex::new(services));
        test_support::skip_contract_checks();
        let app = Router::new()
            .fallback(answer)
            .with_state(Arc::clone(&services));
        let peers = serve_mock(app).await;
        let names = ["accounts", "orders", "catalog", "edges", "notifications"];
        let arguments = names
            .iter()
            .flat_map(|name| [format!("--{name}"), peers.clone()])
            .chain(flags.iter().map(|flag| (*flag).to_owned()));
        let config = Config::parse_from(["admin".to_owned()].into_iter().chain(arguments));
        let listeners = Listeners::loopback().await.unwrap();
        let browser = Client::new(listeners.http_addr().unwrap()).with_header("cookie", "staff=s");
        let stop = CancellationToken::new();
        tokio::spawn(run(config, listeners, stop.clone()));
        Self {
            services,
            browser,
            _stop: stop.drop_guard(),
        }
    }

    pub(crate) fn services(&self) -> MutexGuard<'_, Services> {
        self.services.lock().unwrap()
    }

    /// The browser sends this header from now on.
    pub(crate) fn set_header(&mut self, name: &'static str, value: &str) {
        self.browser = self.browser.clone().with_header(name, value);
    }

    /// Returns a page with any status.
    pub(crate) async fn see(&self, path: &str) -> Reply {
        readable(self.browser.get(path).await)
    }

    pub(crate) async fn open(&self, path: &str) -> Reply {
        self.see(path).await.expect(200)
    }

    /// Opens a page, types into fields of the form with this target, and submits it.
    pub(crate) async fn submit(&self, path: &str, target: &str, typed: &[(&str, &str)]) -> Reply {
        let page = self.open(path).await;
        self.submit_on(&page, target, typed).await
    }

    /// Types into fields of a form, and submits it. An unknown name adds a field, as a button does.
    pub(crate) async fn submit_on(
        &self,
        page: &Reply,
        target: &str,
        typed: &[(&str, &str)],
    ) -> Reply {
        let mut fields = fields(&page.text, target);
        for (name, text) in typed {
            let mut known = fields.iter_mut().filter(|(field, _)| field == name);
            match known.next() {
                Some((_, value)) => (*text).clone_into(value),
                None => fields.push(((*name).to_owned(), (*text).to_owned())),
            }
        }
        self.post(target, fields).await
    }

    /// Submits a form that refunds money, and confirms its preview.
    pub(crate) async fn confirm_on(
        &self,
        page: &Reply,
        target: &str,
        typed: &[(&str, &str)],
    ) -> Reply {
        let preview = self.submit_on(page, target, typed).await;
        preview.has("name=\"_confirmed\"");
        self.submit_on(&preview, target, &[]).await
    }

    pub(crate) async fn post(&self, target: &str, fields: Vec<(String, String)>) -> Reply {
        readable(self.browser.form(target, fields).await)
    }

    /// Uploads a file, as the form of a browser does.
    pub(crate) async fn upload(&self, target: &str, name: &str, file: &str) -> Reply {
        let head = format!(
            "Content-Disposition: form-data; name=\"file\"; filename=\"{name}\"\r\nContent-Type: text/csv"
        );
        let body = format!("--end\r\n{head}\r\n\r\n{file}\r\n--end--\r\n");
        let request = self.browser.request(Method::POST, target);
        let kind = "multipart/form-data; boundary=end";
        readable(request.header("content-type", kind).body(body).await)
    }

    /// The last body that the services got for a request.
    pub(crate) fn got(&self, request: &str) -> Option<Value> {
        let services = self.services.lock().unwrap();
        let mut got = services.got.iter().rev();
        got.find(|(known, _)| known == request)
            .map(|(_, body)| body.clone())
    }
}

/// Unescapes slashes, and shortens the ids of the mock.
fn readable(mut page: Reply) -> Reply {
    page.text = page.html().replace(UUID_PREFIX, "");
    if let Some(next) = page.headers.get_mut("location") {
        let short = next.to_str().unwrap().replace(UUID_PREFIX, "");
        *next = short.parse().unwrap();
    }
    page
}

fn unescaped(text: &str) -> String {
    [
        ("&lt;", "<"),
        ("&gt;", ">"),
        ("&quot;", "\""),
        ("&#34;", "\""),
        ("&#x27;", "'"),
        ("&#39;", "'"),
        ("&amp;", "&"),
    ]
    .iter()
    .fold(text.to_owned(), |text, (code, sign)| {
        text.replace(code, sign)
    })
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let rest = tag.split_once(&format!(" {name}=\""))?.1;
    Some(unescaped(rest.split_once('"')?.0))
}

/// The fields that a browser sends for a form, with the values of the page.
fn fields(html: &str, target: &str) -> Vec<(String, String)> {
    let begin = html.find(&format!("action=\"{target}\""));
    let begin = begin.unwrap_or_else(|| panic!("no form for {target}: {html}"));
    let form = html[begin..].split("</form>").next().unwrap();
    let id = html[..begin]
        .rfind('<')
        .and_then(|tag| attribute(&html[tag..begin], "id"));
    // Some fields of a form are elsewhere on the page.
    let others = id.map(|id| format!(" form=\"{id}\"")).into_iter();
    let others = others.flat_map(|mark| {
        html[..begin]
            .split('<')
            .filter(move |tag| tag.contains(&mark))
    });
    let mut fields = Vec::new();
    let mut choice = None;
    for part in others.chain(form.split('<').skip(1)) {
        let (tag, text) = part.split_once('>').unwrap_or((part, ""));
        let name = attribute(tag, "name");
        let value = attribute(tag, "value");
        let is_choice = tag.contains("type=\"checkbox\"") || tag.contains("type=\"radio\"");
        if tag.contains(" disabled") || is_choice && !tag.contains(" checked") {
            continue;
        }
        if tag.starts_with("input") {
            let otherwise = if is_choice { "on" } else { "" };
            fields.extend(name.map(|name| (name, value.unwrap_or_else(|| otherwise.to_owned()))));
        } else if tag.starts_with("textarea") {
            fields.extend(name.map(|name| (name, unescaped(text))));
        } else if tag.starts_with("select") {
            fields.extend(name.map(|name| (name, String::new())));
            choice = Some(false);
        } else if tag.starts_with("option") {
            let is_selected = tag.contains(" selected");
            if (is_selected || choice == Some(false))
                && let Some((_, chosen)) = fields.last_mut()
            {
                *chosen = value.unwrap_or_else(|| unescaped(text));
                choice = Some(true);
            }
        }
    }
    fields
}
