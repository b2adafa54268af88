//! The shoppers and staff of a drill use the whole shop, and its checks see a wrong order.

use std::{collections::BTreeSet, path::Path};

use chaos::{
    check::Outcome,
    history::{Heard, ShopLine, read_shop},
    run::Run,
};
use deploy::{Payments, Spec};
use deploy_api::ProcessKind;
use serde_json::Value;

use crate::{
    running::{Running, program, text},
    stores::sql,
};

const WRONG_ORDERS: &str = r#"
create function wrong_order() returns trigger language plpgsql as $$
begin
    new.total_amount := 1;
    new.delivery_address := jsonb_set(new.delivery_address, '{city}', '"Elsewhere"');
    return new;
end $$;
create trigger wrong_order before insert on shop_order for each row execute function wrong_order()"#;

/// Returns the run and its history, after `report --recheck` has come to the same verdicts.
fn drill(running: &Running, load: &str, window: &str, invariants: &[&str]) -> (Run, Vec<ShopLine>) {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().to_str().unwrap();
    let file = format!("{out}/people.toml");
    let experiment = format!(
        r#"experiment = {{ name = "people", hypothesis = "orders are as confirmed", seed = 1 }}
        load = {{ inventory_rate = 1, {load} }}
        steady = {{ window = "{window}", checkout_success = ">= 50%" }}
        step = [{{ at = "0s", fault = "process.pause", target = "orders-eu-2", for = "500ms" }}]
        expect = {{ invariants = {invariants:?} }}"#
    );
    std::fs::write(&file, experiment).unwrap();
    let arguments = ["run", &file, "--out", out, "--output", "json"];
    let ran = running.chaos(&arguments).output().unwrap();
    let said: Value =
        serde_json::from_slice(&ran.stdout).unwrap_or_else(|_| panic!("{}", text(&ran)));
    let folder = Path::new(said["folder"].as_str().unwrap());
    let mut recheck = program("chaos");
    let recheck = recheck.arg("report").arg(folder).arg("--recheck");
    assert_eq!(recheck.output().unwrap().status, ran.status);
    let run = Run::read(&folder.join("run.json")).unwrap();
    (run, read_shop(&folder.join("shop.jsonl")).unwrap())
}

/// Names what has worked at least once.
fn behaviours(history: &[ShopLine]) -> BTreeSet<String> {
    let mut seen = BTreeSet::new();
    for line in history {
        match line {
            ShopLine::Request(request) if request.status.is_some_and(|status| status < 400) => {
                seen.insert(request.what.clone());
            }
            ShopLine::Checkout(checkout) => {
                let Some(confirmed) = &checkout.confirmed else {
                    continue;
                };
                let is_order = confirmed.heard == Heard::Order;
                let terms = &confirmed.terms;
                let has_seller = terms.lines.keys().any(|sku| sku.starts_with("seller:"));
                let names = [
                    ("declined", confirmed.heard == Heard::Declined),
                    ("hang-up", checkout.status.is_none()),
                    ("order by form", is_order && confirmed.by_form),
                    ("order without quote", is_order && terms.shipping.is_none()),
                    ("corrected", is_order && terms.address.contains("New Road")),
                    ("order from seller", is_order && has_seller),
                ];
                let names = names.into_iter().filter(|(_, is_so)| *is_so);
                seen.extend(names.map(|(name, _)| name.to_owned()));
            }
            _ => {}
        }
    }
    seen
}

async fn items(running: &Running, service: ProcessKind, path: &str) -> Vec<Value> {
    let page = running.staff(service).read(path).await;
    page["items"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_uses_the_whole_shop_cleans_up_and_finds_wrong_orders() {
    let spec = Spec::one_region().unwrap();
    let spec = spec
        .with_payments(Payments::Sandbox)
        .with_orders_instances(2);
    let running = Running::start(spec).await;
    let invariants = [
        "no_lost_ack",
        "conservation",
        "exactly_once",
        "as_confirmed",
        "one_order",
        "cart_changes",
        "money",
        "limits",
        "restocks",
        "shelf",
    ];

    let (run, history) = drill(&running, "rate = 6, seller = true", "5s", &invariants);

    assert_eq!(run.invalid, None);
    for check in &run.checks {
        assert_eq!(check.outcome, Outcome::Pass, "{check:#?}");
    }
    let seen = behaviours(&history);
    let expected = "add, remove, look, quote, coupon, gift-card, sign-in, change-region, pay, cancel, \
        declined, hang-up, order by form, order without quote, corrected, order from seller, \
        ship, refund, count, change-price";
    let missing = expected.split(", ").filter(|name| !seen.contains(*name));
    assert_eq!(missing.collect::<Vec<_>>(), [""; 0]);
    let catalog = ProcessKind::Catalog;
    let orders = ProcessKind::Orders;
    assert!(
        items(&running, catalog, "products?q=chaos")
            .await
            .is_empty()
    );
    assert!(items(&running, orders, "discounts").await.is_empty());
    let sellers = items(&running, catalog, "sellers").await;
    assert_eq!(sellers[0]["state"], "paused");
    assert!(items(&running, orders, "gift-cards").await.is_empty());

    sql(&running, "orders", WRONG_ORDERS);
    let (run, _) = drill(
        &running,
        "rate = 2, seller = true",
        "1s",
        &["as_confirmed", "money"],
    );

    let check = run.checks.iter().find(|of| of.check == "as_confirmed");
    let found = &check.unwrap().violations;
    assert!(found[0].what.contains("wrong address"), "{found:#?}");
    let has_total = |what: &str| what.contains("wrong address, total");
    assert!(found.iter().any(|of| has_total(&of.what)), "{found:#?}");
    let money = run.checks.iter().find(|of| of.check == "money");
    assert_eq!(money.unwrap().outcome, Outcome::Fail);
}
