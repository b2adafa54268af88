//! One visit of a shopper, who looks at a product, fills a cart and checks out. Without a response,
//! the shopper tries another edge with the same key, or leaves.

use std::{sync::Arc, time::Duration};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use time::OffsetDateTime;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use super::{
    Meter, Sale, Shopper,
    assistant::Assistant,
    catalogue::{Offer, product},
    shopper::{CheckoutResponse, CheckoutResult, ShopperError},
};
use crate::history::{Checkout, Line, Look, Out, ShopLine, Writer};

/// Maximum pause of a shopper between two steps.
const THINK_MS: u64 = 400;

/// Number of impatient shoppers in ten. They do not wait for the first response.
const IMPATIENT_OF_TEN: u32 = 2;

/// Number of shoppers in ten who register, which needs PostgreSQL. Guests can buy without it.
const REGISTER_OF_TEN: u32 = 2;

/// Patience of these shoppers.
const PATIENCE: Duration = Duration::from_millis(250);

/// Limit for the attempts of a shopper. The pause between them grows.
const ATTEMPTS: u32 = 8;
const PAUSE: Duration = Duration::from_millis(150);

/// How the goods get into the cart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Guest,
    Account,
    Link,
    Assistant,
}

/// A shopper with a full cart.
struct Filled {
    shopper: Shopper,
    /// The checkout of the assistant that has sent the shopper.
    checkout: Option<String>,
    /// The number of browsers that got this checkout.
    browsers: usize,
}

/// The data for all shoppers.
#[derive(Debug)]
pub(super) struct Shop {
    pub(super) http: reqwest::Client,
    /// `host:port` and region.
    pub(super) edges: Vec<(String, String)>,
    pub(super) offers: Vec<Offer>,
    /// While the sale is open, all shoppers want its product.
    pub(super) sale: Option<Arc<Sale>>,
    pub(super) assistant: Option<Assistant>,
    /// Orders need a payment.
    pub(super) takes_payments: bool,
    pub(super) writer: Writer<ShopLine>,
    pub(super) meter: Arc<Meter>,
    /// When the run began, by the system clock.
    pub(super) began_at: OffsetDateTime,
}

impl Shop {
    pub(super) fn since_began(&self, at: OffsetDateTime) -> u64 {
        u64::try_from((at - self.began_at).whole_nanoseconds()).unwrap_or_default()
    }

    /// Runs the visit of the shopper with this number.
    pub(super) async fn visit(&self, nth: u64, due: Instant, seed: u64) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let near = usize::try_from(nth).unwrap_or_default() % self.edges.len();
        let home = &self.edges[near].1;
        let wanted = self.wanted(&mut random);
        let thinks: Vec<Duration> = (0..2)
            .map(|_| Duration::from_millis(random.random_range(0..THINK_MS)))
            .collect();
        let at = self.look(near, wanted[0].0, due).await;
        tokio::time::sleep(thinks[0]).await;
        let registers = random.random_range(0..10) < REGISTER_OF_TEN;
        let lines: Vec<Line> = wanted
            .iter()
            .map(|(offer, qty)| Line {
                sku: offer.sku.to_string(),
                qty: u64::from(*qty),
            })
            .collect();
        let call = self.meter.now();
        // One in ten shoppers comes through a link, and one from an assistant.
        let way = match nth % 10 {
            3 => Way::Link,
            7 => Way::Assistant,
            _ if registers => Way::Account,
            _ => Way::Guest,
        };
        let (filled, at) = match self.fill(at, &wanted, way).await {
            Ok(filled) => filled,
            Err(missing) => {
                self.meter.note(due, home, "checkout", Some(missing));
                // The checks must know that this shopper wanted to buy.
                let (edge, region) = self.edges[at].clone();
                let home = home.clone();
                let cart = lines.clone();
                let key = Uuid::new_v4().to_string();
                let ret = None;
                let out = Out::Fail;
                let order = None;
                let status = None;
                let line = Checkout {
                    shopper: nth,
                    key,
                    edge,
                    region,
                    home,
                    cart,
                    lines,
                    call,
                    ret,
                    out,
                    order,
                    status,
                };
                return self.writer.write(ShopLine::Checkout(line)).await;
            }
        };
        tokio::time::sleep(thinks[1]).await;
        // If earlier steps were slow, the checkout starts late. This delay counts.
        let intended = (due + thinks[0] + thinks[1]).min(Instant::now());
        let is_impatient = random.random_range(0..10) < IMPATIENT_OF_TEN;
        let comes_back = random.random_bool(0.5);
        let shopper = filled.shopper.clone().paying(self.takes_payments);
        let impatient = is_impatient.then_some(comes_back);
        let order = self.check_out(&shopper, (nth, home, at, lines), intended, impatient);
        let order = order.await;
        if way == Way::Link && self.assistant.is_some() && order.is_some() {
            self.meter.note(Instant::now(), home, "link", None);
        }
        self.ask_assistant(&filled, order, home, at).await;
    }

    /// The assistant must have handed its checkout to one browser, and must see that one's order.
    async fn ask_assistant(&self, filled: &Filled, order: Option<Uuid>, home: &str, at: usize) {
        let (Some(assistant), Some(checkout)) = (&self.assistant, &filled.checkout) else {
            return;
        };
        let began = Instant::now();
        if filled.browsers != 1 {
            let wrong = Some("not one browser got the checkout");
            return self.meter.note(began, home, "assistant", wrong);
        }
        let Some(order) = order else {
            return;
        };
        // The inventory or the edge may be down by now, which says nothing about the order.
        if let Ok(seen) = assistant.read(&self.edges[at].0, checkout).await {
            let is_seen = seen["order"]["id"] == order.to_string();
            let wrong = (!is_seen).then_some("the assistant does not see the order");
            self.meter.note(began, home, "assistant", wrong);
        }
    }

    /// All edges in the order in which the shopper tries them, beginning with `at`.
    fn from(&self, at: usize) -> impl Iterator<Item = usize> {
        let edges = self.edges.len();
        (at..at + edges).map(move |nth| nth % edges)
    }

    /// Fills a cart. Returns the shopper and the edge that worked, or the name of the failed step.
    async fn fill(
        &self,
        at: usize,
        wanted: &[(&Offer, u32)],
        way: Way,
    ) -> Result<(Filled, usize), &'static str> {
        for at in self.from(at) {
            match self.fill_at(&self.edges[at].0, wanted, way).await {
                Ok(filled) => return Ok((filled, at)),
                Err(error) if error.is_unavailable() => {}
                Err(_) => break,
            }
        }
        Err(if way == Way::Account {
            "no session"
        } else {
            "no cart"
        })
    }

    async fn fill_at(
        &self,
        edge: &str,
        wanted: &[(&Offer, u32)],
        way: Way,
    ) -> Result<Filled, ShopperError> {
        let goods = wanted.iter().map(|(offer, qty)| (offer.sku.clone(), *qty));
        let goods: Vec<_> = goods.collect();
        let mut checkout = None;
        let mut sessions = Vec::new();
        match (way, &self.assistant) {
            (Way::Link, Some(assistant)) => sessions.push(assistant.link(edge, &goods).await?),
            (Way::Assistant, Some(assistant)) => {
                // If the assistant says that all is sold out, the shopper tries it in the shop.
                if let Some(prepared) = assistant.prepare(edge, &goods).await? {
                    checkout = Some(prepared.checkout);
                    sessions = prepared.sessions;
                }
            }
            _ => {}
        }
        let browsers = sessions.len();
        let shopper = match sessions.pop() {
            Some(token) => Shopper::of_session(self.http.clone(), token),
            None => self.add_each(edge, wanted, way == Way::Account).await?,
        };
        Ok(Filled {
            shopper,
            checkout,
            browsers,
        })
    }

    async fn add_each(
        &self,
        edge: &str,
        wanted: &[(&Offer, u32)],
        registers: bool,
    ) -> Result<Shopper, ShopperError> {
        let (shopper, rest) = match wanted {
            [(offer, qty), rest @ ..] if !registers => (
                Shopper::guest(self.http.clone(), edge, (offer.sku.as_str(), *qty)).await?,
                rest,
            ),
            all => (Shopper::register(self.http.clone(), edge).await?, all),
        };
        for (offer, qty) in rest {
            shopper.add(edge, offer.sku.as_str(), *qty).await?;
        }
        Ok(shopper)
    }

    /// One to three different products, or one unit of the product on sale.
    fn wanted(&self, random: &mut ChaCha8Rng) -> Vec<(&Offer, u32)> {
        if let Some(sale) = self.sale.as_ref().filter(|sale| sale.is_open()) {
            return vec![(&sale.offer, 1)];
        }
        let first = random.random_range(0..self.offers.len());
        let kinds = random.random_range(1..=3).min(self.offers.len());
        (0..kinds)
            .map(|n| {
                (
                    &self.offers[(first + n) % self.offers.len()],
                    random.random_range(1..=2),
                )
            })
            .collect()
    }

    /// Looks at a product at the nearest edge that works, and returns that edge.
    async fn look(&self, near: usize, offer: &Offer, due: Instant) -> usize {
        let home = &self.edges[near].1;
        for at in self.from(near) {
            let (edge, region) = &self.edges[at];
            let call = self.meter.now();
            let product = match product(&self.http, edge, &offer.handle).await {
                Ok(product) => product,
                Err(error) if error.is_unavailable() => continue,
                Err(_) => break,
            };
            let ret = self.meter.now();
            self.meter.note(due, home, "browse", None);
            let of_it = product
                .variants
                .into_iter()
                .find(|variant| variant.sku == offer.sku);
            if let Some(stock) = of_it.and_then(|variant| variant.stock) {
                let edge = edge.clone();
                let region = region.clone();
                let sku = offer.sku.to_string();
                let as_of = self.since_began(stock.as_of);
                self.writer
                    .write(ShopLine::Look(Look {
                        edge,
                        region,
                        sku,
                        call,
                        ret,
                        value: stock.available,
                        as_of,
                    }))
                    .await;
            }
            return at;
        }
        self.meter.note(due, home, "browse", Some("no page"));
        near
    }

    /// `impatient`: the shopper does not wait for the first response. If the value is true, the
    /// shopper retries later. Returns the order.
    async fn check_out(
        &self,
        shopper: &Shopper,
        (nth, home, at, cart): (u64, &str, usize, Vec<Line>),
        intended: Instant,
        impatient: Option<bool>,
    ) -> Option<Uuid> {
        let mut key = Uuid::new_v4().to_string();
        self.meter.awaits(intended, home, "checkout");
        for attempt in 0..ATTEMPTS {
            let (edge, region) = &self.edges[(at + attempt as usize) % self.edges.len()];
            let call = self.meter.now();
            let asked = shopper.check_out_fully(edge, &key);
            let left = match (attempt, impatient) {
                (0, Some(_)) => timeout(PATIENCE, asked).await.ok(),
                _ => Some(asked.await),
            };
            let ret = left.is_some().then(|| self.meter.now());
            let waited = left.is_some();
            let CheckoutResponse {
                heard,
                status,
                lines: ordered,
            } = left.unwrap_or(CheckoutResponse {
                heard: CheckoutResult::Unknown,
                status: None,
                lines: Vec::new(),
            });
            let (out, order) = match (heard, status) {
                (CheckoutResult::Accepted(order), _) => (Out::Ok, Some(order)),
                (CheckoutResult::SoldOut, _) => (Out::Insufficient, None),
                (CheckoutResult::Unknown, Some(400..=499)) => (Out::Fail, None),
                (CheckoutResult::Unknown, _) => (Out::Unknown, None),
            };
            let other = out == Out::Ok && !same(&cart, &ordered);
            let lines = if out == Out::Ok {
                ordered
            } else {
                cart.clone()
            };
            let edge = edge.clone();
            let region = region.clone();
            let used_key = key.clone();
            let confirms_again = out == Out::Fail && status == Some(409);
            if confirms_again {
                shopper.look(&edge).await;
                key = Uuid::new_v4().to_string();
            }
            let ret = ret.filter(|_| out != Out::Unknown || status.is_some());
            let shopper = nth;
            let home_name = home.to_owned();
            let cart = cart.clone();
            let line = Checkout {
                shopper,
                key: used_key,
                edge,
                region,
                home: home_name,
                cart,
                lines,
                call,
                ret,
                out,
                order,
                status,
            };
            self.writer.write(ShopLine::Checkout(line)).await;
            match (out, waited, impatient) {
                (Out::Ok | Out::Insufficient, ..) => {
                    let wrong = other.then_some("order differs from the cart");
                    self.meter.note(intended, home, "checkout", wrong);
                    return order;
                }
                // The shopper left for good. The result is unknown, and this is not an error of the
                // shop.
                (_, false, Some(false)) => {
                    self.meter.left(intended, home, "checkout");
                    return None;
                }
                _ if confirms_again => continue,
                _ => {}
            }
            tokio::time::sleep(PAUSE * (attempt + 1)).await;
        }
        self.meter
            .note(intended, home, "checkout", Some("no answer"));
        None
    }
}

/// True if the order has the lines of the cart.
fn same(cart: &[Line], order: &[Line]) -> bool {
    let sorted = |lines: &[Line]| {
        let mut lines = lines.to_vec();
        lines.sort();
        lines
    };
    sorted(cart) == sorted(order)
}

#[cfg(test)]
mod tests {
    use storefront_types::Sku;

    use super::*;
    use crate::history::read_shop;

    #[tokio::test]
    async fn the_history_has_shoppers_who_cannot_fill_a_cart() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("shop.jsonl");
        let (writer, written) = Writer::create(&path).unwrap();
        // Nothing listens on this port.
        let edges = vec![("127.0.0.1:1".to_owned(), "eu".to_owned())];
        let offers = vec![Offer {
            handle: "cup".to_owned(),
            sku: Sku::parse("cup").unwrap(),
        }];
        let http = reqwest::Client::new();
        let meter = Arc::new(Meter::new(Instant::now()));
        let shop = Shop {
            http,
            edges,
            offers,
            sale: None,
            assistant: None,
            takes_payments: false,
            writer,
            meter,
            began_at: OffsetDateTime::now_utc(),
        };
        shop.visit(0, Instant::now(), 1).await;
        drop(shop);
        assert_eq!(written.end().await.unwrap(), 1);
        assert!(matches!(
            &read_shop(&path).unwrap()[0],
            ShopLine::Checkout(Checkout {
                out: Out::Fail,
                ret: None,
                ..
            })
        ));
    }
}
