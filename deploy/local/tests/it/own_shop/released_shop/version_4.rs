//! The kinds of data that format version 4 added.

mod backorders;
mod content;
mod credit;
mod drafts;
mod imports;
mod sales_tax;
mod settings;

use deploy_api::ProcessKind::{Accounts, Catalog, Notifications, Orders};
use serde_json::{Value, json};

use self::{
    backorders::Backorders, content::Content, credit::Credit, drafts::Drafts, imports::Imports,
    sales_tax::SalesTax,
};
use crate::{running::Running, shop::Api};

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Version4 {
    backorders: Backorders,
    content: Content,
    credit: Credit,
    drafts: Drafts,
    imports: Imports,
    sales_tax: SalesTax,
}

impl Version4 {
    /// Needs the market of the marketplace, and the imported customers.
    pub(super) async fn fill(running: &Running) -> Self {
        settings::fill(running).await;
        Self {
            backorders: Backorders::fill(running).await,
            content: Content::fill(running).await,
            credit: Credit::fill(running).await,
            drafts: Drafts::fill(running).await,
            imports: Imports::fill(running).await,
            sales_tax: SalesTax::fill(running).await,
        }
    }

    /// A backup has all of this too.
    pub(super) async fn read_as_staff(&self, running: &Running) -> Value {
        let owned = |paths: &[&str]| Vec::from_iter(paths.iter().map(ToString::to_string));
        let mut found = json!({});
        for (service, paths) in [
            (Orders, self.backorders.paths()),
            (Catalog, self.content.paths()),
            (Orders, self.credit.paths()),
            (Orders, self.drafts.paths()),
            (Orders, self.sales_tax.paths()),
            (Orders, owned(&["order-imports"])),
            (Accounts, owned(&["customer-imports"])),
            (Orders, owned(&settings::PATHS)),
            (
                Notifications,
                owned(&["merchant-notifications", "newsletter"]),
            ),
        ] {
            let staff = running.staff(service);
            for path in paths {
                found[&path] = staff.get(&path).await.json();
            }
        }
        found
    }

    pub(super) async fn read_as_shoppers(&self, running: &Running) -> Value {
        let api = Api::new(running);
        json!({
            "content": Content::read(&api).await,
            "credit": self.credit.read(&api).await,
            "drafts": self.drafts.read(&api).await,
        })
    }

    /// Continues what the release began.
    pub(super) async fn sell_on(&self, running: &Running, provider: &str) {
        let Self {
            backorders,
            content,
            credit,
            drafts,
            imports,
            sales_tax,
        } = self;
        drafts.sell_on(running, provider).await;
        backorders.sell_on(running).await;
        content.sell_on(running).await;
        credit.sell_on(running).await;
        imports.sell_on(running).await;
        sales_tax.sell_on(running).await;
    }
}
