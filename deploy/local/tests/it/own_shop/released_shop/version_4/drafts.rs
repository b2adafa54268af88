//! A draft in each state.

use deploy_api::ProcessKind::Orders;
use reqwest::Method;
use serde_json::{Value, json};
use test_support::{Request, Shopper, address};

use crate::{
    own_shop::released_shop::requests::{
        accepted, buy_by_card, edit, euros, get, id, open_payment_link, pay_on_page, payment_page,
        post, publish, wait_until_paid,
    },
    running::Running,
    shop::Api,
    stores::receive,
};

const DESK: &str = "DESK";
const PRICE: i64 = 10_000;
const DISCOUNT: i64 = 2_500;

#[derive(serde::Serialize, serde::Deserialize)]
pub(super) struct Drafts {
    /// Staff have placed it, with a tax exemption.
    placed: Draft,
    /// The order of `placed`.
    order: String,
    /// Adds a desk to `order`.
    added: Draft,
    deleted: Draft,
    /// Got its discount in a second version.
    edited: Draft,
    /// Session of the customer who has `edited` in the cart.
    customer: String,
    held: Draft,
    /// Session of the customer who is on the payment page for `held`.
    payer: String,
    /// Path at the payment provider.
    payment_page: String,
}

#[derive(serde::Serialize, serde::Deserialize)]
struct Draft {
    path: String,
    link: String,
}

fn fields(mut terms: Value) -> Value {
    terms["delivery_address"] = address("Berlin");
    terms["contact"] = json!({"email": "grace@example.org"});
    terms["currency"] = "EUR".into();
    terms["lines"] = json!([{"sku": DESK, "quantity": 1}]);
    terms
}

fn check_out(payer: &Shopper) -> Request {
    payer.checkout(json!({})).key("desk")
}

impl Draft {
    async fn create(running: &Running, terms: Value) -> Self {
        let draft = post(running, "drafts", fields(terms)).await;
        Self {
            path: format!("drafts/{}", id(&draft)),
            link: draft["payment_link"].as_str().unwrap().to_owned(),
        }
    }

    /// Returns the id of the order.
    async fn place(&self, running: &Running) -> String {
        let staff = running.staff(Orders);
        let path = format!("{}/place", self.path);
        id(&accepted(|| staff.post(&path, json!({})).if_match(1)).await)
    }

    fn delete(&self, running: &Running) -> Request {
        running.staff(Orders).delete(&self.path).if_match(1)
    }

    /// A new customer who has opened the link.
    async fn customer(&self, api: &Api) -> Shopper {
        let customer = api.register().await;
        open_payment_link(&customer, &self.link).await.expect(303);
        customer
    }
}

impl Drafts {
    pub(super) async fn fill(running: &Running) -> Self {
        let desk = json!({"title": "Desk", "variants": {DESK: {"price": euros(PRICE)}}});
        publish(running, desk).await;
        receive(running, DESK, 5).await;
        let api = Api::new(running);

        let placed = Draft::create(running, json!({"tax_exemption": "01-339"})).await;
        let order = placed.place(running).await;
        let terms = json!({"follows": order, "free_shipping": true});
        let added = Draft::create(running, terms).await;
        let deleted = Draft::create(running, json!({})).await;
        deleted.delete(running).await.expect(204);

        let edited = Draft::create(running, json!({})).await;
        let cheaper = fields(json!({"discount": {"amount": DISCOUNT}}));
        edit(&running.staff(Orders), Method::PUT, &edited.path, cheaper).await;
        let customer = edited.customer(&api).await;

        let held = Draft::create(running, json!({})).await;
        let payer = held.customer(&api).await;
        Self {
            placed,
            order,
            added,
            deleted,
            edited,
            customer: customer.token.clone(),
            held,
            payer: payer.token.clone(),
            payment_page: payment_page(check_out(&payer)).await,
        }
    }

    pub(super) fn paths(&self) -> Vec<String> {
        let order = format!("orders/{}", self.order);
        vec!["drafts".to_owned(), self.placed.path.clone(), order]
    }

    pub(super) async fn read(&self, api: &Api) -> Value {
        json!({
            "customer": api.session(&self.customer).get("/v1/cart").await.json(),
            "payer": api.session(&self.payer).get("/v1/cart").await.json(),
        })
    }

    pub(super) async fn sell_on(&self, running: &Running, provider: &str) {
        let api = Api::new(running);
        let refused = self.held.delete(running).await.expect(409);
        refused.has("draft_taken");
        pay_on_page(provider, &self.payment_page).await;
        let paid = id(&accepted(|| check_out(&api.session(&self.payer))).await);
        wait_until_paid(running, &paid).await;
        assert_eq!(get(running, &self.held.path).await["order"]["id"], paid);

        let customer = api.session(&self.customer);
        let bought = buy_by_card(running, &customer).await;
        let bought = get(running, &format!("orders/{bought}")).await;
        assert_eq!(bought["order"]["total"], euros(PRICE - DISCOUNT));
        for ended in [&self.placed, &self.deleted, &self.edited] {
            open_payment_link(&customer, &ended.link).await.expect(409);
        }

        let second = self.added.place(running).await;
        let first = get(running, &format!("orders/{}", self.order)).await;
        assert_eq!(first["followed_by"][0]["id"], second);
    }
}
