//! Which contacts an erasure covers. `orders` does not run here, so its tasks stay.

use serde_json::json;
use sqlx::{Executor, PgConnection};
use storefront_token::Permission;

use super::running::Running;

const PHONE: &str = "+4915112345671";

async fn column(sql: &mut PgConnection, query: &'static str) -> Vec<String> {
    sqlx::query_scalar(query).fetch_all(sql).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unverified_phone_number_and_its_account_are_erased_apart() {
    let running = Running::start().await;
    let (_, ada) = running.sign_in("ada@example.org", 1).await;
    let (_, bo) = running.sign_in("bo@example.org", 1).await;
    let mut sql = running.sql().await;
    let imported = "insert into contact (address, account_id, last_used_at)
        select case when address like 'ada%' then '+4915112345671' else '+4915112345672' end, account_id, now() - interval '46 days'
        from contact";
    sql.execute(imported).await.unwrap();
    let erase = |permission, contact: &str| {
        let staff = running.staff(&running.staff_token(7, &[permission]));
        staff.post("erasures", json!({"contact": contact}))
    };
    erase(Permission::Customers, PHONE).await.expect(403);
    for wrong in ["", "ada", "ada@", "0151 12345671"] {
        erase(Permission::Erase, wrong).await.expect(400);
    }

    erase(Permission::Erase, "+49 151 12345671")
        .await
        .expect(204);
    assert_eq!(ada.read("/v1/me").await["phone_number"], json!(null));
    for _ in 0..2 {
        let erasure = erase(Permission::Erase, " Bo@Example.org");
        erasure.key("once").await.expect(204);
    }
    bo.get("/v1/me").await.expect(401);

    // Such a task has its time in another column than `next_at`.
    let tasks = "select array_to_string(addresses, ' ') from erasure
        where service = 'orders-by-contact' and next_at = 'infinity' order by requested_at";
    assert_eq!(column(&mut sql, tasks).await, [PHONE, "bo@example.org"]);
    let remembered =
        "select one from unnest('{ada@example.org,bo@example.org,+4915112345672}'::text[]) one
        where contact_hash(one) in (select hash from erased_contact)";
    assert_eq!(column(&mut sql, remembered).await, ["bo@example.org"]);
    let logged = "select entry::text from audit_entry where object like 'customer:%'";
    let logged = column(&mut sql, logged).await;
    assert_eq!(logged.len(), 2);
    assert!(!logged.concat().contains("example.org"), "{logged:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_imported_number_reaches_orders_of_this_shop_only_if_staff_name_it() {
    let running = Running::start().await;
    let mut sql = running.sql().await;
    let imported = "insert into account (id, home, name)
            select gen_random_uuid(), 'eu', name from unnest('{+4915112345671,+4915112345672}'::text[]) name;
        insert into contact (address, account_id, last_used_at) select name, id, now() - interval '46 days' from account";
    sql.execute(imported).await.unwrap();
    let ids = column(&mut sql, "select id::text from account order by name").await;
    let staff = running.staff(&running.staff_token(7, &[Permission::Erase]));
    let by_id = staff.delete(&format!("customers/{}", ids[1]));
    by_id.await.expect(204);
    let by_number = staff.post("erasures", json!({"contact": PHONE}));
    by_number.await.expect(204);
    assert!(
        column(&mut sql, "select name from account")
            .await
            .is_empty()
    );
    let tasks = "select service || ' ' || addresses::text from erasure where service like 'orders%' order by requested_at, service";
    let expected = [
        "orders {+4915112345672}",
        "orders-by-contact {}",
        "orders {+4915112345671}",
        "orders-by-contact {+4915112345671}",
    ];
    assert_eq!(column(&mut sql, tasks).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_covers_both_spellings_of_a_domain() {
    let running = Running::start().await;
    let mut sql = running.sql().await;
    let accounts = "insert into account (id, home, name) select gen_random_uuid(), 'eu', name from unnest(array[
            'ada@bücher.example.org', 'bo@bücher.example.org', 'bo@xn--bcher-kva.example.org',
            'di@bücher.example.org', 'di@xn--bcher-kva.example.org']) name;
        insert into contact (address, account_id) select name, id from account";
    sql.execute(accounts).await.unwrap();
    let staff = running.staff(&running.staff_token(7, &[Permission::Erase]));
    // One account, two accounts, and a guest.
    for contact in [
        "ada@xn--bcher-kva.example.org",
        "bo@bücher.example.org",
        "cy@bücher.example.org",
    ] {
        let erase = staff.post("erasures", json!({"contact": contact}));
        erase.await.expect(204);
    }
    // An id names one account, so the other one keeps its orders.
    let di = "select id::text from account where name = 'di@bücher.example.org'";
    let di = column(&mut sql, di).await;
    let by_id = staff.delete(&format!("customers/{}", di[0]));
    by_id.await.expect(204);
    let left = column(&mut sql, "select name from account").await;
    assert_eq!(left, ["di@xn--bcher-kva.example.org"]);

    let tasks =
        "select distinct unnest(addresses) from erasure where service = 'orders-by-contact'";
    let mut covered = column(&mut sql, tasks).await;
    covered.sort();
    let expected = [
        "ada@bücher.example.org",
        "ada@xn--bcher-kva.example.org",
        "bo@bücher.example.org",
        "bo@xn--bcher-kva.example.org",
        "cy@bücher.example.org",
        "cy@xn--bcher-kva.example.org",
        "di@bücher.example.org",
    ];
    assert_eq!(covered, expected);
    let remembered = "select name || host from unnest(array['ada', 'bo', 'cy', 'di']) name,
            unnest(array['@bücher.example.org', '@xn--bcher-kva.example.org']) host
        where contact_hash(name || host) in (select hash from erased_contact)";
    assert_eq!(column(&mut sql, remembered).await.len(), 8);
}
