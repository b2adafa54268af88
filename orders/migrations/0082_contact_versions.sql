-- The version in which staff last changed the contact of an order with digital goods. Earlier links
-- went to somebody else, and no longer open these goods.
alter table shop_order add column contact_version integer;
