-- The orders that the shop itself has made, and the SKUs of their two lines.
create temporary table sample (story text primary key, id uuid not null, sku_1 text not null, sku_2 text not null);
-- What the copies buy, the best-selling one first.
create temporary table goods (rank bigint primary key, sku text not null, title text not null);

create temporary table planned (
    nth bigint, id uuid, at timestamptz, sample uuid, person bigint, old_1 text, old_2 text, sku_1 text, sku_2 text, title_1 text, title_2 text
) on commit delete rows;

create function pg_temp.with_goods(content text, planned planned) returns jsonb language sql immutable
    return replace(replace(content, planned.old_1, '"' || planned.sku_1 || '"'), planned.old_2, '"' || planned.sku_2 || '"')::jsonb;

-- The time of a version. Each step of an order follows 12 hours after the one before.
create function pg_temp.time_of(version integer, planned planned, until timestamptz) returns timestamptz language sql stable
    return least(until, planned.at + greatest(version - 2, 0) * interval '12 hours');

-- Copies the samples as the orders `first` to `last` of `total`. The last one is placed at `until`.
create function pg_temp.copy_orders(first bigint, last bigint, total bigint, people bigint, until timestamptz) returns void language plpgsql as $$
declare
    skus bigint := (select count(*) from goods);
begin
    insert into planned
    select nth, pg_temp.id_at(at, 'order ' || nth), at, sample.id,
        pg_temp.buyer_of(nth, people), '"' || sample.sku_1 || '"', '"' || sample.sku_2 || '"', one.sku, two.sku, one.title, two.title
    from (select nth, age, until - age as at, pg_temp.chance(nth, 5) as luck, floor(skus * pg_temp.chance(nth, 6) ^ 4)::bigint as rank
          from generate_series(first, last) nth, lateral (select pg_temp.age_of(nth, total) as age) ages offset 0) orders
        join sample on story = case
            when luck < 0.02 then 'cancelled'
            when age < interval '1 day' then case when luck < 0.1 then 'placed' else 'paid' end
            when age < interval '3 days' then 'shipped'
            when luck < 0.07 then case when age < interval '7 days' then 'requested' else 'returned' end
            else 'delivered' end
        join goods one on one.rank = orders.rank
        join goods two on two.rank = (orders.rank + 1 + floor((skus - 1) * pg_temp.chance(nth, 7) ^ 4)::bigint) % skus
    order by nth;
    analyze planned;

    insert into shop_order (id, shopper_id, total_amount, currency, contact, delivery_address, price, placed_at, recorded_at, status, version, tags)
    select planned.id, person.id, total_amount, currency, jsonb_build_object(way, address), delivery_address || jsonb_build_object('name', name),
        pg_temp.with_goods(original.text, planned), at, at, status, version,
        case when nth % 1000 = 0 then '{express}'::text[] when nth % 50 = 0 then '{gift}' else '{}' end
    from planned join (select *, price::text as text from shop_order where id = any(array(select id from sample)) offset 0) original on original.id = planned.sample,
        pg_temp.person(planned.person) person;

    insert into order_item (order_id, position, sku, title, quantity, unit_amount)
    select planned.id, position, case position when 1 then sku_1 else sku_2 end, case position when 1 then title_1 else title_2 end, quantity, unit_amount
    from planned join (select * from order_item where order_id = any(array(select id from sample)) offset 0) original on order_id = planned.sample;

    -- The numbers of the samples are below 100.
    insert into document (kind, number, order_id, version, seller, issued_at, address, content, taxed_at, currency, total, tax)
    select kind, 100 + nth, planned.id, version, seller, pg_temp.time_of(version, planned, until),
        address || jsonb_build_object('country', pg_temp.pick('{DE,AT,FR,NL,IT,ES,BE,DK,SE,PL,CH,US}', pg_temp.chance(person, 10) ^ 3)), pg_temp.with_goods(original.text, planned),
        pg_temp.time_of(version, planned, until), currency, original.total, tax
    from planned join (select *, content::text as text from document where order_id = any(array(select id from sample)) offset 0) original on order_id = planned.sample;

    insert into order_transition (order_id, version, change, status, actor, reason, at)
    select planned.id, version, pg_temp.with_goods(original.text, planned), status, actor, reason, pg_temp.time_of(version, planned, until)
    from planned join (select *, change::text as text from order_transition where order_id = any(array(select id from sample)) offset 0) original on order_id = planned.sample;

    insert into open_return (order_id, version, at)
    select planned.id, version, pg_temp.time_of(version, planned, until)
    from planned join (select * from open_return where order_id = any(array(select id from sample)) offset 0) original on order_id = planned.sample;

    -- One of 10,000 cards was declined after the checkout.
    insert into payment (order_id, provider, reference, state, amount, currency, created_at, updated_at, due_at)
    select planned.id, 'stripe', 'pi_' || nth, case when nth % 10000 = 1 then 'failed' else 'captured' end, original.total, currency, at, at, at
    from planned join (select * from document where order_id = any(array(select id from sample)) and kind = 'invoice' offset 0) original on order_id = planned.sample;
end $$;
