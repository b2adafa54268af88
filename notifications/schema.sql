-- Generated from migrations/ (checksum 00c23eda). Do not edit it.

CREATE TABLE public.link_key (
    is_only boolean DEFAULT true NOT NULL,
    key bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    CONSTRAINT link_key_is_only_check CHECK (is_only)
);

CREATE FUNCTION public.address_hash(address text) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN sha256(((SELECT link_key.key FROM public.link_key) || convert_to(('opt-out '::text || address), 'UTF8'::name)));

CREATE FUNCTION public.admit_messages(ids uuid[], recipients text[], stop_reasons text[], heeds_bounce boolean[], counts boolean[], max_daily bigint) RETURNS SETOF text
    LANGUAGE plpgsql
    AS $$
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

CREATE TABLE public.restore_mark (
    is_only boolean DEFAULT true NOT NULL,
    written_by xid8 DEFAULT pg_current_xact_id() NOT NULL,
    written_to oid NOT NULL,
    CONSTRAINT restore_mark_is_only_check CHECK (is_only)
);

CREATE FUNCTION public.has_later_epoch() RETURNS boolean
    LANGUAGE sql STABLE
    RETURN (SELECT ((((pg_snapshot_xmax(pg_current_snapshot()))::text)::bigint >> 32) > (((restore_mark.written_by)::text)::bigint >> 32)) FROM public.restore_mark);

CREATE FUNCTION public.is_restored() RETURNS boolean
    LANGUAGE sql STABLE
    RETURN ((EXISTS (SELECT FROM public.restore_mark WHERE ((restore_mark.xmin <> (restore_mark.written_by)::xid) OR (restore_mark.tableoid <> restore_mark.written_to)))) AND (NOT public.has_later_epoch()));

CREATE TABLE public.restore_hold (
    kind text NOT NULL,
    since timestamp with time zone NOT NULL
);

CREATE FUNCTION public.closed_until(of_kind text) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    RETURN CASE WHEN public.is_restored() THEN 'infinity'::timestamp with time zone ELSE COALESCE((SELECT restore_hold.since FROM public.restore_hold WHERE (restore_hold.kind = closed_until.of_kind)), '-infinity'::timestamp with time zone) END;

CREATE FUNCTION public.event_number(event_id text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $_$
    select case when split_part(event_id, ':', 2) ~ '^[0-9]{1,18}$' then split_part(event_id, ':', 2)::bigint end
$_$;

CREATE FUNCTION public.hold_after_restore() RETURNS void
    LANGUAGE sql
    AS $$
    update restore_hold set since = now();
    insert into restore_hold select distinct kind, now() from restored_grant on conflict do nothing
$$;

CREATE FUNCTION public.keep_opt_out() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform note_opt_out(old.address, old.ended_at);
    return null;
end $$;

CREATE FUNCTION public.message_party(channel text, recipient text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when channel = 'contact' and recipient not like '%@%' then 'contact-sms' else channel end
$$;

CREATE FUNCTION public.note_opt_out(address text, at timestamp with time zone) RETURNS void
    LANGUAGE sql
    AS $$
    insert into newsletter_opt_out as before values (address_hash(address), at)
    on conflict (hash) do update set at = greatest(before.at, excluded.at)
$$;

CREATE TABLE public.audit_entry (
    id uuid NOT NULL,
    object text NOT NULL,
    entry jsonb NOT NULL
);

CREATE TABLE public.blocked_address (
    address text NOT NULL,
    reason text NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    reply text,
    CONSTRAINT blocked_address_reason_check CHECK ((reason = ANY (ARRAY['bounced'::text, 'stopped'::text, 'no-alerts'::text])))
);

CREATE TABLE public.idempotent_request (
    id bytea NOT NULL,
    attempt uuid NOT NULL,
    leased_until timestamp with time zone NOT NULL,
    has_committed boolean DEFAULT false NOT NULL,
    response bytea
);

CREATE TABLE public.merchant_notifications (
    is_only boolean DEFAULT true NOT NULL,
    new_order boolean NOT NULL,
    cancellation boolean NOT NULL,
    return_request boolean NOT NULL,
    CONSTRAINT merchant_notifications_is_only_check CHECK (is_only)
);

CREATE TABLE public.message (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    event_id text NOT NULL,
    kind text NOT NULL,
    channel text NOT NULL,
    recipient text,
    language text NOT NULL,
    data jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    next_at timestamp with time zone DEFAULT now() NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    last_error text,
    counted_at timestamp with time zone,
    done_at timestamp with time zone,
    outcome text,
    is_requested boolean DEFAULT false NOT NULL,
    CONSTRAINT message_channel_check CHECK ((channel = ANY (ARRAY['contact'::text, 'push'::text, 'email'::text, 'sms'::text])))
);

CREATE TABLE public.message_template (
    name text NOT NULL,
    language text NOT NULL,
    texts jsonb DEFAULT '{}'::jsonb NOT NULL,
    version bigint DEFAULT 1 NOT NULL
);

CREATE TABLE public.newsletter (
    address text NOT NULL,
    language text NOT NULL,
    asked_at timestamp with time zone DEFAULT now() NOT NULL,
    client text,
    confirmed_at timestamp with time zone,
    ended_at timestamp with time zone,
    source text,
    asked_in text
);

CREATE TABLE public.newsletter_opt_out (
    hash bytea NOT NULL,
    at timestamp with time zone NOT NULL
);

CREATE TABLE public.push_key (
    is_only boolean DEFAULT true NOT NULL,
    key bytea NOT NULL,
    CONSTRAINT push_key_is_only_check CHECK (is_only)
);

CREATE TABLE public.stock_alert (
    recipient text NOT NULL,
    sku text NOT NULL,
    language text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    looked_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.webhook (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    url text NOT NULL,
    events text[] NOT NULL,
    is_paused boolean NOT NULL,
    pause_reason text,
    secret bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    old_secret bytea,
    secret_changed_at timestamp with time zone,
    version bigint DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE VIEW public.restored_grant AS
 SELECT 'subscribers'::text AS kind,
    NULL::text AS name
   FROM ( SELECT newsletter.address
           FROM public.newsletter
          WHERE ((newsletter.confirmed_at IS NOT NULL) AND (newsletter.ended_at IS NULL))
        UNION
         SELECT stock_alert.recipient
           FROM public.stock_alert) subscriber
UNION ALL
 SELECT 'webhooks'::text AS kind,
    "substring"(webhook.url, '://(?:[^/@]*@)?([^/?#]*)'::text) AS name
   FROM public.webhook
  WHERE ((NOT webhook.is_paused) AND (webhook.created_at <= COALESCE(( SELECT restore_hold.since
           FROM public.restore_hold
          WHERE (restore_hold.kind = 'webhooks'::text)), 'infinity'::timestamp with time zone)));

CREATE TABLE public.stream_position (
    region text NOT NULL,
    millis bigint NOT NULL,
    number bigint NOT NULL,
    transaction_id bigint DEFAULT 0 NOT NULL,
    row_id bigint DEFAULT 0 NOT NULL
);

CREATE TABLE public.webhook_attempt (
    number bigint NOT NULL,
    webhook_id uuid NOT NULL,
    event_id text NOT NULL,
    kind text NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    status integer,
    duration_ms integer NOT NULL,
    response text NOT NULL
);

ALTER TABLE public.webhook_attempt ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.webhook_attempt_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.webhook_delivery (
    number bigint NOT NULL,
    webhook_id uuid NOT NULL,
    event_id text NOT NULL,
    kind text NOT NULL,
    body text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    next_at timestamp with time zone DEFAULT now() NOT NULL,
    done_at timestamp with time zone
);

ALTER TABLE public.webhook_delivery ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.webhook_delivery_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE VIEW public.webhook_state AS
 SELECT webhook.id,
    webhook.url,
    webhook.events,
    webhook.is_paused,
    webhook.pause_reason,
    webhook.secret,
    webhook.old_secret,
    webhook.secret_changed_at,
    webhook.version,
    webhook.created_at,
    ( SELECT count(*) AS count
           FROM ( SELECT
                   FROM public.webhook_delivery
                  WHERE ((webhook_delivery.webhook_id = webhook.id) AND (webhook_delivery.done_at IS NULL))
                 LIMIT 1001) counted) AS waiting
   FROM public.webhook;

ALTER TABLE ONLY public.audit_entry
    ADD CONSTRAINT audit_entry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.blocked_address
    ADD CONSTRAINT blocked_address_pkey PRIMARY KEY (address, reason);

ALTER TABLE ONLY public.idempotent_request
    ADD CONSTRAINT idempotent_request_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.link_key
    ADD CONSTRAINT link_key_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.merchant_notifications
    ADD CONSTRAINT merchant_notifications_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.message
    ADD CONSTRAINT message_event_id_kind_channel_key UNIQUE (event_id, kind, channel);

ALTER TABLE ONLY public.message
    ADD CONSTRAINT message_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.message_template
    ADD CONSTRAINT message_template_pkey PRIMARY KEY (name, language);

ALTER TABLE ONLY public.newsletter_opt_out
    ADD CONSTRAINT newsletter_opt_out_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.newsletter
    ADD CONSTRAINT newsletter_pkey PRIMARY KEY (address);

ALTER TABLE ONLY public.push_key
    ADD CONSTRAINT push_key_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.restore_hold
    ADD CONSTRAINT restore_hold_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY public.restore_mark
    ADD CONSTRAINT restore_mark_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.stock_alert
    ADD CONSTRAINT stock_alert_pkey PRIMARY KEY (recipient, sku);

ALTER TABLE ONLY public.stream_position
    ADD CONSTRAINT stream_position_pkey PRIMARY KEY (region);

ALTER TABLE ONLY public.webhook_attempt
    ADD CONSTRAINT webhook_attempt_pkey PRIMARY KEY (number);

ALTER TABLE ONLY public.webhook_delivery
    ADD CONSTRAINT webhook_delivery_pkey PRIMARY KEY (number);

ALTER TABLE ONLY public.webhook_delivery
    ADD CONSTRAINT webhook_delivery_webhook_id_event_id_key UNIQUE (webhook_id, event_id);

ALTER TABLE ONLY public.webhook
    ADD CONSTRAINT webhook_pkey PRIMARY KEY (id);

CREATE INDEX audit_entry_by_object ON public.audit_entry USING btree (object, id);

CREATE INDEX idempotent_request_by_lease ON public.idempotent_request USING btree (leased_until);

CREATE INDEX message_counted ON public.message USING btree (recipient, counted_at) WHERE (counted_at IS NOT NULL);

CREATE INDEX message_done ON public.message USING btree (done_at) WHERE (done_at IS NOT NULL);

CREATE INDEX message_due ON public.message USING btree (public.message_party(channel, recipient), next_at) WHERE (done_at IS NULL);

CREATE INDEX message_not_received ON public.message USING btree (done_at) WHERE (outcome = ANY (ARRAY['bounced'::text, 'expired'::text, 'limited'::text, 'no-contact'::text, 'no-gateway'::text]));

CREATE INDEX message_not_sent ON public.message USING btree (done_at) WHERE (outcome = ANY (ARRAY['blocked'::text, 'bounced'::text, 'expired'::text, 'limited'::text, 'no-contact'::text, 'no-gateway'::text]));

CREATE INDEX message_of_order ON public.message USING btree (split_part(event_id, ':'::text, 1));

CREATE INDEX message_to_recipient ON public.message USING btree (recipient);

CREATE INDEX message_undelivered ON public.message USING btree (done_at) WHERE (outcome = ANY (ARRAY['bounced'::text, 'expired'::text, 'no-gateway'::text]));

CREATE INDEX message_waiting ON public.message USING btree (((channel = ANY (ARRAY['contact'::text, 'push'::text]))), next_at) WHERE (done_at IS NULL);

CREATE INDEX newsletter_of_client ON public.newsletter USING btree (client, asked_at) WHERE (client IS NOT NULL);

CREATE INDEX stock_alert_by_sku ON public.stock_alert USING btree (sku, looked_at);

CREATE INDEX webhook_attempt_log ON public.webhook_attempt USING btree (webhook_id, number);

CREATE INDEX webhook_delivery_of_order ON public.webhook_delivery USING btree (split_part(event_id, ':'::text, 1), webhook_id) WHERE (num_nulls(done_at) = 1);

CREATE INDEX webhook_delivery_waiting ON public.webhook_delivery USING btree (webhook_id, next_at) WHERE (done_at IS NULL);

CREATE TRIGGER keep_opt_out AFTER DELETE ON public.newsletter FOR EACH ROW WHEN ((old.ended_at IS NOT NULL)) EXECUTE FUNCTION public.keep_opt_out();
