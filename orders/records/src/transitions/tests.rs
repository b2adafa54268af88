use std::time::Duration;

use futures_util::FutureExt;
use test_support::{eventually, until};

use super::*;
use crate::{NewOrder, PaymentChoice, PaymentStore, columns::tests::new_order, recorder};

async fn fresh() -> StateStore {
    let url = test_support::database("transitions").await;
    orders_db::migrate(&url).await.unwrap();
    StateStore::new(orders_db::pool(&url).unwrap())
}

/// Records an order with an authorised payment.
async fn card_order(states: &StateStore, id: u128) -> OrderId {
    let mut order: NewOrder = new_order(id);
    order.content.payment = Some(PaymentChoice {
        describes_buyer: false,
        provider: "stripe".to_owned(),
        is_test: false,
        method: None,
        waits_for_shipment: false,
        ..PaymentChoice::default()
    });
    let id = order.id;
    assert!(recorder::record(&states.sql, &[order]).await[0].is_ok());
    id
}

fn by_staff(order: OrderId, command: Command) -> TransitionRequest {
    TransitionRequest {
        command,
        actor: "staff".to_owned(),
        reason: Some("asked for".to_owned()),
        ..provider_pays(order, None)
    }
}

async fn read(states: &StateStore, id: OrderId) -> OrderAggregate {
    states.read(id).await.unwrap().unwrap()
}

async fn count(states: &StateStore, rows: &str) -> i64 {
    let count = sqlx::query_scalar(AssertSqlSafe(format!("select count(*) from {rows}")));
    count.fetch_one(&states.sql).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transition_returns_what_a_later_read_finds() {
    let states = fresh().await;
    for (nth, payer) in [(1, PROVIDER_ACTOR), (2, "staff")] {
        let id = card_order(&states, nth).await;
        let pay = TransitionRequest {
            actor: payer.to_owned(),
            ..provider_pays(id, Some("pi_1"))
        };
        let ship = Command::Ship {
            carrier: "DHL".to_owned(),
            tracking: None,
            lines: Vec::new(),
        };
        let refund = crate::WantedRefund::Amount(Money::new(100, storefront_types::Currency::EUR));
        let later = [
            Command::Allocate { lines: Vec::new() },
            ship,
            Command::Refund(refund),
            Command::Deliver { parcel: 1 },
        ];
        for request in [pay].into_iter().chain(later.map(|one| by_staff(id, one))) {
            let returned = states.transition(&request).await.unwrap();
            let stored = read(&states, id).await;
            assert_eq!(returned.state, stored.state, "{request:?}");
            assert_eq!(returned.detail(), stored.detail(), "{request:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_change_with_effects_wakes_their_job() {
    let states = fresh().await;
    let id = card_order(&states, 1).await;
    states.paid(id, None).await.unwrap();
    assert!(states.wanted.notified().now_or_never().is_none());
    let cancel = by_staff(id, Command::Cancel);
    states.transition(&cancel).await.unwrap();
    assert!(states.wanted.notified().now_or_never().is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_capture_writes_order_payment_event_and_invoice_once() {
    let states = fresh().await;
    let id = card_order(&states, 1).await;
    let order = read(&states, id).await;
    assert!(states.paid_at_once(&order, Some("pi_1")).await.unwrap());
    assert!(!states.paid_at_once(&order, Some("pi_2")).await.unwrap());
    assert!(read(&states, id).await.state.is_paid);
    let payment = PaymentStore::new(states.sql.clone()).find(id).await;
    let payment = payment.unwrap().unwrap();
    assert!(payment.is_captured);
    assert_eq!(payment.reference.as_deref(), Some("pi_1"));
    assert_eq!(count(&states, "shop_order where version = 2").await, 1);
    assert_eq!(count(&states, "outbox where sequence = 2").await, 1);
    assert_eq!(count(&states, "document_due").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_capture_waits_for_the_lock_and_yields_to_the_change_of_its_holder() {
    let states = fresh().await;
    let id = card_order(&states, 1).await;
    let order = read(&states, id).await;
    let mut holder = states.sql.begin().await.unwrap();
    let cancelled = decide(
        &mut holder,
        &states.sql,
        &by_staff(id, Command::Cancel),
        &[],
        false,
    )
    .await;
    cancelled.unwrap().unwrap();
    let commit = async {
        // Without a transaction id, the capture does not hold back the outbox.
        let waiting = "pg_stat_activity where datname = current_database() and wait_event = 'advisory' and backend_xid is null";
        until("the capture to wait", async || {
            count(&states, waiting).await == 1
        })
        .await;
        holder.commit().await.unwrap();
    };
    // On a slow machine, an attempt may give up waiting.
    let capture = eventually("the capture", async || {
        states.paid_at_once(&order, None).await.ok()
    });
    let (is_paid, ()) = tokio::join!(capture, commit);
    assert!(!is_paid);
    assert_eq!(count(&states, "order_transition").await, 1);
    assert_eq!(
        count(&states, "payment where state = 'authorised'").await,
        1
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreadable_order_fails_alone_in_a_batch() {
    let states = fresh().await;
    let broken = card_order(&states, 1).await;
    let whole = card_order(&states, 2).await;
    let missing = new_order(3).id;
    let spoil = sqlx::query("update shop_order set price = '{}' where id = $1");
    spoil
        .bind(broken.uuid())
        .execute(&states.sql)
        .await
        .unwrap();
    assert!(
        states
            .add_note(whole, "key", "staff", "Ring twice")
            .await
            .unwrap()
    );

    let found = states.read_many(&[broken, missing, whole]).await;
    assert!(!found[0].as_ref().unwrap_err().is_temporary());
    assert!(matches!(found[1], Ok(None)));
    assert!(matches!(&found[2], Ok(Some(order)) if order.id == whole));

    let found = states
        .read_annotated(&[(broken, true), (whole, true)])
        .await;
    assert!(!found[0].as_ref().unwrap_err().is_temporary());
    assert!(matches!(&found[1], Ok(Some(order)) if order.notes[0].text == "Ring twice"));
}

#[tokio::test(flavor = "multi_thread")]
async fn statements_by_key_keep_their_plans_with_years_of_partitions() {
    /// PostgreSQL plans the first five calls of each statement anew.
    const CALLS: u32 = 8;
    const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
    let states = fresh().await;
    for quarter in 0..12 {
        let then = OffsetDateTime::now_utc() - YEAR * quarter / 4;
        orders_db::make_months(&states.sql, then).await.unwrap();
    }
    let payments = PaymentStore::new(states.sql.clone());
    for nth in 1..=CALLS {
        let id = card_order(&states, nth.into()).await;
        recorder::committed(&states.sql, &[id.uuid()])
            .await
            .unwrap();
        payments.order(id, Some("pi_1")).await.unwrap();
        let order = read(&states, id).await;
        assert!(states.paid_at_once(&order, None).await.unwrap());
        assert!(states.read_many(&[id]).await[0].is_ok());
        states.annotated(id).await.unwrap();
    }
    // Statements that follow each other use the same connection.
    let plans = sqlx::query_as::<_, (String, i64)>(
        "select statement, generic_plans from pg_prepared_statements
         where generic_plans + custom_plans = $1 and statement like '%shop_order%'",
    );
    let plans = plans
        .bind(i64::from(CALLS))
        .fetch_all(&states.sql)
        .await
        .unwrap();
    assert_eq!(plans.len(), 7);
    for (statement, kept) in plans {
        assert!(kept > 0, "{statement}");
    }
}
