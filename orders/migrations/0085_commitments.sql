-- The unshipped units of open orders. Triggers keep it, so it also follows older versions of `orders`.
create table commitment (
    order_id uuid not null,
    sku text collate "C" not null,
    -- '?' until the order has an origin or an allocation, and '' if those name no location for the units.
    location text collate "C" not null,
    units bigint not null,
    placed_at timestamptz not null,
    recorded_at timestamptz not null,
    primary key (order_id, sku, location)
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_insert_scale_factor = 0.02); -- Sums read only the index after a vacuum.
-- All rows have units. The condition keeps reads by order off this index, whatever the statistics say.
create index commitment_by_sku on commitment (sku, location, placed_at, order_id) include (units, recorded_at) where units > 0;

-- Has a row while `commitment` may lack open orders after this one. The job `commitments` adds them.
create table commitment_backfill (
    is_only boolean primary key default true check (is_only),
    placed_at timestamptz not null default '-infinity',
    order_id uuid not null default '00000000-0000-0000-0000-000000000000'
);

create function open_statuses() returns text[] language sql immutable
    return '{placed,paid,allocated,partly_shipped}'::text[];

-- Computes the rows of orders anew. It locks them first, so that it sees all other changes, and may run any number of times.
-- The settings keep each read on a primary key, and a dump has an empty search path.
create function refresh_commitments(orders uuid[]) returns void language plpgsql strict
set search_path from current set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
declare
    due commitment[];
begin
    -- While a tool loads one table after the other, an order may lack its row or its items.
    orders := array(
        select id from (select distinct id from unnest(orders) id order by id) wanted
        where (select true from order_item where order_id = wanted.id limit 1)
            and (select true from shop_order where id = wanted.id for no key update));
    due := array(
        select (wanted.id, item.sku, place.location, place.units, placed_at, recorded_at)::commitment
        from unnest(orders) wanted (id),
            lateral (select status, placed_at, recorded_at from shop_order where id = wanted.id limit 1) sale,
            lateral (
                select (select lines from order_origin where order_id = wanted.id) as origin,
                    (array_agg(change -> 'lines' order by version desc) filter (where change ->> 'kind' = 'allocated'))[1] as allocated,
                    jsonb_agg(change -> 'lines') filter (where change ->> 'kind' in ('shipped', 'handed_over', 'provided', 'cancelled_in_part')) as gone
                from order_transition where order_id = wanted.id) known,
            lateral (
                select sku, sum(quantity) - (
                        select coalesce(sum((line -> 'quantity')::bigint), 0) from jsonb_path_query(gone, '$[*][*] ? (@.quantity > 0)') line
                        where line ->> 'sku' = sku) as left_units,
                    case when allocated @> jsonb_build_array(jsonb_build_object('sku', sku)) then allocated else origin end as lines
                from order_item where order_id = wanted.id and position > 0 group by sku) item,
            -- The rule of `places::remaining`: the units that are left are the last ones of a line.
            lateral (
                select location, sum(least(units, left_units - later)) as units
                from (select location, units, sum(units) over (order by nth desc) - units as later
                      from (select coalesce(line ->> 'location', '') as location, (line -> 'quantity')::bigint as units, nth
                            from jsonb_path_query(lines, '$[*] ? (@.quantity > 0)') with ordinality place (line, nth) where line ->> 'sku' = item.sku
                            union all
                            select case when lines is null then '?' else '' end, left_units, 0) places) ranked
                where later < left_units and units > 0 group by location) place
        where status = any(open_statuses()));
    delete from commitment where order_id = any(orders) and (order_id, sku, location, units, placed_at, recorded_at) not in (select * from unnest(due));
    insert into commitment select * from unnest(due) on conflict do nothing;
end $$;

-- A new order has no history, so a sale only adds a row for each line.
create function commit_items() returns trigger language plpgsql set search_path from current set enable_seqscan = off set jit = off as $$
declare
    others uuid[];
begin
    with line as (
        select order_id, sku, quantity, placed_at, recorded_at,
            (version, status) = (1, 'placed') and current_setting('session_replication_role') <> 'replica'
                and (select true from commitment where order_id = added.order_id limit 1) is null as is_new
        from added, lateral (select version, status, placed_at, recorded_at from shop_order where id = order_id limit 1) sale
        where position > 0
    ), sold as (
        insert into commitment select order_id, sku, '?', sum(quantity), placed_at, recorded_at from line where is_new
        group by order_id, sku, placed_at, recorded_at
    )
    select array_agg(order_id) into others from line where not is_new;
    if others is not null then
        perform refresh_commitments(others);
    end if;
    return null;
end $$;

create function commit_origins() returns trigger language plpgsql set search_path from current as $$
begin
    perform refresh_commitments(array_agg(order_id)) from added;
    return null;
end $$;

create function commit_change() returns trigger language plpgsql set search_path from current as $$
begin
    perform refresh_commitments(array[new.order_id]);
    return null;
end $$;

create function commit_order() returns trigger language plpgsql set search_path from current set enable_seqscan = off as $$
begin
    if new.status = any(open_statuses()) then
        perform refresh_commitments(array[new.id]);
    else
        delete from commitment where order_id = new.id;
    end if;
    return null;
end $$;

create function forget_commitments() returns trigger language plpgsql set search_path from current set enable_seqscan = off as $$
begin
    delete from commitment where order_id = any(array(select id from removed));
    return null;
end $$;

-- The first lock stops only autovacuum. The second one stops writers, in the order in which they take the tables, and gives way to a slow one.
do $$
begin
    lock table order_origin, order_transition, shop_order, order_item in share update exclusive mode;
    set local lock_timeout = '200ms';
    for attempts_left in reverse 59 .. 0 loop
        begin
            lock table order_origin, order_transition, shop_order, order_item in share row exclusive mode;
            exit;
        exception when lock_not_available then
            if attempts_left = 0 then
                raise;
            end if;
            perform pg_sleep(0.5);
        end;
    end loop;
end $$;

-- The triggers also fire for tools that set `session_replication_role`. Only the workers of logical replication, which run no query, pass them:
-- they get the rows of `commitment` from the publisher. Literal lists are cheaper here than `open_statuses`, and a payment fires nothing.
create trigger commit_items after insert on order_item referencing new table as added for each statement
    when (current_query() is not null) execute function commit_items();
create trigger commit_origins after insert on order_origin referencing new table as added for each statement
    when (current_query() is not null) execute function commit_origins();
create trigger commit_other_origin after update of lines on order_origin for each row
    when (current_query() is not null) execute function commit_change();
create trigger commit_transition after insert on order_transition for each row
    when (new.change ->> 'kind' = any('{allocated,shipped,handed_over,provided,cancelled_in_part}')
        and new.status = any('{placed,paid,allocated,partly_shipped}') and current_query() is not null) execute function commit_change();
create trigger commit_status after update of status on shop_order for each row
    when ((old.status = any('{placed,paid,allocated,partly_shipped}')) <> (new.status = any('{placed,paid,allocated,partly_shipped}'))
        and current_query() is not null) execute function commit_order();
create trigger commit_times after update of placed_at, recorded_at on shop_order for each row
    when (current_query() is not null) execute function commit_order();
-- For each statement, because `make_months` deletes the rows that it moves from a partition.
create trigger forget_commitments after delete on shop_order referencing old table as removed for each statement
    when (current_query() is not null) execute function forget_commitments();
alter table order_item enable always trigger commit_items;
alter table order_origin enable always trigger commit_origins, enable always trigger commit_other_origin;
alter table order_transition enable always trigger commit_transition;
alter table shop_order enable always trigger commit_status, enable always trigger commit_times, enable always trigger forget_commitments;

insert into commitment_backfill
select from unnest(open_statuses()) wanted, lateral (select from shop_order where status = wanted order by placed_at limit 1) oldest limit 1;
