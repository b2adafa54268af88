//! The products, prices and settings of the simulated shop.

use std::sync::{Arc, LazyLock};

use async_trait::async_trait;
use catalog_api::{ClientError, PriceQuote, PricingAttributes};
use inventory_raft::ledger::{Command, Inventory};
use orders_checkout::{
    Clock,
    ports::{PriceSettings, Prices},
};
use orders_pricing::{Id, Setting, Settings, coupon_sku, gift_card_sku};
use orders_records::EnteredCard;
use serde_json::json;
use storefront_types::{CallContext, CommandId, Currency, Money, Quantity, Sku};

use crate::{faults::BUSY_MS, inventory::apply, process::Process, world::World};

/// The last product has few units.
pub(crate) const PRODUCTS: [&str; 4] = ["lamp", "sofa", "cup", SCARCE];
pub(crate) const SCARCE: &str = "ring";

/// Accounts have this in their older carts.
pub(crate) const OLDER: &str = "hat";

pub(crate) const COUPON: &str = "HALF";
pub(crate) const COUPON_USES: u32 = 2;
pub(crate) const GIFT_CARD: &str = "GIFT";
pub(crate) const GIFT_CARD_VALUE: u32 = 3_000;

static SETTINGS: LazyLock<Arc<Settings>> = LazyLock::new(|| {
    let more: Vec<Setting> = serde_json::from_value(json!([
        {"kind": "shipping", "value": {
            "id": "express", "currency": "EUR", "zones": [{"country": "DE"}], "rates": [{"price": 900}],
        }},
        {"kind": "discount", "value": {
            "id": "half", "code": COUPON, "max_redemptions": COUPON_USES,
            "effect": {"kind": "order", "off": {"ppm": 500_000}},
        }},
    ]))
    .unwrap();
    Arc::new(Setting::defaults().into_iter().chain(more).collect())
});

fn id(text: &str) -> Id {
    Id::try_from(text.to_owned()).unwrap()
}

fn coupon() -> Sku {
    coupon_sku(&id("half")).unwrap()
}

pub(crate) fn gift_card() -> EnteredCard {
    EnteredCard {
        id: id("card"),
        currency: Currency::EUR,
    }
}

pub(crate) fn stocked(world: &World) -> Inventory {
    let units = |name| {
        (
            Sku::parse(name).unwrap(),
            if name == SCARCE { 2 } else { 1_000 },
        )
    };
    let card = gift_card_sku(&gift_card().id).unwrap();
    let limited = [(coupon(), COUPON_USES), (card, GIFT_CARD_VALUE)];
    let mut ledger = Inventory::default();
    for (sku, units) in PRODUCTS
        .into_iter()
        .chain([OLDER])
        .map(units)
        .chain(limited)
    {
        let receive = Command::Receive {
            id: CommandId::new(world.new_uuid()),
            sku,
            location: "eu-1".parse().unwrap(),
            quantity: Quantity::new(units).unwrap(),
        };
        apply(&mut ledger, world, receive);
    }
    ledger
}

/// Lamps get dearer in the middle of a run.
fn is_dearer(elapsed_ms: u64) -> bool {
    elapsed_ms > BUSY_MS / 2
}

pub(crate) fn are_prices_equal(earlier_ms: u64, later_ms: u64) -> bool {
    is_dearer(earlier_ms) == is_dearer(later_ms)
}

pub(crate) fn price(world: &World, sku: &Sku) -> PriceQuote {
    let amount = match sku.as_str() {
        "lamp" if is_dearer(world.elapsed()) => 12_000,
        "lamp" => 10_000,
        "sofa" => 90_000,
        _ => 500,
    };
    PriceQuote {
        sku: sku.clone(),
        title: sku.to_string(),
        handle: sku.to_string(),
        unit_price: Money::new(amount, Currency::EUR),
        other_prices: Vec::new(),
        attributes: PricingAttributes::default(),
    }
}

#[async_trait]
impl Prices for Process {
    async fn prices(&self, _: &CallContext, skus: &[Sku]) -> Result<Vec<PriceQuote>, ClientError> {
        self.runs().await;
        Ok(skus.iter().map(|sku| price(&self.world, sku)).collect())
    }

    async fn recent_price(
        &self,
        _: &CallContext,
        sku: &Sku,
    ) -> Result<Option<PriceQuote>, ClientError> {
        self.runs().await;
        Ok(Some(price(&self.world, sku)))
    }
}

#[async_trait]
impl PriceSettings for Process {
    async fn get(&self) -> Option<Arc<Settings>> {
        Some(SETTINGS.clone())
    }
}
