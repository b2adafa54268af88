//! Counts how often each step of a purchase crosses the distance to the leader and PostgreSQL, one
//! after the other. Only a crossing takes simulated time here, so the count is exact.

use std::{sync::Arc, time::Duration};

use inventory_api::ReservationState;
use orders_api::CheckoutRequest;
use orders_checkout::{Bought, CheckoutCall, Checkouts, Clock, NotBought, Owner, WantedCurrency};
use orders_payments::PaymentState;
use serde_json::{Value, from_value, json};
use storefront_token::Claims;
use storefront_types::{OrderId, ShopperId, Sku};
use tokio::time::timeout;

use crate::{
    faults::Region,
    inventory::reservation,
    merchant::{self, COUPON, GIFT_CARD},
    provider::{DECLINED_CARD, GOOD_CARD, advance},
    shop::{Shop, name_of},
    world::World,
};

/// Counted in simulated time, in which a local call can take a tick of 1 ms.
const ROUND_TRIP_MS: u64 = 200;

fn address() -> Value {
    json!({"name": "Ada", "line1": "1 Main Street", "city": "Berlin", "postal_code": "10115", "country": "DE"})
}

struct FarShopper {
    shop: Arc<Shop>,
    claims: Claims,
}

impl FarShopper {
    async fn arrive(takes_payments: bool, one_way_ms: u64) -> Self {
        let mut world = World::calm();
        world.distance_ms = one_way_ms;
        world.forwarded = 100;
        world.provider_ms = 0;
        world.jitter = 0;
        let world = Arc::new(world);
        let shop = Shop::with_payments(&world, takes_payments);
        world.wait_until(15_000).await;
        let claims = Claims {
            sub: ShopperId::new(world.new_uuid()),
            ..Claims::new_guest(&name_of(Region::Home), world.date()).unwrap()
        };
        Self { shop, claims }
    }

    async fn count<T>(
        &self,
        instance: usize,
        step: impl AsyncFnOnce(Checkouts, Owner) -> T,
    ) -> (T, u64) {
        let world = &self.shop.world;
        let (_, checkouts) = self.shop.instance(instance);
        let began = world.elapsed();
        let result = step(
            checkouts.for_shopper(&self.claims, None),
            Owner::from(&self.claims),
        )
        .await;
        (result, (world.elapsed() - began) / (2 * world.distance_ms))
    }

    async fn add(&self, instance: usize) -> u64 {
        let cup = merchant::price(&self.shop.world, &Sku::parse("cup").unwrap());
        let added = self.count(instance, async |mut checkouts, owner| {
            checkouts.add(&owner, &cup, 1, None).await.unwrap()
        });
        added.await.1
    }

    async fn add_sofa_with_codes(&self) {
        let sofa = merchant::price(&self.shop.world, &Sku::parse("sofa").unwrap());
        let filled = self.count(0, async |mut checkouts, owner| {
            checkouts.add(&owner, &sofa, 1, None).await.unwrap();
            checkouts.add_code(&owner, COUPON).await.unwrap();
            let cart = checkouts.add_code(&owner, GIFT_CARD).await.unwrap();
            checkouts.show(&owner, &cart).await;
        });
        filled.await;
    }

    async fn open_checkout(&self, card: Option<&str>) -> (CheckoutRequest, u64) {
        self.count(0, async |mut checkouts, owner| {
            let cart = checkouts.current(&owner, WantedCurrency::AsItIs).await.unwrap();
            let wanted = from_value(json!({"delivery_address": {"country": "DE"}})).unwrap();
            let quote = checkouts.quote(&owner, cart, wanted).await.unwrap();
            let request = json!({"delivery_address": address(), "cart_id": quote.cart_id, "quote_id": quote.quote_id, "payment_method": card});
            from_value(request).unwrap()
        })
        .await
    }

    async fn at_checkout(takes_payments: bool, card: Option<&str>) -> (Self, CheckoutRequest) {
        let shopper = Self::arrive(takes_payments, ROUND_TRIP_MS / 2).await;
        assert_eq!(shopper.add(0).await, 0, "add to cart");
        let (request, crossings) = shopper.open_checkout(card).await;
        assert_eq!(crossings, 0, "open the checkout");
        (shopper, request)
    }

    async fn buy(
        &self,
        request: &CheckoutRequest,
        is_async: bool,
    ) -> (Result<Bought, NotBought>, u64) {
        self.count(0, async |checkouts, owner| {
            let call = CheckoutCall {
                responds_async: is_async,
                asked_at_ms: Some(self.shop.world.now_ms()),
                ..CheckoutCall::new(&owner, None, request.clone())
            };
            checkouts.run(call).await
        })
        .await
    }

    async fn go_to_payment_page(&self, request: &CheckoutRequest) -> OrderId {
        let (Err(NotBought::ActionNeeded(page)), crossings) = self.buy(request, true).await else {
            panic!("no payment page");
        };
        assert_eq!(crossings, 1, "to the payment page");
        page.parse().unwrap()
    }

    async fn pay_on_page(&self, request: &CheckoutRequest) -> OrderId {
        let id = self.go_to_payment_page(request).await;
        let mut accounts = self.shop.accounts.lock().unwrap();
        advance(
            &mut accounts,
            id,
            &PaymentState::Pending,
            PaymentState::Authorised,
        );
        id
    }
}

#[tokio::test(start_paused = true)]
async fn a_purchase_crosses_once() {
    for card in [None, Some(GOOD_CARD)] {
        for is_async in [false, true] {
            let (shopper, request) = FarShopper::at_checkout(card.is_some(), card).await;
            let (bought, crossings) = shopper.buy(&request, is_async).await;
            assert_eq!(crossings, 1, "{card:?}, async: {is_async}");
            assert_eq!(matches!(bought.unwrap(), Bought::Accepted(_)), is_async);
            let shop = &shopper.shop;
            if is_async {
                shop.world
                    .wait_until(shop.world.elapsed() + ROUND_TRIP_MS)
                    .await;
            }
            assert_eq!(shop.tables.lock().unwrap().orders.len(), 1);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_declined_card_crosses_once() {
    let (shopper, request) = FarShopper::at_checkout(true, Some(DECLINED_CARD)).await;
    let (refused, crossings) = shopper.buy(&request, false).await;
    assert!(
        matches!(refused, Err(NotBought::Declined(_))),
        "{refused:?}"
    );
    assert_eq!(crossings, 1);
}

#[tokio::test(start_paused = true)]
async fn a_retry_needs_no_crossing_for_its_codes() {
    // The peer has finished the first attempt. A sale is then recorded once more.
    for (card, expected) in [(GOOD_CARD, 2), (DECLINED_CARD, 1)] {
        let shopper = FarShopper::arrive(true, ROUND_TRIP_MS / 2).await;
        shopper.add_sofa_with_codes().await;
        let request = json!({"delivery_address": address(), "payment_method": card});
        let attempt = async |checkouts: Checkouts, owner| {
            let key = "repeated".parse().unwrap();
            let request = from_value(request.clone()).unwrap();
            checkouts
                .run(CheckoutCall::new(&owner, Some(key), request))
                .await
        };
        let disconnect = Duration::from_millis(ROUND_TRIP_MS / 4);
        let first = timeout(disconnect, shopper.count(0, attempt)).await;
        assert!(first.is_err());
        let (result, crossings) = shopper.count(0, attempt).await;
        match card {
            GOOD_CARD => assert!(result.is_ok(), "{result:?}"),
            _ => assert_eq!(result, Err(NotBought::GivenUp)),
        }
        assert_eq!(crossings, expected, "{card}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_return_from_the_payment_page_crosses_once() {
    for is_webhook_first in [false, true] {
        for is_async in [false, true] {
            let (shopper, request) = FarShopper::at_checkout(true, None).await;
            let id = shopper.pay_on_page(&request).await;
            if is_webhook_first {
                shopper.shop.recover().await;
            }
            let (bought, crossings) = shopper.buy(&request, is_async).await;
            let (Bought::Placed(order) | Bought::Accepted(order)) = bought.unwrap();
            assert_eq!(order.id, id);
            assert_eq!(
                crossings, 1,
                "webhook first: {is_webhook_first}, async: {is_async}"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_shopper_who_leaves_the_payment_page_crosses_only_to_end_the_hold() {
    for (cups_left, has_sofa) in [(1, true), (0, true), (0, false)] {
        let shopper = FarShopper::arrive(true, ROUND_TRIP_MS / 2).await;
        let cup = Sku::parse("cup").unwrap();
        shopper.add(0).await;
        shopper.add(0).await;
        if has_sofa {
            shopper.add_sofa_with_codes().await;
        }
        let (request, crossings) = shopper.open_checkout(None).await;
        assert_eq!(crossings, 0, "first checkout page");
        let id = shopper.go_to_payment_page(&request).await;
        assert_eq!(shopper.open_checkout(None).await.1, 0, "checkout page");
        assert_eq!(shopper.add(0).await, 0, "add to cart");
        let removed = shopper.count(0, async |mut checkouts, owner| {
            checkouts.update(&owner, &cup, cups_left).await.unwrap()
        });
        assert_eq!(removed.await.1, 1, "remove from cart");
        let hold = reservation(&shopper.shop.ledger.lock().unwrap(), id.into());
        assert_eq!(hold.unwrap().state, ReservationState::Released);
        assert_eq!(shopper.add(0).await, 0, "add again");
        let (request, crossings) = shopper.open_checkout(None).await;
        assert_eq!(crossings, 0, "last checkout page");
        assert_ne!(shopper.go_to_payment_page(&request).await, id);
    }
}

#[tokio::test(start_paused = true)]
async fn another_address_replaces_an_open_payment_in_one_crossing() {
    let (shopper, mut request) = FarShopper::at_checkout(true, None).await;
    let old = shopper.go_to_payment_page(&request).await;
    request.delivery_address.line1 = "2 New Street".to_owned();
    shopper.pay_on_page(&request).await;
    let state = shopper.shop.accounts.lock().unwrap()[&old].state.clone();
    assert_eq!(state, PaymentState::Voided);
    let (Bought::Placed(order) | Bought::Accepted(order)) =
        shopper.buy(&request, true).await.0.unwrap();
    assert_eq!(order.delivery_address.line1, "2 New Street");
}

#[tokio::test(start_paused = true)]
async fn a_cart_stays_in_its_region_on_a_slow_link() {
    let shopper = FarShopper::arrive(false, 350).await;
    for at in (15_000..18_000).step_by(100) {
        shopper.shop.world.wait_until(at).await;
        assert_eq!(shopper.add(0).await, 0, "at {at} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn after_a_failover_a_request_compares_its_cart_once() {
    let shopper = FarShopper::arrive(false, ROUND_TRIP_MS / 2).await;
    shopper.add(2).await;
    shopper.shop.world.wait_until(17_000).await;
    shopper.add(0).await;
    shopper.shop.world.wait_until(19_000).await;
    assert_eq!(shopper.open_checkout(None).await.1, 1);
}

#[tokio::test(start_paused = true)]
async fn the_home_region_moves_a_cart_to_an_account_without_a_crossing() {
    for (of_guest, of_account) in [(0, 0), (1, 0), (0, 1), (1, 1)] {
        for is_evicted in [false, true] {
            let account = FarShopper::arrive(false, ROUND_TRIP_MS / 2).await;
            let shop = &account.shop;
            let claims = Claims {
                sub: ShopperId::new(shop.world.new_uuid()),
                ..account.claims.clone()
            };
            let guest = FarShopper {
                shop: shop.clone(),
                claims,
            };
            for (shopper, cups) in [(&guest, of_guest), (&account, of_account)] {
                for _ in 0..cups {
                    shopper.add(0).await;
                }
            }
            shop.world.wait_until(40_000).await;
            if is_evicted {
                let mut redis = shop.redis[Region::Home as usize].lock().unwrap();
                redis.evict(|shopper| shopper == account.claims.sub);
            }
            let guest = Owner::from(&guest.claims);
            let (_, beside_primary) = shop.instance(2);
            let prepared = beside_primary
                .prepare_join(&guest, &Owner::from(&account.claims), async { Ok(()) })
                .await
                .unwrap();
            let signed_in = account.count(0, async |checkouts, owner| {
                checkouts
                    .take_over(&guest, &owner, Some(&prepared))
                    .await
                    .unwrap();
                checkouts.carts.load(&owner).await.unwrap().record
            });
            let (cart, crossings) = signed_in.await;
            let case = format!("{of_guest} and {of_account}, evicted: {is_evicted}");
            // A Redis that has evicted a cart cannot show that the guest has none.
            let is_unknown = is_evicted && (of_guest, of_account) == (0, 1);
            assert_eq!(crossings, u64::from(is_unknown), "{case}");
            assert_eq!(cart.lines.is_empty(), of_guest + of_account == 0, "{case}");
            if !cart.lines.is_empty() && (of_guest > 0 || !is_evicted) {
                assert_eq!(account.open_checkout(None).await.1, 0, "{case}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_sign_in_ends_an_open_payment_without_a_crossing() {
    let (guest, request) = FarShopper::at_checkout(true, None).await;
    let id = guest.go_to_payment_page(&request).await;
    let shop = &guest.shop;
    let claims = Claims {
        sub: ShopperId::new(shop.world.new_uuid()),
        ..guest.claims.clone()
    };
    let account = FarShopper {
        shop: shop.clone(),
        claims,
    };
    shop.world.wait_until(40_000).await;
    let guest = Owner::from(&guest.claims);
    let (_, beside_primary) = shop.instance(2);
    let prepared = beside_primary
        .prepare_join(&guest, &Owner::from(&account.claims), async { Ok(()) })
        .await
        .unwrap();
    let signed_in = account.count(0, async |checkouts, owner| {
        checkouts
            .take_over(&guest, &owner, Some(&prepared))
            .await
            .unwrap();
    });
    assert_eq!(signed_in.await.1, 0, "sign-in");
    let (request, crossings) = account.open_checkout(None).await;
    assert_eq!(crossings, 0, "checkout page");
    assert_ne!(account.go_to_payment_page(&request).await, id);
    assert_eq!(
        shop.accounts.lock().unwrap()[&id].state,
        PaymentState::Voided
    );
}

#[tokio::test(start_paused = true)]
async fn a_cart_that_has_used_up_its_ids_is_refused_at_once_and_goes_on() {
    let (shopper, mut request) = FarShopper::at_checkout(true, None).await;
    for number in 0..8 {
        request.delivery_address.line1 = format!("{number} New Street");
        shopper.go_to_payment_page(&request).await;
    }
    request.delivery_address.line1 = "9 Last Street".to_owned();
    let (refused, crossings) = shopper.buy(&request, true).await;
    assert_eq!(refused, Err(NotBought::CartMoved));
    assert_eq!(crossings, 1);
    let (request, _) = shopper.open_checkout(None).await;
    shopper.go_to_payment_page(&request).await;
}
