-- Uploaded exports of Shopify. The code is in `shopify/import`.
create table export_import (
    id uuid primary key,
    -- `uploading`, `checking`, `preview`, `applying`, `done` or `failed`.
    state text not null default 'uploading',
    file_name text not null default '',
    size bigint not null default 0,
    uploaded_by text not null,
    uploaded_at timestamptz not null default now(),
    has_consent_proof boolean not null default false,
    queued_at timestamptz,
    worker uuid,
    leased_until timestamptz,
    -- Since the last progress.
    attempts integer not null default 0,
    report jsonb not null,
    failure jsonb,
    expires_at timestamptz not null
);

-- It has no foreign key, because one statement could not delete a large file within its timeout.
create table export_import_part (
    import_id uuid not null,
    start bigint not null,
    bytes bytea not null,
    primary key (import_id, start)
);
-- A file is read a few times and then deleted, so compression would only cost time.
alter table export_import_part alter column bytes set storage external;
