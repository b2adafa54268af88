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

-- Fingerprints of the values that an import wrote. Null if none did, or that of a release without this column.
alter table account add column imported jsonb;

-- Finds an imported account whose e-mail address a later file corrects. A row outlasts the erasure of its account, so that a file
-- with a former address does not restore the customer.
create table imported_customer (
    account_id uuid not null,
    -- Of the customer's id in Shopify, with the name.
    fingerprint bigint not null,
    primary key (account_id, fingerprint)
);
create index imported_customer_by_fingerprint on imported_customer (fingerprint);
