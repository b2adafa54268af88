-- Where the inventory took the units of an order: a list of `sku`, `location` and `quantity`. The inventory forgets it after two days. A row is
-- written when somebody first needs it.
create table order_origin (
    order_id uuid primary key,
    lines jsonb not null,
    known_at timestamptz not null default clock_timestamp()
);

-- The same for older orders.
create index stock_movement_by_order on stock_movement ((movement ->> 'id')) where movement ->> 'kind' in ('purchased', 'confirmed');

-- Lists leave a closed location out. It opens again when it gets units.
alter table stock_location add column is_closed boolean not null default false;
