-- After a restore, or the promotion of a standby that lagged, PostgreSQL may lack orders that it had confirmed.
-- This value changes with each start of a server, each promotion, and each copy or restore of the database.
create function database_incarnation() returns text language sql stable as $$
    select concat_ws('/', extract(epoch from pg_postmaster_start_time()), oid, 'shop_order'::regclass::oid)
    from pg_database where datname = current_database()
$$;

create table rewind_guard (
    is_only boolean primary key default true check (is_only),
    -- The last incarnation whose orders were compared with the inventory.
    incarnation text,
    -- This database has all orders that were acknowledged before.
    checked_until timestamptz not null default now(),
    -- Leaders of earlier terms belong to an inventory cluster that a restore has replaced.
    inventory_term bigint not null default 0
);
insert into rewind_guard default values;

-- Orders that were lost and recorded again. Their old invoice numbers are unknown. `orders resume` deletes the rows.
create table restored_order (order_id uuid primary key);

-- Numbers that `orders resume` has left out.
alter table document_number add column skipped bigint not null default 0;
alter table seller_document_number add column skipped bigint not null default 0;

-- Earlier releases cannot end the hold, so it applies only to sessions that ask for it.
create function hold_after_rewind() returns trigger language plpgsql as $$
begin
    if current_setting('storefront.holds_after_rewind', true) = 'yes' then
        if exists (select from rewind_guard where incarnation <> database_incarnation()) then
            raise lock_not_available using message = 'invoice numbers and licence keys wait until the orders are compared with the inventory';
        end if;
        if tg_table_name <> 'licence_key' and exists (select from restored_order) then
            raise lock_not_available using message = 'PostgreSQL went back in time, so invoice numbers wait for `orders resume`';
        end if;
    end if;
    return null;
end $$;

create trigger hold_after_rewind before update on document_number execute function hold_after_rewind();
create trigger hold_after_rewind before update on seller_document_number execute function hold_after_rewind();
create trigger hold_after_rewind before update on licence_key execute function hold_after_rewind();
