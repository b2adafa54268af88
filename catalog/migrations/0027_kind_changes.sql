-- The kind of goods of each SKU that is or was digital goods. `orders` ends the stock of other kinds when it changes.
create table sku_kind (
    sku text primary key,
    -- `counted` stands for all goods that are not digital, and `off_sale` for a draft of another kind than the last one on sale.
    supply text not null,
    is_due boolean not null,
    -- One catalog at a time tells `orders`, so that an old kind never comes last.
    leased_until timestamptz not null default '-infinity'
);
create index sku_kind_due on sku_kind (leased_until) where is_due;
