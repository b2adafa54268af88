-- Events that every sink has received. A reader that fell behind its Redis gets them from here.
create table outbox_delivered (
    transaction_id bigint not null,
    id bigint not null,
    topic text not null,
    key text not null,
    sequence integer not null,
    payload jsonb not null,
    created_at timestamptz not null,
    primary key (transaction_id, id)
);

-- The last event that was deleted from `outbox_delivered`.
create table outbox_forgotten (
    is_only boolean primary key default true check (is_only),
    transaction_id bigint not null,
    row_id bigint not null
);
