-- Generated from migrations/ (checksum 6babd452). Do not edit it.

CREATE TABLE public.document (
    kind text NOT NULL,
    number bigint NOT NULL,
    order_id uuid NOT NULL,
    version integer NOT NULL,
    seller text NOT NULL,
    issued_at timestamp with time zone DEFAULT now() NOT NULL,
    address jsonb NOT NULL,
    content jsonb,
    taxed_at timestamp with time zone,
    currency character(3),
    total bigint,
    tax bigint,
    CONSTRAINT document_kind_check CHECK ((kind = ANY (ARRAY['invoice'::text, 'credit_note'::text])))
);

CREATE FUNCTION public.add_to_sales(documents public.document[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    with signed as materialized (
        select taxed_at, currency, kind = 'invoice' as is_invoice, sign, total * sign as total, tax * sign as tax,
            coalesce(address ->> 'country', '') as country, content -> 'rows' as rows
        from unnest(documents), lateral (select case kind when 'invoice' then 1 else -1 end as sign) direction
    ), quarters as (
        insert into sales_of_quarter as known
        select date_bin('15 minutes', taxed_at, 'epoch'), currency, count(*) filter (where is_invoice), count(*) filter (where not is_invoice),
            sum(total), sum(tax), coalesce(sum(-total) filter (where not is_invoice), 0)
        from signed group by 1, 2 order by 1, 2
        on conflict (start, currency) do update set invoices = known.invoices + excluded.invoices, credit_notes = known.credit_notes + excluded.credit_notes,
            total = known.total + excluded.total, tax = known.tax + excluded.tax, refunds = known.refunds + excluded.refunds
    ), countries as (
        insert into sales_of_country as known
        select date_bin('24 hours', taxed_at, 'epoch'), country, currency, count(*) filter (where is_invoice), sum(total),
            coalesce(sum(-total) filter (where not is_invoice), 0)
        from signed group by 1, 2, 3 order by 1, 2, 3
        on conflict (day, country, currency) do update
        set invoices = known.invoices + excluded.invoices, total = known.total + excluded.total, refunds = known.refunds + excluded.refunds
    ), goods as (
        insert into sold_goods (taxed_at, currency, sku, title, units, total)
        select taxed_at, currency, good ->> 'sku', coalesce(good ->> 'title', ''), coalesce((good ->> 'quantity')::bigint, 0) * sign,
            ((good ->> 'net')::bigint + (good ->> 'tax')::bigint) * sign
        from signed, jsonb_array_elements(rows) good where good ->> 'what' = 'goods'
        returning taxed_at, currency, sku, units, total
    )
    insert into sales_of_sku as known
    select sku collate "C", date_bin('24 hours', taxed_at, 'epoch'), currency, sum(units), sum(total), max(taxed_at) from goods group by 1, 2, 3 order by 1, 2, 3
    on conflict (sku, day, currency) do update
    set units = known.units + excluded.units, total = known.total + excluded.total, last = greatest(known.last, excluded.last);
end $$;

CREATE FUNCTION public.check_credit_note() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    issuer text := new.content #>> '{on_behalf,of}';
    decided jsonb := (select change #> '{breakdown,rows}' from order_transition where order_id = new.order_id and version = new.version);
begin
    if decided is not null and
        (select array[coalesce(sum((item ->> 'amount')::bigint), 0), coalesce(sum((item ->> 'tax')::bigint), 0)]
         from jsonb_array_elements(decided) item where item ->> 'seller' is not distinct from issuer)
        <> (select array[(new.content ->> 'total')::numeric, coalesce(sum((rate ->> 'tax')::bigint), 0)]
            from jsonb_array_elements(new.content -> 'taxes') rate) then
        raise exception 'the credit note for change % of order % differs from its refund; upgrade every orders', new.version, new.order_id;
    end if;
    return null;
end $$;

CREATE FUNCTION public.close_draft() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    update draft_order set order_id = new.order_id, content = null
    where id = split_part(new.sku, '~', 2)::uuid and order_id is null;
    return null;
end $$;

CREATE FUNCTION public.commit_change() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    AS $$
begin
    perform refresh_commitments(array[new.order_id]);
    return null;
end $$;

CREATE FUNCTION public.commit_items() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
    others uuid[];
begin
    with line as (
        select order_id, sku, quantity, placed_at, recorded_at,
            (version, status) = (1, 'placed') and current_setting('session_replication_role') <> 'replica'
                and (select true from commitment where order_id = added.order_id limit 1) is null as is_new
        from added, lateral (select version, status, placed_at, recorded_at from shop_order where id = order_id limit 1) sale
        where position > 0
    ), sold as (
        insert into commitment select order_id, sku, '?', sum(quantity), placed_at, recorded_at from line where is_new
        group by order_id, sku, placed_at, recorded_at
    )
    select array_agg(order_id) into others from line where not is_new;
    if others is not null then
        perform refresh_commitments(others);
    end if;
    return null;
end $$;

CREATE FUNCTION public.commit_order() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET enable_seqscan TO 'off'
    AS $$
begin
    if new.status = any(open_statuses()) then
        perform refresh_commitments(array[new.id]);
    else
        delete from commitment where order_id = new.id;
    end if;
    return null;
end $$;

CREATE FUNCTION public.commit_origins() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    AS $$
begin
    perform refresh_commitments(array_agg(order_id)) from added;
    return null;
end $$;

CREATE TABLE public.contact_hash_key (
    is_only boolean DEFAULT true NOT NULL,
    key bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    CONSTRAINT contact_hash_key_is_only_check CHECK (is_only)
);

CREATE FUNCTION public.contact_hash(contact text) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN sha256(((SELECT contact_hash_key.key FROM public.contact_hash_key) || convert_to(contact, 'UTF8'::name)));

CREATE FUNCTION public.database_incarnation() RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select concat_ws('/', extract(epoch from pg_postmaster_start_time()), oid, 'shop_order'::regclass::oid)
    from pg_database where datname = current_database()
$$;

CREATE FUNCTION public.database_origin() RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select concat_ws('/', system_identifier, oid, 'shop_order'::regclass::oid)
    from pg_control_system(), pg_database where datname = current_database()
$$;

CREATE FUNCTION public.discounts_of(price jsonb) RETURNS TABLE(discount_id text, took_total_unit boolean, took_customer_unit boolean)
    LANGUAGE sql IMMUTABLE
    BEGIN ATOMIC
 SELECT (applied.applied #>> '{}'::text[]),
     jsonb_path_exists(discounts_of.price, '$."redeemed"[*][0]?(@ == $"sku")'::jsonpath, jsonb_build_object('sku', ('coupon:'::text || (applied.applied #>> '{}'::text[])))) AS jsonb_path_exists,
     jsonb_path_exists(discounts_of.price, '$."redeemed"[*][0]?(@ starts with $"sku")'::jsonpath, jsonb_build_object('sku', (('coupon:'::text || (applied.applied #>> '{}'::text[])) || ':'::text))) AS jsonb_path_exists
    FROM jsonb_path_query(discounts_of.price, '$."quote"."explain"[*]?(@."result"."kind" == "applied")."discount"'::jsonpath) applied(applied);
END;

CREATE FUNCTION public.divert_test_booking() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if not is_test_order(new.order_id) then
        return new;
    end if;
    insert into test_booking select * from jsonb_populate_record(null::test_booking, to_jsonb(new));
    return null;
end $$;

CREATE FUNCTION public.drop_empty_months(parent text, until timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '200ms'
    AS $_$
declare
    name text;
    is_empty boolean;
    dropped integer := 0;
begin
    for name in
        select relname from pg_inherits join pg_class on pg_class.oid = inhrelid
        where inhparent = parent::regclass and relname ~ '_\d{4}_\d\d$'
            and to_timestamp(right(relname, 7), 'YYYY_MM') + interval '1 month' <= until
    loop
        execute format('lock table %I in access exclusive mode', name);
        execute format('select not exists (select from %I)', name) into is_empty;
        if is_empty then
            execute format('drop table %I', name);
            dropped := dropped + 1;
        end if;
    end loop;
    return dropped;
end $_$;

CREATE FUNCTION public.first_id(at timestamp with time zone) RETURNS uuid
    LANGUAGE sql IMMUTABLE
    RETURN ((lpad(to_hex(((EXTRACT(epoch FROM at) * (1000)::numeric))::bigint), 12, '0'::text) || repeat('0'::text, 20)))::uuid;

CREATE FUNCTION public.forget_commitments() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    SET enable_seqscan TO 'off'
    AS $$
begin
    delete from commitment where order_id = any(array(select id from removed));
    return null;
end $$;

CREATE FUNCTION public.hold_after_rewind() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if current_setting('storefront.holds_after_rewind', true) = 'yes' then
        if not is_compared_with_inventory() then
            raise lock_not_available using message = 'invoice numbers and licence keys wait until the orders are compared with the inventory';
        end if;
        if exists (select from database_loss where resumed_at is null and unknown_from is not null) then
            raise lock_not_available using message = 'the shop was restored, so invoice numbers and licence keys wait for `orders resume`';
        end if;
        if tg_table_name <> 'licence_key' and (exists (select from restored_order) or exists (select from database_loss where resumed_at is null)) then
            raise lock_not_available using message = 'PostgreSQL went back in time, so invoice numbers wait for `orders resume`';
        end if;
    end if;
    return null;
end $$;

CREATE FUNCTION public.is_compared_with_inventory() RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select not exists (select from rewind_guard where incarnation <> database_incarnation())
$$;

CREATE TABLE public.erased_contact (
    hash bytea NOT NULL
);

CREATE FUNCTION public.is_erased(contact text) RETURNS boolean
    LANGUAGE sql STABLE
    RETURN (EXISTS (SELECT FROM public.erased_contact WHERE (erased_contact.hash = public.contact_hash(is_erased.contact))));

CREATE FUNCTION public.is_test_order(wanted uuid) RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
begin
    return coalesce((select is_test from shop_order where id = wanted), false);
end $$;

CREATE FUNCTION public.is_test_sku(sku text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    RETURN ((sku ~~ '%chaos-test:%'::text) AND (sku ~ '^(seller:[^:]+:)?chaos-test:'::text));

CREATE FUNCTION public.make_months(parent text, id_column text, first timestamp with time zone, months integer) RETURNS integer
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '200ms'
    AS $_$
declare
    low timestamptz := date_trunc('month', first);
    high timestamptz;
    made integer := 0;
    name text;
begin
    if not pg_try_advisory_xact_lock(hashtextextended('months of ' || parent, 0)) then
        return 0;
    end if;
    for nth in 1 .. least(months, 36) loop
        high := low + interval '1 month';
        name := format('%s_%s', parent, to_char(low, 'YYYY_MM'));
        if to_regclass(name) is null then
            execute format('lock table %I in access exclusive mode', parent || '_default');
            execute format('create table %I (like %I including all)', name, parent);
            execute format(
                'with moved as (delete from %1$I where %2$I >= %3$L and %2$I < %4$L returning *) insert into %5$I select * from moved',
                parent || '_default', id_column, first_id(low), first_id(high), name);
            execute format('alter table %I attach partition %I for values from (%L) to (%L)', parent, name, first_id(low), first_id(high));
            made := made + 1;
        end if;
        low := high;
    end loop;
    return made;
end $_$;

CREATE FUNCTION public.mark_test_order() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    new.is_test := (select bool_and(is_test_sku(line ->> 'sku')) from jsonb_array_elements(new.price #> '{quote,lines}') line);
    return new;
end $$;

CREATE FUNCTION public.may_migrate() RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
    if current_setting('application_name') = 'orders migration' and exists (select from shop_format) then
        raise exception 'this shop stores format 5, which this `orders` cannot read; start version 0.5 or later';
    end if;
    return true;
end
$$;

CREATE FUNCTION public.note_balance_due() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if tg_table_name <> 'order_transition'
        or exists (select from awaited_payment where order_id = new.order_id and way in ('none', 'online')) then
        insert into balance_due (order_id) values (new.order_id);
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_blocked_card() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    update gift_card set due_at = now() where id = coalesce(new.id, old.id);
    return null;
end $$;

CREATE FUNCTION public.note_booking() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into ledger_account (seller, currency, invoiced_until) values (new.seller, new.currency, new.at) on conflict do nothing;
    if new.kind in ('refunded', 'charged') then
        insert into debt_check (booking_id, seller) values (new.id, new.seller);
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_discount_uses() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO '$user', 'public'
    AS $$
declare
    changed uuid[];
begin
    if tg_op = 'INSERT' then
        with noted as (
            insert into discount_use (order_id, discount_id, incarnation, shopper_id, contact, is_cancelled, took_total_unit, took_customer_unit)
            select new.id, used.discount_id, setting.incarnation, new.shopper_id, order_contact_hash(new.contact), new.status = 'cancelled',
                used.took_total_unit, used.took_customer_unit
            from discounts_of(new.price) used join setting on kind = 'discount' and setting.id = used.discount_id collate "C"
            on conflict do nothing
            returning incarnation, took_total_unit)
        select array_agg(incarnation) into changed from noted where not took_total_unit;
    else
        with noted as (
            update discount_use set contact = order_contact_hash(new.contact), is_cancelled = new.status = 'cancelled'
            where order_id = new.id
            returning incarnation, took_total_unit)
        select array_agg(incarnation) into changed from noted where not took_total_unit;
    end if;
    if changed is not null then
        update coupon_stock set due_at = now() from setting
        where kind = 'discount' and setting.id = discount_id and setting.incarnation = any(changed) and value ? 'max_redemptions';
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_due_document() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if new.change ->> 'kind' in ('paid', 'shipped', 'handed_over') then
        insert into document_due (order_id, kind, version, taxed_at)
        select new.order_id, 'invoice', 1, new.at
        where not exists (select from document where order_id = new.order_id and kind = 'invoice' and content is not null)
            and not exists (select from seller_document where order_id = new.order_id and kind = 'invoice')
        on conflict do nothing;
    elsif (new.change ->> 'refund')::bigint > 0 then
        insert into document_due (order_id, kind, version, taxed_at)
        select new.order_id, 'credit_note', new.version, new.at
        where exists (select from document where order_id = new.order_id and kind = 'invoice')
            or exists (select from document_due where order_id = new.order_id and kind = 'invoice')
            or exists (select from seller_document where order_id = new.order_id and kind = 'invoice')
        on conflict do nothing;
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_former_sale() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform add_to_sales(array[new]);
    return null;
end $$;

CREATE FUNCTION public.note_goods_given_back() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    update provision set done_at = null, due_at = now() where order_id = new.order_id;
    return null;
end $$;

CREATE FUNCTION public.note_late_write() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into late_write values (now(), new.placed_at, new.id);
    return null;
end $$;

CREATE FUNCTION public.note_open_returns() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    delete from open_return where order_id = new.order_id;
    insert into open_return (order_id, version, at)
    select order_id, version, at from order_transition where order_id = new.order_id and version = any(array(select open_returns(new.order_id)));
    return null;
end $$;

CREATE FUNCTION public.note_orders_without_method() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into awaited_payment (order_id, way, missing)
    select id, 'none', (price #>> '{quote,to_pay}')::bigint from placed
    where (select true from payment where order_id = placed.id) is null
        and status = 'placed' and price #> '{quote,pay_later}' is null and (price #>> '{quote,to_pay}')::bigint > 0
    on conflict do nothing;
    return null;
end $$;

CREATE FUNCTION public.note_recorded_orders() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into late_write select recorded_at, placed_at, id from placed where recorded_at > placed_at + interval '1 minute';
    if exists (select from order_own_fields where order_id is null) then
        update order_own_fields set order_id = placed.id from placed where order_id is null and claimed_by = placed.shopper_id;
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_redemption_returned() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    sku text := new.body ->> 'sku';
    card_or_discount text := substr(sku, strpos(sku, ':') + 1);
begin
    if sku like 'coupon:%' then
        update coupon_stock set due_at = now() where discount_id = card_or_discount;
    elsif exists (select from setting where kind = 'blocked_card' and id = card_or_discount) then
        update gift_card set due_at = now() where id = card_or_discount;
    end if;
    return null;
end $$;

CREATE FUNCTION public.note_sales() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform add_to_sales(array(select added::document from added where content is not null));
    return null;
end $$;

CREATE FUNCTION public.note_settled_orders() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into document_due (order_id, kind, version, taxed_at)
    select id, 'invoice', 1, placed_at from placed where price -> 'quote' ->> 'to_pay' = '0'
    on conflict do nothing;
    return null;
end $$;

CREATE FUNCTION public.note_standing_due() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    changed uuid := coalesce(new.order_id, old.order_id);
begin
    if tg_table_name <> 'awaited_payment' or exists (select from order_standing where order_id = changed) then
        insert into standing_due (order_id) values (changed);
    end if;
    return null;
end $$;

CREATE FUNCTION public.open_returns(of_order uuid) RETURNS SETOF integer
    LANGUAGE plpgsql STABLE
    AS $$
declare
    step record;
    sku text;
    -- Units that the shopper has.
    held bigint;
    -- One element for each request that names the SKU.
    versions integer[];
    numbers integer[];
    withdrawals boolean[];
    expected bigint[];
    -- Units that requests no longer expect after this step.
    settled bigint;
    taken bigint;
begin
    for sku in
        select distinct line ->> 'sku' from order_transition, jsonb_array_elements(change -> 'lines') line
        where order_id = of_order and change ->> 'kind' = 'return_requested'
    loop
        held := 0;
        versions := '{}';
        numbers := '{}';
        withdrawals := '{}';
        expected := '{}';
        for step in
            select version, change ->> 'kind' as kind, (change ->> 'number')::integer as number,
                coalesce((change ->> 'is_withdrawal')::boolean, false) as is_withdrawal,
                (select coalesce(sum((line ->> 'quantity')::bigint), 0) from jsonb_array_elements(change -> 'lines') line where line ->> 'sku' = sku) as units
            from order_transition
            where order_id = of_order and change ->> 'kind' in ('shipped', 'handed_over', 'provided', 'return_requested', 'return_declined', 'returned')
            order by version
        loop
            settled := 0;
            if step.kind in ('shipped', 'handed_over', 'provided') then
                held := held + step.units;
            elsif step.kind = 'returned' then
                held := held - step.units;
                settled := step.units;
            elsif step.is_withdrawal then
                settled := greatest(0, step.units - greatest(0, held - (select coalesce(sum(units), 0) from unnest(expected) units)));
            end if;
            for nth in 1 .. cardinality(versions) loop
                if step.kind = 'return_declined' and numbers[nth] = step.number then
                    expected[nth] := 0;
                elsif not (step.is_withdrawal and withdrawals[nth]) then
                    taken := least(expected[nth], settled);
                    expected[nth] := expected[nth] - taken;
                    settled := settled - taken;
                end if;
            end loop;
            if step.kind = 'return_requested' then
                versions := versions || step.version;
                numbers := numbers || step.number;
                withdrawals := withdrawals || step.is_withdrawal;
                expected := expected || step.units::bigint;
            end if;
        end loop;
        return query select request.version from unnest(versions, expected) request (version, units) where request.units > 0;
    end loop;
end $$;

CREATE FUNCTION public.open_statuses() RETURNS text[]
    LANGUAGE sql IMMUTABLE
    RETURN '{placed,paid,allocated,partly_shipped}'::text[];

CREATE FUNCTION public.order_contact_hash(contact jsonb) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN public.contact_hash(COALESCE(lower((contact ->> 'email'::text)), (contact ->> 'phone_number'::text)));

CREATE FUNCTION public.order_words(id uuid, contact jsonb, address jsonb) RETURNS tsvector
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN array_to_tsvector(array_remove(array_remove((regexp_split_to_array(lower((address ->> 'name'::text)), '\s+'::text) || ARRAY[lower((contact ->> 'email'::text)), (contact ->> 'phone_number'::text), "right"((id)::text, 12)]), NULL::text), ''::text));

CREATE TABLE public.guest_link (
    guest_id uuid NOT NULL,
    address text NOT NULL,
    account_id uuid NOT NULL,
    linked_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE FUNCTION public.owner_of(shopper uuid, contact jsonb) RETURNS uuid
    LANGUAGE sql STABLE
    RETURN COALESCE((SELECT guest_link.account_id FROM public.guest_link WHERE ((guest_link.guest_id = owner_of.shopper) AND (guest_link.address = ANY (ARRAY[(owner_of.contact ->> 'email'::text), (owner_of.contact ->> 'phone_number'::text)])))), shopper);

CREATE FUNCTION public.refresh_commitments(orders uuid[]) RETURNS void
    LANGUAGE plpgsql STRICT
    SET search_path TO '$user', 'public'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
    due commitment[];
begin
    -- While a tool loads one table after the other, an order may lack its row or its items.
    orders := array(
        select id from (select distinct id from unnest(orders) id order by id) wanted
        where (select true from order_item where order_id = wanted.id limit 1)
            and (select true from shop_order where id = wanted.id for no key update));
    due := array(
        select (wanted.id, item.sku, place.location, place.units, placed_at, recorded_at)::commitment
        from unnest(orders) wanted (id),
            lateral (select status, placed_at, recorded_at from shop_order where id = wanted.id limit 1) sale,
            lateral (
                select (select lines from order_origin where order_id = wanted.id) as origin,
                    (array_agg(change -> 'lines' order by version desc) filter (where change ->> 'kind' = 'allocated'))[1] as allocated,
                    jsonb_agg(change -> 'lines') filter (where change ->> 'kind' in ('shipped', 'handed_over', 'provided', 'cancelled_in_part')) as gone
                from order_transition where order_id = wanted.id) known,
            lateral (
                select sku, sum(quantity) - (
                        select coalesce(sum((line -> 'quantity')::bigint), 0) from jsonb_path_query(gone, '$[*][*] ? (@.quantity > 0)') line
                        where line ->> 'sku' = sku) as left_units,
                    case when allocated @> jsonb_build_array(jsonb_build_object('sku', sku)) then allocated else origin end as lines
                from order_item where order_id = wanted.id and position > 0 group by sku) item,
            -- The rule of `places::remaining`: the units that are left are the last ones of a line.
            lateral (
                select location, sum(least(units, left_units - later)) as units
                from (select location, units, sum(units) over (order by nth desc) - units as later
                      from (select coalesce(line ->> 'location', '') as location, (line -> 'quantity')::bigint as units, nth
                            from jsonb_path_query(lines, '$[*] ? (@.quantity > 0)') with ordinality place (line, nth) where line ->> 'sku' = item.sku
                            union all
                            select case when lines is null then '?' else '' end, left_units, 0) places) ranked
                where later < left_units and units > 0 group by location) place
        where status = any(open_statuses()));
    delete from commitment where order_id = any(orders) and (order_id, sku, location, units, placed_at, recorded_at) not in (select * from unnest(due));
    insert into commitment select * from unnest(due) on conflict do nothing;
end $_$;

CREATE FUNCTION public.skip_test_event() RETURNS trigger
    LANGUAGE plpgsql
    AS $_$
begin
    if new.key ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then
        if is_test_order(new.key::uuid) then
            insert into test_event values (new.transaction_id, new.id, new.topic, new.key, new.sequence, new.payload, new.created_at);
            return null;
        end if;
    end if;
    return new;
end $_$;

CREATE FUNCTION public.skip_test_order() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    return case when not is_test_order(new.order_id) then new end;
end $$;

CREATE FUNCTION public.tag_with_platform() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    new.tags := array[new.price ->> 'via'];
    return new;
end
$$;

CREATE SEQUENCE public.setting_version
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE public.seller_terms (
    seller text NOT NULL,
    version bigint DEFAULT nextval('public.setting_version'::regclass) NOT NULL,
    value jsonb NOT NULL
);

CREATE FUNCTION public.terms_of(name text) RETURNS jsonb
    LANGUAGE sql STABLE
    RETURN (('{"way": "bank_file", "tax_ppm": 0, "return_days": 21, "commission_ppm": 0}'::jsonb || COALESCE((SELECT seller_terms.value FROM public.seller_terms WHERE (seller_terms.seller = ''::text)), '{}'::jsonb)) || COALESCE((SELECT seller_terms.value FROM public.seller_terms WHERE (seller_terms.seller = terms_of.name)), '{}'::jsonb));

CREATE TABLE public.accepted_finding (
    name text NOT NULL,
    reason text NOT NULL,
    accepted_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.booking (
    id bigint NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    kind text NOT NULL,
    seller text NOT NULL,
    currency character(3) NOT NULL,
    payment bigint DEFAULT 0 NOT NULL,
    gift_cards bigint DEFAULT 0 NOT NULL,
    shop bigint DEFAULT 0 NOT NULL,
    commission bigint DEFAULT 0 NOT NULL,
    commission_tax bigint DEFAULT 0 NOT NULL,
    open bigint DEFAULT 0 NOT NULL,
    due bigint DEFAULT 0 NOT NULL,
    paid_out bigint DEFAULT 0 NOT NULL,
    order_id uuid,
    version integer,
    tax_ppm integer DEFAULT 0 NOT NULL,
    shipped_at timestamp with time zone,
    payout_id uuid,
    reason text,
    actor text,
    command_key text,
    CONSTRAINT booking_kind_check CHECK ((kind = ANY (ARRAY['paid'::text, 'shipped'::text, 'refunded'::text, 'charged'::text, 'debt_paid'::text, 'payout'::text, 'payout_returned'::text]))),
    CONSTRAINT booking_sums_to_zero CHECK (((((((((payment + gift_cards) + shop) + commission) + commission_tax) + open) + due) + paid_out) = 0))
);

CREATE TABLE public.test_booking (
    id bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    kind text NOT NULL,
    seller text NOT NULL,
    currency character(3) NOT NULL,
    payment bigint NOT NULL,
    gift_cards bigint NOT NULL,
    shop bigint NOT NULL,
    commission bigint NOT NULL,
    commission_tax bigint NOT NULL,
    open bigint NOT NULL,
    due bigint NOT NULL,
    paid_out bigint NOT NULL,
    order_id uuid,
    version integer,
    tax_ppm integer NOT NULL,
    shipped_at timestamp with time zone,
    payout_id uuid,
    reason text,
    actor text,
    command_key text,
    CONSTRAINT booking_kind_check CHECK ((kind = ANY (ARRAY['paid'::text, 'shipped'::text, 'refunded'::text, 'charged'::text, 'debt_paid'::text, 'payout'::text, 'payout_returned'::text]))),
    CONSTRAINT booking_sums_to_zero CHECK (((((((((payment + gift_cards) + shop) + commission) + commission_tax) + open) + due) + paid_out) = 0))
);

CREATE VIEW public.any_booking AS
 SELECT booking.id,
    booking.at,
    booking.kind,
    booking.seller,
    booking.currency,
    booking.payment,
    booking.gift_cards,
    booking.shop,
    booking.commission,
    booking.commission_tax,
    booking.open,
    booking.due,
    booking.paid_out,
    booking.order_id,
    booking.version,
    booking.tax_ppm,
    booking.shipped_at,
    booking.payout_id,
    booking.reason,
    booking.actor,
    booking.command_key
   FROM public.booking
UNION ALL
 SELECT test_booking.id,
    test_booking.at,
    test_booking.kind,
    test_booking.seller,
    test_booking.currency,
    test_booking.payment,
    test_booking.gift_cards,
    test_booking.shop,
    test_booking.commission,
    test_booking.commission_tax,
    test_booking.open,
    test_booking.due,
    test_booking.paid_out,
    test_booking.order_id,
    test_booking.version,
    test_booking.tax_ppm,
    test_booking.shipped_at,
    test_booking.payout_id,
    test_booking.reason,
    test_booking.actor,
    test_booking.command_key
   FROM public.test_booking;

CREATE TABLE public.archive (
    is_only boolean DEFAULT true NOT NULL,
    before timestamp with time zone NOT NULL,
    CONSTRAINT archive_is_only_check CHECK (is_only)
);

CREATE TABLE public.archived_buyer (
    hash bytea NOT NULL
);

CREATE TABLE public.archived_units (
    sku text NOT NULL COLLATE pg_catalog."C",
    units bigint NOT NULL
);

CREATE TABLE public.assistants (
    is_only boolean DEFAULT true NOT NULL,
    version bigint NOT NULL,
    value jsonb NOT NULL,
    CONSTRAINT assistants_is_only_check CHECK (is_only)
);

CREATE TABLE public.audit_entry (
    id uuid NOT NULL,
    object text NOT NULL,
    entry jsonb NOT NULL
);

CREATE TABLE public.awaited_payment (
    order_id uuid NOT NULL,
    way text NOT NULL,
    missing bigint NOT NULL,
    until timestamp with time zone,
    cancel_at timestamp with time zone
);

CREATE TABLE public.balance_due (
    order_id uuid NOT NULL
);

CREATE TABLE public.bank_account (
    seller text NOT NULL,
    iban text NOT NULL,
    holder text NOT NULL,
    change_id uuid NOT NULL,
    counts_at timestamp with time zone,
    email text DEFAULT ''::text NOT NULL,
    former_email text DEFAULT ''::text NOT NULL
);

CREATE TABLE public.bank_file (
    id uuid NOT NULL,
    command_key text NOT NULL,
    content text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE public.booking ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.booking_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.business (
    is_only boolean DEFAULT true NOT NULL,
    version bigint NOT NULL,
    value jsonb NOT NULL,
    CONSTRAINT business_is_only_check CHECK (is_only)
);

CREATE TABLE public.business_details (
    is_only boolean DEFAULT true NOT NULL,
    value jsonb NOT NULL,
    presets_of text,
    CONSTRAINT business_details_is_only_check CHECK (is_only)
);

CREATE TABLE public.cart (
    shopper_id uuid NOT NULL,
    version bigint NOT NULL,
    record jsonb NOT NULL,
    changed_on date DEFAULT ((now() AT TIME ZONE 'utc'::text))::date NOT NULL
)
WITH (fillfactor='70');
ALTER TABLE ONLY public.cart ALTER COLUMN record SET COMPRESSION lz4;

CREATE TABLE public.cart_failover (
    region text NOT NULL,
    at timestamp with time zone NOT NULL
);

CREATE TABLE public.category_move (
    id uuid NOT NULL
);

CREATE TABLE public.checkout_settings (
    is_only boolean DEFAULT true NOT NULL,
    version bigint DEFAULT 0 NOT NULL,
    requires_payment_method boolean DEFAULT false NOT NULL,
    awaits_country boolean DEFAULT false NOT NULL,
    CONSTRAINT checkout_settings_is_only_check CHECK (is_only)
);

CREATE TABLE public.commitment (
    order_id uuid NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    location text NOT NULL COLLATE pg_catalog."C",
    units bigint NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    recorded_at timestamp with time zone NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_insert_scale_factor='0.02');

CREATE TABLE public.commitment_backfill (
    is_only boolean DEFAULT true NOT NULL,
    placed_at timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    order_id uuid DEFAULT '00000000-0000-0000-0000-000000000000'::uuid NOT NULL,
    CONSTRAINT commitment_backfill_is_only_check CHECK (is_only)
);

CREATE TABLE public.coupon_stock (
    discount_id text NOT NULL COLLATE pg_catalog."C",
    units integer,
    plan jsonb,
    surplus bigint DEFAULT 0 NOT NULL,
    short bigint DEFAULT 0 NOT NULL,
    setting_version bigint,
    began_at timestamp with time zone,
    is_deleted boolean DEFAULT false NOT NULL,
    due_at timestamp with time zone
);

CREATE TABLE public.database_loss (
    lost_from timestamp with time zone NOT NULL,
    lost_until timestamp with time zone NOT NULL,
    unknown_from timestamp with time zone,
    reconciled_inventory timestamp with time zone,
    resumed_at timestamp with time zone
);

CREATE TABLE public.debt_check (
    booking_id bigint NOT NULL,
    seller text NOT NULL
);

CREATE TABLE public.digital_file (
    id uuid NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL,
    media_type text NOT NULL,
    bytes bigint,
    completed_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.digital_file_part (
    file_id uuid NOT NULL,
    nth integer NOT NULL,
    content bytea NOT NULL
);
ALTER TABLE ONLY public.digital_file_part ALTER COLUMN content SET STORAGE EXTERNAL;

CREATE TABLE public.discount_name (
    kind text DEFAULT 'discount'::text NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL,
    CONSTRAINT discount_name_kind_check CHECK ((kind = 'discount'::text))
);

CREATE TABLE public.discount_use (
    order_id uuid NOT NULL,
    discount_id text NOT NULL COLLATE pg_catalog."C",
    incarnation uuid NOT NULL,
    shopper_id uuid NOT NULL,
    contact bytea,
    is_cancelled boolean NOT NULL,
    took_total_unit boolean NOT NULL,
    took_customer_unit boolean NOT NULL
);

CREATE TABLE public.document_due (
    order_id uuid NOT NULL,
    kind text NOT NULL,
    version integer NOT NULL,
    taxed_at timestamp with time zone NOT NULL,
    only_content boolean DEFAULT false NOT NULL,
    try_after timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT document_due_kind_check CHECK ((kind = ANY (ARRAY['invoice'::text, 'credit_note'::text])))
);

CREATE TABLE public.document_number (
    kind text NOT NULL,
    last bigint NOT NULL,
    skipped bigint DEFAULT 0 NOT NULL
);

CREATE TABLE public.draft_order (
    id uuid NOT NULL,
    version bigint DEFAULT 1 NOT NULL,
    secret uuid DEFAULT gen_random_uuid() NOT NULL,
    content jsonb,
    follows uuid,
    root uuid,
    order_id uuid,
    created_by text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.export_import (
    id uuid NOT NULL,
    state text DEFAULT 'uploading'::text NOT NULL,
    file_name text DEFAULT ''::text NOT NULL,
    size bigint DEFAULT 0 NOT NULL,
    uploaded_by text NOT NULL,
    uploaded_at timestamp with time zone DEFAULT now() NOT NULL,
    has_consent_proof boolean DEFAULT false NOT NULL,
    queued_at timestamp with time zone,
    worker uuid,
    leased_until timestamp with time zone,
    attempts integer DEFAULT 0 NOT NULL,
    report jsonb NOT NULL,
    failure jsonb,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.export_import_part (
    import_id uuid NOT NULL,
    start bigint NOT NULL,
    bytes bytea NOT NULL
);
ALTER TABLE ONLY public.export_import_part ALTER COLUMN bytes SET STORAGE EXTERNAL;

CREATE TABLE public.gift_card (
    id text NOT NULL COLLATE pg_catalog."C",
    currency character(3) NOT NULL,
    amount bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    command uuid DEFAULT gen_random_uuid() NOT NULL,
    is_active boolean DEFAULT false NOT NULL,
    refunded bigint DEFAULT 0 NOT NULL,
    withheld bigint DEFAULT 0 NOT NULL,
    claimed bigint DEFAULT 0 NOT NULL,
    claimed_until timestamp with time zone,
    adjustment uuid,
    adjustment_units bigint DEFAULT 0 NOT NULL,
    adjusted_at timestamp with time zone,
    due_at timestamp with time zone,
    suspended_by uuid,
    credit_order uuid,
    credit_number integer,
    credit_version integer,
    is_from_staff boolean DEFAULT false NOT NULL,
    sold_in uuid,
    issued_for text,
    CONSTRAINT gift_card_amount_check CHECK ((amount > 0))
);

CREATE TABLE public.hold_contact (
    order_id uuid NOT NULL,
    shopper_id uuid NOT NULL,
    contact jsonb,
    language text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    voided jsonb,
    accepted_order jsonb,
    is_refunded boolean DEFAULT false NOT NULL
);

CREATE TABLE public.idempotent_request (
    id bytea NOT NULL,
    attempt uuid NOT NULL,
    leased_until timestamp with time zone NOT NULL,
    has_committed boolean DEFAULT false NOT NULL,
    response bytea
);

CREATE TABLE public.imported_order (
    id uuid NOT NULL,
    number text NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    contact text,
    content jsonb NOT NULL
);

CREATE TABLE public.incoming_delivery (
    id uuid NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    location text NOT NULL,
    quantity bigint NOT NULL,
    received bigint DEFAULT 0 NOT NULL,
    expected_on date NOT NULL,
    note text,
    state text DEFAULT 'expected'::text NOT NULL,
    is_unconfirmed boolean DEFAULT false NOT NULL,
    version bigint DEFAULT 1 NOT NULL,
    CONSTRAINT incoming_delivery_quantity_check CHECK ((quantity >= 0)),
    CONSTRAINT incoming_delivery_received_check CHECK ((received >= 0)),
    CONSTRAINT incoming_delivery_state_check CHECK ((state = ANY (ARRAY['expected'::text, 'received'::text, 'cancelled'::text])))
);

CREATE TABLE public.incoming_receipt (
    command uuid NOT NULL,
    delivery_id uuid NOT NULL,
    command_key text NOT NULL,
    request jsonb NOT NULL,
    sku text NOT NULL,
    location text NOT NULL,
    units bigint NOT NULL,
    settled bigint NOT NULL,
    answered_at timestamp with time zone,
    is_refused boolean DEFAULT false NOT NULL,
    CONSTRAINT incoming_receipt_units_check CHECK ((units > 0))
);

CREATE TABLE public.late_write (
    at timestamp with time zone NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    order_id uuid NOT NULL
);

CREATE TABLE public.ledger_account (
    seller text NOT NULL,
    currency character(3) NOT NULL,
    invoiced_until timestamp with time zone NOT NULL,
    invoiced_month date,
    invoice_after timestamp with time zone DEFAULT now() NOT NULL,
    next_transfer_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.licence_key (
    id bigint NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    content text NOT NULL,
    order_id uuid,
    receipt uuid
);

ALTER TABLE public.licence_key ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.licence_key_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.licence_key_receipt (
    command uuid NOT NULL,
    sku text NOT NULL,
    units integer NOT NULL
);

CREATE TABLE public.link_guess (
    order_id uuid NOT NULL,
    client text NOT NULL,
    guesses integer DEFAULT 1 NOT NULL,
    since timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.link_key (
    is_only boolean DEFAULT true NOT NULL,
    key bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    CONSTRAINT link_key_is_only_check CHECK (is_only)
);

CREATE TABLE public.local_tax_rates (
    state text NOT NULL,
    version bigint NOT NULL,
    uploaded_at timestamp with time zone DEFAULT now() NOT NULL,
    zip_codes integer NOT NULL,
    lowest_ppm integer NOT NULL,
    highest_ppm integer NOT NULL,
    rates jsonb NOT NULL
);

CREATE TABLE public.missed_webhook (
    is_only_row boolean DEFAULT true NOT NULL,
    created bigint NOT NULL,
    noticed_at timestamp with time zone DEFAULT now() NOT NULL,
    secret_hash text NOT NULL,
    CONSTRAINT missed_webhook_is_only_row_check CHECK (is_only_row)
);

CREATE TABLE public.open_return (
    order_id uuid NOT NULL,
    version integer NOT NULL,
    at timestamp with time zone NOT NULL
);

CREATE TABLE public.opened_download (
    order_id uuid NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.order_batch (
    id uuid NOT NULL,
    actor text NOT NULL,
    action jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    command_key text,
    refund jsonb,
    is_seen boolean DEFAULT false NOT NULL
);

CREATE TABLE public.order_batch_item (
    batch_id uuid NOT NULL,
    "position" integer NOT NULL,
    order_id uuid NOT NULL,
    content jsonb NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    done_at timestamp with time zone,
    problem text,
    is_stopped boolean DEFAULT false NOT NULL,
    message jsonb
);

CREATE TABLE public.order_browser (
    order_id uuid NOT NULL,
    endpoint text NOT NULL,
    p256dh text NOT NULL,
    auth text NOT NULL
);

CREATE TABLE public.order_effect (
    id uuid NOT NULL,
    order_id uuid NOT NULL,
    version integer NOT NULL,
    kind text NOT NULL,
    body jsonb NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    next_attempt_at timestamp with time zone DEFAULT now() NOT NULL,
    last_error text,
    done_at timestamp with time zone,
    result jsonb,
    CONSTRAINT order_effect_kind_check CHECK ((kind = ANY (ARRAY['restock'::text, 'refund'::text])))
);

CREATE TABLE public.order_item (
    order_id uuid NOT NULL,
    "position" integer NOT NULL,
    sku text NOT NULL,
    title text NOT NULL,
    quantity bigint NOT NULL,
    unit_amount bigint NOT NULL,
    CONSTRAINT order_item_quantity_check CHECK ((quantity > 0))
)
PARTITION BY RANGE (order_id);

CREATE TABLE public.order_item_default (
    order_id uuid NOT NULL,
    "position" integer NOT NULL,
    sku text NOT NULL,
    title text NOT NULL,
    quantity bigint NOT NULL,
    unit_amount bigint NOT NULL,
    CONSTRAINT order_item_quantity_check CHECK ((quantity > 0))
);

CREATE TABLE public.order_limit (
    sku text NOT NULL COLLATE pg_catalog."C",
    units integer NOT NULL,
    version bigint DEFAULT nextval('public.setting_version'::regclass) NOT NULL,
    CONSTRAINT order_limit_units_check CHECK ((units > 0))
);

CREATE TABLE public.order_note (
    order_id uuid NOT NULL,
    number integer NOT NULL,
    command_key text NOT NULL,
    actor text NOT NULL,
    text text NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.order_origin (
    order_id uuid NOT NULL,
    lines jsonb NOT NULL,
    known_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE TABLE public.order_own_fields (
    order_id uuid,
    external_id text,
    metadata jsonb NOT NULL,
    claimed_by uuid,
    claimed_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.order_standing (
    order_id uuid NOT NULL,
    standing text NOT NULL,
    blocks boolean NOT NULL,
    losses integer NOT NULL,
    respond_by timestamp with time zone,
    shown jsonb NOT NULL,
    CONSTRAINT order_standing_standing_check CHECK ((standing = ANY (ARRAY['contested'::text, 'uncovered'::text])))
);

CREATE TABLE public.order_to_hold (
    order_id uuid NOT NULL,
    lost_from timestamp with time zone NOT NULL,
    try_after timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.order_transition (
    order_id uuid NOT NULL,
    version integer NOT NULL,
    change jsonb NOT NULL,
    status text NOT NULL,
    actor text NOT NULL,
    reason text,
    at timestamp with time zone DEFAULT now() NOT NULL,
    command_key text,
    fingerprint bytea,
    withdrawal jsonb,
    CONSTRAINT order_transition_version_check CHECK ((version > 1))
);

CREATE TABLE public.outbox (
    id bigint NOT NULL,
    topic text NOT NULL,
    key text NOT NULL,
    payload jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    transaction_id bigint DEFAULT ((pg_current_xact_id())::text)::bigint NOT NULL,
    sequence integer DEFAULT 1 NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000');

CREATE TABLE public.outbox_delivered (
    transaction_id bigint NOT NULL,
    id bigint NOT NULL,
    topic text NOT NULL,
    key text NOT NULL,
    sequence integer NOT NULL,
    payload jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL
);

CREATE TABLE public.outbox_forgotten (
    is_only boolean DEFAULT true NOT NULL,
    transaction_id bigint NOT NULL,
    row_id bigint NOT NULL,
    CONSTRAINT outbox_forgotten_is_only_check CHECK (is_only)
);

ALTER TABLE public.outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.outbox_parked (
    sink text NOT NULL,
    row_id bigint NOT NULL,
    topic text NOT NULL,
    key text NOT NULL,
    sequence integer NOT NULL,
    payload jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL,
    reason text NOT NULL,
    parked_at timestamp with time zone DEFAULT now() NOT NULL,
    is_replayed boolean DEFAULT false NOT NULL
);

CREATE TABLE public.outbox_sink (
    name text NOT NULL,
    transaction_id bigint DEFAULT 0 NOT NULL,
    row_id bigint DEFAULT 0 NOT NULL,
    missed bigint DEFAULT 0 NOT NULL,
    missed_at timestamp with time zone,
    updated_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.payment (
    order_id uuid NOT NULL,
    provider text NOT NULL,
    reference text,
    state text NOT NULL,
    amount bigint NOT NULL,
    currency character(3) NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now(),
    attempts integer DEFAULT 0 NOT NULL,
    last_error text,
    refunded_at_provider bigint DEFAULT 0 NOT NULL,
    disputes jsonb DEFAULT '[]'::jsonb NOT NULL,
    capture_at timestamp with time zone,
    CONSTRAINT payment_amount_check CHECK ((amount >= 0)),
    CONSTRAINT payment_state_check CHECK ((state = ANY (ARRAY['authorised'::text, 'captured'::text, 'voided'::text, 'failed'::text])))
);

CREATE TABLE public.payment_event (
    provider text NOT NULL,
    id text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.payout (
    id uuid NOT NULL,
    seller text NOT NULL,
    currency character(3) NOT NULL,
    amount bigint NOT NULL,
    returned bigint DEFAULT 0 NOT NULL,
    way text NOT NULL,
    state text NOT NULL,
    bank_file uuid,
    destination text NOT NULL,
    reference text,
    reason text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    next_attempt_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT payout_amount_check CHECK ((amount > 0)),
    CONSTRAINT payout_check CHECK (((returned >= 0) AND (returned <= amount))),
    CONSTRAINT payout_state_check CHECK ((state = ANY (ARRAY['planned'::text, 'sent'::text, 'paid'::text, 'failed'::text]))),
    CONSTRAINT payout_way_check CHECK ((way = ANY (ARRAY['bank_file'::text, 'stripe'::text, 'by_hand'::text])))
);

CREATE TABLE public.payout_guard (
    is_only boolean DEFAULT true NOT NULL,
    checked_table bigint,
    CONSTRAINT payout_guard_is_only_check CHECK (is_only)
);

CREATE TABLE public.postcode_guess (
    order_id uuid NOT NULL,
    guesses integer DEFAULT 1 NOT NULL,
    since timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.provider_event (
    id text NOT NULL,
    list text NOT NULL,
    created bigint NOT NULL,
    subject jsonb NOT NULL,
    order_id uuid,
    payment text,
    due_at timestamp with time zone,
    postponements integer DEFAULT 0 NOT NULL,
    last_error text
);

CREATE TABLE public.provider_event_cursor (
    list text NOT NULL,
    "position" jsonb NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    is_woken boolean DEFAULT false NOT NULL,
    leased_until timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    refusals_until timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL
);

CREATE TABLE public.provision (
    order_id uuid NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    done_at timestamp with time zone
);

CREATE TABLE public.quote_hook (
    is_only boolean DEFAULT true NOT NULL,
    version bigint DEFAULT 0 NOT NULL,
    value jsonb DEFAULT '{}'::jsonb NOT NULL,
    secret bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    old_secret bytea,
    old_secret_until timestamp with time zone,
    CONSTRAINT quote_hook_is_only_check CHECK (is_only)
);

CREATE TABLE public.released_hold (
    seller text NOT NULL,
    hold text NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.reorder_point (
    sku text NOT NULL COLLATE pg_catalog."C",
    units bigint NOT NULL,
    available bigint NOT NULL,
    version bigint DEFAULT 0 NOT NULL
);

CREATE TABLE public.restored_order (
    order_id uuid NOT NULL
);

CREATE TABLE public.return_window (
    kind text DEFAULT 'market'::text NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    since timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    days integer,
    CONSTRAINT return_window_days_check CHECK ((days >= 0)),
    CONSTRAINT return_window_kind_check CHECK ((kind = 'market'::text))
);

CREATE TABLE public.rewind_guard (
    is_only boolean DEFAULT true NOT NULL,
    incarnation text,
    checked_until timestamp with time zone DEFAULT now() NOT NULL,
    inventory_term bigint DEFAULT 0 NOT NULL,
    origin text,
    checked_xid bigint DEFAULT 0 NOT NULL,
    last_skip bigint DEFAULT 0 NOT NULL,
    numbers_after_skip bigint,
    inventory_position text,
    inventory_resets bigint DEFAULT 0 NOT NULL,
    checked_log_time timestamp with time zone,
    CONSTRAINT rewind_guard_is_only_check CHECK (is_only)
);

CREATE TABLE public.sales_of_country (
    day timestamp with time zone NOT NULL,
    country text NOT NULL,
    currency character(3) NOT NULL,
    invoices bigint NOT NULL,
    total bigint NOT NULL,
    refunds bigint NOT NULL
);

CREATE TABLE public.sales_of_quarter (
    start timestamp with time zone NOT NULL,
    currency character(3) NOT NULL,
    invoices bigint NOT NULL,
    credit_notes bigint NOT NULL,
    total bigint NOT NULL,
    tax bigint NOT NULL,
    refunds bigint NOT NULL
);

CREATE TABLE public.sales_of_sku (
    sku text NOT NULL COLLATE pg_catalog."C",
    day timestamp with time zone NOT NULL,
    currency character(3) NOT NULL,
    units bigint NOT NULL,
    total bigint NOT NULL,
    last timestamp with time zone NOT NULL
);

CREATE VIEW public.seller_balance AS
 SELECT account.seller,
    account.currency,
    (terms.terms ->> 'way'::text) AS way,
    sums.open,
    sums.due,
    sums.paid_out,
    sums.payable
   FROM public.ledger_account account,
    LATERAL public.terms_of(account.seller) terms(terms),
    LATERAL ( SELECT (COALESCE(sum(booking.open), (0)::numeric))::bigint AS open,
            (COALESCE(sum(booking.due), (0)::numeric))::bigint AS due,
            (COALESCE(sum(booking.paid_out), (0)::numeric))::bigint AS paid_out,
            (COALESCE(sum(booking.due) FILTER (WHERE ((booking.shipped_at IS NULL) OR (booking.shipped_at <= (now() - make_interval(days => ((terms.terms ->> 'return_days'::text))::integer))))), (0)::numeric))::bigint AS payable
           FROM public.booking
          WHERE ((booking.seller = account.seller) AND (booking.currency = account.currency))) sums;

CREATE TABLE public.seller_document (
    order_id uuid NOT NULL,
    kind text NOT NULL,
    version integer NOT NULL,
    seller text NOT NULL,
    number bigint,
    issued_at timestamp with time zone,
    taxed_at timestamp with time zone NOT NULL,
    address jsonb NOT NULL,
    content jsonb NOT NULL,
    CONSTRAINT seller_document_kind_check CHECK ((kind = ANY (ARRAY['invoice'::text, 'credit_note'::text])))
);

CREATE TABLE public.seller_document_number (
    seller text NOT NULL,
    last_invoice bigint DEFAULT 0 NOT NULL,
    last_credit_note bigint DEFAULT 0 NOT NULL,
    skipped bigint DEFAULT 0 NOT NULL
);

CREATE TABLE public.seller_part (
    order_id uuid NOT NULL,
    seller text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL,
    number text NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    status text NOT NULL,
    total bigint NOT NULL,
    units bigint NOT NULL,
    title text NOT NULL,
    due_at timestamp with time zone,
    expects_return boolean NOT NULL,
    shop_ships boolean DEFAULT true NOT NULL
);

CREATE TABLE public.setting (
    kind text NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    version bigint DEFAULT nextval('public.setting_version'::regclass) NOT NULL,
    value jsonb NOT NULL,
    incarnation uuid DEFAULT gen_random_uuid() NOT NULL
);

CREATE TABLE public.shipping_name (
    kind text DEFAULT 'shipping'::text NOT NULL,
    id text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL,
    CONSTRAINT shipping_name_kind_check CHECK ((kind = 'shipping'::text))
);

CREATE TABLE public.shop_format (
    version integer NOT NULL,
    since timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.shop_key (
    version integer NOT NULL,
    sealed bytea NOT NULL,
    used_from timestamp with time zone NOT NULL
);

CREATE TABLE public.shop_mark (
    host text NOT NULL,
    mark text NOT NULL
);

CREATE TABLE public.shop_order (
    id uuid NOT NULL,
    shopper_id uuid NOT NULL,
    idempotency_key text,
    total_amount bigint NOT NULL,
    currency character(3) NOT NULL,
    contact jsonb,
    delivery_address jsonb NOT NULL,
    price jsonb NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    recorded_at timestamp with time zone DEFAULT now() NOT NULL,
    status text DEFAULT 'placed'::text NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    tags text[] DEFAULT '{}'::text[] NOT NULL,
    is_test boolean DEFAULT false NOT NULL,
    contact_version integer
)
PARTITION BY RANGE (id);

CREATE TABLE public.shop_order_default (
    id uuid NOT NULL,
    shopper_id uuid NOT NULL,
    idempotency_key text,
    total_amount bigint NOT NULL,
    currency character(3) NOT NULL,
    contact jsonb,
    delivery_address jsonb NOT NULL,
    price jsonb NOT NULL,
    placed_at timestamp with time zone NOT NULL,
    recorded_at timestamp with time zone DEFAULT now() NOT NULL,
    status text DEFAULT 'placed'::text NOT NULL,
    version integer DEFAULT 1 NOT NULL,
    tags text[] DEFAULT '{}'::text[] NOT NULL,
    is_test boolean DEFAULT false NOT NULL,
    contact_version integer
);

CREATE TABLE public.shop_provider (
    is_only_row boolean DEFAULT true NOT NULL,
    name text NOT NULL,
    since timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT shop_provider_is_only_row_check CHECK (is_only_row)
);

CREATE TABLE public.sku_kind (
    sku text NOT NULL,
    supply text NOT NULL,
    changed_at timestamp with time zone DEFAULT now() NOT NULL,
    former text
);

CREATE TABLE public.sold_goods (
    taxed_at timestamp with time zone NOT NULL,
    currency character(3) NOT NULL,
    sku text NOT NULL,
    title text NOT NULL,
    units bigint NOT NULL,
    total bigint NOT NULL
);

CREATE TABLE public.standing_due (
    order_id uuid NOT NULL
);

CREATE TABLE public.stock_command (
    id uuid NOT NULL,
    actor text NOT NULL,
    reason text
);

CREATE TABLE public.stock_location (
    name text NOT NULL,
    is_closed boolean DEFAULT false NOT NULL
);

CREATE TABLE public.stock_movement (
    sku text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    movement jsonb NOT NULL
);

CREATE TABLE public.stripe_account (
    seller text NOT NULL,
    id text NOT NULL,
    is_ready boolean DEFAULT false NOT NULL
);

CREATE TABLE public.test_event (
    transaction_id bigint NOT NULL,
    id bigint NOT NULL,
    topic text NOT NULL,
    key text NOT NULL,
    sequence integer NOT NULL,
    payload jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL
);

CREATE TABLE public.uncertain_receipt (
    id uuid NOT NULL,
    sku text NOT NULL COLLATE pg_catalog."C",
    location text NOT NULL,
    units bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    order_id uuid
);

CREATE TABLE public.vat_scheme (
    seller text NOT NULL,
    version bigint DEFAULT nextval('public.setting_version'::regclass) NOT NULL,
    scheme text,
    country text,
    is_outdated boolean DEFAULT false NOT NULL,
    CONSTRAINT vat_scheme_check CHECK (((scheme IS NULL) OR (country IS NOT NULL))),
    CONSTRAINT vat_scheme_scheme_check CHECK ((scheme = ANY (ARRAY['destination'::text, 'origin'::text, 'small_business'::text])))
);

CREATE TABLE public.visits_of_quarter (
    start timestamp with time zone NOT NULL,
    run bigint NOT NULL,
    visits bigint NOT NULL,
    home bigint NOT NULL,
    list bigint NOT NULL,
    product bigint NOT NULL,
    cart bigint NOT NULL,
    checkout bigint NOT NULL,
    filled_carts bigint NOT NULL
);

ALTER TABLE ONLY public.order_item ATTACH PARTITION public.order_item_default DEFAULT;

ALTER TABLE ONLY public.shop_order ATTACH PARTITION public.shop_order_default DEFAULT;

ALTER TABLE ONLY public.accepted_finding
    ADD CONSTRAINT accepted_finding_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.archive
    ADD CONSTRAINT archive_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.archived_buyer
    ADD CONSTRAINT archived_buyer_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.archived_units
    ADD CONSTRAINT archived_units_pkey PRIMARY KEY (sku);

ALTER TABLE ONLY public.assistants
    ADD CONSTRAINT assistants_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.audit_entry
    ADD CONSTRAINT audit_entry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.awaited_payment
    ADD CONSTRAINT awaited_payment_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.bank_account
    ADD CONSTRAINT bank_account_pkey PRIMARY KEY (seller);

ALTER TABLE ONLY public.bank_file
    ADD CONSTRAINT bank_file_command_key_key UNIQUE (command_key);

ALTER TABLE ONLY public.bank_file
    ADD CONSTRAINT bank_file_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.booking
    ADD CONSTRAINT booking_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.business_details
    ADD CONSTRAINT business_details_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.business
    ADD CONSTRAINT business_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.cart_failover
    ADD CONSTRAINT cart_failover_pkey PRIMARY KEY (region);

ALTER TABLE ONLY public.cart
    ADD CONSTRAINT cart_pkey PRIMARY KEY (shopper_id);

ALTER TABLE ONLY public.category_move
    ADD CONSTRAINT category_move_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.checkout_settings
    ADD CONSTRAINT checkout_settings_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.commitment_backfill
    ADD CONSTRAINT commitment_backfill_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.commitment
    ADD CONSTRAINT commitment_pkey PRIMARY KEY (order_id, sku, location);

ALTER TABLE ONLY public.contact_hash_key
    ADD CONSTRAINT contact_hash_key_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.coupon_stock
    ADD CONSTRAINT coupon_stock_pkey PRIMARY KEY (discount_id);

ALTER TABLE ONLY public.database_loss
    ADD CONSTRAINT database_loss_pkey PRIMARY KEY (lost_from);

ALTER TABLE ONLY public.debt_check
    ADD CONSTRAINT debt_check_pkey PRIMARY KEY (booking_id);

ALTER TABLE ONLY public.digital_file_part
    ADD CONSTRAINT digital_file_part_pkey PRIMARY KEY (file_id, nth);

ALTER TABLE ONLY public.digital_file
    ADD CONSTRAINT digital_file_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.discount_name
    ADD CONSTRAINT discount_name_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.discount_use
    ADD CONSTRAINT discount_use_pkey PRIMARY KEY (order_id, discount_id);

ALTER TABLE ONLY public.document_due
    ADD CONSTRAINT document_due_pkey PRIMARY KEY (order_id, kind, version);

ALTER TABLE ONLY public.document_number
    ADD CONSTRAINT document_number_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY public.document
    ADD CONSTRAINT document_pkey PRIMARY KEY (kind, number);

ALTER TABLE ONLY public.draft_order
    ADD CONSTRAINT draft_order_order_id_key UNIQUE (order_id);

ALTER TABLE ONLY public.draft_order
    ADD CONSTRAINT draft_order_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.draft_order
    ADD CONSTRAINT draft_order_secret_key UNIQUE (secret);

ALTER TABLE ONLY public.erased_contact
    ADD CONSTRAINT erased_contact_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.export_import_part
    ADD CONSTRAINT export_import_part_pkey PRIMARY KEY (import_id, start);

ALTER TABLE ONLY public.export_import
    ADD CONSTRAINT export_import_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.gift_card
    ADD CONSTRAINT gift_card_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.guest_link
    ADD CONSTRAINT guest_link_pkey PRIMARY KEY (guest_id, address);

ALTER TABLE ONLY public.hold_contact
    ADD CONSTRAINT hold_contact_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.idempotent_request
    ADD CONSTRAINT idempotent_request_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.imported_order
    ADD CONSTRAINT imported_order_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.incoming_delivery
    ADD CONSTRAINT incoming_delivery_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.incoming_receipt
    ADD CONSTRAINT incoming_receipt_delivery_id_command_key_key UNIQUE (delivery_id, command_key);

ALTER TABLE ONLY public.incoming_receipt
    ADD CONSTRAINT incoming_receipt_pkey PRIMARY KEY (command);

ALTER TABLE ONLY public.ledger_account
    ADD CONSTRAINT ledger_account_pkey PRIMARY KEY (seller, currency);

ALTER TABLE ONLY public.licence_key
    ADD CONSTRAINT licence_key_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.licence_key_receipt
    ADD CONSTRAINT licence_key_receipt_pkey PRIMARY KEY (command);

ALTER TABLE ONLY public.licence_key
    ADD CONSTRAINT licence_key_sku_content_key UNIQUE (sku, content);

ALTER TABLE ONLY public.link_guess
    ADD CONSTRAINT link_guess_pkey PRIMARY KEY (order_id, client);

ALTER TABLE ONLY public.link_key
    ADD CONSTRAINT link_key_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.local_tax_rates
    ADD CONSTRAINT local_tax_rates_pkey PRIMARY KEY (state);

ALTER TABLE ONLY public.missed_webhook
    ADD CONSTRAINT missed_webhook_pkey PRIMARY KEY (is_only_row);

ALTER TABLE ONLY public.open_return
    ADD CONSTRAINT open_return_pkey PRIMARY KEY (order_id, version);

ALTER TABLE ONLY public.opened_download
    ADD CONSTRAINT opened_download_pkey PRIMARY KEY (order_id, sku);

ALTER TABLE ONLY public.order_batch_item
    ADD CONSTRAINT order_batch_item_pkey PRIMARY KEY (batch_id, "position");

ALTER TABLE ONLY public.order_batch
    ADD CONSTRAINT order_batch_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.order_browser
    ADD CONSTRAINT order_browser_pkey PRIMARY KEY (order_id, endpoint);

ALTER TABLE ONLY public.order_effect
    ADD CONSTRAINT order_effect_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.order_item
    ADD CONSTRAINT order_item_pkey PRIMARY KEY (order_id, "position");

ALTER TABLE ONLY public.order_item_default
    ADD CONSTRAINT order_item_default_pkey PRIMARY KEY (order_id, "position");

ALTER TABLE ONLY public.order_limit
    ADD CONSTRAINT order_limit_pkey PRIMARY KEY (sku);

ALTER TABLE ONLY public.order_note
    ADD CONSTRAINT order_note_order_id_command_key_key UNIQUE (order_id, command_key);

ALTER TABLE ONLY public.order_note
    ADD CONSTRAINT order_note_pkey PRIMARY KEY (order_id, number);

ALTER TABLE ONLY public.order_origin
    ADD CONSTRAINT order_origin_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.order_own_fields
    ADD CONSTRAINT order_own_fields_claimed_by_key UNIQUE (claimed_by);

ALTER TABLE ONLY public.order_own_fields
    ADD CONSTRAINT order_own_fields_external_id_key UNIQUE (external_id);

ALTER TABLE ONLY public.order_own_fields
    ADD CONSTRAINT order_own_fields_order_id_key UNIQUE (order_id);

ALTER TABLE ONLY public.order_standing
    ADD CONSTRAINT order_standing_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.order_to_hold
    ADD CONSTRAINT order_to_hold_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.order_transition
    ADD CONSTRAINT order_transition_pkey PRIMARY KEY (order_id, version);

ALTER TABLE ONLY public.outbox_delivered
    ADD CONSTRAINT outbox_delivered_pkey PRIMARY KEY (transaction_id, id);

ALTER TABLE ONLY public.outbox_forgotten
    ADD CONSTRAINT outbox_forgotten_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.outbox_parked
    ADD CONSTRAINT outbox_parked_pkey PRIMARY KEY (sink, row_id);

ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.outbox_sink
    ADD CONSTRAINT outbox_sink_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.payment_event
    ADD CONSTRAINT payment_event_pkey PRIMARY KEY (provider, id);

ALTER TABLE ONLY public.payment
    ADD CONSTRAINT payment_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.payout_guard
    ADD CONSTRAINT payout_guard_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.payout
    ADD CONSTRAINT payout_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.postcode_guess
    ADD CONSTRAINT postcode_guess_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.provider_event_cursor
    ADD CONSTRAINT provider_event_cursor_pkey PRIMARY KEY (list);

ALTER TABLE ONLY public.provider_event
    ADD CONSTRAINT provider_event_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.provision
    ADD CONSTRAINT provision_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.quote_hook
    ADD CONSTRAINT quote_hook_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.released_hold
    ADD CONSTRAINT released_hold_pkey PRIMARY KEY (seller, hold);

ALTER TABLE ONLY public.reorder_point
    ADD CONSTRAINT reorder_point_pkey PRIMARY KEY (sku);

ALTER TABLE ONLY public.restored_order
    ADD CONSTRAINT restored_order_pkey PRIMARY KEY (order_id);

ALTER TABLE ONLY public.return_window
    ADD CONSTRAINT return_window_pkey PRIMARY KEY (id, since);

ALTER TABLE ONLY public.rewind_guard
    ADD CONSTRAINT rewind_guard_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.sales_of_country
    ADD CONSTRAINT sales_of_country_pkey PRIMARY KEY (day, country, currency);

ALTER TABLE ONLY public.sales_of_quarter
    ADD CONSTRAINT sales_of_quarter_pkey PRIMARY KEY (start, currency);

ALTER TABLE ONLY public.sales_of_sku
    ADD CONSTRAINT sales_of_sku_pkey PRIMARY KEY (sku, day, currency) INCLUDE (units, total, last);

ALTER TABLE ONLY public.seller_document_number
    ADD CONSTRAINT seller_document_number_pkey PRIMARY KEY (seller);

ALTER TABLE ONLY public.seller_document
    ADD CONSTRAINT seller_document_pkey PRIMARY KEY (order_id, kind, version, seller);

ALTER TABLE ONLY public.seller_part
    ADD CONSTRAINT seller_part_pkey PRIMARY KEY (order_id, seller);

ALTER TABLE ONLY public.seller_terms
    ADD CONSTRAINT seller_terms_pkey PRIMARY KEY (seller);

ALTER TABLE ONLY public.setting
    ADD CONSTRAINT setting_pkey PRIMARY KEY (kind, id);

ALTER TABLE ONLY public.shipping_name
    ADD CONSTRAINT shipping_name_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.shop_format
    ADD CONSTRAINT shop_format_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.shop_key
    ADD CONSTRAINT shop_key_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.shop_mark
    ADD CONSTRAINT shop_mark_pkey PRIMARY KEY (host);

ALTER TABLE ONLY public.shop_order
    ADD CONSTRAINT shop_order_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.shop_order_default
    ADD CONSTRAINT shop_order_default_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.shop_provider
    ADD CONSTRAINT shop_provider_pkey PRIMARY KEY (is_only_row);

ALTER TABLE ONLY public.sku_kind
    ADD CONSTRAINT sku_kind_pkey PRIMARY KEY (sku);

ALTER TABLE ONLY public.stock_command
    ADD CONSTRAINT stock_command_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.stock_location
    ADD CONSTRAINT stock_location_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.stock_movement
    ADD CONSTRAINT stock_movement_pkey PRIMARY KEY (sku, version);

ALTER TABLE ONLY public.stripe_account
    ADD CONSTRAINT stripe_account_id_key UNIQUE (id);

ALTER TABLE ONLY public.stripe_account
    ADD CONSTRAINT stripe_account_pkey PRIMARY KEY (seller);

ALTER TABLE ONLY public.test_event
    ADD CONSTRAINT test_event_pkey PRIMARY KEY (transaction_id, id);

ALTER TABLE ONLY public.uncertain_receipt
    ADD CONSTRAINT uncertain_receipt_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.vat_scheme
    ADD CONSTRAINT vat_scheme_pkey PRIMARY KEY (seller);

ALTER TABLE ONLY public.visits_of_quarter
    ADD CONSTRAINT visits_of_quarter_pkey PRIMARY KEY (start, run);

CREATE INDEX audit_entry_by_object ON public.audit_entry USING btree (object, id);

CREATE INDEX awaited_payment_late ON public.awaited_payment USING btree (cancel_at) WHERE (cancel_at IS NOT NULL);

CREATE INDEX awaited_refund ON public.awaited_payment USING btree (order_id) WHERE (missing < 0);

CREATE INDEX balance_due_by_order ON public.balance_due USING btree (order_id);

CREATE INDEX bank_account_untold ON public.bank_account USING btree (change_id) WHERE (counts_at IS NULL);

CREATE UNIQUE INDEX booking_command ON public.booking USING btree (seller, command_key) WHERE (command_key IS NOT NULL);

CREATE INDEX booking_in_time ON public.booking USING btree (seller, at, id);

CREATE INDEX booking_of_order ON public.booking USING btree (order_id) WHERE (order_id IS NOT NULL);

CREATE INDEX booking_of_payout ON public.booking USING btree (payout_id) WHERE (payout_id IS NOT NULL);

CREATE INDEX booking_of_seller ON public.booking USING btree (seller, currency, at) INCLUDE (open, due, paid_out, shipped_at);

CREATE UNIQUE INDEX booking_once_for_payout ON public.booking USING btree (payout_id) WHERE (kind = 'payout'::text);

CREATE INDEX cart_idle ON public.cart USING btree (changed_on, shopper_id);

CREATE INDEX commitment_by_sku ON public.commitment USING btree (sku, location, placed_at, order_id) INCLUDE (units, recorded_at) WHERE (units > 0);

CREATE INDEX digital_file_by_sku ON public.digital_file USING btree (sku, completed_at);

CREATE INDEX discount_use_by_contact ON public.discount_use USING btree (contact);

CREATE INDEX discount_use_without_customer_unit ON public.discount_use USING btree (incarnation, shopper_id) WHERE ((NOT took_customer_unit) AND (NOT is_cancelled));

CREATE INDEX discount_use_without_total_unit ON public.discount_use USING btree (incarnation) WHERE ((NOT took_total_unit) AND (NOT is_cancelled));

CREATE UNIQUE INDEX document_by_order ON public.document USING btree (order_id, kind, version);

CREATE INDEX document_by_time ON public.document USING btree (taxed_at, kind, number) INCLUDE (currency, total, tax);

CREATE INDEX document_due_in_order ON public.document_due USING btree (only_content, taxed_at, order_id, version);

CREATE INDEX draft_order_by_root ON public.draft_order USING btree (root) WHERE (root IS NOT NULL);

CREATE INDEX draft_order_open ON public.draft_order USING btree (created_at, id) WHERE (content IS NOT NULL);

CREATE INDEX gift_card_by_credit_order ON public.gift_card USING btree (credit_order, credit_number) WHERE (credit_order IS NOT NULL);

CREATE UNIQUE INDEX gift_card_by_request ON public.gift_card USING btree (issued_for) WHERE (issued_for IS NOT NULL);

CREATE INDEX gift_card_by_sale ON public.gift_card USING btree (sold_in) WHERE (sold_in IS NOT NULL);

CREATE INDEX gift_card_by_time ON public.gift_card USING btree (created_at, id);

CREATE INDEX gift_card_due ON public.gift_card USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX gift_card_inactive ON public.gift_card USING btree (created_at) WHERE (NOT is_active);

CREATE INDEX guest_link_by_account ON public.guest_link USING btree (account_id);

CREATE INDEX hold_contact_by_age ON public.hold_contact USING btree (created_at);

CREATE INDEX hold_contact_voided ON public.hold_contact USING btree (created_at) WHERE (voided IS NOT NULL);

CREATE INDEX idempotent_request_by_lease ON public.idempotent_request USING btree (leased_until);

CREATE INDEX imported_order_by_contact ON public.imported_order USING btree (contact);

CREATE INDEX imported_order_by_number ON public.imported_order USING btree (number);

CREATE INDEX imported_order_by_phone_number ON public.imported_order USING btree (((content #>> '{customer,phone_number}'::text[])));

CREATE INDEX imported_order_by_time ON public.imported_order USING btree (placed_at, id);

CREATE INDEX incoming_delivery_by_day ON public.incoming_delivery USING btree (state, expected_on, id);

CREATE INDEX incoming_delivery_by_sku ON public.incoming_delivery USING btree (sku, state, expected_on, id);

CREATE INDEX incoming_receipt_waiting ON public.incoming_receipt USING btree (command) WHERE (answered_at IS NULL);

CREATE INDEX late_write_by_time ON public.late_write USING btree (at, placed_at, order_id);

CREATE INDEX licence_key_by_order ON public.licence_key USING btree (order_id) WHERE (order_id IS NOT NULL);

CREATE INDEX licence_key_free ON public.licence_key USING btree (sku, id) WHERE (order_id IS NULL);

CREATE INDEX open_return_by_time ON public.open_return USING btree (at) INCLUDE (order_id);

CREATE INDEX order_batch_by_actor ON public.order_batch USING btree (actor, created_at);

CREATE INDEX order_batch_by_time ON public.order_batch USING btree (created_at);

CREATE INDEX order_batch_item_due ON public.order_batch_item USING btree (due_at, batch_id, "position") WHERE (done_at IS NULL);

CREATE INDEX order_batch_item_of_order ON public.order_batch_item USING btree (order_id) WHERE (done_at IS NULL);

CREATE INDEX order_batch_item_open ON public.order_batch_item USING btree (batch_id) WHERE ((done_at IS NULL) OR (problem IS NOT NULL));

CREATE INDEX order_effect_by_order ON public.order_effect USING btree (order_id);

CREATE INDEX order_effect_due ON public.order_effect USING btree (kind, next_attempt_at) WHERE (done_at IS NULL);

CREATE INDEX order_effect_pending ON public.order_effect USING btree (next_attempt_at) WHERE (done_at IS NULL);

CREATE INDEX order_item_by_sku ON ONLY public.order_item USING btree (sku) INCLUDE (quantity);

CREATE INDEX order_item_by_typed_sku ON ONLY public.order_item USING btree (upper(sku));

CREATE INDEX order_item_default_sku_quantity_idx ON public.order_item_default USING btree (sku) INCLUDE (quantity);

CREATE INDEX order_item_default_upper_idx ON public.order_item_default USING btree (upper(sku));

CREATE INDEX order_own_fields_claimed ON public.order_own_fields USING btree (claimed_at) WHERE (order_id IS NULL);

CREATE INDEX order_to_hold_due ON public.order_to_hold USING btree (try_after);

CREATE UNIQUE INDEX order_transition_command ON public.order_transition USING btree (order_id, command_key) WHERE (command_key IS NOT NULL);

CREATE INDEX order_transition_goods_gone ON public.order_transition USING btree (at) WHERE ((change ->> 'kind'::text) = ANY (ARRAY['shipped'::text, 'handed_over'::text, 'cancelled'::text, 'cancelled_in_part'::text]));

CREATE INDEX order_transition_return_request ON public.order_transition USING btree (at) WHERE ((change ->> 'kind'::text) = 'return_requested'::text);

CREATE INDEX outbox_in_order ON public.outbox USING btree (transaction_id, id);

CREATE INDEX outbox_parked_by_order ON public.outbox_parked USING btree (sink, key, row_id);

CREATE INDEX outbox_parked_replayed ON public.outbox_parked USING btree (sink, row_id) WHERE is_replayed;

CREATE INDEX payment_by_state ON public.payment USING btree (state, created_at, order_id) WHERE (state = ANY (ARRAY['authorised'::text, 'failed'::text]));

CREATE INDEX payment_due ON public.payment USING btree (provider, due_at) WHERE (state = 'authorised'::text);

CREATE INDEX payment_event_expired ON public.payment_event USING btree (expires_at);

CREATE INDEX payment_refunded_at_provider ON public.payment USING btree (reference) WHERE (refunded_at_provider > 0);

CREATE INDEX payout_of_file ON public.payout USING btree (bank_file) WHERE (bank_file IS NOT NULL);

CREATE INDEX payout_of_seller ON public.payout USING btree (seller, id);

CREATE INDEX payout_to_send ON public.payout USING btree (next_attempt_at) WHERE ((way = 'stripe'::text) AND (state = ANY (ARRAY['planned'::text, 'sent'::text])));

CREATE INDEX provider_event_due ON public.provider_event USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX provider_event_handled ON public.provider_event USING btree (list, created) WHERE (due_at IS NULL);

CREATE INDEX provision_due ON public.provision USING btree (due_at) WHERE (done_at IS NULL);

CREATE INDEX reorder_point_reached ON public.reorder_point USING btree (sku) WHERE (available < units);

CREATE INDEX sales_of_sku_by_rank ON public.sales_of_sku USING btree (day, total DESC) INCLUDE (sku);

CREATE UNIQUE INDEX seller_document_by_number ON public.seller_document USING btree (seller, kind, number);

CREATE INDEX seller_document_by_time ON public.seller_document USING btree (seller, taxed_at, kind, number);

CREATE INDEX seller_document_waiting ON public.seller_document USING btree (seller, taxed_at, order_id, version) WHERE (number IS NULL);

CREATE INDEX seller_part_by_time ON public.seller_part USING btree (seller, placed_at, order_id);

CREATE INDEX seller_part_late ON public.seller_part USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX seller_part_returns ON public.seller_part USING btree (seller) WHERE expects_return;

CREATE INDEX seller_part_to_ship ON public.seller_part USING btree (seller) WHERE (due_at IS NOT NULL);

CREATE UNIQUE INDEX setting_code ON public.setting USING btree (upper(btrim((value ->> 'code'::text)))) WHERE (kind = 'discount'::text);

CREATE INDEX shop_order_by_status ON ONLY public.shop_order USING btree (status, placed_at, id);

CREATE INDEX shop_order_by_tag ON ONLY public.shop_order USING gin (tags) WHERE (tags <> '{}'::text[]);

CREATE INDEX shop_order_by_time ON ONLY public.shop_order USING btree (placed_at, id);

CREATE INDEX shop_order_by_word ON ONLY public.shop_order USING gin (public.order_words(id, contact, delivery_address));

CREATE INDEX shop_order_default_order_words_idx ON public.shop_order_default USING gin (public.order_words(id, contact, delivery_address));

CREATE INDEX shop_order_default_placed_at_id_idx ON public.shop_order_default USING btree (placed_at, id);

CREATE INDEX shop_order_history ON ONLY public.shop_order USING btree (shopper_id, placed_at DESC, id DESC);

CREATE INDEX shop_order_default_shopper_id_placed_at_id_idx ON public.shop_order_default USING btree (shopper_id, placed_at DESC, id DESC);

CREATE INDEX shop_order_default_status_placed_at_id_idx ON public.shop_order_default USING btree (status, placed_at, id);

CREATE INDEX shop_order_default_tags_idx ON public.shop_order_default USING gin (tags) WHERE (tags <> '{}'::text[]);

CREATE INDEX sold_goods_by_time ON public.sold_goods USING btree (taxed_at) INCLUDE (currency, sku, units, total);

CREATE INDEX standing_due_by_order ON public.standing_due USING btree (order_id);

CREATE INDEX stock_movement_by_order ON public.stock_movement USING btree (((movement ->> 'id'::text))) WHERE ((movement ->> 'kind'::text) = ANY (ARRAY['purchased'::text, 'confirmed'::text]));

CREATE INDEX stock_movement_of_shelf ON public.stock_movement USING btree (sku, version) WHERE ((movement ->> 'kind'::text) = ANY (ARRAY['received'::text, 'adjusted'::text, 'counted'::text, 'moved'::text]));

CREATE INDEX test_booking_of_order ON public.test_booking USING btree (order_id);

CREATE INDEX uncertain_receipt_by_sku ON public.uncertain_receipt USING btree (sku, order_id);

ALTER INDEX public.order_item_pkey ATTACH PARTITION public.order_item_default_pkey;

ALTER INDEX public.order_item_by_sku ATTACH PARTITION public.order_item_default_sku_quantity_idx;

ALTER INDEX public.order_item_by_typed_sku ATTACH PARTITION public.order_item_default_upper_idx;

ALTER INDEX public.shop_order_by_word ATTACH PARTITION public.shop_order_default_order_words_idx;

ALTER INDEX public.shop_order_pkey ATTACH PARTITION public.shop_order_default_pkey;

ALTER INDEX public.shop_order_by_time ATTACH PARTITION public.shop_order_default_placed_at_id_idx;

ALTER INDEX public.shop_order_history ATTACH PARTITION public.shop_order_default_shopper_id_placed_at_id_idx;

ALTER INDEX public.shop_order_by_status ATTACH PARTITION public.shop_order_default_status_placed_at_id_idx;

ALTER INDEX public.shop_order_by_tag ATTACH PARTITION public.shop_order_default_tags_idx;

CREATE TRIGGER check_credit_note AFTER INSERT ON public.document FOR EACH ROW WHEN (((new.kind = 'credit_note'::text) AND (new.content IS NOT NULL))) EXECUTE FUNCTION public.check_credit_note();

CREATE TRIGGER check_credit_note AFTER INSERT ON public.seller_document FOR EACH ROW WHEN ((new.kind = 'credit_note'::text)) EXECUTE FUNCTION public.check_credit_note();

CREATE TRIGGER close_draft AFTER INSERT ON public.order_item FOR EACH ROW WHEN (((new."position" < 0) AND (new.sku ~~ 'coupon:draft~%'::text))) EXECUTE FUNCTION public.close_draft();

CREATE TRIGGER commit_items AFTER INSERT ON public.order_item REFERENCING NEW TABLE AS added FOR EACH STATEMENT WHEN ((current_query() IS NOT NULL)) EXECUTE FUNCTION public.commit_items();

ALTER TABLE public.order_item ENABLE ALWAYS TRIGGER commit_items;

CREATE TRIGGER commit_origins AFTER INSERT ON public.order_origin REFERENCING NEW TABLE AS added FOR EACH STATEMENT WHEN ((current_query() IS NOT NULL)) EXECUTE FUNCTION public.commit_origins();

ALTER TABLE public.order_origin ENABLE ALWAYS TRIGGER commit_origins;

CREATE TRIGGER commit_other_origin AFTER UPDATE OF lines ON public.order_origin FOR EACH ROW WHEN ((current_query() IS NOT NULL)) EXECUTE FUNCTION public.commit_change();

ALTER TABLE public.order_origin ENABLE ALWAYS TRIGGER commit_other_origin;

CREATE TRIGGER commit_status AFTER UPDATE OF status ON public.shop_order FOR EACH ROW WHEN ((((old.status = ANY ('{placed,paid,allocated,partly_shipped}'::text[])) <> (new.status = ANY ('{placed,paid,allocated,partly_shipped}'::text[]))) AND (current_query() IS NOT NULL))) EXECUTE FUNCTION public.commit_order();

ALTER TABLE public.shop_order ENABLE ALWAYS TRIGGER commit_status;

CREATE TRIGGER commit_times AFTER UPDATE OF placed_at, recorded_at ON public.shop_order FOR EACH ROW WHEN ((current_query() IS NOT NULL)) EXECUTE FUNCTION public.commit_order();

ALTER TABLE public.shop_order ENABLE ALWAYS TRIGGER commit_times;

CREATE TRIGGER commit_transition AFTER INSERT ON public.order_transition FOR EACH ROW WHEN ((((new.change ->> 'kind'::text) = ANY ('{allocated,shipped,handed_over,provided,cancelled_in_part}'::text[])) AND (new.status = ANY ('{placed,paid,allocated,partly_shipped}'::text[])) AND (current_query() IS NOT NULL))) EXECUTE FUNCTION public.commit_change();

ALTER TABLE public.order_transition ENABLE ALWAYS TRIGGER commit_transition;

CREATE TRIGGER divert_test_booking BEFORE INSERT ON public.booking FOR EACH ROW WHEN ((new.version IS NOT NULL)) EXECUTE FUNCTION public.divert_test_booking();

CREATE TRIGGER forget_commitments AFTER DELETE ON public.shop_order REFERENCING OLD TABLE AS removed FOR EACH STATEMENT WHEN ((current_query() IS NOT NULL)) EXECUTE FUNCTION public.forget_commitments();

ALTER TABLE public.shop_order ENABLE ALWAYS TRIGGER forget_commitments;

CREATE TRIGGER hold_after_rewind BEFORE UPDATE ON public.document_number FOR EACH STATEMENT EXECUTE FUNCTION public.hold_after_rewind();

CREATE TRIGGER hold_after_rewind BEFORE UPDATE ON public.licence_key FOR EACH STATEMENT EXECUTE FUNCTION public.hold_after_rewind();

CREATE TRIGGER hold_after_rewind BEFORE UPDATE ON public.seller_document_number FOR EACH STATEMENT EXECUTE FUNCTION public.hold_after_rewind();

CREATE TRIGGER mark_test_order BEFORE INSERT ON public.shop_order FOR EACH ROW WHEN (public.is_test_sku((new.price #>> '{quote,lines,0,sku}'::text[]))) EXECUTE FUNCTION public.mark_test_order();

CREATE TRIGGER note_balance_due AFTER UPDATE OF result ON public.order_effect FOR EACH ROW WHEN ((new.result = '"by_hand"'::jsonb)) EXECUTE FUNCTION public.note_balance_due();

CREATE TRIGGER note_balance_due AFTER INSERT ON public.order_transition FOR EACH ROW WHEN ((((new.change ->> 'kind'::text) = 'paid'::text) OR (new.change ? 'refund'::text))) EXECUTE FUNCTION public.note_balance_due();

CREATE TRIGGER note_balance_due AFTER UPDATE OF state ON public.payment FOR EACH ROW WHEN (((new.state <> old.state) AND (('failed'::text = old.state) OR ('failed'::text = new.state)))) EXECUTE FUNCTION public.note_balance_due();

CREATE TRIGGER note_blocked_card AFTER INSERT ON public.setting FOR EACH ROW WHEN ((new.kind = 'blocked_card'::text)) EXECUTE FUNCTION public.note_blocked_card();

CREATE TRIGGER note_booking AFTER INSERT ON public.booking FOR EACH ROW WHEN ((new.seller <> ''::text)) EXECUTE FUNCTION public.note_booking();

CREATE TRIGGER note_discount_uses AFTER INSERT ON public.shop_order FOR EACH ROW WHEN ((((new.price #> '{quote,explain,0}'::text[]) IS NOT NULL) AND (NOT new.is_test))) EXECUTE FUNCTION public.note_discount_uses();

CREATE TRIGGER note_due_document AFTER INSERT ON public.order_transition FOR EACH ROW EXECUTE FUNCTION public.note_due_document();

CREATE TRIGGER note_former_sale AFTER UPDATE ON public.document FOR EACH ROW WHEN (((old.content IS NULL) AND (new.content IS NOT NULL))) EXECUTE FUNCTION public.note_former_sale();

CREATE TRIGGER note_goods_given_back AFTER INSERT ON public.order_transition FOR EACH ROW WHEN (((new.change ->> 'kind'::text) = ANY (ARRAY['return_requested'::text, 'returned'::text, 'refunded'::text]))) EXECUTE FUNCTION public.note_goods_given_back();

CREATE TRIGGER note_late_write AFTER UPDATE OF version, placed_at ON public.shop_order FOR EACH ROW WHEN ((now() > (new.placed_at + '00:01:00'::interval))) EXECUTE FUNCTION public.note_late_write();

CREATE TRIGGER note_open_returns AFTER INSERT ON public.order_transition FOR EACH ROW WHEN (((new.change ->> 'kind'::text) = ANY (ARRAY['return_requested'::text, 'return_declined'::text, 'returned'::text]))) EXECUTE FUNCTION public.note_open_returns();

CREATE TRIGGER note_orders_without_method AFTER INSERT ON public.shop_order REFERENCING NEW TABLE AS placed FOR EACH STATEMENT EXECUTE FUNCTION public.note_orders_without_method();

CREATE TRIGGER note_recorded_orders AFTER INSERT ON public.shop_order REFERENCING NEW TABLE AS placed FOR EACH STATEMENT EXECUTE FUNCTION public.note_recorded_orders();

CREATE TRIGGER note_redemption_returned AFTER UPDATE OF done_at ON public.order_effect FOR EACH ROW WHEN (((new.done_at IS NOT NULL) AND ((new.body ->> 'sku'::text) ~ '^(coupon|giftcard):'::text))) EXECUTE FUNCTION public.note_redemption_returned();

CREATE TRIGGER note_sales AFTER INSERT ON public.document REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION public.note_sales();

CREATE TRIGGER note_settled_orders AFTER INSERT ON public.shop_order REFERENCING NEW TABLE AS placed FOR EACH STATEMENT EXECUTE FUNCTION public.note_settled_orders();

CREATE TRIGGER note_standing_due AFTER DELETE OR UPDATE ON public.awaited_payment FOR EACH ROW EXECUTE FUNCTION public.note_standing_due();

CREATE TRIGGER note_standing_due AFTER INSERT ON public.order_transition FOR EACH ROW WHEN ((new.change ? 'reverses'::text)) EXECUTE FUNCTION public.note_standing_due();

CREATE TRIGGER note_standing_due AFTER UPDATE OF state, refunded_at_provider ON public.payment FOR EACH ROW WHEN (((new.refunded_at_provider <> old.refunded_at_provider) OR ((new.state <> old.state) AND (('failed'::text = old.state) OR ('failed'::text = new.state))))) EXECUTE FUNCTION public.note_standing_due();

CREATE TRIGGER note_unblocked_card AFTER DELETE ON public.setting FOR EACH ROW WHEN ((old.kind = 'blocked_card'::text)) EXECUTE FUNCTION public.note_blocked_card();

CREATE TRIGGER skip_test_balance BEFORE INSERT ON public.awaited_payment FOR EACH ROW EXECUTE FUNCTION public.skip_test_order();

CREATE TRIGGER skip_test_document BEFORE INSERT ON public.document_due FOR EACH ROW EXECUTE FUNCTION public.skip_test_order();

CREATE TRIGGER skip_test_event BEFORE INSERT ON public.outbox FOR EACH ROW WHEN (((new.sequence > 1) OR public.is_test_sku((new.payload #>> '{lines,0,sku}'::text[])))) EXECUTE FUNCTION public.skip_test_event();

CREATE TRIGGER tag_with_platform BEFORE INSERT ON public.shop_order FOR EACH ROW WHEN ((((new.price ->> 'via'::text) IS NOT NULL) AND (new.tags = '{}'::text[]))) EXECUTE FUNCTION public.tag_with_platform();

CREATE TRIGGER update_discount_uses AFTER UPDATE OF status, contact ON public.shop_order FOR EACH ROW WHEN (((((new.status = 'cancelled'::text) <> (old.status = 'cancelled'::text)) OR (new.contact IS DISTINCT FROM old.contact)) AND ((new.price #> '{quote,explain,0}'::text[]) IS NOT NULL))) EXECUTE FUNCTION public.note_discount_uses();

ALTER TABLE ONLY public.digital_file_part
    ADD CONSTRAINT digital_file_part_file_id_fkey FOREIGN KEY (file_id) REFERENCES public.digital_file(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.discount_name
    ADD CONSTRAINT discount_name_kind_id_fkey FOREIGN KEY (kind, id) REFERENCES public.setting(kind, id) ON DELETE CASCADE;

ALTER TABLE ONLY public.incoming_receipt
    ADD CONSTRAINT incoming_receipt_delivery_id_fkey FOREIGN KEY (delivery_id) REFERENCES public.incoming_delivery(id);

ALTER TABLE ONLY public.open_return
    ADD CONSTRAINT open_return_order_id_version_fkey FOREIGN KEY (order_id, version) REFERENCES public.order_transition(order_id, version) ON DELETE CASCADE;

ALTER TABLE ONLY public.return_window
    ADD CONSTRAINT return_window_kind_id_fkey FOREIGN KEY (kind, id) REFERENCES public.setting(kind, id) ON DELETE CASCADE;

ALTER TABLE ONLY public.shipping_name
    ADD CONSTRAINT shipping_name_kind_id_fkey FOREIGN KEY (kind, id) REFERENCES public.setting(kind, id) ON DELETE CASCADE;
