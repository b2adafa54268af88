-- When a cart of a region was last changed past that region's Redis. The region then compares its carts with their rows.
create table cart_failover (
    region text primary key,
    at timestamptz not null
);
