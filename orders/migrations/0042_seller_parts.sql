-- What each seller has to do for an order. The facts are in `shop_order` and `order_transition`, but a seller's lists must not read the orders of all
-- others. Orders without goods of sellers have no row.
create table seller_part (
    order_id uuid not null,
    seller text not null collate "C",
    -- The seller's name at the time of the purchase.
    name text not null,
    -- The order's number, for searches.
    number text not null,
    placed_at timestamptz not null,
    -- The status of the part, as if it were a whole order.
    status text not null,
    -- In minor units of the order's currency.
    total bigint not null,
    units bigint not null,
    -- The title of the first line.
    title text not null,
    -- The end of the promised time of delivery. Null if no unit can leave now.
    due_at timestamptz,
    expects_return boolean not null,
    primary key (order_id, seller)
);
create index seller_part_by_time on seller_part (seller, placed_at, order_id);
create index seller_part_to_ship on seller_part (seller) where due_at is not null;
create index seller_part_late on seller_part (due_at) where due_at is not null;
create index seller_part_returns on seller_part (seller) where expects_return;
