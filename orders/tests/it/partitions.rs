//! Orders are stored in one partition for each month.

use sqlx::{Connection, Executor, PgConnection};

use crate::database::{count, migrated};

#[tokio::test(flavor = "multi_thread")]
async fn an_order_without_a_partition_is_stored_and_moves_when_its_partition_is_created() {
    let mut sql = PgConnection::connect(&migrated().await).await.unwrap();
    let order = "insert into shop_order (id, shopper_id, total_amount, currency, delivery_address, price, placed_at)
        values (first_id('2099-03-15'), md5('s')::uuid, 1, 'EUR', '{}', '{}', '2099-03-16')";
    sql.execute(order).await.unwrap();
    assert_eq!(
        count(&mut sql, "select count(*) from only shop_order_default").await,
        1
    );
    assert_eq!(
        count(
            &mut sql,
            "select make_months('shop_order', 'id', '2099-02-10', 2)::bigint"
        )
        .await,
        2
    );
    assert_eq!(
        count(
            &mut sql,
            "select make_months('shop_order', 'id', '2099-02-10', 2)::bigint"
        )
        .await,
        0,
        "the partitions exist already"
    );
    assert_eq!(
        count(&mut sql, "select count(*) from only shop_order_default").await,
        0
    );
    assert_eq!(
        count(&mut sql, "select count(*) from only shop_order_2099_03").await,
        1
    );
}
