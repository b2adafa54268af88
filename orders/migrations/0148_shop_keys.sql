-- The keys behind order links and gift card codes, encrypted with SHOP_SECRET. The first is that of `link_key`, which is then empty.
create table shop_key (
    version integer primary key,
    sealed bytea not null,
    -- By then, all instances have read it.
    used_from timestamptz not null
);

-- The shop's mark at the payment provider. It derives from the first key, and outlives it.
create table shop_mark (
    host text primary key,
    mark text not null
);

-- The sale or the request of staff from which the code derives. Sold cards from before get it when `link_key` is emptied.
alter table gift_card add column issued_for text;
create unique index gift_card_by_request on gift_card (issued_for) where issued_for is not null;
