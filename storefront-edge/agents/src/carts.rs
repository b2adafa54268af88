//! Carts and checkouts of assistants. They reserve nothing, and each response has current prices.

use catalog_api::{Good, Product};
use http::StatusCode;
use orders_api::{Cart, CartChange, CartFate, Estimate, EstimateRequest};
use storefront_edge_gateway::drafts::{ATTEMPTS, Drafts};
use storefront_edge_pages::ShopVoice;
use storefront_types::{Currency, Sku};
use time::OffsetDateTime;
use ucp::{
    Action, Call, CodeState, Failure, Hints, Kind, Message, Reply, Session, SessionId, View, Voice,
    Wish, paths,
};
use uuid::Uuid;

use crate::identity::Caller;

/// What the services say about a session.
struct Priced {
    estimate: Estimate,
    goods: Vec<Good>,
    currency: Currency,
    voice: ShopVoice,
}

/// One operation on one session.
struct Work<'a> {
    caller: &'a Caller<'a>,
    call: &'a Call,
    action: Action,
    input: Wish,
    id: SessionId,
    /// It creates a session, and not only the checkout of a cart.
    is_new: bool,
    now: OffsetDateTime,
}

fn not_found(caller: &Caller<'_>) -> Reply {
    let why = "The shop has no such cart or checkout, or it has ended. Create a new one.";
    let messages = [Message::unrecoverable("not_found", why.to_owned())];
    let home = caller.voice(&Hints::default()).page("/");
    Reply::ok(caller.capabilities.error(&messages, &home))
}

/// `orders` waits only briefly for the inventory. The edge knows the stock too, and an assistant
/// should never promise what is sold out.
fn note_shortages(cart: &mut Cart, products: &[Product]) {
    for line in &cart.lines {
        let mut variants = products.iter().flat_map(|product| &product.variants);
        let variant = variants.find(|variant| variant.sku == line.sku);
        if let Some(stock) = variant.and_then(|variant| variant.stock.as_ref())
            && stock.available < u64::from(line.quantity)
        {
            cart.changes.push(CartChange::FewerAvailable {
                sku: line.sku.clone(),
                title: line.title.clone(),
                wanted: line.quantity,
                available: stock.available,
            });
        }
    }
}

fn id_of(caller: &Caller<'_>, call: &Call, kind: Kind, source: Source<'_>) -> Option<SessionId> {
    let ids = &caller.shop.assistants.ids;
    match source {
        Source::Own => ids.read(&call.id).filter(|id| id.kind == kind),
        Source::Cart(cart) => {
            let cart = ids.read(cart).filter(|id| id.kind == Kind::Cart)?;
            Some(SessionId { kind, ..cart })
        }
        Source::New => {
            let home = &caller.shop.region;
            let platform = &call.agent.profile;
            let of_key = |key| ids.guest_of_key(platform, caller.is_proved, kind, home, key);
            let guest = call.idempotency_key.as_deref().map(of_key);
            Some(SessionId {
                kind,
                home: home.clone(),
                guest: guest.unwrap_or_else(Uuid::now_v7),
            })
        }
    }
}

/// Where the session of a request comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source<'a> {
    Own,
    Cart(&'a str),
    New,
}

pub(crate) async fn run(
    caller: &Caller<'_>,
    call: &Call,
    kind: Kind,
    action: Action,
) -> Result<Reply, Failure> {
    let input = match action {
        Action::Create | Action::Update => Wish::read(call, kind, &caller.capabilities)?,
        Action::Get | Action::Cancel | Action::Complete => Wish::default(),
    };
    let source = match action {
        Action::Create => input.cart_id.as_deref().map_or(Source::New, Source::Cart),
        _ => Source::Own,
    };
    let is_new = source == Source::New;
    let Some(id) = id_of(caller, call, kind, source) else {
        return Ok(not_found(caller));
    };
    let work = Work {
        caller,
        call,
        action,
        input,
        id,
        is_new,
        now: OffsetDateTime::now_utc(),
    };
    for _ in 0..ATTEMPTS {
        if let Some(reply) = work.attempt().await? {
            return Ok(reply);
        }
    }
    Err(Failure::unavailable(
        "Other requests change this cart all the time. Send one at a time.",
    ))
}

impl Work<'_> {
    /// `None` if another request has changed the session meanwhile.
    async fn attempt(&self) -> Result<Option<Reply>, Failure> {
        let Caller { shop, context, .. } = *self.caller;
        let now = self.now.unix_timestamp();
        let platform = &self.call.agent.profile;
        let mut drafts = Drafts::of(shop, context, &self.id, self.caller.client.clone())?;
        let stored = match self.is_new {
            true => drafts.read_new().await?,
            false => drafts.read().await?,
        };
        let mut session = match stored {
            Some(session) if session.platform == *platform => session,
            None if self.is_new => Session::new(platform, now),
            _ => return Ok(Some(not_found(self.caller))),
        };
        if session.is_proved && !self.caller.is_proved {
            return Err(Failure::SignatureMissing);
        }
        let is_repeated = session.has_done(self.call)?;
        let outcome = shop.cart_outcome(context, &session).await?;
        let is_bought = matches!(outcome, CartFate::Bought(_));
        let needs_cart = self.id.kind == Kind::Cart || self.action == Action::Create;
        if needs_cart && !is_repeated && (is_bought || session.is_over(now)) {
            return Ok(Some(not_found(self.caller)));
        }
        let is_changed = !is_repeated && self.change(&mut session, &outcome)?;
        if is_changed && self.action != Action::Cancel {
            for code in &mut session.codes {
                if code.state == CodeState::Unchecked {
                    code.state = drafts.check_code(&code.typed).await?;
                }
            }
        }
        let priced = self.price(&mut session, &outcome).await?;
        let mut reply = match self.shown(&session, &priced, &outcome, is_changed) {
            Ok(reply) => reply,
            Err(refusal) => return Ok(Some(refusal)),
        };
        if is_changed && !drafts.save(&session).await? {
            return Ok(None);
        }
        if self.action == Action::Create && (is_changed || is_repeated) {
            reply.status = StatusCode::CREATED;
        }
        Ok(Some(reply))
    }

    /// Returns whether the request changes the session.
    fn change(&self, session: &mut Session, outcome: &CartFate) -> Result<bool, Failure> {
        let now = self.now.unix_timestamp();
        let is_over = session.is_over(now);
        match self.action {
            Action::Complete if is_over && *outcome == CartFate::Open => {
                return Err(Failure::Ended);
            }
            // Only the buyer completes a checkout, and the response says where.
            Action::Get | Action::Complete => return Ok(false),
            Action::Create if self.is_new => session.replace(&self.input, self.id.kind),
            Action::Create if session.is_checkout => return Ok(false),
            Action::Create => session.check_out(&self.input),
            _ if is_over || *outcome != CartFate::Open => return Err(Failure::Ended),
            Action::Update => session.replace(&self.input, self.id.kind),
            Action::Cancel => session.is_canceled = true,
        }
        if self.is_new && self.id.kind == Kind::Checkout && !session.has_lines() {
            let why = "line_items: send at least one item";
            return Err(Failure::InvalidRequest(why.to_owned()));
        }
        session.is_proved |= self.caller.is_proved;
        session.via.clone_from(&self.caller.name);
        session.note(self.call, now);
        Ok(true)
    }

    /// The SKUs of products that the merchant hides from assistants, and the other products.
    async fn sort(
        &self,
        goods: &[Good],
        voice: &ShopVoice,
    ) -> Result<(Vec<Sku>, Vec<Product>), Failure> {
        let ids = goods.iter().map(|good| good.product.to_string()).collect();
        let products = self.caller.products(ids, voice).await?;
        let hidden = goods
            .iter()
            .zip(&products)
            .filter(|(_, shown)| shown.is_none());
        let hidden = hidden.map(|(good, _)| good.sku.clone()).collect();
        Ok((hidden, products.into_iter().flatten().collect()))
    }

    async fn price(&self, session: &mut Session, outcome: &CartFate) -> Result<Priced, Failure> {
        let Caller { shop, context, .. } = *self.caller;
        let voice = self.caller.voice(&session.hints);
        if let CartFate::Bought(bought) = outcome {
            let skus = bought.lines.iter().map(|line| line.sku.clone()).collect();
            return Ok(Priced {
                estimate: Estimate::default(),
                goods: self.caller.goods(skus, &voice).await.unwrap_or_default(),
                currency: bought.cost.total.currency(),
                voice,
            });
        }
        let goods = self.caller.goods(session.items(), &voice).await?;
        session.resolve(&goods);
        let (hidden, products) = self.sort(&goods, &voice).await?;
        session.withheld = hidden;
        let mut request = EstimateRequest {
            lines: session.goods(),
            codes: session.known_codes(),
            currency: voice.currency(),
            delivery: session.delivery(self.id.kind),
        };
        let mut estimate = shop.estimate(context, &request).await?;
        // A method that does not deliver here gives way to the cheapest one, and the response says so.
        if estimate.quote.is_none()
            && let Some(delivery) = &mut request.delivery
            && (delivery.shipping_method.is_some() || !delivery.seller_methods.is_empty())
        {
            delivery.shipping_method = None;
            delivery.seller_methods.clear();
            estimate = shop.estimate(context, &request).await?;
        }
        note_shortages(&mut estimate.cart, &products);
        let currency = match estimate.cart.lines.first() {
            Some(line) => line.unit_price.currency(),
            None => self.caller.currency(&voice).await?,
        };
        Ok(Priced {
            estimate,
            goods,
            currency,
            voice,
        })
    }

    /// The error is the response instead of a new session, if the shop has none of its items.
    fn shown(
        &self,
        session: &Session,
        priced: &Priced,
        outcome: &CartFate,
        is_changed: bool,
    ) -> Result<Reply, Reply> {
        let id = self.caller.shop.assistants.ids.write(&self.id);
        let view = View {
            kind: self.id.kind,
            id: &id,
            session,
            estimate: &priced.estimate,
            fate: outcome,
            goods: &priced.goods,
            currency: priced.currency,
            platform: &self.caller.platform,
            capabilities: &self.caller.capabilities,
            voice: &priced.voice,
            now: self.now,
        };
        match view.refusal().filter(|_| self.is_new && is_changed) {
            Some(refusal) => Err(Reply::ok(refusal)),
            None => Ok(Reply::ok(view.shown(&paths::CONTINUE.replace("{id}", &id)))),
        }
    }
}
