-- What the merchant allows the assistants that shop for people. Without a row, they get nothing.
create table assistants (
    is_only boolean primary key default true check (is_only),
    version bigint not null,
    value jsonb not null
);

-- An order begins with the tag of the platform that sent its shopper.
create function tag_with_platform() returns trigger language plpgsql as $$
begin
    new.tags := array[new.price ->> 'via'];
    return new;
end
$$;
create trigger tag_with_platform before insert on shop_order
    for each row when (new.price ->> 'via' is not null and new.tags = '{}') execute function tag_with_platform();
