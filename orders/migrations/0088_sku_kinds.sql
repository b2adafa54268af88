-- The kind of goods that a SKU is on sale as, if the catalog has announced one. Cancelled and returned units of another kind
-- do not go back into stock.
create table sku_kind (
    sku text primary key,
    -- `counted` stands for all goods that are not digital.
    supply text not null,
    changed_at timestamptz not null default now(),
    -- The kind before, or `unknown`, until its stock has ended.
    former text
);
