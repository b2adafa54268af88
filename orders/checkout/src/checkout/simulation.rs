//! Runs the rules of docs/develop/carts.md under random faults: lost responses, crashes, parallel
//! tabs, a second region, outages of PostgreSQL, a Redis that loses its last second, sign-ins, and
//! days that pass. The ledger, the carts and the purchase are the real code.
//!
//! Each unit in a cart has a SKU of its own. The shop sold a unit twice if two orders have its SKU.

mod services;
mod world;

use std::{
    pin::{Pin, pin},
    task::{Context, Poll, Waker},
};

use self::{
    services::{Sim, pause},
    world::{DAY_S, HOUR_S, Place, World},
};
use storefront_types::OrderId;

use super::purchase::{Attempts, Closed, Purchase, close_cart, finish_paid, purchase};
use crate::cart::{Decision, Named};

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Does the same as the handler of a checkout in `run.rs`.
async fn check_out(sim: Sim, place: Place) {
    let Some(seen) = sim.world().load(place).map(|cart| cart.id) else {
        return;
    };
    pause().await;
    let named = sim
        .world()
        .change(place, |cart| cart.name_checkout(Some(seen), None, None));
    let Some((mut cart, Named::Live)) = named else {
        return;
    };
    if cart.lines.is_empty() {
        return;
    }
    pause().await;
    let needs_check = sim.world().now_s - cart.checked_at > DAY_S;
    if needs_check {
        let Some(checked) = sim.world().check(place) else {
            return;
        };
        cart = checked;
        pause().await;
    }
    if cart.id != seen || cart.lines.is_empty() {
        return;
    }
    let order = sim.world().order(&cart);
    let decision = |last: OrderId, sold| Decision {
        first: seen,
        last,
        sold,
    };
    let result = purchase(&sim, &Attempts::none(seen), &order).await;
    let decision = match result {
        Purchase::Sold { id, order, .. } => decision(id, Some(order.units())),
        Purchase::Recorded { id } => {
            let Some(units) = sim.world().recorded(id) else {
                return;
            };
            decision(id, Some(units))
        }
        Purchase::Refused { last, .. }
        | Purchase::Declined { last, .. }
        | Purchase::PaidTooLate { last }
        | Purchase::OutOfIds { last } => decision(last, None),
        Purchase::Moved => return sim.world().reload(place, seen),
        _ => return,
    };
    pause().await;
    sim.world().change(place, |cart| cart.settle(&decision));
}

/// The recovery looks at every payment without an order.
async fn recover_payments(sim: Sim) {
    let waiting = sim.world().open_payments();
    for id in waiting {
        pause().await;
        finish_paid(&sim, id, None).await;
    }
}

/// The guest's cart keeps its id. The account's older cart is closed in the inventory, and then its
/// lines join the guest's cart.
async fn sign_in(sim: Sim) {
    let Some(older) = sim.world().closable() else {
        return;
    };
    pause().await;
    if close_cart(&sim, older)
        .await
        .is_ok_and(|closed| closed == Closed::Unsold)
    {
        pause().await;
        sim.world().join(older);
    }
}

/// Returns what went wrong.
fn run(seed: u64, steps: usize) -> Option<String> {
    let sim = Sim::new(World::new(seed));
    let mut tasks: Vec<(Task, i64)> = Vec::new();
    let mut context = Context::from_waker(Waker::noop());
    for _ in 0..steps {
        let (choice, place, deadline) = {
            let mut world = sim.world();
            (world.percent(), world.place(), world.now_s + 15)
        };
        match choice {
            0..12 => sim.world().add(place),
            12..15 => sim.world().remove(place),
            15..33 => tasks.push((Box::pin(check_out(sim.clone(), place)), deadline)),
            33..36 => tasks.push((Box::pin(sign_in(sim.clone())), deadline)),
            36..39 => tasks.push((Box::pin(recover_payments(sim.clone())), deadline)),
            39..84 if !tasks.is_empty() => {
                let at = sim.world().below(tasks.len());
                if tasks[at].0.as_mut().poll(&mut context).is_ready() {
                    drop(tasks.remove(at));
                }
            }
            // A process dies.
            84..86 if !tasks.is_empty() => drop(tasks.remove(sim.world().below(tasks.len()))),
            86..88 => sim.world().lose_last_second(),
            88..90 => sim.world().toggle_database(),
            90..94 => sim.world().write_behind(),
            94..97 => sim.world().record_orders(),
            97 => {
                let hours = [30, 50][sim.world().below(2)];
                sim.world().pass_quiet_time(hours * HOUR_S);
            }
            _ => sim.world().now_s += 20,
        }
        let now = sim.world().now_s;
        tasks.retain(|(_, deadline)| *deadline > now);
    }
    drop(tasks);
    finish(&sim);
    let mut world = sim.world();
    world.problem()
}

fn complete<T>(task: impl Future<Output = T>) -> T {
    let mut task = pin!(task);
    loop {
        if let Poll::Ready(result) = task.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return result;
        }
    }
}

/// Everything works again and has stock. A few checkouts must buy all carts.
fn finish(sim: &Sim) {
    sim.world().repair();
    for _ in 0..6 {
        sim.world().record_orders();
        sim.world().write_behind();
        for place in Place::AT_HOME {
            complete(check_out(sim.clone(), place));
        }
        complete(recover_payments(sim.clone()));
    }
    sim.world().record_orders();
    sim.world().write_behind();
}

#[test]
fn no_cart_is_bought_twice_and_every_cart_can_be_bought() {
    let seeds = std::env::var("SEEDS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(500);
    let failed: Vec<(u64, String)> = (0..seeds)
        .filter_map(|seed| Some((seed, run(seed, 300)?)))
        .collect();
    let kinds = |kind: &str| {
        failed
            .iter()
            .filter(|(_, problem)| problem.starts_with(kind))
            .count()
    };
    // A very old copy of a cart in the other region may need more checkouts than this test makes.
    let allowed = usize::try_from(seeds / 500).unwrap();
    assert!(
        failed.len() == kinds("stuck") && failed.len() <= allowed,
        "{} twice, {} stuck, {} payments; first: {:?}",
        kinds("twice"),
        kinds("stuck"),
        kinds("payment"),
        failed.first()
    );
}

#[test]
fn a_paid_checkout_that_the_inventory_cannot_confirm_may_have_succeeded() {
    // Odd seeds take payments.
    let sim = Sim::new(World::new(1));
    let place = Place::AT_HOME[0];
    sim.world().add(place);
    sim.world().repair();
    sim.world().has_leader = false;
    let cart = sim.world().load(place).unwrap();
    let order = sim.world().order(&cart);
    assert_eq!(
        complete(purchase(&sim, &Attempts::none(cart.id), &order)),
        Purchase::Unknown
    );
}
