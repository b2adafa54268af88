-- Where the consent was given. Null: with the form and its link.
alter table newsletter add column source text;
-- Where somebody entered the address that the last letter asks about. Null: in the form.
alter table newsletter add column asked_in text;

create function address_hash(address text) returns bytea language sql stable
    return sha256((select key from link_key) || convert_to('opt-out ' || address, 'UTF8'));

-- Addresses that unsubscribed or were erased, so that no import subscribes them.
create table newsletter_opt_out (
    hash bytea primary key,
    at timestamptz not null
);

create function note_opt_out(address text, at timestamptz) returns void language sql as $$
    insert into newsletter_opt_out as before values (address_hash(address), at)
    on conflict (hash) do update set at = greatest(before.at, excluded.at)
$$;

-- Older services note an unsubscribe only in its row, which is deleted after 30 days.
create function keep_opt_out() returns trigger language plpgsql as $$
begin
    perform note_opt_out(old.address, old.ended_at);
    return null;
end $$;
create trigger keep_opt_out after delete on newsletter
    for each row when (old.ended_at is not null) execute function keep_opt_out();
