-- The shop itself has units of this order that can leave now. Its staff have nothing to ship for the other orders.
alter table seller_part add shop_ships boolean not null default true;
