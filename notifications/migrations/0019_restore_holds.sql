-- A dump has this row, but not the transaction and the table that hold it. Failovers and pg_upgrade keep both.
create table restore_mark (
    is_only boolean primary key default true check (is_only),
    written_by xid8 not null default pg_current_xact_id(),
    written_to oid not null
);
insert into restore_mark (written_to) values ('restore_mark'::regclass);

-- The launcher moves data to a newer PostgreSQL through a dump, and raises the epoch of the transaction ids for that.
create function has_later_epoch() returns boolean language sql stable
    return (select pg_snapshot_xmax(pg_current_snapshot())::text::bigint >> 32 > written_by::text::bigint >> 32 from restore_mark);

create function is_restored() returns boolean language sql stable
    return exists (select from restore_mark where xmin <> written_by::xid or tableoid <> written_to) and not has_later_epoch();

-- The kinds that wait for `resume`.
create table restore_hold (
    kind text primary key,
    since timestamptz not null
);

-- What was granted until this time does not count.
create function closed_until(of_kind text) returns timestamptz language sql stable
    return case when is_restored() then 'infinity'
        else coalesce((select since from restore_hold where kind = of_kind), '-infinity') end;

create view restored_grant (kind, name) as
    select 'subscribers', null from (select address from newsletter where confirmed_at is not null and ended_at is null
                                     union select recipient from stock_alert) subscriber
    -- The path of a URL may have a secret.
    union all select 'webhooks', substring(url from '://(?:[^/@]*@)?([^/?#]*)') from webhook
    where not is_paused and created_at <= coalesce((select since from restore_hold where kind = 'webhooks'), 'infinity');

create function hold_after_restore() returns void language sql as $$
    update restore_hold set since = now();
    insert into restore_hold select distinct kind, now() from restored_grant on conflict do nothing
$$;
