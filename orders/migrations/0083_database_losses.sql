-- Unlike its incarnation, this value stays the same through restarts and failovers. It changes with each restore from a dump.
create function database_origin() returns text language sql stable as $$
    select concat_ws('/', system_identifier, oid, 'shop_order'::regclass::oid)
    from pg_control_system(), pg_database where datname = current_database()
$$;

alter table rewind_guard
    add column origin text,
    -- The transaction of the last checkpoint. Later ones make the next checkpoint due.
    add column checked_xid bigint not null default 0,
    -- The last `orders resume --skip-numbers`, and the sum of all series after it.
    add column last_skip bigint not null default 0,
    add column numbers_after_skip bigint;

create function is_compared_with_inventory() returns boolean language sql stable as $$
    select not exists (select from rewind_guard where incarnation <> database_incarnation())
$$;

-- An interval whose commits PostgreSQL lacks.
create table database_loss (
    lost_from timestamptz primary key,
    lost_until timestamptz not null,
    -- The inventory went back too, so no store knows what happened after this time.
    unknown_from timestamptz,
    -- The `restored_at` of an inventory that is reconciled, and sells once an operator has resumed.
    reconciled_inventory timestamptz,
    resumed_at timestamptz
);

-- Orders that were open in a lost interval. They cannot ship until a job has put them on hold.
create table order_to_hold (
    order_id uuid primary key,
    lost_from timestamptz not null,
    try_after timestamptz not null default now()
);
create index order_to_hold_due on order_to_hold (try_after);

-- What the inventory received around a restart or a loss of PostgreSQL.
create table uncertain_receipt (
    id uuid primary key,
    sku text not null collate "C",
    location text not null,
    units bigint not null,
    at timestamptz not null,
    -- It restocked this order for a change that PostgreSQL has lost.
    order_id uuid
);
create index uncertain_receipt_by_sku on uncertain_receipt (sku, order_id);

-- The upload that brought the key. The inventory may know one that PostgreSQL has lost.
alter table licence_key add column receipt uuid;

create or replace function hold_after_rewind() returns trigger language plpgsql as $$
begin
    if current_setting('storefront.holds_after_rewind', true) = 'yes' then
        if not is_compared_with_inventory() then
            raise lock_not_available using message = 'invoice numbers and licence keys wait until the orders are compared with the inventory';
        end if;
        if exists (select from database_loss where resumed_at is null and unknown_from is not null) then
            raise lock_not_available using message = 'the shop was restored, so invoice numbers and licence keys wait for `orders resume`';
        end if;
        if tg_table_name <> 'licence_key' and (exists (select from restored_order) or exists (select from database_loss where resumed_at is null)) then
            raise lock_not_available using message = 'PostgreSQL went back in time, so invoice numbers wait for `orders resume`';
        end if;
    end if;
    return null;
end $$;
