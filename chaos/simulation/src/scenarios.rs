//! Faults that seeds have found, as fixed runs. A seed's run changes with the code.

use std::{sync::Arc, time::Duration};

use orders_checkout::{CartRows, Clock, Owner};
use storefront_token::Claims;
use storefront_types::Sku;
use tokio::time::sleep;

use crate::{
    faults::{Fault, Kind, Region, Schedule, Store},
    merchant,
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
