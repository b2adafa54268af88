-- Who delivers a message. One for an order's contact counts as an e-mail until its recipient is known.
create function message_party(channel text, recipient text) returns text language sql immutable as $$
    select case when channel = 'contact' and recipient not like '%@%' then 'contact-sms' else channel end
$$;
-- Older services still use the index `message_waiting`.
create index message_due on message (message_party(channel, recipient), next_at) where done_at is null;

-- The id of an order's event is `ORDER:NUMBER`. Null for other ids.
create function event_number(event_id text) returns bigint language sql immutable as $$
    select case when split_part(event_id, ':', 2) ~ '^[0-9]{1,18}$' then split_part(event_id, ':', 2)::bigint end
$$;
-- With `done_at is null`, a plan from the time of an empty queue could read all of `webhook_delivery_waiting` instead.
create index webhook_delivery_of_order on webhook_delivery (split_part(event_id, ':', 1), webhook_id) where num_nulls(done_at) = 1;

-- For each message, in order: `blocked`, `limited`, or null if it may be sent. Those with `counts` count towards the
-- daily limit of their recipient; a retry counts once.
create function admit_messages(ids uuid[], recipients text[], stop_reasons text[], heeds_bounce boolean[], counts boolean[], max_daily bigint)
returns setof text language plpgsql as $$
begin
    -- Otherwise two instances could both send the last allowed message. Sorted, so that they cannot deadlock.
    perform pg_advisory_xact_lock(key) from (
        select distinct hashtextextended(address, 0) as key from unnest(recipients, counts) as asked (address, is_counted)
        where is_counted order by 1) sorted;
    for nth in 1 .. cardinality(ids) loop
        if exists (select from blocked_address where address = recipients[nth]
                       and (reason = stop_reasons[nth] or reason = 'bounced' and reply is not null and heeds_bounce[nth])) then
            return next 'blocked';
        elsif not counts[nth] then
            return next null;
        else
            update message set recipient = recipients[nth], counted_at = coalesce(counted_at, now())
            where id = ids[nth] and max_daily > (
                select count(*) from message
                where recipient = recipients[nth] and counted_at > now() - interval '1 day' and id <> ids[nth]);
            return next case when not found then 'limited' end;
        end if;
    end loop;
end $$;
