//! Staff who use the dashboard and its API.

use deploy_api::ProcessKind;
use reqwest::Method;
use serde_json::json;
use storefront_token::{Claims, Kind, Permission};
use test_support::{Client, Reply, Staff, field};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{running::Running, stores::sql};

/// A signed-in colleague with a role of the shop.
pub(crate) fn hire(running: &Running, role: &str) -> Staff {
    let id = Uuid::new_v4();
    let hire = format!(
        "insert into staff (id, name, email, role) values ('{id}', '{role}', '{id}@example.org', '{role}');
         insert into staff_session (hash, staff_id) values (sha256('{id}'), '{id}')"
    );
    sql(running, "accounts", &hire);
    Staff::signed_in(running.address(ProcessKind::Admin), id)
}

/// A colleague with a browser without scripts.
pub(crate) struct Dashboard(Client);

/// The secret of a new API key with all permissions.
pub(crate) async fn api_key(running: &Running) -> String {
    // The key needs a creator. It must not stay, because `create-owner` refuses a second owner.
    let creator = Uuid::new_v4();
    let add = format!(
        "insert into staff (id, name, email, role) values ('{creator}', 'Pat', '{creator}@example.org', 'owner')"
    );
    sql(running, "accounts", &add);
    let key = json!({"name": "till", "permissions": Permission::ALL, "days": 1});
    let permissions = Permission::ALL.iter().copied().collect();
    let now = OffsetDateTime::now_utc();
    let home = "eu".parse().unwrap();
    let claims = Claims::of_staff(Kind::Staff, creator, permissions, &home, now);
    let token = running.keys("staff").sign(&claims);
    let accounts = Staff::new(running.address(ProcessKind::Accounts), token);
    let created = accounts.post("api-keys", key).await;
    let remove = format!("delete from staff where id = '{creator}'");
    sql(running, "accounts", &remove);
    let key = created.expect(201).json();
    key["secret"].as_str().unwrap().to_owned()
}

impl Dashboard {
    /// Signs in with an API key.
    pub(crate) async fn open(running: &Running) -> Self {
        let cookie = format!("staff={}", api_key(running).await);
        Self(
            running
                .client(ProcessKind::Admin)
                .with_header("cookie", cookie),
        )
    }

    pub(crate) async fn page(&self, path: &str) -> String {
        self.0.get(path).await.expect(200).html()
    }

    /// Uploads the file that buyers of a SKU get.
    pub(crate) async fn upload(&self, path: &str, name: &str, content: &[u8]) {
        let target = format!("{path}/file");
        self.upload_to(path, &target, (name, "application/pdf"), content)
            .await;
    }

    pub(crate) async fn upload_to(
        &self,
        path: &str,
        target: &str,
        file: (&str, &str),
        content: &[u8],
    ) {
        self.send_file(path, target, file, content)
            .await
            .expect(303);
    }

    /// Submits the upload form of a page, and returns the response.
    pub(crate) async fn send_file(
        &self,
        path: &str,
        target: &str,
        (name, media_type): (&str, &str),
        content: &[u8],
    ) -> Reply {
        let page = self.page(path).await;
        assert!(page.contains(&format!("action=\"/do{target}\"")), "{page}");
        let head = format!(
            "--part\r\ncontent-disposition: form-data; name=\"file\"; filename=\"{name}\"\r\ncontent-type: {media_type}\r\n\r\n"
        );
        let body = [head.as_bytes(), content, b"\r\n--part--\r\n"].concat();
        let request = self.0.request(Method::POST, &format!("/do{target}"));
        let media_type = "multipart/form-data; boundary=part";
        request.header("content-type", media_type).body(body).await
    }

    /// Uploads an export of Shopify. Returns the path of its preview, and that page once it is ready.
    pub(crate) async fn preview_export(&self, target: &str, export: &str) -> (String, String) {
        let file = ("export.csv", "text/csv");
        let sent = self.send_file("/customers/import", target, file, export.as_bytes());
        let path = sent.await.expect(303).location().to_owned();
        let preview = self.finished_export(&path).await;
        (path, preview)
    }

    /// Confirms the preview at `path`, and returns the result.
    pub(crate) async fn apply_export(&self, path: &str, typed: &[(&str, &str)]) -> String {
        let import = path.replace("s/imports/", "-imports/");
        self.submit_to(path, &format!("{import}/apply"), typed)
            .await;
        self.finished_export(path).await
    }

    async fn finished_export(&self, path: &str) -> String {
        test_support::eventually("the end of an import's work", async || {
            let page = self.page(path).await;
            (!page.contains("The work goes on")).then_some(page)
        })
        .await
    }

    /// Submits the form of a page that has these fields. Returns the next page.
    pub(crate) async fn submit(
        &self,
        order: &str,
        command: &str,
        typed: &[(&str, &str)],
    ) -> String {
        self.submit_to(order, &format!("{order}/{command}"), typed)
            .await
    }

    pub(crate) async fn submit_to(
        &self,
        path: &str,
        target: &str,
        typed: &[(&str, &str)],
    ) -> String {
        let page = self.page(path).await;
        let action = format!("action=\"/do{target}\"");
        let forms = page.split(&action).skip(1);
        let mut forms = forms.filter_map(|rest| rest.split("</form>").next());
        let has_all = |form: &&str| {
            let has = |(name, _): &(&str, &str)| form.contains(&format!("name=\"{name}\""));
            typed.iter().all(has)
        };
        let form = forms.find(has_all);
        let form = form.unwrap_or_else(|| panic!("no form for {target}: {page}"));
        let hidden = ["_key", "_next", "_done"].map(|name| (name, field(form, name)));
        let version = form
            .contains("name=\"_version\" value")
            .then(|| ("_version", field(form, "_version")));
        let fields = hidden.iter().chain(&version).chain(typed);
        let body: Vec<_> = fields
            .map(|(name, value)| format!("{name}={}", value.replace(' ', "+")))
            .collect();
        let body = body.join("&");
        let target = format!("/do{target}");
        let mut reply = self.0.encoded_form(&target, &body).await;
        // A form that refunds money shows its preview first.
        if reply.status == 200 {
            let confirmed = format!("{body}&_confirmed={}", field(&reply.text, "_confirmed"));
            reply = self.0.encoded_form(&target, &confirmed).await;
        }
        self.page(reply.expect(303).location()).await
    }
}
