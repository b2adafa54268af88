-- Older versions refuse unknown fields in `business.value`. `business.version` also covers this row.
create table business_details (
    is_only boolean primary key default true check (is_only),
    value jsonb not null
);
