//! Faults that seeds have found, as fixed runs. A seed's run changes with the code.

use std::{sync::Arc, time::Duration};

use orders_api::CheckoutRequest;
use orders_checkout::{Bought, CartRows, Clock, Owner};
use serde_json::json;
use storefront_token::Claims;
use storefront_types::Sku;
use tokio::time::sleep;

use crate::{
    faults::{Fault, Kind, Region, Schedule, Store},
    merchant,
    provider::GOOD_CARD,
    shop::{Shop, name_of},
    world::World,
};

/// The stall loses the answer to a save, so the next one finds a row that it is not based on.
#[tokio::test(start_paused = true)]
async fn a_cart_that_changes_all_the_time_is_saved_again_after_a_stall() {
    let postgres = Store::Postgres(Region::Home);
    let mut world = World::calm();
    world.distance_ms = 110;
    world.faults = Schedule(vec![Fault {
        kind: Kind::Stalled(postgres),
        from: 2_000,
        to: 5_000,
    }]);
    let world = Arc::new(world);
    let shop = Shop::open(&world);
    let (process, mut checkouts) = shop.instance(0);
    let guest = Claims::new_guest(&name_of(Region::Home), world.date());
    let owner = Owner::from(&guest.unwrap());
    let lamp = merchant::price(&world, &Sku::parse("lamp").unwrap());

    let mut added = 0;
    while world.elapsed() < 12_000 {
        checkouts.add(&owner, &lamp, 1, None).await.unwrap();
        added += 1;
        sleep(Duration::from_millis(200)).await;
    }

    let rows = process.connect(postgres, &shop.tables);
    let row = rows.read(owner.shopper).await.unwrap().unwrap();
    let unsaved = added - row.lines[0].quantity;
    assert!(unsaved <= 10, "{unsaved} of {added} changes are unsaved");
}

/// The other region has only the cart that the shopper emptied, and PostgreSQL lacks the order.
#[tokio::test(start_paused = true)]
async fn a_key_finds_the_order_of_a_cart_that_was_never_saved() {
    let mut world = World::calm();
    world.faults = Schedule(vec![Fault {
        kind: Kind::Down(Store::Postgres(Region::Home)),
        from: 3_000,
        to: 60_000,
    }]);
    let world = Arc::new(world);
    let shop = Shop::open(&world);
    let guest = Claims::new_guest(&name_of(Region::Home), world.date()).unwrap();
    let owner = Owner::from(&guest);
    let at = |instance| shop.instance(instance).1.for_shopper(&guest);
    let [lamp, cup] = ["lamp", "cup"].map(|sku| merchant::price(&world, &Sku::parse(sku).unwrap()));
    at(0).add(&owner, &lamp, 1, None).await.unwrap();
    world.wait_until(3_100).await;
    at(0).update(&owner, &lamp.sku, 0).await.unwrap();
    at(0).add(&owner, &cup, 1, None).await.unwrap();

    let address = json!({"name": "Ada", "line1": "1 Main Street", "city": "Berlin", "postal_code": "10115", "country": "DE"});
    let request = json!({"delivery_address": address, "payment_method": GOOD_CARD});
    let request: CheckoutRequest = serde_json::from_value(request).unwrap();
    let buy = async |instance| {
        let bought = at(instance).run(&owner, "k".parse().ok(), request.clone());
        let (Bought::Placed(order) | Bought::Accepted(order)) = bought.await.unwrap();
        order.id
    };
    let first = buy(0).await;
    // A view of the older cart does not free the key.
    at(2).add(&owner, &lamp, 1, None).await.unwrap();
    assert_eq!(buy(2).await, first);
}
