-- What an integration stores with an order. A partitioned table can have no unique `external_id`.
create table order_own_fields (
    -- Null until the order is recorded.
    order_id uuid unique,
    external_id text unique,
    metadata jsonb not null,
    -- `POST /admin/v1/orders` claims the id before it buys. Each such request has a shopper of its own.
    claimed_by uuid unique,
    claimed_at timestamptz not null default now()
);
create index order_own_fields_claimed on order_own_fields (claimed_at) where order_id is null;

-- The times at which orders were written more than a minute after their checkout. The index on `placed_at` finds all other writes, so the
-- common sale adds no row.
create table late_write (
    at timestamptz not null,
    placed_at timestamptz not null,
    order_id uuid not null
);
create index late_write_by_time on late_write (at, placed_at, order_id);

-- The events of test orders. Only drills read them, through the feed.
create table test_event (
    transaction_id bigint not null,
    id bigint not null,
    topic text not null,
    key text not null,
    sequence integer not null,
    payload jsonb not null,
    created_at timestamptz not null,
    primary key (transaction_id, id)
);

create or replace function skip_test_event() returns trigger language plpgsql as $$
begin
    if new.key ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        if is_test_order(new.key::uuid) then
            insert into test_event values (new.transaction_id, new.id, new.topic, new.key, new.sequence, new.payload, new.created_at);
            return null;
        end if;
    end if;
    return new;
end $$;

-- The relays of releases up to 2eb37e8e would park this type, and with it all later events of the order. While one of them is connected,
-- only the feed gets it. Later relays have another `application_name`.
create function withhold_update() returns trigger language plpgsql as $$
begin
    if not exists (select from pg_stat_activity where datname = current_database() and application_name like 'orders outbox %') then
        return new;
    end if;
    insert into outbox_delivered values (new.transaction_id, new.id, new.topic, new.key, new.sequence, new.payload, new.created_at);
    return null;
end $$;

create function note_recorded_orders() returns trigger language plpgsql as $$
begin
    insert into late_write select recorded_at, placed_at, id from placed where recorded_at > placed_at + interval '1 minute';
    if exists (select from order_own_fields where order_id is null) then
        update order_own_fields set order_id = placed.id from placed where order_id is null and claimed_by = placed.shopper_id;
    end if;
    return null;
end $$;

create function note_late_write() returns trigger language plpgsql as $$
begin
    insert into late_write values (now(), new.placed_at, new.id);
    return null;
end $$;

-- Last, because they lock their tables. `shop_order` comes first, as in every transaction that changes an order.
create trigger note_recorded_orders after insert on shop_order referencing new table as placed
    for each statement execute function note_recorded_orders();
create trigger note_late_write after update of version, placed_at on shop_order
    for each row when (now() > new.placed_at + interval '1 minute') execute function note_late_write();
-- Triggers fire by name, so this one follows `skip_test_event`.
create trigger withhold_update before insert on outbox
    for each row when (new.topic = 'orders.order-updated.v1') execute function withhold_update();
