-- Other companies that sell in the shop. A seller is never deleted, because orders name it.
create table seller (
    id text primary key,
    version bigint not null default 1,
    details jsonb not null,
    -- The state, the end of the contract, and the latest decisions.
    standing jsonb not null default '{}',
    identity_check jsonb,
    -- The search index has the seller's goods. Only the catalog that writes the index changes these two.
    is_listed boolean not null default false,
    has_sold boolean not null default false
);

-- A copy of the field in `content`, which never changes. A generated column would write the whole table again.
alter table product add owner text references seller;
create index product_by_owner on product (owner, number) where owner is not null;

-- The shop and each seller have one import. Older catalogs find that of the shop by `only_row`.
alter table product_import
    drop constraint product_import_pkey,
    add seller text not null default '' primary key,
    add unique (only_row);
alter table product_import alter only_row drop not null;
