-- What an integration stores with a product. It stands beside `content`, which imports and older versions replace, and which the search
-- index copies for shoppers.
create table product_own_fields (
    product_id uuid primary key references product (id) on delete cascade,
    external_id text unique,
    metadata jsonb not null
);
