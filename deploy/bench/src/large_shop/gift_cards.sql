-- Adds $1 gift cards. The inventory does not know them, so they look used up.
insert into gift_card (id, currency, amount, created_at, is_active)
select md5('card ' || nth), 'EUR', 2500 * (1 + nth % 4), now() - pg_temp.age_of(nth, $1), true from generate_series(1, $1::bigint) nth
