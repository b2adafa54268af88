//! The public API as a program uses it.

use std::time::Duration;

use deploy_api::{ProcessKind, Topology};
use serde_json::{Value, json};
use storefront_types::{Problem, ProblemType};
use test_support::{Client, Reply, Request, Shopper, eventually};

use crate::{mailbox::new_email, running::Running};

/// An unknown code counts as a guess, and a session has only ten. So a test that waits until the shop
/// knows a new code asks at this pace.
pub(crate) const BETWEEN_GUESSES: Duration = Duration::from_secs(1);

/// The edges of a shop.
pub(crate) struct Api {
    pub(crate) edges: Vec<String>,
    visitor: Shopper,
}

impl Api {
    pub(crate) fn new(running: &Running) -> Self {
        Self::of(&running.topology())
    }

    pub(crate) fn of(topology: &Topology) -> Self {
        let edges = topology.http_of(ProcessKind::Edge);
        let visitor = Shopper::new(&edges[0], "");
        Self { edges, visitor }
    }

    /// A visitor without a session.
    pub(crate) fn at(&self, edge: usize) -> Shopper {
        self.visitor.at(&self.edges[edge])
    }

    /// The shopper with this token, at the first edge.
    pub(crate) fn session(&self, token: &str) -> Shopper {
        Shopper::new(&self.edges[0], token)
    }

    pub(crate) async fn register(&self) -> Shopper {
        self.register_at(0).await
    }

    pub(crate) async fn register_at(&self, edge: usize) -> Shopper {
        let user = registration(&self.at(edge)).await.expect(201).json();
        Shopper::new(&self.edges[edge], user["session_token"].as_str().unwrap())
    }

    /// A new guest with one line in the cart.
    pub(crate) async fn guest(&self, edge: usize, sku: &str, quantity: u32) -> Shopper {
        let added = self.at(edge).add(sku, quantity).await.expect(200);
        self.session_of(edge, &added).unwrap()
    }

    /// Like [`Self::guest`] with one unit, during a fault.
    pub(crate) async fn try_guest(&self, edge: usize, sku: &str) -> Option<Shopper> {
        let added = if_success(self.at(edge).add(sku, 1)).await?;
        self.session_of(edge, &added)
    }

    fn session_of(&self, edge: usize, added: &Reply) -> Option<Shopper> {
        let token = added.header("session-token");
        (!token.is_empty()).then(|| Shopper::new(&self.edges[edge], token))
    }

    /// Waits until a cart has these lines, at every edge.
    pub(crate) async fn cart_is(&self, shopper: &Shopper, lines: &[(&str, u64)]) {
        let mut wanted = lines.to_vec();
        wanted.sort();
        for edge in &self.edges {
            eventually(&format!("{wanted:?} at {edge}"), async || {
                let cart = try_read(&shopper.at(edge), "/v1/cart").await?;
                let mut found = Vec::new();
                for line in cart["lines"].as_array()? {
                    found.push((line["sku"].as_str()?, line["quantity"].as_u64()?));
                }
                found.sort();
                (found == wanted).then_some(())
            })
            .await;
        }
    }

    /// Waits until every edge shows a price, in minor units.
    pub(crate) async fn price_is(&self, handle: &str, amount: u64) {
        for edge in 0..self.edges.len() {
            eventually(&format!("the new price at edge {edge}"), async || {
                let product = try_read(&self.at(edge), &format!("/v1/products/{handle}")).await?;
                (product["variants"][0]["price"]["amount"] == amount).then_some(())
            })
            .await;
        }
    }
}

pub(crate) fn registration(shopper: &Shopper) -> Request {
    let user = json!({"email": new_email(), "phone_number": "+4930123456"});
    shopper.post("/v1/users/register", user)
}

/// For a poll that tolerates any failure.
pub(crate) async fn if_success(request: Request) -> Option<Reply> {
    request.try_send().await.ok().filter(Reply::is_success)
}

pub(crate) async fn try_read(client: &Client, path: &str) -> Option<Value> {
    Some(if_success(client.get(path)).await?.json())
}

pub(crate) async fn problem(request: Request) -> (ProblemType, Problem) {
    let reply = request.await;
    let media_type = reply.header("content-type");
    assert_eq!(media_type, "application/problem+json", "{reply}");
    let problem: Problem = reply.parse();
    assert_eq!(problem.status, reply.status);
    (problem.kind().unwrap(), problem)
}

pub(crate) async fn named(request: Request) -> String {
    let (kind, problem) = problem(request).await;
    assert_eq!(kind, ProblemType::InvalidRequest, "{problem:?}");
    problem.invalid_params[0].name.clone()
}
