-- The version of the import, and its units by SKU and location. Earlier releases write only `stock`, so the versions differ then.
alter table product_import add column stock_by_location jsonb;
