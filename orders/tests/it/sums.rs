//! The stored sums give the same figures as the documents themselves.

use serde_json::{Value, json};
use sqlx::{Executor, PgConnection};
use test_support::{Client, ServiceProcess, Staff};

use super::{
    requests::edit,
    running::{Running, as_owner},
};

/// Documents of 40 days, in no order of time. Few products sell often, and a tenth goes back. Every
/// seventh document gets its content later, like older ones.
const DOCUMENTS: &str = "
    create temporary table planned as
    select nth, case when nth % 10 = 0 then 'credit_note' else 'invoice' end as kind, md5(nth::text)::uuid as order_id,
        timestamptz '2025-03-01 00:00Z' + interval '40 days' * chance[1] as taxed_at, (array['EUR', 'EUR', 'USD'])[1 + nth % 3] as currency,
        jsonb_build_object('country', (array['DE', 'AT', 'FR', 'US'])[1 + nth % 4]) as address, total,
        jsonb_build_object('rows', jsonb_build_array(jsonb_build_object('what', 'goods', 'sku', 'SKU-' || floor(300 * chance[2] ^ 3), 'title', 'Good',
            'quantity', 1 + nth % 2, 'net', total - 7, 'tax', 7))) as content
    from generate_series(1, 4000) nth,
        lateral (select array(select (hashint8extended(nth, seed) & 65535) / 65536.0 from generate_series(1, 3) seed) as chance) luck,
        lateral (select 100 + floor(5000 * chance[3])::bigint as total) price;
    insert into document (kind, number, order_id, version, seller, address, content, taxed_at, currency, total, tax)
    select kind, nth, order_id, 1, '', address, content, taxed_at, currency, total, 7 from planned where nth % 7 > 0 and nth % 2 = 0;
    insert into document (kind, number, order_id, version, seller, address, content, taxed_at, currency, total, tax)
    select kind, nth, order_id, 1, '', address, content, taxed_at, currency, total, 7 from planned where nth % 7 > 0 and nth % 2 = 1;
    insert into document (kind, number, order_id, version, seller, address) select kind, nth, order_id, 1, '', address from planned where nth % 7 = 0;
    update document set content = planned.content, taxed_at = planned.taxed_at, currency = planned.currency, total = planned.total, tax = 7
    from planned where planned.order_id = document.order_id and document.content is null;
    create temporary view signed as
    select *, total * sign as amount from planned, lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction";

/// The time of each zone has another distance to the days of UTC.
const ZONES: [&str; 3] = ["UTC", "Europe/Berlin", "Asia/Kathmandu"];

const PERIODS: [(&str, &str); 4] = [
    ("2025-03-01T00:00:00Z", "2025-04-10T00:00:00Z"),
    ("2025-03-20T23:00:00Z", "2025-04-02T22:00:00Z"),
    ("2025-03-22T07:13:10Z", "2025-03-24T19:01:59Z"),
    ("2025-03-25T03:01:00Z", "2025-03-25T21:07:00Z"),
];

struct Shop {
    _running: Running,
    staff: Staff,
    orders: ServiceProcess,
    sql: PgConnection,
}

impl Shop {
    async fn open() -> Self {
        let running = Running::start().await;
        let orders = running.orders(None, &[]).await;
        let mut sql = running.sql().await;
        sql.execute(DOCUMENTS).await.unwrap();
        Self {
            _running: running,
            staff: as_owner(&orders),
            orders,
            sql,
        }
    }

    /// Returns some values of each row of a list.
    async fn rows(&self, path: &str, fields: &[&str]) -> Value {
        let rows = self.staff.read(path).await;
        let row = |row: &Value| -> Value {
            let values = fields.iter().map(|field| row.pointer(field).cloned());
            values.map(Option::unwrap).collect()
        };
        rows.as_array().unwrap().iter().map(row).collect()
    }

    async fn expected(&mut self, query: &'static str, values: &[&str]) -> Value {
        let mut rows = sqlx::query_scalar::<_, Value>(query);
        for value in values {
            rows = rows.bind((*value).to_owned());
        }
        Value::Array(rows.fetch_all(&mut self.sql).await.unwrap())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn products_and_countries_have_the_sums_of_their_documents() {
    let mut shop = Shop::open().await;
    let earlier = "before_from=2025-03-05T01:02:03Z&before_to=2025-03-23T00:00:00Z";
    let products = "select jsonb_build_array(sku, currency, units, total, before) from (
            select content #>> '{rows,0,sku}' as sku, currency, sum((1 + nth % 2) * sign) filter (where is_now) as units,
                sum(amount) filter (where is_now) as total,
                coalesce(sum(amount) filter (where not is_now and taxed_at >= '2025-03-05T01:02:03Z' and taxed_at < '2025-03-23T00:00:00Z'), 0) as before
            from signed, lateral (select taxed_at >= $1::timestamptz and taxed_at < $2::timestamptz as is_now) period group by 1, 2) sums
        where total is not null order by total desc, sku collate \"C\", currency limit $3::integer";
    let countries = "select jsonb_build_array(address ->> 'country', count(*) filter (where sign > 0), coalesce(sum(total) filter (where sign < 0), 0), sum(amount))
        from signed where taxed_at >= $1::timestamptz and taxed_at < $2::timestamptz group by address, currency order by sum(amount) desc";
    for (from, to) in PERIODS {
        for limit in ["1", "5", "30"] {
            let path = format!("sales/products?from={from}&to={to}&limit={limit}&{earlier}");
            let fields = [
                "/sku",
                "/total/currency",
                "/units",
                "/total/amount",
                "/before/amount",
            ];
            let told = shop.rows(&path, &fields).await;
            assert_eq!(
                told,
                shop.expected(products, &[from, to, limit]).await,
                "{path}"
            );
        }
        let path = format!("sales/countries?from={from}&to={to}");
        let fields = ["/country", "/orders", "/refunds/amount", "/total/amount"];
        let told = shop.rows(&path, &fields).await;
        assert_eq!(told, shop.expected(countries, &[from, to]).await, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn days_follow_a_change_of_the_time_zone() {
    let mut shop = Shop::open().await;
    let days = "select jsonb_build_array(count(*) filter (where sign > 0), coalesce(sum(total) filter (where sign < 0), 0), sum(amount))
        from signed where taxed_at >= $1::timestamptz and taxed_at < $2::timestamptz
        group by (taxed_at at time zone $3)::date, currency order by (taxed_at at time zone $3)::date, currency";
    for zone in ZONES {
        let patch = json!({"time_zone": zone});
        edit(&shop.staff, "business", patch).await.expect(200);
        for (from, to) in PERIODS {
            let path = format!("sales?from={from}&to={to}&by=day");
            let told = shop
                .rows(&path, &["/orders", "/refunds/amount", "/total/amount"])
                .await;
            assert_eq!(
                told,
                shop.expected(days, &[from, to, zone]).await,
                "{zone}: {path}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_report_of_visits_counts_once() {
    let shop = Shop::open().await;
    // 2025-03-01 at noon in UTC.
    let noon = 1_740_830_400;
    let edge = Client::new(shop.orders.http);
    for (run, start, visits) in [
        (1, noon, 5),
        (1, noon, 5),
        (1, noon, 3),
        (2, noon, 10),
        (2, noon + 86_400, 100),
    ] {
        let report =
            json!({"run": run, "quarters": [{"start": start, "counts": {"visits": visits}}]});
        edge.post("/internal/v1/visits", report).await.expect(204);
    }
    let day = shop
        .staff
        .read("sales/visits?from=2025-03-01&to=2025-03-01")
        .await;
    assert_eq!(day["visits"], 15);
    let month = shop
        .staff
        .read("sales/visits?from=2025-03-01&to=2025-03-31")
        .await;
    assert_eq!(month["visits"], 115);
}
