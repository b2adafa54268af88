-- Older versions refuse unknown fields in `business.value`. `business.version` also covers this row.
create table business_details (
    is_only boolean primary key default true check (is_only),
    value jsonb not null,
    -- The country whose markets, shipping and tax rates the shop got. Null if it kept its own.
    presets_of text
);
