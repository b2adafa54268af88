-- Wakes the leader as soon as any catalog has a file for it.
create function notify_of_import() returns trigger language plpgsql as $$
begin
    perform pg_notify('catalog', 'imports');
    return null;
end $$;

create trigger notify_of_import after insert or update of state on product_import
    for each row when (new.state in ('checking', 'applying')) execute function notify_of_import();
