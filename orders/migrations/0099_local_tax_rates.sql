-- The uploaded sales tax rates of a US state. One row is one table, so an upload replaces it atomically. Older versions charge the state's rate.
create table local_tax_rates (
    state text primary key,
    -- Each upload takes it from `setting_version`.
    version bigint not null,
    uploaded_at timestamptz not null default now(),
    zip_codes integer not null,
    -- Parts per million.
    lowest_ppm integer not null,
    highest_ppm integer not null,
    -- The rate and the jurisdiction of each ZIP code.
    rates jsonb not null
);
