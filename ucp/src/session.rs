//! What the shop remembers of a cart and its checkout between two requests. It has no prices,
//! because each response computes them anew.

use std::collections::BTreeMap;

use catalog_api::{Good, named_sku};
use orders_api::{Address, BoughtCart, CartFate, FillRequest, QuoteRequest};
use serde::{Deserialize, Serialize};
use storefront_types::{Country, OrderId, SellerId, ShopperId, Sku};
use texts::{code::fold, region};

use crate::{
    call::{Call, Kind},
    failure::Failure,
    link,
    request::{Destination, Hints, Personal, Wish},
};

/// A checkout ends this long after its last change, as the protocol suggests.
const CHECKOUT_LIFETIME_S: i64 = 6 * 60 * 60;

/// `orders` keeps every cart this long.
const CART_LIFETIME_S: i64 = 30 * 24 * 60 * 60;

/// Idempotency keys that a session remembers. One conversation needs a dozen or two.
const MAX_REQUESTS: usize = 64;

/// 64 bits keep the requests of one session apart.
const HASH_DIGITS: usize = 16;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CodeState {
    /// The shop has not looked at it, so the next change tries again.
    Unchecked,
    /// A wrong guess. It counts once, however often the platform sends it.
    Unknown,
    /// As the merchant writes it.
    Known(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Code {
    pub typed: String,
    pub state: CodeState,
}

/// The shopper who opened the link of a checkout first. Nobody else gets this checkout, so it
/// becomes at most one order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Handed {
    pub shopper: ShopperId,
    pub cart: OrderId,
    /// What the checkout has put into that cart.
    pub skus: Vec<Sku>,
    pub codes: Vec<String>,
}

/// Edges share the stored sessions, and a stored one can lack any field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Session {
    /// The address of the profile of the platform that made it.
    pub platform: String,
    /// The platform has proved its name once, so it must always do so.
    pub is_proved: bool,
    /// The merchant's name for the platform.
    pub via: Option<String>,
    pub is_checkout: bool,
    pub is_canceled: bool,
    /// Seconds since the Unix epoch.
    pub changed_at: i64,
    pub hints: Hints,
    pub codes: Vec<Code>,
    pub handed: Option<Handed>,
    /// Goods that the merchant hides from assistants.
    pub withheld: Vec<Sku>,
    pub(crate) lines: Vec<(String, u32)>,
    /// The SKUs of the items that the platform names as the feed shortens them.
    long_skus: BTreeMap<String, Sku>,
    pub(crate) personal: Personal,
    /// Hashes of idempotency keys, each with the hash of its request.
    requests: Vec<(String, String)>,
}

fn short_hash(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..HASH_DIGITS].to_owned()
}

fn fingerprint(call: &Call) -> Option<(String, String)> {
    let key = format!(
        "{} {}",
        call.operation.tool(),
        call.idempotency_key.as_ref()?
    );
    let mut body = call.body.clone();
    body.sort_all_objects();
    Some((short_hash(&key), short_hash(&body.to_string())))
}

fn given(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

impl Session {
    pub fn new(platform: &str, now: i64) -> Self {
        Self {
            platform: platform.to_owned(),
            changed_at: now,
            ..Self::default()
        }
    }

    /// Returns whether the session has already done what this request asks for.
    pub fn has_done(&self, call: &Call) -> Result<bool, Failure> {
        let Some((key, body)) = fingerprint(call) else {
            return Ok(false);
        };
        match self.requests.iter().find(|(known, _)| *known == key) {
            Some((_, earlier)) if *earlier != body => Err(Failure::KeyReused),
            found => Ok(found.is_some()),
        }
    }

    /// Notes a change. The first key stays, because it has created the session.
    pub fn note(&mut self, call: &Call, now: i64) {
        self.changed_at = now;
        self.requests.extend(fingerprint(call));
        if self.requests.len() > MAX_REQUESTS {
            self.requests.remove(1);
        }
    }

    fn set_codes(&mut self, typed: &[String]) {
        let earlier = std::mem::take(&mut self.codes);
        for typed in typed {
            let is_same = |code: &&Code| fold(&code.typed) == fold(typed);
            if self.codes.iter().any(|code| is_same(&code)) {
                continue;
            }
            let known = earlier.iter().find(is_same);
            self.codes.push(Code {
                typed: typed.clone(),
                state: known.map_or(CodeState::Unchecked, |code| code.state.clone()),
            });
        }
    }

    /// A request replaces everything. One for a cart leaves what only the checkout has.
    pub fn replace(&mut self, wish: &Wish, kind: Kind) {
        self.lines.clone_from(&wish.lines);
        self.hints = wish.hints.clone();
        self.set_codes(&wish.codes);
        if kind == Kind::Checkout {
            self.is_checkout = true;
            self.personal = wish.personal.clone();
        }
    }

    /// Makes a checkout of the cart. What the cart has wins over the request.
    pub fn check_out(&mut self, wish: &Wish) {
        self.is_checkout = true;
        self.personal = wish.personal.clone();
        if self.codes.is_empty() {
            self.set_codes(&wish.codes);
        }
        if self.hints == Hints::default() {
            self.hints = wish.hints.clone();
        }
    }

    pub fn has_lines(&self) -> bool {
        !self.lines.is_empty()
    }

    /// Seconds since the Unix epoch.
    pub fn expires_at(&self) -> i64 {
        match self.is_checkout {
            true => self.changed_at + CHECKOUT_LIFETIME_S,
            false => self.changed_at + CART_LIFETIME_S,
        }
    }

    pub fn is_over(&self, now: i64) -> bool {
        self.is_canceled || now >= self.expires_at()
    }

    /// What to ask the catalog for.
    pub fn items(&self) -> Vec<Sku> {
        let items = self.lines.iter().map(|(item, _)| Sku::parse(item));
        items.flatten().collect()
    }

    /// Notes the SKUs that the catalog has found for [`Self::items`].
    pub fn resolve(&mut self, goods: &[Good]) {
        let long = |(item, _): &(String, u32)| {
            let sku = named_sku(item, goods.iter().map(|good| &good.sku))?;
            (sku.as_str() != item).then(|| (item.clone(), sku.clone()))
        };
        self.long_skus = self.lines.iter().filter_map(long).collect();
    }

    pub(crate) fn sku_of(&self, item: &str) -> Option<Sku> {
        let long = self.long_skus.get(item).cloned();
        long.or_else(|| Sku::parse(item).ok())
    }

    /// The id by which the platform knows a SKU.
    pub(crate) fn item_of<'a>(&'a self, sku: &'a Sku) -> &'a str {
        let found = self.long_skus.iter().find(|(_, long)| *long == sku);
        found.map_or(sku.as_str(), |(item, _)| item.as_str())
    }

    /// The lines whose items can be SKUs, without hidden goods.
    pub fn goods(&self) -> Vec<(Sku, u32)> {
        let line = |(item, units): &(String, u32)| Some((self.sku_of(item)?, *units));
        let goods = self.lines.iter().filter_map(line);
        link::added_up(goods.filter(|(sku, _)| !self.withheld.contains(sku)))
    }

    /// The codes of discounts, as the merchant writes them.
    pub fn known_codes(&self) -> Vec<String> {
        let known = |code: &Code| match &code.state {
            CodeState::Known(spelled) => Some(spelled.clone()),
            CodeState::Unchecked | CodeState::Unknown => None,
        };
        self.codes.iter().filter_map(known).collect()
    }

    /// The chosen destination with its position. A single one needs no choice.
    pub(crate) fn destination(&self) -> Option<(usize, &Destination)> {
        let personal = &self.personal;
        if let [only] = &personal.destinations[..] {
            return Some((0, only));
        }
        let mut all = personal.destinations.iter().enumerate();
        all.find(|(_, destination)| destination.id == personal.selected_destination)
    }

    /// Returns whether the address has everything on which tax and shipping depend.
    pub(crate) fn has_exact_place(&self) -> bool {
        self.destination().is_some_and(|(_, to)| {
            !to.address_region.is_empty() || !region::is_needed(&fold(&to.address_country))
        })
    }

    /// The address as far as the platform has sent it.
    pub fn address(&self) -> Address {
        let none = Destination::default();
        let to = self.destination().map_or(&none, |(_, to)| to);
        let buyer = &self.personal.buyer;
        let name = |first: &str, last: &str| given(format!("{first} {last}").trim());
        let name = name(&to.first_name, &to.last_name)
            .or_else(|| name(&buyer.first_name, &buyer.last_name));
        Address {
            name: name.unwrap_or_default(),
            line1: to.street_address.clone(),
            line2: given(&to.extended_address),
            city: to.address_locality.clone(),
            region: given(&to.address_region),
            postal_code: to.postal_code.clone(),
            country: fold(&to.address_country),
        }
    }

    /// The buyer's e-mail address or phone number. Empty if there is none.
    pub fn contact(&self) -> &str {
        let buyer = &self.personal.buyer;
        let at_door = self.destination().map(|(_, to)| &to.phone_number);
        let mut all = [&buyer.email, &buyer.phone_number]
            .into_iter()
            .chain(at_door);
        all.find(|contact| !contact.is_empty())
            .map_or("", String::as_str)
    }

    /// The chosen methods of those who sell something in the cart. `None` stands for the shop.
    pub(crate) fn methods(&self) -> Vec<(Option<SellerId>, &str)> {
        let goods = self.goods();
        let methods = self.personal.methods.iter().filter_map(|text| {
            let (seller, method) = match text.split_once(':') {
                Some((seller, method)) => (Some(seller.parse().ok()?), method),
                None => (None, text.as_str()),
            };
            let sells = goods.iter().any(|(sku, _)| sku.seller() == seller);
            sells.then_some((seller, method))
        });
        methods.collect()
    }

    /// Asks for the price at the address, or else at the place of the hints. `None` if the place is
    /// unclear, because the price could be wrong.
    pub fn delivery(&self, kind: Kind) -> Option<QuoteRequest> {
        let hints = &self.hints;
        let to = self.destination().filter(|_| kind == Kind::Checkout);
        let (country, region, postal_code) = match to {
            Some((_, to)) => (&to.address_country, &to.address_region, &to.postal_code),
            None => (
                &hints.address_country,
                &hints.address_region,
                &hints.postal_code,
            ),
        };
        let country: Country = fold(country).parse().ok()?;
        let region = region::written(country.as_str(), region).ok()?;
        let mut request = QuoteRequest {
            delivery_address: orders_api::Destination {
                country,
                region: given(&region),
                postal_code: given(postal_code),
                name: None,
                line1: to.and_then(|(_, to)| given(&to.street_address)),
                line2: to.and_then(|(_, to)| given(&to.extended_address)),
                city: to.and_then(|(_, to)| given(&to.address_locality)),
            },
            shipping_method: None,
            seller_methods: BTreeMap::new(),
            way_to_pay: None,
        };
        for (seller, method) in self.methods() {
            match seller {
                Some(seller) => drop(request.seller_methods.insert(seller, method.to_owned())),
                None => request.shipping_method = Some(method.to_owned()),
            }
        }
        Some(request)
    }

    /// What the buyer's cart gets. It replaces what an earlier visit of the link has put there.
    pub fn filling(&self) -> FillRequest {
        let lines = self.goods();
        let mut replaces: Vec<Sku> = lines.iter().map(|(sku, _)| sku.clone()).collect();
        let mut replaces_codes = Vec::new();
        if let Some(handed) = &self.handed {
            replaces.extend(handed.skus.iter().cloned());
            replaces_codes.clone_from(&handed.codes);
        }
        FillRequest {
            lines,
            replaces,
            codes: self.known_codes(),
            replaces_codes,
            via: self.via.clone(),
        }
    }

    /// A buyer who removed the handed goods and bought others has not completed this checkout.
    pub fn own_fate(&self, fate: CartFate) -> CartFate {
        let has_goods = |bought: &BoughtCart| {
            let mut handed = self.handed.iter().flat_map(|handed| &handed.skus);
            handed.any(|sku| bought.lines.iter().any(|line| line.sku == *sku))
        };
        match fate {
            CartFate::Bought(bought) if !has_goods(&bought) => CartFate::Open,
            fate => fate,
        }
    }
}
