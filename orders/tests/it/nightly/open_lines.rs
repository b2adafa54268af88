//! A pre-order with half a million unshipped orders.

use crate::open_lines::count_a_best_seller;

#[tokio::test(flavor = "multi_thread")]
async fn half_a_million_open_lines_are_counted() {
    count_a_best_seller(500_000, 2, true).await;
}
