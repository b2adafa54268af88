-- The payment provider that every instance must have to sell. Without a row, the shop has not had one yet.
create table shop_provider (
    is_only_row boolean primary key default true check (is_only_row),
    -- `none` after an operator has removed it.
    name text not null,
    since timestamptz not null default now()
);
