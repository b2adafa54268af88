create table checkout_settings (
    is_only boolean primary key default true check (is_only),
    -- Each change takes it from `setting_version`.
    version bigint not null default 0,
    -- A market without a payment method takes no orders. Only a new shop with a country begins with it.
    requires_payment_method boolean not null default false
);

insert into checkout_settings default values;
