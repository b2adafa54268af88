//! Lists of a shop that has more orders with a word than it sorts.

use serde_json::Value;

use super::running::{Running, as_owner};

/// The order `n` is `n` hours old, and has its number as its city. Only the oldest ones are from a
/// sale, and only every tenth one has a mug.
const FILL: &str = "
    insert into shop_order (id, shopper_id, total_amount, currency, contact, delivery_address, price, placed_at, status, tags)
    select (left(first_id(at)::text, 24) || lpad(n::text, 12, '0'))::uuid, gen_random_uuid(), 100, 'EUR',
        jsonb_build_object('email', n || '@example.org'),
        jsonb_build_object('name', case when n > 20100 then 'Otto Old' when n % 7 = 0 then 'Rita' else 'Anna New' end, 'city', n::text),
        '{}', at, case when n % 2 = 0 then 'paid' else 'shipped' end, case when n > 20100 then '{sale}'::text[] else '{}' end
    from generate_series(1, 30200) n, lateral (select now() - n * interval '1 hour' as at) times;
    insert into order_item (order_id, position, sku, title, quantity, unit_amount)
    select id, 1, 'MUG', 'Mug', 1, 100 from shop_order where delivery_address ->> 'city' like '%0';
    analyze";

fn cities(page: &Value) -> Vec<&str> {
    let items = page["items"].as_array();
    let items = items.unwrap_or_else(|| panic!("{page}")).iter();
    items.map(|order| order["city"].as_str().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn rare_common_and_formerly_common_words_have_the_right_pages() {
    let running = Running::start().await;
    let orders = running.orders(None, &[]).await;
    running.execute(FILL).await;
    let staff = as_owner(&orders);
    for (filter, first, second) in [
        ("q=rita&sort=-placed_at", ["7", "14"], ["21", "28"]),
        (
            "q=rita&status=paid&sort=-placed_at",
            ["14", "28"],
            ["42", "56"],
        ),
        ("q=ann&sort=-placed_at", ["1", "2"], ["3", "4"]),
        (
            "q=anna&status=shipped&status=placed&sort=-placed_at",
            ["1", "3"],
            ["5", "9"],
        ),
        ("q=anna", ["20100", "20099"], ["20098", "20096"]),
        (
            "q=otto&sort=-placed_at",
            ["20101", "20102"],
            ["20103", "20104"],
        ),
        (
            "tag=sale&sort=-placed_at",
            ["20101", "20102"],
            ["20103", "20104"],
        ),
        ("tag=sale", ["30200", "30199"], ["30198", "30197"]),
        ("q=rita&days=2", ["42", "35"], ["28", "21"]),
        ("q=mug&sort=-placed_at", ["10", "20"], ["30", "40"]),
        ("q=mug&days=35", ["830", "820"], ["810", "800"]),
    ] {
        let page = staff.read(&format!("orders?limit=2&{filter}")).await;
        assert_eq!(cities(&page), first, "{filter}");
        let cursor = page["next_cursor"].as_str().unwrap();
        let next = format!("orders?limit=2&{filter}&cursor={cursor}");
        assert_eq!(cities(&staff.read(&next).await), second, "{filter}");
    }
    for filter in [
        "q=anna&tag=sale",
        "q=otto&days=1",
        "q=anna&status=cancelled",
        "tag=other",
    ] {
        let page = staff.read(&format!("orders?{filter}")).await;
        assert!(cities(&page).is_empty(), "{filter}: {page}");
    }
}
