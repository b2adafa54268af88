-- The place of the last event in the outbox of `orders`. It shows whether the stream has a gap.
alter table event_position
    add column transaction_id bigint not null default 0,
    add column row_id bigint not null default 0;
