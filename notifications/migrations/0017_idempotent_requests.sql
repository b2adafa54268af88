-- Requests with an `Idempotency-Key`, for a day (platform/service/src/conventions/claims.rs).
create table idempotent_request (
    -- A hash of the caller, the path and the key.
    id bytea primary key,
    attempt uuid not null,
    leased_until timestamptz not null,
    has_committed boolean not null default false,
    -- Encrypted. Opening it needs the key, which only the caller has.
    response bytea
);

create index idempotent_request_by_lease on idempotent_request (leased_until);
