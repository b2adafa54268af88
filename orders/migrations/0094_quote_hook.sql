-- The merchant's service for tax and shipping rates. Without a URL, quotes use the shop's tables.
create table quote_hook (
    is_only boolean primary key default true check (is_only),
    -- Each change takes it from `setting_version`.
    version bigint not null default 0,
    value jsonb not null default '{}',
    -- 244 random bits.
    secret bytea not null default uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid()),
    -- Requests also carry its signature until then.
    old_secret bytea,
    old_secret_until timestamptz
);

insert into quote_hook default values;
