//! What the edges have counted about visits, in PostgreSQL.

use orders_api::{VisitCounts, VisitReport};
use orders_db::{DatabaseError, within};
use sqlx::types::Json;

use super::{sales::Sales, split::Period};

impl Sales {
    /// Stores the report of an edge. Reports can come twice, and in any order.
    pub(crate) async fn note_visits(&self, report: &VisitReport) -> Result<(), DatabaseError> {
        let note = sqlx::query(
            "insert into visits_of_quarter as known
             select distinct on (start) to_timestamp(start), $1, counts.* from jsonb_to_recordset($2) quarter (start bigint, counts jsonb),
                 jsonb_to_record(quarter.counts) counts (visits bigint, home bigint, list bigint, product bigint, cart bigint, checkout bigint, filled_carts bigint)
             on conflict (start, run) do update
             set visits = greatest(known.visits, excluded.visits), home = greatest(known.home, excluded.home), list = greatest(known.list, excluded.list),
                 product = greatest(known.product, excluded.product), cart = greatest(known.cart, excluded.cart),
                 checkout = greatest(known.checkout, excluded.checkout), filled_carts = greatest(known.filled_carts, excluded.filled_carts)",
        );
        let note = note.bind(report.run).bind(Json(report.quarters.clone()));
        within(note.execute(&self.sql)).await.map(drop)
    }

    /// Adds up the quarters of an hour that begin in a period, over all edges.
    pub(crate) async fn visits(&self, (from, to): Period) -> Result<VisitCounts, DatabaseError> {
        let sums = sqlx::query_scalar::<_, Json<VisitCounts>>(
            "select jsonb_strip_nulls(to_jsonb(sums)) from (
                 select sum(visits) as visits, sum(home) as home, sum(list) as list, sum(product) as product, sum(cart) as cart,
                     sum(checkout) as checkout, sum(filled_carts) as filled_carts
                 from visits_of_quarter where start >= $1 and start < $2) sums",
        );
        let sums = within(sums.bind(from).bind(to).fetch_one(&self.sql)).await?;
        Ok(sums.0)
    }
}
