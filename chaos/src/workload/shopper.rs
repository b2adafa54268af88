//! One shopper, who registers or is a guest, fills a cart, and retries the checkout until the
//! result is known.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use orders_api::{Cart, Order, RegisterResponse, paths};
use serde_json::{Value, json};
use storefront_types::{OrderId, Problem, ProblemType};
use tokio::time::Instant;
use uuid::Uuid;

/// Request timeout. An edge gives up earlier.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);

/// A browser tries the next address of a name if one drops its packets, as that of a lost region can.
/// This leaves time for one lost packet between two continents.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Request timeout of a checkout. An edge keeps it in the waiting line for up to 15 s, and then
/// processes it for up to 15 s.
pub(super) const CHECKOUT_TIMEOUT: Duration = Duration::from_secs(35);

/// After this time in the waiting line of an edge, a shopper tries another edge.
pub(super) const LONGEST_LINE: Duration = Duration::from_secs(60);

/// The header in which a client without cookies receives its session.
pub(super) const SESSION_TOKEN: &str = "session-token";

/// Follows no redirect, because a redirect is the answer to a form.
pub(super) fn edge_client() -> reqwest::ClientBuilder {
    reqwest::Client::builder()
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(storefront_tls::POOL_IDLE_TIMEOUT)
        .redirect(reqwest::redirect::Policy::none())
}

/// The result of a checkout, as the shopper knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckoutResult {
    /// Status 201 or 202.
    Accepted(Uuid),
    /// Status 409 with the problem `insufficient-stock`.
    SoldOut,
    /// No response, or one that leaves the result open.
    Unknown,
}

/// A step before the checkout failed.
#[derive(Debug, thiserror::Error)]
pub enum ShopperError {
    #[error("{edge} did not answer: {source}")]
    NoAnswer {
        edge: String,
        source: reqwest::Error,
    },
    #[error("{edge}{path} answered {status}: {body}")]
    Refused {
        edge: String,
        path: &'static str,
        status: u16,
        body: String,
    },
}

impl ShopperError {
    /// The edge does not serve, so the shopper tries another one. Any other refusal comes from the
    /// shop.
    pub(super) fn is_unavailable(&self) -> bool {
        matches!(
            self,
            Self::NoAnswer { .. }
                | Self::Refused {
                    status: 502..=504,
                    ..
                }
        )
    }
}

/// A place in the waiting line of an edge.
struct Place {
    ticket: String,
    retry_after: Duration,
}

impl Place {
    /// `None` if the response is not about the waiting line.
    async fn of(response: reqwest::Response) -> Option<Self> {
        let retry_after = response
            .headers()
            .get("retry-after")?
            .to_str()
            .ok()?
            .parse()
            .ok()?;
        let problem: Problem = response.json().await.ok()?;
        let ticket = problem.members.get("ticket")?.as_str()?.to_owned();
        Some(Self {
            ticket,
            retry_after: Duration::from_secs(retry_after),
        })
    }
}

#[derive(Clone, Debug)]
pub struct Shopper {
    http: reqwest::Client,
    token: String,
    /// The cart that the shop showed last, until it is bought or sold out.
    cart: Arc<Mutex<Option<OrderId>>>,
}

impl Shopper {
    /// Registers at an edge (`host:port`) with a new e-mail address.
    pub async fn register(http: reqwest::Client, edge: &str) -> Result<Self, ShopperError> {
        let mut shopper = Self {
            http,
            token: String::new(),
            cart: Arc::default(),
        };
        let email = format!("{}@shopper.example", Uuid::new_v4().simple());
        let body = json!({"email": email, "phone_number": "+4930123456"});
        let answer = shopper.post(edge, paths::REGISTER, &body).await?;
        let registered: RegisterResponse =
            answer
                .json()
                .await
                .map_err(|source| ShopperError::NoAnswer {
                    edge: edge.to_owned(),
                    source,
                })?;
        shopper.token = registered.session_token;
        Ok(shopper)
    }

    /// The session of a guest begins with the first product in the cart.
    pub async fn guest(
        http: reqwest::Client,
        edge: &str,
        (sku, quantity): (&str, u32),
    ) -> Result<Self, ShopperError> {
        let mut shopper = Self {
            http,
            token: String::new(),
            cart: Arc::default(),
        };
        let answer = shopper
            .post(
                edge,
                paths::CART_ADD,
                &json!({"sku": sku, "quantity": quantity}),
            )
            .await?;
        let token = answer
            .headers()
            .get(SESSION_TOKEN)
            .and_then(|token| token.to_str().ok());
        let path = paths::CART_ADD;
        let status = answer.status().as_u16();
        let body = "the response has no session".to_owned();
        shopper.token = token
            .ok_or_else(|| ShopperError::Refused {
                edge: edge.to_owned(),
                path,
                status,
                body,
            })?
            .to_owned();
        shopper.see(answer).await;
        Ok(shopper)
    }

    pub fn token(&self) -> &str {
        &self.token
    }

    pub async fn add(&self, edge: &str, sku: &str, quantity: u32) -> Result<(), ShopperError> {
        let line = json!({"sku": sku, "quantity": quantity});
        let answer = self.post(edge, paths::CART_ADD, &line).await?;
        self.see(answer).await;
        Ok(())
    }

    /// Reads the cart again, as the shop asks for after a failover.
    async fn look(&self, edge: &str) {
        let request = self.http.get(format!("http://{edge}{}", paths::CART));
        let request = request.bearer_auth(&self.token).timeout(TIMEOUT);
        // Without a response, the next checkout is refused too.
        if let Ok(answer) = request.send().await {
            self.see(answer).await;
        }
    }

    async fn see(&self, answer: reqwest::Response) {
        let cart = answer.json::<Cart>().await;
        *self.cart() = cart.ok().and_then(|cart| cart.id);
    }

    fn cart(&self) -> MutexGuard<'_, Option<OrderId>> {
        self.cart.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn post(
        &self,
        edge: &str,
        path: &'static str,
        body: &Value,
    ) -> Result<reqwest::Response, ShopperError> {
        let mut request = self
            .http
            .post(format!("http://{edge}{path}"))
            .json(body)
            .timeout(TIMEOUT);
        if !self.token.is_empty() {
            request = request.bearer_auth(&self.token);
        }
        let answer = request
            .send()
            .await
            .map_err(|source| ShopperError::NoAnswer {
                edge: edge.to_owned(),
                source,
            })?;
        let status = answer.status();
        if status.is_success() {
            return Ok(answer);
        }
        let body = answer.text().await.unwrap_or_default();
        Err(ShopperError::Refused {
            edge: edge.to_owned(),
            path,
            status: status.as_u16(),
            body,
        })
    }

    /// Sends one checkout with this idempotency key. While the edge answers `429 waiting-line`, it
    /// repeats the request with the ticket.
    pub async fn check_out(&self, edge: &str, key: &str) -> CheckoutResult {
        let cart = *self.cart();
        let result = self.confirm(edge, key, cart).await;
        result.unwrap_or(CheckoutResult::Unknown)
    }

    /// `None` if the shop asks for another confirmation.
    async fn confirm(
        &self,
        edge: &str,
        key: &str,
        cart: Option<OrderId>,
    ) -> Option<CheckoutResult> {
        let began = Instant::now();
        let mut ticket = None;
        loop {
            match self
                .ask_to_check_out(edge, (key, cart), ticket.as_deref())
                .await
            {
                Ok(result @ (None | Some(CheckoutResult::Unknown))) => return result,
                Ok(result) => {
                    *self.cart() = None;
                    return result;
                }
                Err(place) if began.elapsed() + place.retry_after < LONGEST_LINE => {
                    tokio::time::sleep(place.retry_after).await;
                    ticket = Some(place.ticket);
                }
                Err(_) => return Some(CheckoutResult::Unknown),
            }
        }
    }

    /// Sends one request. The error is the shopper's place in the waiting line.
    async fn ask_to_check_out(
        &self,
        edge: &str,
        (key, cart): (&str, Option<OrderId>),
        ticket: Option<&str>,
    ) -> Result<Option<CheckoutResult>, Place> {
        const UNKNOWN: Option<CheckoutResult> = Some(CheckoutResult::Unknown);
        let mut order = json!({"delivery_address": super::destination::address()});
        if let Some(cart) = cart {
            order["cart_id"] = json!(cart);
        }
        let mut request = self
            .http
            .post(format!("http://{edge}{}", paths::CHECKOUT))
            .bearer_auth(&self.token)
            .header("idempotency-key", key)
            .json(&order)
            .timeout(CHECKOUT_TIMEOUT);
        if let Some(ticket) = ticket {
            request = request.header("waiting-ticket", ticket);
        }
        let Ok(answer) = request.send().await else {
            return Ok(UNKNOWN);
        };
        match answer.status().as_u16() {
            429 => Place::of(answer).await.map_or(Ok(UNKNOWN), Err),
            201 | 202 => Ok(answer.json::<Order>().await.map_or(UNKNOWN, |order| {
                Some(CheckoutResult::Accepted(order.id.uuid()))
            })),
            409 => Ok(answer.json::<Problem>().await.map_or(UNKNOWN, |problem| {
                let is_sold_out = problem.kind() == Some(ProblemType::InsufficientStock);
                is_sold_out.then_some(CheckoutResult::SoldOut)
            })),
            _ => Ok(UNKNOWN),
        }
    }

    /// Tries one edge after the other with the same key, until the result is known. Gives up after
    /// `attempts`. If the shop asks for it after a failover, confirms the cart again with a new key.
    pub async fn check_out_until_known(
        &self,
        edges: &[String],
        first: usize,
        key: &str,
        attempts: usize,
    ) -> CheckoutResult {
        // Another request of this shopper may look at the cart meanwhile, but a key belongs to one cart.
        let mut cart = *self.cart();
        let mut current = key.to_owned();
        for attempt in 0..attempts {
            let edge = &edges[(first + attempt) % edges.len()];
            match self.confirm(edge, &current, cart).await {
                Some(CheckoutResult::Unknown) => {}
                Some(known) => return known,
                None => {
                    self.look(edge).await;
                    cart = *self.cart();
                    current = match cart {
                        Some(cart) if !current.contains(&cart.to_string()) => {
                            format!("{key}-{cart}")
                        }
                        _ => format!("{current}-"),
                    };
                }
            }
        }
        CheckoutResult::Unknown
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::{TcpListener, TcpSocket, TcpStream},
    };

    use super::*;

    /// Gives one response, and returns the request.
    async fn respond(listener: &TcpListener, problem: &Problem) -> String {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = Vec::new();
        // The body of a checkout ends with a nested object.
        while !request.ends_with(b"}}") {
            stream.read_buf(&mut request).await.unwrap();
        }
        let status = problem.status;
        let body = serde_json::to_string(problem).unwrap();
        let head = format!(
            "HTTP/1.1 {status} -\r\nretry-after: 0\r\nconnection: close\r\ncontent-length: {}\r\n\r\n",
            body.len()
        );
        stream.write_all((head + &body).as_bytes()).await.unwrap();
        String::from_utf8(request).unwrap()
    }

    #[tokio::test]
    async fn a_shopper_gives_up_an_edge_that_drops_packets_before_the_request_times_out() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let listener = socket.listen(0).unwrap();
        let edge = listener.local_addr().unwrap();
        // Linux drops further attempts while the backlog is full.
        let _waiting = TcpStream::connect(edge).await.unwrap();
        let http = edge_client().build().unwrap();
        let error = Shopper::register(http, &edge.to_string())
            .await
            .unwrap_err();
        assert!(
            matches!(&error, ShopperError::NoAnswer { source, .. } if source.is_connect()),
            "{error:?}"
        );
    }

    #[tokio::test]
    async fn a_shopper_returns_to_the_waiting_line_with_the_ticket() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let edge = listener.local_addr().unwrap().to_string();
        let shopper = Shopper {
            http: reqwest::Client::new(),
            token: "token".to_owned(),
            cart: Arc::default(),
        };
        let edge_work = async {
            let first = respond(
                &listener,
                &Problem::new(ProblemType::WaitingLine).member("ticket", "17-abc"),
            )
            .await;
            (
                first,
                respond(&listener, &Problem::new(ProblemType::InsufficientStock)).await,
            )
        };
        let (heard, (first, second)) = tokio::join!(shopper.check_out(&edge, "key"), edge_work);
        assert_eq!(heard, CheckoutResult::SoldOut);
        assert!(
            !first.contains("waiting-ticket") && second.contains("waiting-ticket: 17-abc\r\n"),
            "{first}\n{second}"
        );
    }
}
