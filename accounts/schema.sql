-- Generated from migrations/ (checksum f1e51255). Do not edit it.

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

CREATE TABLE public.contact_hash_key (
    is_only boolean DEFAULT true NOT NULL,
    key bytea DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) NOT NULL,
    CONSTRAINT contact_hash_key_is_only_check CHECK (is_only)
);

CREATE FUNCTION public.contact_hash(contact text) RETURNS bytea
    LANGUAGE sql STABLE
    RETURN sha256(((SELECT contact_hash_key.key FROM public.contact_hash_key) || convert_to(contact, 'UTF8'::name)));

CREATE FUNCTION public.hold_after_restore() RETURNS void
    LANGUAGE sql
    AS $$
    update restore_hold set since = now();
    insert into restore_hold select distinct kind, now() from restored_grant on conflict do nothing;
    -- Any of these may have ended in the lost time, and their owners get new ones easily.
    delete from staff_session;
    delete from staff_invitation;
    delete from session
$$;

CREATE FUNCTION public.queue_consent(account uuid, given_in text, given boolean) RETURNS void
    LANGUAGE sql
    AS $$
    insert into consent_change (address, source, is_given)
    select address, given_in, given from contact where account_id = account and address like '%@%'
    order by proved_at limit case when given then 1 end
    on conflict (address, source) do update set is_given = excluded.is_given, at = excluded.at
$$;

CREATE FUNCTION public.queue_written_consent() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform queue_consent(new.id, tg_argv[0], new.wants_news);
    return null;
end $$;

CREATE TABLE public.access_entry (
    id uuid NOT NULL,
    outcome text NOT NULL,
    subject text NOT NULL,
    name text,
    address text NOT NULL,
    device text NOT NULL,
    hour timestamp with time zone DEFAULT date_trunc('hour'::text, now()) NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    count integer DEFAULT 1 NOT NULL
);

CREATE TABLE public.account (
    id uuid NOT NULL,
    home text NOT NULL,
    name text DEFAULT ''::text NOT NULL,
    language text DEFAULT 'en'::text NOT NULL,
    wants_news boolean DEFAULT false NOT NULL,
    addresses jsonb DEFAULT '[]'::jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    wish_list jsonb DEFAULT '[]'::jsonb NOT NULL,
    news_copied_at timestamp with time zone,
    imported jsonb
);

CREATE TABLE public.api_key (
    id uuid NOT NULL,
    hash bytea NOT NULL,
    name text NOT NULL,
    permissions text[] NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    created_by uuid,
    creator text,
    last_used_at timestamp with time zone,
    seller text
);

CREATE TABLE public.attempt (
    subject text NOT NULL,
    hour timestamp with time zone NOT NULL,
    count integer NOT NULL
);

CREATE TABLE public.audit_entry (
    id uuid NOT NULL,
    object text NOT NULL,
    entry jsonb NOT NULL
);

CREATE TABLE public.browser_code (
    address text NOT NULL,
    browser uuid NOT NULL,
    client text NOT NULL,
    hash bytea NOT NULL,
    attempts_left integer NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.consent_change (
    address text NOT NULL,
    source text NOT NULL,
    is_given boolean NOT NULL,
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE TABLE public.contact (
    address text NOT NULL,
    account_id uuid NOT NULL,
    proved_at timestamp with time zone DEFAULT now() NOT NULL,
    last_used_at timestamp with time zone DEFAULT now() NOT NULL,
    wrong_postcodes integer DEFAULT 0 NOT NULL
);

CREATE TABLE public.ended_session (
    number bigint NOT NULL,
    session_id uuid NOT NULL,
    ended_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE public.ended_session ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.ended_session_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.erased_contact (
    hash bytea NOT NULL
);

CREATE TABLE public.erasure (
    account_id uuid NOT NULL,
    service text NOT NULL,
    home text NOT NULL,
    addresses text[] NOT NULL,
    next_at timestamp with time zone DEFAULT now() NOT NULL,
    requested_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone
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

CREATE TABLE public.idempotent_request (
    id bytea NOT NULL,
    attempt uuid NOT NULL,
    leased_until timestamp with time zone NOT NULL,
    has_committed boolean DEFAULT false NOT NULL,
    response bytea
);

CREATE TABLE public.identity (
    issuer text NOT NULL,
    subject text NOT NULL,
    account_id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    email text
);

CREATE TABLE public.imported_customer (
    account_id uuid NOT NULL,
    fingerprint bigint NOT NULL
);

CREATE VIEW public.own_contact AS
 SELECT one.address,
    one.account_id,
    one.is_verified
   FROM ( SELECT contact.address,
            contact.account_id,
            ((contact.address ~~ '%@%'::text) OR (contact.last_used_at >= contact.proved_at)) AS is_verified
           FROM public.contact) one
  WHERE (one.is_verified OR (NOT (EXISTS ( SELECT
           FROM public.contact other
          WHERE ((other.account_id = one.account_id) AND (other.address <> one.address))))));

CREATE TABLE public.passkey (
    id uuid NOT NULL,
    credential_id bytea NOT NULL,
    account_id uuid NOT NULL,
    name text NOT NULL,
    key jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.passkey_challenge (
    id uuid NOT NULL,
    owner_id uuid,
    state jsonb NOT NULL,
    expires_at timestamp with time zone DEFAULT (now() + '00:05:00'::interval) NOT NULL
);

CREATE TABLE public.staff (
    id uuid NOT NULL,
    name text NOT NULL,
    email text NOT NULL,
    role text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    seller text
);

CREATE TABLE public.staff_passkey (
    credential_id bytea NOT NULL,
    staff_id uuid NOT NULL,
    key jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    device text DEFAULT ''::text NOT NULL
);

CREATE VIEW public.restored_grant AS
 SELECT 'staff'::text AS kind,
    format('%s <%s>, %s'::text, staff.name, staff.email, staff.role) AS name
   FROM public.staff
  WHERE (staff.id IN ( SELECT staff_passkey.staff_id
           FROM public.staff_passkey
          WHERE (staff_passkey.created_at <= COALESCE(( SELECT restore_hold.since
                   FROM public.restore_hold
                  WHERE (restore_hold.kind = 'staff'::text)), 'infinity'::timestamp with time zone))))
UNION ALL
 SELECT 'api-keys'::text AS kind,
    api_key.name
   FROM public.api_key
  WHERE ((api_key.expires_at > now()) AND (api_key.created_at <= COALESCE(( SELECT restore_hold.since
           FROM public.restore_hold
          WHERE (restore_hold.kind = 'api-keys'::text)), 'infinity'::timestamp with time zone)))
UNION ALL
 SELECT 'erasures'::text AS kind,
    NULL::text AS name;

CREATE TABLE public.role (
    name text NOT NULL,
    permissions text[] NOT NULL,
    version bigint DEFAULT 1 NOT NULL
);

CREATE TABLE public.saved_view (
    id uuid NOT NULL,
    owner_id uuid,
    page text NOT NULL,
    name text NOT NULL,
    query text NOT NULL,
    is_shared boolean NOT NULL
);

CREATE TABLE public.session (
    id uuid NOT NULL,
    account_id uuid NOT NULL,
    device text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    last_used_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.sign_in_code (
    address text NOT NULL,
    hash bytea NOT NULL,
    attempts_left integer NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.staff_invitation (
    hash bytea NOT NULL,
    staff_id uuid NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    is_recovery boolean DEFAULT false NOT NULL
);

CREATE TABLE public.staff_session (
    hash bytea NOT NULL,
    staff_id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    last_used_at timestamp with time zone DEFAULT now() NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    device text DEFAULT ''::text NOT NULL,
    address text DEFAULT ''::text NOT NULL
);

ALTER TABLE ONLY public.access_entry
    ADD CONSTRAINT access_entry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.api_key
    ADD CONSTRAINT api_key_hash_key UNIQUE (hash);

ALTER TABLE ONLY public.api_key
    ADD CONSTRAINT api_key_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.attempt
    ADD CONSTRAINT attempt_pkey PRIMARY KEY (subject, hour);

ALTER TABLE ONLY public.audit_entry
    ADD CONSTRAINT audit_entry_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.browser_code
    ADD CONSTRAINT browser_code_pkey PRIMARY KEY (address, browser);

ALTER TABLE ONLY public.consent_change
    ADD CONSTRAINT consent_change_pkey PRIMARY KEY (address, source);

ALTER TABLE ONLY public.contact_hash_key
    ADD CONSTRAINT contact_hash_key_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.contact
    ADD CONSTRAINT contact_pkey PRIMARY KEY (address);

ALTER TABLE ONLY public.ended_session
    ADD CONSTRAINT ended_session_pkey PRIMARY KEY (number);

ALTER TABLE ONLY public.erased_contact
    ADD CONSTRAINT erased_contact_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.erasure
    ADD CONSTRAINT erasure_pkey PRIMARY KEY (account_id, service);

ALTER TABLE ONLY public.export_import_part
    ADD CONSTRAINT export_import_part_pkey PRIMARY KEY (import_id, start);

ALTER TABLE ONLY public.export_import
    ADD CONSTRAINT export_import_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.idempotent_request
    ADD CONSTRAINT idempotent_request_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.identity
    ADD CONSTRAINT identity_pkey PRIMARY KEY (issuer, subject);

ALTER TABLE ONLY public.imported_customer
    ADD CONSTRAINT imported_customer_pkey PRIMARY KEY (account_id, fingerprint);

ALTER TABLE ONLY public.passkey_challenge
    ADD CONSTRAINT passkey_challenge_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.passkey
    ADD CONSTRAINT passkey_credential_id_key UNIQUE (credential_id);

ALTER TABLE ONLY public.passkey
    ADD CONSTRAINT passkey_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.restore_hold
    ADD CONSTRAINT restore_hold_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY public.restore_mark
    ADD CONSTRAINT restore_mark_pkey PRIMARY KEY (is_only);

ALTER TABLE ONLY public.role
    ADD CONSTRAINT role_pkey PRIMARY KEY (name);

ALTER TABLE ONLY public.saved_view
    ADD CONSTRAINT saved_view_owner_id_page_name_key UNIQUE (owner_id, page, name);

ALTER TABLE ONLY public.saved_view
    ADD CONSTRAINT saved_view_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.session
    ADD CONSTRAINT session_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.sign_in_code
    ADD CONSTRAINT sign_in_code_pkey PRIMARY KEY (address);

ALTER TABLE ONLY public.staff
    ADD CONSTRAINT staff_email_key UNIQUE (email);

ALTER TABLE ONLY public.staff_invitation
    ADD CONSTRAINT staff_invitation_pkey PRIMARY KEY (hash);

ALTER TABLE ONLY public.staff_passkey
    ADD CONSTRAINT staff_passkey_pkey PRIMARY KEY (credential_id);

ALTER TABLE ONLY public.staff
    ADD CONSTRAINT staff_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.staff_session
    ADD CONSTRAINT staff_session_id_key UNIQUE (id);

ALTER TABLE ONLY public.staff_session
    ADD CONSTRAINT staff_session_pkey PRIMARY KEY (hash);

CREATE UNIQUE INDEX access_entry_of_refusals ON public.access_entry USING btree (hour, outcome, subject, address) WHERE (outcome <> 'signed_in'::text);

CREATE INDEX attempt_by_hour ON public.attempt USING btree (hour);

CREATE INDEX audit_entry_by_object ON public.audit_entry USING btree (object, id);

CREATE INDEX browser_code_by_end ON public.browser_code USING btree (expires_at);

CREATE INDEX contact_by_account ON public.contact USING btree (account_id);

CREATE INDEX ended_session_by_time ON public.ended_session USING btree (ended_at);

CREATE INDEX idempotent_request_by_lease ON public.idempotent_request USING btree (leased_until);

CREATE INDEX identity_by_account ON public.identity USING btree (account_id);

CREATE INDEX imported_customer_by_fingerprint ON public.imported_customer USING btree (fingerprint);

CREATE INDEX passkey_by_account ON public.passkey USING btree (account_id);

CREATE INDEX passkey_challenge_by_end ON public.passkey_challenge USING btree (expires_at);

CREATE INDEX saved_view_by_page ON public.saved_view USING btree (page) WHERE is_shared;

CREATE INDEX session_by_account ON public.session USING btree (account_id, last_used_at DESC);

CREATE INDEX session_by_use ON public.session USING btree (last_used_at);

CREATE INDEX sign_in_code_by_end ON public.sign_in_code USING btree (expires_at);

CREATE INDEX staff_passkey_by_owner ON public.staff_passkey USING btree (staff_id);

CREATE TRIGGER consent_of_import AFTER INSERT ON public.account FOR EACH ROW WHEN (new.wants_news) EXECUTE FUNCTION public.queue_written_consent('import');

CREATE TRIGGER consent_of_profile AFTER UPDATE OF wants_news ON public.account FOR EACH ROW WHEN (((new.wants_news <> old.wants_news) AND (NOT (new.news_copied_at IS DISTINCT FROM old.news_copied_at)))) EXECUTE FUNCTION public.queue_written_consent('account');

ALTER TABLE ONLY public.contact
    ADD CONSTRAINT contact_account_id_fkey FOREIGN KEY (account_id) REFERENCES public.account(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.identity
    ADD CONSTRAINT identity_account_id_fkey FOREIGN KEY (account_id) REFERENCES public.account(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.passkey
    ADD CONSTRAINT passkey_account_id_fkey FOREIGN KEY (account_id) REFERENCES public.account(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.saved_view
    ADD CONSTRAINT saved_view_owner_id_fkey FOREIGN KEY (owner_id) REFERENCES public.staff(id) ON DELETE SET NULL;

ALTER TABLE ONLY public.session
    ADD CONSTRAINT session_account_id_fkey FOREIGN KEY (account_id) REFERENCES public.account(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.staff_invitation
    ADD CONSTRAINT staff_invitation_staff_id_fkey FOREIGN KEY (staff_id) REFERENCES public.staff(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.staff_passkey
    ADD CONSTRAINT staff_passkey_staff_id_fkey FOREIGN KEY (staff_id) REFERENCES public.staff(id) ON DELETE CASCADE;

ALTER TABLE ONLY public.staff_session
    ADD CONSTRAINT staff_session_staff_id_fkey FOREIGN KEY (staff_id) REFERENCES public.staff(id) ON DELETE CASCADE;
