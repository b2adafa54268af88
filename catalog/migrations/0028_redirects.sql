-- Leads from URLs without a page to pages of the shop. Each change has the redirect's id in `product_change`, so the search index has them all.
create table redirect (
    id uuid primary key,
    source text collate "C" not null unique,
    target text not null
);
