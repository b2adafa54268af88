//! The settings that a merchant edits: markets, taxes, shipping and discounts. They complete the
//! cart of a shopper.

use std::collections::{BTreeMap, BTreeSet};

use orders_api::{
    ConsumerRules, Delivery, DeliveryMethod, Id, PriceRule, PriceRules, ShippingOffer,
};
use serde::{Deserialize, Serialize};
use storefront_types::{Country, Currency, Money, SellerId, Sku};
use texts::{
    clean,
    code::{self, fold},
    region,
};
use time::OffsetDateTime;
use utoipa::ToSchema;

use super::{
    PricingError, area,
    cart::{Cart, Customer, DeliveryPlace, Line, Market, Method, Place, ShippingTax, TaxRate},
    commission::SellerTerms,
    discount::Discount,
    name::Name,
    way_to_pay::WaysToPay,
};

/// Countries with the same currency, language and way to show tax.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MarketSettings {
    pub id: Id,
    /// Without a currency, the market sells goods at prices in any currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<Currency>,
    /// An empty list means every country that no other market names.
    #[serde(default)]
    #[schema(value_type = Vec<Country>)]
    pub countries: BTreeSet<Country>,
    /// Quotes use this country until the shopper enters an address.
    pub default_country: Country,
    /// The language of the pages, such as `en` or `pt-BR` (BCP 47).
    #[schema(max_length = 64, pattern = "^[A-Za-z0-9]{1,8}(-[A-Za-z0-9]{1,8})*$")]
    pub language: String,
    /// Prices include tax, as in the EU. Otherwise the tax comes on top, as in the US.
    pub tax_included: bool,
    #[serde(default)]
    pub shipping_tax: ShippingTax,
    /// The rules for consumers. Without a choice, they are `eu` if the main country is in the EU or
    /// the EEA, and otherwise `none`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consumer_rules: Option<ConsumerRules>,
    /// Ways to pay without the payment provider.
    #[serde(default, skip_serializing_if = "WaysToPay::is_blank")]
    pub ways_to_pay: WaysToPay,
}

/// The tax rates of a country or region.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaxZone {
    pub id: Id,
    pub country: Country,
    /// Without a region, the rates apply to the whole country. A region with rates does not use
    /// those of its country.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Name>)]
    pub region: Option<String>,
    /// Parts per million for each tax category: `{"standard": 190000}` is 19 %. Other categories
    /// use the rate of `standard`, and `exempt` has no tax.
    #[schema(value_type = BTreeMap<Name, u32>)]
    pub rates: BTreeMap<String, u32>,
}

/// One object that the merchant edits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "value", rename_all = "snake_case")]
pub enum Setting {
    Market(MarketSettings),
    Tax(TaxZone),
    Shipping(Method),
    Discount(Discount),
    /// A gift card that cannot pay any more.
    BlockedCard {
        id: Id,
    },
    /// The most units of a product in one order.
    OrderLimit {
        /// `None`: each product without a limit of its own.
        sku: Option<Sku>,
        units: u32,
    },
    SellerTerms(SellerTerms),
}

/// What only quotes with goods of one seller need.
#[derive(Clone, Debug, Default)]
struct SellerSettings {
    shipping: Vec<Method>,
    automatic: Vec<Discount>,
}

/// All settings, arranged so that a quote reads only those that it needs.
#[derive(Clone, Debug)]
pub struct Settings {
    markets: Vec<MarketSettings>,
    taxes: BTreeMap<Country, Vec<TaxRate>>,
    shipping: Vec<Method>,
    automatic: Vec<Discount>,
    /// A released shop can have several codes that are the same today, such as `SAVE-10` with a
    /// hyphen and with a dash.
    by_code: BTreeMap<String, Vec<Discount>>,
    /// The keys of `by_code` by their form without spaces and dashes.
    by_joined_code: BTreeMap<String, Vec<String>>,
    blocked: BTreeSet<Id>,
    order_limits: BTreeMap<Option<Sku>, u32>,
    by_seller: BTreeMap<SellerId, SellerSettings>,
    terms: BTreeMap<Option<SellerId>, SellerTerms>,
}

/// Writes a region as addresses have it. An unknown one stays, and [`Setting::invalid_fields`]
/// names it.
fn clean_region(country: Country, region: &mut Option<String>) {
    if let Some(region) = region.as_mut().filter(|region| !area::is_postcode(region)) {
        *region = region::written(country.as_str(), region).unwrap_or_else(|typed| typed.text);
    }
}

impl Setting {
    /// Removes invisible marks from the names, and gives regions one spelling.
    pub fn cleaned(mut self) -> Self {
        match &mut self {
            Self::Tax(zone) => {
                clean_region(zone.country, &mut zone.region);
                let rates = std::mem::take(&mut zone.rates).into_iter();
                zone.rates = rates
                    .map(|(category, ppm)| (clean::line(&category), ppm))
                    .collect();
            }
            Self::Shipping(method) => {
                for zone in &mut method.zones {
                    clean_region(zone.country, &mut zone.region);
                }
                if let Some(place) = &mut method.pick_up {
                    place.hours = clean::paragraphs(&place.hours);
                    // An address with mistakes stays, and [`Setting::invalid_fields`] names them.
                    if let Ok(address) = place.address.clone().checked() {
                        place.address = address;
                    }
                }
            }
            Self::Discount(discount) => {
                discount.code = discount.code.as_deref().map(clean::line);
                discount.name = discount.name.as_deref().map(clean::line);
            }
            Self::Market(market) => {
                for terms in market.ways_to_pay.all_mut() {
                    terms.text = clean::paragraphs(&terms.text);
                }
            }
            Self::BlockedCard { .. } | Self::OrderLimit { .. } | Self::SellerTerms(_) => {}
        }
        self
    }

    /// The settings of a new shop: prices include today's EU taxes, and shipping is free.
    ///
    /// The rates come from the Commission's database "Taxes in Europe" (TEDB). Which goods have
    /// reduced rates differs in each country, so merchants add those for their goods.
    pub fn defaults() -> Vec<Self> {
        // A test parses the file, so the fallback is unreachable.
        serde_json::from_str(include_str!("defaults.json")).unwrap_or_default()
    }
}

impl Default for Settings {
    fn default() -> Self {
        Setting::defaults().into_iter().collect()
    }
}

impl FromIterator<Setting> for Settings {
    fn from_iter<T: IntoIterator<Item = Setting>>(settings: T) -> Self {
        let mut markets = Vec::new();
        let mut taxes = BTreeMap::<_, Vec<_>>::new();
        let mut shipping = Vec::new();
        let mut automatic = Vec::new();
        let mut by_code = BTreeMap::<_, Vec<_>>::new();
        let mut blocked = BTreeSet::new();
        let mut order_limits = BTreeMap::new();
        let mut by_seller = BTreeMap::<_, SellerSettings>::new();
        let mut terms = BTreeMap::new();
        for setting in settings {
            match setting {
                Setting::Market(market) => markets.push(market),
                Setting::Tax(zone) => taxes
                    .entry(zone.country)
                    .or_default()
                    .extend(zone.into_rates()),
                Setting::Shipping(method) => {
                    let list = match method.seller.clone() {
                        Some(seller) => &mut by_seller.entry(seller).or_default().shipping,
                        None => &mut shipping,
                    };
                    list.push(Method {
                        zones: method.zones.into_iter().map(Place::with_code).collect(),
                        ..method
                    });
                }
                Setting::Discount(discount) => match discount.code.as_deref().map(fold) {
                    Some(code) => by_code.entry(code).or_default().push(discount),
                    None => match discount.seller.clone() {
                        Some(id) => by_seller.entry(id).or_default().automatic.push(discount),
                        None => automatic.push(discount),
                    },
                },
                Setting::BlockedCard { id } => drop(blocked.insert(id)),
                Setting::OrderLimit { sku, units } => drop(order_limits.insert(sku, units)),
                Setting::SellerTerms(agreed) => drop(terms.insert(agreed.seller.clone(), agreed)),
            }
        }
        let mut by_joined_code = BTreeMap::<_, Vec<_>>::new();
        for known in by_code.keys() {
            let joined = code::joined(known);
            if !joined.is_empty() {
                by_joined_code
                    .entry(joined)
                    .or_default()
                    .push(known.clone());
            }
        }
        Self {
            markets,
            taxes,
            shipping,
            automatic,
            by_code,
            by_joined_code,
            blocked,
            order_limits,
            by_seller,
            terms,
        }
    }
}

impl Settings {
    /// Adds the settings to the lines that a shopper wants to buy. `currency` is the currency of
    /// the lines' prices.
    ///
    /// Set the other fields of the cart before you quote it, such as `shipping_method`, `customer`,
    /// `gift_cards`, and `used_up` of its discounts. Without an address, the quote is for the
    /// market's default country.
    pub fn cart(
        &self,
        now: OffsetDateTime,
        currency: Currency,
        delivery: Option<DeliveryPlace>,
        lines: Vec<Line>,
        codes: Vec<String>,
    ) -> Result<Cart, PricingError> {
        let country = delivery.as_ref().map(|place| place.taxes.country);
        let market = self
            .market(currency, country)
            .ok_or(PricingError::ShippingUnavailable)?;
        let is_estimate = delivery.is_none();
        let by_default = Place {
            country: market.default_country,
            region: None,
        };
        let DeliveryPlace {
            taxes: delivery,
            address,
        } = delivery.map_or(by_default.into(), DeliveryPlace::with_code);
        let entered: BTreeMap<&Id, &Discount> = codes
            .iter()
            .filter_map(|code| self.discount_of(code))
            .map(|discount| (&discount.id, discount))
            .collect();
        let codes = codes.into_iter().map(|code| self.spelled(&code)).collect();
        let mut tax_rates = self
            .taxes
            .get(&delivery.country)
            .cloned()
            .unwrap_or_default();
        // Who picks up the goods pays the tax of that place.
        for country in self.places().filter(|country| *country != delivery.country) {
            tax_rates.extend(self.taxes.get(&country).into_iter().flatten().cloned());
        }
        let mut cart = Cart {
            now,
            market: Market {
                id: market.id.clone(),
                currency,
                tax_included: market.tax_included,
                shipping_tax: market.shipping_tax,
            },
            tax_rates,
            delivery,
            address,
            lines,
            shipping_methods: self.shipping.clone(),
            shipping_method: None,
            seller_methods: BTreeMap::new(),
            commissions: BTreeMap::new(),
            is_estimate,
            discounts: self
                .automatic
                .iter()
                .chain(entered.into_values())
                .cloned()
                .collect(),
            codes,
            customer: Customer::default(),
            gift_cards: Vec::new(),
            ways_to_pay: market.ways_to_pay.clone(),
            payment: None,
            smallest_payment: 0,
        };
        for seller in cart.sellers() {
            if let Some(own) = self.by_seller.get(&seller) {
                cart.shipping_methods.extend(own.shipping.iter().cloned());
                cart.discounts.extend(own.automatic.iter().cloned());
            }
            let own = self.terms.get(&Some(seller.clone()));
            if let Some(terms) = own.or_else(|| self.terms.get(&None)) {
                cart.commissions.insert(seller, terms.commission(currency));
            }
        }
        Ok(cart)
    }

    /// The shipping methods of the shop and of all sellers.
    fn all_methods(&self) -> impl Iterator<Item = &Method> {
        let of_sellers = self.by_seller.values().flat_map(|own| &own.shipping);
        self.shipping.iter().chain(of_sellers)
    }

    /// The countries in which shoppers can pick up goods, each once.
    fn places(&self) -> impl Iterator<Item = Country> {
        let places = self
            .shipping
            .iter()
            .filter_map(|method| method.pick_up.as_ref());
        let countries: BTreeSet<Country> = places
            .filter_map(|place| place.address.country.parse().ok())
            .collect();
        countries.into_iter()
    }

    /// Returns whether a shipping method delivers to a country, or to a part of it.
    pub fn delivers_to(&self, country: Country) -> bool {
        let covers = |method: &Method| match method.pick_up.as_ref().and_then(Place::of) {
            Some(place) => place.country == country,
            None => {
                method.zones.is_empty() || method.zones.iter().any(|zone| zone.country == country)
            }
        };
        self.all_methods().any(covers)
    }

    /// The place of an address. Some parts of a country have taxes of their own, and only the postcode
    /// tells them apart.
    pub fn place(
        &self,
        country: Country,
        region: Option<String>,
        postal_code: &str,
    ) -> DeliveryPlace {
        let place = Place { country, region }.with_code();
        let rates = self.taxes.get(&country).into_iter().flatten();
        let Some(region) = area::special(country, postal_code, rates) else {
            return place.into();
        };
        let taxes = Place {
            region: Some(region.clone()),
            country,
        };
        DeliveryPlace {
            address: (place != taxes).then_some(place),
            taxes,
        }
    }

    /// Returns whether tax or shipping can differ within a country.
    pub fn has_regions(&self, country: Country) -> bool {
        let mut taxes = self.taxes.get(&country).into_iter().flatten();
        let zones = self.all_methods().flat_map(|method| &method.zones);
        taxes.any(|rate| rate.region.is_some())
            || zones
                .filter(|zone| zone.country == country)
                .any(|zone| zone.region.is_some())
    }

    /// Returns the price of each shipping method in a country, for a light parcel. By default, the
    /// country is that of the market.
    pub fn delivery(&self, currency: Currency, country: Option<Country>) -> Option<Delivery> {
        self.delivery_by(None, currency, country)
    }

    /// Like [`Self::delivery`], for the goods of a seller.
    pub fn delivery_by(
        &self,
        seller: Option<&SellerId>,
        currency: Currency,
        country: Option<Country>,
    ) -> Option<Delivery> {
        let own = seller.and_then(|seller| self.by_seller.get(seller));
        let own = own.map(|own| &own.shipping).filter(|own| !own.is_empty());
        let country = country.or_else(|| Some(self.market(currency, None)?.default_country))?;
        let place = Place {
            country,
            region: None,
        };
        let money = |amount| Money::new(amount, currency);
        let delivers = |method: &&Method| {
            let has_currency = method.currency.is_none_or(|accepted| accepted == currency);
            has_currency
                && (seller.is_none() || method.pick_up.is_none())
                && (method.zones.is_empty() || method.zones.iter().any(|zone| zone.covers(&place)))
        };
        let shown = |method: &Method| {
            let price = method
                .rates
                .iter()
                .filter(|rate| rate.from_subtotal == 0)
                .map(|rate| rate.price)
                .min()?;
            let free = method
                .rates
                .iter()
                .filter(|rate| rate.price == 0 && price > 0)
                .map(|rate| rate.from_subtotal)
                .min();
            let offer = ShippingOffer {
                id: method.id.as_str().to_owned(),
                price: money(price),
                days: method.days,
                pick_up: method.pick_up.clone(),
            };
            Some(DeliveryMethod {
                offer,
                free_from: free.map(money),
            })
        };
        let mut methods: Vec<DeliveryMethod> = own
            .unwrap_or(&self.shipping)
            .iter()
            .filter(delivers)
            .filter_map(shown)
            .collect();
        methods.sort_by_key(|method| (method.offer.price.amount(), method.offer.id.clone()));
        let (places, methods) = methods
            .into_iter()
            .partition(|method| method.offer.pick_up.is_some());
        let consumer_rules = self.consumer_rules(currency, Some(country));
        Some(Delivery {
            country,
            methods,
            places,
            consumer_rules,
        })
    }

    pub fn is_blocked(&self, gift_card: &Id) -> bool {
        self.blocked.contains(gift_card)
    }

    /// The most units of a product that the merchant sells in one order.
    pub fn most_units(&self, sku: &Sku) -> Option<u32> {
        // Most shops set no limit.
        if self.order_limits.is_empty() {
            return None;
        }
        let own = self.order_limits.get(&Some(sku.clone()));
        own.or_else(|| self.order_limits.get(&None)).copied()
    }

    /// The discount with this id.
    pub fn discount(&self, id: &str) -> Option<&Discount> {
        let with_code = self.by_code.values().flatten();
        let of_sellers = self.by_seller.values().flat_map(|own| &own.automatic);
        let mut discounts = self.automatic.iter().chain(with_code).chain(of_sellers);
        discounts.find(|discount| discount.id.as_str() == id)
    }

    /// A code as the merchant writes it. An unknown one stays as it is.
    pub fn spelled(&self, code: &str) -> String {
        let discount = self.discount_of(code);
        let known = discount.and_then(|discount| discount.code.as_deref());
        known.unwrap_or(code).to_owned()
    }

    /// The discount that needs this code. If the merchant has no such code, spaces and dashes don't
    /// matter, unless several codes differ only in them.
    pub fn discount_of(&self, code: &str) -> Option<&Discount> {
        let exact = self.by_code.get(&fold(code));
        let similar = || match &self.by_joined_code.get(&code::joined(code))?[..] {
            [only] => self.by_code.get(only),
            _ => None,
        };
        let same = exact.or_else(similar)?;
        let is_exact = |discount: &&Discount| {
            let known = discount.code.as_deref().map(str::trim);
            known.is_some_and(|known| known.eq_ignore_ascii_case(code.trim()))
        };
        same.iter().find(is_exact).or(same.first())
    }

    /// Returns the market for a currency and country. A market that names them goes before one that
    /// accepts all.
    pub fn market(&self, currency: Currency, country: Option<Country>) -> Option<&MarketSettings> {
        let sells = |market: &&MarketSettings| {
            let delivers = country.is_none_or(|country| {
                market.countries.is_empty() || market.countries.contains(&country)
            });
            delivers && market.currency.is_none_or(|accepted| accepted == currency)
        };
        self.markets
            .iter()
            .filter(sells)
            .min_by(|a, b| a.rank().cmp(&b.rank()))
    }

    /// Returns which rules protect a consumer who buys in this currency, and lives in this country
    /// if it is known. They decide about withdrawal and about reductions.
    pub fn consumer_rules(&self, currency: Currency, country: Option<Country>) -> ConsumerRules {
        self.market(currency, country)
            .map_or(ConsumerRules::None, MarketSettings::rules)
    }

    /// Returns how prices in each currency are shown before the shopper's country is known. The
    /// rules of the EU apply to a currency if one market that sells in it has them.
    pub fn price_rules(&self) -> PriceRules {
        let rule = |shown: &MarketSettings, currency: Option<Currency>| {
            let mut markets = self.markets.iter().filter(|market| {
                market
                    .currency
                    .is_none_or(|accepted| Some(accepted) == currency)
            });
            let has_eu_rules = markets.any(|market| market.rules() == ConsumerRules::Eu);
            PriceRule {
                tax_included: shown.tax_included,
                consumer_rules: match has_eu_rules {
                    true => ConsumerRules::Eu,
                    false => ConsumerRules::None,
                },
            }
        };
        let named = self.markets.iter().filter_map(|market| market.currency);
        let others = self
            .markets
            .iter()
            .filter(|market| market.currency.is_none());
        PriceRules {
            currencies: named
                .filter_map(|currency| {
                    let market = self.market(currency, None)?;
                    Some((currency, rule(market, Some(currency))))
                })
                .collect(),
            others: others
                .min_by(|a, b| a.rank().cmp(&b.rank()))
                .map(|market| rule(market, None)),
            time_zone: None,
        }
    }
}

impl MarketSettings {
    /// The rules for consumers that the merchant chose, or those of the main country.
    pub fn rules(&self) -> ConsumerRules {
        self.consumer_rules
            .unwrap_or_else(|| ConsumerRules::of(self.default_country))
    }

    /// The smallest rank goes first.
    fn rank(&self) -> (bool, bool, &Id) {
        (self.countries.is_empty(), self.currency.is_none(), &self.id)
    }
}

impl TaxZone {
    fn into_rates(self) -> impl Iterator<Item = TaxRate> {
        let Self {
            country,
            region,
            rates,
            ..
        } = self;
        let place = Place { country, region };
        let region = place.region.as_deref().unwrap_or_default();
        // The names of all regions take a while to load.
        let Place { country, region } = match area::is_code(country.as_str(), region) {
            true => place,
            false => place.with_code(),
        };
        rates.into_iter().map(move |(category, ppm)| TaxRate {
            country,
            region: region.clone(),
            category,
            ppm,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::pricing::{Quote, quote};

    const CHRISTMAS: OffsetDateTime = time::macros::datetime!(2026-12-24 12:00 UTC);

    fn lamp() -> Line {
        serde_json::from_value(json!({"sku": "LAMP", "quantity": 2, "unit_price": 11_900})).unwrap()
    }

    fn settings(more: serde_json::Value) -> Settings {
        let more: Vec<Setting> = serde_json::from_value(more).unwrap();
        Setting::defaults().into_iter().chain(more).collect()
    }

    fn price(
        settings: &Settings,
        currency: Currency,
        country: Option<&str>,
        codes: &[&str],
    ) -> Result<Quote, PricingError> {
        let delivery = country.map(|country| {
            let country = country.parse().unwrap();
            DeliveryPlace::from(Place {
                country,
                region: None,
            })
        });
        let codes = codes.iter().map(|code| (*code).to_owned()).collect();
        quote(&settings.cart(CHRISTMAS, currency, delivery, vec![lamp()], codes)?)
    }

    #[test]
    fn a_new_shop_has_free_shipping_and_includes_tax() {
        let settings = Settings::default();
        let countries = settings.taxes.len();
        assert_eq!(countries, 29, "the EU's 27, Monaco and Northern Ireland");
        for (currency, country, tax) in [
            (Currency::EUR, None, 3_800),
            (Currency::EUR, Some("DE"), 3_800),
            (Currency::EUR, Some("HU"), 5_060),
            (Currency::USD, Some("US"), 0),
        ] {
            let quote = price(&settings, currency, country, &[]).unwrap();
            assert_eq!(quote.total, 23_800, "{country:?}");
            assert_eq!(quote.to_pay, 23_800, "{country:?}");
            assert_eq!(quote.tax, tax, "{country:?}");
            assert_eq!(quote.shipping.total, 0, "{country:?}");
            assert_eq!(quote.currency, currency);
        }
    }

    #[test]
    fn delivery_is_known_before_there_is_a_cart() {
        let settings = settings(json!([{"kind": "shipping", "value": {
            "id": "express", "currency": "EUR", "zones": [{"country": "DE"}], "days": {"from": 1, "to": 2},
            "rates": [{"price": 900}, {"price": 1_900, "up_to_g": 30_000}, {"price": 0, "from_subtotal": 7_500}],
        }}]));
        let delivery = settings.delivery(Currency::EUR, None).unwrap();
        assert_eq!(
            serde_json::to_value(delivery).unwrap(),
            json!({"country": "DE", "consumer_rules": "eu", "methods": [
                {"id": "standard", "price": {"amount": 0, "currency": "EUR"}, "days": {"from": 2, "to": 4}},
                {"id": "express", "price": {"amount": 900, "currency": "EUR"}, "days": {"from": 1, "to": 2}, "free_from": {"amount": 7_500, "currency": "EUR"}},
            ]})
        );
        assert_eq!(
            settings
                .delivery(Currency::EUR, "FR".parse().ok())
                .unwrap()
                .methods
                .len(),
            1
        );
    }

    #[test]
    fn special_areas_have_their_taxes() {
        let settings = Settings::default();
        for (country, region, postal_code, ppm) in [
            ("MC", None, "98000", 200_000),
            ("FR", None, "75001", 200_000),
            ("FR", None, "97400", 0),
            ("ES", Some("M"), "28001", 210_000),
            ("ES", Some("GC"), "35001", 0),
            ("ES", None, "38001", 0),
            ("ES", Some("CE"), "", 0),
            ("ES", None, "52001", 0),
            ("FI", None, "22100", 0),
            ("FI", None, "AX-22100", 0),
            ("DE", None, "D-27498", 0),
            ("ES", None, "\u{ff13}\u{ff15}001", 0),
            ("FI", None, "00100", 255_000),
            ("AX", None, "22100", 0),
            ("GR", None, "630 86", 0),
            ("IT", Some("SO"), "23041", 0),
            ("IT", Some("SO"), "23100", 220_000),
            ("IT", Some("CO"), "22061", 0),
            ("DE", None, "78266", 0),
            ("DE", None, "27498", 0),
            ("DE", None, "10115", 190_000),
            ("PT", None, "9000-001", 220_000),
            ("PT", None, "9500-001", 160_000),
            ("PT", None, "1000-001", 230_000),
            ("GB", None, "BT1 1AA", 200_000),
            ("GB", None, "SW1A 1AA", 0),
            ("AT", None, "6991", 190_000),
            ("AT", Some("6"), "8010", 200_000),
            ("CH", None, "8001", 0),
        ] {
            let region = region.map(str::to_owned);
            let place = settings.place(country.parse().unwrap(), region, postal_code);
            let cart = settings.cart(
                CHRISTMAS,
                Currency::EUR,
                Some(place),
                vec![lamp()],
                Vec::new(),
            );
            let taxes = quote(&cart.unwrap()).unwrap().taxes;
            let rate = taxes.first().map_or(0, |tax| tax.ppm);
            assert_eq!(rate, ppm, "{country} {postal_code}");
        }
        assert!(
            Setting::defaults()
                .iter()
                .all(|one| one.invalid_fields().is_empty())
        );
    }

    #[test]
    fn places_with_taxes_of_their_own_get_the_parcels_of_their_region() {
        for (country, region, postal_code, ppm) in [
            ("IT", "SO", "23041", 0),
            ("IT", "SO", "23100", 220_000),
            ("DE", "BW", "78266", 0),
            ("DE", "SH", "27498", 0),
            ("AT", "7", "6691", 190_000),
            ("AT", "8", "6991", 190_000),
        ] {
            let settings = settings(json!([{"kind": "shipping", "value": {
                "id": "near", "zones": [{"country": country, "region": region}], "rates": [{"price": 0}]}}]));
            let at = |region: &str| {
                let country = country.parse().unwrap();
                let place = settings.place(country, Some(region.to_owned()), postal_code);
                let lines = vec![lamp()];
                let cart = settings.cart(CHRISTMAS, Currency::EUR, Some(place), lines, Vec::new());
                quote(&cart.unwrap()).unwrap()
            };
            let near = at(region);
            assert_eq!(near.shipping_methods.len(), 2, "{country} {postal_code}");
            let rate = near.taxes.first().map_or(0, |tax| tax.ppm);
            assert_eq!(rate, ppm, "{country} {postal_code}");
            let far = at("other");
            assert_eq!(far.shipping_methods.len(), 1, "{country} {postal_code}");
        }
    }

    #[test]
    fn exempt_goods_have_no_tax() {
        let voucher = Line {
            tax_category: "exempt".to_owned(),
            ..lamp()
        };
        let cart = Settings::default()
            .cart(CHRISTMAS, Currency::EUR, None, vec![voucher], Vec::new())
            .unwrap();
        assert_eq!(quote(&cart).unwrap().tax, 0);
    }

    #[test]
    fn the_most_specific_market_sells() {
        let settings = settings(json!([
            {"kind": "market", "value": {"id": "us", "currency": "USD", "countries": ["US"], "default_country": "US",
                "language": "en", "tax_included": false}},
            {"kind": "tax", "value": {"id": "US-CA", "country": "US", "region": "CA", "rates": {"standard": 72_500}}},
        ]));
        let market = |currency, country: &str| {
            settings
                .market(currency, country.parse().ok())
                .unwrap()
                .id
                .clone()
        };
        assert_eq!(
            market(Currency::USD, "US"),
            Id::try_from("us".to_owned()).unwrap()
        );
        assert_eq!(market(Currency::EUR, "US"), market(Currency::USD, "DE"));
        let delivery = Place {
            country: "US".parse().unwrap(),
            region: Some("CA".to_owned()),
        };
        let cart = settings
            .cart(
                CHRISTMAS,
                Currency::USD,
                Some(delivery.into()),
                vec![lamp()],
                Vec::new(),
            )
            .unwrap();
        assert_eq!(quote(&cart).unwrap().total, 23_800 + 1_726);
    }

    #[test]
    fn consumers_have_the_rules_of_their_market() {
        let settings = settings(json!([
            {"kind": "market", "value": {"id": "ch", "countries": ["CH"], "default_country": "CH",
                "language": "de", "tax_included": true, "consumer_rules": "eu"}},
            {"kind": "market", "value": {"id": "fr", "countries": ["FR"], "default_country": "FR",
                "language": "fr", "tax_included": true, "consumer_rules": "none"}},
        ]));
        for (currency, country, rules) in [
            (Currency::EUR, None, ConsumerRules::Eu),
            (Currency::EUR, Some("DE"), ConsumerRules::Eu),
            (Currency::USD, Some("US"), ConsumerRules::None),
            (Currency::EUR, Some("CH"), ConsumerRules::Eu),
            (Currency::EUR, Some("FR"), ConsumerRules::None),
        ] {
            let country = country.map(|country| country.parse().unwrap());
            assert_eq!(
                settings.consumer_rules(currency, country),
                rules,
                "{country:?}"
            );
        }
    }

    #[test]
    fn pages_show_prices_as_the_market_of_their_currency_does() {
        // The market without a currency sells in dollars too, to consumers in the EU.
        let rules = settings(json!([])).price_rules();
        let dollar = rules.of(Currency::USD).unwrap();
        assert!(!dollar.tax_included);
        assert_eq!(dollar.consumer_rules, ConsumerRules::Eu);
        let euro = rules.of(Currency::EUR).unwrap();
        assert!(euro.tax_included);
        assert_eq!(euro.consumer_rules, ConsumerRules::Eu);
        assert!(rules.has_withdrawal());

        let markets: Vec<Setting> = serde_json::from_value(json!([
            {"kind": "market", "value": {"id": "us", "currency": "USD", "default_country": "US", "language": "en", "tax_included": false}},
            {"kind": "market", "value": {"id": "de", "currency": "EUR", "default_country": "DE", "language": "de", "tax_included": true}},
        ])).unwrap();
        let rules = markets.into_iter().collect::<Settings>().price_rules();
        let of = |currency| rules.of(currency).map(|rule| rule.consumer_rules);
        assert_eq!(of(Currency::USD), Some(ConsumerRules::None));
        assert_eq!(of(Currency::EUR), Some(ConsumerRules::Eu));
        assert_eq!(of("CHF".parse().unwrap()), None);
    }

    #[test]
    fn each_spelling_of_a_region_has_the_same_tax_and_shipping() {
        for stored in ["CA", "ca", "California", "Calif.", "US-CA"] {
            let settings = settings(json!([
                {"kind": "tax", "value": {"id": "t", "country": "US", "region": stored, "rates": {"standard": 72_500}}},
                {"kind": "shipping", "value": {"id": "coast", "zones": [{"country": "US", "region": stored}], "rates": [{"price": 0}]}},
            ]));
            let at = |region: &str| {
                let place = Place {
                    country: "US".parse().unwrap(),
                    region: Some(region.to_owned()),
                };
                let cart = settings.cart(
                    CHRISTMAS,
                    Currency::USD,
                    Some(place.into()),
                    vec![lamp()],
                    Vec::new(),
                );
                quote(&cart.unwrap()).unwrap()
            };
            for typed in [
                "CA",
                "ca",
                "CA ",
                "California",
                "CALIFORNIA",
                "Calif.",
                "US-CA",
                "Kalifornien",
                "\u{ff23}\u{ff21}",
                "State of California",
            ] {
                let quote = at(typed);
                assert_ne!(quote.tax, 0, "{stored} {typed}");
                assert_eq!(quote.shipping_methods.len(), 2, "{stored} {typed}");
            }
            for other in ["NV", "Nevada", "Atlantis", ""] {
                let quote = at(other);
                assert_eq!(quote.tax, 0, "{stored} {other}");
                assert_eq!(quote.shipping_methods.len(), 1, "{stored} {other}");
            }
        }
    }

    #[test]
    fn codes_work_however_they_are_typed() {
        for (stored, entered) in [
            (
                "GR\u{dc}SSE",
                vec!["gr\u{fc}sse", "Gr\u{fc}sse", "gr\u{fc}\u{df}e"],
            ),
            (
                "SAVE-10",
                vec!["save\u{2013}10", "SAVE\u{2011}10\u{a0}", "\u{200b}save-10"],
            ),
            (
                "\u{418}\u{42e}\u{41b}\u{42c}",
                vec!["\u{438}\u{44e}\u{43b}\u{44c}"],
            ),
            (
                "save10",
                vec!["\u{ff33}\u{ff21}\u{ff36}\u{ff25}\u{ff11}\u{ff10}"],
            ),
        ] {
            let settings = settings(json!([{"kind": "discount", "value": {
                "id": "winter", "code": stored, "effect": {"kind": "order", "off": {"ppm": 100_000}}}}]));
            for code in entered {
                let quote = price(&settings, Currency::EUR, None, &[code]).unwrap();
                assert_eq!(quote.discount, 2_380, "{stored} {code}");
            }
        }
    }

    #[test]
    fn spaces_and_hyphens_only_tell_codes_apart_that_both_exist() {
        let off = |ppm: u32| json!({"kind": "order", "off": {"ppm": ppm}});
        let settings = settings(json!([
            {"kind": "discount", "value": {"id": "one", "code": "SAVE-10", "effect": off(100_000)}},
            {"kind": "discount", "value": {"id": "two", "code": "Spring 5", "effect": off(50_000)}},
            {"kind": "discount", "value": {"id": "three", "code": "SPRING5", "effect": off(200_000)}},
        ]));
        for (code, saved) in [
            ("save10", 2_380),
            ("SAVE 10", 2_380),
            ("SAVE-10", 2_380),
            ("SAVE1", 0),
            ("spring 5", 1_190),
            ("spring5", 4_760),
            ("spring-5", 0),
            ("-", 0),
        ] {
            let quote = price(&settings, Currency::EUR, None, &[code]).unwrap();
            assert_eq!(quote.discount, saved, "{code}");
        }
        let both = price(&settings, Currency::EUR, None, &["SAVE-10", "save10"]).unwrap();
        assert_eq!(both.discount, 2_380);
    }

    #[test]
    fn stored_codes_that_are_the_same_today_stay_apart() {
        let off = |ppm: u32| json!({"kind": "order", "off": {"ppm": ppm}});
        let settings = settings(json!([
            {"kind": "discount", "value": {"id": "one", "code": "SAVE-10", "effect": off(100_000)}},
            {"kind": "discount", "value": {"id": "two", "code": "SAVE\u{2013}10", "effect": off(200_000)}},
        ]));
        let saved = |codes: &[&str]| {
            price(&settings, Currency::EUR, None, codes)
                .unwrap()
                .discount
        };
        assert_eq!(saved(&["save-10"]), 2_380);
        assert_eq!(saved(&["save\u{2013}10"]), 4_760);
        assert_eq!(saved(&["save\u{2014}10"]), 2_380);
    }

    #[test]
    fn a_code_is_secret_until_the_shopper_enters_it() {
        let settings = settings(json!([
            {"kind": "discount", "value": {"id": "winter", "code": "Winter10", "effect": {"kind": "order", "off": {"ppm": 100_000}}}},
            {"kind": "discount", "value": {"id": "sale", "effect": {"kind": "order", "off": {"ppm": 50_000}}}},
        ]));
        assert_eq!(
            price(&settings, Currency::EUR, None, &[]).unwrap().discount,
            1_190
        );
        let quote = price(&settings, Currency::EUR, None, &[" wINTER10", "winter10"]).unwrap();
        assert_eq!(quote.discount, 2_380);
        assert_eq!(quote.explain.len(), 2);
    }

    #[test]
    fn without_a_market_or_a_method_nothing_can_be_delivered() {
        let nothing: Settings = Vec::new().into_iter().collect();
        assert_eq!(
            price(&nothing, Currency::EUR, Some("DE"), &[]),
            Err(PricingError::ShippingUnavailable)
        );
    }
}
